import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { type Clock, Semaphore } from '#platform';
import type { MemoryAccount } from '#transport';
import { HttpProblem } from '../errors/problem.ts';
import type { HttpLimits } from '../server/http-limits.ts';
import { isNdjson } from './media-type.ts';
import { onResponseEnd } from './response-end.ts';

/** Minimum memory of a request that counts towards the memory budget. Smaller requests are not counted, to keep them fast. */
const minCountedBytes = 4 * 1024;
/** Size up to which a body is accepted even if the memory for HTTP is used up. Larger bodies wait or are rejected. */
const smallBodyBytes = 64 * 1024;
/** Copies of a message in memory while a request is handled: as JSON, as text and in a record batch. */
const copiesOfRequest = 3;
/** Copies of a response in memory while it is sent: as text and as UTF-8. */
const copiesOfResponse = 2;

/** The parts of the memory for HTTP that unread responses can take. */
const shares = { withoutLogin: 1 / 4, ofUser: 1 / 2 };

interface BodyMemoryOptions {
  readonly memory: MemoryAccount;
  readonly clock: Clock;
  readonly limits: HttpLimits;
}

/** Counts what JSON bodies are parsed to. This can be 30 times their size, and is known only after they were read. */
export class BodyMemory {
  readonly #options: BodyMemoryOptions;
  /** Lets one request exceed the budget. Each waiting request holds the memory of its bytes, so all of them could wait for each other. */
  readonly #overdraft = new Semaphore(1);

  constructor(options: BodyMemoryOptions) {
    this.#options = options;
  }

  /** @returns a function that releases the memory @throws HttpProblem 503 after {@link HttpLimits.memoryTimeoutMs} */
  async reserveParsed(bytes: number): Promise<() => void> {
    const { memory, clock, limits } = this.#options;
    if (bytes <= smallBodyBytes) memory.add(bytes);
    if (bytes <= smallBodyBytes || memory.tryReserve(bytes)) return () => memory.release(bytes);
    const timeout = new AbortController();
    const timer = clock.after(limits.memoryTimeoutMs, () => timeout.abort(memoryUsedUpError('Nothing was changed; retry later.')));
    await this.#overdraft.acquire(timeout.signal);
    timer.cancel();
    memory.add(bytes);
    return () => {
      memory.release(bytes);
      this.#overdraft.release();
    };
  }
}

/**
 * Counts the bodies of HTTP requests and responses in the memory budget. While the memory for HTTP is used up, a large request waits before
 * its body is read. After {@link HttpLimits.memoryTimeoutMs}, the client gets status 503. A large response is replaced by status 503
 * immediately, unless it has the results of written records.
 */
export function limitBodyMemory(application: FastifyInstance, { memory, clock, limits }: BodyMemoryOptions): void {
  application.addHook('onRequest', (request, reply, done) => {
    const bytes = isStreamed(request) ? 0 : bodyBytesOf(request.headers, limits.bodyBytes) * copiesOfRequest;
    if (bytes < minCountedBytes) {
      done();
      return;
    }
    const start = () => {
      timer?.cancel();
      onResponseEnd(reply.raw, () => memory.release(bytes));
      done();
    };
    let timer: ReturnType<Clock['after']> | undefined;
    if (bytes <= smallBodyBytes * copiesOfRequest) {
      memory.add(bytes);
      start();
      return;
    }
    const cancel = memory.reserve(bytes, start);
    if (cancel === undefined) start();
    else
      timer = clock.after(limits.memoryTimeoutMs, () => {
        cancel();
        done(memoryUsedUpError('Nothing was changed; retry later.'));
      });
  });
  const responses = new ResponseShares(memory);
  application.addHook('onSend', (request, reply, payload, done) => {
    const { route, api } = request;
    const { problems } = api;
    const length = typeof payload === 'string' || Buffer.isBuffer(payload) ? payload.length : 0;
    const bytes = length * copiesOfResponse;
    if (length <= smallBodyBytes) {
      done();
    } else if (responses.isFull(request) && route?.quota !== 'produced') {
      const problem = memoryUsedUpError('Retry later.');
      reply.code(problem.status).headers(problem.headers).header('content-type', problems.contentType).removeHeader('content-length');
      done(null, problems.serialize(problem));
    } else {
      onResponseEnd(reply.raw, responses.add(request, bytes));
      // Encoding a large response takes about as long as building it.
      if (clock.scheduler.admit(() => done())) done();
    }
  });
}

/** The memory of responses that their clients have not read yet. Neither one user nor the pages without a login can take all of it. */
class ResponseShares {
  readonly #memory: MemoryAccount;
  readonly #bytesByOwner = new Map<string | undefined, number>();

  constructor(memory: MemoryAccount) {
    this.#memory = memory;
  }

  isFull(request: FastifyRequest): boolean {
    const owner = ownerOf(request);
    const share = owner === undefined ? shares.withoutLogin : shares.ofUser;
    return this.#memory.isFull || (this.#bytesByOwner.get(owner) ?? 0) >= this.#memory.limitBytes * share;
  }

  /** @returns a function that releases the memory */
  add(request: FastifyRequest, bytes: number): () => void {
    const owner = ownerOf(request);
    const count = (added: number) => {
      const total = (this.#bytesByOwner.get(owner) ?? 0) + added;
      if (total === 0) this.#bytesByOwner.delete(owner);
      else this.#bytesByOwner.set(owner, total);
    };
    count(bytes);
    this.#memory.add(bytes);
    return () => {
      count(-bytes);
      this.#memory.release(bytes);
    };
  }
}

/** Undefined for a page that needs no login. */
function ownerOf({ route, headers, login }: FastifyRequest): string | undefined {
  return route?.needsLogin?.(headers) === false ? undefined : login?.principal.name;
}

/** True if the route reads the body as an endless stream. Such a route counts the memory of the body itself. */
function isStreamed({ route, headers }: FastifyRequest): boolean {
  return route?.kind === 'raw' && route.hasEndlessBody === true && isNdjson(headers);
}

/** Body size according to the headers. The size of a chunked body is unknown, so the maximum is assumed. */
function bodyBytesOf(headers: IncomingHttpHeaders, maxBodyBytes: number): number {
  if (headers['transfer-encoding'] !== undefined) return maxBodyBytes;
  const length = Number(headers['content-length'] ?? 0);
  // RequestBody rejects bodies that are too large.
  return length <= maxBodyBytes ? length : 0;
}

export function memoryUsedUpError(advice: string): HttpProblem {
  return new HttpProblem(503, 'OVERLOADED', `The broker's memory for HTTP requests is used up. ${advice}`);
}
