import { type Clock, NetworkError, sleep } from '#platform';
import { KafkaError } from '#protocol';
import { getOrInsert } from '#util';
import type { RunControl } from '../../brokers/run-control.ts';

/** Timeout and abort signal of a wait. */
export interface WaitOptions {
  /** Timeout in milliseconds. Default 10,000. */
  readonly timeout?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface GroupWaitOptions extends WaitOptions {
  /** Also wait until the group has this number of members. */
  readonly members?: number;
  /** True to accept a stable group whose members subscribe to no topic that exists. @internal */
  readonly mayBeIdle?: boolean;
}

export interface LagWaitOptions extends WaitOptions {
  /** Check only the lag of this topic. Default: all topics that the group reads. */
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

/** Returns the result, or a description of the current state if the condition is not met. */
type Check<T> = () => Promise<{ readonly found: T } | string> | { readonly found: T } | string;

/** The pending waits of each cluster. The key is the cluster's clock. */
const pendingWaits = new WeakMap<Clock, Set<{ text: string }>>();

/** The timeout expired before a condition was met. The message contains the last observed state. */
export class TimeoutError extends Error {
  readonly code = 'TIMEOUT';

  constructor(message: string) {
    super(message);
    this.name = 'TimeoutError';
  }
}

/**
 * Polls until a condition is met.
 * @param run decides when the wait ends, if the test runs under `explore`
 * @throws TimeoutError, whose message contains `what` and the last state. If the signal is aborted, throws its reason instead
 */
export async function waitUntil<T>(
  clock: Clock,
  what: string,
  check: Check<T>,
  { timeout = defaultTimeoutMs, signal }: WaitOptions = {},
  run?: RunControl,
): Promise<T> {
  const startedAt = clock.monotonic();
  const wait = { text: what };
  const pending = getOrInsert(pendingWaits, clock, () => new Set()).add(wait);
  try {
    for (;;) {
      signal?.throwIfAborted();
      const mayEnd = run === undefined || (await run.isSettled(startedAt));
      const result = await check();
      const isOverdue = run?.isOverdue(startedAt, timeout) ?? clock.monotonic() >= startedAt + timeout;
      if (typeof result !== 'string' && (mayEnd || isOverdue)) return result.found;
      if (isOverdue)
        throw new TimeoutError(`${what}: timed out${run === undefined ? ` after ${Math.round(timeout)} ms` : ''}. Last state: ${result}.`);
      if (typeof result === 'string') wait.text = `${what}: ${result}`;
      await sleep(clock, pollIntervalMs, signal);
    }
  } finally {
    pending.delete(wait);
  }
}

/** Like {@link waitUntil}, but keeps polling after an error of a broker, because the broker may not be ready yet. */
export function retryUntil<T>(clock: Clock, what: string, check: Check<T>, options?: WaitOptions, run?: RunControl): Promise<T> {
  const checkOrExplain = async () => {
    try {
      return await check();
    } catch (error) {
      if (error instanceof KafkaError || error instanceof NetworkError) return error.message;
      throw error;
    }
  };
  return waitUntil(clock, what, checkOrExplain, options, run);
}

/**
 * Describes the pending waits of a cluster, each with its last observed state. The text helps to diagnose a failed test, because the test
 * runner usually times out before a wait throws its own error.
 */
export function describePendingWaits(clock: Clock): string[] {
  return Array.from(pendingWaits.get(clock) ?? [], ({ text }) => text);
}

/** Omits the waits of earlier tests from {@link describePendingWaits}. */
export function forgetPendingWaits(clock: Clock): void {
  pendingWaits.delete(clock);
}
