import { partitionForKey } from '#coordinators';
import { compareLogPositions, type LogPosition } from '#metadata';
import { minOffset } from '#protocol';
import type { Log } from '#storage';
import type { SimulatedCluster } from '../simulated-cluster.ts';

const topic = '__consumer_offsets';

function partitionOf(cluster: SimulatedCluster, group: string) {
  const partitions = cluster.latestImage?.topics.byName(topic)?.partitions;
  return partitions?.[partitionForKey(group, partitions.length)];
}

/** True if the host is the group's coordinator, according to the newest metadata on any broker. */
export function isCoordinator(cluster: SimulatedCluster, group: string, host: string): boolean {
  const partition = partitionOf(cluster, group);
  return partition !== undefined && cluster.hostNameOf(partition.leader) === host;
}

/**
 * Returns a function that tells whether the group's present coordinator was overruled: records of an earlier leader, which its log lacks,
 * were committed after all. As in Apache Kafka, that can happen if it commits nothing itself, and the earlier leader is elected again.
 */
export function watchCoordinator(cluster: SimulatedCluster, group: string): () => boolean {
  const image = partitionOf(cluster, group);
  const own = image && cluster.broker(cluster.hostNameOf(image.leader) ?? '')?.partitions.replica(topic, image.partition);
  if (image === undefined || own?.leaderEpoch === undefined) return () => false;
  const { leaderEpoch } = own;
  const inherited = positionBefore(leaderEpoch, own.log, own.log.logEndOffset);
  return () =>
    cluster.running.some(({ broker }) => {
      const log = broker.partitions.replica(topic, image.partition)?.log;
      return log !== undefined && compareLogPositions(positionBefore(leaderEpoch, log, log.highWatermark), inherited) > 0;
    });
}

/** The end of the records below `upTo` that were appended before a leader epoch. */
function positionBefore(leaderEpoch: number, { epochs }: Log, upTo: bigint): LogPosition {
  const logEndOffset = minOffset(epochs.entries.find(({ epoch }) => epoch >= leaderEpoch)?.startOffset ?? upTo, upTo);
  return { lastEpoch: epochs.epochOf(logEndOffset - 1n) ?? -1, logEndOffset };
}
