import { fsyncSync } from 'node:fs';
import { createRequire } from 'node:module';
import { getSystemErrorName } from 'node:util';
import { isMainThread } from 'node:worker_threads';
import { type Obstacle, Optimization } from './optimization.ts';

/** Functions of the C library that Node does not offer. */
export interface Libc {
  /** False after the operating system has refused {@link sendfile}. */
  readonly isSupported: boolean;
  /**
   * Copies bytes from the page cache to a socket, without a copy in this process.
   * @returns the number of copied bytes, which may be lower than `length`; 0 at the end of the file; undefined if the send buffer of the
   * socket is full, or if the file system does not support this function
   * @throws Error with the `code` of the operating system, such as ECONNRESET
   */
  sendfile(socket: number, file: number, position: number, length: number): number | undefined;
  /** Whether the page cache contains this part of a file, so that reading it does not wait for the disk. */
  isInPageCache(file: number, position: number, length: number): boolean;
}

/** Error codes that mean that `sendfile` is not supported for a file system or for this process. Ordinary reads of the file still work. */
const unsupported: ReadonlySet<string> = new Set(['EINVAL', 'ENOSYS', 'EOPNOTSUPP', 'EPERM']);
/** Number of the system call `cachestat`, which is the same on all processors. */
const cachestatNumber = 451;

/** The part of the package koffi that is used here. */
interface Koffi {
  load(library: string | null): { func(name: string, result: string, parameters: readonly string[]): (...values: unknown[]) => number };
  errno(): number;
}

const protRead = 1;
const mapShared = 1;
const mapFailed = -1;

let libc: Libc | undefined;
let isLoaded = false;
let isExitGuarded = false;

const koffiCalls = new Optimization(() => {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return 'not for this system';
  try {
    requireNativePackage();
  } catch {
    return 'optional package not loaded';
  }
  return undefined;
});

/** Checks whether this process can call the C library through koffi. Returns the reason if it cannot. */
export function checkKoffi(): Obstacle | undefined {
  return koffiCalls.obstacle ?? (loadLibc() === undefined ? 'probe failed' : undefined);
}

/** Loads the functions on first use, which takes a few milliseconds. Returns undefined if they are not supported on this platform. */
export function loadLibc(): Libc | undefined {
  if (!isLoaded) {
    isLoaded = true;
    try {
      libc = bindLibc();
    } catch {
      // The C library lacks one of the functions.
    }
  }
  return libc;
}

function bindLibc(): Libc | undefined {
  const koffi = requireKoffi();
  if (koffi === undefined) return undefined;
  const library = koffi.load(null);
  const sendfile = library.func('sendfile', 'int64_t', ['int', 'int', 'void *', 'size_t']);
  const mmap = library.func('mmap', 'intptr_t', ['intptr_t', 'size_t', 'int', 'int', 'int', 'int64_t']);
  const munmap = library.func('munmap', 'int', ['intptr_t', 'size_t']);
  const mincore = library.func('mincore', 'int', ['intptr_t', 'size_t', 'void *']);
  const syscall = library.func('syscall', 'int64_t', ['int64_t', 'int64_t', 'void *', 'void *', 'int64_t']);
  const pageBytes = library.func('getpagesize', 'int', [])();
  const fileOffset = new BigInt64Array(1);
  const cachedRange = new BigUint64Array(2);
  /** Receives the result of `cachestat`. Its first element is the number of cached pages. */
  const cacheStatistics = new BigUint64Array(5);
  let hasCachestat = true;
  let isSupported = true;
  return {
    get isSupported() {
      return isSupported;
    },
    sendfile: (socket, file, position, length) => {
      fileOffset[0] = BigInt(position);
      const sent = isSupported ? sendfile(socket, file, fileOffset, length) : undefined;
      if (sent === undefined || sent >= 0) return sent;
      const code = getSystemErrorName(-koffi.errno());
      if (unsupported.has(code)) isSupported = false;
      if (!isSupported || code === 'EAGAIN' || code === 'EINTR') return undefined;
      throw Object.assign(new Error(`sendfile failed: ${code}`), { code });
    },
    isInPageCache: (file, position, length) => {
      if (!isSupported) return false;
      const start = position - (position % pageBytes);
      const mappedBytes = position + length - start;
      const pageCount = Math.ceil(mappedBytes / pageBytes);
      // Prefer `cachestat` (Linux 6.5 and later), which counts the cached pages much faster than the fallback below.
      if (hasCachestat) {
        cachedRange[0] = BigInt(start);
        cachedRange[1] = BigInt(mappedBytes);
        if (syscall(cachestatNumber, file, cachedRange, cacheStatistics, 0) === 0) return cacheStatistics[0] === BigInt(pageCount);
        hasCachestat = false;
      }
      const address = mmap(0, mappedBytes, protRead, mapShared, file, start);
      if (address === mapFailed) return false;
      // One byte per page. The lowest bit tells whether the page is in memory.
      const pages = Buffer.alloc(pageCount);
      const failed = mincore(address, mappedBytes, pages) !== 0;
      munmap(address, mappedBytes);
      return !failed && pages.every((page) => (page & 1) === 1);
    },
  };
}

/**
 * Loads koffi's native binary for this platform directly. The main koffi package is avoided, because it has an install script, which makes
 * npm print a warning. Returns undefined on unsupported platforms, where `sendfile` is missing or has different parameters.
 */
export function requireKoffi(): Koffi | undefined {
  if (!koffiCalls.isActive) return undefined;
  const koffi = requireNativePackage();
  if (isMainThread && !isExitGuarded) {
    isExitGuarded = true;
    process.on('exit', (code) => {
      // If an fsync of stderr fails, exit immediately, because koffi's destructors would deadlock. They fsync stderr while holding its
      // lock, and then try to print the error to stderr.
      if (failsToSyncStderr()) koffi.load(null).func('_exit', 'void', ['int'])(code);
    });
  }
  return koffi;
}

/**
 * Whether an fsync of stderr fails: true if stderr is closed, or is a file on a failed disk. False for pipes and terminals, which merely do
 * not support fsync.
 */
function failsToSyncStderr(): boolean {
  try {
    fsyncSync(2);
    return false;
  } catch (error) {
    return !['EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '');
  }
}

function requireNativePackage(): Koffi {
  if (process.arch === 'x64') return createRequire(import.meta.url)('@koromix/koffi-linux-x64') as Koffi;
  return createRequire(import.meta.url)('@koromix/koffi-linux-arm64') as Koffi;
}
