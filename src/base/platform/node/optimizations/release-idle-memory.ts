import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { setV8Flag, v8Flags } from './heap-flags.ts';
import { setInterval } from './real-timers.ts';

const defaultIntervalMs = 5000;
/** How many intervals a broker must be idle before it releases memory, except for the first time. */
const idleIntervals = 12;
/** A broker that uses less than this share of a CPU core is idle. */
const idleCpuShare = 0.1;
/** Smallest growth of the heap that is worth a garbage collection. */
const minGrowthBytes = 16 * 1024 * 1024;

/**
 * Returns unused memory to the operating system while this process is idle. Otherwise, V8 would keep the garbage of the last load or of the
 * start until the next load: 100 MB with 10,000 partitions.
 *
 * The garbage of the start is released after one idle interval, later garbage after {@link idleIntervals}. Such a garbage collection also
 * discards most of the optimized code, because the code depends on the shapes of objects that no longer exist. A broker whose load pauses
 * for a few seconds would then need 40 % more CPU time.
 *
 * V8 has no function for this that runs in short steps. So this changes two flags, which make V8 collect garbage soon, mostly in other
 * threads, and return free pages. After the next major garbage collection, the flags are reset. Otherwise, a broker under load would collect
 * garbage all the time.
 */
export function releaseIdleMemory(intervalMs = defaultIntervalMs): void {
  if (!v8Flags.isActive) return;
  let cpu = process.cpuUsage();
  let isReleasing = false;
  let heapBytesAfterRelease = 0;
  let idleFor = 0;
  let idleUntilRelease = 1;
  const collections = new PerformanceObserver((entries) => {
    const kinds = (entries.getEntries() as readonly { detail?: NodeGCPerformanceDetail }[]).map(({ detail }) => detail?.kind);
    if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return;
    collections.disconnect();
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
    idleUntilRelease = idleIntervals;
    collections.observe({ type: 'gc' });
    setV8Flag('optimize-for-size', true);
    setV8Flag('incremental-marking-hard-trigger', 1);
  }, intervalMs).unref();
}
