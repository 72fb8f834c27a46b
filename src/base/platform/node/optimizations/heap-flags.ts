import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isNode, Optimization } from './optimization.ts';

/**
 * The major versions of V8 that are known to have each flag. V8 cannot be asked for its flags, and prints an error for an unknown one. Add a
 * new version when `node --v8-options` lists the flag.
 */
const versionsByFlag = {
  'heap-growing-percent': [12, 13, 14],
  'semi-space-growth-factor': [12, 13, 14],
  'external-memory-accounted-in-global-limit': [13, 14],
  'optimize-for-size': [12, 13, 14],
  'incremental-marking-hard-trigger': [12, 13, 14],
  'concurrent-array-buffer-sweeping': [12, 13],
  'expose-gc': [12, 13, 14],
  'max-old-space-size': [12, 13, 14],
  'max-semi-space-size': [12, 13, 14],
  maglev: [12, 13, 14],
  'invocation-count-for-turbofan': [12, 13, 14],
  'detect-ineffective-gcs-near-heap-limit': [12, 13, 14],
};
const v8Version = Number.parseInt(process.versions.v8, 10);

export const v8Flags = new Optimization(() => {
  if (!isNode) return 'not for this system';
  return Object.values(versionsByFlag).flat().includes(v8Version) ? undefined : 'unlisted V8 version';
});

/** True if this process has so little memory that it spends CPU time to free buffers early. */
export function hasSmallHeap(): boolean {
  return getHeapStatistics().heap_size_limit < 128 * 1024 * 1024;
}

/** Growth of the old generation between two major collections under a heavy load. */
export const fastGrowthPercent = 200;

/** Sets a flag of V8 if this runtime has it. Flags apply to all threads, so an embedded cluster must not leave one changed. */
export function setV8Flag(name: keyof typeof versionsByFlag, value: number | boolean): void {
  if (!v8Flags.isActive || !versionsByFlag[name].includes(v8Version)) return;
  setFlagsFromString(typeof value === 'number' ? `--${name}=${value}` : `--${value ? '' : 'no-'}${name}`);
}

/** Tunes the garbage collector for a process that handles many large buffers. */
export function setHeapFlags(): void {
  // V8 counts the buffers of requests as growth of the heap, and would collect all garbage after every few megabytes of produced records.
  setV8Flag('heap-growing-percent', fastGrowthPercent);
  // With this flag, V8 frees unused buffers when it collects young objects, which takes a tenth of the time. They use more memory until then.
  const minHeapLimit = 2 ** 30;
  if (getHeapStatistics().heap_size_limit >= minHeapLimit) setV8Flag('external-memory-accounted-in-global-limit', true);
  if (!hasSmallHeap()) return;
  // Free dead buffers during the collection, because a background thread falls behind on a busy machine.
  setV8Flag('concurrent-array-buffer-sweeping', false);
  // Optimize only the functions that a heavy load calls. Otherwise, optimized code takes 15 MB of the heap after a while.
  setV8Flag('maglev', false);
  setV8Flag('invocation-count-for-turbofan', 100_000);
}

/** V8's function `gc`. */
type Collector = (options?: { type: 'minor' }) => void;

let collect: Collector | undefined;

/**
 * Collects the garbage of this thread now: only young objects (`minor`), or all objects (`major`). The larger the heap, the longer a major
 * collection blocks.
 */
export function collectGarbage(kind: 'minor' | 'major' = 'major'): void {
  if (!v8Flags.isActive) return;
  collect ??= findCollector() ?? borrowCollector();
  if (kind === 'minor') collect?.({ type: kind });
  else collect?.();
}

/** V8 gives `gc` to the contexts that are created while the flag is on. The function still works afterwards. */
function borrowCollector(): Collector | undefined {
  setV8Flag('expose-gc', true);
  const collector = findCollector();
  // Reset the flag only if `gc` was found. If not, the host has set the flag through --expose-gc-as, or another thread has just reset it.
  if (collector !== undefined) setV8Flag('expose-gc', false);
  return collector;
}

function findCollector(): Collector | undefined {
  return runInNewContext('globalThis.gc') as Collector | undefined;
}
