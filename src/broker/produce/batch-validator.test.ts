import { describe, expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { buildRecordBatch, type Codec, compress, RecordBatch } from '#protocol';
import { defaultLogConfig, type LogConfig } from '#storage';
import { BatchValidator } from './batch-validator.ts';

const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
const now = Date.now();
const source = { apiVersion: 13 };
const validate = (batch: RecordBatch, config: Partial<LogConfig> = {}) =>
  new BatchValidator(new NodeClock()).validate(batch.buffer, { ...defaultLogConfig, ...config }, source);

/** Builds a batch of 30,000 records with 3 MB of content, which compresses well. */
function buildLargeBatch(compression: Codec): RecordBatch {
  const records = Array.from({ length: 30_000 }, (_, index) => ({ key: 'k', value: Buffer.alloc(90), timestamp: now + (index % 7) }));
  return new RecordBatch(buildRecordBatch({ records, compression }));
}

describe.each(codecs)('a large %s batch', (codec) => {
  test('is validated in the background and not changed', async () => {
    const batch = buildLargeBatch(codec);

    const validated = validate(batch);

    expect(validated).toBeInstanceOf(Promise);
    expect(await validated).toBe(batch.buffer);
  });

  test('is rejected if its last record is malformed', async () => {
    const batch = buildLargeBatch(codec);
    const malformed = compress(codec, batch.content().bytes.subarray(0, -1));

    const validated = validate(new RecordBatch(batch.withCompressedRecords(codec, malformed)));

    await expect(validated).rejects.toMatchObject({ errorName: 'INVALID_RECORD' });
  });

  test.each(codecs)('is recompressed if compression.type requires %s', async (compressionType) => {
    const batch = buildLargeBatch(codec);

    const converted = new RecordBatch(await validate(batch, { compressionType }));

    expect(converted.compression).toBe(compressionType);
    expect(converted.isValidCrc()).toBe(true);
    expect(converted.content().bytes.equals(batch.content().bytes)).toBe(true);
  });
});

test.each([
  'gzip',
  'lz4',
  'zstd',
] as const)('a %s batch that decompresses to more than 100 times max.message.bytes is rejected', async (codec) => {
  const zeros = compress(codec, Buffer.alloc(6_000_000));
  const bomb = new RecordBatch(buildLargeBatch(codec).withCompressedRecords(codec, zeros));

  await expect(validate(bomb, { maxMessageBytes: 30_000 })).rejects.toMatchObject({ errorName: 'MESSAGE_TOO_LARGE' });
});

test('an uncompressed batch with many small records is validated in the background and not changed', async () => {
  const batch = new RecordBatch(buildRecordBatch({ records: Array.from({ length: 50_000 }, () => ({ value: '', timestamp: now })) }));

  const validated = validate(batch);

  expect(validated).toBeInstanceOf(Promise);
  expect(await validated).toBe(batch.buffer);
});

test('a small batch is validated synchronously', () => {
  const batch = buildRecordBatch({ records: [{ value: 'x', timestamp: now }], compression: 'zstd' });

  expect(validate(new RecordBatch(batch))).toBe(batch);
});

test('a batch with invalid data after its first zstd frame is rejected with UNKNOWN_SERVER_ERROR', async () => {
  const batch = buildLargeBatch('zstd');
  const records = Buffer.concat([batch.compressedRecords, Buffer.alloc(30, 0x99)]);

  const validated = validate(new RecordBatch(batch.withCompressedRecords('zstd', records)));

  await expect(validated).rejects.toMatchObject({ errorName: 'UNKNOWN_SERVER_ERROR' });
});

test('eight concurrent decompression bombs are rejected, and are not all decompressed at the same time', async () => {
  const bomb = new RecordBatch(buildLargeBatch('zstd').withCompressedRecords('zstd', compress('zstd', Buffer.alloc(300_000_000))));
  const validator = new BatchValidator(new NodeClock());
  const before = process.memoryUsage().rss;

  const results = await Promise.allSettled(Array.from({ length: 8 }, () => validator.validate(bomb.buffer, defaultLogConfig, source)));

  expect(results.map((result) => result.status === 'rejected' && result.reason.errorName)).toEqual(Array(8).fill('MESSAGE_TOO_LARGE'));
  expect(process.memoryUsage().rss - before).toBeLessThan(600_000_000);
});
