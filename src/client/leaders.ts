import { NetworkError, sleep } from '#platform';
import { asKafkaError, type ErrorName, KafkaError } from '#protocol';
import type { Cluster } from './cluster.ts';
import { type KnownPartition, type KnownTopic, partitionOf, readMetadata, type TopicPartition } from './metadata.ts';
import { isRetriable, mapConcurrently } from './retry.ts';

const retryBackoffMs = 50;
/** Maximum number of requests that are in flight at the same time. */
const maxConcurrentRequests = 16;

/** A partition in a request, with its metadata and its current leader. */
export interface PartitionRequest<T extends TopicPartition> {
  readonly item: T;
  readonly topic: KnownTopic;
  readonly current: KnownPartition;
}

/** Result for one partition: a value, or the last error before the retry timeout. */
export type PartitionResult<R> = { readonly value: R } | { readonly error: KafkaError };

/**
 * Sends requests for partitions to their leaders. After a retriable error, looks up the leader again and retries until
 * `cluster.retryTimeoutMs` has passed.
 * @param send sends one request for partitions with the same leader, and returns their results in the same order
 * @returns the results in the order of `items`
 */
export async function sendToLeaders<T extends TopicPartition, R>(
  cluster: Cluster,
  items: readonly T[],
  send: (leader: number, requested: readonly PartitionRequest<T>[]) => Promise<(PartitionResult<R> | undefined)[]>,
): Promise<PartitionResult<R>[]> {
  const deadline = cluster.clock.monotonic() + cluster.retryTimeoutMs;
  const results = new Map<T, PartitionResult<R>>();
  for (let pending: readonly T[] = items; pending.length > 0; ) {
    const byLeader = new Map<number, PartitionRequest<T>[]>();
    const { topics } = await readMetadata(cluster, new Set(pending.map(({ topic }) => topic)));
    const { scheduler } = cluster.clock;
    for (const item of pending) {
      const topic = topics.get(item.topic);
      const current = partitionOf(topic, item.partition);
      if (topic === undefined || current === undefined)
        results.set(item, {
          error: new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `partition ${item.topic}-${item.partition} does not exist`),
        });
      else if (current.leader < 0)
        results.set(item, { error: new KafkaError('LEADER_NOT_AVAILABLE', `partition ${item.topic}-${item.partition} has no leader`) });
      else {
        let requested = byLeader.get(current.leader);
        if (requested === undefined) byLeader.set(current.leader, (requested = []));
        requested.push({ item, topic, current });
      }
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
    await mapConcurrently([...byLeader], maxConcurrentRequests, async ([leader, requested]) => {
      const responses = await sendToLeader(leader, requested, send);
      let next = 0;
      await cluster.clock.scheduler.map(requested, ({ item }) => {
        const missing = () => createPartitionError('UNKNOWN_SERVER_ERROR', item, `missing from the response of broker ${leader}`);
        results.set(item, responses[next++] ?? missing());
      });
    });
    const failed = await cluster.clock.scheduler.map(pending, (item) =>
      shouldRetry(results.get(item)!, () => partitionOf(topics.get(item.topic), item.partition)),
    );
    pending = pending.filter((_, index) => failed[index]);
    if (pending.length === 0 || cluster.clock.monotonic() + retryBackoffMs > deadline) break;
    await sleep(cluster.clock, retryBackoffMs);
  }
  return cluster.clock.scheduler.map(items, (item) => results.get(item)!);
}

/** Sends one request to a leader. If the request fails, all its partitions get the error. */
async function sendToLeader<T extends TopicPartition, R>(
  leader: number,
  requested: readonly PartitionRequest<T>[],
  send: (leader: number, requested: readonly PartitionRequest<T>[]) => Promise<(PartitionResult<R> | undefined)[]>,
): Promise<(PartitionResult<R> | undefined)[]> {
  try {
    return await send(leader, requested);
  } catch (error) {
    if (error instanceof NetworkError)
      return requested.map(({ item }) =>
        createPartitionError('NETWORK_EXCEPTION', item, `broker ${leader} does not respond (${error.code})`),
      );
    const { errorName, message } = asKafkaError(error);
    return requested.map(({ item }) => createPartitionError(errorName, item, message));
  }
}

/**
 * Returns true if the request for a partition should be retried. If the topic has no partition with this number, the request fails
 * immediately, so that tools do not wait until the timeout.
 */
function shouldRetry(result: PartitionResult<unknown>, findPartition: () => KnownPartition | undefined): boolean {
  return 'error' in result && isRetriable(result.error.errorName) && findPartition() !== undefined;
}

export function createPartitionError(name: ErrorName, { topic, partition }: TopicPartition, reason: string): { error: KafkaError } {
  return { error: new KafkaError(name, `partition ${topic}-${partition}: ${reason}`) };
}
