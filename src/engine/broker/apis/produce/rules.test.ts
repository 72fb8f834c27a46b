import { describe, expect, test } from 'vitest';
import { buildRecordBatch, type Codec, compress, RecordBatch } from '#protocol';
import { defaultLogConfig, type LogConfig } from '#storage';
import { MemoryBudget } from '#transport';
import { finishSteps, type Steps } from '#util';
import { BatchValidator } from './batch-validator.ts';

const now = 1_700_000_000_000;
const codecs: Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
/** The bytes are: length, attributes, timestamp delta, offset delta, key length, value length, value, header count. */
const recordAt = (offset: number, timestampDelta = 0) => [14, 0, 2 * timestampDelta, 2 * offset, 1, 2, 0x78, 0];

/** Builds a batch with these record bytes, and with a header that is valid for `count` records. */
function batchOf(records: readonly number[] | Buffer, { count = 1, codec = 'none' as Codec, maxTimestamp = now, compressed = false } = {}) {
  const bytes = Buffer.from(records);
  const data = compressed ? bytes : compress(codec, bytes);
  const header = buildRecordBatch({ records: [{ value: 'x', timestamp: now }] }).subarray(0, 61);
  const batch = Buffer.concat([header, data]);
  batch.writeInt32BE(batch.length - 12, 8);
  batch.writeInt16BE(codecs.indexOf(codec), 21);
  batch.writeInt32BE(count - 1, 23);
  batch.writeInt32BE(count, 57);
  new RecordBatch(batch).setMaxTimestamp(BigInt(maxTimestamp)); // also updates the checksum
  return batch;
}

function validate(batch: Buffer, config: Partial<LogConfig> = {}, apiVersion = 13): Buffer {
  const validator = new BatchValidator({ now: () => now }, new MemoryBudget(0).decompression);
  const validated = validator.validate(batch, { ...defaultLogConfig, ...config }, { apiVersion });
  return ('next' in validated ? finishSteps(validated as Steps<RecordBatch>) : validated).buffer;
}

describe.each(codecs)('a produced batch with compression %s', (codec) => {
  test('is stored unchanged if it is valid', () => {
    const batch = batchOf([...recordAt(0), ...recordAt(1)], { codec, count: 2 });

    expect(validate(batch)).toBe(batch);
  });

  test.each([
    { what: 'more records than its header declares', records: [...recordAt(0), ...recordAt(1)], count: 1 },
    { what: 'fewer records than its header declares', records: recordAt(0), count: 2 },
    { what: 'a record that is longer than the batch', records: [0x7e, ...recordAt(0).slice(1)], count: 1 },
    { what: 'a gap in its offsets', records: [...recordAt(0), ...recordAt(2)], count: 2 },
    { what: 'a first offset above 0', records: recordAt(5), count: 1 },
    { what: 'extra bytes after its last record', records: [...recordAt(0), 0], count: 1 },
  ])('is rejected with INVALID_RECORD if it has $what', ({ records, count }) => {
    expect(() => validate(batchOf(records, { codec, count }))).toThrow(expect.objectContaining({ errorName: 'INVALID_RECORD' }));
  });

  test('is rejected with INVALID_RECORD if it has one record, but its header declares 2^31-1 records', () => {
    const batch = batchOf(recordAt(0), { codec, count: 0x7fffffff });

    expect(() => validate(batch)).toThrow(expect.objectContaining({ errorName: 'INVALID_RECORD' }));
  });

  test("is stored with the highest record timestamp in its header, and the producer's bytes are not modified", () => {
    const batch = batchOf([...recordAt(0), ...recordAt(1, 7)], { codec, count: 2, maxTimestamp: now + 1_000_000_000_000 });
    const original = Buffer.from(batch);

    const stored = new RecordBatch(validate(batch));

    expect(stored.maxTimestamp).toBe(BigInt(now + 7));
    expect(stored.isValidCrc()).toBe(true);
    expect(batch).toEqual(original);
  });

  test.each(codecs)('a batch keeps its records and its header if compression.type requires %s', (compressionType) => {
    const records = [
      { key: 'k', value: 'a', timestamp: now },
      { value: null, timestamp: now - 5, headers: [{ key: 'h', value: 'v' }] },
    ];
    const identity = { producerId: 7n, producerEpoch: 2, baseSequence: 40, isTransactional: true };
    const batch = new RecordBatch(buildRecordBatch({ records, compression: codec, ...identity }));

    const stored = new RecordBatch(
      validate(batch.buffer, { compressionType: compressionType === 'none' ? 'uncompressed' : compressionType }),
    );

    expect(stored).toMatchObject({ compression: compressionType, ...identity });
    expect(stored.isValidCrc()).toBe(true);
    expect([...stored.records()]).toEqual([...batch.records()]);
  });
});

test.each(codecs.slice(1))('a batch whose %s data cannot be decompressed is rejected with UNKNOWN_SERVER_ERROR, as in Kafka', (codec) => {
  const batch = batchOf(Buffer.alloc(40, 0x55), { codec, compressed: true });

  expect(() => validate(batch)).toThrow(expect.objectContaining({ errorName: 'UNKNOWN_SERVER_ERROR' }));
});

test('a record above max.decompressed.message.bytes is rejected only in a compressed batch', () => {
  const build = (compression: Codec) => buildRecordBatch({ records: [{ value: Buffer.alloc(2000), timestamp: now }], compression });
  const config = { maxDecompressedMessageBytes: 1000 };

  expect(() => validate(build('gzip'), config)).toThrow(expect.objectContaining({ errorName: 'INVALID_RECORD' }));
  expect(() => validate(build('none'), config)).not.toThrow();
});

test.each([
  { config: { maxMessageBytes: 60 }, timestamp: now, error: 'MESSAGE_TOO_LARGE' },
  { config: {}, timestamp: now + 3_600_001, error: 'INVALID_TIMESTAMP' },
  { config: { messageTimestampBeforeMaxMs: 1000n }, timestamp: now - 1001, error: 'INVALID_TIMESTAMP' },
  { config: { cleanupPolicy: ['compact' as const] }, timestamp: now, error: 'INVALID_RECORD' },
])('with the topic configuration $config, a record at $timestamp is rejected with $error', ({ config, timestamp, error }) => {
  const batch = buildRecordBatch({ records: [{ value: 'a', timestamp }] });

  expect(() => validate(batch, config)).toThrow(expect.objectContaining({ errorName: error }));
});

test('a batch that violates several rules is rejected with the error of the first violated rule', () => {
  const batch = buildRecordBatch({ records: [{ value: 'a', timestamp: now }], compression: 'zstd' });
  const withOffset = buildRecordBatch({ records: [{ value: 'a', timestamp: now }], compression: 'zstd', baseOffset: 5n });
  const config = { maxMessageBytes: 60, maxDecompressedMessageBytes: 1, cleanupPolicy: ['compact' as const] };

  expect(() => validate(Buffer.from(withOffset).fill(0, 17, 21), config, 6)).toThrow('its CRC is 0');
  expect(() => validate(withOffset, config, 6)).toThrow('base offset');
  expect(() => validate(batch, config, 6)).toThrow('needs Produce version 7');
  expect(() => validate(batch, config)).toThrow('max.message.bytes');
  expect(() => validate(batch, { ...config, maxMessageBytes: 1000 })).toThrow('max.decompressed.message.bytes');
});

test('each invalid record is listed once, with the first rule that it violates', () => {
  const late = now + 3_600_001;
  const records = [
    { key: null, value: 'a', timestamp: late },
    { key: 'k', value: 'b', timestamp: now },
    { key: 'k', value: 'c', timestamp: late },
    { key: 'k', value: 'd', timestamp: -1 },
  ];

  expect(() => validate(buildRecordBatch({ records }), { cleanupPolicy: ['compact'], messageTimestampBeforeMaxMs: 1000n })).toThrow(
    expect.objectContaining({
      errorName: 'INVALID_TIMESTAMP',
      recordErrors: [
        expect.objectContaining({ batchIndex: 0, errorName: 'INVALID_RECORD' }),
        expect.objectContaining({ batchIndex: 2, errorName: 'INVALID_TIMESTAMP' }),
      ],
    }),
  );
});
