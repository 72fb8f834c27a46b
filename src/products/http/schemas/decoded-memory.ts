/** Bounds the memory of decoded records. A few bytes can decode to 8 MiB, and the size is known only afterwards. */

import type { ServerResponse } from 'node:http';
import type { ResultMemory } from '#client';
import { schemaLimits } from '#schemas/model/limits.ts';
import type { MemoryAccount } from '#transport';
import { getOrInsert } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import { onResponseEnd } from '../request/response-end.ts';

/** Decoded JSON up to this length per request does not count towards the memory budget, so that small reads never wait. */
const freeLength = 128 * 1024;
/** Copies of the JSON in memory: as a result, and in the text of the response. */
const copies = 2;
/** The fraction of the HTTP memory budget that one user's decoded records may fill. Above it, the requests of that user wait. */
const shareOfUser = 1 / 6;
/** The memory limit for all users together is at least this high, so that one user cannot block the other users on a small broker. */
const minTotalBytes = 4 * copies * schemaLimits.maxPayloadBytes;

interface User {
  /** The bytes charged to each request, with the oldest request first. */
  readonly held: Map<DecodedResults, number>;
  bytes: number;
  /** Whether a slow decode of this user is running. Only one runs at a time, because the size of its result is not known yet. */
  isDecoding: boolean;
}

interface Waiter {
  readonly request: DecodedResults;
  start(): void;
  fail(error: Error): void;
}

/** Tracks the decoded JSON of all requests. The JSON counts towards the HTTP memory budget until the request moves it into the response. */
export class DecodedMemory {
  readonly #memory: MemoryAccount;
  readonly #users = new Map<string, User>();
  readonly #waiting = new Set<Waiter>();
  #bytes = 0;

  constructor(memory: MemoryAccount) {
    this.#memory = memory;
  }

  /**
   * Whether a request may decode more records. Among a user's requests that hold memory, the oldest may always continue. Otherwise, several
   * half-finished requests could deadlock.
   */
  hasRoom(request: DecodedResults): boolean {
    const { limitBytes } = this.#memory;
    const user = this.#users.get(request.user);
    if ((user?.bytes ?? 0) < limitBytes * shareOfUser && this.#bytes < Math.max(limitBytes, minTotalBytes)) return true;
    return user?.held.keys().next().value === request;
  }

  /** Whether this request holds memory while another request is waiting for memory. */
  isBlocking(request: DecodedResults): boolean {
    return this.#users.get(request.user)?.held.has(request) === true && [...this.#waiting].some((each) => !this.hasRoom(each.request));
  }

  /** Sets the memory that a request holds. */
  count(request: DecodedResults, bytes: number): void {
    const user = this.#userOf(request);
    const added = bytes - (user.held.get(request) ?? 0);
    if (bytes === 0) user.held.delete(request);
    else user.held.set(request, bytes);
    user.bytes += added;
    this.#bytes += added;
    const share = this.#memory.shareOf(request.user);
    if (added > 0) share.add(added);
    else {
      share.release(-added);
      this.#startWaiting();
    }
  }

  /**
   * Waits until the request may start a slow decode: memory is available, and no other slow decode of the user is running. Call {@link
   * endTurn} after the decode.
   */
  takeTurn(request: DecodedResults): Promise<void> {
    return new Promise((start, fail) => {
      this.#waiting.add({ request, start, fail });
      this.#startWaiting();
    });
  }

  endTurn(request: DecodedResults): void {
    this.#userOf(request).isDecoding = false;
    this.#startWaiting();
  }

  /** Fails the waiting decodes of a request. */
  cancel(request: DecodedResults): void {
    for (const waiter of this.#waiting) if (waiter.request === request && this.#waiting.delete(waiter)) waiter.fail(endedError());
  }

  #startWaiting(): void {
    for (const waiter of this.#waiting) {
      const user = this.#userOf(waiter.request);
      if (user.isDecoding || !this.hasRoom(waiter.request)) continue;
      user.isDecoding = true;
      this.#waiting.delete(waiter);
      waiter.start();
    }
    for (const [name, user] of this.#users) if (user.bytes === 0 && !user.isDecoding) this.#users.delete(name);
  }

  #userOf({ user: name }: DecodedResults): User {
    return getOrInsert(this.#users, name, () => ({ held: new Map(), bytes: 0, isDecoding: false }));
  }
}

/** The decoded JSON that one request holds. */
export class DecodedResults implements ResultMemory {
  readonly user: string;
  readonly #all: DecodedMemory;
  /** The HTTP response. Undefined once this object listens for the end of the response. */
  #response: ServerResponse | undefined;
  #length = 0;
  #isClosed = false;

  constructor(all: DecodedMemory, user: string, response: ServerResponse) {
    this.#all = all;
    this.user = user;
    this.#response = response;
  }

  get length(): number {
    return this.#length;
  }

  get hasRoom(): boolean {
    return this.#length <= freeLength || this.#all.hasRoom(this);
  }

  get isBlocking(): boolean {
    return this.#all.isBlocking(this);
  }

  add(length: number): void {
    if (!this.#isClosed) this.#resize(this.#length + length);
  }

  /** Releases the memory of decoded results with this total length. Call it after a stream has sent them. */
  release(length: number): void {
    this.add(-length);
  }

  /**
   * Waits until it is this request's turn to decode, and then runs `decode`.
   * @throws HttpProblem if the request ends before `decode` starts
   */
  async run<Result>(decode: () => Promise<Result>): Promise<Result> {
    if (this.#response !== undefined) onResponseEnd(this.#response, () => this.close());
    this.#response = undefined;
    if (this.#isClosed) throw endedError();
    await this.#all.takeTurn(this);
    try {
      return await decode();
    } finally {
      this.#all.endTurn(this);
    }
  }

  /**
   * Releases the memory of the decoded JSON. Call it when the route has returned. From then on, the JSON counts as memory of the response
   * instead.
   */
  close(): void {
    this.#isClosed = true;
    if (this.#response === undefined) this.#all.cancel(this);
    this.#resize(0);
  }

  #resize(length: number): void {
    const wasCounted = this.#length > freeLength;
    this.#length = length;
    if (wasCounted || length > freeLength) this.#all.count(this, length > freeLength ? length * copies : 0);
  }
}

function endedError(): HttpProblem {
  return new HttpProblem(503, 'OVERLOADED', 'The request ended while it waited for memory to decode a record. Retry later.');
}
