import type { MemoryLease, MemoryMeter } from './memory.ts';

/** The implementation of a codec. Only `Decompressor` and `Compressor` use it. */
export interface Format {
  /** @throws MalformedDataError */
  decompress(bytes: Buffer, output: DecoderOutput): Chunks;
  createEncoder(options: EncoderOptions, memory: MemoryLease): Encoder;
}

export interface EncoderOptions {
  /** Applies only to gzip (1 to 9) and zstd (-131072 to 22). */
  readonly level?: number | undefined;
  /** Size of all input, if it is known. */
  readonly inputBytes?: number;
}

export interface Encoder {
  /** Size of each block except the last one, which may be empty. */
  readonly blockBytes: number;
  encode(block: Buffer, isLast: boolean): Buffer[];
}

/** Usual size of a chunk of decompressed data. A decoder needs about a millisecond for it. */
export const chunkBytes = 256 * 1024;

/**
 * Decompressed data. A chunk is valid only until the next one is requested, because decoders reuse their buffer. A decoder also yields a chunk,
 * which may be empty, after each bounded amount of input.
 */
export type Chunks = Generator<Buffer, void, void>;

export const noBytes: Buffer = Buffer.alloc(0);

/**
 * Minimum window size for which a decoder is charged as it produces output. A long decompression therefore counts as a large reservation,
 * which leaves room for short decompressions.
 */
const minWindowBytes = 2 * 1024 * 1024;

/**
 * The buffer of the last finished decoder, kept for reuse. Most batches are decompressed one after the other, so they need no new buffer.
 */
let spareBuffer: Buffer | undefined;

/** The memory of one decoder: the buffer for its chunks, and the earlier output that it keeps to resolve references. */
export class DecoderOutput {
  /** Size limit of all output. `Decompressor` enforces it, so only a decoder that cannot pause needs it. */
  readonly maxBytes: number;
  readonly #memory: MemoryMeter;
  #buffer = noBytes;
  #windowBytes = minWindowBytes;
  #writtenBytes = 0;
  #chargedBytes = 0;
  #reservedBytes = 0;

  constructor(memory: MemoryMeter, maxBytes: number) {
    this.maxBytes = maxBytes;
    this.#memory = memory;
  }

  /** Returns a buffer of at least this size. It starts with the first `keptBytes` of the previous buffer. */
  buffer(size: number, keptBytes = 0): Buffer {
    const previous = this.#buffer;
    if (size <= previous.length && previous !== noBytes) return previous;
    const capacity = Math.ceil(Math.max(size, 1) / chunkBytes) * chunkBytes;
    this.#memory.add(capacity - previous.length);
    if (capacity > chunkBytes) {
      this.#buffer = Buffer.allocUnsafeSlow(capacity);
    } else {
      this.#buffer = spareBuffer ?? Buffer.allocUnsafeSlow(chunkBytes);
      spareBuffer = undefined;
    }
    if (keptBytes > 0) previous.copy(this.#buffer, 0, 0, keptBytes);
    return this.#buffer;
  }

  /** Declares that the decoder keeps this much earlier output. A window uses memory only as it fills, so {@link count} charges it. */
  keepWindow(bytes: number): void {
    this.#windowBytes = Math.max(this.#windowBytes, bytes);
  }

  /** Charges memory that the decoder allocates itself. `bytes` is the new total, and is not added to the amount of an earlier call. */
  reserve(bytes: number): void {
    if (bytes <= this.#reservedBytes) return;
    this.#memory.add(bytes - this.#reservedBytes);
    this.#reservedBytes = bytes;
  }

  count(chunk: Buffer): void {
    this.#writtenBytes += chunk.length;
    const bytes = Math.min(this.#writtenBytes, this.#windowBytes);
    this.#memory.add(bytes - this.#chargedBytes);
    this.#chargedBytes = bytes;
  }

  close(): void {
    if (this.#buffer.length === chunkBytes) spareBuffer = this.#buffer;
    this.#buffer = noBytes;
  }
}
