import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { backoffMs, backoffs } from '#platform';
import { createClient, type Job, JobGivenUpError, type JobHandler, RejectJobError, RetryJobError, type WorkOptions } from './index.ts';
import { wait } from './wait.ts';

const lockMs = 30_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  const timers = vi.getTimerCount();
  vi.useRealTimers();
  expect(timers, 'timers that the worker has left behind').toBe(0);
});

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const untilAborted = (signal: AbortSignal) => new Promise<never>((_, reject) => (signal.onabort = () => reject(signal.reason)));
const problem = (status: number, code: string) =>
  Response.json({ status, code, detail: 'It failed.' }, { status, headers: { 'content-type': 'application/problem+json' } });
const outcome = (offset: number, type: string, more = {}) => ({ topic: 'orders', partition: 0, offset, type, ...more });

interface Sent {
  readonly route: string;
  readonly url: URL;
  readonly body: Record<string, unknown>;
  readonly signal: AbortSignal;
}

/** A fake server that delivers each of its jobs once. `intercept` can replace a response. */
function queueOf(count: number, intercept: (request: Sent) => Promise<Response | undefined> | Response | undefined = () => undefined) {
  const sent: Sent[] = [];
  const errors: { error: unknown; job: Job | undefined }[] = [];
  const waiting = Array.from({ length: count }, (_, offset) => ({ topic: 'orders', partition: 0, offset, deliveryCount: 1 }));
  const answer = async (address: unknown, { body, signal }: RequestInit = {}) => {
    const url = new URL(String(address));
    const request = { route: url.pathname.split('/').at(-1)!, url, body: JSON.parse(String(body ?? '{}')), signal: signal! };
    sent.push(request);
    const replaced = await intercept(request);
    if (replaced !== undefined) return replaced;
    if (request.route === 'acknowledge') return new Response(null, { status: 204 });
    if (request.route === 'renew') return Response.json({ claim: `${request.body.claim}+`, lockMs });
    const records = waiting.splice(0, Number(url.searchParams.get('limit')));
    if (records.length === 0) await wait(1_000 * Number(url.searchParams.get('wait')), signal!);
    return Response.json({ records, claim: records.length === 0 ? null : `c${records[0]!.offset}`, lockMs });
  };
  const client = createClient(['http://a', 'http://b'], { fetch: answer as typeof fetch });
  return {
    sent,
    errors,
    bodiesOf: (route: string) => sent.filter((each) => each.route === route).map(({ body }) => body),
    work: (handler: JobHandler, options?: WorkOptions) =>
      client.work('orders', handler, { onError: (error, job) => errors.push({ error, job }), ...options }),
  };
}

async function stop(worker: AsyncDisposable): Promise<void> {
  await Promise.all([worker[Symbol.asyncDispose](), pass(1_000)]);
}

test('one request acknowledges all jobs of a claim, each with its own outcome: accepted, released, delayed or rejected', async () => {
  const queue = queueOf(4);
  const thrown = [undefined, new Error('down'), new RetryJobError('busy', { delayMs: 1_500 }), new RejectJobError('invalid')];
  const handler = async ({ offset }: Job) => {
    await sleep(10 * Number(offset));
    if (offset !== 0) throw thrown[Number(offset)];
  };

  const worker = queue.work(handler, { concurrency: 4 });
  await pass(100);
  await stop(worker);

  const except = [outcome(1, 'release'), outcome(2, 'release', { delayMs: 1_500 }), outcome(3, 'reject')];
  expect(queue.bodiesOf('acknowledge')).toEqual([{ claim: 'c0', type: 'accept', except }]);
  expect(queue.bodiesOf('renew')).toEqual([]);
  expect(queue.errors).toMatchObject([1, 2, 3].map((offset) => ({ error: thrown[offset], job: { offset } })));
  expect(queue.sent[0]!.url.pathname).toBe('/v1/groups/orders/claims');
});

test('a long job keeps its lock, and does not delay the acknowledgement or the start of other jobs', async () => {
  const queue = queueOf(5);

  const worker = queue.work(({ offset }) => sleep(offset === 0 ? 35_000 : 100), { concurrency: 3 });
  await pass(1_000);

  expect(queue.bodiesOf('renew')).toEqual([{ claim: 'c0', except: [outcome(1, 'accept'), outcome(2, 'accept')] }]);
  expect(queue.sent.flatMap(({ url }) => url.searchParams.get('limit') ?? [])).toEqual(['3', '2', '2']);
  await pass(35_000);
  await stop(worker);
  expect(queue.bodiesOf('renew').slice(1)).toEqual(['c0+', 'c0++', 'c0+++'].map((claim) => ({ claim, except: [] })));
  expect(queue.bodiesOf('acknowledge').map(({ claim }) => claim)).toEqual(['c3', 'c0++++']);
  expect(queue.errors).toEqual([]);
});

test.each([
  { cause: 'the claim has ended', afterMs: lockMs / 3, respond: () => problem(409, 'CLAIM_ENDED') },
  { cause: 'no broker answers', afterMs: lockMs, respond: () => Promise.reject(new TypeError('fetch failed')) },
  { cause: 'the group forbids renewals', afterMs: lockMs, respond: () => problem(400, 'INVALID_REQUEST') },
])('the signal of a job is aborted after $afterMs ms if $cause', async ({ afterMs, respond }) => {
  const queue = queueOf(1, ({ route }) => (route === 'renew' ? respond() : undefined));
  let signal!: AbortSignal;

  const worker = queue.work((_, given) => untilAborted((signal = given)));
  await pass(afterMs - 1);
  expect(signal.aborted).toBe(false);
  await pass(1);

  expect(signal.reason.message).toContain('Lost the lock of 1 job');
  await stop(worker);
  expect(queue.errors.at(-1)).toEqual({ error: signal.reason, job: undefined });
});

test.each([
  { route: 'claims', fault: 'killed' },
  { route: 'claims', fault: 'hung' },
  { route: 'renew', fault: 'killed' },
  { route: 'renew', fault: 'hung' },
  { route: 'acknowledge', fault: 'killed' },
  { route: 'acknowledge', fault: 'hung' },
])('a worker retries a $route request at the next address if the broker is $fault', async ({ route, fault }) => {
  const queue = queueOf(1, (request) => {
    if (request.route !== route || request.url.host !== 'a') return undefined;
    return fault === 'hung' ? untilAborted(request.signal) : Promise.reject(new TypeError('fetch failed'));
  });

  const worker = queue.work(() => sleep(11_000));
  await pass(50_000);
  await stop(worker);

  const [failed, repeated] = queue.sent.filter((each) => each.route === route);
  expect([repeated!.url.host, repeated!.body]).toEqual(['b', failed!.body]);
  expect(queue.bodiesOf('acknowledge').at(-1)).toEqual({ claim: 'c0+', type: 'accept', except: [] });
});

test('a job is released without its retry delay if the server does not support retry delays', async () => {
  const queue = queueOf(1, ({ body }) => (JSON.stringify(body).includes('delayMs') ? problem(501, 'UNSUPPORTED_VERSION') : undefined));

  const worker = queue.work(() => Promise.reject(new RetryJobError('busy', { delayMs: 5 })));
  await pass(100);
  await stop(worker);

  expect(queue.bodiesOf('acknowledge').at(-1)).toMatchObject({ except: [outcome(0, 'release')] });
  expect(queue.errors.at(-1)!.error).toMatchObject({ status: 501 });
});

test.each([401, 403, 404])(
  'status %i stops the worker with an error, after the worker has acknowledged its running job',
  async (status) => {
    const queue = queueOf(1, ({ url }) => (url.searchParams.get('limit') === '1' ? problem(status, 'REFUSED') : undefined));

    const ended = queue.work(() => sleep(100), { group: 'packers', concurrency: 2 }).done.catch((error: unknown) => error);
    await pass(100);

    expect(await ended).toMatchObject({ status, message: 'The worker of group packers for topic orders has stopped. It failed.' });
    expect(queue.bodiesOf('acknowledge')).toHaveLength(1);
  },
);

test("stopping a worker aborts its jobs' signals, renews locks until the handlers end, and releases unstarted jobs", async () => {
  const queue = queueOf(3, async ({ url }) => void (url.searchParams.get('limit') === '1' && (await sleep(300))));
  const stopping = new AbortController();
  const handler = vi.fn<JobHandler>(({ offset }) => (offset === 0 ? undefined : sleep(40_000)));
  const onDone = vi.fn();
  void queue.work(handler, { concurrency: 2, signal: stopping.signal }).done.then(onDone);
  await pass(100);

  stopping.abort();
  await pass(39_000);

  expect(handler.mock.calls.map(([, signal]) => signal.aborted)).toEqual([false, true]);
  expect(onDone).not.toHaveBeenCalled();
  await pass(1_000);
  expect(onDone).toHaveBeenCalled();
  expect(queue.bodiesOf('acknowledge')).toEqual([
    { claim: 'c2', type: 'accept', except: [outcome(2, 'release', { delayMs: 0 })] },
    { claim: 'c0++++', type: 'accept', except: [] },
  ]);
});

test('a worker with an aborted signal sends no request', async () => {
  const queue = queueOf(1);

  await queue.work(() => {}, { signal: AbortSignal.abort() }).done;

  expect(queue.sent).toEqual([]);
});

test('the worker stops if onError throws', async () => {
  const onError = (error: unknown) => {
    throw error;
  };

  const worker = queueOf(2).work(() => Promise.reject(new Error('disk full')), { onError });

  await expect(worker.done).rejects.toThrow('disk full');
});

test('the errors of work() and RetryJobError name the invalid argument', () => {
  const { work } = queueOf(0);

  expect(() => work(undefined as never)).toThrow('work() needs a topic and a function');
  expect(() => work(() => {}, { concurrency: 0 })).toThrow('"concurrency" must be an integer of at least 1, not 0');
  expect(() => work(() => {}, { group: '' })).toThrow('"group" must be a name');
  expect(() => new RetryJobError('busy', { delayMs: Number.NaN })).toThrow('"delayMs" must be from 0 to 86400000, not NaN');
});

/** A gateway to Apache Kafka: a released job returns at once, and a job is dropped after five deliveries. */
function kafkaQueueOf(count: number) {
  const waiting = Array.from({ length: count }, (_, offset) => ({ offset, deliveryCount: 1 }));
  const locked = new Map<string, { offset: number; deliveryCount: number; until: number }>();
  const seen = { mostClaims: 0, expiredLocks: 0 };
  const queue = queueOf(0, async ({ route, body }) => {
    if (route === 'claims') {
      const job = waiting.shift();
      if (job === undefined) return sleep(500).then(() => Response.json({ records: [], claim: null, lockMs: 0 }));
      const claim = `c${job.offset}`;
      locked.set(claim, { ...job, until: Date.now() + lockMs });
      seen.mostClaims = Math.max(seen.mostClaims, locked.size);
      const records = [{ topic: 'orders', partition: 0, ...job, holdMs: backoffMs(backoffs.job, job.deliveryCount - 1) }];
      return Response.json({ records, claim, lockMs, deliveryLimit: 5 });
    }
    const job = locked.get(String(body['claim']))!;
    if (job.until < Date.now()) seen.expiredLocks++;
    job.until = Date.now() + lockMs;
    if (route === 'renew') return Response.json({ claim: body['claim'], lockMs });
    locked.delete(String(body['claim']));
    if (JSON.stringify(body).includes('release') && job.deliveryCount < 5)
      waiting.unshift({ offset: job.offset, deliveryCount: job.deliveryCount + 1 });
    return undefined;
  });
  return { ...queue, seen };
}

test('behind a gateway to Apache Kafka, all jobs outlast an outage of ten minutes, and the worker holds a limited number', async () => {
  const queue = kafkaQueueOf(120);
  const outageEnd = Date.now() + 600_000;
  const done = new Set<unknown>();

  const worker = queue.work(({ offset }) => (Date.now() < outageEnd ? Promise.reject(new Error('down')) : done.add(offset)));
  await pass(810_000);
  await stop(worker);

  expect(done.size).toBe(120);
  expect(queue.seen).toEqual({ mostClaims: 101, expiredLocks: 0 });
});

test('behind a gateway to Apache Kafka, a job waits for the delay of its RetryJobError, and other jobs continue meanwhile', async () => {
  const startedAt = Date.now();
  const calls: [unknown, number][] = [];

  const worker = kafkaQueueOf(2).work(({ offset, deliveryCount }) => {
    calls.push([offset, Math.floor((Date.now() - startedAt) / 1000)]);
    if (offset === 0 && deliveryCount === 1) throw new RetryJobError('busy', { delayMs: 60_000 });
  });
  await pass(61_000);
  await stop(worker);

  expect(calls).toEqual([
    [0, 0],
    [1, 0],
    [0, 60],
  ]);
});

test('a job that fails its last delivery is reported as given up, by default on the console', async () => {
  const [reported, logged] = [kafkaQueueOf(1), kafkaQueueOf(1)];
  const print = vi.spyOn(console, 'error').mockImplementation(() => {});
  const cause = new Error('down');
  const fail = () => Promise.reject(cause);

  const workers = [reported.work(fail), logged.work(fail, { onError: undefined as never })];
  await pass(810_000);
  for (const worker of workers) await stop(worker);

  expect(reported.errors.filter(({ error }) => error instanceof JobGivenUpError)).toMatchObject([{ error: { cause }, job: { offset: 0 } }]);
  expect(print).toHaveBeenLastCalledWith('Gave up the job at offset 0 of orders-0 after 5 deliveries.');
});
