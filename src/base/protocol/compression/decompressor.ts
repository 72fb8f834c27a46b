import type { Steps } from '#util';
import { type Codec, formats } from './codec.ts';
import { createTooLargeError } from './failures.ts';
import { type Chunks, chunkBytes, DecoderOutput, noBytes } from './format.ts';
import type { MemoryLease, MemoryMeter } from './memory.ts';

/**
 * Decompresses data from any Kafka client, chunk by chunk. The caller reads from the buffer `bytes`, and advances the position `at`. To
 * skip data, the caller moves `at` beyond the end of `bytes`. Skipped data needs no memory.
 */
export class Decompressor implements MemoryMeter {
  /** The part of the data that is in memory. Its content is valid until the next {@link fill}. */
  bytes: Buffer;
  /** Position in `bytes` of the next byte to read. */
  at: number;
  /** Number of decompressed bytes that came before the start of `bytes`, and are no longer in memory. */
  droppedBytes = 0;
  /** Number of bytes that were decompressed so far. */
  outputBytes = 0;
  /** Whether the rest of the data is in memory. */
  isComplete: boolean;
  readonly #codec: Codec;
  readonly #maxBytes: number;
  readonly #memory: MemoryLease;
  readonly #output: DecoderOutput | undefined;
  readonly #chunks: Chunks | undefined;
  /** Holds data that spans several chunks. */
  #joined = noBytes;
  #usedBytes = 0;

  /**
   * @param maxBytes maximum size of the decompressed data. The limit bounds the CPU time, and does not apply to the codec 'none'
   * @param from position in `input` at which the data starts
   */
  constructor(codec: Codec, input: Buffer, memory: MemoryLease, maxBytes: number, from = 0) {
    this.#codec = codec;
    this.#maxBytes = maxBytes;
    this.#memory = memory;
    this.bytes = codec === 'none' ? input : noBytes;
    this.at = codec === 'none' ? from : 0;
    this.isComplete = codec === 'none';
    if (codec === 'none') return;
    this.#output = new DecoderOutput(this, maxBytes);
    this.#chunks = formats[codec].decompress(input.subarray(from), this.#output);
    memory.opened.add(this);
  }

  /** Number of unread bytes in memory. Negative if the caller has skipped beyond the end of `bytes`. */
  get available(): number {
    return this.bytes.length - this.at;
  }

  /**
   * Decompresses until `count` bytes are available, or until the data ends. Drops the bytes before `at`.
   * @throws MalformedDataError; KafkaError MESSAGE_TOO_LARGE above the size limit
   */
  *fill(count: number): Steps<void> {
    while (!this.isComplete && this.available < count) {
      this.#keepUnreadBytes(count);
      const { done, value: chunk } = this.#chunks!.next();
      if (done) {
        this.isComplete = true;
        return;
      }
      this.outputBytes += chunk.length;
      if (this.outputBytes > this.#maxBytes) throw createTooLargeError(this.#codec, this.#maxBytes);
      this.#output!.count(chunk);
      if (this.bytes.length === 0) this.bytes = chunk;
      else this.#join(chunk, this.bytes.length, count);
      yield;
    }
  }

  /** Decompresses and returns all remaining data. The returned buffer is valid until {@link close} is called. */
  *readAll(): Steps<Buffer> {
    yield* this.fill(this.#maxBytes + 1);
    return this.bytes.subarray(this.at);
  }

  /**
   * Returns the next `count` unread bytes in a buffer that stays valid after later reads. For large data, the caller gets the internal
   * buffer itself, because a copy would double the memory use.
   */
  keep(count: number): Buffer {
    const bytes = this.bytes.subarray(this.at, this.at + count);
    if (this.#output === undefined) return bytes;
    if (bytes.buffer !== this.#joined.buffer || count < this.#joined.length * 0.75) return Buffer.from(bytes);
    this.#usedBytes -= this.#joined.length;
    this.#memory.free(this.#joined.length);
    this.#joined = noBytes;
    return bytes;
  }

  /** Counts `bytes` against the memory budget until {@link close} is called. */
  add(bytes: number): void {
    this.#usedBytes += bytes;
    this.#memory.add(bytes);
  }

  /** Frees the memory of this decompressor now, without waiting for the end of its `MemoryLease`. */
  close(): void {
    if (this.#output === undefined || !this.#memory.opened.delete(this)) return;
    this.#chunks?.return();
    this.#output.close();
    this.bytes = this.#joined = noBytes;
    this.#memory.free(this.#usedBytes);
  }

  /** Moves the unread bytes out of the decoder's buffer, which the next chunk overwrites. */
  #keepUnreadBytes(count: number): void {
    const { bytes } = this;
    const dropped = Math.min(this.at, bytes.length);
    this.droppedBytes += dropped;
    this.at -= dropped;
    if (dropped === bytes.length) this.bytes = noBytes;
    else if (dropped > 0 || bytes.buffer !== this.#joined.buffer) this.#join(bytes.subarray(dropped), 0, count);
  }

  /**
   * Appends a chunk after the first `keptBytes` bytes of the buffer `#joined`. The buffer grows only as data arrives, because the lengths
   * in the input cannot be trusted.
   */
  #join(chunk: Buffer, keptBytes: number, count: number): void {
    const size = keptBytes + chunk.length;
    const previous = this.#joined;
    if (size > previous.length) {
      const capacity = Math.max(size, Math.min(8 * size, count + chunkBytes));
      this.add(capacity - previous.length);
      this.#joined = Buffer.allocUnsafeSlow(capacity);
      previous.copy(this.#joined, 0, 0, keptBytes);
    }
    chunk.copy(this.#joined, keptBytes);
    this.bytes = this.#joined.subarray(0, size);
  }
}
