import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { DiskError, type DiskLock } from '../disk.ts';
import { errorCode, runDiskOperation } from './disk-error.ts';
import { currentProcess, describeLockHolder, isHolderRunning, type LockHolder, parseLockHolder } from './lock-holder.ts';
import { type FileLock, lockFile } from './optimizations/file-lock.ts';

/*
 * A data directory is locked with a kernel lock on its file `.lock`. The file `.lock-holder` says which process has the lock, for the error
 * message of others. It is also the only protection where the kernel lock does not work: if the file system has no locks, if `.lock` was
 * deleted, or if Node has no SQLite. Then only processes in the same process namespace are detected.
 */

/**
 * The locks that this process holds, keyed by the `device:inode` of the directory. The map also protects the locks from garbage collection.
 */
const locksOfThisProcess = new Map<string, FileLock | undefined>();

/**
 * Locks a directory for this process.
 * @throws DiskError ELOCKED if another running process has locked the directory; ENOENT, EACCES, ... if the directory cannot be used
 */
export function lockDirectory(directory: string): DiskLock {
  const holderPath = `${directory}/.lock-holder`;
  const identity = identityOf(directory);
  const self = currentProcess(identity);
  if (locksOfThisProcess.has(identity)) throw createLockedError(directory, self);
  const lock = acquireFileLock(directory);
  if (lock === 'taken') throw createLockedError(directory, readLockHolder(holderPath));
  let isCopyOfLocked = false;
  try {
    const holder = readLockHolder(holderPath);
    isCopyOfLocked = isHolderOfAnother(holder, identity);
    // If the kernel lock was free but `.lock-holder` names this process, the file is stale. A worker thread has exited without releasing
    // the directory lock.
    const isOwnWorker = lock !== undefined && holder?.pid === process.pid;
    if (holder && isHolderAlive(holder, directory) && !isOwnWorker) throw createLockedError(directory, holder);
    writeLockHolder(holderPath, { ...self, lockedFile: lock === undefined ? null : identityOf(`${directory}/.lock`) });
  } catch (error) {
    lock?.release();
    throw error;
  }
  locksOfThisProcess.set(identity, lock);
  let released = false;
  return {
    isCopyOfLocked,
    release(): void {
      if (released) return;
      released = true;
      locksOfThisProcess.delete(identity);
      try {
        fs.rmSync(holderPath, { force: true });
      } catch {
        // Ignore the error: the disk is read-only or has failed. The process id that remains in the file does no harm.
      }
      lock?.release();
    },
  };
}

/**
 * Finds out whether a directory is locked, without changing any file.
 * @returns `holder`: a description of the process that has the lock; undefined if there is none
 */
export function inspectDirectoryLock(directory: string): { holder: string | undefined; isCopyOfLocked: boolean } {
  const identity = identityOf(directory);
  const holder = readLockHolder(`${directory}/.lock-holder`);
  const isLocked = locksOfThisProcess.has(identity) || (holder && isHolderAlive(holder, directory)) || isFileLocked(`${directory}/.lock`);
  return { holder: isLocked ? describeLockHolder(holder) : undefined, isCopyOfLocked: isHolderOfAnother(holder, identity) };
}

/**
 * Whether the process named in `.lock-holder` is still using the directory. Call this when the kernel lock is free. On Windows and macOS,
 * which have no /proc, another process with the same id can be mistaken for the holder. So a holder that had locked the current `.lock`
 * file counts as exited, because its lock is now free.
 */
function isHolderAlive(holder: LockHolder, directory: string): boolean {
  const path = `${directory}/.lock`;
  if (holder.startTime === null && fs.existsSync(path) && holder.lockedFile === identityOf(path)) return false;
  return isHolderRunning(holder, identityOf(directory));
}

function isFileLocked(path: string): boolean {
  try {
    const lock = fs.existsSync(path) ? lockFile(path) : undefined;
    if (typeof lock === 'object') lock.release();
    return lock === 'taken';
  } catch {
    // The lock cannot be tested, because locking needs write access. A read-only copy of the directory does not allow that.
    return false;
  }
}

/** Returns `device:inode`. */
function identityOf(directory: string): string {
  return runDiskOperation(directory, 'lock', () => {
    const { dev, ino } = fs.statSync(directory, { bigint: true });
    return `${dev}:${ino}`;
  });
}

/**
 * Whether the lock was taken for a different directory than this one. Compares only the inodes, because device numbers may change after a
 * reboot.
 */
function isHolderOfAnother(holder: LockHolder | undefined, identity: string): boolean {
  return typeof holder?.directory === 'string' && holder.directory.split(':')[1] !== identity.split(':')[1];
}

/** Locks the file `.lock`. Returns undefined if the system has no file locks. */
function acquireFileLock(directory: string): FileLock | 'taken' | undefined {
  const path = `${directory}/.lock`;
  return runDiskOperation(path, 'lock', () => {
    let lock = lockFile(path);
    if (lock === 'not a lock file') {
      // Empty the file and try again. The lock is taken through SQLite, which cannot lock a file whose content is not a database. The lock
      // file needs no content.
      fs.truncateSync(path);
      lock = lockFile(path);
    }
    // A file system without lock support may report every file as locked. To detect this, try to lock a new file.
    if (lock === 'taken' && !canLockNewFile(directory)) return undefined;
    return typeof lock === 'string' ? (lock === 'taken' ? lock : undefined) : lock;
  });
}

function canLockNewFile(directory: string): boolean {
  const path = `${directory}/.lock-probe-${randomBytes(8).toString('hex')}`;
  try {
    const lock = lockFile(path);
    if (typeof lock === 'string') return false;
    lock.release();
    return true;
  } finally {
    fs.rmSync(path, { force: true });
  }
}

function readLockHolder(path: string): LockHolder | undefined {
  try {
    return parseLockHolder(fs.readFileSync(path, 'utf8'));
  } catch {
    return undefined;
  }
}

function writeLockHolder(path: string, holder: LockHolder): void {
  runDiskOperation(path, 'write', () => {
    try {
      fs.writeFileSync(path, `${JSON.stringify(holder)}\n`, { mode: 0o640 });
    } catch (error) {
      // Ignore errors from a full disk. A broker must be able to start on a full disk, so that it can delete old records.
      if (errorCode(error) !== 'ENOSPC' && errorCode(error) !== 'EDQUOT') throw error;
    }
  });
}

function createLockedError(directory: string, holder: LockHolder | undefined): DiskError {
  return new DiskError('ELOCKED', directory, `${directory} is in use by ${describeLockHolder(holder)}`);
}
