import { Agent, type RequestOptions, request } from 'node:http';
import { request as requestWithTls, Agent as TlsAgent } from 'node:https';
import { type Address, clientTlsOptions, explainTlsError } from '#platform';
import type { ClientCredentials } from '#security';
import { tryParseJson } from '#text';

/**
 * The HTTP response of a broker. The body is parsed JSON, or undefined if it is empty or not JSON. For an error in plain text, the body is
 * an object with the text in its field `error`.
 */
export interface BrokerResponse {
  status: number;
  body: unknown;
  /** The `Date` header. */
  date: string | undefined;
}

/** A broker did not respond to an HTTP request. */
export class NoResponseError extends Error {
  readonly code: string;
  /** True if the connection failed, so that the request was not sent and had no effect. */
  readonly wasNeverSent: boolean;

  /** @param reason why the connection failed, if TLS is the reason */
  constructor(address: string, code: string, wasNeverSent: boolean, reason?: string) {
    const failure = wasNeverSent ? `${address} does not respond (${code})` : `lost the connection to ${address} (${code})`;
    super(reason === undefined ? failure : `cannot connect to ${address}: ${reason}`);
    this.name = 'NoResponse';
    this.code = code;
    this.wasNeverSent = wasNeverSent;
  }
}

const connectFailureCodes: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EADDRNOTAVAIL',
]);

export interface BrokerHttpOptions {
  /** Default: 30 s */
  readonly timeoutMs?: number;
  /** Default: plaintext connections without a login. */
  readonly credentials?: ClientCredentials | undefined;
  /** The path below which a reverse proxy serves the API, such as `/kafka`. */
  readonly pathPrefix?: string | undefined;
}

/** Sends HTTP requests to brokers over keep-alive connections. */
export class BrokerHttp {
  readonly #agent: Agent;
  readonly #timeoutMs: number;
  readonly #credentials: ClientCredentials;
  readonly #pathPrefix: string;

  constructor({ timeoutMs = 30_000, credentials = {}, pathPrefix = '' }: BrokerHttpOptions = {}) {
    this.#timeoutMs = timeoutMs;
    this.#credentials = credentials;
    this.#pathPrefix = pathPrefix;
    this.#agent = credentials.tls === undefined ? new Agent({ keepAlive: true }) : new TlsAgent({ keepAlive: true });
  }

  get(address: Address, path: string): Promise<BrokerResponse> {
    return this.#send(address, 'GET', path, undefined);
  }

  post(address: Address, path: string, body: object): Promise<BrokerResponse> {
    return this.#send(address, 'POST', path, JSON.stringify(body));
  }

  close(): void {
    this.#agent.destroy();
  }

  /** @throws NoResponseError */
  async #send({ host, port }: Address, method: string, path: string, body: string | undefined): Promise<BrokerResponse> {
    const { tls, authorization } = this.#credentials;
    const headers: Record<string, string | number> = authorization === undefined ? {} : { authorization: await authorization() };
    if (body !== undefined) Object.assign(headers, { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) });
    const open = tls === undefined ? request : requestWithTls;
    return new Promise((resolve, reject) => {
      let isConnected = false;
      const fail = (error: Error & { code?: string }) => {
        const code = error.code ?? error.message;
        // A request counts as never sent only if the connection was not established. Otherwise the broker may have received it, regardless
        // of the error code.
        const tlsReason = explainTlsError(code, error);
        const wasNeverSent = !isConnected && (tlsReason !== undefined || connectFailureCodes.has(code));
        reject(new NoResponseError(`${host}:${port}`, code, wasNeverSent, tlsReason));
      };
      const options: RequestOptions = {
        agent: this.#agent,
        host,
        port,
        method,
        path: this.#pathPrefix + path,
        headers,
        timeout: this.#timeoutMs,
      };
      const outgoing = open({ ...options, ...(tls !== undefined && clientTlsOptions(host, tls)) }, (incoming) => {
        const chunks: Buffer[] = [];
        const status = incoming.statusCode ?? 0;
        incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
        incoming.on('error', fail);
        incoming.on('end', () => resolve({ status, body: parseBody(status, Buffer.concat(chunks)), date: incoming.headers.date }));
      });
      outgoing.on('socket', (socket) => {
        // Until the TLS handshake is done, the broker has not received the request.
        if (socket.connecting) socket.once(tls === undefined ? 'connect' : 'secureConnect', () => (isConnected = true));
        else isConnected = true;
      });
      outgoing.on('timeout', () => outgoing.destroy(Object.assign(new Error('timeout'), { code: 'ETIMEDOUT' })));
      outgoing.on('error', fail);
      outgoing.end(body);
    });
  }
}

function parseBody(status: number, bytes: Buffer): unknown {
  if (bytes.length === 0) return undefined;
  const text = bytes.toString('utf8');
  const json = tryParseJson(text);
  return json === undefined && status >= 400 ? { error: text.trim() } : json;
}
