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
 * A generator of decompressed chunks. A chunk is valid only until the next chunk is requested, because decoders reuse their buffer. A
 * decoder also yields after it has read a limited amount of input, even if the chunk is empty.
 */
export type Chunks = Generator<Buffer, void, void>;

export const noBytes: Buffer = Buffer.alloc(0);

/**
 * Minimum window size of a decoder, for memory accounting. Output counts against the memory budget only up to the window size. With this
 * minimum, every long decompression counts as a large reservation. Large reservations have their own limit, so short decompressions still
 * have room.
 */
const minWindowBytes = 2 * 1024 * 1024;

/**
 * The buffer of the last finished decoder, kept for reuse. Most batches are decompressed one after the other, so they need no new buffer.
 */
let spareBuffer: Buffer | undefined;

/** The memory of one decoder: the buffer for its chunks, and the earlier output that it keeps to resolve references. */
export class DecoderOutput {
  /**
   * Maximum total size of the output. `Decompressor` enforces this limit between chunks. Only a decoder that produces all its output at
   * once must check the limit itself.
   */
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

  /** Returns a buffer of at least `size` bytes. The first `keptBytes` bytes of the previous buffer are preserved at its start. */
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

  /**
   * Declares the decoder's window size: how many bytes of earlier output it keeps. A window uses memory only as it fills, so {@link count}
   * charges it to the memory budget gradually.
   */
  keepWindow(bytes: number): void {
    this.#windowBytes = Math.max(this.#windowBytes, bytes);
  }

  /** Counts the decoder's own allocations against the memory budget. `bytes` is their total size so far, not an increment. */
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
