import { getHeapStatistics } from 'node:v8';
import { hasSmallHeap } from './heap-flags.ts';
import { requireKoffi } from './libc.ts';

/** Parameters of glibc's `mallopt`. */
const [trimThreshold, mmapThreshold] = [-1, -3];
/**
 * Buffers above this size get their own memory mapping. The threshold is deliberately above the default size of requests and batches,
 * because a mapping for each of them would cost CPU time.
 */
const largeBufferBytes = 2 * 1024 * 1024;
/** A lower threshold for small heaps, where memory matters more than the CPU time for mapping pages. */
const smallHeapBufferBytes = 128 * 1024;
/** A process whose heap limit is at least this size keeps glibc's default handling of large buffers, which is faster. */
const largeHeapBytes = 2 ** 30;

/**
 * Makes glibc return the memory of large buffers to the operating system when they are freed. By default, it keeps freed buffers of up to
 * 32 MB for each thread. After a few large requests, these can take 200 MB. Does nothing with other C libraries, or without koffi.
 */
export function returnLargeBuffers(): void {
  if (getHeapStatistics().heap_size_limit >= largeHeapBytes) return;
  try {
    const mallopt = requireKoffi()?.load(null).func('mallopt', 'int', ['int', 'int']);
    const thresholdBytes = hasSmallHeap() ? smallHeapBufferBytes : largeBufferBytes;
    mallopt?.(mmapThreshold, thresholdBytes);
    mallopt?.(trimThreshold, 4 * thresholdBytes);
  } catch {
    // The C library has no mallopt.
  }
}
