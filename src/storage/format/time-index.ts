import { firstIndexWhere } from './first-index.ts';
import { isZero } from './offset-index.ts';

const entryBytes = 12;

/**
 * The time index of a segment (`.timeindex` file). An entry contains the maximum timestamp of the segment so far, and the last offset of
 * the batch with this timestamp. Kept in memory, and written to disk when the segment is rolled or the log is closed. Each entry has 12
 * bytes: timestamp and relative offset.
 */
export class TimeIndex {
  readonly #maxEntries: number;
  #timestamps = new BigInt64Array(16);
  #offsets = new Int32Array(16);
  #length = 0;

  constructor(maxBytes: number) {
    this.#maxEntries = Math.floor(maxBytes / entryBytes);
  }

  get length(): number {
    return this.#length;
  }

  /** Whether only one more entry fits. The last entry is reserved for the maximum timestamp, which is added when the segment is rolled. */
  get isFull(): boolean {
    return this.#length >= this.#maxEntries - 1;
  }

  get last(): { timestamp: bigint; relativeOffset: number } | undefined {
    if (this.#length === 0) return undefined;
    return { timestamp: this.#timestamps[this.#length - 1]!, relativeOffset: this.#offsets[this.#length - 1]! };
  }

  /**
   * Adds an entry if its timestamp is above that of the last entry.
   * @param closing whether the segment is being closed, so that the reserved entry may be used
   */
  append(timestamp: bigint, relativeOffset: number, closing = false): void {
    if (closing ? this.#length >= this.#maxEntries : this.isFull) return;
    const last = this.#length - 1;
    if (timestamp < 0n || (last >= 0 && (timestamp <= this.#timestamps[last]! || relativeOffset < this.#offsets[last]!))) return;
    if (this.#length === this.#offsets.length) this.#grow();
    this.#timestamps[this.#length] = timestamp;
    this.#offsets[this.#length++] = relativeOffset;
  }

  /** Returns a relative offset below which all records are older than `timestamp`; 0 if the index has no such entry. */
  lookup(timestamp: bigint): number {
    const next = firstIndexWhere(this.#length, (index) => this.#timestamps[index]! >= timestamp);
    return next === 0 ? 0 : this.#offsets[next - 1]! + 1;
  }

  /** Removes the entries at or after a relative offset, after a truncation. */
  truncateTo(relativeOffset: number): void {
    while (this.#length > 0 && this.#offsets[this.#length - 1]! >= relativeOffset) this.#length--;
  }

  encode(): Buffer {
    const bytes = Buffer.allocUnsafe(this.#length * entryBytes);
    for (let i = 0; i < this.#length; i++) {
      bytes.writeBigInt64BE(this.#timestamps[i]!, i * entryBytes);
      bytes.writeInt32BE(this.#offsets[i]!, i * entryBytes + 8);
    }
    return bytes;
  }

  /** Loads the content of a `.timeindex` file. @returns false if it is invalid; the index is then empty */
  load(bytes: Buffer): boolean {
    this.#length = 0;
    if (bytes.length % entryBytes !== 0) return false;
    let lastTimestamp = -1n;
    let lastOffset = -1;
    for (let at = 0; at < bytes.length; at += entryBytes) {
      const timestamp = bytes.readBigInt64BE(at);
      const offset = bytes.readInt32BE(at + 8);
      if (at > 0 && timestamp === 0n && offset === 0) return isZero(bytes, at) || this.reject();
      if (timestamp <= lastTimestamp || offset < 0 || offset < lastOffset) return this.reject();
      if (this.#length === this.#offsets.length) this.#grow();
      this.#timestamps[this.#length] = lastTimestamp = timestamp;
      this.#offsets[this.#length++] = lastOffset = offset;
    }
    return true;
  }

  reject(): boolean {
    this.#length = 0;
    return false;
  }

  #grow(): void {
    const timestamps = new BigInt64Array(this.#timestamps.length * 2);
    const offsets = new Int32Array(timestamps.length);
    timestamps.set(this.#timestamps);
    offsets.set(this.#offsets);
    this.#timestamps = timestamps;
    this.#offsets = offsets;
  }
}
