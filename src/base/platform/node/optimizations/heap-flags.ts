import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isNode, Optimization } from './optimization.ts';

/**
 * For each V8 flag, the major versions of V8 that are known to have it. V8 has no API that lists its flags, and prints an error for an
 * unknown flag. Add a new version when its `node --v8-options` lists the flag.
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

/** How much V8's old generation may grow between two major collections under heavy load, in percent. */
export const fastGrowthPercent = 200;

/**
 * Sets a V8 flag if this runtime has the flag. A flag applies to all threads of the process, so an embedded cluster must restore any flag
 * that it changes.
 */
export function setV8Flag(name: keyof typeof versionsByFlag, value: number | boolean): void {
  if (!v8Flags.isActive || !versionsByFlag[name].includes(v8Version)) return;
  setFlagsFromString(typeof value === 'number' ? `--${name}=${value}` : `--${value ? '' : 'no-'}${name}`);
}

/** The larger modules of Node that every command loads. */
const neededModules = ['assert', 'child_process', 'crypto', 'perf_hooks', 'worker_threads', 'zlib'];

/** Tunes the garbage collector for a process that handles many large buffers. */
export function setHeapFlags(): void {
  if (!v8Flags.isActive) return;
  // Load these first. Node comes with their compiled code, but V8 rejects it after any change of its flags.
  for (const name of neededModules) process.getBuiltinModule(`node:${name}`);
  // Let the heap grow faster. V8 counts request buffers as heap growth, and would otherwise run a full collection after every few megabytes
  // of produced records.
  setV8Flag('heap-growing-percent', fastGrowthPercent);
  // If the heap limit is large, make V8 free unused buffers in minor collections. Freeing them then takes a tenth of the time. In exchange,
  // more unused buffers stay in memory until they are collected.
  const minHeapLimit = 2 ** 30;
  if (getHeapStatistics().heap_size_limit >= minHeapLimit) setV8Flag('external-memory-accounted-in-global-limit', true);
  if (!hasSmallHeap()) return;
  // Free dead buffers during the collection itself. V8's background thread for this work falls behind on a busy machine.
  setV8Flag('concurrent-array-buffer-sweeping', false);
  // Let V8 optimize only very hot functions. Otherwise, optimized code grows to 15 MB of the heap over time.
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

/** Growth of this thread's buffers at which {@link collectDeadBuffers} collects garbage. */
const maxBufferGrowthBytes = 24 * 1024 * 1024;
/** The lowest size of this thread's buffers since the last collection by {@link collectDeadBuffers}. */
let lowestBufferBytes = Number.POSITIVE_INFINITY;

/**
 * Runs a minor collection if this thread's buffers have grown by 24 MiB. Call it regularly in work that drops large buffers but creates few
 * objects, such as a search. V8 rarely collects garbage during such work, and would keep more than 100 MiB of dead buffers in each thread.
 */
export function collectDeadBuffers(): void {
  if (!v8Flags.isActive) return;
  const bytes = getHeapStatistics().external_memory;
  lowestBufferBytes = Math.min(lowestBufferBytes, bytes);
  if (bytes < lowestBufferBytes + maxBufferGrowthBytes) return;
  collectGarbage('minor');
  lowestBufferBytes = getHeapStatistics().external_memory;
}

/**
 * Gets V8's `gc` function by turning on the flag `expose-gc` for a moment. V8 gives `gc` to each context that is created while the flag is
 * on. The function still works after the flag is turned off.
 */
function borrowCollector(): Collector | undefined {
  setV8Flag('expose-gc', true);
  const collector = findCollector();
  // Turn the flag off only if `gc` was found. `gc` is missing if the host program uses --expose-gc-as, or if another thread has just turned
  // the flag off.
  if (collector !== undefined) setV8Flag('expose-gc', false);
  return collector;
}

function findCollector(): Collector | undefined {
  return runInNewContext('globalThis.gc') as Collector | undefined;
}
