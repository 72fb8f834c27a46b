import { existsSync, openSync, readSync } from 'node:fs';
import { collectGarbage, setV8Flag, v8Flags } from './heap-flags.ts';
import { setTimeout } from './real-timers.ts';
import { trimFreeMemory } from './return-free-memory.ts';

const MiB = 1024 * 1024;
/**
 * Brokers whose memory limit is above this value do not force early garbage collections. They have room for all the garbage that V8 keeps,
 * and their collections would take too long.
 */
const maxLimitBytes = 512 * MiB;
/**
 * Thresholds of free memory below which a minor or a major garbage collection is forced. The reserve covers code, the kernel, and requests
 * that arrive before the next check. A major collection blocks for about 60 ms, so an ordinary load must not trigger one.
 */
const reserveBytes = { minor: 72 * MiB, major: 48 * MiB };
/** Another garbage collection is forced only if memory usage has grown by at least this much since the last collection. */
const minGrowthBytes = 8 * MiB;
/**
 * The fastest expected memory growth, in bytes per millisecond. The next memory check is scheduled for when the remaining headroom would
 * run out at this rate.
 */
const growthPerMs = MiB / 2;
const minIntervalMs = 5;

const statusFile = '/proc/self/status';

/**
 * Forces garbage collections before a small broker reaches its memory limit. V8 considers only its heap limit, and lets up to 64 MB of
 * unreachable buffers accumulate. One fast client creates that much garbage within 0.1 s. Only works on Linux.
 */
export function collectNearLimit(limitBytes: number): void {
  if (limitBytes > maxLimitBytes || !v8Flags.isActive || !existsSync(statusFile)) return;
  // Turn off this V8 check. It would mistake several forced collections in a row for a full heap, and end the process.
  setV8Flag('detect-ineffective-gcs-near-heap-limit', false);
  const measure = anonymousMemoryReader();
  /** The lowest memory usage since the last collection of each kind. */
  const floors = { minor: 0, major: 0 };
  const headroomOf = (kind: keyof typeof floors, usedBytes: number) => {
    floors[kind] = Math.min(floors[kind], usedBytes);
    return Math.max(limitBytes - reserveBytes[kind], floors[kind] + minGrowthBytes) - usedBytes;
  };
  const look = () => {
    let usedBytes = measure();
    // Try a minor collection first. Most unreachable buffers are in the young generation, and collecting it takes about a millisecond.
    for (const kind of ['minor', 'major'] as const) {
      if (headroomOf(kind, usedBytes) > 0) continue;
      collectGarbage(kind);
      trimFreeMemory();
      floors[kind] = usedBytes = measure();
    }
    setTimeout(look, Math.max(minIntervalMs, headroomOf('minor', usedBytes) / growthPerMs)).unref();
  };
  look();
}

/**
 * Returns a function that reads the process's anonymous memory, which the kernel cannot reclaim. The resident set size is not used, because
 * it also includes Node's code.
 */
function anonymousMemoryReader(): () => number {
  const file = openSync(statusFile, 'r');
  const buffer = Buffer.allocUnsafeSlow(4096);
  return () => {
    const text = buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
    return Number(/RssAnon:\s*(\d+)/.exec(text)?.[1] ?? 0) * 1024;
  };
}
