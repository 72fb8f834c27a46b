import { Consumer, Producer, stringSerializers } from '@platformatic/kafka';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { type ClusterUnderTest, startClusterUnderTest } from './cluster-under-test.ts';

/** Each npm client writes to all partitions of a topic on three brokers, and the records are read back by partition. */
const partitions = 3;
const count = 500;
let cluster: ClusterUnderTest;
let brokers: BrokersInProcess | undefined;

beforeAll(async () => {
  // By default, the brokers run in this process, because three processes take seconds to start.
  if (process.env['CLIENTS_BOOTSTRAP'] === undefined) {
    brokers = await BrokersInProcess.start(3);
    vi.stubEnv('CLIENTS_BOOTSTRAP', brokers.bootstrap);
  }
  cluster = await startClusterUnderTest();
});
afterAll(async () => {
  await cluster?.stop();
  await brokers?.[Symbol.asyncDispose]();
});

interface Read {
  readonly offset: bigint;
  readonly key: string | undefined;
  readonly value: string | undefined;
  readonly headers: readonly string[];
}

/** Reads a whole partition with @platformatic/kafka, the only npm client that can read without a consumer group. */
async function readWithPlatformatic(topic: string, partition: number): Promise<Read[]> {
  const consumer = new Consumer({ clientId: 'reader', groupId: 'unused', bootstrapBrokers: cluster.bootstrap.split(',') });
  try {
    const { id: topicId, partitions: places } = (await consumer.metadata({ topics: [topic], forceUpdate: true })).topics.get(topic)!;
    const read: Read[] = [];
    while (read.length < count) {
      const fetchOffset = (read.at(-1)?.offset ?? -1n) + 1n;
      const partitionRequest = { partition, currentLeaderEpoch: -1, fetchOffset, lastFetchedEpoch: -1, partitionMaxBytes: 1_048_576 };
      const response = await consumer.fetch({
        node: places[partition]!.leader,
        topics: [{ topicId, partitions: [partitionRequest] }],
        maxWaitTime: 500,
      });
      const { errorCode, records: batches } = response.responses[0]!.partitions[0]!;
      if (errorCode !== 0 || !batches?.length) throw new Error(`fetch from offset ${fetchOffset} returned no records, error ${errorCode}`);
      for (const batch of batches)
        for (const { offsetDelta, key, value, headers } of batch.records)
          read.push({
            offset: batch.firstOffset + BigInt(offsetDelta),
            key: key?.toString(),
            value: value?.toString(),
            headers: headers.map(([name, content]) => `${name}=${content}`),
          });
    }
    return read;
  } finally {
    await consumer.close();
  }
}

const recordValue = (i: number, partition: number) => `value ${i} of partition ${partition} `.repeat(10);
function expectedRecords(partition: number, codec: string): Read[] {
  return Array.from({ length: count }, (_, i) => ({
    offset: BigInt(i),
    key: `key ${i}`,
    value: recordValue(i, partition),
    headers: [`codec=${codec}`],
  }));
}

test.each(['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const)(
  '@platformatic/kafka writes to each partition with compression "%s" and reads the records back',
  async (codec) => {
    const topic = await cluster.createTopic(`platformatic-${codec}`, partitions);
    const producer = new Producer({
      clientId: 'writer',
      bootstrapBrokers: cluster.bootstrap.split(','),
      serializers: stringSerializers,
      idempotent: true,
      acks: -1,
    });

    for (let partition = 0; partition < partitions; partition++) {
      const messages = expectedRecords(partition, codec).map(({ key, value }) => ({
        topic,
        partition,
        key: key!,
        value: value!,
        headers: { codec },
      }));
      await producer.send({ messages: messages.slice(0, 100), compression: codec });
      await producer.send({ messages: messages.slice(100), compression: codec });
    }
    await producer.close();

    for (let partition = 0; partition < partitions; partition++) {
      expect(await readWithPlatformatic(topic, partition)).toEqual(expectedRecords(partition, codec));
    }
  },
);

test.each([
  { codec: 'none', compression: kafkajs.CompressionTypes.None },
  { codec: 'gzip', compression: kafkajs.CompressionTypes.GZIP },
])(
  'kafkajs writes with compression "$codec" and gets the right offsets, and each partition returns its records',
  async ({ codec, compression }) => {
    const topic = await cluster.createTopic(`kafkajs-${codec}`, partitions);
    const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.ERROR });
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
    const admin = kafka.admin();
    await Promise.all([producer.connect(), admin.connect()]);

    for (let partition = 0; partition < partitions; partition++) {
      const messages = expectedRecords(partition, codec).map(({ key, value }) => ({
        partition,
        key: key!,
        value: value!,
        headers: { codec },
      }));
      const [first] = await producer.send({ topic, messages: messages.slice(0, 100), compression, acks: -1 });
      const [second] = await producer.send({ topic, messages: messages.slice(100), compression, acks: -1 });
      expect([first?.baseOffset, second?.baseOffset]).toEqual(['0', '100']);
    }
    const offsets = await admin.fetchTopicOffsets(topic);
    await Promise.all([producer.disconnect(), admin.disconnect()]);

    expect(offsets.map(({ low, high }) => [low, high])).toEqual(Array(partitions).fill(['0', String(count)]));
    for (let partition = 0; partition < partitions; partition++) {
      expect(await readWithPlatformatic(topic, partition)).toEqual(expectedRecords(partition, codec));
    }
  },
);

test.runIf(process.env['CLIENTS_BOOTSTRAP'] === undefined)(
  'records that a Kafka client has written can be read over HTTP from any broker',
  async () => {
    const topic = await cluster.createTopic('over-http', partitions);
    const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrap.split(','), logLevel: kafkajs.logLevel.ERROR });
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic, messages: [{ partition: 1, value: 'Hello' }], acks: -1 });
    await producer.disconnect();

    for (const index of brokers!.brokers.keys()) {
      const response = await fetch(brokers!.url(index, `/consume?topic=${topic}&partition=1&offset=0`));
      expect([response.status, await response.json()]).toEqual([200, { offset: 0, message: 'Hello' }]);
    }
  },
);
