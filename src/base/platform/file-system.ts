import type { Disk } from './disk.ts';

/**
 * The calls of a real or simulated operating system, on which RetryingDisk builds a {@link Disk}. Each call tries once, and may fail because
 * a file is busy. `rename` first closes the idle descriptors of the files that it moves.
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
  /** Closes the idle descriptors of the open files at or below a path, which is about to be deleted. These files lose their content. */
  abandonFiles(path: string): void;
  /** Whether this process is reading, writing or syncing a file at or below a path right now. */
  isInUse(path: string): boolean;
  /** Resolves after a delay. Keeps the process alive. */
  sleep(delayMs: number): Promise<void>;
  /** Blocks the event loop. */
  block(delayMs: number): void;
}
