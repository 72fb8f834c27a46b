import fs from 'node:fs';
import { hostname } from 'node:os';
import { errorCode } from './disk-error.ts';

/** The process that holds a directory lock, as written to the file `.lock-holder`. The process id alone is not enough, because ids are reused. */
export interface LockHolder {
  pid: number;
  /** Start time of the process in clock ticks since boot; null if /proc is not available. */
  startTime: string | null;
  bootId: string | null;
  /** The process id namespace. Each container has its own, and process ids are unique only within a namespace. */
  pidNamespace: string | null;
  /** Host name of the machine or container. */
  host: string | null;
  /** ISO time at which the directory was locked. */
  since: string | null;
  /** Device and inode of the locked directory. A copy of the directory has different values, so the copy does not count as locked. */
  directory: string | null;
  /** Device and inode of the file on which the process has a kernel lock; null without such a lock. */
  lockedFile: string | null;
}

/** @param directory device and inode of the directory */
export function currentProcess(directory: string): LockHolder {
  return {
    pid: process.pid,
    startTime: readProcessState(process.pid)?.startTime ?? null,
    bootId: readBootId(),
    pidNamespace: readPidNamespace(),
    host: hostname(),
    since: new Date().toISOString(),
    directory,
    lockedFile: null,
  };
}

/** Parses the content of a lock file. Returns undefined if the file is empty or invalid. */
export function parseLockHolder(text: string): LockHolder | undefined {
  try {
    const { pid, ...rest } = JSON.parse(text) as Partial<Record<keyof LockHolder, unknown>>;
    if (typeof pid !== 'number' || !Number.isSafeInteger(pid) || pid <= 0) return undefined;
    return {
      pid,
      startTime: textOrNull(rest.startTime),
      bootId: textOrNull(rest.bootId),
      pidNamespace: textOrNull(rest.pidNamespace),
      host: textOrNull(rest.host),
      since: textOrNull(rest.since),
      directory: textOrNull(rest.directory),
      lockedFile: textOrNull(rest.lockedFile),
    };
  } catch {
    return undefined;
  }
}

/**
 * Returns true if the process that holds the lock is still running. Returns false if the process is in another PID namespace, because its
 * id cannot be checked from here. Also returns false if the lock is for another directory.
 */
export function isHolderRunning(holder: LockHolder, directory: string): boolean {
  return isInThisNamespace(holder) && (holder.directory === null || holder.directory === directory) && isRunning(holder);
}

/** Describes the process that holds a lock, for an error message: `process 7 on broker-1 since 2026-01-31T08:00:00.000Z`. */
export function describeLockHolder(holder: LockHolder | undefined): string {
  // If the process named in `.lock-holder` has exited, the lock is held by some other, unknown process. For example, Apache Kafka takes the
  // lock without writing `.lock-holder`.
  if (!holder || (isInThisNamespace(holder) && !isRunning(holder))) return 'another process';
  if (holder.pid === process.pid && isInThisNamespace(holder)) return 'this process';
  return `process ${holder.pid}${holder.host === null ? '' : ` on ${holder.host}`}${holder.since === null ? '' : ` since ${holder.since}`}`;
}

/** Whether the holder's process id can be checked here: the machine, its last boot and the process id namespace must be the same. */
function isInThisNamespace(holder: LockHolder): boolean {
  return holder.bootId === readBootId() && holder.pidNamespace === readPidNamespace();
}

function isRunning(holder: LockHolder): boolean {
  try {
    process.kill(holder.pid, 0);
  } catch (error) {
    // EPERM: the process exists, but belongs to another user.
    if (errorCode(error) !== 'EPERM') return false;
  }
  const state = readProcessState(holder.pid);
  if (!state) return true;
  return !state.ended && (holder.startTime === null || holder.startTime === state.startTime);
}

/** Reads from /proc when a process has started, and whether it is a zombie. Returns undefined if /proc is not available. */
function readProcessState(pid: number): { startTime: string; ended: boolean } | undefined {
  try {
    const text = fs.readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The second field is the program name in parentheses. The name may contain ')', so search for the last ')' in the text.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    const startTime = fields[19];
    return startTime === undefined ? undefined : { startTime, ended: fields[0] === 'Z' || fields[0] === 'X' };
  } catch {
    return undefined;
  }
}

function readBootId(): string | null {
  try {
    return fs.readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim();
  } catch {
    return null;
  }
}

function readPidNamespace(): string | null {
  try {
    return fs.readlinkSync('/proc/self/ns/pid');
  } catch {
    return null;
  }
}

function textOrNull(value: unknown): string | null {
  return typeof value === 'string' ? value : null;
}
