import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { type PartitionImage, replicationFactorOf, type TopicImage } from '../image/image.ts';
import { isReassigning } from './alter-partition-reassignments.ts';
import { applyToView } from './fencing.ts';
import { changePartition, type MetadataView, partitionChange } from './partition-change.ts';
import { tieringChangesOfConfigs } from './tiered-start.ts';

/**
 * Creates the partition changes that result from config changes. These changes must be in the same batch as the config records.
 * - min.insync.replicas: updates the ELR, and completes reassignments that were waiting for a lower value. A higher value also increments
 *   the partition epoch, so that ISR changes from leaders with the old value are rejected. Such a leader could commit records that an
 *   eligible leader replica lacks (P4).
 * - unclean.leader.election.enable: elects leaders for partitions without one.
 * - remote.storage.enable: see {@link tieringChangesOfConfigs}.
 */
export function* partitionChangesOfConfigs(view: MetadataView, records: readonly MetadataRecord[]): Steps<MetadataRecord[]> {
  const names = new Set(records.flatMap((record) => (record.name === 'ConfigRecord' ? [record.value.name] : [])));
  const changes = names.has('remote.storage.enable') ? tieringChangesOfConfigs(view.image, applyToView(view, records).image) : [];
  if (!names.has('min.insync.replicas') && !names.has('unclean.leader.election.enable')) return changes;
  const after = applyToView(view, records);
  const needed = ({ configs, image }: MetadataView, { name }: TopicImage, partition: PartitionImage) =>
    configs.minInsyncReplicasWith(image, name, replicationFactorOf(partition));
  for (const topic of after.image.topics.all()) {
    for (const partition of topic.partitions) {
      yield;
      const concerned = partition.elr.length > 0 || partition.leader === -1 || isReassigning(partition);
      const change = concerned ? changePartition(after, topic, partition) : undefined;
      if (change !== undefined) changes.push(change);
      else if (needed(after, topic, partition) > needed(view, topic, partition))
        changes.push(partitionChange(topic.id, partition.partition, { isr: [...partition.isr] }));
    }
  }
  return changes;
}
