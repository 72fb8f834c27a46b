/** The final check of the careless workload: every partition accepts writes, and serves the records that its disks still have (C4, C7). */
import type { Broker } from '#broker';
import { batchesIn } from '#protocol';
import type { Partition } from '#replication';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import { brokerPort } from '../simulated-cluster.ts';
import type { Hosts } from './hosts.ts';
import { type Copy, describeRecord, type LastCopyChecker } from './last-copy.ts';
import { type Acknowledged, abortedValue, recordPattern, sendRecord, topicName } from './writer.ts';

/** Finds a broker or a replica that does not work. A slow link is no excuse. */
export function findOutage(hosts: Hosts): string | undefined {
  const { cluster } = hosts;
  const members = cluster.switchedOn.filter((name) => !cluster.broker(name)?.status.isRetired);
  if (cluster.controller === undefined) return 'the cluster has no controller';
  for (const name of members) {
    const broker = cluster.broker(name);
    if (broker === undefined || !hosts.isReady(name) || !broker.status.hasController) return `${name} is not ready`;
    const problem = findBrokenPartition(broker);
    if (problem !== undefined) return `according to ${name}, ${problem}`;
  }
  return undefined;
}

function findBrokenPartition(broker: Broker): string | undefined {
  for (const { name, partitions } of broker.cluster.metadata.topics.all()) {
    for (const { partition, leader, isr, replicas } of partitions) {
      const local = broker.partitions.replica(name, partition);
      if (leader === -1) return `${name}-${partition} has no leader`;
      if (replicas.includes(broker.raft.nodeId) && (local === undefined || !isr.includes(broker.raft.nodeId)))
        return `its replica of ${name}-${partition} is not in sync`;
      if (local?.leader?.hasEnoughReplicas === false) return `${name}-${partition} has too few replicas`;
      if (local?.leader && local.lastStableOffset < local.highWatermark) return `${name}-${partition} has an open transaction`;
    }
  }
  return undefined;
}

/** What clients get from the leaders. */
export interface Service {
  problem?: string;
  served: number;
  exposesAborted: boolean;
}

/** Writes to each partition, and reads all of it. */
export async function usePartitions(hosts: Hosts, client: SimulatedClient, lastCopy: LastCopyChecker): Promise<Service> {
  const service: Service = { served: 0, exposesAborted: false };
  const offsets = new Map<number, bigint>();
  for (const { name: host, broker } of hosts.cluster.running) {
    for (const partition of [...broker.partitions.ofTopic(topicName)].filter(({ leader }) => leader !== undefined)) {
      const target = { leader: { host, port: brokerPort }, topicId: partition.topicId, partition: partition.index };
      if ((await sendRecord(client, target, 'probe')) === undefined) service.problem ??= `${partition.name} accepts no write`;
      try {
        if (await readAll(partition, offsets)) service.exposesAborted = true;
      } catch (error) {
        service.problem ??= `${partition.name} cannot be read: ${error}`;
      }
    }
  }
  const copies = lastCopy.check();
  for (const record of lastCopy.records.values()) {
    const places = copies.get(record.id)!;
    if (offsets.get(record.id) === record.offset) service.served++;
    else if (!places.some((copy) => isOutOfService(hosts, copy))) service.problem ??= explainHidden(record, places);
  }
  return service;
}

/** Adds the offset of each record to `offsets`. @returns whether a consumer with read_committed would get an aborted record */
async function readAll({ log, highWatermark: upTo }: Partition, offsets: Map<number, bigint>): Promise<boolean> {
  let exposesAborted = false;
  for (let fetchOffset = log.logStartOffset; fetchOffset < upTo;) {
    const { records, abortedTransactions } = await log.read({ fetchOffset, upTo, maxBytes: 1 << 20, listsAbortedTransactions: true });
    if (records.length === 0) break;
    for (const batch of batchesIn(records)) {
      fetchOffset = batch.lastOffset + 1n;
      for (const { offset, value } of batch.isControl ? [] : batch.records()) {
        for (const [, id] of String(value).matchAll(recordPattern)) offsets.set(Number(id), offset);
        const isHidden = abortedTransactions.some(
          ({ producerId, firstOffset, lastOffset }) => producerId === batch.producerId && firstOffset <= offset && offset <= lastOffset,
        );
        exposesAborted ||= String(value) === abortedValue && !isHidden;
      }
    }
  }
  return exposesAborted;
}

/** Whether the operator knows that the cluster does not use a copy: `doctor` lists it, or its directory has left the cluster. */
function isOutOfService(hosts: Hosts, { host, place, path }: Copy): boolean {
  const broker = hosts.cluster.broker(host);
  if (place === 'moved away' || broker === undefined || broker.status.isRetired) return true;
  return place === 'quarantine' && broker.telemetry.services.logDirectory.quarantine.items.some((item) => path.startsWith(item.path));
}

function explainHidden(record: Acknowledged, copies: readonly Copy[]): string {
  return `nobody serves ${describeRecord(record)}. It is on ${copies.map(({ host, place }) => `${host} (${place})`)}`;
}
