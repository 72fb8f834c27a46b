import assert from 'node:assert/strict';
import { wasmCompress, wasmDecompress } from '../wasm.ts';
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

const blockSize = 64 * 1024;
/** LZ4 frame headers for the maximum block sizes 64 KiB, 256 KiB, 1 MiB and 4 MiB. */
const frameHeaders = [4, 5, 6, 7].map(buildFrameHeader);
/** Frame header that the encoder writes: version 1, independent blocks of up to 64 KiB, no checksums, no content size. */
const frameHeader = frameHeaderFor(blockSize);
const endMark = Buffer.alloc(4);

/** Size of the LZ4 window: a match can refer back at most this many bytes in the output. */
const windowBytes = 64 * 1024;

/**
 * Minimum size of a block that is passed to the LZ4 library. Each library call clears 64 KiB of memory, which would make a batch of tiny
 * blocks slow.
 */
const minLibraryBytes = 256;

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

/**
 * Compresses one LZ4 block. The WebAssembly module can create only complete frames. So this function creates a frame with a single block,
 * and then extracts that block.
 */
function compressBlock(block: Buffer): Buffer {
  const frame = wasmCompress('lz4', block);
  const size = frame.readUInt32LE(frameHeader.length) & ~uncompressedBit;
  assert.equal(frame.length, frameHeader.length + 4 + size + endMark.length, 'the LZ4 compressor must create one block per 64 KiB');
  return frame.subarray(frameHeader.length, frame.length - endMark.length);
}

class Lz4FrameDecoder {
  readonly #bytes: Buffer;
  readonly #output: DecoderOutput;
  #at = 0;
  /** Number of bytes of earlier output that are kept at the start of the output buffer. A linked block may refer to these bytes. */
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
    // Move the window to the start of the buffer only occasionally. Moving it after each block would make tiny blocks slow.
    if (this.#written > 2 * windowBytes) {
      this.#output.buffer(0).copyWithin(0, this.#written - windowBytes, this.#written);
      this.#written = windowBytes;
    }
    const start = this.#written;
    if (word >= uncompressedBit) this.#written += this.#bytes.copy(this.#output.buffer(start + size, start), start, from, from + size);
    else this.#written += this.#decompressBlock(from, from + size, maxBlockSize);
    return this.#output.buffer(0).subarray(start, this.#written);
  }

  /** Decompresses a block and appends it to the output. Returns the decompressed size of the block. */
  #decompressBlock(from: number, to: number, maxBlockSize: number): number {
    const [bytes, start] = [this.#bytes, this.#written];
    const block = bytes.subarray(from, to);
    // Check each block first, because the library accepts some invalid distances (RUSTSEC-2026-0041).
    const { size, hasZeroDistance } = readSequences(block, start, maxBlockSize);
    const output = this.#output.buffer(start + size, start);
    const suitsLibrary = start === 0 && block.length >= minLibraryBytes && !hasZeroDistance;
    // Wrap the block in a frame, because the library accepts only frames. Declare the smallest block size that fits, because the library
    // clears a buffer of the declared size.
    const header = frameHeaderFor(Math.max(block.length, size));
    const written = suitsLibrary ? wasmDecompress('lz4', [header, bytes.subarray(from - 4, to), endMark], output) : undefined;
    return written ?? readSequences(block, start, size, output).size;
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
 * Validates an LZ4 block, and measures its decompressed size. If `output` is given, also decodes the block into it. This decoder handles
 * tiny blocks, linked blocks, and blocks that the library did not decode. A match at distance 0 yields zeros, as in Kafka.
 * @param start size of the earlier output, to which matches may refer
 */
function readSequences(
  block: Uint8Array,
  start: number,
  maxBytes: number,
  output?: Uint8Array,
): { size: number; hasZeroDistance: boolean } {
  const to = block.length;
  let hasZeroDistance = false;
  for (let at = 0, written = start; at < to; ) {
    const token = block[at++]!;
    let literals = token >>> 4;
    for (let continues = literals === 15; continues && at < to; continues = block[at++] === 255) literals += block[at]!;
    if (literals > to - at) break;
    if (written + literals > start + maxBytes) throw createBlockSizeError();
    if (output !== undefined) for (let index = 0; index < literals; index++) output[written + index] = block[at + index]!;
    at += literals;
    written += literals;
    if (at === to) return { size: written - start, hasZeroDistance }; // the last sequence of a block has only literals
    if (to - at < 2) break;
    const distance = block[at++]! | (block[at++]! << 8);
    if (distance > written)
      throw new MalformedDataError('lz4', 'a match in an LZ4 block refers to data before the start of the frame or block');
    if (distance === 0) hasZeroDistance = true;
    let end = written + (token & 15) + 4;
    for (let continues = (token & 15) === 15; continues && at < to; continues = block[at++] === 255) end += block[at]!;
    if (end > start + maxBytes) throw createBlockSizeError();
    if (output !== undefined)
      for (let index = written; index < end; index++) output[index] = distance === 0 ? 0 : output[index - distance]!;
    written = end;
  }
  throw new MalformedDataError('lz4', 'an LZ4 block is truncated');
}

function createBlockSizeError(): MalformedDataError {
  return new MalformedDataError('lz4', 'a decompressed LZ4 block is larger than the maximum block size');
}

function headerChecksum(bytes: Uint8Array, from: number, to: number): number {
  return (xxhash32(bytes, from, to) >>> 8) & 0xff;
}

function frameHeaderFor(blockBytes: number): Buffer {
  return frameHeaders.find((_, index) => blockBytes <= blockSize << (2 * index))!;
}

function buildFrameHeader(sizeId: number): Buffer {
  const header = Buffer.alloc(7);
  header.writeUInt32LE(frameMagic);
  header[4] = 0x40 | independentBlocks;
  header[5] = sizeId << 4;
  header[6] = headerChecksum(header, 4, 6);
  return header;
}
