/**
 * The messages to and from the worker thread that processes records. Messages must be plain data, so errors are returned in fields instead
 * of being thrown.
 */

import type { PayloadTask } from '../schemas/payload-tasks.ts';
import type { BatchSearch, SearchResult } from './search-batches.ts';
import type { UnknownSchema } from './search-decoder.ts';
import type { SentSchema } from './sent-schemas.ts';

export interface ThreadTasks {
  readonly search: {
    readonly task: BatchSearch;
    readonly outcome: (SearchResult | { readonly invalidRecord: string }) & { readonly unknown: readonly UnknownSchema[] };
  };
  readonly payload: {
    /** If `schema` is undefined, the payload is treated as Protobuf without a schema. */
    readonly task: { readonly schema: SentSchema | undefined; readonly work: PayloadTask };
    readonly outcome: { readonly result: unknown } | { readonly field: string; readonly reason: string; readonly isLimit: boolean };
  };
}

export type ThreadMessage = { [Kind in keyof ThreadTasks]: { kind: Kind; task: ThreadTasks[Kind]['task'] } }[keyof ThreadTasks];

/** `busyMs` is CPU time. */
export type ThreadOutcome<Kind extends keyof ThreadTasks> = ThreadTasks[Kind]['outcome'] & { readonly busyMs: number };
