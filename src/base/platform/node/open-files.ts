import { Semaphore } from '#util';
import { descriptorLimits } from './descriptor-limits.ts';
import { errorCode } from './disk-error.ts';
import { setTimeout } from './optimizations/real-timers.ts';
import { PathTree } from './path-tree.ts';

/** A file that can close its descriptor while it is not used, and open it again. */
export interface ReopenableFile {
  readonly path: string;
  /**
   * Index of this file in the list of files that have an open descriptor; -1 if its descriptor is closed. Only {@link OpenFiles} uses this
   * field.
   */
  slot: number;
  /** Set to true whenever the descriptor is used, and to false by {@link OpenFiles}. */
  isRecentlyUsed: boolean;
  /** Whether the file has writes that are not synced yet. */
  readonly isUnsynced: boolean;
  /**
   * Whether the descriptor must stay open. True while a read or sync is using it. Also true if the file was deleted, because it could not
   * be opened again.
   */
  readonly needsDescriptor: boolean;
  /** Whether a read, write or sync in the background has not completed. */
  readonly isInUse: boolean;
  closeDescriptor(): void;
  /** Called when the file was renamed. */
  moveTo(path: string): void;
  /**
   * Keeps the descriptor open, so that the file stays readable after it is deleted. Called before the deletion. Only closing this object or
   * calling `OpenFiles.abandon` closes the descriptor.
   */
  keepDescriptor(): void;
  /** Called if the operating system cannot delete the file while it is open. After this call, this object must never reopen its path. */
  markAsDeleted(): void;
}

/** Time between two attempts to get a descriptor when all are in use. */
const retryDelayMs = 10;
/** Number of idle descriptors to close when the operating system has no descriptors left. */
const closedAtOnce = 16;
/** Maximum number of files with unsynced writes to skip when choosing a descriptor to close. */
const maxSkippedFiles = 64;

/**
 * Limits the number of file descriptors that open files use. Above the limit, closes the descriptors of files that were not used recently.
 * Such a file is reopened transparently on its next use. Files with unsynced writes are closed last. Closing them is safe on Linux, where
 * the next fsync reports a failed writeback even on a new descriptor.
 */
export class OpenFiles {
  /** Limits the number of concurrent reads and syncs, because each of them holds a descriptor until it ends. */
  readonly operations: Semaphore;
  readonly #limit: number;
  readonly #tree = new PathTree<ReopenableFile>();
  /**
   * The files that have an open descriptor, as the ring of the CLOCK eviction algorithm. A descriptor is closed if it was not used since
   * the clock hand last passed its file.
   */
  readonly #clock: ReopenableFile[] = [];
  #hand = 0;

  constructor(limit: number) {
    this.#limit = limit;
    this.operations = new Semaphore(limit);
  }

  /** Registers an open file. */
  add(file: ReopenableFile): void {
    this.#tree.add(file);
    this.#addToClock(file);
  }

  /** Removes a closed file. */
  delete(file: ReopenableFile): void {
    this.#tree.delete(file);
    this.#removeFromClock(file);
  }

  /**
   * Runs an operation that opens a descriptor. First closes idle descriptors if the limit is reached. If the operating system has no
   * descriptors left, closes more idle descriptors and tries again.
   */
  open<T>(operation: () => T): T {
    while (this.#clock.length >= this.#limit && this.#closeIdle()) {}
    for (;;) {
      try {
        return operation();
      } catch (error) {
        if (!isOutOfDescriptors(error)) throw error;
        let closed = 0;
        while (closed < closedAtOnce && this.#closeIdle()) closed++;
        if (closed === 0) throw error;
      }
    }
  }

  /** Like {@link open}, for a file that is registered already. */
  reopen(file: ReopenableFile, operation: () => number): number {
    const descriptor = this.open(operation);
    this.#addToClock(file);
    return descriptor;
  }

  /** Runs an asynchronous operation that opens a descriptor. Waits while the operating system has no descriptors left. */
  async openWhenPossible<T>(operation: () => T | Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await operation();
      } catch (error) {
        if (!isOutOfDescriptors(error)) throw error;
        if (!this.#closeIdle()) await new Promise((resolve) => setTimeout(resolve, retryDelayMs));
      }
    }
  }

  /**
   * Renames a path by calling `rename`. First closes the idle descriptors of the files at or below the path, as Windows requires. These
   * files can still be used afterwards.
   */
  rename(from: string, to: string, rename: () => void): void {
    this.beforeDelete(to);
    const moved = this.#tree.find(from);
    for (const file of moved) if (file.slot >= 0 && !file.needsDescriptor) this.#closeDescriptor(file);
    rename();
    for (const file of moved) {
      this.#tree.delete(file);
      file.moveTo(to + file.path.slice(from.length));
      this.#tree.add(file);
    }
  }

  /** Call this before a file or directory is deleted, so that its open files can still be used afterwards. */
  beforeDelete(path: string): void {
    for (const file of this.#tree.find(path)) file.keepDescriptor();
  }

  /** Permanently closes the idle descriptors of a file or directory, so that it can be deleted. */
  abandon(path: string): void {
    for (const file of this.#tree.find(path)) {
      if (file.isInUse) continue;
      file.markAsDeleted();
      if (file.slot >= 0) this.#closeDescriptor(file);
    }
  }

  /** Whether an operation in the background uses a file at or below a path. */
  isInUse(path: string): boolean {
    return this.#tree.find(path).some((file) => file.isInUse);
  }

  /** Closes the descriptor of a file that was not used recently. @returns false if all are in use */
  #closeIdle(): boolean {
    const { length } = this.#clock;
    let unsynced: ReopenableFile | undefined;
    let skipped = 0;
    // Make up to two passes of the CLOCK algorithm. The first pass marks all files as not recently used, so the second pass finds an idle
    // file if there is any.
    for (let step = 0; step < 2 * length && skipped < maxSkippedFiles; step++) {
      this.#hand = (this.#hand + 1) % length;
      const file = this.#clock[this.#hand]!;
      if (file.needsDescriptor) continue;
      if (file.isRecentlyUsed) {
        file.isRecentlyUsed = false;
      } else if (file.isUnsynced) {
        unsynced ??= file;
        skipped++;
      } else {
        this.#closeDescriptor(file);
        return true;
      }
    }
    if (unsynced) this.#closeDescriptor(unsynced);
    return unsynced !== undefined;
  }

  #closeDescriptor(file: ReopenableFile): void {
    this.#removeFromClock(file);
    file.closeDescriptor();
  }

  #addToClock(file: ReopenableFile): void {
    file.slot = this.#clock.length;
    this.#clock.push(file);
  }

  #removeFromClock(file: ReopenableFile): void {
    if (file.slot < 0) return;
    const last = this.#clock.pop()!;
    if (last !== file) {
      this.#clock[file.slot] = last;
      last.slot = file.slot;
    }
    file.slot = -1;
  }
}

let filesOfThisProcess: OpenFiles | undefined;

/** The open files of all disks in this process, because the limit of the operating system is per process. */
export function openFilesOfThisProcess(): OpenFiles {
  filesOfThisProcess ??= new OpenFiles(descriptorLimits().files);
  return filesOfThisProcess;
}

function isOutOfDescriptors(error: unknown): boolean {
  const code = errorCode(error);
  return code === 'EMFILE' || code === 'ENFILE';
}
