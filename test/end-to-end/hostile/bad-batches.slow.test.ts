import { afterAll, beforeAll, expect, test } from 'vitest';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { buildControlBatch, buildRecordBatch, crc32c, type RecordBatchInput } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import { BrokerClient } from '#transport';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';

let cluster: BrokerProcesses;
let client: KafkaClient;
let topics = 0;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1, { findsRetainedConnections: true });
  client = new KafkaClient(cluster.bootstrap);
});
afterAll(async () => {
  client?.close();
  await cluster?.stop();
});

async function createTopic(configs: Record<string, string> = {}): Promise<string> {
  const name = `topic-${topics++}`;
  expect(await client.createTopic(name, 1, configs)).toBe('NONE');
  return name;
}

/** Byte positions of the fields in the header of a record batch. */
const at = { batchLength: 8, magic: 16, crc: 17, attributes: 21, lastOffsetDelta: 23, recordCount: 57 };

function batch(input: Partial<RecordBatchInput> = {}): Buffer {
  return buildRecordBatch({ records: [{ value: 'one' }, { value: 'two' }], timestamp: Date.now(), ...input });
}

/** Returns a changed copy of a record batch, with a valid CRC. */
function changeWithValidCrc(original: Buffer, change: (bytes: Buffer) => void): Buffer {
  const bytes = Buffer.from(original);
  change(bytes);
  bytes.writeUInt32BE(crc32c(bytes.subarray(at.attributes)), at.crc);
  return bytes;
}

const flipBit = (original: Buffer) => {
  const bytes = Buffer.from(original);
  bytes[bytes.length - 1]! ^= 1;
  return bytes;
};
const newProducer = (producerId: bigint, baseSequence: number) => ({ producerId, producerEpoch: 0, baseSequence });

test.each([
  { what: 'a wrong checksum', records: () => flipBit(batch()), error: ['CORRUPT_MESSAGE'] },
  {
    what: 'an unknown codec',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt16BE(7, at.attributes)),
    error: ['CORRUPT_MESSAGE', 'INVALID_RECORD', 'UNSUPPORTED_COMPRESSION_TYPE'],
  },
  {
    what: 'more records than its header says',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt32BE(1, at.recordCount)),
    error: ['INVALID_RECORD', 'CORRUPT_MESSAGE'],
  },
  {
    what: 'a record count of 2^31-1',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt32BE(0x7fffffff, at.recordCount)),
    error: ['INVALID_RECORD', 'CORRUPT_MESSAGE'],
  },
  {
    what: 'a negative record count',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt32BE(-1, at.recordCount)),
    error: ['INVALID_RECORD', 'CORRUPT_MESSAGE'],
  },
  { what: 'no records', records: () => batch({ records: [], lastOffsetDelta: 0 }), error: ['INVALID_RECORD'] },
  {
    what: 'a last offset that does not match its record count',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt32BE(9, at.lastOffsetDelta)),
    error: ['INVALID_RECORD', 'CORRUPT_MESSAGE'],
  },
  {
    what: 'an old message format',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt8(1, at.magic)),
    error: ['CORRUPT_MESSAGE', 'UNSUPPORTED_FOR_MESSAGE_FORMAT', 'INVALID_RECORD'],
  },
  {
    what: 'a length beyond its end',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt32BE(10_000, at.batchLength)),
    error: ['CORRUPT_MESSAGE', 'INVALID_RECORD'],
  },
  {
    what: 'a negative length',
    records: () => changeWithValidCrc(batch(), (bytes) => bytes.writeInt32BE(-10, at.batchLength)),
    error: ['CORRUPT_MESSAGE', 'INVALID_RECORD'],
  },
  { what: 'a missing second half', records: () => batch().subarray(0, 70), error: ['CORRUPT_MESSAGE', 'INVALID_RECORD'] },
  { what: 'another batch after it', records: () => Buffer.concat([batch(), batch()]), error: ['INVALID_RECORD'] },
  { what: 'garbage after it', records: () => Buffer.concat([batch(), Buffer.from('noise')]), error: ['INVALID_RECORD', 'CORRUPT_MESSAGE'] },
  { what: 'no content', records: () => Buffer.alloc(0), error: ['INVALID_RECORD', 'CORRUPT_MESSAGE'] },
  {
    what: 'control records, which only brokers may write',
    records: () => buildControlBatch({ records: [{ type: 'commit', value: Buffer.alloc(6) }] } as never),
    error: ['INVALID_RECORD'],
  },
  {
    what: "a size above the topic's limit",
    records: () => batch({ records: [{ value: Buffer.alloc(1_100_000) }] }),
    error: ['MESSAGE_TOO_LARGE'],
  },
  {
    what: 'a transaction without a transactional id',
    records: () => batch({ isTransactional: true, ...newProducer(1n, 0) }),
    error: [
      'INVALID_TXN_STATE',
      'INVALID_RECORD',
      'INVALID_REQUEST',
      'INVALID_PRODUCER_ID_MAPPING',
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    ],
  },
])('a record batch with $what is rejected, and nothing is written', async ({ records, error }) => {
  const topic = await createTopic();
  await client.produce(topic, 0, batch());

  const response = await client.produce(topic, 0, records());

  expect(error).toContain(response.errorCode);
  expect((await client.fetch(topic, 0, 0n)).map(({ value }) => value?.toString())).toEqual(['one', 'two']);
  expect((await client.produce(topic, 0, batch())).baseOffset).toBe(2n);
});

test('a small record batch that decompresses to gigabytes is rejected, and the broker keeps running', async () => {
  const topic = await createTopic({ 'compression.type': 'lz4', 'max.message.bytes': '2000000' });
  const bomb = buildRecordBatch({ records: [{ value: Buffer.alloc(400 * 1024 * 1024) }], compression: 'zstd', timestamp: Date.now() });

  const { errorCode } = await client.produce(topic, 0, bomb);

  expect(['MESSAGE_TOO_LARGE', 'CORRUPT_MESSAGE', 'INVALID_RECORD', 'RECORD_LIST_TOO_LARGE']).toContain(errorCode);
  expect((await client.produce(topic, 0, batch())).baseOffset).toBe(0n);
});

test('a resent record batch is detected as a duplicate, and a batch with a sequence gap or an old producer epoch is rejected', async () => {
  const topic = await createTopic();
  const { producerId } = await client.initProducerId();
  const first = () => batch(newProducer(producerId, 0));

  expect(await client.produce(topic, 0, first())).toMatchObject({ errorCode: 'NONE', baseOffset: 0n });
  expect(await client.produce(topic, 0, first())).toMatchObject({ errorCode: 'NONE', baseOffset: 0n });
  expect((await client.produce(topic, 0, batch(newProducer(producerId, 5)))).errorCode).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  expect(await client.produce(topic, 0, batch(newProducer(producerId, 2)))).toMatchObject({ errorCode: 'NONE', baseOffset: 2n });
  expect((await client.produce(topic, 0, batch({ producerId, producerEpoch: 1, baseSequence: 3 }))).errorCode).toBe(
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
  );
  expect((await client.produce(topic, 0, batch({ producerId, producerEpoch: 1, baseSequence: 0 }))).errorCode).toBe('NONE');
  expect((await client.produce(topic, 0, batch(newProducer(producerId, 4)))).errorCode).toBe('INVALID_PRODUCER_EPOCH');
  expect(await client.fetch(topic, 0, 0n)).toHaveLength(6);
});

test('a broker that was killed still detects duplicate batches after its restart', async () => {
  const topic = await createTopic();
  const { producerId } = await client.initProducerId();
  for (const sequence of [0, 2, 4]) await client.produce(topic, 0, batch(newProducer(producerId, sequence)));

  await cluster.kill(1);
  cluster.startBroker(1);
  await cluster.waitUntilReady();

  const known = await client
    .produce(topic, 0, batch(newProducer(producerId, 4)))
    .catch(() => client.produce(topic, 0, batch(newProducer(producerId, 4))));
  expect(known).toMatchObject({ errorCode: 'NONE', baseOffset: 4n });
  expect((await client.produce(topic, 0, batch(newProducer(producerId, 9)))).errorCode).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  expect((await client.produce(topic, 0, batch(newProducer(producerId, 6)))).baseOffset).toBe(6n);
});

test('records are rejected if their timestamps violate message.timestamp.before.max.ms or message.timestamp.after.max.ms', async () => {
  const topic = await createTopic({ 'message.timestamp.before.max.ms': '3600000', 'message.timestamp.after.max.ms': '3600000' });

  expect((await client.produce(topic, 0, batch({ timestamp: Date.now() - 7_200_000 }))).errorCode).toBe('INVALID_TIMESTAMP');
  expect((await client.produce(topic, 0, batch({ timestamp: Date.now() + 7_200_000 }))).errorCode).toBe('INVALID_TIMESTAMP');
  expect((await client.produce(topic, 0, batch())).errorCode).toBe('NONE');
});

test('a compacted topic rejects records without a key', async () => {
  const topic = await createTopic({ 'cleanup.policy': 'compact' });

  expect((await client.produce(topic, 0, batch())).errorCode).toBe('INVALID_RECORD');
  expect((await client.produce(topic, 0, batch({ records: [{ key: 'k', value: 'v' }] }))).errorCode).toBe('NONE');
});

test('a request with hundreds of batches whose records are all invalid does not use up the memory', async () => {
  const limits = ['--config=memory.max.bytes=268435456'];
  await using small = await BrokerProcesses.start(1, { args: limits });
  const own = new KafkaClient(small.bootstrap);
  const network = new NodeNetwork({ log: silentLogger });
  const connection = new BrokerClient({ clock: new NodeClock(), network, log: silentLogger, clientId: 'hostile' });
  await own.createTopic('orders', 1);
  // The batches are validated one after another, because each has 1.1 MB of records. The broker must not keep their error messages.
  const values = Array.from({ length: 1000 }, () => ({ value: Buffer.alloc(1100) }));
  const records = buildRecordBatch({ records: values, compression: 'zstd', timestamp: Date.UTC(2100, 0, 1) });
  const partitionData = Array.from({ length: 600 }, () => ({ index: 0, records }));

  const request = { acks: -1, timeoutMs: 1000, topicData: [{ name: 'orders', partitionData }] };
  const response = await connection.send({ host: 'localhost', port: small.port(1) }, produce, request, {
    maxVersion: 9,
    timeoutMs: 60_000,
  });
  connection.close();

  expect(new Set(response.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode))).toEqual(new Set(['INVALID_TIMESTAMP']));
  expect((await own.produce('orders', 0, batch())).errorCode).toBe('NONE');
  own.close();
}, 120_000);
