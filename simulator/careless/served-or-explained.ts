/** The final check of the careless workload: the cluster serves each record that a disk still has, or says why it does not (C4). */
import type { Broker } from '#broker';
import { batchesIn } from '#protocol';
import type { Hosts } from './hosts.ts';
import { type Copies, type Copy, describeRecord } from './last-copy.ts';
import { type Acknowledged, recordPattern, topicName } from './writer.ts';

/** @returns the first problem, and the number of records that are served */
export async function findUnexplainedProblem(
  hosts: Hosts,
  records: readonly Acknowledged[],
  copies: Copies,
): Promise<{ problem: string | undefined; served: number }> {
  const served = await readFromLeaders(hosts);
  const missing = records.filter(({ id, offset }) => served.get(id) !== offset);
  const holdersOf = ({ id }: Acknowledged) => copies.get(id) ?? [];
  const hidden = missing.find((record) => !holdersOf(record).some((copy) => explainsAbsence(hosts, copy, record)));
  const where = hidden && holdersOf(hidden).map(({ host, place }) => `${host} (${place})`);
  const problem = hidden && `nobody serves ${describeRecord(hidden)}, and nobody says why. It is on ${where}`;
  return { problem: problem ?? findLaggingReplica(hosts), served: records.length - missing.length };
}

/** Returns the offset of each committed record that a leader has, by record id. */
async function readFromLeaders(hosts: Hosts): Promise<Map<number, bigint>> {
  const served = new Map<number, bigint>();
  for (const { broker } of hosts.cluster.running) {
    for (const { log, highWatermark: upTo } of [...broker.partitions.ofTopic(topicName)].filter(({ leader }) => leader !== undefined)) {
      for (let fetchOffset = log.logStartOffset; fetchOffset < upTo; ) {
        const read = await Promise.resolve()
          .then(() => log.read({ fetchOffset, upTo, maxBytes: 1 << 20 }))
          .catch(() => undefined);
        const batches = [...batchesIn(read?.records ?? Buffer.alloc(0))];
        if (batches.length === 0) break;
        for (const { offset, value } of batches.flatMap((batch) => [...batch.records()]))
          for (const [, id] of value!.toString().matchAll(recordPattern)) served.set(Number(id), offset);
        fetchOffset = batches.at(-1)!.lastOffset + 1n;
      }
    }
  }
  return served;
}

/** Whether the broker on a host tells an operator that a record on its disk is not served. */
function explainsAbsence(hosts: Hosts, { host, place }: Copy, { topicId, partition, offset }: Acknowledged): boolean {
  const broker = hosts.cluster.broker(host);
  if (broker === undefined) return hosts.refusals.has(host) || !hosts.cluster.switchedOn.includes(host);
  if (!broker.status.readiness().ready) return true;
  const image = broker.cluster.metadata.topics.byId(topicId)?.partitions[partition];
  // The metadata of the topic is gone on all voters. Its directories are then set aside with a warning.
  if (image === undefined) return true;
  // If each replica has lost something, no log has all records. The followers set aside what the most recent one lacks at its start.
  const start = broker.partitions.replica(topicName, partition)?.logStartOffset ?? 0n;
  if (place === 'set aside' && offset < start) return true;
  const leader = hosts.cluster.running.find(({ raft }) => raft.nodeId === image.leader)?.broker;
  if (leader?.status.health().trouble?.includes('the leader lacks committed records')) return true;
  const { trouble = '' } = broker.status.health();
  return (
    trouble.includes('no controller') || (image.leader === -1 ? trouble.includes('topic recover') : trouble.includes('min.insync.replicas'))
  );
}

/** Finds a replica that is not in sync, although it and its leader are ready. A slow link is no excuse. */
function findLaggingReplica(hosts: Hosts): string | undefined {
  const { cluster } = hosts;
  for (const { name, broker, raft } of cluster.running) {
    if (!broker.status.readiness().ready || !broker.status.hasController) continue;
    for (const { partition, leader, isr, replicas } of partitionsIn(broker)) {
      const isLeaderReady = leader !== -1 && cluster.broker(cluster.hostNameOf(leader)!)?.status.readiness().ready;
      const isReported = broker.partitions.replica(topicName, partition) === undefined;
      if (isLeaderReady && replicas.includes(raft.nodeId) && !isr.includes(raft.nodeId) && !isReported)
        return `${name} does not catch up with ${topicName}-${partition} on broker ${leader}`;
    }
  }
  return undefined;
}

function partitionsIn(broker: Broker) {
  return broker.cluster.metadata.topics.byName(topicName)?.partitions ?? [];
}
