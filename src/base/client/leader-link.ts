import { backoffMs, backoffs, type Clock, NetworkError, sleep } from '#platform';
import { KafkaError } from '#protocol';
import type { Cluster } from './cluster.ts';
import { findLeader, refreshLeaders } from './leaders.ts';
import { type KnownTopic, nameOf } from './metadata.ts';
import { type ProducedPartition, type ProduceSettings, sendBatch } from './producer/produce-requests.ts';

/** Interval at which a pending request checks for a new leader. It is longer outside a broker, where each check is a Metadata request. */
const liveLeaderCheckIntervalMs = 100;
const remoteLeaderCheckIntervalMs = 1_000;

/** The leader of a partition, with its leader epoch. */
export interface LeaderAndEpoch {
  readonly leader: number;
  readonly leaderEpoch: number;
}

/** Provides the current leader of one partition, according to the client's metadata. */
export interface LeaderTracker {
  readonly clock: Clock;
  /** Interval at which to check for a new leader while a response is pending. */
  readonly leaderCheckIntervalMs: number;
  /**
   * Returns the partition's leader, or the reason why there is currently none.
   * @throws KafkaError if there will never be a leader again, for example because the topic was deleted
   */
  leader(): LeaderAndEpoch | KafkaError;
  /**
   * Refreshes the metadata. The promise never rejects. Inside a broker this does nothing, because brokers get metadata updates
   * automatically.
   */
  refresh(): Promise<void>;
}

/** Sends Produce requests to the leader of one partition. */
export interface LeaderLink extends LeaderTracker {
  /** Name of the partition in error messages, such as "partition orders-0". */
  readonly name: string;
  /**
   * Sends a batch to a leader, without retries.
   * @throws KafkaError, NetworkError as {@link Cluster.send}
   */
  produce(leader: number, batch: Buffer, timeoutMs: number): Promise<ProducedPartition | undefined>;
}

/**
 * Creates a link for sending Produce requests to the leader of a partition. If the topic is deleted and recreated with the same name, the
 * link never writes to the new topic.
 */
export function createLeaderLink(
  cluster: Cluster,
  { name, id }: Pick<KnownTopic, 'name' | 'id'>,
  partition: number,
  { transactionalId, channel }: ProduceSettings = {},
): LeaderLink {
  const topic = { name, id };
  return {
    clock: cluster.clock,
    name: `partition ${nameOf({ topic: name, partition })}`,
    leaderCheckIntervalMs: cluster.hasLiveMetadata ? liveLeaderCheckIntervalMs : remoteLeaderCheckIntervalMs,
    leader: () => findLeader(cluster, topic, partition),
    refresh: () => refreshLeaders(cluster, [name]),
    produce: (leader, batch, timeoutMs) => sendBatch(cluster, { leader, topic, transactionalId, channel }, partition, batch, timeoutMs),
  };
}

/**
 * Waits for a leader's response. Stops waiting soon after a new leader was elected, because the old leader may hang.
 * @throws NetworkError ETIMEDOUT after the timeout, or if a new leader was elected
 */
export function awaitLeaderResponse<T>(link: LeaderTracker, seen: LeaderAndEpoch, response: Promise<T>, timeoutMs: number): Promise<T> {
  const { clock, leaderCheckIntervalMs: reviewMs } = link;
  const deadline = clock.monotonic() + timeoutMs;
  return new Promise((resolve, reject) => {
    let wasReplaced = false;
    const checkLeader = () => {
      // The old leader may still respond after a new leader was elected, so wait for its response until the next check.
      if (wasReplaced) return reject(noResponseError(seen, 'before another leader was elected'));
      if (clock.monotonic() >= deadline) return reject(noResponseError(seen, `within ${timeoutMs} ms`));
      wasReplaced = hasNewLeader(link, seen);
      void link.refresh();
      timer = clock.after(reviewMs, checkLeader);
    };
    let timer = clock.after(reviewMs, checkLeader);
    response.then(resolve, reject).finally(() => timer.cancel());
  });
}

function noResponseError({ leader }: LeaderAndEpoch, reason: string): NetworkError {
  return new NetworkError('ETIMEDOUT', `broker ${leader} did not respond ${reason}`);
}

/**
 * Waits before the next attempt, until the backoff has passed or a new leader is elected.
 * @returns false if the next attempt would start after `deadline`
 */
export async function waitBeforeRetry(link: LeaderTracker, seen: LeaderAndEpoch | KafkaError, deadline: number): Promise<boolean> {
  const retryAt = link.clock.monotonic() + backoffMs(backoffs.request);
  if (retryAt > deadline) return false;
  while (link.clock.monotonic() < retryAt && !hasNewLeader(link, seen)) await sleep(link.clock, backoffs.failover.maxMs);
  await link.refresh();
  return true;
}

function hasNewLeader(link: LeaderTracker, seen: LeaderAndEpoch | KafkaError): boolean {
  let now: LeaderAndEpoch | KafkaError;
  try {
    now = link.leader();
  } catch {
    return true;
  }
  if (!isLeaderKnown(now)) return false;
  return !isLeaderKnown(seen) || now.leader !== seen.leader || now.leaderEpoch !== seen.leaderEpoch;
}

export function isLeaderKnown(found: LeaderAndEpoch | KafkaError): found is LeaderAndEpoch {
  return 'leader' in found;
}

/**
 * Converts a network error to a KafkaError. BROKER_NOT_AVAILABLE means that the request was not sent, and NETWORK_EXCEPTION that the broker
 * may have received it.
 * @throws `thrown` itself if it is neither a KafkaError nor a NetworkError
 */
export function toKafkaError(thrown: unknown, where: string): KafkaError {
  if (thrown instanceof KafkaError) return thrown;
  if (!(thrown instanceof NetworkError)) throw thrown;
  const name = thrown.code === 'ECONNREFUSED' ? 'BROKER_NOT_AVAILABLE' : 'NETWORK_EXCEPTION';
  return new KafkaError(name, `${where}: ${thrown.message}`, { cause: thrown });
}
