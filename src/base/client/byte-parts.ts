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

  get size(): number {
    return this.#size;
  }

  push(part: Buffer): void {
    this.#size += part.length;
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
    this.#size = 0;
    return bytes;
  }
}
