import type { Clock } from '#platform';
import { getOrInsert } from '#util';
import type { Caller } from '../../requests/caller.ts';
import type { RequestedPartition } from './cached-partitions.ts';

const minWaitMs = 10;
/**
 * Maximum wait of a fetch in a test cluster. This is the default of most clients, so an idle test cluster is not polled more often than a
 * normal cluster.
 */
const maxWaitMs = 500;

/** See `BrokerOptions.firstOffsetOf`. */
export type FirstOffsetOf = (topicId: string, partition: number) => bigint;

/**
 * The ways in which a test cluster overrides the parameters of fetches. In a normal cluster, the methods return the values that the client
 * has requested.
 */
export class TestOverrides {
  readonly #clock: Clock;
  /** Undefined without `test.timing.enable`. */
  readonly #quietSince: WeakMap<object, number> | undefined;
  readonly #firstOffsetOf: FirstOffsetOf | undefined;

  constructor(clock: Clock, hasTestTiming: boolean, firstOffsetOf: FirstOffsetOf | undefined) {
    this.#clock = clock;
    this.#quietSince = hasTestTiming ? new WeakMap() : undefined;
    this.#firstOffsetOf = firstOffsetOf;
  }

  /** Returns the offset at which to read for a consumer. Skips the records that a reset of the test cluster has deleted. */
  fetchOffsetOf(topicId: string, { partition, fetchOffset }: RequestedPartition): bigint {
    const firstOffset = this.#firstOffsetOf?.(topicId, partition);
    return firstOffset !== undefined && fetchOffset >= 0n && fetchOffset < firstOffset ? firstOffset : fetchOffset;
  }

  /**
   * Returns how long a fetch waits for records. `test.timing.enable` shortens the wait to a quarter of the time since the connection last
   * got records. This speeds up tests, because many clients finish their pending fetch before they stop or rejoin their group. Brokers,
   * HTTP clients and fetches with fetch.min.bytes above 1 keep the full wait.
   */
  waitMsOf(request: { readonly maxWaitMs: number; readonly minBytes: number }, { connection, brokerId }: Caller): number {
    if (this.#quietSince === undefined || request.minBytes > 1 || connection === undefined || brokerId !== undefined)
      return request.maxWaitMs;
    const now = this.#clock.monotonic();
    const quietMs = now - getOrInsert(this.#quietSince, connection, () => now);
    return Math.min(request.maxWaitMs, maxWaitMs, Math.max(minWaitMs, quietMs / 4));
  }

  /** Called for a response with records. */
  noteRecords({ connection }: Caller): void {
    if (connection !== undefined) this.#quietSince?.delete(connection);
  }
}
