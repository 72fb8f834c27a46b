import assert from 'node:assert/strict';
import type { Steps } from '#platform/steps.ts';
import { wasmUtils } from '../wasm.ts';
import { copyBytes, copyWithinOutput, copyWords, maxOverrun, maxWordCopy } from './copy.ts';
import { createMalformedError, createTooLargeError } from './failures.ts';
import { xxhash32 } from './xxhash32.ts';

const frameMagic = 0x184d2204;
const skippableMagic = 0x184d2a50; // skippable frames use this magic number and the next 15
const uncompressedBit = 0x80000000;

/** Flags in the frame descriptor of an LZ4 frame. */
const independentBlocks = 0x20;
const blockChecksums = 0x10;
const hasContentSize = 0x08;
const contentChecksum = 0x04;
const needsDictionary = 0x01;

/** Frame header that `compressLz4` writes: version 1, independent blocks of up to 64 KiB, no checksums, no content size. */
const frameHeader = buildFrameHeader();
const blockSize = 64 * 1024;
const endMark = Buffer.alloc(4);

/**
 * Output buffer for the first block of a frame, shared by all frames. Most batches are smaller than a block, so a new buffer for each would
 * waste memory.
 */
let firstBlock: Buffer | undefined;

/** The maximum compression ratio of LZ4. It limits the size of the output buffer, even if the frame header declares a larger size. */
const maxCompressionRatio = 255;

/** Compresses data to one LZ4 frame, in the same format as Java clients. Yields after each block, so that the caller can pause. */
export function* compressLz4(bytes: Uint8Array): Steps<Buffer> {
  const chunks: Buffer[] = [frameHeader];
  for (let from = 0; from < bytes.length; from += blockSize) {
    // The WebAssembly module creates only complete frames. So compress each 64 KiB to its own frame, and copy only the block in it.
    const frame = wasmUtils().lz4Compress(bytes.subarray(from, from + blockSize) as Buffer);
    const size = frame.readUInt32LE(frameHeader.length) & ~uncompressedBit;
    assert.equal(frame.length, frameHeader.length + 4 + size + endMark.length, 'the LZ4 compressor must create one block per 64 KiB');
    chunks.push(frame.subarray(frameHeader.length, frame.length - endMark.length));
    yield;
  }
  chunks.push(endMark);
  return Buffer.concat(chunks);
}

/**
 * Decompresses one or more LZ4 frames with independent or linked blocks of any size, and verifies their checksums. Rejects frames that
 * need a dictionary. Throws the same errors as `decompress`. Yields after each block, so that the caller can pause.
 */
export function* decompressLz4(bytes: Uint8Array, maxBytes: number): Steps<Buffer> {
  const reader = new Lz4FrameDecoder(bytes, maxBytes);
  do yield* reader.readFrame();
  while (!reader.atEnd);
  return reader.output;
}

class Lz4FrameDecoder {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #maxBytes: number;
  #at = 0;
  #output: Buffer = Buffer.alloc(0);
  #written = 0;

  constructor(bytes: Uint8Array, maxBytes: number) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#maxBytes = maxBytes;
  }

  get atEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  get output(): Buffer {
    return this.#output.subarray(0, this.#written);
  }

  *readFrame(): Steps<void> {
    const magic = this.#uint32('the start of a frame');
    if ((magic & 0xfffffff0) >>> 0 === skippableMagic) {
      const size = this.#uint32('the size of a skippable frame');
      this.#take(size, 'a skippable frame');
      return;
    }
    if (magic !== frameMagic)
      throw createMalformedError('lz4', `an LZ4 frame starts with the unknown magic number 0x${magic.toString(16)}`);
    const { flags, maxBlockSize, contentSize } = this.#readDescriptor();
    const frameStart = this.#written;
    for (;;) {
      const word = this.#uint32('the size of a block');
      if (word === 0) break;
      this.#readBlock(word, flags, maxBlockSize, frameStart);
      yield;
    }
    if (flags & contentChecksum) {
      const expected = this.#uint32('the content checksum');
      if (xxhash32(this.#output, frameStart, this.#written) !== expected)
        throw createMalformedError('lz4', 'the content checksum of an LZ4 frame does not match');
    }
    if (contentSize !== undefined && contentSize !== BigInt(this.#written - frameStart)) {
      throw createMalformedError(
        'lz4',
        `an LZ4 frame declares a content size of ${contentSize} bytes, but contains ${this.#written - frameStart}`,
      );
    }
  }

  #readDescriptor(): { flags: number; maxBlockSize: number; contentSize: bigint | undefined } {
    const start = this.#at;
    const flags = this.#bytes[this.#take(2, 'a frame header')]!;
    const block = this.#bytes[start + 1]!;
    if (flags >>> 6 !== 1 || flags & 2 || block & 0x8f) throw createMalformedError('lz4', 'the LZ4 frame header has an unknown version');
    if (flags & needsDictionary) throw createMalformedError('lz4', 'LZ4 frames with a dictionary are not supported');
    const sizeId = block >>> 4;
    if (sizeId < 4) throw createMalformedError('lz4', `the LZ4 frame header has the unknown block size id ${sizeId}`);
    let contentSize: bigint | undefined;
    if (flags & hasContentSize) {
      contentSize = this.#view.getBigUint64(this.#take(8, 'the content size'), true);
      if (contentSize > BigInt(this.#maxBytes - this.#written)) throw createTooLargeError('lz4', this.#maxBytes);
    }
    const checksum = this.#bytes[this.#take(1, 'a frame header')]!;
    if (checksum !== headerChecksum(this.#bytes, start, this.#at - 1))
      throw createMalformedError('lz4', 'the header checksum of an LZ4 frame does not match');
    return { flags, maxBlockSize: 1 << (8 + 2 * sizeId), contentSize };
  }

  #readBlock(word: number, flags: number, maxBlockSize: number, frameStart: number): void {
    const size = word & ~uncompressedBit;
    if (size > maxBlockSize) throw createMalformedError('lz4', `an LZ4 block has ${size} bytes, the maximum is ${maxBlockSize}`);
    const from = this.#take(size, 'a block');
    const room = Math.min(maxBlockSize, this.#maxBytes - this.#written);
    if (word >= uncompressedBit) {
      if (size > room) throw createTooLargeError('lz4', this.#maxBytes);
      this.#reserve(size);
      copyBytes(this.#bytes, from, this.#output, this.#written, size);
      this.#written += size;
    } else {
      const isFirst = this.#written === 0 && maxBlockSize === blockSize;
      if (isFirst) this.#output = firstBlock ??= Buffer.allocUnsafeSlow(blockSize);
      else this.#reserve(Math.min(room, size * maxCompressionRatio));
      const windowStart = flags & independentBlocks ? this.#written : frameStart;
      const written = decompressBlock(this.#bytes, from, from + size, this.#output, this.#written, this.#written + room, windowStart);
      if (isFirst && written !== undefined) this.#output = copyOf(this.#output, written);
      if (written === undefined) {
        if (room < maxBlockSize) throw createTooLargeError('lz4', this.#maxBytes);
        throw createMalformedError('lz4', 'a decompressed LZ4 block is larger than the maximum block size');
      }
      this.#written = written;
    }
    if (flags & blockChecksums) {
      const expected = this.#uint32('a block checksum');
      if (xxhash32(this.#bytes, from, from + size) !== expected)
        throw createMalformedError('lz4', 'the checksum of an LZ4 block does not match');
    }
  }

  /** Enlarges the output buffer if fewer than `more` bytes are free. */
  #reserve(more: number): void {
    const required = this.#written + more;
    if (required <= this.#output.length) return;
    const grown = Buffer.allocUnsafe(Math.min(this.#maxBytes, Math.max(required, 2 * this.#output.length)));
    this.#output.copy(grown, 0, 0, this.#written);
    this.#output = grown;
  }

  #uint32(description: string): number {
    return this.#view.getUint32(this.#take(4, description), true);
  }

  /** Skips `size` bytes, and returns the position of the first skipped byte. */
  #take(size: number, description: string): number {
    const start = this.#at;
    if (size > this.#bytes.length - start) throw createMalformedError('lz4', `${description} is truncated`);
    this.#at = start + size;
    return start;
  }
}

/** Copies the first bytes. `Buffer.from` would first fill the copy with zeros. */
function copyOf(bytes: Buffer, length: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(length);
  bytes.copy(copy, 0, 0, length);
  return copy;
}

/**
 * Decompresses one LZ4 block to `output` at `written`. Returns the end position in `output`; undefined if it would exceed `limit`.
 * @param windowStart first position in `output` to which a match may refer
 */
function decompressBlock(
  bytes: Uint8Array,
  from: number,
  to: number,
  output: Uint8Array,
  written: number,
  limit: number,
  windowStart: number,
): number | undefined {
  const source = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const target = new DataView(output.buffer, output.byteOffset, output.byteLength);
  const lastSource = bytes.length - maxWordCopy - maxOverrun;
  const lastTarget = output.length - maxWordCopy - maxOverrun;
  let at = from;
  for (;;) {
    if (at >= to) throw createMalformedError('lz4', 'an LZ4 block is truncated');
    const token = bytes[at++]!;
    let literals = token >>> 4;
    if (literals === 15) {
      let byte: number;
      do {
        if (at >= to) throw createMalformedError('lz4', 'an LZ4 block is truncated');
        literals += byte = bytes[at++]!;
      } while (byte === 255);
    }
    if (literals > to - at) throw createMalformedError('lz4', 'the literals in an LZ4 block are longer than the block');
    if (literals > limit - written) return undefined;
    if (literals <= maxWordCopy && at <= lastSource && written <= lastTarget) copyWords(source, at, target, written, literals);
    else copyBytes(bytes, at, output, written, literals);
    at += literals;
    written += literals;
    if (at === to) return written; // the last sequence of a block has only literals

    if (to - at < 2) throw createMalformedError('lz4', 'an LZ4 block is truncated');
    const distance = bytes[at]! | (bytes[at + 1]! << 8);
    at += 2;
    if (distance === 0 || distance > written - windowStart)
      throw createMalformedError('lz4', 'a match in an LZ4 block refers to data before the start of the frame or block');
    let length = (token & 15) + 4;
    if (length === 19) {
      let byte: number;
      do {
        if (at >= to) throw createMalformedError('lz4', 'an LZ4 block is truncated');
        length += byte = bytes[at++]!;
      } while (byte === 255);
    }
    if (length > limit - written) return undefined;
    if (length <= maxWordCopy && distance >= 4 && written <= lastTarget) copyWords(target, written - distance, target, written, length);
    else copyWithinOutput(output, written, distance, length);
    written += length;
  }
}

function headerChecksum(bytes: Uint8Array, from: number, to: number): number {
  return (xxhash32(bytes, from, to) >>> 8) & 0xff;
}

function buildFrameHeader(): Buffer {
  const header = Buffer.alloc(7);
  header.writeUInt32LE(frameMagic);
  header[4] = 0x40 | independentBlocks;
  header[5] = 0x40; // 64 KiB
  header[6] = headerChecksum(header, 4, 6);
  return header;
}
