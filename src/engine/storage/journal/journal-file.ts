import type { Disk, PlatformFile } from '#platform';
import { blockBytes } from './frame.ts';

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
  #file: PlatformFile | undefined;
  /** False for a new file, and after a failed write. */
  #isSynced = false;
  /** Where the next frame starts. */
  position = 0;
  /** Whether recovery ignores the file, so that it can be overwritten. */
  isUnused = true;
  /** The logs that have records in this journal file. Each log maps to the offset after its last record in the file. */
  readonly logs = new Map<JournaledLog, bigint>();

  constructor(disk: Disk, directory: string, name: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.path = `${directory}/${name}`;
  }

  /**
   * Writes a frame at {@link position}, and makes it durable. Advances the position immediately, and resets it after an error. Do not retry
   * after a failed fsync, which throws a different error than a failed write.
   * @throws DiskError if the write has failed. The caller may retry in this case
   */
  async append(frame: Buffer): Promise<void> {
    const { position } = this;
    this.isUnused = false;
    const { size } = (this.#file ??= this.#disk.open(this.path, 'create'));
    const growth = position + frame.length > size ? Math.min(Math.max(size, minGrowthBytes), maxGrowthBytes) : 0;
    this.position += frame.length;
    try {
      await this.#writeDurably(this.#file, growth > 0 ? [frame, zeros.subarray(0, growth)] : [frame], position);
    } catch (error) {
      this.position = position;
      throw error;
    }
  }

  /**
   * Durably erases the header of the first frame, so that recovery ignores the file. This prevents recovery from restoring records that
   * have since been truncated. It also keeps the file from looking corrupt if power fails while a new first frame is written.
   * @throws as {@link append}
   */
  async eraseHeader(): Promise<void> {
    // If the disk was full, the file may not exist yet.
    if (this.#file !== undefined) await this.#writeDurably(this.#file, [zeros.subarray(0, blockBytes)], 0);
  }

  /** Marks the file as ready to be overwritten. Call this when its erased header is on disk. */
  reuse(): void {
    this.logs.clear();
    this.position = 0;
    this.isUnused = true;
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  /** Writes buffers and syncs them to disk. Uses a single system call if the platform supports O_DSYNC. */
  async #writeDurably(file: PlatformFile, buffers: readonly Buffer[], position: number): Promise<void> {
    const wasSynced = this.#isSynced;
    const isWriteThrough = wasSynced && file.canWriteThrough;
    this.#isSynced = false;
    await file.writeInBackground(buffers, position, { isWriteThrough });
    if (file !== this.#file) return;
    try {
      if (!isWriteThrough) await file.sync();
      if (!wasSynced) await this.#disk.syncDirectory(this.#directory);
      this.#isSynced = true;
    } catch (error) {
      // A failed fsync may have lost data, even if its error is ENOSPC.
      throw new Error(`fsync of the journal failed: ${error}`, { cause: error });
    }
  }
}

/** A log whose records are written to the journal. */
export interface JournaledLog {
  readonly topic: string;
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
