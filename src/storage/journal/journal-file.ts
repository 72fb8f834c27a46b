import assert from 'node:assert/strict';
import type { Disk, DiskFile } from '#platform';
import { blockBytes } from './frame.ts';

/** Number of fsyncs of a journal file that can run at the same time. */
export const maxParallelSyncs = 3;

/** Smallest step by which a journal file grows, and so its smallest size on disk. */
export const minGrowthBytes = 64 * 1024;
const maxGrowthBytes = 1024 * 1024;
const zeros = Buffer.alloc(maxGrowthBytes);

/**
 * One of the two files of the journal. When the journal switches back to a file, it overwrites the file from the start. The file grows in
 * large steps, so that most fsyncs write no file system metadata.
 */
export class JournalFile {
  readonly path: string;
  readonly #disk: Disk;
  readonly #directory: string;
  /**
   * One descriptor for each parallel fsync; the first one is also used for writes. Linux reports a failed write to each descriptor once. If two
   * fsyncs used the same descriptor, one of them could succeed although its data was lost.
   */
  readonly #files: DiskFile[] = [];
  /** The files that no fsync is using. */
  readonly #idle: DiskFile[] = [];
  #isNameSynced = false;
  /** Where the next frame starts. */
  position = 0;
  /** Whether recovery ignores the file, so that it can be overwritten. */
  isUnused = true;
  /** Logs with records in this file, with the offset after these records. */
  readonly logs = new Map<JournaledLog, bigint>();

  constructor(disk: Disk, directory: string, name: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.path = `${directory}/${name}`;
  }

  /** Writes a frame at {@link position}, and advances it. @throws DiskError */
  write(frame: Buffer): void {
    this.isUnused = false;
    while (this.#files.length < maxParallelSyncs) {
      const file = this.#disk.open(this.path, this.#files.length === 0 ? 'create' : 'write');
      this.#files.push(file);
      this.#idle.push(file);
    }
    const file = this.#files[0]!;
    const missing = this.position + frame.length - file.size;
    const growth = missing > 0 ? Math.min(Math.max(file.size, minGrowthBytes), maxGrowthBytes) : 0;
    file.write(growth > 0 ? [frame, zeros.subarray(0, growth)] : [frame], this.position);
    this.position += frame.length;
  }

  /**
   * Overwrites the header of the first frame, so that recovery ignores the file after the next {@link sync}. Otherwise, the file could
   * restore records that are truncated later, and would look corrupt if a power failure interrupts its first new frame.
   */
  eraseHeader(): void {
    this.#files[0]?.write([zeros.subarray(0, blockBytes)], 0);
  }

  /** Call this when the erased header is on disk. */
  reuse(): void {
    this.logs.clear();
    this.position = 0;
    this.isUnused = true;
  }

  /** Fsyncs everything that was written before this call. At most {@link maxParallelSyncs} calls can run at the same time. */
  async sync(): Promise<void> {
    // If the disk was full, the file may not exist yet.
    if (this.#files.length === 0) return;
    const file = this.#idle.pop();
    assert(file, `more than ${maxParallelSyncs} fsyncs of ${this.path} at the same time`);
    try {
      await file.sync();
    } finally {
      this.#idle.push(file);
    }
    if (this.#isNameSynced) return;
    await this.#disk.syncDirectory(this.#directory);
    this.#isNameSynced = true;
  }

  close(): void {
    for (const file of this.#files) file.close();
    this.#files.length = 0;
    this.#idle.length = 0;
  }
}

/** A log whose records are written to the journal. */
export interface JournaledLog {
  readonly topicId: string;
  readonly partition: number;
  /** All records below this offset are on disk in the log's own files. */
  readonly syncedOffset: bigint;
  /** Called when the journal contains all records below `offset` that were added to it. */
  journaled(offset: bigint): void;
  /** Called if the last records of the log could not be written to the journal, because the disk is full. */
  notJournaled(): void;
  /** Fsyncs the log's own files. */
  syncFiles(): Promise<void>;
}
