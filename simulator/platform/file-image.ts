import type { ByteRange } from '#platform/embedded/sparse-bytes.ts';
import type { SeededRandom } from '#platform/seeded-random.ts';
import { FileContent } from './file-content.ts';

/** Sector size in bytes. Disks usually write a sector atomically. */
const sectorSize = 512;

const pageSize = 4096;
/** Read-ahead size: the number of bytes that the operating system reads from the disk in addition to the requested bytes. */
const readAheadBytes = 128 * 1024;

/** A write or truncation that has not been synced yet. */
interface UnsyncedChange {
  readonly sequence: number;
  readonly kind: 'write' | 'truncate';
  readonly position: number;
  readonly end: number;
  readonly sizeBefore: number;
  readonly sizeAfter: number;
  /** The bytes that the write has overwritten, or that the truncation has removed. */
  readonly before: readonly ByteRange[];
}

/** Decides for each unsynced change whether it survives a simulated power failure. */
export interface CrashPlan {
  /** Returns what happens to a change. 'torn' keeps only its first bytes, 'sectors' a random subset of its sectors. */
  outcomeOf(sequence: number): 'kept' | 'lost' | 'torn' | 'sectors';
  readonly random: SeededRandom;
}

/**
 * A simulated file: its current content, and an undo log of the unsynced changes. A crash uses the undo log to restore the durable
 * content. An append overwrites nothing, so its undo log entry is small.
 */
export class FileImage {
  readonly kind = 'file';
  content = new FileContent();
  modifiedMs: number;
  /** Number of directory entries that refer to the file. The file uses disk space until this number is 0. */
  links = 0;
  #unsynced: UnsyncedChange[] = [];
  /** Pages that are only on the disk, because the page cache has evicted them. */
  readonly #evictedPages = new Set<number>();
  /**
   * The file as it will be after a crash, if a sync has failed; otherwise undefined. This copy lacks the changes that the failed sync has
   * lost; see {@link loseChanges}. It gets all later changes and syncs.
   */
  #withoutLost: FileImage | undefined;

  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs;
  }

  /** Whether the file has changes that a crash could lose. */
  get hasUnsyncedChanges(): boolean {
    return this.#unsynced.length > 0 || this.#withoutLost !== undefined;
  }

  get oldestUnsynced(): number | undefined {
    return this.#withoutLost ? this.#withoutLost.oldestUnsynced : this.#unsynced[0]?.sequence;
  }

  /** Number of bytes at the start of the file that are durable and unchanged since the last sync. */
  get syncedBytes(): number {
    if (this.#withoutLost) return Math.min(this.#withoutLost.syncedBytes, this.content.commonPrefix(this.#withoutLost.content));
    return this.#unsynced.reduce((least, change) => Math.min(least, change.position), this.content.size);
  }

  /** @param sequence sequence number of this change; undefined if the disk does not simulate crashes */
  write(bytes: Uint8Array, position: number, sequence: number | undefined): void {
    this.#withoutLost?.write(bytes, position, sequence);
    const end = position + bytes.length;
    if (sequence !== undefined && !this.#withoutLost)
      this.#addToUndoLog(sequence, 'write', position, end, Math.max(this.content.size, end));
    this.content.write(bytes, position);
  }

  resize(size: number, sequence: number | undefined): void {
    this.#withoutLost?.resize(size, sequence);
    if (sequence !== undefined && !this.#withoutLost)
      this.#addToUndoLog(sequence, 'truncate', size, Math.max(size, this.content.size), size);
    this.content.resize(size);
  }

  /** Makes all changes up to the sequence number `sequence` durable. */
  makeDurable(sequence: number): void {
    this.#withoutLost?.makeDurable(sequence);
    const first = this.#unsynced.findIndex((change) => change.sequence > sequence);
    this.#unsynced = first < 0 ? [] : this.#unsynced.slice(first);
  }

  /**
   * Simulates a failed fsync ("fsyncgate"). The changes up to `sequence` stay in the page cache, but never reach the disk. Later syncs
   * succeed without writing them, because Linux marks pages as clean after a write error. Rewritten bytes can be synced again. Unlike a
   * real disk, the simulation then saves only those bytes, not their whole pages.
   */
  loseChanges(sequence: number): void {
    this.#withoutLost ??= this.#copy();
    this.#withoutLost.#forgetChanges(sequence);
    this.#unsynced = [];
  }

  /** Simulates a power failure: reverts all unsynced changes, and then reapplies those that `plan` lets survive. */
  crash(plan: CrashPlan): void {
    if (this.#withoutLost) {
      this.#withoutLost.crash(plan);
      this.content = this.#withoutLost.content;
      this.#withoutLost = undefined;
      return;
    }
    for (const { change, after } of this.#revertChanges()) this.#redo(change, after, plan);
  }

  isInPageCache(position: number, length: number): boolean {
    for (const page of this.#evictedPages) if ((page + 1) * pageSize > position && page * pageSize < position + length) return false;
    return position + length <= this.content.size;
  }

  /** Reads bytes, and loads them into the page cache, together with the read-ahead bytes after them. */
  read(position: number, length: number): Buffer {
    const end = position + length + readAheadBytes;
    for (const page of this.#evictedPages) if ((page + 1) * pageSize > position && page * pageSize < end) this.#evictedPages.delete(page);
    return this.content.read(position, length);
  }

  /** Evicts all pages that have no unsynced changes from the page cache. */
  evictPages(): void {
    for (let page = 0; (page + 1) * pageSize <= this.syncedBytes; page++) this.#evictedPages.add(page);
  }

  /**
   * Flips a bit on the disk, and evicts the affected page from the page cache. Without the eviction, no process could notice the flipped
   * bit.
   */
  flipBit(position: number, bit: number): void {
    this.#evictedPages.add(Math.floor(position / pageSize));
    this.content.flipBit(position, bit);
    if (this.#withoutLost && position < this.#withoutLost.content.size) this.#withoutLost.flipBit(position, bit);
  }

  #copy(): FileImage {
    const copy = new FileImage(this.modifiedMs);
    copy.content.resize(this.content.size);
    for (const { bytes, position } of this.content.extract(0, this.content.size)) copy.content.write(bytes, position);
    copy.#unsynced = this.#unsynced;
    return copy;
  }

  /** Reverts the changes up to a sequence number, as if they had never been made. */
  #forgetChanges(sequence: number): void {
    for (const { change, after } of this.#revertChanges()) {
      if (change.sequence <= sequence) continue;
      if (change.kind === 'truncate') this.resize(change.sizeAfter, change.sequence);
      else for (const { bytes, position } of after) this.write(bytes, position, change.sequence);
    }
  }

  /** Reverts all unsynced changes. Returns them in their original order, with the bytes that they had written. */
  #revertChanges(): { change: UnsyncedChange; after: ByteRange[] }[] {
    const reverted = this.#unsynced.toReversed().map((change) => {
      const after = change.kind === 'write' ? this.content.extract(change.position, change.end) : [];
      this.#undo(change);
      return { change, after };
    });
    this.#unsynced = [];
    return reverted.reverse();
  }

  #addToUndoLog(sequence: number, kind: 'write' | 'truncate', position: number, end: number, sizeAfter: number): void {
    const sizeBefore = this.content.size;
    const before = position < sizeBefore ? this.content.extract(position, Math.min(end, sizeBefore)) : [];
    this.#unsynced.push({ sequence, kind, position, end, sizeBefore, sizeAfter, before });
  }

  #undo(change: UnsyncedChange): void {
    this.content.clear(change.position, change.end);
    this.content.resize(change.sizeBefore);
    for (const piece of change.before) this.content.write(piece.bytes, piece.position);
  }

  #redo(change: UnsyncedChange, after: readonly ByteRange[], plan: CrashPlan): void {
    const fate = plan.outcomeOf(change.sequence);
    if (fate === 'lost') return;
    if (change.kind === 'truncate') {
      this.content.resize(change.sizeAfter);
    } else if (fate === 'kept') {
      for (const piece of after) this.content.write(piece.bytes, piece.position);
    } else if (fate === 'torn') {
      const end = change.position + plan.random.below(change.end - change.position + 1);
      for (const { bytes, position } of after) {
        if (position < end) this.content.write(bytes.subarray(0, end - position), position);
      }
    } else {
      this.#redoSectors(change, after, plan.random);
    }
  }

  /**
   * Keeps, loses or tears each sector of a change independently. The file may get its new size without the data. The missing data reads as
   * zeros.
   */
  #redoSectors(change: UnsyncedChange, after: readonly ByteRange[], random: SeededRandom): void {
    for (const { bytes, position } of after) {
      for (let at = 0; at < bytes.length;) {
        const next = Math.min(bytes.length, at + sectorSize - ((position + at) % sectorSize));
        const chance = random.below(8);
        const kept = chance < 4 ? next - at : chance === 4 ? random.below(next - at) : 0;
        if (kept > 0) this.content.write(bytes.subarray(at, at + kept), position + at);
        at = next;
      }
    }
    if (random.chance(0.5)) this.content.resize(Math.max(this.content.size, change.sizeAfter));
  }
}
