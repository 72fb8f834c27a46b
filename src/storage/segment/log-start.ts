import { NoSpaceError } from '../format/errors.ts';
import type { LogFiles } from './log-files.ts';

export interface LogStartOffsetOptions {
  readonly files: LogFiles;
  readonly offset: bigint;
  /** Writes the log start offsets of the data directory to their checkpoint file, and fsyncs it. */
  readonly save: () => Promise<void>;
  /** Whether a recovery point of the log is on disk. */
  readonly hasRecoveryPoint: () => boolean;
  /** Called after the log start offset was raised. */
  readonly raised: (offset: bigint) => void;
  /** Whether the log is open and not corrupt. */
  readonly isUsable: () => boolean;
}

/**
 * The log start offset of one log. A new log start offset is saved to disk before the segments below it are deleted. Otherwise, after a
 * crash, the log would start at an older offset whose records no longer exist.
 */
export class LogStartOffset {
  readonly #options: LogStartOffsetOptions;
  #offset: bigint;
  /** The log start offset in the checkpoint file. Only segments below it may be deleted. */
  #savedOffset: bigint;

  constructor(options: LogStartOffsetOptions) {
    this.#options = options;
    this.#offset = options.offset;
    this.#savedOffset = options.offset;
  }

  get offset(): bigint {
    return this.#offset;
  }

  /**
   * Deletes all records below an offset. Reads no longer return these records. The deletion is durable when the promise resolves. On a full
   * disk, segments are deleted first, because saving the new log start offset needs disk space.
   * @param options.evenIfFull do not throw if there is still no space to save the new offset
   */
  async raise(offset: bigint, { evenIfFull = false } = {}): Promise<void> {
    const { files, save, raised, isUsable, hasRecoveryPoint } = this.#options;
    if (offset > this.#offset) {
      this.#offset = offset;
      raised(offset);
    }
    try {
      await save();
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      // After a crash, the log may start at the old log start offset again, so the remaining segments must have no gap.
      // Delete the segments from oldest to newest, and fsync the directory after each deletion.
      // Without a recovery point, recovery could conclude that the log was never flushed, and set the remaining segments aside.
      while (isUsable() && hasRecoveryPoint() && files.deleteSegmentsBelow(offset, 1)) await files.syncDirectory();
      try {
        await save();
      } catch (retryError) {
        if (evenIfFull && retryError instanceof NoSpaceError) return;
        throw retryError;
      }
    }
    if (!isUsable()) return;
    if (offset > this.#savedOffset) this.#savedOffset = offset;
    this.deleteSegmentsBelow();
  }

  /** Deletes segments below the log start offset that an earlier call could not delete. */
  deleteSegmentsBelow(): void {
    this.#options.files.deleteSegmentsBelow(this.#savedOffset);
  }

  /** Sets the log start offset after all records were deleted. */
  resetTo(offset: bigint): void {
    this.#offset = offset;
    this.#savedOffset = offset;
  }
}
