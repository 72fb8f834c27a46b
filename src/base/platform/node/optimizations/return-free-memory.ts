import { requireKoffi } from './libc.ts';
import { setInterval } from './real-timers.ts';

const defaultIntervalMs = 10_000;
/**
 * The process counts as busy if it uses more than this fraction of a CPU core. A busy process keeps its free memory, because it will soon
 * need that memory again.
 */
const busyCpuShare = 0.3;
/**
 * Free memory is returned only after the resident memory has grown by this many bytes. An idle broker therefore never loads the FFI library
 * koffi.
 */
const minGrowthBytes = 8 * 1024 * 1024;

/**
 * Makes glibc return its free pages to the operating system while the load is light. By itself, glibc returns only the free pages at the
 * end of each thread's arena. As a result, V8's compilers and each finished worker thread leave about 10 MB behind. Returning the pages
 * takes a few milliseconds each time. Does nothing with other C libraries, or without koffi.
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
