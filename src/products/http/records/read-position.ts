import { type LogPosition, nameOf, type PartitionPosition } from '#client';
import { backoffMs, backoffs } from '#platform';

const maxOffset = 2n ** 63n - 1n;

/** Position of a reader in one partition, and the source from which the reader gets the next records. */
export interface ReadPosition extends LogPosition {
  /** Exclusive end offset: reading stops before it. */
  end: bigint;
  /** Whether the partition is read before the others. */
  readonly isPreferred: boolean;
  /**
   * - `log`: the reader fetches the next records itself.
   * - `end`: the reader has read all existing records.
   * - `tail`: the reader gets new records from the `TopicTail`, which it shares with other readers.
   */
  source: 'log' | 'end' | 'tail';
  /** Set if the last fetch has found an open transaction. */
  unstable?: { readonly lastStableOffset: bigint; readonly highWatermark: bigint } | undefined;
  /** The last error, if the partition is unavailable. */
  failure: Error | undefined;
  /** Number of errors in a row. */
  failures: number;
  /** Monotonic time of the next fetch after an error. */
  retryAt: number;
}

export interface PositionOptions {
  readonly ends?: EndOffsets | undefined;
  readonly preferredPartition?: number | undefined;
}

export function createPosition(
  { name: topic, id: topicId }: { readonly name: string; readonly id: string },
  { partition, offset, leaderEpoch }: PartitionPosition,
  { ends, preferredPartition }: PositionOptions = {},
): ReadPosition {
  return {
    topic,
    topicId,
    partition,
    offset,
    leaderEpoch,
    end: ends === undefined ? maxOffset : (ends.get(nameOf({ topic, partition })) ?? 0n),
    isPreferred: partition === preferredPartition,
    source: 'log',
    failure: undefined,
    failures: 0,
    retryAt: 0,
  };
}

/** Finds the position in a partition. The partition number is usually also the array index. */
export function findPosition(positions: readonly ReadPosition[], partition: number): ReadPosition | undefined {
  const expected = positions[partition];
  return expected?.partition === partition ? expected : positions.find((each) => each.partition === partition);
}

/** Schedules another fetch of the partition after an error. The backoff doubles with each error. */
export function postpone(position: ReadPosition, error: Error, now: number): void {
  position.failure = error;
  position.retryAt = now + backoffMs(backoffs.connection, position.failures++);
}

export function markAsAvailable(position: ReadPosition, now: number): void {
  position.failure = undefined;
  position.failures = 0;
  position.retryAt = now;
}

/** The exclusive end offset of each partition. The keys are the names of the partitions, such as `orders-0`. */
export type EndOffsets = ReadonlyMap<string, bigint>;
