/** The program of the thread that searches record batches. Responds to each {@link BatchSearch} with a {@link SearchOutcome}. */
import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';
import { collectGarbage } from '#platform/node/tricks/heap-flags.ts';
import { KafkaError } from '#protocol/records/index.ts';
import { type BatchSearch, type SearchResult, searchBatches } from './search-batches.ts';

/** The result or the message of an INVALID_RECORD error, and the CPU time. A message to another thread cannot contain a KafkaError. */
export type SearchOutcome = (SearchResult | { readonly invalidRecord: string }) & { readonly busyMs: number };

/** Increase of this thread's nice value, so that requests get the CPU first during a long search. */
const niceness = 5;
const maxNiceness = 19;
/** A search of more bytes triggers a garbage collection. Otherwise, V8 would keep about 100 MB of large buffers. */
const maxGarbageBytes = 8 * 1024 * 1024;
/** Number of messages that this thread handles at normal priority, so that the first matches appear soon. */
let messagesBeforeLowPriority = 200;

parentPort!.on('message', (search: BatchSearch) => {
  // On Linux, this changes only the current thread. On other systems, it would change the whole process.
  if (--messagesBeforeLowPriority === 0 && process.platform === 'linux') setPriority(Math.min(getPriority() + niceness, maxNiceness));
  const before = process.threadCpuUsage();
  const outcome = run(search);
  const { user, system } = process.threadCpuUsage(before);
  parentPort!.postMessage({ ...outcome, busyMs: (user + system) / 1000 } satisfies SearchOutcome);
  if ('bytes' in outcome && outcome.bytes > maxGarbageBytes) collectGarbage();
});

function run(search: BatchSearch): SearchResult | { invalidRecord: string } {
  try {
    return searchBatches(search);
  } catch (error) {
    if (error instanceof KafkaError) return { invalidRecord: error.message };
    throw error;
  }
}
