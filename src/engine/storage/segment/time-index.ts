import type { EntryCondition, IndexFile } from './index-file.ts';

export const timeIndexEntryBytes = 12;
const offsetAt = 8;
const newEntry = Buffer.alloc(timeIndexEntryBytes);

/**
 * The time index of a segment (`.timeindex` file). An entry contains the maximum timestamp of the segment so far, and the last offset of
 * the batch with this timestamp. Each entry has 12 bytes: timestamp and relative offset.
 */
export class TimeIndex {
  readonly file: IndexFile;
  readonly #maxEntries: number;

  constructor(file: IndexFile, maxBytes: number) {
    this.file = file;
    this.#maxEntries = Math.floor(maxBytes / timeIndexEntryBytes);
  }

  get length(): number {
    return this.file.length;
  }

  /** Whether only one more entry fits. The last entry is reserved for the maximum timestamp, which is added when the segment is rolled. */
  get isFull(): boolean {
    return this.length >= this.#maxEntries - 1;
  }

  get last(): { timestamp: bigint; relativeOffset: number } | undefined {
    const { lastEntry } = this.file;
    return lastEntry && { timestamp: lastEntry.readBigInt64BE(0), relativeOffset: lastEntry.readInt32BE(offsetAt) };
  }

  /**
   * Adds an entry if its timestamp is above that of the last entry.
   * @param closing whether the segment is being closed, so that the reserved entry may be used
   */
  append(timestamp: bigint, relativeOffset: number, closing = false): void {
    if (timestamp < 0n || (closing ? this.length >= this.#maxEntries : this.isFull)) return;
    const { lastEntry } = this.file;
    if (lastEntry && (relativeOffset < lastEntry.readInt32BE(offsetAt) || timestamp <= lastEntry.readBigInt64BE(0))) return;
    newEntry.writeBigInt64BE(timestamp, 0);
    newEntry.writeInt32BE(relativeOffset, offsetAt);
    this.file.append(newEntry);
  }

  /** Returns a relative offset below which all records are older than `timestamp`; 0 if the index has no such entry. */
  async lookup(timestamp: bigint): Promise<number> {
    const isOlder: EntryCondition = (bytes, at) => bytes.readBigInt64BE(at) < timestamp;
    await this.file.prefetch(isOlder);
    return (this.file.findLast(isOlder).entry?.readInt32BE(offsetAt) ?? -1) + 1;
  }

  /** Removes the entries at or after a relative offset, after a truncation. */
  truncateTo(relativeOffset: number): void {
    this.file.truncate((bytes, at) => bytes.readInt32BE(at + offsetAt) < relativeOffset);
  }
}
