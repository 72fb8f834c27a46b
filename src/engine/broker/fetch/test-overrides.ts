import type { Clock } from '#platform';
import { getOrInsert } from '#util';
import type { Caller } from '../requests/caller.ts';
import type { RequestedPartition } from './cached-partitions.ts';

const minWaitMs = 10;
/** The default wait of most clients, so an idle test cluster has no more fetches than another cluster. */
const maxWaitMs = 500;

/** See `BrokerOptions.firstOffsetOf`. */
export type FirstOffsetOf = (topicId: string, partition: number) => bigint;

/** All changes that a test cluster makes to fetches. In other clusters, the methods return what the client has requested. */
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

  /** The offset at which a consumer reads. It skips the records that a reset of the test cluster has deleted. */
  fetchOffsetOf(topicId: string, { partition, fetchOffset }: RequestedPartition): bigint {
    const firstOffset = this.#firstOffsetOf?.(topicId, partition);
    return firstOffset !== undefined && fetchOffset >= 0n && fetchOffset < firstOffset ? firstOffset : fetchOffset;
  }

  /**
   * How long a fetch waits for records. With `test.timing.enable`, an empty fetch ends early, because many clients finish it before they
   * stop or rejoin their group. The wait is a quarter of the time for which the connection has had no records.
   * A client that asks for more than one byte wants its records in batches, and keeps its wait. So do brokers and HTTP clients.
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
