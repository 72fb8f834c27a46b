import type { PartitionRecord } from '#protocol/stored/metadata-log.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../image/image.ts';
import { noLeaderChange } from '../image/image-builder.ts';
import {
  changePartition,
  directoryForNewReplicas,
  hasReplicaDirectory,
  type MetadataView,
  type PartitionTarget,
} from './partition-change.ts';
import { isSlowReplicaNeeded } from './slow-replicas.ts';
import { canWriteQuicklyTo, canWriteTo, isActive } from './state.ts';

/**
 * Asks the leader to hand the partition over, if there is a better replica. The controller removes the former leader from the ISR when it
 * handles a later heartbeat.
 */
const handOverFirst: PartitionTarget = { election: 'online' };

/**
 * Creates the initial state of a new partition. The first in-sync replica without a slow disk becomes the leader.
 * @param isr broker ids of the in-sync replicas, at least one
 */
export function initialPartitionState(
  replicas: readonly number[],
  isr: readonly number[],
  image: MetadataImage,
): Omit<PartitionRecord, 'topicId' | 'partitionId'> {
  return {
    replicas: [...replicas],
    isr: [...isr],
    removingReplicas: [],
    addingReplicas: [],
    leader: isr.find((id) => !image.brokers.get(id)?.hasSlowDisk) ?? isr[0]!,
    successor: -1,
    damagedReplicas: [],
    leaderRecoveryState: 0,
    uncleanLeaderEpoch: -1,
    tieredLogStartOffset: -1n,
    leaderEpoch: 0,
    partitionEpoch: 0,
    directories: replicas.map((id) => directoryForNewReplicas(image.brokers.get(id))),
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
  };
}

/**
 * Removes fenced brokers from every ISR, and elects other in-sync replicas as leaders of their partitions. All brokers are removed in one
 * batch, so that no fenced broker is elected to replace another one.
 */
export function removeBrokersFromIsrs(view: MetadataView, brokerIds: readonly number[]): Steps<MetadataRecord[]> {
  const isGone = (id: number) => brokerIds.includes(id);
  return changePartitions(view, (partition) => {
    if (!isGone(partition.leader) && !partition.isr.some(isGone)) return undefined;
    return { isr: partition.isr.filter((id) => !isGone(id)) };
  });
}

/** After brokers were unfenced, elects leaders for the partitions that have a replica on one of these brokers, but no leader. */
export function electLeadersOfUnfencedBrokers(view: MetadataView, brokerIds: readonly number[]): Steps<MetadataRecord[]> {
  return changePartitions(view, (partition) => {
    if (partition.leader !== -1 || !partition.replicas.some((id) => brokerIds.includes(id))) return undefined;
    return { isr: partition.isr.filter((id) => isActive(view.image.brokers.get(id))) };
  });
}

/** Removes a broker in controlled shutdown from the ISR of every partition that another replica can lead. */
export function* transferLeaderships(view: MetadataView, brokerId: number): Steps<MetadataRecord[]> {
  const records = yield* changePartitions(view, (partition) => {
    const others = partition.isr.filter((id) => id !== brokerId);
    if (others.length === partition.isr.length || others.length === 0) return undefined;
    return { isr: others };
  });
  return records.filter(
    (record) => record.name !== 'PartitionChangeRecord' || record.value.leader >= 0 || record.value.leader === noLeaderChange,
  );
}

/** Removes a broker with a full disk from every ISR that has another member that still accepts records. */
export function removeCordonedBrokerFromIsrs(view: MetadataView, brokerId: number): Steps<MetadataRecord[]> {
  const canWrite = (id: number, topic: string) => canWriteTo(topic, view.image.brokers.get(id));
  return changePartitions(view, ({ isr, leader }, { name }) => {
    const others = isr.filter((id) => id !== brokerId);
    if (others.length === isr.length || canWrite(brokerId, name) || !others.some((id) => canWrite(id, name))) return undefined;
    return leader === brokerId ? handOverFirst : { isr: others };
  });
}

/** Moves the leaderships of a broker with a slow disk to faster brokers, and removes it from every ISR that does not need it. */
export function relieveSlowBroker(view: MetadataView, brokerId: number): Steps<MetadataRecord[]> {
  const { image, configs } = view;
  return changePartitions(view, (partition, { id: topicId, name }) => {
    const { isr, leader } = partition;
    if (!isr.includes(brokerId)) return undefined;
    if (leader === brokerId) return handOverFirst;
    // Count only the in-sync replicas with fast disks. If another slow replica stays in the ISR, removing this broker only reduces
    // redundancy, and does not make the partition faster.
    const othersInSync = isr.filter((id) => canWriteQuicklyTo(name, image.brokers.get(id))).length;
    if (othersInSync === 0) return undefined;
    const minInsyncReplicas = configs.minInsyncReplicas(image, name, partition.partition);
    const isNeeded = isSlowReplicaNeeded(image, { brokerId, topicId, partition, othersInSync, minInsyncReplicas });
    return isNeeded ? undefined : { isr: isr.filter((id) => id !== brokerId) };
  });
}

/** Removes a broker from the ISR of every partition whose replica on this broker is in a failed directory. */
export function removeFailedReplicasFromIsrs(view: MetadataView, broker: BrokerImage): Steps<MetadataRecord[]> {
  return changePartitions(view, (partition) => {
    if (!partition.isr.includes(broker.id) || hasReplicaDirectory(broker, partition)) return undefined;
    return { isr: partition.isr.filter((id) => id !== broker.id) };
  });
}

type FindTarget = (partition: PartitionImage, topic: TopicImage) => PartitionTarget | undefined;

/**
 * Creates a change record for each partition that `targetOf` wants to change. The change is calculated only once for partitions of a topic
 * that differ only in id and partition epoch. This is much faster for topics with thousands of partitions.
 * @param targetOf returns the change for a partition. Except for `uncleanReplicas`, the result must not depend on the id or the epochs of
 * the partition
 */
export function* changePartitions(view: MetadataView, targetOf: FindTarget): Steps<MetadataRecord[]> {
  const records: MetadataRecord[] = [];
  for (const topic of view.image.topics.all()) {
    const changes = new Map<string, MetadataRecord | undefined>();
    for (const partition of topic.partitions) {
      yield;
      const target = targetOf(partition, topic);
      if (target === undefined) continue;
      const state = `${describeState(partition)} ${target.uncleanReplicas}`;
      if (!changes.has(state)) changes.set(state, changePartition(view, topic, partition, target));
      const change = changes.get(state);
      if (change?.name === 'PartitionChangeRecord')
        records.push({ name: change.name, value: { ...change.value, partitionId: partition.partition } });
    }
  }
  return records;
}

/** Creates a cache key from everything that a partition change depends on, except the topic. */
function describeState(partition: PartitionImage): string {
  const { leader, leaderRecoveryState, replicas, directories, isr, elr, lastKnownElr, addingReplicas, removingReplicas } = partition;
  // Include the leader epoch in the key, because the change record of an unclean election contains a leader epoch.
  const leadership = `${leader} ${partition.leaderEpoch} ${partition.uncleanLeaderEpoch} ${partition.successor} ${partition.damagedReplicas}`;
  return `${leadership} ${leaderRecoveryState} ${replicas} ${directories} ${isr} ${elr} ${lastKnownElr} ${addingReplicas} ${removingReplicas}`;
}
