import type { Clock, Timer } from '#platform';

/** A file with this many appended bytes in memory is written without delay. Larger writes would save almost no CPU time. */
const chunkBytes = 1024 * 1024;
/**
 * Maximum time before appended bytes are written, and before a failed write is retried. With hundreds of partitions, a shorter time would
 * cause many small writes.
 */
export const maxWriteDelayMs = 500;
/**
 * When the bytes in memory exceed this share of `maxBytes`, files are written before their delay ends, oldest first. The rest of `maxBytes`
 * is for records that arrive during these writes.
 */
const earlyWriteShare = 3 / 4;
/** Minimum size of a background write. Smaller writes are synchronous, because a switch to another thread would take longer. */
const minBackgroundBytes = 32 * 1024;

export interface BackgroundWritesOptions {
  readonly clock: Clock;
  /** Maximum number of appended bytes in memory. */
  readonly maxBytes: number;
  /** Whether the disk has so much free space that a delayed write will not fail. */
  readonly hasSpace: () => boolean;
  /** Whether the disk has enough free space to write this number of bytes now. */
  readonly hasSpaceFor: (bytes: number) => boolean;
  /** Called when a write has failed. The write is retried unless the data directory is offline. */
  readonly failed: (error: unknown) => void;
}

/** The part of `BufferedFile` that is used here. */
interface PendingFile {
  readonly unwrittenBytes: number;
  writeNow(): void;
  settle(): Promise<void>;
}

/** Writes the appended bytes of all `BufferedFile`s in a data directory to the page cache, one file after another. */
export class BackgroundWrites {
  readonly #options: BackgroundWritesOptions;
  #bytes = 0;
  /**
   * Files with too few buffered bytes for an immediate write, oldest first. They are written when {@link #timer} fires, or when too many
   * bytes are in memory.
   */
  readonly #waiting = new Set<PendingFile>();
  /** Files that are written next. */
  readonly #due = new Set<PendingFile>();
  /**
   * Files whose last write has failed. They always wait for the full delay, even if memory is low, because retries without a delay would
   * block the event loop.
   */
  readonly #failed = new Set<PendingFile>();
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: BackgroundWritesOptions) {
    this.#options = options;
  }

  /** Number of appended bytes in memory, of all files. */
  get unwrittenBytes(): number {
    return this.#bytes;
  }

  /**
   * Whether the disk has space to write the buffered bytes of a file now. If another program has filled the disk, the remaining free space
   * is reserved for metadata.
   */
  hasSpaceFor({ unwrittenBytes }: PendingFile): boolean {
    return this.#options.hasSpaceFor(unwrittenBytes);
  }

  /** Whether a file may buffer this many new bytes in memory. If not, the file must write them immediately. */
  accepts(bytes: number): boolean {
    return !this.#isStopped && this.#bytes + bytes <= this.#options.maxBytes && this.#options.hasSpace();
  }

  /** Schedules a background write. Call this after each append to a file. */
  added(file: PendingFile, bytes: number): void {
    this.#bytes += bytes;
    if (file.unwrittenBytes >= chunkBytes) {
      this.#waiting.delete(file);
      this.#due.add(file);
      this.#start();
      return;
    }
    // A file with earlier buffered bytes is already scheduled.
    if (file.unwrittenBytes === bytes) this.#writeLater(file);
    if (this.#waiting.size > 0 && this.#isNearlyFull()) this.#start();
  }

  /** Call this when appended bytes of a file were written or dropped. */
  written(file: PendingFile, bytes: number): void {
    this.#bytes -= bytes;
    if (file.unwrittenBytes > 0) return;
    this.#waiting.delete(file);
    this.#due.delete(file);
    this.#failed.delete(file);
  }

  /** Waits for the running write. No further writes start. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#running;
  }

  #writeLater(file: PendingFile): void {
    this.#waiting.add(file);
    this.#startTimer();
  }

  #startTimer(): void {
    if (this.#isStopped) return;
    this.#timer ??= this.#options.clock.after(maxWriteDelayMs, () => {
      this.#timer = undefined;
      for (const file of [...this.#failed, ...this.#waiting]) this.#due.add(file);
      this.#failed.clear();
      this.#waiting.clear();
      this.#start();
    });
  }

  #start(): void {
    this.#running ??= this.#writeDueFiles().finally(() => {
      this.#running = undefined;
      if (this.#filesToWrite().size > 0 && !this.#isStopped) this.#start();
    });
  }

  async #writeDueFiles(): Promise<void> {
    const { scheduler } = this.#options.clock;
    for (let file = this.#takeNext(); file !== undefined; file = this.#takeNext()) {
      if (!this.hasSpaceFor(file)) {
        this.#retryLater(file);
        continue;
      }
      try {
        if (file.unwrittenBytes < minBackgroundBytes) file.writeNow();
        else await file.settle();
      } catch (error) {
        this.#options.failed(error);
        this.#retryLater(file);
        continue;
      }
      if (file.unwrittenBytes > 0 && !this.#due.has(file)) this.#writeLater(file);
      await scheduler.pause();
    }
  }

  /** Removes and returns the file to write next; undefined if all files can wait. */
  #takeNext(): PendingFile | undefined {
    if (this.#isStopped) return undefined;
    const files = this.#filesToWrite();
    const [file] = files;
    if (file !== undefined) files.delete(file);
    return file;
  }

  #filesToWrite(): Set<PendingFile> {
    return this.#due.size === 0 && this.#isNearlyFull() ? this.#waiting : this.#due;
  }

  #isNearlyFull(): boolean {
    return this.#bytes > earlyWriteShare * this.#options.maxBytes;
  }

  #retryLater(file: PendingFile): void {
    if (file.unwrittenBytes === 0) return;
    this.#waiting.delete(file);
    this.#failed.add(file);
    this.#startTimer();
  }
}
