import { finishSteps, type Steps } from '#util';
import { type Codec, formats } from './codec.ts';
import type { Encoder, EncoderOptions } from './format.ts';
import { MemoryLease } from './memory.ts';

interface CompressorOptions extends EncoderOptions {
  /** Number of output bytes that do not count against the memory budget, because they replace data that is already in memory. Default: 0 */
  readonly freeBytes?: number;
}

const plainEncoder: Encoder = { blockBytes: 64 * 1024, encode: (block) => [Buffer.from(block)] };

/** Compresses data that arrives in pieces, one block per step. The memory for the output is counted in a `MemoryLease`. */
export class Compressor {
  /** Size of the compressed data so far. */
  outputBytes = 0;
  readonly #encoder: Encoder;
  readonly #memory: MemoryLease;
  readonly #output: Buffer[] = [];
  readonly #block: Buffer;
  #blockLength = 0;
  #paidBytes: number;

  constructor(codec: Codec, memory: MemoryLease, options: CompressorOptions = {}) {
    this.#memory = memory;
    this.#paidBytes = options.freeBytes ?? 0;
    this.#encoder = codec === 'none' ? plainEncoder : formats[codec].createEncoder(options, memory);
    this.#block = Buffer.allocUnsafe(Math.min(this.#encoder.blockBytes, options.inputBytes ?? Number.POSITIVE_INFINITY));
  }

  *write(bytes: Uint8Array): Steps<void> {
    const block = this.#block;
    for (let at = 0; at < bytes.length;) {
      if (this.#blockLength === block.length) {
        this.#encodeBlock(false);
        yield;
      }
      const length = Math.min(bytes.length - at, block.length - this.#blockLength);
      block.set(length === bytes.length ? bytes : bytes.subarray(at, at + length), this.#blockLength);
      this.#blockLength += length;
      at += length;
    }
  }

  /** Returns the compressed data. */
  end(): Buffer {
    this.#encodeBlock(true);
    return Buffer.concat(this.#output);
  }

  #encodeBlock(isLast: boolean): void {
    for (const piece of this.#encoder.encode(this.#block.subarray(0, this.#blockLength), isLast)) {
      this.#output.push(piece);
      this.outputBytes += piece.length;
    }
    this.#blockLength = 0;
    // Charge twice the size of the new output, because the pieces are copied when they are joined at the end.
    if (this.outputBytes > this.#paidBytes) this.#memory.add(2 * (this.outputBytes - this.#paidBytes));
    this.#paidBytes = Math.max(this.#paidBytes, this.outputBytes);
  }
}

/** Compresses data in one synchronous call. Meant for data that this process has created itself. */
export function compress(codec: Codec, bytes: Uint8Array, level?: number): Buffer {
  const memory = new MemoryLease(undefined);
  try {
    const compressor = new Compressor(codec, memory, { level, inputBytes: bytes.length });
    finishSteps(compressor.write(bytes));
    return compressor.end();
  } finally {
    memory.end();
  }
}
