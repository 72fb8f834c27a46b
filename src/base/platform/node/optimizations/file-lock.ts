import fs from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { isError } from '#util';
import { DiskError } from '../../disk.ts';
import { errorCode } from '../disk-error.ts';

/** Primary result codes of SQLite. */
const sqliteBusy = 5;
const sqliteIoError = 10;
const sqliteNotADatabase = 26;

/** A lock that the kernel releases when the process ends. Keep a reference to it: garbage collection would release the lock. */
export interface FileLock {
  release(): void;
}

/**
 * Locks a file against all other processes and worker threads, including processes in other containers, and on other machines if the file
 * system supports that. Apache Kafka's lock of the same file conflicts with this lock.
 *
 * Node has no function for file locks. SQLite, which is part of Node, locks a database file with fcntl, or with LockFileEx on Windows. So
 * the file is opened as an empty database, with a transaction that never writes anything.
 *
 * Do not open the file in the same process while it is locked: on Linux and macOS, closing any descriptor of a file releases the fcntl locks
 * that the process has on it.
 * @returns 'taken' if the file is locked; 'not a lock file' if it has other content; 'unsupported' if there are no file locks
 */
export function lockFile(path: string): FileLock | 'taken' | 'not a lock file' | 'unsupported' {
  const sqlite = loadSqlite();
  if (!sqlite) return 'unsupported';
  createFile(path);
  let database: DatabaseSync | undefined;
  try {
    database = new sqlite.DatabaseSync(path, { timeout: 0 });
    database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
  } catch (error) {
    database?.close();
    const code = isError(error) && 'errcode' in error ? Number(error.errcode) & 0xff : undefined;
    if (code === sqliteBusy) return 'taken';
    if (code === sqliteNotADatabase) return 'not a lock file';
    if (code === sqliteIoError) return 'unsupported';
    throw new DiskError('EIO', path, `cannot lock ${path}: ${isError(error) ? error.message : error}`, { cause: error });
  }
  const locked = database;
  return { release: () => locked.close() };
}

/** Creates the file if it is missing. Never opens an existing file. Throws if the file is not writable. */
function createFile(path: string): void {
  try {
    fs.closeSync(fs.openSync(path, 'wx', 0o640));
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw error;
    fs.accessSync(path, fs.constants.W_OK);
  }
}

/** Returns undefined if Node was built without SQLite. */
function loadSqlite(): typeof import('node:sqlite') | undefined {
  const { emitWarning } = process;
  // Suppress the warning that SQLite is experimental, which Node prints before version 24.15. Locking a file uses no part of the SQLite API
  // that may change.
  process.emitWarning = () => {};
  try {
    return process.getBuiltinModule('node:sqlite');
  } finally {
    process.emitWarning = emitWarning;
  }
}
