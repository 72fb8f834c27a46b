import http from 'node:http';
import type { ByteRange } from '../../object-store.ts';
import { errorCode } from '../disk-error.ts';

/** How long an idle connection is kept open. S3 closes an idle connection after about 20 s. */
const keepAliveMs = 15_000;
/** Maximum size of one socket write. TLS encrypts each write on the event loop, and needs memory for an encrypted copy. */
const maxWriteBytes = 1024 * 1024;
const maxErrorBytes = 64 * 1024;
const maxBodyBytes = 2 ** 31;

export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: readonly Uint8Array[] | undefined;
  readonly range?: ByteRange | undefined;
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  /** The response body. For a successful range request, only the requested range. For an error response, only the start of the body. */
  readonly body: Buffer;
  /** The request was sent again on another connection. The server may have executed it twice. */
  readonly wasRepeated: boolean;
}

/**
 * A pool of keep-alive connections to one HTTP server. Unlike `fetch`, it sends request bodies without copying them, and copies a response
 * only once.
 */
export class HttpConnections {
  readonly #protocol: Pick<typeof http, 'request' | 'Agent'>;
  readonly #agent: http.Agent;
  readonly #idleTimeoutMs: number;

  /**
   * @param idleTimeoutMs a request fails if no bytes are sent or received for this time. The whole transfer of a large object may take
   * longer
   */
  constructor(url: string, idleTimeoutMs: number) {
    this.#protocol = url.startsWith('https:') ? process.getBuiltinModule('node:https') : http;
    this.#agent = new this.#protocol.Agent({ keepAlive: true, timeout: keepAliveMs });
    this.#idleTimeoutMs = idleTimeoutMs;
  }

  /** Sends a request. @throws Error if no complete response arrives */
  async send(request: HttpRequest): Promise<HttpResponse> {
    // Retry if the server had already closed the keep-alive connection. The loop ends, because each such attempt removes one stale
    // connection from the pool.
    for (let wasRepeated = false; ; wasRepeated = true) {
      const response = await this.#attempt(request);
      if (response !== undefined) return { ...response, wasRepeated };
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  /** @returns undefined if the server had closed the kept-alive connection */
  #attempt({ method, url, headers, body, range, signal }: HttpRequest): Promise<Omit<HttpResponse, 'wasRepeated'> | undefined> {
    signal.throwIfAborted();
    const allHeaders = {
      ...headers,
      ...(body && { 'content-length': body.reduce((sum, part) => sum + part.length, 0) }),
      // Request at least one byte, because HTTP cannot express an empty range.
      ...(range && { range: `bytes=${range.position}-${range.position + Math.max(1, range.length) - 1}` }),
    };
    return new Promise((resolve, reject) => {
      const request = this.#protocol.request(url, { method, headers: allHeaders, agent: this.#agent, timeout: this.#idleTimeoutMs });
      let hasResponse = false;
      request.on('timeout', () => {
        reject(new Error(`no response within ${this.#idleTimeoutMs / 1000} s`));
        request.destroy();
      });
      request.on('error', (error) => {
        // Once the response headers have arrived, ignore errors on the request stream. From then on, the response stream reports whether
        // the response is complete.
        if (hasResponse) return;
        if (request.reusedSocket && ['ECONNRESET', 'EPIPE', 'ECONNABORTED'].includes(errorCode(error) ?? '')) resolve(undefined);
        else reject(error);
      });
      request.on('response', (response) => {
        hasResponse = true;
        readBody(response, range).then((content) => {
          // Abort the upload if it is unfinished. A server can reject a request before it has read the body.
          if (!request.writableEnded) request.destroy();
          resolve({ status: response.statusCode!, headers: response.headers, body: content });
        }, reject);
      });
      writeBody(request, body ?? [], 0);
    });
  }
}

function writeBody(request: http.ClientRequest, parts: readonly Uint8Array[], first: number): void {
  for (let index = first, bytes = 0; index < parts.length; index++) {
    const part = parts[index]!;
    bytes += part.length;
    if (bytes >= maxWriteBytes && index + 1 < parts.length) {
      request.write(part, (error) => error || writeBody(request, parts, index + 1));
      return;
    }
    request.write(part);
  }
  request.end();
}

async function readBody(response: http.IncomingMessage, range: ByteRange | undefined): Promise<Buffer> {
  const { statusCode = 0, headers } = response;
  const declared = headers['content-length'] === undefined ? undefined : Number(headers['content-length']);
  if (statusCode >= 300) return readPart(response, { position: 0, length: maxErrorBytes }, declared);
  if (range === undefined && (declared ?? 0) <= maxBodyBytes) return readPart(response, { position: 0, length: maxBodyBytes }, declared);
  // Take the start of the body from Content-Range, because the status code is unreliable. Some servers return a range with status 200, and
  // others ignore the requested range.
  const start = Number(/^bytes (\d+)-/.exec(headers['content-range'] ?? '')?.[1] ?? (statusCode === 206 ? range?.position : 0));
  if (range !== undefined && start <= range.position) return readPart(response, { ...range, position: range.position - start }, declared);
  response.destroy();
  throw new Error(range === undefined ? 'the object is larger than 2 GiB' : 'the server has sent another range');
}

/** Reads a byte range of the response body. Closes the connection if the body continues after the range. */
function readPart(response: http.IncomingMessage, { position, length }: ByteRange, declaredBytes: number | undefined): Promise<Buffer> {
  const target = declaredBytes === undefined ? undefined : Buffer.allocUnsafe(Math.max(0, Math.min(length, declaredBytes - position)));
  const chunks: Buffer[] = [];
  let received = 0;
  let filled = 0;
  return new Promise((resolve, reject) => {
    const finish = () => resolve(target?.subarray(0, filled) ?? Buffer.concat(chunks));
    response.on('data', (chunk: Buffer) => {
      const wanted = chunk.subarray(Math.max(0, position - received), Math.max(0, position + length - received));
      received += chunk.length;
      if (target === undefined) chunks.push(wanted);
      else filled += wanted.copy(target, filled);
      if (received <= position + length) return;
      finish();
      response.destroy();
    });
    response.on('end', finish);
    response.on('error', (cause) => reject(new Error(`the response has ended after ${received} bytes`, { cause })));
  });
}
