import { KafkaHttpError } from './error.ts';
import { type Job, JobGivenUpError, type JobHandler, RejectJobError, RetryJobError } from './job.ts';
import type { ClaimedRecords, RouteMethods } from './route-types.ts';
import { after, Condition, wait, withTimeout } from './wait.ts';

/** How long a finished job waits for the other jobs of its claim, so that one request acknowledges them together. */
const batchMs = 50;
const retryDelayMs = 250;

type Outcome = NonNullable<Parameters<RouteMethods['acknowledgeRecords']>[0]['except']>[number];

/** The parts of a worker that its claims use. */
export interface ClaimContext {
  readonly api: Pick<RouteMethods, 'acknowledgeRecords' | 'renewClaim'>;
  readonly group: string;
  report(error: unknown, job?: Job): void;
  /** Called when {@link Claim.size} may have shrunk. */
  onProgress(): void;
}

/**
 * Whether an error is permanent: the request keeps failing until a person changes something, such as a login, an ACL or the name of a
 * topic.
 */
export function isPermanent(error: unknown): error is KafkaHttpError {
  if (!(error instanceof KafkaHttpError)) return false;
  return error.status === 501 || (error.status < 500 && error.status !== 408 && error.status !== 429);
}

/**
 * Jobs that were locked together. Runs their handlers, renews their locks and acknowledges them. A claim sends one request at a time,
 * because each renewal replaces its token.
 */
export class Claim {
  readonly #context: ClaimContext;
  readonly #running = new Set<AbortController>();
  readonly #changed = new Condition();
  /** Outcomes of the jobs that have finished but are not acknowledged yet, so the claim's token still covers them. */
  #finished: Outcome[] = [];
  readonly #deliveryLimit: number | undefined;
  /** Number of running jobs that have failed, and only keep their locks until their retry is due. */
  #held = 0;
  #token: string;
  #lockMs: number;
  #isLost = false;
  #cancelExpiry = () => {};

  constructor(context: ClaimContext, token: string, { lockMs, deliveryLimit }: ClaimedRecords) {
    this.#context = context;
    this.#token = token;
    this.#lockMs = lockMs;
    this.#deliveryLimit = deliveryLimit;
  }

  /** The part of {@link size} that only waits for a retry. */
  get held(): number {
    return this.#held;
  }

  /** Number of jobs that count towards the worker's concurrency limit: running jobs, and finished jobs that are not acknowledged yet. */
  get size(): number {
    return this.#running.size + (this.#isLost ? 0 : this.#finished.length);
  }

  /** Resolves when all handlers have ended, and the jobs are acknowledged or their locks are lost. */
  async work(jobs: readonly Job[], handler: JobHandler): Promise<void> {
    this.#watchLock();
    // Register all signals before the first handler runs, because a handler can stop the worker, which must then abort all jobs.
    const runs = jobs.map((job) => ({ job, controller: new AbortController() }));
    for (const { controller } of runs) this.#running.add(controller);
    for (const { job, controller } of runs) void this.#run(job, handler, controller);
    await this.#renewWhileRunning();
    await this.#changed.until(() => this.#running.size === 0);
    await this.#end();
  }

  /** Returns jobs to the queue without running them, and without a backoff. */
  async release(jobs: readonly Job[]): Promise<void> {
    this.#watchLock();
    this.#finished = jobs.map((job) => ({ ...positionOf(job), type: 'release', delayMs: 0 }));
    for (const job of jobs) this.#reportIfLast(job, new Error('The worker is stopping'));
    await this.#end();
  }

  /** Aborts the signals of the running handlers. */
  abort(reason: Error): void {
    for (const controller of this.#running) controller.abort(reason);
  }

  async #run(job: Job, handler: JobHandler, controller: AbortController): Promise<void> {
    const position = positionOf(job);
    const { signal } = controller;
    try {
      await handler(job, signal);
      this.#finished.push({ ...position, type: 'accept' });
    } catch (error) {
      // Also check `cause`, because Node.js wraps the abort reason in an AbortError.
      const isAborted = signal.aborted && [error, Object(error).cause].includes(signal.reason);
      if (!isAborted) this.#context.report(error, job);
      this.#finished.push({ ...position, ...(await this.#decideRetry(job, error, signal)) });
    }
    this.#running.delete(controller);
    this.#changed.notify();
    this.#context.onProgress();
  }

  /** Chooses the outcome of a failed job. Apache Kafka cannot delay a retry, so this keeps the job locked during the delay. */
  async #decideRetry(job: Job, error: unknown, signal: AbortSignal): Promise<Pick<Outcome, 'type' | 'delayMs'>> {
    if (error instanceof RejectJobError) return { type: 'reject' };
    if (this.#reportIfLast(job, error)) return { type: 'release' };
    const delay = error instanceof RetryJobError ? { delayMs: error.delayMs } : undefined;
    if (job.holdMs === undefined) return { type: 'release', ...delay };
    this.#held++;
    this.#context.onProgress();
    await wait(delay?.delayMs ?? job.holdMs, signal).catch(() => {});
    this.#held--;
    return { type: 'release' };
  }

  /** @returns whether this is the last delivery of the job */
  #reportIfLast(job: Job, cause: unknown): boolean {
    const { topic, partition, offset, deliveryCount } = job;
    if (deliveryCount !== this.#deliveryLimit) return false;
    const message = `Gave up the job at offset ${offset} of ${topic}-${partition} after ${deliveryCount} deliveries.`;
    this.#context.report(new JobGivenUpError(message, { cause }), job);
    return true;
  }

  /**
   * Renews the locks while handlers are running. Each renewal also acknowledges the finished jobs, so that a long job does not delay the
   * other jobs.
   */
  async #renewWhileRunning(): Promise<void> {
    const { api, group, onProgress } = this.#context;
    const isOver = () => this.#running.size === 0 || this.#isLost;
    for (;;) {
      await this.#changed.until(() => isOver() || this.#finished.length > 0, this.#lockMs / 3);
      if (this.#finished.length > 0) await this.#changed.until(isOver, batchMs);
      if (isOver()) return;
      const sent = [...this.#finished];
      try {
        const renewed = await this.#send(sent, (except, options) => api.renewClaim({ group, claim: this.#token, except }, options));
        this.#token = renewed.claim;
        this.#lockMs = renewed.lockMs;
      } catch (error) {
        // After a permanent error, report the error but keep the locks. The cause may be that the share group forbids renewals. In that
        // case, the locks stay valid until they expire.
        if (isPermanent(error) && error.code !== 'CLAIM_ENDED') this.#context.report(error);
        else this.#loseLock(error);
        return;
      }
      this.#finished.splice(0, sent.length);
      this.#watchLock();
      onProgress();
    }
  }

  /**
   * Acknowledges the remaining jobs. Makes one attempt even if the locks were reported lost: a claim can span several partitions, and
   * perhaps only some of them have a new leader.
   */
  async #end(): Promise<void> {
    const { api, group } = this.#context;
    const others = this.#finished.filter(({ type }) => type !== 'accept');
    await this.#send(others, (except, options) =>
      api.acknowledgeRecords({ group, claim: this.#token, type: 'accept', except }, options),
    ).catch((error: unknown) => this.#loseLock(error));
    this.#cancelExpiry();
  }

  /** Retries a request with the same outcomes until the locks expire. That is safe, because a broker applies an outcome only once. */
  async #send<Result>(
    outcomes: Outcome[],
    request: (except: Outcome[], options: { signal: AbortSignal }) => Promise<Result>,
  ): Promise<Result> {
    for (;;) {
      try {
        return await withTimeout(this.#lockMs / 2, undefined, (options) => request(outcomes, options));
      } catch (error) {
        // Repeat the request without redelivery delays, because a gateway does not support them.
        if (isPermanent(error) && error.status === 501 && outcomes.some(({ delayMs }) => delayMs)) {
          this.#context.report(error);
          const withoutDelays = outcomes.map(({ delayMs: _, ...outcome }) => outcome);
          return this.#send(withoutDelays, request);
        }
        if (isPermanent(error) || this.#isLost) throw error;
      }
      await this.#changed.until(() => this.#isLost, retryDelayMs);
    }
  }

  #watchLock(): void {
    this.#cancelExpiry();
    this.#cancelExpiry = after(this.#lockMs, () => this.#loseLock(new Error(`The locks were not renewed within ${this.#lockMs} ms`)));
  }

  #loseLock(cause: unknown): void {
    if (this.#isLost) return;
    const jobs = this.size === 1 ? '1 job, which' : `${this.size} jobs, which`;
    const error = new Error(`Lost the lock of ${jobs} may be delivered again. ${Object(cause).message}`, { cause });
    this.#isLost = true;
    this.abort(error);
    this.#context.report(error);
    this.#changed.notify();
    this.#context.onProgress();
  }
}

function positionOf({ topic, partition, offset }: Job) {
  return { topic, partition, offset: Number(offset) };
}
