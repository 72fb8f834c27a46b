import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { type Clock, getOrInsert, queueMicrotask, Semaphore } from '#platform';
import { MemoryAccount } from '#transport';
import { HttpProblem } from '../errors/problem.ts';
import { slicesOf } from '../json.ts';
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
/** A longer response is encoded in steps. A socket would encode it at once, at about 2 ms for each MiB. */
const maxUnslicedLength = 2 * 1024 * 1024;

/** The parts of the memory for HTTP that the requests and the unread responses of one owner can take. */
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
 * immediately, unless it has the results of written records, or needs no more memory than its request has waited for.
 */
export function limitBodyMemory(application: FastifyInstance, { memory, clock, limits }: BodyMemoryOptions): void {
  const owners = new OwnerShares(memory);
  const reservationOf = (request: FastifyRequest) =>
    isStreamed(request) ? 0 : bodyBytesOf(request.headers, limits.bodyBytes) * copiesOfRequest;
  application.addHook('onRequest', (request, reply, done) => {
    const bytes = reservationOf(request);
    if (bytes < minCountedBytes) {
      done();
      return;
    }
    let timer: ReturnType<Clock['after']> | undefined;
    let isStarted = false;
    const release = owners.reserve(request, bytes, () => {
      isStarted = true;
      timer?.cancel();
      onResponseEnd(reply.raw, () => queueMicrotask(() => release()));
      done();
    });
    if (isStarted) return;
    timer = clock.after(limits.memoryTimeoutMs, () => {
      release();
      done(memoryUsedUpError('Nothing was changed; retry later.'));
    });
  });
  application.addHook('onSend', (request, reply, payload, done) => {
    const { route, api } = request;
    const { problems } = api;
    const length = typeof payload === 'string' || Buffer.isBuffer(payload) ? payload.length : 0;
    const bytes = length * copiesOfResponse;
    if (length <= smallBodyBytes) {
      done();
    } else if (owners.isFull(request) && route?.quota !== 'produced' && bytes > reservationOf(request)) {
      const problem = memoryUsedUpError('Retry later.');
      reply.code(problem.status).headers(problem.headers).header('content-type', problems.contentType).removeHeader('content-length');
      done(null, problems.serialize(problem));
    } else {
      onResponseEnd(reply.raw, owners.add(request, bytes));
      // Encoding a large response takes about as long as building it.
      if (typeof payload === 'string' && length > maxUnslicedLength)
        encodeLater(payload, clock).then((encoded) => done(null, encoded), done);
      else if (clock.scheduler.admit(() => done())) done();
    }
  });
}

/** Encodes a response as long work, so that new requests overtake it. */
async function encodeLater(text: string, { scheduler }: Clock): Promise<Buffer> {
  await scheduler.pause();
  const bytes = Buffer.allocUnsafe(Buffer.byteLength(text));
  let offset = 0;
  for (const slice of slicesOf(text)) {
    await scheduler.pause();
    offset += bytes.write(slice, offset);
  }
  return bytes;
}

/** Gives each owner an account within the memory for HTTP, so that neither one user nor the pages without a login can take all of it. */
class OwnerShares {
  readonly #memory: MemoryAccount;
  readonly #shares = new Map<string | undefined, { readonly account: MemoryAccount; users: number }>();

  constructor(memory: MemoryAccount) {
    this.#memory = memory;
  }

  isFull(request: FastifyRequest): boolean {
    return this.#memory.isFull || this.#shares.get(ownerOf(request))?.account.isFull === true;
  }

  /** Counts memory that is in use already. @returns a function that releases it */
  add(request: FastifyRequest, bytes: number): () => void {
    const { account, close } = this.#open(request);
    for (const each of [account, this.#memory]) each.add(bytes);
    return () => {
      for (const each of [account, this.#memory]) each.release(bytes);
      close();
    };
  }

  /**
   * Waits for room in the share of the owner, and for a large body also in the whole memory.
   * @returns a function that releases the memory, or ends the wait
   */
  reserve(request: FastifyRequest, bytes: number, onReserved: () => void): () => void {
    const { account, close } = this.#open(request);
    const undo = [close];
    const take = (from: MemoryAccount, next: () => void) => {
      const cancel = from.reserve(bytes, () => undo.length > 0 && next());
      undo.push(cancel ?? (() => from.release(bytes)));
      if (cancel === undefined) next();
    };
    take(account, () => {
      if (bytes > smallBodyBytes * copiesOfRequest) return take(this.#memory, onReserved);
      this.#memory.add(bytes);
      undo.push(() => this.#memory.release(bytes));
      onReserved();
    });
    return () => {
      for (const step of undo.splice(0)) step();
    };
  }

  #open(request: FastifyRequest): { readonly account: MemoryAccount; readonly close: () => void } {
    const owner = ownerOf(request);
    const limitBytes = this.#memory.limitBytes * (owner === undefined ? shares.withoutLogin : shares.ofUser);
    const share = getOrInsert(this.#shares, owner, () => ({ account: new MemoryAccount(limitBytes), users: 0 }));
    share.users++;
    return { account: share.account, close: () => void (--share.users === 0 && this.#shares.delete(owner)) };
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
