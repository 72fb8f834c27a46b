import { existsSync, openSync, readSync } from 'node:fs';
import { collectGarbage, setV8Flag, v8Flags } from './heap-flags.ts';
import { setTimeout } from './real-timers.ts';
import { trimFreeMemory } from './return-free-memory.ts';

const MiB = 1024 * 1024;
/**
 * Brokers with more memory do not collect early. They have room for all the garbage that V8 keeps, and their collections would take too
 * long.
 */
const maxLimitBytes = 512 * MiB;
/**
 * Free memory below which each kind of collection runs. This reserve is for code, for the kernel, and for the requests that arrive before
 * the next check. A major collection blocks for about 60 ms, so an ordinary load must not trigger one.
 */
const reserveBytes = { minor: 72 * MiB, major: 48 * MiB };
/** Smallest growth since the last collection that is worth another one. */
const minGrowthBytes = 8 * MiB;
/** The fastest expected memory growth. The further the process is from its limit, the longer the next check can wait. */
const growthPerMs = MiB / 2;
const minIntervalMs = 5;

const statusFile = '/proc/self/status';

/**
 * Collects garbage before a small broker reaches its memory limit. V8 knows only the limit of its heap, and lets dead buffers grow by 64
 * MB. One fast client creates that much garbage within 0.1 s. Only works on Linux.
 */
export function collectNearLimit(limitBytes: number): void {
  if (limitBytes > maxLimitBytes || !v8Flags.isActive || !existsSync(statusFile)) return;
  // Otherwise, V8 would mistake several of these collections in a row for a full heap, and end the process.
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
    // Most dead buffers are young, and collecting young objects takes about a millisecond.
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

/** Reads the memory that the kernel cannot reclaim. The resident size would also count the code of Node. */
function anonymousMemoryReader(): () => number {
  const file = openSync(statusFile, 'r');
  const buffer = Buffer.allocUnsafeSlow(4096);
  return () => {
    const text = buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
    return Number(/RssAnon:\s*(\d+)/.exec(text)?.[1] ?? 0) * 1024;
  };
}
