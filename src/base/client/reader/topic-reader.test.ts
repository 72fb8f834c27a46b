import { beforeEach, expect, test } from 'vitest';
import { NetworkError, SecurityError } from '#platform';
import type { ErrorName } from '#protocol';
import type { ReadBatch } from '../committed-records.ts';
import type { KnownTopic } from '../metadata.ts';
import { readMetadata } from '../read-metadata.ts';
import { FakeCluster } from '../testing.ts';
import { type ReadRange, TopicReader } from './topic-reader.ts';

let cluster: FakeCluster;
let topic: KnownTopic;
let read: string[];
let notes: string[];

beforeEach(async () => {
  cluster = new FakeCluster();
  cluster.addTopic('orders', 2);
  for (const partition of [0, 1])
    for (let i = 0; i < 3; i++)
      cluster.append('orders', partition, {
        records: [{ value: Buffer.from(`${partition}/${2 * i}`) }, { value: Buffer.from(`${partition}/${2 * i + 1}`) }],
      });
  topic = (await readMetadata(cluster, ['orders'])).topics.get('orders')!;
  [read, notes] = [[], []];
});

function reader(...ranges: ReadRange[]): TopicReader {
  const deliver = async (_: number, { records }: { records: readonly { value: Buffer | null }[] }) => {
    read.push(...records.map(({ value }) => String(value)));
  };
  return new TopicReader({ cluster, topic, ranges, isolation: 'read_committed', deliver, note: (line) => notes.push(line) });
}

test('a reader returns exactly the requested offsets, even if they start and end in the middle of a batch', async () => {
  await reader({ partition: 0, from: 1n, until: 5n }, { partition: 1, from: 4n, until: 6n }).run();

  expect(read.filter((each) => each.startsWith('0'))).toEqual(['0/1', '0/2', '0/3', '0/4']);
  expect(read.filter((each) => each.startsWith('1'))).toEqual(['1/4', '1/5']);
});

test.each([
  { name: 'only the records with its text', last: Buffer.from('milk'), expected: ['green TEA', 'tea'] },
  { name: 'a batch that may have a schema', last: Buffer.from([0, 0, 0, 0, 1, 2]), expected: ['green TEA', 'tea', '\0\0\0'] },
  { name: 'a batch that is too large to search', last: Buffer.alloc(17 * 1024 * 1024, 'x'), expected: ['green TEA', 'tea', 'xxx'] },
])('a reader with a filter delivers $name', async ({ last, expected }) => {
  for (const values of [['tea', 'milk', 'green TEA', 'milk'], ['tea', last], ['tea']])
    cluster.append('orders', 0, { records: values.map((value) => ({ value: Buffer.from(value) })), compression: 'zstd' });
  let end = 0n;
  const deliver = (_: number, { records, nextOffset }: ReadBatch) => {
    read.push(...records.map(({ value }) => value!.toString('utf8', 0, value!.length === last.length ? 3 : undefined)));
    end = nextOffset;
    return undefined;
  };
  const ranges = [{ partition: 0, from: 7n, until: 12n }];

  await new TopicReader({ cluster, topic, ranges, isolation: 'read_committed', filter: { contains: ['tea'] }, deliver, note() {} }).run();

  expect({ read, end }).toEqual({ read: expected, end: 12n });
});

test('a reader stops searching in advance once its filter has selected most of many records', async () => {
  for (const values of [Array<string>(1_000).fill('tea'), ['milk']])
    cluster.append('orders', 0, { records: values.map((value) => ({ value: Buffer.from(value) })) });
  const deliver = (_: number, { records }: ReadBatch) => void read.push(...records.map(({ value }) => String(value)));
  const ranges = [{ partition: 0, from: 0n, until: 1_007n }];

  await new TopicReader({ cluster, topic, ranges, isolation: 'read_committed', filter: { contains: ['tea'] }, deliver, note() {} }).run();

  expect(read).toEqual([...Array<string>(1_000).fill('tea'), 'milk']);
});

test('after a leader election or a lost connection, a reader continues without reading a record twice', async () => {
  let fetches = 0;
  cluster.intercept = ({ api }) => {
    if (api !== 'Fetch') return undefined;
    fetches++;
    if (fetches === 2) cluster.topics.get('orders')![0]!.leader = 3;
    if (fetches === 4) throw new NetworkError('ECONNRESET', 'gone');
    return undefined;
  };

  await reader({ partition: 0, from: 0n, until: 6n }).run();

  expect(read).toEqual(['0/0', '0/1', '0/2', '0/3', '0/4', '0/5']);
});

test('a reader whose next record was deleted continues at the log start offset and tells the user', async () => {
  cluster.topics.get('orders')![0]!.start = 4n;

  await reader({ partition: 0, from: 1n, until: 6n }).run();

  expect(read).toEqual(['0/4', '0/5']);
  expect(notes).toEqual(['orders-0: offset 1 was deleted, continuing at the log start offset 4.']);
});

test('a reader whose offset is after the end of the log says so, and reads no record twice', async () => {
  await reader({ partition: 0, from: 8n, until: 10n }).run();

  expect(read).toEqual([]);
  expect(notes).toEqual(['orders-0: offset 8 is after the end of the log (offset 6), continuing there.']);
});

test('without an end offset, a reader reads new records until it is stopped', async () => {
  const topicReader = reader({ partition: 0, from: 6n });
  const finished = topicReader.run();
  cluster.append('orders', 0, { records: [{ value: Buffer.from('new') }] });
  await expect.poll(() => read).toEqual(['new']);

  topicReader.stop();

  await finished;
});

test('a reader fails if its topic is deleted', async () => {
  const topicReader = reader({ partition: 0, from: 6n });
  const finished = topicReader.run();
  cluster.topics.delete('orders');
  cluster.intercept = ({ api }) =>
    api === 'Fetch'
      ? {
          errorCode: 'NONE',
          responses: [{ topic: '', topicId: topic.id, partitions: [{ partitionIndex: 0, errorCode: 'UNKNOWN_TOPIC_ID', records: null }] }],
        }
      : undefined;

  await expect(finished).rejects.toThrow('topic orders was deleted while it was being read');
});

test('a reader retries a fetch after a retriable error, and fails after any other error', async () => {
  const failures: ErrorName[] = ['BROKER_NOT_AVAILABLE', 'UNSUPPORTED_VERSION'];
  cluster.intercept = ({ api }) => {
    const errorCode = api === 'Fetch' ? failures.shift() : undefined;
    return errorCode === undefined ? undefined : { errorCode, responses: [] };
  };

  await expect(reader({ partition: 0, from: 0n, until: 6n }).run()).rejects.toThrow('fetch from broker');
  expect(failures).toEqual([]);

  await reader({ partition: 0, from: 0n, until: 6n }).run();
  expect(read).toHaveLength(6);
});

test.each(['Metadata', 'Fetch'])('a reader stops when a broker rejects the login before a %s request', async (rejected) => {
  // The reader looks for the new leader after its first fetch.
  cluster.topics.get('orders')![0]!.leader = 3;
  cluster.intercept = ({ api }) => {
    if (api === rejected) throw new SecurityError('ECONNREFUSED', 'the broker rejected the authentication');
    return undefined;
  };

  await expect(reader({ partition: 0, from: 0n }).run()).rejects.toThrow('rejected the authentication');
});

test('a reader alternates between partitions, even if one partition alone fills each response', async () => {
  cluster.addTopic('orders', 2)[1]!.leader = 1;
  for (const partition of [0, 1, 0, 1])
    cluster.append('orders', partition, { records: [{ value: Buffer.alloc(1_100_000, `${partition}`) }] });
  await cluster.refresh(['orders']);

  await reader({ partition: 0, from: 0n, until: 2n }, { partition: 1, from: 0n, until: 2n }).run();

  expect(read.map((value) => value[0])).toEqual(['0', '1', '0', '1']);
});
