import assert from 'node:assert/strict';
import { wasmUtils } from '../wasm.ts';
import { copyBytes, copyWithinOutput, copyWords, maxOverrun, maxWordCopy } from './copy.ts';
import { MalformedDataError } from './failures.ts';
import { type Chunks, type DecoderOutput, type Format, noBytes } from './format.ts';
import { Xxhash32, xxhash32 } from './xxhash32.ts';

const frameMagic = 0x184d2204;
const skippableMagic = 0x184d2a50; // skippable frames use this magic number and the next 15
const uncompressedBit = 0x80000000;

/** Flags in the frame descriptor of an LZ4 frame. */
const independentBlocks = 0x20;
const blockChecksums = 0x10;
const hasContentSize = 0x08;
const contentChecksum = 0x04;
const needsDictionary = 0x01;

/** Frame header that the encoder writes: version 1, independent blocks of up to 64 KiB, no checksums, no content size. */
const frameHeader = buildFrameHeader();
const blockSize = 64 * 1024;
const endMark = Buffer.alloc(4);

/** A match refers to at most this much earlier output. */
const windowBytes = 64 * 1024;

/** The maximum compression ratio of LZ4. It limits the size of the output buffer, even if the frame header declares a larger size. */
const maxCompressionRatio = 255;

export const lz4: Format = {
  /** Accepts one or more frames with independent or linked blocks of any size, and verifies their checksums. Rejects frames that need a dictionary. */
  *decompress(bytes, output) {
    const decoder = new Lz4FrameDecoder(bytes, output);
    for (;;) {
      yield* decoder.readFrame();
      if (decoder.atEnd) return;
      yield noBytes;
    }
  },

  /** Writes one frame, in the same format as Java clients. */
  createEncoder() {
    let header = [frameHeader];
    return {
      blockBytes: blockSize,
      encode(block, isLast) {
        const pieces = [...header, ...(block.length > 0 ? [compressBlock(block)] : []), ...(isLast ? [endMark] : [])];
        header = [];
        return pieces;
      },
    };
  },
};

/** The WebAssembly module creates only complete frames. So this compresses a block to its own frame, and returns only the block in it. */
function compressBlock(block: Buffer): Buffer {
  const frame = wasmUtils().lz4Compress(block);
  const size = frame.readUInt32LE(frameHeader.length) & ~uncompressedBit;
  assert.equal(frame.length, frameHeader.length + 4 + size + endMark.length, 'the LZ4 compressor must create one block per 64 KiB');
  return frame.subarray(frameHeader.length, frame.length - endMark.length);
}

class Lz4FrameDecoder {
  readonly #bytes: Buffer;
  readonly #output: DecoderOutput;
  #at = 0;
  /** Size of the earlier output at the start of the output buffer. A linked block may refer to it. */
  #written = 0;

  constructor(bytes: Buffer, output: DecoderOutput) {
    this.#bytes = bytes;
    this.#output = output;
  }

  get atEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  *readFrame(): Chunks {
    const magic = this.#uint32('the start of a frame');
    if ((magic & 0xfffffff0) >>> 0 === skippableMagic) {
      const size = this.#uint32('the size of a skippable frame');
      this.#take(size, 'a skippable frame');
      return;
    }
    if (magic !== frameMagic)
      throw new MalformedDataError('lz4', `an LZ4 frame starts with the unknown magic number 0x${magic.toString(16)}`);
    const { flags, maxBlockSize, contentSize } = this.#readDescriptor();
    const checksum = flags & contentChecksum ? new Xxhash32() : undefined;
    let size = 0;
    this.#written = 0;
    for (;;) {
      const word = this.#uint32('the size of a block');
      if (word === 0) break;
      const block = this.#readBlock(word, flags, maxBlockSize);
      checksum?.update(block);
      size += block.length;
      yield block;
    }
    if (checksum !== undefined && checksum.digest() !== this.#uint32('the content checksum'))
      throw new MalformedDataError('lz4', 'the content checksum of an LZ4 frame does not match');
    if (contentSize !== undefined && contentSize !== BigInt(size))
      throw new MalformedDataError('lz4', `an LZ4 frame declares a content size of ${contentSize} bytes, but contains ${size}`);
  }

  #readDescriptor(): { flags: number; maxBlockSize: number; contentSize: bigint | undefined } {
    const start = this.#at;
    const flags = this.#bytes[this.#take(2, 'a frame header')]!;
    const block = this.#bytes[start + 1]!;
    if (flags >>> 6 !== 1 || flags & 2 || block & 0x8f) throw new MalformedDataError('lz4', 'the LZ4 frame header has an unknown version');
    if (flags & needsDictionary) throw new MalformedDataError('lz4', 'LZ4 frames with a dictionary are not supported');
    const sizeId = block >>> 4;
    if (sizeId < 4) throw new MalformedDataError('lz4', `the LZ4 frame header has the unknown block size id ${sizeId}`);
    const contentSize = flags & hasContentSize ? this.#bytes.readBigUInt64LE(this.#take(8, 'the content size')) : undefined;
    const checksum = this.#bytes[this.#take(1, 'a frame header')]!;
    if (checksum !== headerChecksum(this.#bytes, start, this.#at - 1))
      throw new MalformedDataError('lz4', 'the header checksum of an LZ4 frame does not match');
    return { flags, maxBlockSize: 1 << (8 + 2 * sizeId), contentSize };
  }

  #readBlock(word: number, flags: number, maxBlockSize: number): Buffer {
    const size = word & ~uncompressedBit;
    if (size > maxBlockSize) throw new MalformedDataError('lz4', `an LZ4 block has ${size} bytes, the maximum is ${maxBlockSize}`);
    const from = this.#take(size, 'a block');
    if (flags & blockChecksums && xxhash32(this.#bytes, from, from + size) !== this.#uint32('a block checksum'))
      throw new MalformedDataError('lz4', 'the checksum of an LZ4 block does not match');
    if (flags & independentBlocks) this.#written = 0;
    // Moving the window after each block would make tiny blocks slow.
    if (this.#written > 2 * windowBytes) {
      this.#output.buffer(0).copyWithin(0, this.#written - windowBytes, this.#written);
      this.#written = windowBytes;
    }
    const start = this.#written;
    const limit = start + Math.min(maxBlockSize, size * maxCompressionRatio);
    const output = this.#output.buffer(limit, start);
    const end =
      word >= uncompressedBit
        ? start + this.#bytes.copy(output, start, from, from + size)
        : decompressBlock(this.#bytes, from, from + size, output, start, limit);
    if (end === undefined) throw new MalformedDataError('lz4', 'a decompressed LZ4 block is larger than the maximum block size');
    this.#written = end;
    return output.subarray(start, end);
  }

  #uint32(description: string): number {
    return this.#bytes.readUInt32LE(this.#take(4, description));
  }

  /** Skips `size` bytes, and returns the position of the first skipped byte. */
  #take(size: number, description: string): number {
    const start = this.#at;
    if (size > this.#bytes.length - start) throw new MalformedDataError('lz4', `${description} is truncated`);
    this.#at = start + size;
    return start;
  }
}

/**
 * Decompresses one LZ4 block to `output` at `written`. Returns the end position in `output`; undefined if it would exceed `limit`.
 * Matches may refer to all earlier bytes of `output`.
 */
function decompressBlock(
  bytes: Uint8Array,
  from: number,
  to: number,
  output: Uint8Array,
  written: number,
  limit: number,
): number | undefined {
  const source = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const target = new DataView(output.buffer, output.byteOffset, output.byteLength);
  const lastSource = bytes.length - maxWordCopy - maxOverrun;
  const lastTarget = output.length - maxWordCopy - maxOverrun;
  let at = from;
  for (;;) {
    if (at >= to) throw new MalformedDataError('lz4', 'an LZ4 block is truncated');
    const token = bytes[at++]!;
    let literals = token >>> 4;
    if (literals === 15) {
      let byte: number;
      do {
        if (at >= to) throw new MalformedDataError('lz4', 'an LZ4 block is truncated');
        literals += byte = bytes[at++]!;
      } while (byte === 255);
    }
    if (literals > to - at) throw new MalformedDataError('lz4', 'the literals in an LZ4 block are longer than the block');
    if (literals > limit - written) return undefined;
    if (literals <= maxWordCopy && at <= lastSource && written <= lastTarget) copyWords(source, at, target, written, literals);
    else copyBytes(bytes, at, output, written, literals);
    at += literals;
    written += literals;
    if (at === to) return written; // the last sequence of a block has only literals

    if (to - at < 2) throw new MalformedDataError('lz4', 'an LZ4 block is truncated');
    const distance = bytes[at]! | (bytes[at + 1]! << 8);
    at += 2;
    if (distance === 0 || distance > written)
      throw new MalformedDataError('lz4', 'a match in an LZ4 block refers to data before the start of the frame or block');
    let length = (token & 15) + 4;
    if (length === 19) {
      let byte: number;
      do {
        if (at >= to) throw new MalformedDataError('lz4', 'an LZ4 block is truncated');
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
