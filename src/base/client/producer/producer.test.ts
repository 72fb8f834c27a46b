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
    const { index, records } = (request as ProduceRequest).topicData[0]!.partitionData[0]!;
    const [batch] = batchesIn(records!);
    received.push({ to, partition: index, sequence: batch!.baseSequence, values: [...batch!.records()].map(({ value }) => String(value)) });
    const response = scriptedResponses.shift() ?? 'NONE';
    if (response instanceof Error) throw response;
    const baseOffset = response === 'NONE' ? 0n : -1n;
    return { responses: [{ name: 'orders', topicId: topic.id, partitionResponses: [{ index, errorCode: response, baseOffset }] }] };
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
  const bytesOfThree = 63;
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
  for (let i = 0; i < 33; i++) instance.add(0, { value: Buffer.alloc(1024 * 1024) });

  const space = instance.waitForSpace();

  expect(space).toBeDefined();
  await space;
  await instance.flush();
  expect(instance.written).toBe(33);
});
