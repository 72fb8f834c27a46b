import type { ClaimedRecords } from './route-types.ts';

/** A record of a queue, with the number of its deliveries. The client does not check that the value has the type `Value`. */
export type Job<Value = unknown> = Omit<ClaimedRecords['records'][number], 'value'> & { value: Value };

/**
 * Processes a job. Return to accept it. Throw to release it: the job is delivered again after a backoff, which grows with each failure.
 * @param signal aborted when the worker stops, or when it has lost the lock of the job
 */
export type JobHandler<Value = unknown> = (job: Job<Value>, signal: AbortSignal) => unknown;

/** Throw this in a handler if the job can never succeed. The job is not delivered again, and goes to the group's dead-letter topic. */
export class RejectJobError extends Error {
  override name = 'RejectJobError';
}

/** Passed to `onError` if a job has not succeeded in its last delivery. `cause` is the last error of the handler. */
export class JobGivenUpError extends Error {
  override name = 'JobGivenUpError';
}

/** The longest delay that brokers accept. */
const maxDelayMs = 24 * 60 * 60 * 1_000;

/** Throw this in a handler to release the job with a delay of your choice, instead of the group's backoff. */
export class RetryJobError extends Error {
  override name = 'RetryJobError';
  readonly delayMs: number;

  /** @throws RangeError if `delayMs` is negative or more than a day */
  constructor(message: string, options: { readonly delayMs: number; readonly cause?: unknown }) {
    super(message, options);
    const { delayMs } = options;
    if (!(delayMs >= 0 && delayMs <= maxDelayMs)) throw new RangeError(`"delayMs" must be from 0 to ${maxDelayMs}, not ${delayMs}`);
    this.delayMs = Math.ceil(delayMs);
  }
}
