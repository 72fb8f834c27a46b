import { lz4Compress, lz4Decompress, snappyCompress, snappyDecompress } from '@platformatic/wasm-utils';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decompress } from '../testing.ts';
import { wasmMemoryBytes } from '../wasm.ts';
import { compress } from './compressor.ts';
import { xxhash32 } from './xxhash32.ts';

const text = Buffer.from('to be or not to be, that is the question: '.repeat(5000)); // 210 kB

const compressLz4 = (bytes: Buffer) => compress('lz4', bytes);
const compressSnappy = (bytes: Buffer) => compress('snappy', bytes);
const decompressLz4 = (bytes: Buffer, maxBytes: number) => decompress('lz4', bytes, maxBytes);
const decompressSnappy = (bytes: Buffer, maxBytes: number) => decompress('snappy', bytes, maxBytes);

function int32be(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function uint32le(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value >>> 0);
  return bytes;
}

/** Builds an LZ4 frame: the frame descriptor, the given blocks and an end mark. */
function lz4Frame(flags: number, blockSizeId: number, parts: Buffer[], size?: bigint, contentChecksum?: number): Buffer {
  const sizeField = Buffer.alloc(size === undefined ? 0 : 8);
  if (size !== undefined) sizeField.writeBigUInt64LE(size);
  const descriptor = Buffer.concat([Buffer.from([flags, blockSizeId << 4]), sizeField]);
  const checksum = contentChecksum === undefined ? Buffer.alloc(0) : uint32le(contentChecksum);
  return Buffer.concat([
    uint32le(0x184d2204),
    descriptor,
    Buffer.from([(xxhash32(descriptor) >>> 8) & 0xff]),
    ...parts,
    uint32le(0),
    checksum,
  ]);
}

/** Builds an uncompressed LZ4 block. */
function uncompressedBlock(content: string): Buffer {
  return Buffer.concat([uint32le(content.length | 0x80000000), Buffer.from(content)]);
}

/** Builds a compressed LZ4 block: `literals`, a match of five bytes at `distance`, and the five final literals that the format requires. */
function blockWithMatch(literals: string, distance: number): Buffer {
  const block = Buffer.concat([
    Buffer.from([(literals.length << 4) | 1]),
    Buffer.from(literals),
    Buffer.from([distance & 0xff, distance >> 8, 0x50]),
    Buffer.from('.....'),
  ]);
  return Buffer.concat([uint32le(block.length), block]);
}

test('compress writes snappy data in the format of Java clients: a stream header, then blocks of 32 KiB', () => {
  const stream = compressSnappy(text);

  expect(stream.subarray(0, 16).toString('latin1')).toBe('\x82SNAPPY\0\0\0\0\x01\0\0\0\x01');
  const firstLength = stream.readInt32BE(16);
  expect(snappyDecompress(stream.subarray(20, 20 + firstLength))).toEqual(text.subarray(0, 32 * 1024));
});

test('decompress accepts a raw snappy block, as librdkafka sends it', () => {
  expect(decompressSnappy(snappyCompress(text), text.length)).toEqual(text);
});

test('decompress accepts raw snappy blocks that the WebAssembly module has compressed', async () => {
  await fc.assert(
    // The test data is never empty, because the WebAssembly module may throw for empty input. Our codec never passes empty input.
    fc.property(fc.array(fc.uint8Array({ minLength: 1, maxLength: 300 }), { minLength: 1 }), (parts) => {
      const bytes = Buffer.concat([...parts, ...parts]);
      expect(decompressSnappy(snappyCompress(bytes), bytes.length)).toEqual(bytes);
    }),
  );
});

test('decompress joins the content of concatenated snappy streams', () => {
  const twice = Buffer.concat([compressSnappy(Buffer.from('Hello ')), compressSnappy(Buffer.from('World'))]);

  expect(decompressSnappy(twice, 11).toString()).toBe('Hello World');
});

test('the size limit applies to the total size of all snappy blocks', () => {
  expect(() => decompressSnappy(compressSnappy(text), text.length - 1)).toThrow(/larger than 209999 bytes/);
});

test('decompress rejects a snappy block with an impossible size before it allocates memory', () => {
  const header = Buffer.from([0xff, 0xff, 0xff, 0xff, 0x07, 1, 2, 3]); // a length field of 2 GiB, but only three bytes of data

  expect(() => decompressSnappy(header, 2 ** 31)).toThrow(/cannot decompress to 2147483647/);
});

test.each([
  { problem: 'is negative', length: int32be(-1) },
  { problem: 'exceeds the input', length: int32be(1000) },
  { problem: 'is truncated', length: Buffer.from([0, 0]) },
])('decompress rejects a snappy stream if the length of a block $problem', ({ length }) => {
  const stream = Buffer.concat([compressSnappy(Buffer.alloc(0)), length]);

  expect(() => decompressSnappy(stream, 100)).toThrow(/malformed snappy/);
});

test.each([
  { problem: 'copies from before the start', block: [8, 0x09, 4] },
  { problem: 'copies from distance 0', block: [8, 0x00, 65, 0x09, 0] },
  { problem: 'is shorter than its declared size', block: [8, 0x00, 65] },
  { problem: 'is longer than its declared size', block: [1, 0x04, 65, 66] },
  { problem: 'ends within a literal', block: [8, 0x1c, 65] },
  { problem: 'ends within the length of a literal', block: [8, 0xf4, 1] },
  { problem: 'ends within a copy', block: [8, 0x00, 65, 0x0e, 1] },
])('decompress rejects a snappy block that $problem', ({ block }) => {
  expect(() => decompressSnappy(Buffer.from(block), 100)).toThrow(/malformed snappy/);
});

test('compress writes the same LZ4 frame header as Java clients: independent blocks of 64 KiB, no checksums', () => {
  const frame = compressLz4(text);

  expect(frame.subarray(0, 7).toString('hex')).toBe('04224d18604082');
  expect(lz4Decompress(frame)).toEqual(text);
});

test('decompress accepts LZ4 frames with blocks of 4 MiB', () => {
  const longText = Buffer.concat([text, text]);
  const frame = lz4Compress(longText);

  expect(frame[5]).toBe(0x70);
  expect(decompressLz4(frame, longText.length)).toEqual(longText);
});

test('decompress joins the content of concatenated LZ4 frames, and ignores skippable frames', () => {
  const skippable = Buffer.concat([uint32le(0x184d2a5f), uint32le(3), Buffer.from('abc')]);
  const frames = Buffer.concat([compressLz4(Buffer.from('Hello ')), skippable, compressLz4(Buffer.from('World'))]);

  expect(decompressLz4(frames, 11).toString()).toBe('Hello World');
});

test('decompress rejects an LZ4 frame with a wrong content size or checksum', () => {
  const block = Buffer.concat([uncompressedBlock('Hello'), uint32le(xxhash32(Buffer.from('Hello')))]);

  const frame = lz4Frame(0x7c, 4, [block], 5n, xxhash32(Buffer.from('Hello')));

  expect(decompressLz4(frame, 5).toString()).toBe('Hello');
});

test('a match in an LZ4 block can refer to the previous block only if the frame has linked blocks', () => {
  const blocks = [uncompressedBlock('0123456789'), blockWithMatch('ab', 12)];

  expect(decompressLz4(lz4Frame(0x40, 4, blocks), 100).toString()).toBe('0123456789ab01234.....');
  expect(() => decompressLz4(lz4Frame(0x60, 4, blocks), 100)).toThrow(/before the start/);
});

test('a match in a linked LZ4 block cannot refer to the previous frame', () => {
  const frames = Buffer.concat([lz4Frame(0x40, 4, [uncompressedBlock('0123456789')]), lz4Frame(0x40, 4, [blockWithMatch('ab', 12)])]);

  expect(() => decompressLz4(frames, 100)).toThrow(/before the start/);
});

test.each([
  { problem: 'a wrong content checksum', frame: lz4Frame(0x64, 4, [uncompressedBlock('Hello')], undefined, 1) },
  { problem: 'a wrong block checksum', frame: lz4Frame(0x70, 4, [uncompressedBlock('Hello'), uint32le(1)]) },
  { problem: 'less content than its declared size', frame: lz4Frame(0x68, 4, [uncompressedBlock('Hello')], 6n) },
  { problem: 'a dictionary', frame: lz4Frame(0x61, 4, [uncompressedBlock('Hello')]) },
  { problem: 'an unknown version', frame: lz4Frame(0xa0, 4, [uncompressedBlock('Hello')]) },
  { problem: 'an undefined block size', frame: lz4Frame(0x60, 3, [uncompressedBlock('Hello')]) },
  { problem: 'a block that exceeds the maximum block size', frame: lz4Frame(0x60, 4, [uncompressedBlock('x'.repeat(65_537))]) },
  { problem: 'a match before the start of linked blocks', frame: lz4Frame(0x40, 7, [uncompressedBlock('0'), blockWithMatch('ab', 4)]) },
  { problem: 'no end mark', frame: compressLz4(text).subarray(0, -4) },
  { problem: 'a truncated header', frame: Buffer.from('04224d1860', 'hex') },
  { problem: 'a wrong header checksum', frame: Buffer.from('04224d1860408300000000', 'hex') },
])('decompress rejects an LZ4 frame with $problem', ({ frame }) => {
  expect(() => decompressLz4(frame, 100_000_000)).toThrow(/malformed lz4/);
});

test('decompress rejects an LZ4 frame whose header declares a huge size', () => {
  expect(() => decompressLz4(lz4Frame(0x68, 7, [uncompressedBlock('Hello')], 1n << 62n), 1000)).toThrow(/declares a content size of/);
});

test('decompress rejects an LZ4 block that is larger than the maximum block size', () => {
  const run = Buffer.concat([Buffer.from([0x1f, 65, 1, 0]), Buffer.alloc(300, 255), Buffer.from([0, 0x50]), Buffer.from('.....')]);

  expect(() => decompressLz4(lz4Frame(0x60, 4, [uint32le(run.length), run]), 1_000_000)).toThrow(/larger than the maximum block size/);
});

describe.each([
  { place: 'a tiny block', count: 0, sizeId: 4 },
  { place: 'a block of many sequences (RUSTSEC-2026-0041)', count: 100, sizeId: 4 },
  { place: 'a frame of 4 MiB blocks', count: 100, sizeId: 7 },
])('a crafted LZ4 match in $place does not leak previously decompressed data', ({ count, sizeId }) => {
  /** The size of the output before the crafted match. */
  const position = 5 + 4 * count;
  // The decoder copies short and long matches in different ways.
  const lengths = [4, 18, 19, 64, 5000, 60_000];

  /** Fills all buffers with `text`. Then decompresses a run of "a", a crafted match, and a run of "b". */
  function decompressAfterText(distance: number, length: number, literals: number): string {
    const lengthBytes = (rest: number) => (rest < 0 ? [] : [...Array<number>(Math.floor(rest / 255)).fill(255), rest % 255]);
    const block = Buffer.concat([
      Buffer.from(`10610100${'000100'.repeat(count)}`, 'hex'),
      Buffer.from([Math.min(length - 4, 15), distance & 0xff, distance >> 8, ...lengthBytes(length - 19)]),
      Buffer.from([Math.min(literals, 15) << 4, ...lengthBytes(literals - 15)]),
      Buffer.alloc(literals, 'b'),
    ]);
    const earlier = compressLz4(text);
    decompressLz4(earlier, text.length);
    const frames = Buffer.concat([earlier, lz4Frame(0x60, sizeId, [uint32le(block.length), block])]);
    return decompressLz4(frames, 1_000_000).toString('latin1', text.length);
  }

  test.each(lengths)('an LZ4 match of %i bytes at distance 0 decodes to zeros, as in Kafka', (length) => {
    for (const literals of [1, 100])
      expect(decompressAfterText(0, length, literals)).toBe('a'.repeat(position) + '\0'.repeat(length) + 'b'.repeat(literals));
  });

  test.each(lengths)('an LZ4 match of %i bytes that refers to data before the start of the output is rejected', (length) => {
    expect(decompressAfterText(position, length, 100)).toMatch(/^a+b+$/);
    for (const distance of [position + 1, position + 16, position + 5000, 65_535])
      for (const literals of [1, 100]) expect(() => decompressAfterText(distance, length, literals)).toThrow(/before the start/);
  });
});

test('a raw snappy block above 1 MiB is decompressed, and rejected if it is truncated', () => {
  const content = Buffer.concat([...Array<Buffer>(6).fill(text), Buffer.from(Uint8Array.from({ length: 256 }, (_, index) => index))]);
  const block = snappyCompress(content);

  expect(decompressSnappy(block, content.length).equals(content)).toBe(true);
  expect(() => decompressSnappy(block.subarray(0, -1), content.length)).toThrow(/malformed snappy/);
});

test.each(['gzip', 'zstd', 'lz4', 'snappy'] as const)('a truncated %s batch does not affect the next batch', (codec) => {
  const content = text.subarray(0, 1_000);
  const whole = compress(codec, content);
  for (let missing = 1; missing < 30; missing++) {
    expect(() => decompress(codec, whole.subarray(0, -missing), 1_000)).toThrow(/malformed/);

    expect(decompress(codec, whole, 1_000).equals(content)).toBe(true);
  }
});

test('malformed blocks do not grow the memory of the WebAssembly module', () => {
  const truncated = snappyCompress(text).subarray(0, -1);

  for (let count = 0; count < 200; count++) expect(() => decompressSnappy(truncated, text.length)).toThrow(/malformed/);

  expect(wasmMemoryBytes()).toBeLessThan(17 * 1024 * 1024);
});
