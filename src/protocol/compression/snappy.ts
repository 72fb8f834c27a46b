import type { Steps } from '#platform/steps.ts';
import { wasmUtils } from '../wasm.ts';
import { copyBytes, copyWithinOutput, copyWords, maxOverrun, maxWordCopy } from './copy.ts';
import { createMalformedError, createTooLargeError } from './failures.ts';

/**
 * Magic number at the start of snappy-java's stream format ("xerial"). Java clients can read only this format, so `compressSnappy` writes
 * it. librdkafka and other clients send a single raw block instead. `decompressSnappy` accepts both formats.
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

/** Compresses data to the stream format of snappy-java. Yields after each block, so that the caller can pause. */
export function* compressSnappy(bytes: Uint8Array): Steps<Buffer> {
  const chunks: Buffer[] = [streamHeader];
  for (let from = 0; from < bytes.length; from += blockSize) {
    const block = wasmUtils().snappyCompress(bytes.subarray(from, from + blockSize) as Buffer);
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(block.length);
    chunks.push(length, block);
    yield;
  }
  return Buffer.concat(chunks);
}

/**
 * Decompresses the stream format of snappy-java or a raw block. Throws the same errors as `decompress`. Yields after each block of a stream,
 * so that the caller can pause.
 */
export function* decompressSnappy(bytes: Uint8Array, maxBytes: number): Steps<Buffer> {
  return hasStreamHeader(bytes, 0) ? yield* decompressStream(bytes, maxBytes) : decompressBlock(bytes, 0, bytes.length, maxBytes);
}

function hasStreamHeader(bytes: Uint8Array, at: number): boolean {
  return bytes.length - at >= streamHeader.length && streamMagic.every((byte, index) => bytes[at + index] === byte);
}

function* decompressStream(bytes: Uint8Array, maxBytes: number): Steps<Buffer> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const blocks: Buffer[] = [];
  let remaining = maxBytes;
  let at = streamHeader.length;
  while (at < bytes.length) {
    if (hasStreamHeader(bytes, at)) {
      at += streamHeader.length; // another stream starts here, because streams may be concatenated
      continue;
    }
    if (bytes.length - at < 4) throw createMalformedError('snappy', 'the length field of a snappy block is truncated');
    const length = view.getInt32(at);
    at += 4;
    if (length < 0 || length > bytes.length - at)
      throw createMalformedError('snappy', `a snappy block has ${length} bytes, but only ${bytes.length - at} bytes are left`);
    const block = decompressBlock(bytes, at, at + length, remaining, maxBytes);
    remaining -= block.length;
    at += length;
    blocks.push(block);
    yield;
  }
  return blocks.length === 1 ? blocks[0]! : Buffer.concat(blocks);
}

/**
 * Decompresses a raw snappy block.
 * @param maxBytes size limit for this block
 * @param totalLimit size limit for all blocks together, for the error message
 */
function decompressBlock(bytes: Uint8Array, from: number, to: number, maxBytes: number, totalLimit = maxBytes): Buffer {
  let at = from;
  let size = 0;
  for (let shift = 0; ; shift += 7) {
    if (at >= to || shift > 28) throw createMalformedError('snappy', 'the content length of a snappy block is invalid');
    const byte = bytes[at++]!;
    size += (byte & 0x7f) * 2 ** shift;
    if (byte < 0x80) break;
  }
  if (size > maxBytes) throw createTooLargeError('snappy', totalLimit);
  if (size > (to - at) * maxCompressionRatio)
    throw createMalformedError('snappy', `a snappy block of ${to - at} bytes cannot decompress to ${size} bytes`);
  const output = Buffer.allocUnsafe(size);
  decompressElements(bytes, at, to, output);
  return output;
}

/**
 * Decompresses the content of a raw snappy block: a sequence of literals and of copies of earlier output. The low two bits of the first
 * byte of each literal or copy are its type.
 */
function decompressElements(bytes: Uint8Array, from: number, to: number, output: Uint8Array): void {
  const size = output.length;
  const source = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const target = new DataView(output.buffer, output.byteOffset, output.byteLength);
  const lastSource = bytes.length - maxWordCopy - maxOverrun;
  const lastTarget = output.length - maxWordCopy - maxOverrun;
  let at = from;
  let written = 0;
  while (at < to) {
    const tag = bytes[at++]!;
    let length: number;
    if ((tag & 3) === 0) {
      length = tag >>> 2;
      if (length >= 60) {
        const width = length - 59;
        if (width > to - at) throw createMalformedError('snappy', 'a literal in a snappy block is truncated');
        length = 0;
        for (let index = 0; index < width; index++) length += bytes[at + index]! * 2 ** (8 * index);
        at += width;
      }
      length += 1;
      if (length > to - at || length > size - written)
        throw createMalformedError('snappy', 'a literal in a snappy block exceeds the content length of the block');
      if (length <= maxWordCopy && at <= lastSource && written <= lastTarget) copyWords(source, at, target, written, length);
      else copyBytes(bytes, at, output, written, length);
      at += length;
    } else {
      const width = (tag & 3) === 3 ? 4 : tag & 3;
      if (width > to - at) throw createMalformedError('snappy', 'a copy in a snappy block is truncated');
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
        throw createMalformedError('snappy', 'a copy in a snappy block refers to data before the start of the block');
      if (length > size - written) throw createMalformedError('snappy', 'a copy in a snappy block exceeds the content length of the block');
      if (length <= maxWordCopy && distance >= 4 && written <= lastTarget) copyWords(target, written - distance, target, written, length);
      else copyWithinOutput(output, written, distance, length);
    }
    written += length;
  }
  if (written !== size)
    throw createMalformedError('snappy', `a snappy block has the content length ${size}, but contains ${written} bytes`);
}
