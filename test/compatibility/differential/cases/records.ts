import { buildEndTransactionMarker, buildRecordBatch, crc32c, type RecordBatchInput, zeroUuid } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { offsetForLeaderEpoch } from '#protocol/apis/offset-for-leader-epoch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { type ComparisonCase, send } from '../case.ts';
import type { Side } from '../side.ts';

const timestamp = 1_700_000_000_000;
const futureTimestamp = 9_999_999_999_999;

/** Builds a record batch with these values or records. */
function batch(records: readonly (string | RecordBatchInput['records'][number])[], options: Partial<RecordBatchInput> = {}): Buffer {
  const inputs = records.map((record) => (typeof record === 'string' ? { key: 'key', value: record, timestamp } : record));
  return buildRecordBatch({ timestamp, ...options, records: inputs });
}

/** Changes a record batch, and corrects its checksum. */
function changed(batch: Buffer, change: (bytes: Buffer) => unknown): Buffer {
  change(batch);
  batch.writeUInt32BE(crc32c(batch, 21), 17);
  return batch;
}

function write(
  name: string,
  records: Buffer | null | ((side: Side) => Buffer),
  options: { topic?: string; partition?: number; acks?: number; version?: number } = {},
): ComparisonCase {
  const { topic = 'records', partition = 0, acks = -1, version = 12 } = options;
  return send(`write ${name}`, produce, version, (side) => ({
    transactionalId: null,
    acks,
    timeoutMs: 10_000,
    topicData: [
      {
        name: topic,
        topicId: zeroUuid,
        partitionData: [{ index: partition, records: typeof records === 'function' ? records(side) : records }],
      },
    ],
  }));
}

/** Builds a record batch of an idempotent producer, with the producer id that this broker returned earlier. */
const idempotent =
  (baseSequence: number, producerEpoch = 0) =>
  (side: Side) =>
    batch(['a', 'b'], { producerId: BigInt(side.id('producer')), producerEpoch, baseSequence });

function read(name: string, partition: object, request: object = {}): ComparisonCase {
  return send(`read ${name}`, fetch, 12, {
    maxWaitMs: 100,
    minBytes: 1,
    topics: [{ topic: 'records', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000, ...partition }] }],
    forgottenTopicsData: [],
    ...request,
  });
}

function findOffset(
  name: string,
  at: bigint,
  options: { version?: number; partition?: object; topic?: string; request?: object } = {},
): ComparisonCase {
  const { version = 10, partition = {}, topic = 'records', request = {} } = options;
  return send(`find the offset of ${name}`, listOffsets, version, {
    replicaId: -1,
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: at, ...partition }] }],
    ...request,
  });
}

const deleteRecordsBelow = (name: string, topic: string, to: bigint) =>
  send(`delete records ${name}`, deleteRecords, 2, {
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, offset: to }] }],
    timeoutMs: 10_000,
  });

const findEpochEnd = (name: string, topic: string, partition: object) =>
  send(`find the end of ${name}`, offsetForLeaderEpoch, 4, {
    replicaId: -1,
    topics: [{ topic, partitions: [{ partition: 0, leaderEpoch: 0, ...partition }] }],
  });

const setting = (name: string, value: string) => ({ name, value });
const topic = (name: string, ...configs: readonly { name: string; value: string }[]) => ({
  name,
  numPartitions: 2,
  replicationFactor: 1,
  assignments: [],
  // Turn off retention by time, because the records have fixed old timestamps.
  configs: [setting('retention.ms', '-1'), ...configs],
});

export const recordCases: readonly ComparisonCase[] = [
  send('create topics for records', createTopics, 7, {
    topics: [
      topic('records'),
      topic('compacted', setting('cleanup.policy', 'compact')),
      topic('unusual', setting('min.insync.replicas', '2')),
      topic('stamped', setting('message.timestamp.type', 'LogAppendTime')),
      topic('recent', setting('message.timestamp.before.max.ms', '3600000')),
    ],
    timeoutMs: 10_000,
  }),
  ...(['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const).map((compression) =>
    write(`with ${compression}`, batch(['1', '2'], { compression })),
  ),
  write('with fewer replicas than min.insync.replicas', batch(['1']), { topic: 'unusual', partition: 1 }),
  write('with acks=1', batch(['3']), { acks: 1 }),
  write('with acks=2', batch(['3']), { acks: 2 }),
  write('with an old version', batch(['4']), { version: 3 }),
  write('zstd with a version that has none', batch(['5'], { compression: 'zstd' }), { version: 6 }),
  write('to an unknown topic', batch(['6']), { topic: 'missing' }),
  write('to an unknown partition', batch(['6']), { partition: 9 }),
  write('null', null),
  write('nothing', Buffer.alloc(0)),
  write('half a batch', batch(['7']).subarray(0, -5)),
  write('two batches', Buffer.concat([batch(['8']), batch(['9'])])),
  write('a batch with a wrong checksum', batch(['8']).fill(1, 70)),
  write('a batch that starts at offset 5', batch(['8'], { baseOffset: 5n })),
  write('a batch above the limit', batch(['x'.repeat(1_100_000)])),
  write(
    'the end of a transaction',
    buildEndTransactionMarker({ type: 'COMMIT', coordinatorEpoch: 0, producerId: 1n, producerEpoch: 0, timestamp }),
  ),
  write('a record from the future', batch(['a', { value: 'b', timestamp: futureTimestamp }, 'c'])),
  write(
    'an old record where only recent ones are allowed',
    batch([
      { value: 'a', timestamp: Date.now() },
      { value: 'b', timestamp: 5 },
    ]),
    { topic: 'recent' },
  ),
  write('a batch with the timestamp type of brokers', batch(['a'], { timestampType: 'LogAppendTime' }), { topic: 'unusual' }),
  read(
    'a batch that had the timestamp type of brokers',
    {},
    { topics: [{ topic: 'unusual', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }] },
  ),
  write('a batch with the timestamp type of brokers to such a topic', batch(['a'], { timestampType: 'LogAppendTime' }), {
    topic: 'stamped',
  }),
  write(
    'records with an offset gap',
    changed(batch(['a', { value: 'b', timestamp, offset: 2n }]), (bytes) => bytes.writeInt32BE(1, 23)),
    { topic: 'unusual' },
  ),
  write(
    'more records than declared',
    changed(batch(['a', 'b']), (bytes) => bytes.writeInt32BE(0, 23) && bytes.writeInt32BE(1, 57)),
  ),
  write(
    'a record that is longer than its batch',
    changed(batch(['a']), (bytes) => bytes.writeInt8(0x7e, 61)),
  ),
  ...(['gzip', 'snappy', 'lz4', 'zstd'] as const).map((compression) =>
    write(
      `invalid ${compression} data`,
      changed(batch(['a'], { compression }), (bytes) => bytes.fill(0x55, 61)),
    ),
  ),
  write('a record without a key to a compacted topic', batch(['a', { value: 'b', timestamp }, 'c']), { topic: 'compacted' }),

  send('get a producer id', initProducerId, 5, { transactionalId: null, transactionTimeoutMs: 10_000 }, ({ producerId }, side) => {
    side.ids.set('producer', String(producerId));
  }),
  write('sequence 0', idempotent(0), { partition: 1 }),
  write('sequence 0 again', idempotent(0), { partition: 1 }),
  write('sequence 7 after a gap', idempotent(7), { partition: 1 }),
  write('sequence 2', idempotent(2), { partition: 1 }),
  write('sequence 4 in a new epoch', idempotent(4, 1), { partition: 1 }),
  write('sequence 0 in a new epoch', idempotent(0, 1), { partition: 1 }),
  write('sequence 4 in an old epoch', idempotent(4, 0), { partition: 1 }),

  read('everything', {}),
  read('from the middle of a batch', { fetchOffset: 1n }),
  read('one byte', { partitionMaxBytes: 1 }),
  read('from the end', { fetchOffset: 12n }),
  read('beyond the end', { fetchOffset: 999n }),
  read('from offset -1', { fetchOffset: -1n }),
  read('an unknown partition', { partition: 9 }),
  read('with a newer leader epoch', { currentLeaderEpoch: 7 }),
  read('after an unknown epoch', { currentLeaderEpoch: 0, lastFetchedEpoch: 3, fetchOffset: 1n }),
  read('in an unknown session', {}, { sessionId: 77, sessionEpoch: 4 }),
  read('as a replica that the partition does not have', {}, { replicaId: 9 }),

  findOffset('the end', -1n),
  findOffset('the start', -2n),
  findOffset('the largest timestamp', -3n),
  findOffset('the local start', -4n),
  findOffset('the end of tiered records', -5n),
  findOffset('an unknown special timestamp', -9n),
  findOffset('a special timestamp that the version does not have', -3n, { version: 6 }),
  findOffset('a timestamp', BigInt(timestamp)),
  findOffset('a later timestamp', BigInt(timestamp) + 1n),
  findOffset('the end of an unknown topic', -1n, { topic: 'missing' }),
  findOffset('the end in a newer leader epoch', -1n, { partition: { currentLeaderEpoch: 5 } }),
  findOffset('the end of committed records', -1n, { request: { isolationLevel: 1 } }),
  findOffset('the end with an unknown isolation level', -1n, { request: { isolationLevel: 7 } }),
  send('find two offsets of one partition', listOffsets, 10, {
    replicaId: -1,
    topics: [{ name: 'records', partitions: [-1n, -2n].map((at) => ({ partitionIndex: 0, timestamp: at })) }],
  }),

  findEpochEnd('epoch 0', 'records', {}),
  findEpochEnd('epoch 5', 'records', { leaderEpoch: 5 }),
  findEpochEnd('an epoch with a newer leader epoch', 'records', { currentLeaderEpoch: 5 }),
  findEpochEnd('an epoch of an unknown topic', 'missing', {}),

  deleteRecordsBelow('before offset 1', 'records', 1n),
  deleteRecordsBelow('before an earlier offset', 'records', 0n),
  deleteRecordsBelow('beyond the end', 'records', 1000n),
  deleteRecordsBelow('before offset -2', 'records', -2n),
  deleteRecordsBelow('of an unknown topic', 'missing', -1n),
  deleteRecordsBelow('of a compacted topic', 'compacted', -1n),
  read('before the start', {}),
  findOffset('the start after a deletion', -2n),
];
