import { NoSpaceError } from '../format/errors.ts';
import type { LogFiles } from '../segment/log-files.ts';
import type { SyncWork } from './flusher.ts';

export interface SyncProgressOptions {
  readonly files: LogFiles;
  /** Whether each flush also saves the recovery point. True for the metadata log. */
  readonly strict: boolean;
  /** All records below this offset were already on disk when the log was opened. */
  readonly syncedOffset: bigint;
  readonly logEndOffset: () => bigint;
  readonly saveRecoveryPoints: () => Promise<void>;
}

/** Tracks up to which offset one log is on disk, and where recovery must start after a crash. */
export class SyncProgress {
  readonly #options: SyncProgressOptions;
  #syncedOffset: bigint;
  /** Log end offset when the current flush started. A truncation lowers it. */
  #syncingOffset = 0n;
  /** Recovery point that the current flush saves, if `strict` is true. */
  #markedOffset = 0n;

  constructor(options: SyncProgressOptions) {
    this.#options = options;
    this.#syncedOffset = options.syncedOffset;
  }

  /** All records below this offset are on disk. Each successful flush raises it. */
  get syncedOffset(): bigint {
    return this.#syncedOffset;
  }

  /** After a crash, recovery checks all batches from this offset on. */
  get recoveryPoint(): bigint {
    const { strict, files } = this.#options;
    const offset = this.#markedOffset > this.#syncedOffset ? this.#markedOffset : this.#syncedOffset;
    // Recovery does not read segments below the recovery point, so their index files must be on disk too.
    const first = strict ? undefined : files.firstUnsyncedOffset;
    return first !== undefined && first < offset ? first : offset;
  }

  /** Whether the whole log is on disk, so that a flush has nothing to do. */
  get isFullyFlushed(): boolean {
    return this.#syncedOffset >= this.#options.logEndOffset() && this.#options.files.hasNoPendingChanges;
  }

  /** Starts a flush, and returns the disk operations that it must do. */
  begin(): SyncWork {
    this.#syncingOffset = this.#options.logEndOffset();
    const { prepare, files, done } = this.#options.files.beginSync();
    return {
      prepare,
      files,
      mark: this.#options.strict ? () => this.#mark() : undefined,
      done: (succeeded) => {
        done(succeeded);
        if (succeeded && this.#syncingOffset > this.#syncedOffset) this.#syncedOffset = this.#syncingOffset;
      },
    };
  }

  /** Lowers all offsets after a truncation, because the records that are appended next are not on disk yet. */
  truncatedTo(logEndOffset: bigint): void {
    if (this.#syncedOffset > logEndOffset) this.#syncedOffset = logEndOffset;
    if (this.#syncingOffset > logEndOffset) this.#syncingOffset = logEndOffset;
    if (this.#markedOffset > logEndOffset) this.#markedOffset = logEndOffset;
  }

  async #mark(): Promise<void> {
    this.#markedOffset = this.#syncingOffset;
    try {
      await this.#options.saveRecoveryPoints();
    } catch (error) {
      // Ignore a full disk. The records are on disk, and only the new recovery point was not saved.
      // Recovery can start at the old recovery point.
      if (!(error instanceof NoSpaceError)) throw error;
    }
  }
}
