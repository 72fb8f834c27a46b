import { createParser, type EventSourceMessage } from 'eventsource-parser';
import { KafkaHttpError } from './error.ts';
import { fromJson } from './from-json.ts';
import type { Input, RequestOptions, Requests, RouteCall } from './requests.ts';
import { wait } from './wait.ts';

/** Maximum number of response bytes to parse at once, so that a web page stays responsive. */
const maxPartBytes = 64 * 1024;

/** Progress of a search. */
export interface SearchProgress {
  /** Number of records that were read, including those that do not match. */
  readonly scanned: number;
  /** Number of records between the start and the end of the search. */
  readonly total: number;
  /** Size of the records that were read, as stored in the log. */
  readonly bytes: number;
  /** Timestamp of the latest records; -1 if there is none. */
  readonly timestamp: number;
}

export interface StreamOptions extends RequestOptions {
  /** Called about twice a second, even while no record matches. */
  readonly onProgress?: (progress: SearchProgress) => void;
  /** Called with the cursor before the first record, and with the current cursor when the broker reports progress. */
  readonly onPosition?: (cursor: string) => void;
  /** Called for a range of offsets whose records no longer exist, for example because of the topic's retention. */
  readonly onGap?: (gap: { topic: string; partition: number; from: number | string; to: number | string; reason: string }) => void;
}

/**
 * Follows the records of topics. After a lost connection, continues after the last record that was received. To continue later, pass the
 * `cursor` of the last record as `from`.
 */
export async function* followRecords(
  requests: Requests,
  call: RouteCall,
  input: Input,
  options: StreamOptions = {},
): AsyncGenerator<unknown, void, undefined> {
  const { signal, headers, onGap, onProgress, onPosition } = options;
  const query = onProgress === undefined ? input : { progress: true, ...input };
  /** Progress of earlier requests. */
  let previous = { scanned: 0, bytes: 0 };
  let progress: SearchProgress | undefined;
  let remaining = input['limit'] === undefined ? undefined : Number(input['limit']);
  let cursor: string | undefined;
  let retryMs = 1_000;
  while (remaining === undefined || remaining > 0) {
    const position = cursor === undefined ? {} : { from: cursor, offset: undefined };
    const request = { ...query, ...position, limit: remaining };
    const response = await requests.send(call, request, { ...options, headers: { ...headers, accept: 'text/event-stream' } });
    let lastId = cursor;
    const events: EventSourceMessage[] = [];
    const parser = createParser({
      onEvent: (event) => events.push(event),
      onId: (id) => {
        lastId = id;
      },
      onRetry: (ms) => {
        retryMs = ms;
      },
    });
    for await (const text of textOf(response, signal)) {
      parser.feed(text);
      for (const { event = 'message', id, data } of events.splice(0)) {
        if (event === 'end') return;
        if (event === 'error') throw new KafkaHttpError(JSON.parse(data));
        cursor = id;
        if (event === 'gap') onGap?.(JSON.parse(data));
        if (event === 'position' || event === 'progress') onPosition?.(cursor!);
        if (event === 'progress') {
          const { scanned, total, bytes, timestamp } = JSON.parse(data) as SearchProgress;
          progress = { scanned: previous.scanned + scanned, total: previous.scanned + total, bytes: previous.bytes + bytes, timestamp };
          onProgress?.(progress);
        }
        if (event !== 'message') continue;
        if (remaining !== undefined) remaining--;
        yield Object.assign(fromJson(data) as object, { cursor });
      }
      cursor = lastId;
    }
    previous = progress ?? previous;
    if (remaining !== 0) await wait(retryMs, signal);
  }
}

/** Yields the text of a response. If the connection is lost, the text ends without an error. */
async function* textOf({ body }: Response, signal: AbortSignal | undefined): AsyncGenerator<string> {
  if (body === null) return;
  const reader = body.getReader();
  const decoder = new TextDecoder();
  try {
    for (;;) {
      const { value } = await reader.read().catch(() => {
        signal?.throwIfAborted();
        return { value: undefined };
      });
      if (value === undefined) return;
      for (let start = 0; start < value.length; start += maxPartBytes)
        yield decoder.decode(value.subarray(start, start + maxPartBytes), { stream: true });
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}
