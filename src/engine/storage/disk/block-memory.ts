import { freeMemory } from '#platform';

/**
 * The memory of one block of the TailCache. It is freed explicitly as soon as the block is evicted and its records are in the log file. The
 * garbage collector is too slow for this: it would let hundreds of megabytes of evicted blocks accumulate.
 * Code that uses freed memory by mistake sees an empty buffer, and never other records.
 */
export class BlockMemory {
  readonly buffer: Buffer<ArrayBuffer>;
  /** Reference count: one for the cache, and one for each pending write to the log file. */
  #users = 1;
  #isShared = false;

  constructor(bytes: number) {
    this.buffer = Buffer.allocUnsafeSlow(bytes);
  }

  /** Keeps the memory until the matching call of {@link release}. */
  retain(): void {
    this.#users++;
  }

  release(): void {
    if (--this.#users === 0 && !this.#isShared) freeMemory(this.buffer);
  }

  /**
   * Marks this memory as shared with a reader. Only the garbage collector frees shared memory, because readers do not report when they are
   * done.
   */
  share(): void {
    this.#isShared = true;
  }
}
