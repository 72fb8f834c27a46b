/// <reference lib="esnext.disposable" preserve="true" />
import { Claim, type ClaimContext, isPermanent } from './claim.ts';
import { KafkaHttpError } from './error.ts';
import { type Job, JobGivenUpError, type JobHandler } from './job.ts';
import type { RouteMethods } from './route-types.ts';
import { after, Condition, withTimeout } from './wait.ts';

/** The most records that a broker returns in one claim. */
const maxClaimRecords = 1_000;
const claimWaitSeconds = 20;
/** Timeout of a claim request. A broker that has not responded by then counts as hung, and the next request goes to another address. */
const claimTimeoutMs = (claimWaitSeconds + 15) * 1_000;
/** How long a stopping worker waits for a pending claim response. Without this wait, the jobs in that response would stay locked. */
const lastClaimMs = 500;
/** How many failed jobs can wait in this worker without using a slot. Each can need a share session of the broker, and renewals. */
const maxHeldJobs = 100;
const retryDelays = { initialMs: 100, maxMs: 5_000 };

export interface WorkOptions<Value = unknown> {
  /** The share group. Each job goes to one of its workers. Default: the name of the topic. */
  readonly group?: string;
  /** Maximum number of jobs that this worker processes at a time. Default: 1. */
  readonly concurrency?: number;
  /** Stops the worker, like {@link QueueWorker.stop}. */
  readonly signal?: AbortSignal;
  /**
   * Called for errors that do not stop the worker. `job` is set if the handler has thrown the error, and undefined for a failed request or
   * a lost lock. After the last delivery of a job, it also gets a `JobGivenUpError`. If this function throws, the worker stops with that
   * error. Default: logs to the console.
   */
  readonly onError?: (error: unknown, job?: Job<Value>) => void;
}

/** A running worker. `await using` stops it at the end of the block. */
export interface QueueWorker extends AsyncDisposable {
  /** Resolves when the worker has stopped. Rejects after a permanent error, such as a wrong login, a missing ACL or an unknown topic. */
  readonly done: Promise<void>;
  /** Claims no more jobs, aborts the signals of the running handlers, waits for them, and acknowledges their jobs. Returns `done`. */
  stop(): Promise<void>;
}

type Api = ClaimContext['api'] & Pick<RouteMethods, 'claimRecords'>;

/** Starts a worker. @throws TypeError if an argument is invalid */
export function work(api: Api, topic: string, handler: JobHandler, options: WorkOptions = {}): QueueWorker {
  const { group = topic, concurrency = 1, signal, onError = logError } = options;
  if (typeof topic !== 'string' || topic === '' || typeof handler !== 'function')
    throw new TypeError("work() needs a topic and a function, such as work('orders', async (job) => {})");
  if (typeof group !== 'string' || /^\.{0,2}$/.test(group)) throw new TypeError(`work(): "group" must be a name, not "${group}"`);
  if (!Number.isInteger(concurrency) || concurrency < 1)
    throw new TypeError(`work(): "concurrency" must be an integer of at least 1, not ${concurrency}`);

  const claims = new Set<Claim>();
  const changed = new Condition();
  const claiming = new AbortController();
  let cancelLastClaim = () => {};
  let isStopping = false;
  let failure: { readonly error: unknown } | undefined;
  const context: ClaimContext = { api, group, report, onProgress: () => changed.notify() };
  const count = (kind: 'size' | 'held') => [...claims].reduce((sum, claim) => sum + claim[kind], 0);
  const freeSlots = () => concurrency - count('size') + Math.min(count('held'), maxHeldJobs);

  function beginStop(): void {
    if (isStopping) return;
    isStopping = true;
    cancelLastClaim = after(lastClaimMs, () => claiming.abort());
    for (const claim of claims) claim.abort(new Error('The worker is stopping'));
    changed.notify();
  }

  function fail(error: unknown): void {
    failure ??= { error };
    beginStop();
  }

  function report(error: unknown, job?: Job): void {
    try {
      onError(error, job);
    } catch (thrown) {
      fail(thrown);
    }
  }

  /** Claims only as many jobs as can start at once. A job that waited in this worker would be unavailable to idle workers. */
  async function claimJobs(): Promise<void> {
    const input = { group, topic, limit: Math.min(freeSlots(), maxClaimRecords), wait: claimWaitSeconds };
    const claimed = await withTimeout(claimTimeoutMs, claiming.signal, (options) => api.claimRecords(input, options));
    if (claimed.claim === null) return;
    const claim = new Claim(context, claimed.claim, claimed);
    claims.add(claim);
    void (isStopping ? claim.release(claimed.records) : claim.work(claimed.records, handler)).then(() => {
      claims.delete(claim);
      changed.notify();
    });
  }

  async function run(): Promise<void> {
    for (let failures = 0; ;) {
      await changed.until(() => isStopping || freeSlots() > 0);
      if (isStopping) break;
      try {
        await claimJobs();
        failures = 0;
      } catch (error) {
        if (isPermanent(error)) {
          const detail = `The worker of group ${group} for topic ${topic} has stopped. ${error.problem['detail']}`;
          fail(new KafkaHttpError({ ...error.problem, detail }));
        } else if (!isStopping) report(error);
        await changed.until(() => isStopping, Math.min(retryDelays.initialMs * 2 ** failures++, retryDelays.maxMs));
      }
    }
    cancelLastClaim();
    await changed.until(() => claims.size === 0);
    signal?.removeEventListener('abort', beginStop);
    if (failure !== undefined) throw failure.error;
  }

  if (signal?.aborted) beginStop();
  signal?.addEventListener('abort', beginStop);
  const done = run();
  const stop = () => {
    beginStop();
    return done;
  };
  return { done, stop, [Symbol.asyncDispose]: stop };
}

function logError(error: unknown, job?: Job): void {
  // biome-ignore-start lint/style/noRestrictedGlobals: a worker runs in the user's program, and logs the errors of the user's handler
  if (job === undefined) console.error('Worker will continue after an error:', error);
  else if (error instanceof JobGivenUpError) console.error(error.message);
  else console.error(`Job at offset ${job.offset} of ${job.topic}-${job.partition} failed in delivery ${job.deliveryCount}:`, error);
  // biome-ignore-end lint/style/noRestrictedGlobals: see above
}
