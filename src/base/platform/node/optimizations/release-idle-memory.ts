import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { setV8Flag, v8Flags } from './heap-flags.ts';
import { setInterval } from './real-timers.ts';

const defaultIntervalMs = 5000;
/** After a broker has released memory once, it must be idle for this many intervals in a row before it does so again. */
const idleIntervals = 12;
/** A broker that uses less than this share of a CPU core is idle. */
const idleCpuShare = 0.1;
/** Smallest growth of the heap that is worth a garbage collection. */
const minGrowthBytes = 16 * 1024 * 1024;

/**
 * Returns unused memory to the operating system while this process is idle. Otherwise V8 would keep its garbage until the broker is busy
 * again. With 10,000 partitions, that garbage is 100 MB.
 */
export function releaseIdleMemory(intervalMs = defaultIntervalMs): void {
  if (!v8Flags.isActive) return;
  let cpu = process.cpuUsage();
  let isReleasing = false;
  let heapBytesAfterRelease = 0;
  let idleFor = 0;
  let idleUntilRelease = 1;
  const collections = new PerformanceObserver((entries) => {
    const kinds = (entries.getEntries() as readonly { detail?: { kind: number } }[]).map(({ detail }) => detail?.kind);
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return;
    collections.disconnect();
    // The major garbage collection is done. Reset the flags, or a busy broker would collect garbage all the time.
    setV8Flag('incremental-marking-hard-trigger', 0);
    setV8Flag('optimize-for-size', false);
    isReleasing = false;
    heapBytesAfterRelease = getHeapStatistics().total_heap_size;
  });
  setInterval(() => {
    const { user, system } = process.cpuUsage(cpu);
    cpu = process.cpuUsage();
    const isIdle = (user + system) / 1000 < idleCpuShare * intervalMs;
    idleFor = isIdle ? idleFor + 1 : 0;
    if (isReleasing || idleFor < idleUntilRelease || getHeapStatistics().total_heap_size < heapBytesAfterRelease + minGrowthBytes) return;
    isReleasing = true;
    // After the first release of memory, require a longer idle period, because each release makes V8 discard most of its optimized code.
    // Otherwise, a workload with pauses of a few seconds would need 40 % more CPU time.
    idleUntilRelease = idleIntervals;
    collections.observe({ type: 'gc' });
    // V8 has no function that releases memory incrementally. These two flags make V8 collect garbage soon, mostly in other threads.
    setV8Flag('optimize-for-size', true);
    setV8Flag('incremental-marking-hard-trigger', 1);
  }, intervalMs).unref();
}
