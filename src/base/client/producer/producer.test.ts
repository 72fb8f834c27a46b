import { beforeEach, expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { batchesIn } from '#protocol';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import type { KnownTopic } from '../metadata.ts';
import { readMetadata } from '../read-metadata.ts';
import { FakeCluster } from '../testing.ts';
import { Producer, type ProducerOptions } from './producer.ts';

/** A record batch that a fake broker received. */
interface ReceivedBatch {
  readonly to: unknown;
  readonly partition: number;
  readonly sequence: number;
  readonly values: string[];
}

let cluster: FakeCluster;
let topic: KnownTopic;
let received: ReceivedBatch[];
/** Responses to the first batches. All later batches succeed. */
let scriptedResponses: (string | Error)[];

beforeEach(async () => {
  cluster = new FakeCluster();
  cluster.addTopic('orders', 2);
  topic = (await readMetadata(cluster, ['orders'])).topics.get('orders')!;
  [received, scriptedResponses] = [[], []];
  cluster.intercept = ({ api, to, request }) => {
    if (api !== 'Produce') return undefined;
    const partitionResponses = (request as ProduceRequest).topicData[0]!.partitionData.map(({ index, records }) => {
      const [batch] = batchesIn(records!);
      received.push({
        to,
        partition: index,
        sequence: batch!.baseSequence,
        values: [...batch!.records()].map(({ value }) => String(value)),
      });
      const response = scriptedResponses.shift() ?? 'NONE';
      if (response instanceof Error) throw response;
      return { index, errorCode: response, baseOffset: response === 'NONE' ? 0n : -1n };
    });
    // Apache Kafka does not keep the order of the partitions.
    return { responses: [{ name: 'orders', topicId: topic.id, partitionResponses: partitionResponses.reverse() }] };
  };
});

const identity = { producerId: 7n, producerEpoch: 0 };
const producer = (options: Partial<ProducerOptions> = {}) => new Producer({ cluster, topic, identity, ...options });

test('the producer batches records by partition, in order and with consecutive sequence numbers', async () => {
  const instance = producer();
  for (const value of ['a', 'b']) instance.add(0, { value });
  instance.add(1, { value: 'x' });
  await instance.flush();
  instance.add(0, { value: 'c' });
  await instance.flush();

  expect(received.filter(({ partition }) => partition === 0)).toEqual([
    { to: 1, partition: 0, sequence: 0, values: ['a', 'b'] },
    { to: 1, partition: 0, sequence: 2, values: ['c'] },
  ]);
  expect(received.filter(({ partition }) => partition === 1)).toEqual([{ to: 2, partition: 1, sequence: 0, values: ['x'] }]);
  expect(instance.written).toBe(4);
});

test('the producer retries a batch unchanged after a lost response or a leader change, before it sends the next batch', async () => {
  scriptedResponses = [new NetworkError('ECONNRESET', 'lost'), 'NOT_LEADER_OR_FOLLOWER', 'DUPLICATE_SEQUENCE_NUMBER'];
  const instance = producer({ batchBytes: 1 });
  for (const value of ['a', 'b']) instance.add(0, { value });
  await instance.flush();

  expect(received.map(({ sequence, values }) => [sequence, ...values])).toEqual([
    [0, 'a'],
    [0, 'a'],
    [0, 'a'],
    [1, 'b'],
  ]);
});

test('a producer without a producer id does not retry a batch that may be in the log', async () => {
  scriptedResponses = [new NetworkError('ECONNRESET', 'lost')];
  const instance = producer({ identity: undefined });
  instance.add(0, { value: 'a' });

  await expect(instance.flush()).rejects.toThrow('lost');
  expect(received).toHaveLength(1);
  expect(() => instance.add(0, { value: 'b' })).toThrow('lost');
});

test('a batch that exceeds max.message.bytes is split, and a single record that exceeds it fails', async () => {
  scriptedResponses = ['MESSAGE_TOO_LARGE', 'NONE', 'NONE', 'NONE', 'MESSAGE_TOO_LARGE'];
  const bytesOfThree = 85;
  const instance = producer({ batchBytes: bytesOfThree });
  for (const value of ['a', 'b', 'c', 'd', 'e', 'f']) instance.add(0, { value });
  await instance.flush();

  expect(received.map(({ sequence, values }) => [sequence, ...values])).toEqual([
    [0, 'a', 'b', 'c'],
    [0, 'a', 'b'],
    [2, 'c'],
    [3, 'd', 'e', 'f'],
  ]);
  instance.add(0, { value: 'g' });
  await expect(instance.flush()).rejects.toThrow('partition orders-0: A record batch is larger');
});

test('waitForSpace() waits while the unsent records exceed the buffer size', async () => {
  const instance = producer();
  expect(instance.waitForSpace()).toBeUndefined();
  for (let i = 0; i < 17; i++) instance.add(0, { value: Buffer.alloc(1024 * 1024) });

  const space = instance.waitForSpace();

  expect(space).toBeDefined();
  await space;
  await instance.flush();
  expect(instance.written).toBe(17);
});

async function widen(partitions: number) {
  cluster.addTopic('wide', partitions);
  topic = (await readMetadata(cluster, ['wide'])).topics.get('wide')!;
}

const requests = () =>
  cluster.sent.filter(({ api }) => api === 'Produce').map(({ request }) => (request as ProduceRequest).topicData[0]!.partitionData);

test('partitions with the same leader share requests of at most 1 MiB', async () => {
  await widen(2_000);
  const instance = producer();
  for (const { partition } of topic.partitions) instance.add(partition, { value: Buffer.alloc(5_000) });
  await instance.flush();

  expect(instance.written).toBe(2_000);
  expect(requests().length).toBeLessThan(30);
  for (const batches of requests()) expect(batches.reduce((sum, { records }) => sum + records!.length, 0)).toBeLessThanOrEqual(2 ** 20);
});

test('if one partition of a request fails, only that one is sent again', async () => {
  await widen(48);
  scriptedResponses = ['NONE', 'NOT_ENOUGH_REPLICAS'];
  const instance = producer();
  for (const { partition } of topic.partitions) instance.add(partition, { value: 'a' });
  await instance.flush();

  expect(requests()[0]!.length).toBeGreaterThan(2);
  expect([received.length, received.at(-1)]).toEqual([49, received[1]]);
});

test('two producers never put the same partition into one request', async () => {
  const instances = [producer(), producer()];
  for (const instance of instances) instance.add(0, { value: 'a' });
  await Promise.all(instances.map((instance) => instance.flush()));

  expect(requests().map(({ length }) => length)).toEqual([1, 1]);
});

test('a single record is sent without a flush', async () => {
  const instance = producer();
  instance.add(0, { value: 'a' });

  await expect.poll(() => instance.written).toBe(1);
});

test('add() reports each full batch, so that records without a key move on to the next partition', async () => {
  const instance = producer({ batchBytes: 90 });

  expect(['a', 'b', 'c', 'd', 'e'].map((value) => instance.add(0, { value }))).toEqual([false, false, false, true, false]);
  await instance.flush();
});

test('if one partition is rejected and another may be written, the error says that the outcome is unknown', async () => {
  scriptedResponses = ['INVALID_RECORD', 'REQUEST_TIMED_OUT'];
  const instance = producer({ identity: undefined });
  for (const partition of [0, 1]) instance.add(partition, { value: 'a' });

  await expect(instance.flush()).rejects.toThrow('may or may not have been written');
});
