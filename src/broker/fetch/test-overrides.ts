import { type Clock, getOrInsert } from '#platform';
import type { Caller } from '../requests/caller.ts';

const minWaitMs = 10;
/** The default wait of most clients, so an idle test cluster has no more fetches than another cluster. */
const maxWaitMs = 500;

/**
 * How long a consumer's fetch waits for records. With `test.timing.enable`, an empty fetch ends early, because many clients finish it before
 * they stop or rejoin their group. The wait is a quarter of the time for which the connection has had no records.
 */
export class FetchWaits {
  readonly #clock: Clock;
  /** Undefined without `test.timing.enable`. */
  readonly #quietSince: WeakMap<object, number> | undefined;

  constructor(clock: Clock, hasTestTiming: boolean) {
    this.#clock = clock;
    this.#quietSince = hasTestTiming ? new WeakMap() : undefined;
  }

  /** A client that asks for more than one byte wants its records in batches, and keeps its wait. So do brokers and HTTP clients. */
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
