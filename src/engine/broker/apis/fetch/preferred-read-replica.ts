import type { Partition } from '#replication';
import type { FetchDependencies } from './dependencies.ts';

/** Value of replica.selector.class that lets consumers read from followers. With any other value, all consumers read from the leader. */
const rackAwareSelector = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

/**
 * Selects an in-sync follower in the consumer's rack that has the record at the fetch offset (KIP-392). If there are several such
 * followers, selects the follower with the highest log end offset. Returns undefined if the consumer should read from this broker.
 */
export function selectPreferredReadReplica(
  partition: Partition,
  fetchOffset: bigint,
  rack: string,
  { configs, image, nodeId }: FetchDependencies,
): number | undefined {
  const { leader } = partition;
  if (rack === '' || leader === undefined || configs.broker(image(), 'replica.selector.class') !== rackAwareSelector) return undefined;
  if (image().brokers.get(nodeId)?.rack === rack) return undefined;
  let nearest: { id: number; logEndOffset: bigint } | undefined;
  for (const id of leader.isr) {
    const broker = image().brokers.get(id);
    const progress = leader.progressOf(id);
    if (broker === undefined || broker.fenced || broker.rack !== rack || progress === undefined) continue;
    const { logEndOffset } = progress;
    if (logEndOffset < fetchOffset || progress.logStartOffset > fetchOffset) continue;
    if (nearest === undefined || logEndOffset > nearest.logEndOffset) nearest = { id, logEndOffset };
  }
  return nearest?.id;
}
