/** Resends and copies that overlap, stop or fail. Records are counted as a read_uncommitted consumer gets them, with the aborted ones. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { resendDeadLetters } from '#admin';
import { type Cluster, ClusterWithTimeouts, readMetadata } from '#client';
import { type CopyProgress, createClient, type KafkaHttp } from '#http/client/index.ts';
import { copyRecords, startCopy } from '#migrate/copy/index.ts';
import { KafkaError } from '#protocol';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';

let brokers: BrokersInProcess;
let api: KafkaHttp;
let cluster: Cluster;

beforeAll(async () => {
  brokers = await BrokersInProcess.start(3);
  api = createClient(brokers.url(1, ''));
  cluster = brokers.brokers[0]!.cluster;
});
afterAll(() => brokers?.[Symbol.asyncDispose]());

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
const findTopic = async (name: string) => (await readMetadata(cluster, [name])).topics.get(name)!;

async function valuesOf(topic: string, isolation: 'read_committed' | 'read_uncommitted' = 'read_uncommitted'): Promise<number[]> {
  const records = await Array.fromAsync(api.readRecords({ topic, from: 'earliest', until: 'latest', isolation }));
  return records.flatMap(({ value, transaction }) => (transaction?.state.endsWith('Marker') ? [] : [Number(value)])).sort((a, b) => a - b);
}

/** Returns a view of the cluster that calls `intercept` before each request, with the number of requests of that API so far. */
function intercepted(intercept: (name: string, count: number) => unknown, inner = cluster): Cluster {
  const counts = new Map<string, number>();
  const view: Cluster = new ClusterWithTimeouts(inner, 30_000);
  view.send = async (to, kind, request, options) => {
    counts.set(kind.name, (counts.get(kind.name) ?? 0) + 1);
    await intercept(kind.name, counts.get(kind.name)!);
    return inner.send(to, kind, request, options);
  };
  return view;
}

async function createLetters(name: string, count: number) {
  const topic = `${name}.dlq`;
  await api.createTopic({ name, partitions: 2 });
  await api.createTopic({ name: topic, partitions: 1 });
  const headersOf = (value: number) => ({ '__connect.errors.topic': name, '__connect.errors.partition': String((value >> 4) % 2) });
  await api.writeRecords({ topic, records: numbers(count).map((value) => ({ value, headers: headersOf(value) })) });
  return { topic, allowedTopics: [name] };
}

test('a resend on another broker takes over between two transactions, so that no consumer gets a dead letter twice', async () => {
  const request = await createLetters('overlap', 350);
  let second: Promise<unknown> | undefined;
  const topic = await findTopic(request.topic);
  // The first resend keeps its second transaction open until the other one either waits for it, or has fenced it and reads the progress.
  const { promise, resolve } = Promise.withResolvers<void>();
  const hasArrived = (name: string, count: number) => name === 'OffsetFetch' || (name === 'DescribeTransactions' && count === 2);
  const other = intercepted((name, count) => hasArrived(name, count) && resolve(), brokers.brokers[2]!.cluster);
  const slow = intercepted((name, count) => {
    if (name !== 'EndTxn' || count !== 2) return;
    second = resendDeadLetters(other, topic, request);
    return promise;
  });

  await expect(resendDeadLetters(slow, topic, request)).rejects.toThrow('another resend of overlap.dlq has started');

  expect(await second).toMatchObject({ resent: [{ records: 150 }], resentBefore: 200, remaining: [] });
  expect(await valuesOf('overlap')).toEqual(numbers(350));
});

test('of three resends that start together on three brokers, each either finishes or says that it has stopped', async () => {
  const request = await createLetters('together', 300);

  const results = await Promise.allSettled([0, 1, 2].map((index) => createClient(brokers.url(index, '')).resendDeadLetters(request)));
  await api.resendDeadLetters(request);

  for (const result of results)
    if (result.status === 'rejected') expect(result.reason).toMatchObject({ status: 409, code: 'PRODUCER_FENCED' });
  expect(await valuesOf('together', 'read_committed')).toEqual(numbers(300));
});

test('a resend that hangs is fenced, and only its open transaction is aborted', async () => {
  const request = await createLetters('hung', 250);
  const hanging = intercepted((name, count) => name === 'EndTxn' && count === 2 && api.resendDeadLetters(request));

  await expect(resendDeadLetters(hanging, await findTopic(request.topic), request)).rejects.toThrow('this resend has stopped');

  expect(await valuesOf('hung', 'read_committed')).toEqual(numbers(250));
  expect(await valuesOf('hung')).toHaveLength(350);
});

test('a resend that fails or is stopped commits what it has written, and the next one continues there', async () => {
  const request = await createLetters('failed', 250);
  const topic = await findTopic(request.topic);
  const denied = intercepted(
    (name, count) => name === 'Produce' && count === 3 && Promise.reject(new KafkaError('TOPIC_AUTHORIZATION_FAILED')),
  );

  await expect(resendDeadLetters(denied, topic, request)).rejects.toMatchObject({ errorName: 'TOPIC_AUTHORIZATION_FAILED' });
  const stopped = await resendDeadLetters(cluster, topic, { ...request, shouldContinue: (read) => read === 0 });

  expect(stopped).toMatchObject({ resentBefore: 32, remaining: [{ from: 132n, until: 250n }] });
  expect(await api.resendDeadLetters(request)).toMatchObject({ resent: [{ records: 118 }] });
  expect(await valuesOf('failed')).toEqual(numbers(250));
});

test('progress that was committed without a transaction still counts', async () => {
  const request = await createLetters('older', 6);
  await api.commitGroupOffsets({
    group: 'resend-of-older.dlq',
    offsets: [{ topic: request.topic, partition: 0, offset: 2, metadata: '4-4' }],
  });

  await api.resendDeadLetters(request);

  expect(await valuesOf('older')).toEqual([2, 3, 5]);
});

async function createSource(name: string, count: number) {
  for (const each of [name, `${name}-copy`]) await api.createTopic({ name: each, partitions: 3 });
  for (const partition of [0, 1, 2])
    await api.writeRecords({
      topic: name,
      partition,
      records: numbers(count).flatMap((value) => (value % 3 === partition ? [{ value }] : [])),
    });
  return { topic: name, to: `${name}-copy` };
}

async function copyOverHttp(request: { topic: string; to: string }): Promise<CopyProgress> {
  return JSON.parse((await (await api.copyRecords(request)).text()).trim().split('\n').at(-1)!);
}

/** Starts a copy as `topic copy` does, under the name that the route uses. */
async function startCommand({ topic, to }: { topic: string; to: string }, source = cluster) {
  const sides = { source: { cluster: source, topic: await findTopic(topic) }, target: { cluster, topic: await findTopic(to) } };
  return startCopy({ ...sides, name: `copy-to-${to}`, mayAppend: false, compression: 'none', follows: false, groups: [], note() {} });
}

const never = new Promise(() => {});

test('after a failed read, the next copy writes only the missing records, and a repeated request writes none', async () => {
  const request = await createSource('unread', 900);
  const firstBatch = Promise.withResolvers<void>();
  const failing = intercepted(async (name, count) => {
    if (name !== 'Fetch' || count === 1) return;
    await firstBatch.promise;
    throw new KafkaError('TOPIC_AUTHORIZATION_FAILED');
  });

  await expect(copyRecords(await startCommand(request, failing), never, () => firstBatch.resolve())).rejects.toThrow(KafkaError);

  expect(await copyOverHttp(request)).toMatchObject({ copied: 600, part: 1, complete: true });
  expect(await copyOverHttp(request)).toMatchObject({ copied: 0, complete: true });
  expect(await valuesOf(request.to)).toEqual(numbers(900));
});

test('a copy fails if the target has lost copied records, also when it is continued', async () => {
  const request = await createSource('lost', 30);
  const started = await startCommand(request);
  const commit = started.copy.commit.bind(started.copy);
  started.copy.commit = () => commit().then(async () => void (await api.deleteRecords({ topic: request.to })));

  await expect(copyRecords(started, never, () => {})).rejects.toThrow('The copy is incomplete: lost-copy-0 has lost copied records');

  const last = await copyOverHttp(request);
  expect(last.error).toMatchObject({ status: 409, code: 'COPY_FAILED' });
  expect(last.complete).toBeUndefined();
});

test('a copy refuses a target with other records, with fewer partitions, or that is its source', async () => {
  const { topic } = await createSource('refused', 3);
  await api.createTopic({ name: 'narrow', partitions: 1 });
  await api.writeRecords({ topic: 'refused-copy', records: [{ value: 1 }] });

  await expect(api.copyRecords({ topic, to: 'refused-copy' })).rejects.toThrow('already has records');
  await expect(api.copyRecords({ topic, to: 'narrow' })).rejects.toThrow('fewer partitions');
  await expect(api.copyRecords({ topic, to: topic })).rejects.toThrow('onto itself');
});

test('a copy stops when its client disconnects', async () => {
  const request = await createSource('throttled', 3_000);
  // The quota holds the copy after its first batch.
  const setRate = (rate: number | null) => api.updateQuotas({ clients: { user: 'ANONYMOUS' }, quotas: { producer_byte_rate: rate } });
  await setRate(100);
  const cancel = new AbortController();
  const response = await api.copyRecords(request, { signal: cancel.signal });
  for await (const text of response.body!.pipeThrough(new TextDecoderStream())) if (text.includes('"copied":1000')) break;

  cancel.abort();

  await expect.poll(() => valuesOf(request.to, 'read_committed')).toHaveLength(1_000);
  await setRate(null);
  await expect.poll(() => copyOverHttp(request)).toMatchObject({ copied: 2_000, complete: true });
  expect(await valuesOf(request.to)).toEqual(numbers(3_000));
});
