import { createHash } from 'node:crypto';
import { batchesIn, type RecordBatch } from '#protocol';
import { dataDirectory } from '../data-files.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';

/**
 * Describes the first partition whose replicas have not converged (L3). Replicas have converged when all of them are in the ISR, with the
 * same log end offset and the same high watermark. Returns undefined if all partitions have converged.
 */
export function findUnconvergedPartition(cluster: SimulatedCluster): string | undefined {
  const image = cluster.running[0]?.broker.cluster.metadata;
  if (image === undefined) return 'no broker is running';
  for (const { name: topic, partitions } of image.topics.all()) {
    for (const { partition, replicas, isr, leader, successor } of partitions) {
      const where = `${topic}-${partition}`;
      if (leader === -1) return `${where} has no leader`;
      // A handover may complete a reassignment, which removes a replica.
      if (successor !== -1) return `${where} is being handed over to broker ${successor}`;
      if (isr.length !== replicas.length) return `${where} has ISR [${isr}] of replicas [${replicas}]`;
      const copies = replicas.map((id) => cluster.broker(cluster.hostNameOf(id)!)?.partitions.replica(topic, partition));
      const end = copies[replicas.indexOf(leader)]?.log.logEndOffset;
      for (const [index, copy] of copies.entries()) {
        if (copy === undefined) return `${where} is not open on broker ${replicas[index]}`;
        if (copy.log.logEndOffset !== end || copy.highWatermark !== end)
          return `${where} ends at ${copy.log.logEndOffset} on broker ${replicas[index]} with high watermark ${copy.highWatermark}; the leader ends at ${end}`;
      }
    }
  }
  return undefined;
}

/**
 * Checks that all replicas of a partition have identical batches on disk (P9). Call this when all replicas have converged. For compacted
 * topics, only the records are compared, because each broker compacts its log independently. Replicas with a flipped bit are skipped until
 * the broker has detected the corruption.
 */
export function compareReplicas(cluster: SimulatedCluster, wasCompacted: (topicId: string) => boolean = () => false): void {
  const image = cluster.running[0]!.broker.cluster.metadata;
  for (const { name: topic, id: topicId, partitions } of image.topics.all()) {
    const isCompacted = wasCompacted(topicId) || (image.configs.of('topic', topic).get('cleanup.policy')?.includes('compact') ?? false);
    for (const { partition, replicas } of partitions) {
      const seen = new Map<bigint, { digest: string; by: string }>();
      for (const id of replicas) {
        const name = cluster.hostNameOf(id)!;
        if (cluster.damagedReplicas.has(`${name}:${topic}-${partition}`)) continue;
        const logStartOffset = cluster.broker(name)?.partitions.replica(topic, partition)?.logStartOffset ?? 0n;
        const digestsOf = isCompacted ? hashRecords : hashBatches;
        for (const [offset, digest] of digestsOf(readLogFromDisk(cluster, name, `${topic}-${partition}`))) {
          // A follower that ends at the leader's log start offset never learns that its deleted records had diverged.
          if (offset < logStartOffset) continue;
          const known = seen.get(offset);
          if (known === undefined) seen.set(offset, { digest, by: name });
          else if (known.digest !== digest)
            throw new Violation('P9', `${topic}-${partition}: the batches at offset ${offset} on ${known.by} and ${name} differ`);
        }
      }
    }
  }
}

function* hashBatches(batches: Iterable<RecordBatch>): Generator<[bigint, string]> {
  for (const batch of batches) yield [batch.baseOffset, createHash('sha1').update(batch.buffer).digest('base64')];
}

function* hashRecords(batches: Iterable<RecordBatch>): Generator<[bigint, string]> {
  for (const batch of batches) {
    const { producerId, producerEpoch, isControl } = batch;
    for (const { offset, key, value } of batch.records()) {
      const hash = createHash('sha1').update(`${producerId}/${producerEpoch}/${isControl}/${key?.length}/${value?.length}/`);
      yield [
        offset,
        hash
          .update(key ?? '')
          .update(value ?? '')
          .digest('base64'),
      ];
    }
  }
}

function* readLogFromDisk(cluster: SimulatedCluster, name: string, partition: string): Generator<RecordBatch> {
  const { disk } = cluster.world.node(name);
  // A partition without records has no directory.
  if (!disk.stat(`${dataDirectory}/${partition}`)) return;
  for (const file of disk.list(`${dataDirectory}/${partition}`))
    if (file.endsWith('.log')) yield* batchesIn(disk.readFile(`${dataDirectory}/${partition}/${file}`));
}
