import { type Clock, sleep } from './clock.ts';
import type { Random } from './random.ts';

/** Delays between attempts: the first is `initialMs`, and each is twice as long as the one before, up to `maxMs`. */
export interface BackoffPolicy {
  readonly initialMs: number;
  readonly maxMs: number;
}

/** The backoff policies, by what has failed. Use another timing only if a Kafka config or a measured failover time requires it. */
export const backoffs = {
  /** A client's request waits for something that takes milliseconds, such as an election. The next attempt costs almost nothing. */
  failover: { initialMs: 10, maxMs: 20 },
  /** A request to another broker. Clients may wait for its effect. */
  request: { initialMs: 50, maxMs: 200 },
  /** A connection to a broker, which may be down for long. These are Kafka's defaults of `reconnect.backoff.ms` and its maximum. */
  connection: { initialMs: 50, maxMs: 1_000 },
  /** A file that another program has open, such as a virus scanner on Windows. */
  busyFile: { initialMs: 1, maxMs: 50 },
  /** A write or read of a log, usually on a full disk. */
  storage: { initialMs: 500, maxMs: 500 },
  /** Something that takes seconds to change, such as an identity provider or the voters of the quorum. */
  external: { initialMs: 1_000, maxMs: 5_000 },
  /** A large write that has filled the disk, although it seemed to have room. Each attempt stops the producers for a while. */
  filledDisk: { initialMs: 30_000, maxMs: 1_800_000 },
} as const satisfies Record<string, BackoffPolicy>;

/** The delay before the next attempt. @param earlierFailures failures in a row before this one. Omit it to retry at a fixed interval */
export function backoffMs({ initialMs, maxMs }: BackoffPolicy, earlierFailures = 0): number {
  // The power must stay finite, because 0 times infinity is NaN.
  return Math.min(maxMs, initialMs * 2 ** Math.min(earlierFailures, 64));
}

/** Exponential backoff for one thing that can fail, such as a connection. */
export class Backoff {
  readonly #policy: BackoffPolicy;
  readonly #random: Random | undefined;
  #failures = 0;

  /** @param random if set, each delay varies by up to 20 %, so that many clients do not retry at the same moment (KIP-580) */
  constructor(policy: BackoffPolicy, random?: Random) {
    this.#policy = policy;
    this.#random = random;
  }

  /** Number of failures since the last {@link reset}. */
  get failures(): number {
    return this.#failures;
  }

  /** Counts a failure, and returns the delay until the next attempt. */
  nextDelayMs(): number {
    const delayMs = backoffMs(this.#policy, this.#failures++);
    return this.#random === undefined ? delayMs : delayMs * (0.8 + 0.4 * this.#random.fraction());
  }

  /** Call it after a success. */
  reset(): void {
    this.#failures = 0;
  }
}

export interface RetryOptions {
  readonly backoff: BackoffPolicy;
  /** No new attempt starts once this time has passed since the first attempt. Default: no limit. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Whether another attempt may succeed after this error. Default: always. */
  readonly isRetriable?: (error: unknown) => boolean;
}

/** Repeats `attempt` until it succeeds. @throws the error of the last attempt; the reason of `signal` */
export async function retry<Result>(clock: Clock, options: RetryOptions, attempt: () => Promise<Result>): Promise<Result> {
  const { timeoutMs = Number.POSITIVE_INFINITY, signal, isRetriable } = options;
  const deadline = clock.monotonic() + timeoutMs;
  const backoff = new Backoff(options.backoff);
  for (;;) {
    signal?.throwIfAborted();
    try {
      return await attempt();
    } catch (error) {
      const delayMs = backoff.nextDelayMs();
      if (isRetriable?.(error) === false || clock.monotonic() + delayMs > deadline) throw error;
      await sleep(clock, delayMs, signal);
    }
  }
}
