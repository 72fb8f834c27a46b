import { isBytes } from '#util';
import type { FramePart, RawResponse } from './client-connection.ts';
import type { MemoryAccount } from './memory-account.ts';

/**
 * Responses up to this total size are copied into one buffer, because writing several buffers is slower. A file range is always larger than
 * this size.
 */
const maxCopiedBytes = 4096;

/** The entry for one request in a {@link ResponseQueue}. */
export interface QueuedResponse {
  /** The response. Undefined while the request is in progress. */
  response: RawResponse | undefined;
  /** Size of a response that waits for an earlier one, as counted in the memory account. */
  waitingBytes: number;
}

/**
 * Puts the responses of a connection into the order of its requests, because Kafka clients expect this order. A response that is ready
 * before an earlier one waits in the queue.
 */
export class ResponseQueue {
  readonly #memory: () => MemoryAccount;
  /** Entries for requests in progress, and for finished responses that must wait behind these requests. */
  readonly #waiting: QueuedResponse[] = [];
  /** Encoded responses for the next write to the socket. */
  #ready: FramePart[] = [];
  #readyBytes = 0;
  #waitingBytes = 0;
  #hasEnded = false;

  /** @param memory returns the memory account that is charged for responses that wait behind an earlier request */
  constructor(memory: () => MemoryAccount) {
    this.#memory = memory;
  }

  /** Number of requests in progress, including requests whose response waits for an earlier one. */
  get waitingCount(): number {
    return this.#waiting.length;
  }

  /** Size of the responses that wait for an earlier one. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Size of the responses that {@link takeReady} returns next. */
  get readyBytes(): number {
    return this.#readyBytes;
  }

  /** Whether the connection must close after the ready responses, because the next response is 'close'. Later responses are dropped. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Adds a request that is in progress. Call {@link complete} when its response is ready. */
  addRequest(): QueuedResponse {
    const queued: QueuedResponse = { response: undefined, waitingBytes: 0 };
    this.#waiting.push(queued);
    return queued;
  }

  /** Adds the response to a request that was handled immediately. */
  addResponse(response: RawResponse): void {
    if (this.#waiting.length === 0) this.#makeReady(response);
    else this.#waiting.push({ response, waitingBytes: this.#countWaiting(response) });
  }

  /** Stores the response to a queued request. Returns false if the response must wait for an earlier response. */
  complete(queued: QueuedResponse, response: RawResponse): boolean {
    queued.response = response;
    if (this.#waiting[0] !== queued) {
      queued.waitingBytes = this.#countWaiting(response);
      return false;
    }
    let head: QueuedResponse | undefined = queued;
    while (head !== undefined && head.response !== undefined) {
      this.#makeReady(head.response);
      if (head.waitingBytes > 0) this.#release(head.waitingBytes);
      this.#waiting.shift();
      head = this.#waiting[0];
    }
    return true;
  }

  /** Removes and returns the responses that can be sent now. Returns undefined if there are none. */
  takeReady(): readonly FramePart[] | undefined {
    if (this.#ready.length === 0) return undefined;
    const isSmall = this.#ready.length > 1 && this.#readyBytes <= maxCopiedBytes;
    const buffers = isSmall ? [Buffer.concat(this.#ready as Uint8Array[], this.#readyBytes)] : this.#ready;
    this.#ready = [];
    this.#readyBytes = 0;
    return buffers;
  }

  /** Drops all responses, because the connection is closed. */
  clear(): void {
    this.#ready = [];
    this.#waiting.length = 0;
    this.#release(this.#waitingBytes);
  }

  #release(bytes: number): void {
    this.#waitingBytes -= bytes;
    if (bytes > 0) this.#memory().release(bytes);
  }

  #countWaiting(response: RawResponse): number {
    let bytes = 0;
    if (response !== null && response !== 'close') for (const part of response) if (isBytes(part)) bytes += part.length;
    this.#waitingBytes += bytes;
    this.#memory().add(bytes);
    return bytes;
  }

  #makeReady(response: RawResponse): void {
    if (response === null || this.#hasEnded) return;
    if (response === 'close') {
      this.#hasEnded = true;
      return;
    }
    for (const buffer of response) {
      this.#ready.push(buffer);
      this.#readyBytes += buffer.length;
    }
  }
}
