import { type Clock, sleep } from '#platform';

/** Timeout and abort signal of a wait. */
export interface WaitOptions {
  /** Timeout in milliseconds. Default 10,000. */
  readonly timeout?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface GroupWaitOptions extends WaitOptions {
  /** Also wait until the group has this number of members. */
  readonly members?: number;
}

export interface LagWaitOptions extends WaitOptions {
  /** Check only the lag of this topic. Default: all topics with committed offsets. */
  readonly topic?: string;
}

export interface LeaderWaitOptions extends WaitOptions {
  /** Default 0. */
  readonly partition?: number;
  /** Wait until the broker with this id is the leader. */
  readonly broker?: number;
  /** Wait until the partition has a leader other than the broker with this id. */
  readonly not?: number;
}

const defaultTimeoutMs = 10_000;
const pollIntervalMs = 5;

/** The timeout expired before a condition was met. The message contains the last observed state. */
export class TimeoutError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'TimeoutError';
  }
}

/**
 * Polls until a condition is met.
 * @param check returns the result, or a description of the current state if the condition is not met
 * @throws TimeoutError with `what` and the last state; the signal's reason
 */
export async function waitUntil<T>(
  clock: Clock,
  what: string,
  check: () => Promise<{ readonly found: T } | string> | { readonly found: T } | string,
  { timeout = defaultTimeoutMs, signal }: WaitOptions = {},
): Promise<T> {
  const deadline = clock.monotonic() + timeout;
  for (;;) {
    signal?.throwIfAborted();
    const result = await check();
    if (typeof result !== 'string') return result.found;
    if (clock.monotonic() >= deadline) throw new TimeoutError(`${what}: timed out after ${timeout} ms. Last state: ${result}.`);
    await sleep(clock, pollIntervalMs, signal);
  }
}
