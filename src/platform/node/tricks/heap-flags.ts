import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** Tunes the garbage collector for a process that handles many large buffers. */
export function setHeapFlags(): void {
  // V8 counts the buffers of requests as growth of the heap, and would collect all garbage after every few megabytes of produced records.
  setFlagsFromString('--heap-growing-percent=200');
  // With this flag, V8 frees unused buffers when it collects young objects, which takes a tenth of the time. They use more memory until then.
  const minHeapLimit = 2 ** 30;
  if (getHeapStatistics().heap_size_limit >= minHeapLimit) setFlagsFromString('--external-memory-accounted-in-global-limit');
}

let collect: (() => void) | undefined;

/** Collects all garbage of this thread now. Only for background threads, because it blocks for as long as the heap is large. */
export function collectGarbage(): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
  }
  collect();
}
