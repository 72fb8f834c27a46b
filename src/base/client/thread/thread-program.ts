/**
 * Entry point of the record thread. The thread searches record batches, and processes payloads that would take too long on the main thread.
 */
import { getPriority, setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';
import { collectDeadBuffers, collectGarbage } from '#platform/node/optimizations/heap-flags.ts';
import { KafkaError } from '#protocol/records/index.ts';
import { PayloadError, PayloadLimitError } from '#schemas/model/errors.ts';
import { runPayloadTask } from '../schemas/payload-tasks.ts';
import { type BatchSearch, searchBatches } from './search-batches.ts';
import { SearchDecoder } from './search-decoder.ts';
import { parseOnce } from './sent-schemas.ts';
import type { ThreadMessage, ThreadTasks } from './thread-tasks.ts';

/** Increase of this thread's nice value, so that requests get the CPU first during a long search. */
const niceness = 5;
const maxNiceness = 19;
/**
 * Garbage is collected after a search that has processed more than this share of its limit, which is lower on a small broker. Otherwise, V8
 * would keep about 100 MB of large buffers.
 */
const maxGarbageShare = 0.5;
/**
 * Number of messages that this thread handles before it lowers its priority. Starting at normal priority makes the first matches appear
 * sooner.
 */
let messagesBeforeLowPriority = 200;

// The main thread sends the next message only after it has received the response. An unexpected error ends this thread and fails the
// current task.
parentPort!.on('message', async ({ kind, task }: ThreadMessage) => {
  // On Linux, this changes only the current thread. On other systems, it would change the whole process.
  if (--messagesBeforeLowPriority === 0 && process.platform === 'linux') setPriority(Math.min(getPriority() + niceness, maxNiceness));
  const before = process.threadCpuUsage();
  const outcome = await (kind === 'search' ? search(task) : workOnPayload(task));
  const { user, system } = process.threadCpuUsage(before);
  parentPort!.postMessage({ ...outcome, busyMs: (user + system) / 1000 });
  if (kind === 'search' && 'bytes' in outcome && outcome.bytes > task.maxBytes * maxGarbageShare) collectGarbage();
  else collectDeadBuffers();
});

async function search(task: BatchSearch): Promise<ThreadTasks['search']['outcome']> {
  const decoder = task.schemas && (await SearchDecoder.create(task.schemas));
  try {
    return { ...searchBatches(task, decoder), unknown: decoder?.unknown ?? [] };
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return { invalidRecord: error.message, unknown: decoder?.unknown ?? [] };
  }
}

async function workOnPayload({ schema, work }: ThreadTasks['payload']['task']): Promise<ThreadTasks['payload']['outcome']> {
  const parsed = schema === undefined ? (await import('#schemas/formats.ts')).unknownSchema : await parseOnce(schema);
  try {
    // Restore the Buffer, which arrives in this thread as a plain Uint8Array.
    const task = 'payload' in work ? { ...work, payload: Buffer.from(work.payload.buffer) } : work;
    return { result: runPayloadTask(parsed, task) };
  } catch (error) {
    if (!(error instanceof PayloadError)) throw error;
    return { field: error.field, reason: error.reason, isLimit: error instanceof PayloadLimitError };
  }
}
