import { type Clock, NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { HttpProblem, httpProblemOfException } from '../errors/problem.ts';
import type { LiveCaller } from '../security/live-caller.ts';
import type { ClientQuota } from '../server/client-quota.ts';
import type { DurableStreams, OpenStream } from './durable-streams.ts';
import { controlEvent, dataEvent, errorEvent, nextCursor } from './events.ts';
import { isJson, joinMessages, mediaTypeOf } from './messages.ts';
import type { Position } from './offset.ts';

/** Size limit of a response. The message that crosses the limit is still included. */
const maxPageBytes = 1024 * 1024;
/** Time after which an event stream ends. The client then connects again. */
const eventStreamMs = 60_000;

export interface Page {
  readonly body: Buffer;
  readonly isEmpty: boolean;
  readonly next: Position;
  readonly isUpToDate: boolean;
  /** Whether the stream is closed, and has no messages after this page. */
  readonly isClosed: boolean;
}

/** Reads a stream for one request. */
export class StreamReader {
  readonly #streams: DurableStreams;
  readonly #caller: LiveCaller;
  readonly #name: string;
  readonly #quota: ClientQuota;
  readonly #clock: Clock;
  /** Aborted when the client has disconnected or the server stops. */
  readonly #signal: AbortSignal;
  #stream: OpenStream;

  constructor(options: {
    streams: DurableStreams;
    caller: LiveCaller;
    name: string;
    stream: OpenStream;
    quota: ClientQuota;
    clock: Clock;
    signal: AbortSignal;
  }) {
    this.#streams = options.streams;
    this.#caller = options.caller;
    this.#name = options.name;
    this.#stream = options.stream;
    this.#quota = options.quota;
    this.#clock = options.clock;
    this.#signal = options.signal;
  }

  async readPage(from: Position): Promise<Page> {
    const { log, tail, state } = this.#stream;
    const { messages, next } = await log.readMessages(tail, from, maxPageBytes);
    // Authorize this client, because all readers share the latest messages, which may have been fetched with another client's permissions.
    this.#caller.authorize('read', { topic: log.topic.name });
    const isUpToDate = next >= state.tail;
    const isClosed = isUpToDate && state.isClosed === true;
    const body = joinMessages(state.contentType, messages);
    return { body, isEmpty: messages.length === 0, next, isUpToDate, isClosed };
  }

  /** Waits until the stream has messages at a position or is closed, or until the timeout has passed. */
  async waitForMessages(position: Position, timeoutMs: number): Promise<void> {
    const deadline = this.#clock.monotonic() + timeoutMs;
    while (this.#stream.state.tail <= position && !this.#stream.state.isClosed && !this.#signal.aborted) {
      const remainingMs = Math.ceil(deadline - this.#clock.monotonic());
      if (remainingMs <= 0) return;
      const next = await this.#unlessAborted(this.#streams.next(this.#name, this.#stream), remainingMs);
      if (next === undefined) continue;
      this.#caller.authorize('read', { topic: next.log.topic.name });
      this.#stream = next;
      await this.#streams.renew(this.#stream);
    }
  }

  /** Waits for a promise, but not longer than `maxWaitMs`, or until the signal is aborted. */
  #unlessAborted<T>(promise: Promise<T>, maxWaitMs: number): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const stop = () => resolve(undefined);
      const timer = this.#clock.after(maxWaitMs, stop);
      this.#signal.addEventListener('abort', stop, { once: true });
      promise.then(resolve, reject).finally(() => {
        timer.cancel();
        this.#signal.removeEventListener('abort', stop);
      });
    });
  }

  /**
   * Yields the messages after a position as server-sent events, until the stream is closed or {@link eventStreamMs} have passed. An error
   * ends the events, and the client gets the error when it reconnects. A client that has lost its access also gets an error event.
   */
  async *events(from: Position, cursor: string | undefined): AsyncGenerator<string> {
    try {
      yield* this.#events(from, cursor);
    } catch (error) {
      if (!(error instanceof HttpProblem || error instanceof KafkaError || error instanceof NetworkError)) throw error;
      const problem = httpProblemOfException(error, 'read', 'the cluster') as HttpProblem;
      if (problem.status === 401 || problem.status === 403) yield errorEvent(problem);
    }
  }

  async *#events(from: Position, cursor: string | undefined): AsyncGenerator<string> {
    const deadline = this.#clock.monotonic() + eventStreamMs;
    const signal = this.#signal;
    const client = {
      get isClosed() {
        return signal.aborted;
      },
    };
    const encoding = isBinary(this.#stream.state.contentType) ? 'base64' : 'utf8';
    for (let position = from; !signal.aborted; ) {
      const page = await this.readPage(position);
      this.#quota.countResponse(page.body);
      position = page.next;
      const control = controlEvent({ ...page, cursor: nextCursor(this.#clock.now(), cursor) });
      yield page.isEmpty ? control : dataEvent(page.body, encoding) + control;
      const remainingMs = deadline - this.#clock.monotonic();
      if (page.isClosed || remainingMs <= 0) return;
      await this.#quota.countAndWait(0, client);
      if (page.isUpToDate) await this.waitForMessages(position, remainingMs);
    }
  }
}

/** Whether messages of this type are sent as base64 in server-sent events. */
export function isBinary(contentType: string): boolean {
  return !isJson(contentType) && !mediaTypeOf(contentType).startsWith('text/');
}
