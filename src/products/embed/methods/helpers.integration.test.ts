import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '../index.ts';

let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: 3, audit: 1 } });
});
beforeEach(() => cluster.reset());
afterAll(() => cluster.close());

const readValues = async (topic: string, options?: Parameters<KafkaCluster['records']>[1]) =>
  (await cluster.records(topic, options)).map(({ value }) => value);

test.each([
  { count: 100_000, maxBytes: 1_048_588 },
  { count: 2_000, maxBytes: 1_000 },
])(
  'produce() writes $count records to one partition with max.message.bytes=$maxBytes',
  { timeout: 60_000 },
  async ({ count, maxBytes }) => {
    await cluster.createTopics({ many: { partitions: 1, config: { 'max.message.bytes': maxBytes } } });
    const values = Array.from({ length: count }, (_, index) => `record ${index}`);

    const written = await cluster.produce('many', values);

    expect(written.findIndex(({ offset }, index) => offset !== BigInt(index))).toBe(-1);
    expect([written.length, (await readValues('many')).join()]).toEqual([count, values.join()]);
  },
);

test('produce() writes nothing after a record that is too large', async () => {
  await cluster.createTopics({ small: { partitions: 1, config: { 'max.message.bytes': 1_000 } } });

  await expect(cluster.produce('small', ['a', 'b', 'x'.repeat(1_000), 'c', 'd'])).rejects.toMatchObject({ errorName: 'MESSAGE_TOO_LARGE' });

  expect(await readValues('small')).toEqual(['a', 'b']);
});

test('records() returns keys, values and headers as text and as bytes', async () => {
  const at = new Date('2026-01-02T03:04:05.678Z');
  const [written] = await cluster.produce('audit', {
    key: Uint8Array.of(0, 255),
    value: null,
    headers: { by: 'card', raw: Uint8Array.of(1) },
    timestamp: at,
  });

  const [record] = await cluster.records('audit');

  expect(written).toEqual({ partition: 0, offset: 0n });
  expect(record).toMatchObject({ topic: 'audit', partition: 0, offset: 0n, value: null, timestamp: at.getTime() });
  expect(record!.keyBytes).toEqual(Buffer.of(0, 255));
  expect([record!.valueBytes, record!.headers['by'], record!.headerList]).toEqual([
    null,
    'card',
    [
      { key: 'by', value: Buffer.from('card') },
      { key: 'raw', value: Buffer.of(1) },
    ],
  ]);
});

test('produce() partitions by key or round-robin, and records() sorts by timestamp', async () => {
  // Records without a timestamp get the current time. All other records have timestamps in the past, so records() returns them first.
  const now = cluster.now() - 1000;
  const keyed = await cluster.produce(
    'orders',
    [1, 2, 3].map((n) => ({ key: 'a', value: `keyed ${n}`, timestamp: now + n * 10 })),
  );
  const next = (keyed[0]!.partition + 1) % 3;
  await cluster.produce(
    'orders',
    [1, 2, 3].map((n) => ({ value: `other ${n}`, partition: next, timestamp: now + n * 10 + 5 })),
  );
  const spread = await cluster.produce('audit', ['without', 'a key']);

  expect(new Set(keyed.map(({ partition }) => partition)).size).toBe(1);
  expect(spread.map(({ partition, offset }) => [partition, offset])).toEqual([
    [0, 0n],
    [0, 1n],
  ]);
  expect((await cluster.produce('orders', ['x', 'y', 'z'])).map(({ partition }) => partition)).toEqual([0, 1, 2]);
  expect((await readValues('orders')).slice(0, 6)).toEqual(['keyed 1', 'other 1', 'keyed 2', 'other 2', 'keyed 3', 'other 3']);
});

test('records() starts at the given offset or time', async () => {
  const now = cluster.now();
  await cluster.produce(
    'audit',
    [0, 1, 2, 3].map((n) => ({ value: String(n), timestamp: now + n * 1000 })),
  );

  expect(await readValues('audit', { from: 2 })).toEqual(['2', '3']);
  expect(await readValues('audit', { from: 1n, n: 2 })).toEqual(['1', '2']);
  expect(await readValues('audit', { from: new Date(now + 2500) })).toEqual(['3']);
  expect(await readValues('audit', { from: new Date(now + 9000) })).toEqual([]);
  const newRecords = cluster.records('audit', { from: 'end', n: 1 });
  // With from: 'end', records() ignores records written before it reads the log end offset. So produce until it returns a record.
  const writing = setInterval(() => void cluster.produce('audit', 'new').catch(() => {}), 5);
  expect((await newRecords)[0]!.value).toBe('new');
  clearInterval(writing);
});

test('records() waits for a matching record if `until` is given, and reads only one partition if `partition` is given', async () => {
  await cluster.produce('orders', [
    { value: 'here', partition: 1 },
    { value: 'there', partition: 2 },
  ]);
  const found = cluster.records('orders', { until: (records) => records.some(({ value }) => value === 'last') });
  await cluster.produce('orders', { value: 'last', partition: 0 });

  expect((await found).map(({ value }) => value).toSorted()).toEqual(['here', 'last', 'there']);
  expect(await readValues('orders', { partition: 1 })).toEqual(['here']);
});

test("a waitFor method reports the last observed state on a timeout, and the signal's reason on an abort", async () => {
  await cluster.produce('audit', { key: 'a', value: 'paid' });
  const abort = new AbortController();
  const waiting = cluster.waitFor.records('audit', { n: 2, signal: abort.signal });
  abort.abort(new Error('the test is over'));

  await expect(waiting).rejects.toThrow('the test is over');
  await expect(cluster.waitFor.records('audit', { n: 2, timeout: 20 })).rejects.toThrow(
    '2 records of topic audit: timed out after 20 ms. Last state: 1 of 2, last record {"partition":0,"offset":0,"key":"a","value":"paid"} (audit-0 up to offset 1).',
  );
  await expect(cluster.waitFor.group('nobody', 'stable', { timeout: 20 })).rejects.toThrow('Last state: group nobody does not exist.');
  await expect(cluster.waitFor.lag('nobody', 0, { timeout: 20 })).rejects.toThrow('lag 0 of group nobody: timed out after 20 ms.');
  await expect(cluster.waitFor.leader('missing', { timeout: 20 })).rejects.toThrow('Last state: topic missing does not exist.');
});

test('waitFor.lag resolves when the lag of the group is at most the given number', async () => {
  await cluster.produce('audit', ['1', '2', '3']);
  const commit = (offset: number) =>
    fetch(`${cluster.httpUrl}/v1/groups/readers/offsets`, {
      method: 'PUT',
      headers: { connection: 'close', 'content-type': 'application/json' },
      body: JSON.stringify({ offsets: [{ topic: 'audit', partition: 0, offset }] }),
    });
  expect((await commit(1)).status).toBe(204);

  await expect(cluster.waitFor.lag('readers', 0, { timeout: 20 })).rejects.toThrow('Last state: audit-0 at 1 of 3.');
  await cluster.waitFor.lag('readers', 2);
  expect((await commit(3)).status).toBe(204);
  await cluster.waitFor.lag('readers', 0, { topic: 'audit' });
});

test.each([
  [
    'producing to an unknown topic',
    () => cluster.produce('missing', 'x'),
    'topic missing does not exist. Create it first, or add it to the option topics',
  ],
  [
    'producing to an unknown partition',
    () => cluster.produce('audit', { value: 'x', partition: 1 }),
    'topic audit has no partition 1 (number of partitions: 1)',
  ],
  [
    'reading an unknown partition',
    () => cluster.records('audit', { partition: 7 }),
    'topic audit has no partition 7 (number of partitions: 1)',
  ],
  ['creating an existing topic', () => cluster.createTopics({ audit: 1 }), 'creating topic audit: '],
  ['using an unknown broker', async () => cluster.broker(4), 'broker=4: must be one of 1, 2, 3.'],
  ['moving the clock back', () => cluster.advanceTime(-1), 'advanceTime(): ms=-1: must be 0 or more milliseconds.'],
  ['a snapshot in a directory with other files', () => cluster.snapshot(import.meta.dirname), 'the directory contains other files'],
])('%s is rejected with an error that names the wrong value', async (_, action, message) => {
  await expect(action()).rejects.toThrow(message);
});
