import { describe, expect, test } from 'vitest';
import { buildRecordBatch, type Codec, compress, RecordBatch } from '#protocol';
import { defaultLogConfig } from '../format/log-config.ts';
import { validateProducerBatch } from './producer-batch.ts';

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

const validate = (batch: Buffer, config = {}) => validateProducerBatch(new RecordBatch(batch), { ...defaultLogConfig, ...config }, now);

describe.each(codecs)('a produced batch with compression %s', (codec) => {
  test('is stored unchanged if it is valid', () => {
    const batch = batchOf([...recordAt(0), ...recordAt(1)], { codec, count: 2 });

    expect(validate(batch)).toBe(batch);
  });

  test.each([
    { what: 'more records than its header declares', records: [...recordAt(0), ...recordAt(1)], count: 1 },
    { what: 'fewer records than its header declares', records: recordAt(0), count: 2 },
    { what: 'one record, declared as 2^31-1', records: recordAt(0), count: 0x7fffffff },
    { what: 'a record that is longer than the batch', records: [0x7e, ...recordAt(0).slice(1)], count: 1 },
    { what: 'a gap in its offsets', records: [...recordAt(0), ...recordAt(2)], count: 2 },
    { what: 'a first offset above 0', records: recordAt(5), count: 1 },
    { what: 'extra bytes after its last record', records: [...recordAt(0), 0], count: 1 },
  ])('is rejected with INVALID_RECORD if it has $what', ({ records, count }) => {
    expect(() => validate(batchOf(records, { codec, count }))).toThrow(expect.objectContaining({ errorName: 'INVALID_RECORD' }));
  });

  test('gets the highest timestamp of its records in the header, and the original batch is not changed', () => {
    const batch = batchOf([...recordAt(0), ...recordAt(1, 7)], { codec, count: 2, maxTimestamp: now + 1_000_000_000_000 });
    const original = Buffer.from(batch);

    const stored = new RecordBatch(validate(batch));

    expect(stored.maxTimestamp).toBe(BigInt(now + 7));
    expect(stored.isValidCrc()).toBe(true);
    expect(batch).toEqual(original);
  });

  test.each(codecs)('keeps its records and its header if compression.type requires %s', (compressionType) => {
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
