/** When this many separate parts have arrived, they are joined into one buffer. */
const maxSeparateParts = 256;

/**
 * Collects bytes that arrive in parts. If there are many parts, joins them early, because even a short Buffer needs more than 200 bytes of
 * memory. Otherwise, a body of 4 MiB that arrives in parts of one byte would need more than 1 GiB.
 */
export class ByteParts {
  #joined: Buffer[] = [];
  #latest: Buffer[] = [];
  #size = 0;
  #expectedSize: number;
  /** A buffer of the expected size. Undefined if the first part already has that size. */
  #whole: Buffer | undefined;

  /**
   * @param expectedSize the total size, if it is known and the caller has reserved memory for it. Each part is then copied into place when
   * it arrives, so that {@link take} does not block the event loop with one long copy
   */
  constructor(expectedSize = 0) {
    this.#expectedSize = expectedSize;
  }

  get size(): number {
    return this.#size;
  }

  push(part: Buffer): void {
    const offset = this.#size;
    this.#size += part.length;
    if (offset === 0 && part.length < this.#expectedSize) this.#whole ??= Buffer.allocUnsafe(this.#expectedSize);
    if (this.#whole !== undefined && this.#size <= this.#whole.length) {
      part.copy(this.#whole, offset);
      this.#latest = [this.#whole.subarray(0, this.#size)];
      return;
    }
    this.#latest.push(part);
    if (this.#latest.length < maxSeparateParts) return;
    this.#joined.push(Buffer.concat(this.#latest));
    this.#latest = [];
  }

  /** Returns all collected bytes, and empties the collection. */
  take(): Buffer {
    const parts = this.#joined.length === 0 ? this.#latest : [...this.#joined, ...this.#latest];
    const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts, this.#size);
    this.#joined = [];
    this.#latest = [];
    this.#whole = undefined;
    this.#size = this.#expectedSize = 0;
    return bytes;
  }
}
