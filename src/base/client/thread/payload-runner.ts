import type { Clock } from '#platform';
import { KafkaError } from '#protocol';
import { PayloadError, PayloadLimitError } from '#schemas/model/errors.ts';
import type { SchemaText } from '#schemas/model/format.ts';
import { interrupted, tryBriefly } from '#schemas/model/payload-work.ts';
import { type DecodedPart, jsonOfPart } from '#text';
import {
  describeDecodingLimit,
  type PayloadResult,
  type PayloadSchema,
  type PayloadTask,
  runPayloadTask,
} from '../schemas/payload-tasks.ts';
import { runInRecordThread } from './record-thread.ts';
import { toSentSchema } from './sent-schemas.ts';

/** How long one payload may block the event loop. */
const maxInlineMs = 4;
/**
 * Maximum size of an input that is processed on the event loop. Larger inputs go straight to the worker thread, because the time limit
 * cannot interrupt JSON parsing or text copying.
 */
const maxInlineBytes = 32 * 1024;
/**
 * Maximum size of an Avro or Protobuf payload that is validated on the event loop. The limit is higher than for other tasks, because
 * validation skips strings without decoding them.
 */
const maxSkippedBytes = 1024 * 1024;

/** A parsed schema and its text. For Protobuf without a schema, there is no text. */
export interface RunnableSchema {
  readonly schema: PayloadSchema;
  readonly text: SchemaText | undefined;
}

export interface PayloadRunner {
  /**
   * Runs a task on a payload. Returns a promise only if the task runs in another thread. @throws PayloadError; KafkaError if the user has
   * too many queued tasks
   */
  run<Task extends PayloadTask>(codec: RunnableSchema, task: Task): PayloadResult<Task> | Promise<PayloadResult<Task>>;
}

/** Tracks the memory of the decoded JSON that a caller holds. Delays further decoding while too much memory is in use. */
export interface ResultMemory {
  /** Whether there is enough memory to add a short result without waiting. */
  readonly hasRoom: boolean;
  add(length: number): void;
  /**
   * Waits until memory is available, and then calls `decode`, whose result can have any size. `decode` must count its result with {@link
   * add}.
   */
  run<Result>(decode: () => Promise<Result>): Promise<Result>;
}

/** Runs every task on the event loop, however long it takes. For a process that serves no other users, such as a CLI command. */
export const blockingRunner: PayloadRunner = { run: ({ schema }, task) => runPayloadTask(schema, task) as never };

/**
 * Processes the payloads of one user of a server. A task starts on the event loop. If it takes more than a few milliseconds, it is
 * restarted in the worker thread.
 */
export class SharingRunner implements PayloadRunner {
  readonly #clock: Clock;
  readonly #user: string;
  readonly #onThreadTime: (busyMs: number) => void;
  readonly #results: ResultMemory | undefined;

  /** @param onThreadTime called with the CPU time that a task has used in the worker thread */
  constructor(clock: Clock, user: string, onThreadTime: (busyMs: number) => void, results?: ResultMemory) {
    this.#clock = clock;
    this.#user = user;
    this.#onThreadTime = onThreadTime;
    this.#results = results;
  }

  run<Task extends PayloadTask>(codec: RunnableSchema, task: Task): PayloadResult<Task> | Promise<PayloadResult<Task>> {
    const { schema } = codec;
    const bytes = sizeOf(task);
    const results = task.action === 'decode' || task.action === 'decodePart' ? this.#results : undefined;
    if (results?.hasRoom !== false && bytes <= (task.action === 'validate' && schema.type !== 'JSON' ? maxSkippedBytes : maxInlineBytes)) {
      let deadline: number | undefined;
      const isOverdue = () => {
        const now = this.#clock.monotonic();
        return now > (deadline ??= now + maxInlineMs);
      };
      const result = tryBriefly(() => runPayloadTask(schema, task), isOverdue);
      if (result !== interrupted) return counted(result, results) as PayloadResult<Task>;
    }
    const runInThread = async () => counted(await this.#runInThread(codec, task), results);
    return (results === undefined ? runInThread() : results.run(runInThread)) as Promise<PayloadResult<Task>>;
  }

  async #runInThread({ text }: RunnableSchema, task: PayloadTask): Promise<unknown> {
    const create = () => {
      // Copy the payload, because a message to the thread would include the payload's whole underlying buffer.
      const copy = 'payload' in task ? new Uint8Array(task.payload) : undefined;
      const work = copy === undefined ? task : { ...task, payload: copy as Buffer };
      return { task: { schema: text && toSentSchema(text), work }, transferred: copy === undefined ? [] : [copy.buffer] };
    };
    const outcome = await runInRecordThread('payload', { user: this.#user, bytes: sizeOf(task), create }).catch((error: unknown) => {
      if (!(error instanceof KafkaError) || error.errorName !== 'MESSAGE_TOO_LARGE') throw error;
      const limit = new PayloadLimitError('', error.message);
      // This task returns its errors, so that the other records of a read are still shown.
      if (task.action === 'decodePart') return { result: { error: describeDecodingLimit(limit) }, busyMs: 0 };
      throw limit;
    });
    this.#onThreadTime(outcome.busyMs);
    if (!('result' in outcome)) throw new (outcome.isLimit ? PayloadLimitError : PayloadError)(outcome.field, outcome.reason);
    const { result } = outcome;
    return ArrayBuffer.isView(result) ? Buffer.from(result.buffer, result.byteOffset, result.byteLength) : result;
  }
}

function counted(result: unknown, results: ResultMemory | undefined): unknown {
  results?.add((typeof result === 'string' ? result : jsonOfPart(result as DecodedPart))?.length ?? 0);
  return result;
}

function sizeOf(task: PayloadTask): number {
  return 'payload' in task ? task.payload.length : 'json' in task ? task.json.length : 0;
}
