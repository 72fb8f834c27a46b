import assert from 'node:assert/strict';
import { wasmCompress } from '../wasm.ts';
import { MalformedDataError } from './failures.ts';
import { type Chunks, type DecoderOutput, type Format, noBytes } from './format.ts';
import { Lz4BlockDecoder } from './lz4-block.ts';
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
/** Frame header that the encoder writes: version 1, independent blocks of up to 64 KiB, no checksums, no content size. */
const frameHeader = buildFrameHeader();
const endMark = Buffer.alloc(4);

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
  readonly #blocks: Lz4BlockDecoder;
  #at = 0;

  constructor(bytes: Buffer, output: DecoderOutput) {
    this.#bytes = bytes;
    this.#blocks = new Lz4BlockDecoder(bytes, output);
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
    this.#blocks.resetWindow();
    for (;;) {
      const word = this.#uint32('the size of a block');
      if (word === 0) break;
      for (const chunk of this.#readBlock(word, flags, maxBlockSize)) {
        checksum?.update(chunk);
        size += chunk.length;
        yield chunk;
      }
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

  #readBlock(word: number, flags: number, maxBlockSize: number): Iterable<Buffer> {
    const size = word & ~uncompressedBit;
    if (size > maxBlockSize) throw new MalformedDataError('lz4', `an LZ4 block has ${size} bytes, the maximum is ${maxBlockSize}`);
    const from = this.#take(size, 'a block');
    if (flags & blockChecksums && xxhash32(this.#bytes, from, from + size) !== this.#uint32('a block checksum'))
      throw new MalformedDataError('lz4', 'the checksum of an LZ4 block does not match');
    if (flags & independentBlocks) this.#blocks.resetWindow();
    return word >= uncompressedBit ? [this.#blocks.copy(from, from + size)] : this.#blocks.decode(from, from + size, maxBlockSize);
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

function headerChecksum(bytes: Uint8Array, from: number, to: number): number {
  return (xxhash32(bytes, from, to) >>> 8) & 0xff;
}

function buildFrameHeader(): Buffer {
  const header = Buffer.alloc(7);
  header.writeUInt32LE(frameMagic);
  header[4] = 0x40 | independentBlocks;
  header[5] = 4 << 4; // the block size id of 64 KiB
  header[6] = headerChecksum(header, 4, 6);
  return header;
}
