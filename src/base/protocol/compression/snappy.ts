import { wasmCompress, wasmDecompressSnappy } from '../wasm.ts';
import { MalformedDataError } from './failures.ts';
import { type Chunks, chunkBytes, type DecoderOutput, type Format, noBytes } from './format.ts';

/**
 * Magic number at the start of snappy-java's stream format ("xerial"). Java clients can read only this format, so the encoder writes
 * it. librdkafka and other clients send a single raw block instead. The decoder accepts both formats.
 */
const streamMagic = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]);
const streamHeader = Buffer.concat([streamMagic, Buffer.from([0, 0, 0, 1, 0, 0, 0, 1])]);

/** Number of input bytes per block, as in snappy-java. */
const blockSize = 32 * 1024;

/**
 * The maximum compression ratio of snappy (3 compressed bytes can produce 64 bytes). Blocks that declare a higher ratio are rejected before
 * memory is allocated.
 */
const maxCompressionRatio = 22;

/**
 * Maximum size of a block that is passed to the snappy library. The library cannot pause within a block. Larger blocks come only from
 * clients that send raw blocks above their default batch size.
 */
const maxLibraryBytes = 1024 * 1024;

export const snappy: Format = {
  decompress: (bytes, output) =>
    hasStreamHeader(bytes, 0) ? decompressStream(bytes, output) : decompressBlock(bytes, 0, bytes.length, output),

  createEncoder() {
    let header = [streamHeader];
    return {
      blockBytes: blockSize,
      encode(block) {
        const pieces = [...header, ...(block.length > 0 ? compressBlock(block) : [])];
        header = [];
        return pieces;
      },
    };
  },
};

/** Compresses one block of a snappy stream. Returns the block's length field and its compressed content. */
function compressBlock(block: Buffer): Buffer[] {
  const compressed = wasmCompress('snappy', block);
  const length = Buffer.allocUnsafe(4);
  length.writeInt32BE(compressed.length);
  return [length, compressed];
}

function hasStreamHeader(bytes: Uint8Array, at: number): boolean {
  return bytes.length - at >= streamHeader.length && streamMagic.every((byte, index) => bytes[at + index] === byte);
}

function* decompressStream(bytes: Buffer, output: DecoderOutput): Chunks {
  let at = streamHeader.length;
  while (at < bytes.length) {
    if (hasStreamHeader(bytes, at)) {
      at += streamHeader.length; // another stream starts here, because streams may be concatenated
      yield noBytes;
      continue;
    }
    if (bytes.length - at < 4) throw new MalformedDataError('snappy', 'the length field of a snappy block is truncated');
    const length = bytes.readInt32BE(at);
    at += 4;
    if (length < 0 || length > bytes.length - at)
      throw new MalformedDataError('snappy', `a snappy block has ${length} bytes, but only ${bytes.length - at} bytes are left`);
    yield* decompressBlock(bytes, at, at + length, output);
    at += length;
  }
}

/**
 * Decompresses a raw snappy block. A back-reference may point to any earlier byte of the block, so the whole decompressed block must stay
 * in memory.
 */
function* decompressBlock(bytes: Buffer, from: number, to: number, output: DecoderOutput): Chunks {
  let at = from;
  let size = 0;
  for (let shift = 0; ; shift += 7) {
    if (at >= to || shift > 28) throw new MalformedDataError('snappy', 'the content length of a snappy block is invalid');
    const byte = bytes[at++]!;
    size += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) break;
  }
  if (size > (to - at) * maxCompressionRatio)
    throw new MalformedDataError('snappy', `a snappy block of ${to - at} bytes cannot decompress to ${size} bytes`);
  const buffer = output.buffer(size);
  const suitsLibrary = size > 0 && Math.max(size, to - from) <= maxLibraryBytes;
  if (suitsLibrary && wasmDecompressSnappy(bytes.subarray(from, to), buffer) === size) {
    yield buffer.subarray(0, size);
    return;
  }
  const progress = { at, written: 0 };
  do {
    const start = progress.written;
    decompressElements(bytes, to, buffer, size, progress);
    yield buffer.subarray(start, progress.written);
  } while (progress.at < to);
  if (progress.written !== size)
    throw new MalformedDataError('snappy', `a snappy block has the content length ${size}, but contains ${progress.written} bytes`);
}

/**
 * Decompresses the next chunk of a block that the library did not decode. A block consists of literals, and of copies of earlier output.
 * The low two bits of an element's first byte give its type.
 */
function decompressElements(
  bytes: Uint8Array,
  to: number,
  output: Uint8Array,
  size: number,
  progress: { at: number; written: number },
): void {
  let { at, written } = progress;
  const chunkEnd = written + chunkBytes;
  while (at < to && written < chunkEnd) {
    const tag = bytes[at++]!;
    let length: number;
    if ((tag & 3) === 0) {
      length = tag >>> 2;
      if (length >= 60) {
        const width = length - 59;
        if (width > to - at) throw new MalformedDataError('snappy', 'a literal in a snappy block is truncated');
        length = 0;
        for (let index = 0; index < width; index++) length += bytes[at + index]! * 2 ** (8 * index);
        at += width;
      }
      length += 1;
      if (length > to - at || length > size - written)
        throw new MalformedDataError('snappy', 'a literal in a snappy block exceeds the content length of the block');
      if (length > 60) output.set(bytes.subarray(at, at + length), written);
      else for (let index = 0; index < length; index++) output[written + index] = bytes[at + index]!;
      at += length;
    } else {
      const width = (tag & 3) === 3 ? 4 : tag & 3;
      if (width > to - at) throw new MalformedDataError('snappy', 'a copy in a snappy block is truncated');
      let distance: number;
      if (width === 1) {
        length = ((tag >>> 2) & 7) + 4;
        distance = ((tag >>> 5) << 8) | bytes[at]!;
      } else {
        length = (tag >>> 2) + 1;
        distance = bytes[at]! | (bytes[at + 1]! << 8);
        if (width === 4) distance += bytes[at + 2]! * 0x10000 + bytes[at + 3]! * 0x1000000;
      }
      at += width;
      if (distance === 0 || distance > written)
        throw new MalformedDataError('snappy', 'a copy in a snappy block refers to data before the start of the block');
      if (length > size - written)
        throw new MalformedDataError('snappy', 'a copy in a snappy block exceeds the content length of the block');
      for (let index = written; index < written + length; index++) output[index] = output[index - distance]!;
    }
    written += length;
  }
  progress.at = at;
  progress.written = written;
}
