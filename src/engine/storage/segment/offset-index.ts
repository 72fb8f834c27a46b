import type { EntryCondition, IndexFile } from './index-file.ts';

export const offsetIndexEntryBytes = 8;
const positionAt = 4;
const newEntry = Buffer.alloc(offsetIndexEntryBytes);

/** An entry of an offset index, or zeros for the start of the log file. */
export interface IndexedPosition {
  /** Last offset of the batch, minus the base offset of the segment. */
  readonly lastOffset: number;
  readonly position: number;
  /** The file position stored in the next index entry; undefined if this is the last entry. */
  readonly nextPosition: number | undefined;
}

/**
 * The offset index of a segment (`.index` file). Maps the last offset of a batch to its file position, with one entry per
 * index.interval.bytes. Each entry has 8 bytes: relative offset and position.
 */
export class OffsetIndex {
  readonly file: IndexFile;
  readonly #maxEntries: number;

  constructor(file: IndexFile, maxBytes: number) {
    this.file = file;
    this.#maxEntries = Math.floor(maxBytes / offsetIndexEntryBytes);
  }

  get length(): number {
    return this.file.length;
  }

  get isFull(): boolean {
    return this.length >= this.#maxEntries;
  }

  /** File position in the last entry; 0 if the index is empty. */
  get lastPosition(): number {
    return this.file.lastEntry?.readInt32BE(positionAt) ?? 0;
  }

  append(relativeOffset: number, position: number): void {
    if (this.isFull || relativeOffset <= (this.file.lastEntry?.readInt32BE(0) ?? -1)) return;
    newEntry.writeInt32BE(relativeOffset, 0);
    newEntry.writeInt32BE(position, positionAt);
    this.file.append(newEntry);
  }

  /** Finds the last entry whose relative offset and file position do not exceed the given values. */
  lookup(relativeOffset: number, position = Number.POSITIVE_INFINITY): IndexedPosition {
    const { entry, next } = this.file.findLast(isWithin(relativeOffset, position));
    return {
      lastOffset: entry?.readInt32BE(0) ?? 0,
      position: entry?.readInt32BE(positionAt) ?? 0,
      nextPosition: next?.readInt32BE(positionAt),
    };
  }

  /** Like {@link lookup}, but does not block the event loop if the entry must be read from the disk. */
  async lookupInBackground(relativeOffset: number): Promise<IndexedPosition> {
    await this.file.prefetch(isWithin(relativeOffset, Number.POSITIVE_INFINITY));
    return this.lookup(relativeOffset);
  }

  /** Finds the last entry at or before a file position. */
  entryAt(position: number): IndexedPosition {
    return this.lookup(Number.POSITIVE_INFINITY, position);
  }

  /** Removes the entries at or after a relative offset, after a truncation. */
  truncateTo(relativeOffset: number): void {
    this.file.truncate(isWithin(relativeOffset - 1, Number.POSITIVE_INFINITY));
  }
}

function isWithin(relativeOffset: number, position: number): EntryCondition {
  return (bytes, at) => bytes.readInt32BE(at) <= relativeOffset && bytes.readInt32BE(at + positionAt) <= position;
}
