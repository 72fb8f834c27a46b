import { randomBytes } from 'node:crypto';
import { constants, zstdCompressSync } from 'node:zlib';
import { snappyCompress } from '@platformatic/wasm-utils';
import { describe, expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { buildRecordBatch, type Codec, compress, RecordBatch, type RecordInput, recordBatchHeaderSize } from '#protocol';
import { defaultLogConfig, type LogConfig } from '#storage';
import { MemoryAccount } from '#transport';
import { BatchValidator } from './batch-validator.ts';

const MiB = 1024 * 1024;
const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const;
const clock = new NodeClock();
const now = Date.now();
const source = { apiVersion: 13 };
const largeTopic = { maxMessageBytes: 100_000_000 };

/** An account that remembers its highest use. */
class WatchedAccount extends MemoryAccount {
  peakBytes = 0;

  override tryReserve(bytes: number): boolean {
    const isReserved = super.tryReserve(bytes);
    this.peakBytes = Math.max(this.peakBytes, this.usedBytes);
    return isReserved;
  }
}

function* stepsOf(batch: Buffer, config: Partial<LogConfig> = {}, account = new WatchedAccount(32 * MiB)) {
  const validated = new BatchValidator(clock, account).validate(batch, { ...defaultLogConfig, ...config }, source);
  return ('next' in validated ? yield* validated : validated).buffer;
}

const validate = async (...input: Parameters<typeof stepsOf>) => clock.scheduler.run(stepsOf(...input));
const build = (compression: Codec, records: RecordInput[]) => buildRecordBatch({ records, compression, timestamp: now });

/** An uncompressed batch of 30,000 records with 3 MB of content, which compresses well. */
const plain = build(
  'none',
  Array.from({ length: 30_000 }, (_, index) => ({ key: 'k', value: Buffer.alloc(90), timestamp: now + (index % 7) })),
);
const contentOf = (uncompressed: Buffer) => uncompressed.subarray(recordBatchHeaderSize);
const withData = (codec: Codec, data: Buffer, batch = plain) => new RecordBatch(batch).withCompressedRecords(codec, data);
const largeRecord = build('none', [{ key: 'k', value: Buffer.alloc(12 * MiB) }]);

describe.each(codecs)('a large %s batch', (codec) => {
  const batch = withData(codec, compress(codec, contentOf(plain)));
  const largeBatch = withData(codec, compress(codec, contentOf(largeRecord)), largeRecord);

  test('is validated in many steps and not changed', async () => {
    expect([...stepsOf(batch)].length).toBeGreaterThan(10);
    expect(await validate(batch)).toBe(batch);
  });

  test('is rejected if its last record is malformed', async () => {
    const malformed = withData(codec, compress(codec, contentOf(plain).subarray(0, -1)));

    await expect(validate(malformed)).rejects.toMatchObject({ errorName: 'INVALID_RECORD' });
  });

  test.each(codecs)('is recompressed if compression.type requires %s', async (compressionType) => {
    const converted = await validate(batch, { compressionType });

    expect(new RecordBatch(converted).compression).toBe(compressionType);
    expect((await validate(converted, { ...largeTopic, compressionType: 'uncompressed' })).equals(plain)).toBe(true);
  });

  test('is validated in 3 MiB of memory, even if one of its records is larger than the memory budget', async () => {
    const account = new WatchedAccount(8 * MiB);

    expect(await validate(largeBatch, largeTopic, account)).toBe(largeBatch);
    expect(account.peakBytes).toBeGreaterThan(0);
    expect(account.peakBytes).toBeLessThan(3 * MiB);
    expect(account.usedBytes).toBe(0);
  });

  test.each([
    { config: { compressionType: 'uncompressed' }, what: 'its uncompressed copy' },
    { config: { cleanupPolicy: ['compact'] }, what: 'the compaction of its record' },
  ] satisfies { config: Partial<LogConfig>; what: string }[])(
    'is rejected if $what needs more memory than the broker has',
    async ({ config }) => {
      const account = new WatchedAccount(16 * MiB);

      await expect(validate(largeBatch, { ...largeTopic, ...config }, account)).rejects.toThrow('memory.max.bytes');
      expect(account.usedBytes).toBe(0);
    },
  );
});

test.each(['gzip', 'lz4', 'zstd'] as const)(
  'a %s batch that decompresses to more than 100 times max.message.bytes is rejected',
  async (codec) => {
    const bomb = build(codec, [{ value: Buffer.alloc(35_000_000) }]);

    await expect(validate(bomb, { maxMessageBytes: 330_000 })).rejects.toThrow('larger than 34048576 bytes when decompressed');
  },
);

test('a topic with a small max.message.bytes accepts a batch that compresses very well', async () => {
  const batch = build('zstd', [{ value: Buffer.alloc(31 * MiB) }]);

  expect(await validate(batch, { maxMessageBytes: 10_000 })).toBe(batch);
});

const withWindow = (bytes: Buffer, windowLog: number) => zstdCompressSync(bytes, { params: { [constants.ZSTD_c_windowLog]: windowLog } });

test.each([
  { what: 'a zstd window', codec: 'zstd', data: () => withWindow(contentOf(largeRecord), 23) },
  { what: 'a zstd frame with a single segment', codec: 'zstd', data: () => withWindow(contentOf(largeRecord), 27) },
  {
    what: 'the window of a later zstd frame',
    codec: 'zstd',
    data: () => Buffer.concat([zstdCompressSync(''), withWindow(contentOf(largeRecord), 23)]),
  },
  { what: 'a raw snappy block', codec: 'snappy', data: () => snappyCompress(contentOf(largeRecord)) },
] as const)('$what counts as memory', async ({ codec, data }) => {
  const batch = withData(codec, data(), largeRecord);

  await expect(validate(batch, largeTopic, new WatchedAccount(16 * MiB))).rejects.toThrow('memory.max.bytes');
  expect(await validate(batch, largeTopic, new WatchedAccount(32 * MiB))).toBe(batch);
});

test('recompression at the highest zstd level does not allocate the large window and tables of that level', async () => {
  const batch = build('lz4', [{ value: randomBytes(300_000) }]);
  const before = process.resourceUsage().maxRSS;

  await validate(batch, { compressionType: 'zstd', compressionLevel: 22 });

  expect(process.resourceUsage().maxRSS - before).toBeLessThan(100 * 1024);
});

test.each([
  { what: 'a million headers', batch: () => build('zstd', [{ value: null, headers: Array(1_000_000).fill({ key: '', value: null }) }]) },
  {
    what: 'a thousand empty frames',
    batch: () => withData('zstd', Buffer.concat([...Array(1_000).fill(zstdCompressSync('')), zstdCompressSync(contentOf(plain))])),
  },
])('a batch with $what is validated in many steps', ({ batch }) => {
  expect([...stepsOf(batch())].length).toBeGreaterThan(1_000);
});

test.each(['none', ...codecs] as const)('a small %s batch is validated in at most one step, without waiting', (codec) => {
  const steps = [...stepsOf(build(codec, [{ value: 'x' }]))];

  expect(steps).toEqual(codec === 'none' ? [] : [undefined]);
});

test('a batch with invalid data after its first zstd frame is rejected with UNKNOWN_SERVER_ERROR', async () => {
  const data = Buffer.concat([compress('zstd', contentOf(plain)), Buffer.alloc(30, 0x99)]);

  await expect(validate(withData('zstd', data))).rejects.toMatchObject({ errorName: 'UNKNOWN_SERVER_ERROR' });
});

test('batches that together need more memory than the budget are all validated without exceeding the budget', async () => {
  const batch = withData('zstd', withWindow(contentOf(largeRecord), 22), largeRecord);
  const account = new WatchedAccount(12 * MiB);

  const validated = await Promise.all(Array.from({ length: 12 }, () => validate(batch, largeTopic, account)));

  expect(validated.every((each) => each === batch)).toBe(true);
  expect(account.peakBytes).toBeLessThanOrEqual(12 * MiB);
  expect(account.usedBytes).toBe(0);
});
