import type { Disk } from './disk.ts';

/**
 * The system calls of a real or simulated operating system. RetryingDisk implements a {@link Disk} on top of them. The calls do not retry,
 * and may fail because a file is busy. `rename` first closes the idle descriptors of the files that it moves.
 */
export interface FileSystem
  extends Pick<
    Disk,
    | 'open'
    | 'readFile'
    | 'append'
    | 'list'
    | 'stat'
    | 'makeDirectory'
    | 'rename'
    | 'remove'
    | 'removeDirectory'
    | 'removeInBackground'
    | 'syncDirectory'
  > {
  /**
   * Closes the idle descriptors of all open files at or below a path, so that the path can be deleted. These files can no longer be read
   * afterwards.
   */
  abandonFiles(path: string): void;
  /** Whether this process is reading, writing or syncing a file at or below a path right now. */
  isInUse(path: string): boolean;
  /** Resolves after a delay. Keeps the process alive. */
  sleep(delayMs: number): Promise<void>;
  /** Blocks the event loop. */
  block(delayMs: number): void;
}
