import { randomFillSync } from 'node:crypto';
import { constants, gzipSync, zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { KafkaError } from '../errors.ts';
import { decompress } from '../testing.ts';
import { type Codec, codecById, codecId, requireCodec } from './codec.ts';
import { compress } from './compressor.ts';

const codecs: Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const compressingCodecs: Codec[] = ['gzip', 'snappy', 'lz4', 'zstd'];

/** Compressible test data with runs and repetitions at many distances. */
const compressibleBytes = fc
  .array(
    fc.oneof(
      fc.uint8Array({ maxLength: 40 }),
      fc.tuple(fc.nat(255), fc.nat(3000)).map(([byte, count]) => new Uint8Array(count).fill(byte)),
    ),
  )
  .chain((parts) => fc.shuffledSubarray([...parts, ...parts, ...parts], { minLength: parts.length }))
  .map((parts) => Buffer.concat(parts));

function errorNameOf(action: () => unknown): string {
  try {
    action();
    return 'NONE';
  } catch (error) {
    if (error instanceof KafkaError) return error.errorName;
    throw error;
  }
}

test('codecId returns the codec ids that Kafka stores in record batches', () => {
  expect(codecs.map(codecId)).toEqual([0, 1, 2, 3, 4]);
  expect([0, 1, 2, 3, 4].map(requireCodec)).toEqual(codecs);
  expect(codecById(5)).toBeUndefined();
  expect(errorNameOf(() => requireCodec(7))).toBe('UNSUPPORTED_COMPRESSION_TYPE');
});

describe.each(codecs)('compression codec %s', (codec) => {
  test('decompress returns the original data if the size limit equals the size of the data', async () => {
    await fc.assert(
      fc.property(fc.oneof(compressibleBytes, fc.uint8Array()), (bytes) => {
        expect(decompress(codec, compress(codec, bytes), bytes.length).equals(bytes)).toBe(true);
      }),
    );
  });

  test.each([0, 1, 32_767, 32_768, 32_769, 65_535, 65_536, 65_537, 300_000])(
    '%i random bytes survive compression and decompression',
    (size) => {
      const bytes = randomFillSync(Buffer.alloc(size));

      expect(decompress(codec, compress(codec, bytes), size).equals(bytes)).toBe(true);
    },
  );

  test('decompress throws MESSAGE_TOO_LARGE for compressed data above the size limit', async () => {
    await fc.assert(
      fc.property(compressibleBytes, fc.nat(20_000), (bytes, bound) => {
        const expected = bytes.length > bound && codec !== 'none' ? 'MESSAGE_TOO_LARGE' : 'NONE';

        expect(errorNameOf(() => decompress(codec, compress(codec, bytes), bound))).toBe(expected);
      }),
    );
  });
});

describe.each(compressingCodecs)('decompressing malicious %s data', (codec) => {
  const bomb = compress(codec, Buffer.alloc(64 * 1024 * 1024));

  test('decompress rejects a decompression bomb without using more memory than the limit', () => {
    const before = process.memoryUsage().rss;

    expect(errorNameOf(() => decompress(codec, bomb, 1024 * 1024))).toBe('MESSAGE_TOO_LARGE');
    expect(process.memoryUsage().rss - before).toBeLessThan(32 * 1024 * 1024);
  });

  test('decompress throws INVALID_RECORD for truncated data', () => {
    const whole = compress(codec, Buffer.from('a sentence, and again: a sentence, and again: a sentence. '.repeat(20)));

    for (let length = 1; length < whole.length; length++) {
      // The first 16 bytes of snappy data are the stream header. A stream header without any blocks is valid.
      const expected = codec === 'snappy' && length === 16 ? 'NONE' : 'INVALID_RECORD';
      expect(`${length} ${errorNameOf(() => decompress(codec, whole.subarray(0, length), 20_000))}`).toBe(`${length} ${expected}`);
    }
  });

  test('decompress throws INVALID_RECORD for empty data', () => {
    expect(errorNameOf(() => decompress(codec, Buffer.alloc(0), 100))).toBe('INVALID_RECORD');
  });

  test('for random or corrupt input, decompress returns data within the size limit or throws a KafkaError', async () => {
    const good = compress(codec, Buffer.from('one two three four five six seven '.repeat(30)));
    const damaged = fc
      .array(fc.tuple(fc.nat(good.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 })
      .map((changes) => changes.reduce((bytes, [at, byte]) => bytes.fill(byte, at, at + 1), Buffer.from(good)));

    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 200 }), damaged), (bytes) => {
        expect(['NONE', 'INVALID_RECORD', 'MESSAGE_TOO_LARGE']).toContain(
          errorNameOf(() => expect(decompress(codec, bytes, 5000).length).toBeLessThanOrEqual(5000)),
        );
      }),
      { numRuns: 700 },
    );
  });
});

test('compress passes the compression level to gzip and zstd', () => {
  const bytes = Buffer.from(Array.from({ length: 20_000 }, (_, index) => (index * index) >>> 7));

  expect(compress('gzip', bytes, 9).length).toBeLessThan(compress('gzip', bytes, 1).length);
  expect(compress('zstd', bytes, 19).length).toBeLessThan(compress('zstd', bytes, -50).length);
});

test('decompress joins the content of concatenated gzip members', () => {
  const members = Buffer.concat([gzipSync('Hello '), gzipSync('World')]);

  expect(decompress('gzip', members, 11).toString()).toBe('Hello World');
});

test('decompress joins the content of concatenated zstd frames', () => {
  const frames = Buffer.concat([zstdCompressSync('Hello '), zstdCompressSync('World')]);

  expect(decompress('zstd', frames, 11).toString()).toBe('Hello World');
});

test('the size limit applies to the total size of all zstd frames', () => {
  const frames = Buffer.concat([zstdCompressSync(Buffer.alloc(600)), zstdCompressSync(Buffer.alloc(600))]);

  expect(decompress('zstd', frames, 1200).length).toBe(1200);
  expect(errorNameOf(() => decompress('zstd', frames, 1199))).toBe('MESSAGE_TOO_LARGE');
});

test('decompress throws INVALID_RECORD for zstd data with extra bytes at the end', () => {
  const bytes = Buffer.concat([zstdCompressSync('Hello'), Buffer.from('something else')]);

  expect(errorNameOf(() => decompress('zstd', bytes, 100))).toBe('INVALID_RECORD');
});

test('decompress accepts zstd data that was compressed at the highest level with a window of 128 MiB', () => {
  const bytes = Buffer.from('a large window '.repeat(1000));
  const compressed = zstdCompressSync(bytes, { params: { [constants.ZSTD_c_compressionLevel]: 22, [constants.ZSTD_c_windowLog]: 27 } });

  expect(decompress('zstd', compressed, bytes.length)).toEqual(bytes);
});
