import { backoffMs, backoffs, ignoreError, NetworkError, sleep } from '#platform';
import { asKafkaError, type ErrorName, KafkaError } from '#protocol';
import { getOrInsert } from '#util';
import type { Cluster } from './cluster.ts';
import { type KnownPartition, type KnownTopic, nameOf, type TopicPartition } from './metadata.ts';
import { readMetadata } from './read-metadata.ts';
import { isRetriableFailure, withRetry } from './retry.ts';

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
 * Finds the leader of a partition in the known metadata.
 * @returns the partition, or a retriable error if it has no leader at the moment
 * @throws KafkaError UNKNOWN_TOPIC_ID if the topic was deleted, even if a new topic has its name
 */
export function findLeader(
  cluster: Cluster,
  { name, id }: Pick<KnownTopic, 'name' | 'id'>,
  partition: number,
): KnownPartition | KafkaError {
  const { topics } = cluster.metadata;
  const topic = topics.byId(id);
  if (topic === undefined && topics.byName(name) !== undefined)
    throw new KafkaError('UNKNOWN_TOPIC_ID', `topic ${name} was deleted and recreated while it was in use`);
  // A missing topic counts as deleted only inside a broker, where the metadata is updated automatically. A Metadata response may lack an
  // existing topic, because some brokers learn of new topics late.
  if (topic === undefined && cluster.hasLiveMetadata)
    throw new KafkaError('UNKNOWN_TOPIC_ID', `topic ${name} was deleted while it was in use`);
  return leaderIn(topic, { topic: name, partition });
}

function leaderIn(topic: KnownTopic | undefined, place: TopicPartition): KnownPartition | KafkaError {
  const found = topic?.partitions[place.partition];
  if (found === undefined) return new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `partition ${nameOf(place)} does not exist`);
  return found.leader < 0 ? new KafkaError('LEADER_NOT_AVAILABLE', `partition ${nameOf(place)} has no leader`) : found;
}

/** Looks up a topic. Retries while the broker does not know yet whether the topic exists, for example because it has just started. */
export function lookUpTopic(cluster: Cluster, name: string): Promise<KnownTopic | undefined> {
  return withRetry(cluster, 'read', async () => {
    const topic = (await readMetadata(cluster, [name])).topics.get(name);
    if (topic?.partitions.length === 0) throw new KafkaError('LEADER_NOT_AVAILABLE', `topic ${name} has no leader`);
    return topic;
  });
}

/**
 * Refreshes the partition leaders of topics. If the refresh fails, the cached leaders are kept. A request to an outdated leader then fails.
 */
export async function refreshLeaders(cluster: Cluster, topics: readonly string[]): Promise<void> {
  if (!cluster.hasLiveMetadata) await cluster.refresh(topics).catch(ignoreError);
}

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
  for (let pending: readonly T[] = items; pending.length > 0;) {
    const byLeader = new Map<number, PartitionRequest<T>[]>();
    const names = [...new Set(pending.map(({ topic }) => topic))];
    await cluster.refresh(names);
    const topics = new Map(names.map((name) => [name, cluster.metadata.topics.byName(name)]));
    const { scheduler } = cluster.clock;
    for (const item of pending) {
      const topic = topics.get(item.topic);
      const current = leaderIn(topic, item);
      if (current instanceof KafkaError) results.set(item, { error: current });
      else {
        getOrInsert(byLeader, current.leader, () => []).push({ item, topic: topic!, current });
      }
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
    await cluster.clock.scheduler.map(
      [...byLeader],
      async ([leader, requested]) => {
        const responses = await sendToLeader(leader, requested, send);
        let next = 0;
        await cluster.clock.scheduler.map(requested, ({ item }) => {
          const missing = () => createPartitionError('UNKNOWN_SERVER_ERROR', item, `missing from the response of broker ${leader}`);
          results.set(item, responses[next++] ?? missing());
        });
      },
      { parallel: maxConcurrentRequests },
    );
    const failed = await cluster.clock.scheduler.map(pending, (item) =>
      shouldRetry(results.get(item)!, () => topics.get(item.topic)?.partitions[item.partition]),
    );
    pending = pending.filter((_, index) => failed[index]);
    const delayMs = backoffMs(backoffs.request);
    if (pending.length === 0 || cluster.clock.monotonic() + delayMs > deadline) break;
    await sleep(cluster.clock, delayMs);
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
  return 'error' in result && isRetriableFailure(result.error) && findPartition() !== undefined;
}

export function createPartitionError(name: ErrorName, { topic, partition }: TopicPartition, reason: string): { error: KafkaError } {
  return { error: new KafkaError(name, `partition ${topic}-${partition}: ${reason}`) };
}
