import { expect, test } from 'vitest';
import { buildControlBatch, buildEndTransactionMarker, controlRecordKey, controlRecordType, readEndTransactionMarker } from './control.ts';
import { RecordBatch } from './record-batch.ts';

test.each([
  { type: 'ABORT', number: 0 },
  { type: 'COMMIT', number: 1 },
  { type: 'LEADER_CHANGE', number: 2 },
  { type: 'SNAPSHOT_HEADER', number: 3 },
  { type: 'SNAPSHOT_FOOTER', number: 4 },
  { type: 'KRAFT_VERSION', number: 5 },
  { type: 'KRAFT_VOTERS', number: 6 },
] as const)('control record type $type has id $number', ({ type, number }) => {
  const key = controlRecordKey(type);

  expect([...key]).toEqual([0, 0, 0, number]);
  expect(controlRecordType(key)).toBe(type);
});

test('controlRecordType returns undefined for a control record type that Kafka does not define', () => {
  expect(controlRecordType(Buffer.from([0, 0, 0, 7]))).toBeUndefined();
  expect(controlRecordType(Buffer.from([0, 0, 0xff, 0xff]))).toBeUndefined();
});

test.each([{ key: null }, { key: Buffer.alloc(3) }])('controlRecordType throws INVALID_RECORD for the key $key', ({ key }) => {
  expect(() => controlRecordType(key)).toThrow(/version and a type/);
});

test('buildControlBatch keeps the order of the records, and gives them the timestamp of the batch', () => {
  const value = Buffer.from([0, 1, 2]);

  const batch = new RecordBatch(
    buildControlBatch({
      baseOffset: 7n,
      leaderEpoch: 3,
      timestamp: 1234,
      records: [
        { type: 'SNAPSHOT_HEADER', value },
        { type: 'KRAFT_VERSION', value: Buffer.alloc(0) },
      ],
    }),
  );

  expect(batch.isControl).toBe(true);
  expect(batch.isTransactional).toBe(false);
  expect(batch.partitionLeaderEpoch).toBe(3);
  expect([...batch.records()]).toEqual([
    { offset: 7n, timestamp: 1234n, key: controlRecordKey('SNAPSHOT_HEADER'), value, headers: [] },
    { offset: 8n, timestamp: 1234n, key: controlRecordKey('KRAFT_VERSION'), value: Buffer.alloc(0), headers: [] },
  ]);
});

test('a commit or abort marker survives encoding and decoding', () => {
  const bytes = buildEndTransactionMarker({ type: 'COMMIT', coordinatorEpoch: 12, producerId: 4711n, producerEpoch: 3, timestamp: 99n });

  const batch = new RecordBatch(bytes);
  const [record] = batch.records();

  expect(readEndTransactionMarker(record!)).toEqual({ type: 'COMMIT', coordinatorEpoch: 12 });
  expect(batch.isControl && batch.isTransactional).toBe(true);
  expect(batch.producerId).toBe(4711n);
  expect(batch.producerEpoch).toBe(3);
  expect(batch.baseSequence).toBe(-1);
});

test('readEndTransactionMarker returns undefined for control records that do not end a transaction', () => {
  expect(readEndTransactionMarker({ key: controlRecordKey('LEADER_CHANGE'), value: Buffer.alloc(6) })).toBeUndefined();
});

test.each([{ value: null }, { value: Buffer.alloc(5) }])(
  'readEndTransactionMarker throws INVALID_RECORD for the value $value',
  ({ value }) => {
    expect(() => readEndTransactionMarker({ key: controlRecordKey('ABORT'), value })).toThrow(/version and a coordinator epoch/);
  },
);
