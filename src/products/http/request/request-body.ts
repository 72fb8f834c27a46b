import type { IncomingMessage } from 'node:http';
import { ByteParts } from '#client';
import type { Clock } from '#platform';
import { decodeExactly, InvalidTextError } from '#text';
import type { MemoryAccount } from '#transport';
import type { Semaphore, Steps } from '#util';
import { HttpProblem, invalidRequestError } from '../errors/problem.ts';
import type { ClientQuota } from '../server/client-quota.ts';
import type { BodyMemory } from './body-memory.ts';
import { type JsonLimits, type JsonSize, measureJson } from './json-size.ts';

/** Maximum nesting depth of a body that is parsed as a whole. */
const maxDepth = 32;

export interface RequestBodyOptions {
  readonly maxBytes: number;
  readonly memory: BodyMemory;
  /** The user's share of the memory for HTTP. */
  readonly share: MemoryAccount;
  readonly quota: ClientQuota;
  readonly clock: Clock;
  /** A lock that all requests share, so that pipelined requests keep their order when they wait for the scheduler. */
  readonly parsing: Semaphore;
}

/** A JSON body that is safe to parse. */
export interface JsonText {
  readonly text: string;
  /** See `JsonSize`. */
  readonly elementCount: number;
}

/** The body of a request. Routes read it only through this class, which applies the size limit, the quotas and the memory budget. */
export class RequestBody {
  readonly #stream: IncomingMessage;
  readonly #options: RequestBodyOptions;
  readonly #releases: (() => void)[] = [];
  #bytes: Promise<Buffer> | undefined;

  constructor(stream: IncomingMessage, options: RequestBodyOptions) {
    this.#stream = stream;
    this.#options = options;
  }

  get maxBytes(): number {
    return this.#options.maxBytes;
  }

  /**
   * Reads the whole body.
   * @param hint what the client can do if the body is too large
   * @throws HttpProblem 413
   */
  bytes(hint = 'Send less data in a request.'): Promise<Buffer> {
    return (this.#bytes ??= this.#read(hint));
  }

  /** Reads and parses a JSON body. @throws HttpProblem 400, 413, 503 */
  async json(): Promise<unknown> {
    const { text } = await this.jsonText({ maxDepth });
    return this.#runInOrder(parseJson(text));
  }

  /**
   * Reads a JSON body, checks its limits, and reserves the memory that it needs when it is parsed.
   * @param bytesPerElement memory that the route needs in addition for each element of an array
   * @throws HttpProblem 400, 413, 503
   */
  async jsonText(limits: JsonLimits, bytesPerElement = 0): Promise<JsonText> {
    const bytes = await this.bytes();
    if (bytes.length === 0) throw invalidRequestError('The body is empty. It must be JSON.');
    const { text, parsedBytes, elementCount } = await this.#runInOrder(decodeJson(bytes, limits));
    const { memory, share } = this.#options;
    this.#releases.push(await memory.reserveParsed(share, parsedBytes + elementCount * bytesPerElement));
    return { text, elementCount };
  }

  /** Releases the memory of the parsed body. */
  release(): void {
    for (const release of this.#releases.splice(0)) release();
  }

  #runInOrder<Result>(steps: Steps<Result>): Promise<Result> {
    const { parsing, clock, quota } = this.#options;
    return parsing.run(async () => clock.scheduler.run(quota.measureSteps(steps)));
  }

  #read(hint: string): Promise<Buffer> {
    const stream = this.#stream;
    const { maxBytes, quota } = this.#options;
    return new Promise((resolve, reject) => {
      const declaredSize = Number(stream.headers['content-length'] ?? 0);
      const parts = new ByteParts(declaredSize);
      let size = declaredSize > maxBytes ? Number.POSITIVE_INFINITY : 0;
      const end = () => {
        // Stop listening. Node then discards the rest of a large body, so that the client can read the error response.
        stream.off('data', receive).off('end', end).off('close', end);
        if (size > maxBytes)
          reject(new HttpProblem(413, 'MESSAGE_TOO_LARGE', `The body is larger than ${maxBytes} bytes.`, { details: { hint } }));
        else if (!stream.readableEnded) reject(invalidRequestError('The connection was closed before the end of the body.'));
        else resolve(parts.take());
      };
      const receive = (chunk: Buffer) => {
        size += chunk.length;
        quota.countRequest(chunk.length);
        if (size > maxBytes) end();
        else parts.push(chunk);
      };
      if (size > maxBytes || stream.closed) end();
      else stream.on('data', receive).on('end', end).on('close', end);
    });
  }
}

/** Decodes a body that must be text. @throws HttpProblem 400 */
export function decodeBody(bytes: Buffer): string {
  try {
    return decodeExactly(bytes, 'body');
  } catch (error) {
    throw error instanceof InvalidTextError ? invalidRequestError(`Line ${error.line} of the body: ${error.problem}.`) : error;
  }
}

function* decodeJson(bytes: Buffer, limits: JsonLimits): Steps<JsonSize & { text: string }> {
  const text = decodeBody(bytes);
  return { text, ...(yield* measureJson(text, limits)) };
}

function* parseJson(text: string): Steps<unknown> {
  // Yield first. JSON.parse cannot be interrupted, so it should start only while the current tick has time left.
  yield;
  try {
    return JSON.parse(text);
  } catch (error) {
    throw invalidRequestError(`The body is not JSON: ${(error as Error).message}.`);
  }
}
