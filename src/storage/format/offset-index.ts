import { firstIndexWhere } from './first-index.ts';

const entryBytes = 8;

export interface IndexedPosition {
  /** Last offset of the batch, minus the base offset of the segment. */
  lastOffset: number;
  position: number;
  nextPosition: number | undefined;
}

/**
 * The offset index of a segment (`.index` file). Maps the last offset of a batch to the file position of the batch, with one entry per
 * index.interval.bytes. Kept in memory, and written to disk when the segment is rolled or the log is closed. Each entry has 8 bytes:
 * relative offset and position. The index can be rebuilt from the log.
 */
export class OffsetIndex {
  readonly #maxEntries: number;
  #offsets = new Int32Array(16);
  #positions = new Int32Array(16);
  #length = 0;

  constructor(maxBytes: number) {
    this.#maxEntries = Math.floor(maxBytes / entryBytes);
  }

  get length(): number {
    return this.#length;
  }

  get isFull(): boolean {
    return this.#length >= this.#maxEntries;
  }

  /** File position in the last entry; 0 if the index is empty. */
  get lastPosition(): number {
    return this.#length === 0 ? 0 : this.#positions[this.#length - 1]!;
  }

  append(relativeOffset: number, position: number): void {
    if (this.isFull || (this.#length > 0 && relativeOffset <= this.#offsets[this.#length - 1]!)) return;
    if (this.#length === this.#offsets.length) this.#grow();
    this.#offsets[this.#length] = relativeOffset;
    this.#positions[this.#length++] = position;
  }

  /**
   * Finds the part of the log file that contains an offset. This part starts at the position of the last index entry at or below the
   * offset, and ends at the position of the next entry, if there is one.
   */
  lookup(relativeOffset: number): IndexedPosition {
    const next = firstIndexWhere(this.#length, (index) => this.#offsets[index]! > relativeOffset);
    return {
      lastOffset: next === 0 ? 0 : this.#offsets[next - 1]!,
      position: next === 0 ? 0 : this.#positions[next - 1]!,
      nextPosition: next < this.#length ? this.#positions[next]! : undefined,
    };
  }

  /** The last entry with at most this relative offset and this file position; zeros if there is none. */
  lastWithin(relativeOffset: number, position: number): { lastOffset: number; position: number } {
    const next = firstIndexWhere(this.#length, (index) => this.#offsets[index]! > relativeOffset || this.#positions[index]! > position);
    return next === 0 ? { lastOffset: 0, position: 0 } : { lastOffset: this.#offsets[next - 1]!, position: this.#positions[next - 1]! };
  }

  /** The last entry whose file position is at or below `position`; zeros if there is none. */
  entryAt(position: number): { lastOffset: number; position: number } {
    return this.lastWithin(0x7fffffff, position);
  }

  /** The lowest file position in the index at or above `position`; undefined if there is none. */
  positionAtOrAfter(position: number): number | undefined {
    const next = firstIndexWhere(this.#length, (index) => this.#positions[index]! >= position);
    return next < this.#length ? this.#positions[next] : undefined;
  }

  /** Removes the entries at or after a relative offset, after a truncation. */
  truncateTo(relativeOffset: number): void {
    while (this.#length > 0 && this.#offsets[this.#length - 1]! >= relativeOffset) this.#length--;
  }

  encode(): Buffer {
    const bytes = Buffer.allocUnsafe(this.#length * entryBytes);
    for (let i = 0; i < this.#length; i++) {
      bytes.writeInt32BE(this.#offsets[i]!, i * entryBytes);
      bytes.writeInt32BE(this.#positions[i]!, i * entryBytes + 4);
    }
    return bytes;
  }

  /**
   * Loads the content of an index file. Ignores zeros after the last entry, because Kafka preallocates index files.
   * @returns false if the content cannot belong to a log of this size; the index is then empty
   */
  load(bytes: Buffer, logSize: number): boolean {
    this.#length = 0;
    if (bytes.length % entryBytes !== 0) return false;
    let lastOffset = -1;
    let lastPosition = -1;
    for (let at = 0; at < bytes.length; at += entryBytes) {
      const offset = bytes.readInt32BE(at);
      const position = bytes.readInt32BE(at + 4);
      if (at > 0 && offset === 0 && position === 0) return isZero(bytes, at) || this.#reject();
      if (offset <= lastOffset || position <= lastPosition || position >= logSize) return this.#reject();
      if (this.#length === this.#offsets.length) this.#grow();
      this.#offsets[this.#length] = lastOffset = offset;
      this.#positions[this.#length++] = lastPosition = position;
    }
    return true;
  }

  #reject(): boolean {
    this.#length = 0;
    return false;
  }

  #grow(): void {
    const offsets = new Int32Array(this.#offsets.length * 2);
    const positions = new Int32Array(offsets.length);
    offsets.set(this.#offsets);
    positions.set(this.#positions);
    this.#offsets = offsets;
    this.#positions = positions;
  }
}

/** Whether all bytes from `start` to the end of the buffer are zero. */
export function isZero(bytes: Buffer, start: number): boolean {
  for (let i = start; i < bytes.length; i++) if (bytes[i] !== 0) return false;
  return true;
}
