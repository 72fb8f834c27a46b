import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { type Clock, queueMicrotask } from '#platform';
import { connectionOf, type MemoryAccount } from '#transport';
import { Semaphore } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import { encodeInSteps, lengthOf } from '../json.ts';
import type { HttpLimits } from '../server/http-limits.ts';
import { isNdjson } from './media-type.ts';
import { onResponseEnd } from './response-end.ts';

/** Minimum memory of a request that counts towards the memory budget. Smaller requests are not counted, to keep them fast. */
const minCountedBytes = 4 * 1024;
/** Size up to which a body is accepted even if the memory for HTTP is used up. Larger bodies wait or are rejected. */
const smallBodyBytes = 64 * 1024;
/** Number of copies of a message in memory while a request is handled: as JSON, as text and in a record batch. */
const copiesOfRequest = 3;
/** Copies of a response in memory while it is sent: as text and as UTF-8. */
const copiesOfResponse = 2;
/** Responses longer than this are encoded as UTF-8 in steps. The socket would encode them in one blocking call, at about 2 ms per MiB. */
const maxUnslicedLength = 2 * 1024 * 1024;

interface BodyMemoryOptions {
  readonly memory: MemoryAccount;
  readonly clock: Clock;
  readonly limits: HttpLimits;
}

/**
 * Counts the memory of parsed JSON bodies. A parsed body can need 30 times its size in bytes, and the amount is known only after the body
 * has been read.
 */
export class BodyMemory {
  readonly #options: Omit<BodyMemoryOptions, 'memory'>;
  /**
   * Lets one request at a time exceed the memory budget. Otherwise the waiting requests could deadlock, because each already holds memory
   * for its unparsed body.
   */
  readonly #overdraft = new Semaphore(1);

  constructor(options: Omit<BodyMemoryOptions, 'memory'>) {
    this.#options = options;
  }

  /**
   * Reserves memory for a parsed body.
   * @param memory the user's share of the memory budget
   * @returns a function that releases the memory
   * @throws HttpProblem 503 after {@link HttpLimits.memoryTimeoutMs}
   */
  async reserveParsed(memory: MemoryAccount, bytes: number): Promise<() => void> {
    const { clock, limits } = this.#options;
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
 * Charges the bodies of HTTP requests and responses to the user's share of the memory budget. While the share is used up, a large request
 * waits up to {@link HttpLimits.memoryTimeoutMs}, and then gets status 503. A large response is replaced by status 503 at once. Exempt are
 * the results of writes, and responses that fit into the memory reserved for their request.
 */
export function limitBodyMemory(application: FastifyInstance, { memory, clock, limits }: BodyMemoryOptions): void {
  const reservationOf = (request: FastifyRequest) =>
    readsWholeBody(request) ? bodyBytesOf(request.headers, limits.bodyBytes) * copiesOfRequest : 0;
  application.addHook('onRequest', (request, reply, done) => {
    const bytes = reservationOf(request);
    if (bytes < minCountedBytes) {
      done();
      return;
    }
    const share = memory.shareOf(request.login.principal.name);
    const start = () => {
      onResponseEnd(reply.raw, () => queueMicrotask(() => share.release(bytes)));
      done();
    };
    const isSmall = bytes <= smallBodyBytes * copiesOfRequest;
    if (isSmall) share.add(bytes);
    if (isSmall || share.tryReserve(bytes)) start();
    else waitForMemory(share, bytes, { clock, limits }).then(start, done);
  });
  application.addHook('onSend', (request, reply, payload, done) => {
    const { route, api } = request;
    const { problems } = api;
    const length = typeof payload === 'string' || Buffer.isBuffer(payload) ? payload.length : 0;
    const bytes = length * copiesOfResponse;
    const user = length <= smallBodyBytes ? undefined : payerOf(request);
    if (user === undefined) {
      done();
    } else if (memory.shareOf(user).isFull && route?.quota !== 'produced' && bytes > reservationOf(request)) {
      const problem = memoryUsedUpError('Retry later.');
      reply.code(problem.status).headers(problem.headers).header('content-type', problems.contentType).removeHeader('content-length');
      done(null, problems.serialize(problem));
    } else {
      const share = memory.shareOf(user);
      share.add(bytes);
      onResponseEnd(reply.raw, () => share.release(bytes));
      // Encode a large response as UTF-8 in steps, because encoding it takes about as long as building it.
      if (typeof payload === 'string' && length > maxUnslicedLength)
        encodeLater([payload], clock).then((encoded) => done(null, encoded), done);
      else if (clock.scheduler.admit(() => done())) done();
    }
  });
}

/**
 * Builds the body of a response from its parts. A long body is encoded in steps, and counts towards the memory budget in the meantime.
 * @param share the user's share of the memory budget
 */
export async function joinResponse(parts: readonly string[], share: MemoryAccount, clock: Clock): Promise<string | Buffer> {
  const length = lengthOf(parts);
  if (length <= maxUnslicedLength) return parts.join('');
  share.add(length * copiesOfResponse);
  try {
    return await encodeLater(parts, clock);
  } finally {
    share.release(length * copiesOfResponse);
  }
}

/** Encodes a response as UTF-8 in steps, so that new requests can run in between. */
async function encodeLater(parts: readonly string[], { scheduler }: Clock): Promise<Buffer> {
  return scheduler.run(encodeInSteps(parts));
}

/** Reserves memory when there is room. @throws HttpProblem 503 after {@link HttpLimits.memoryTimeoutMs} */
function waitForMemory(share: MemoryAccount, bytes: number, { clock, limits }: Omit<BodyMemoryOptions, 'memory'>): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(limits.memoryTimeoutMs, () => {
      cancel?.();
      reject(memoryUsedUpError('Nothing was changed; retry later.'));
    });
    const onReserved = () => resolve(timer.cancel());
    const cancel = share.reserve(bytes, onReserved);
    if (cancel === undefined) onReserved();
  });
}

/**
 * Returns the user whose memory share a response counts towards. Undefined on an unauthenticated connection, whose memory is counted
 * separately.
 */
function payerOf({ login, socket }: FastifyRequest): string | undefined {
  const connection = connectionOf(socket);
  const hasOwnLogin = connection === undefined || (login !== undefined && login.whyInvalid() === undefined);
  return hasOwnLogin ? (login?.principal.name ?? '') : connection.user;
}

/**
 * Whether the route keeps the whole request body in memory. False for a route with an endless body, because that route tracks its own
 * memory. Also false for a route that reads no body, so that a Content-Length header cannot reserve memory during a long poll.
 */
function readsWholeBody({ route, headers }: FastifyRequest): boolean {
  if (route?.kind !== 'raw' || route.body !== undefined) return route?.body !== undefined;
  return route.requests !== undefined && !(route.hasEndlessBody === true && isNdjson(headers));
}

/** Body size according to the headers. The size of a chunked body is unknown, so the maximum is assumed. */
function bodyBytesOf(headers: IncomingHttpHeaders, maxBodyBytes: number): number {
  if (headers['transfer-encoding'] !== undefined) return maxBodyBytes;
  const length = Number(headers['content-length'] ?? 0);
  // Reserve nothing for a body that is too large, because RequestBody rejects it.
  return length <= maxBodyBytes ? length : 0;
}

export function memoryUsedUpError(advice: string): HttpProblem {
  return new HttpProblem(503, 'OVERLOADED', `The broker's memory for HTTP requests is used up. ${advice}`);
}
