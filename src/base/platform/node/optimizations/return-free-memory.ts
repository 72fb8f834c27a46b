import { requireKoffi } from './libc.ts';
import { setInterval } from './real-timers.ts';

const defaultIntervalMs = 10_000;
/** A process that uses more than this share of a CPU core soon needs its free memory again. */
const busyCpuShare = 0.3;
/** Smallest growth of the resident memory that is worth a call. An idle broker then never loads koffi. */
const minGrowthBytes = 8 * 1024 * 1024;

/**
 * Makes glibc return its free pages to the operating system while the load is light. By itself, glibc returns only the end of each thread's
 * arena. So V8's compilers and each worker thread that has ended leave about 10 MB behind. A call takes a few milliseconds. Does nothing
 * with other C libraries, or without koffi.
 */
export function returnFreeMemory(intervalMs = defaultIntervalMs): void {
  let cpu = process.cpuUsage();
  let lowestBytes = Number.POSITIVE_INFINITY;
  setInterval(() => {
    const { user, system } = process.cpuUsage(cpu);
    cpu = process.cpuUsage();
    const residentBytes = process.memoryUsage.rss();
    lowestBytes = Math.min(lowestBytes, residentBytes);
    if ((user + system) / 1000 <= busyCpuShare * intervalMs && residentBytes >= lowestBytes + minGrowthBytes) trimFreeMemory();
  }, intervalMs).unref();
}

let trim: ((keptBytes: number) => unknown) | undefined;

/** Makes glibc return its free pages now. */
export function trimFreeMemory(): void {
  trim ??= findTrim() ?? (() => {});
  trim(0);
}

function findTrim(): typeof trim {
  try {
    return requireKoffi()?.load(null).func('malloc_trim', 'int', ['size_t']);
  } catch {
    // The C library has no malloc_trim.
    return undefined;
  }
}
