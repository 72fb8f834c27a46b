/**
 * The worker thread for long-running work on records. All brokers in a process share this thread, and it serves their users round-robin.
 */
import { BackgroundThread, ignoreError, isThreadOutOfMemory } from '#platform';
import { KafkaError } from '#protocol';
import { Semaphore } from '#util';
import type { ThreadMessage, ThreadOutcome, ThreadTasks } from './thread-tasks.ts';

/**
 * Maximum bytes of queued input per user. Connection limits do not bound this, because tasks stay queued after their client disconnects.
 */
const maxWaitingBytes = 128 * 1024 * 1024;
const bytesOfEmptyTask = 16 * 1024;

let thread: Promise<BackgroundThread<ThreadMessage, unknown>> | undefined;
/** Lets one task at a time use the thread. Only the oldest task of each user waits for this semaphore. */
const turn = new Semaphore(1);
const queues = new Map<string, { readonly order: Semaphore; bytes: number }>();

/** Loads the thread's code only on first use, because that code includes all schema formats. */
function loadThread() {
  return (thread ??= import('./program-source.ts').then(({ programSource }) => new BackgroundThread(programSource)));
}

/** Starts the thread in advance, so that a task does not wait for it. */
export function startRecordThread(): void {
  void loadThread().then((loaded) => loaded.start(), ignoreError);
}

export interface ThreadRequest<Kind extends keyof ThreadTasks> {
  readonly user: string;
  /** Size of the input. */
  readonly bytes: number;
  /**
   * Creates the task. The call is delayed until the task is about to run, so that queued tasks hold no second copy of their input. The
   * buffers in `transferred` are moved to the thread.
   */
  create(): { readonly task: ThreadTasks[Kind]['task']; readonly transferred: readonly ArrayBuffer[] };
}

/**
 * Runs a task in the record thread. The task waits for the earlier tasks of its user, and for at most one task of each other user. @throws
 * KafkaError THROTTLING_QUOTA_EXCEEDED, MESSAGE_TOO_LARGE
 */
export async function runInRecordThread<Kind extends keyof ThreadTasks>(kind: Kind, request: ThreadRequest<Kind>) {
  const { user, create } = request;
  const bytes = bytesOfEmptyTask + request.bytes;
  const queue = queues.get(user) ?? { order: new Semaphore(1), bytes: 0 };
  if (queue.bytes >= maxWaitingBytes)
    throw new KafkaError('THROTTLING_QUOTA_EXCEEDED', 'too many large records of this user wait to be decoded or validated; retry later');
  queues.set(user, queue);
  queue.bytes += bytes;
  const send = async () => {
    const loaded = await loadThread();
    const { task, transferred } = create();
    return (await loaded.run({ kind, task } as ThreadMessage, transferred)) as ThreadOutcome<Kind>;
  };
  try {
    return await queue.order.run(() => turn.run(send));
  } catch (error) {
    if (!isThreadOutOfMemory(error)) throw error;
    throw new KafkaError('MESSAGE_TOO_LARGE', 'the record needs more memory than this broker has for it; raise memory.max.bytes');
  } finally {
    if ((queue.bytes -= bytes) === 0) queues.delete(user);
  }
}
