import { type Address, Addresses } from './addresses.ts';
import { KafkaHttpError, readError } from './error.ts';
import { toBase64, toJson } from './to-json.ts';
import { wait } from './wait.ts';

const probeTimeoutMs = 2_000;

export interface ClientOptions {
  /** User and password, or an access token. If `token` is a function, it is called for each request, so that it can return a new token. */
  readonly login?: { readonly username: string; readonly password: string } | { readonly token: string | (() => string | Promise<string>) };
  /** Headers of all requests. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Replaces the global function `fetch`. */
  readonly fetch?: typeof globalThis.fetch;
  /** How long a request is retried after temporary errors, in milliseconds (default 10,000). Counts only the pauses between attempts. */
  readonly retryTimeoutMs?: number;
}

export interface RequestOptions {
  readonly signal?: AbortSignal;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Describes the HTTP request that a method of the client sends. */
export interface RouteCall {
  readonly method: string;
  /** Path with parameters, such as `/v1/topics/{topic}`. */
  readonly path: string;
  readonly result: 'json' | 'nothing' | 'response' | 'records';
  /** Names of the query parameters. The other keys of the input belong to the body, if the route has one. */
  readonly query?: readonly string[];
  /** Header name for a key of the input, such as `idempotency-key` for `idempotencyKey`. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The key of the input that contains the body. `*` if all remaining keys together are the body. */
  readonly body?: string;
}

export type Input = Readonly<Record<string, unknown>>;

const defaultRetryDelayMs = 1_000;

/** Error codes of Node.js that mean that the request was not sent. Browsers do not report why a request failed. */
const unsentErrors: ReadonlySet<unknown> = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'UND_ERR_CONNECT_TIMEOUT']);

/**
 * Sends HTTP requests. Retries a request after a temporary error, unless the request could then take effect twice. If a broker is down,
 * switches to the next broker.
 */
export class Requests {
  readonly #addresses: Addresses;
  readonly #options: ClientOptions;

  constructor(addresses: Address | readonly Address[], options: ClientOptions) {
    this.#addresses = new Addresses(addresses);
    this.#options = options;
  }

  /**
   * Sends a request. If there is no response, the error of `fetch` is passed on.
   * @throws KafkaHttpError for an error response, or if the server does not allow the page's origin
   */
  async send(call: RouteCall, input: Input, options: RequestOptions = {}): Promise<Response> {
    const { fetch: send = globalThis.fetch, retryTimeoutMs = 10_000 } = this.#options;
    const { path, headers, body } = buildRequest(call, input);
    const isRepeatable = call.method === 'GET' || 'idempotency-key' in headers;
    let waitedMs = 0;
    for (let attempt = 1; ; attempt++) {
      options.signal?.throwIfAborted();
      const address = this.#addresses.current;
      const allHeaders = { ...this.#options.headers, ...(await this.#authorization()), ...headers, ...options.headers };
      const init = { method: call.method, headers: allHeaders, ...(body !== undefined && { body }), signal: options.signal ?? null };
      let error: unknown;
      let delayMs: number | undefined;
      try {
        const response = await send(address + path, init);
        if (response.ok) return response;
        error = await readError(response);
        delayMs = retryDelayOf(response, error as KafkaHttpError, isRepeatable);
      } catch (networkError) {
        const refusal = await findRefusedOrigin(address, send, options.signal);
        if (refusal !== undefined) throw refusal;
        error = networkError;
        if (isRepeatable || isUnsent(networkError)) delayMs = defaultRetryDelayMs;
      }
      if (isUnavailable(error)) {
        this.#addresses.leave(address);
        // Back off only after every broker address has been tried.
        if (delayMs !== undefined && attempt % this.#addresses.count !== 0) continue;
      }
      waitedMs += delayMs ?? Number.POSITIVE_INFINITY;
      if (waitedMs > retryTimeoutMs) throw error;
      await wait(delayMs!, options.signal);
    }
  }

  async #authorization(): Promise<Record<string, string>> {
    const { login } = this.#options;
    if (login === undefined) return {};
    if ('token' in login) return { authorization: `Bearer ${typeof login.token === 'string' ? login.token : await login.token()}` };
    const bytes = new TextEncoder().encode(`${login.username}:${login.password}`);
    return { authorization: `Basic ${toBase64(bytes)}` };
  }
}

function isUnsent(error: unknown): boolean {
  return unsentErrors.has((error as { cause?: { code?: unknown } } | undefined)?.cause?.code);
}

/** Whether another broker may be able to handle the request. */
function isUnavailable(error: unknown): boolean {
  return !(error instanceof KafkaHttpError) || error.status === 502 || error.status === 503;
}

/** Returns the time until the next attempt, or undefined if the request must not be retried. */
function retryDelayOf({ status, headers }: Response, { code }: KafkaHttpError, isRepeatable: boolean): number | undefined {
  // Status 429 or 503 from a broker means that nothing was changed. From a proxy it does not, because the proxy may already have forwarded
  // the request.
  const isRefused = (status === 429 || status === 503) && code !== 'UNEXPECTED_RESPONSE';
  if (!isRefused && !(isRepeatable && [429, 502, 503, 504].includes(status))) return undefined;
  const seconds = Number(headers.get('retry-after') ?? Number.NaN);
  return Number.isFinite(seconds) ? seconds * 1_000 : defaultRetryDelayMs;
}

function buildRequest(call: RouteCall, input: Input) {
  const rest = { ...input };
  const take = (name: string) => {
    const value = rest[name];
    delete rest[name];
    return value;
  };
  const route = call.path.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeSegment(name, take(name)));
  const headers: Record<string, string> = {};
  for (const [name, header] of Object.entries(call.headers ?? {})) {
    const value = take(name);
    if (value !== undefined) headers[header] = String(value);
  }
  const parameters = new URLSearchParams();
  for (const name of call.body === undefined ? Object.keys(rest) : (call.query ?? [])) {
    for (const value of [take(name)].flat()) if (value !== undefined) parameters.append(name, String(value));
  }
  const query = String(parameters);
  const path = `${route}${query === '' ? '' : `?${query}`}`;
  // Brokers reject a POST request from a browser without this header, even if it has no body.
  if (call.body === undefined && call.method === 'POST') headers['content-type'] = 'application/json';
  if (call.body === undefined) return { path, headers };
  const body = call.body === '*' ? rest : take(call.body);
  headers['content-type'] = 'application/json';
  return { path, headers, body: toJson(body, call.body === 'records') };
}

function encodeSegment(name: string, value: unknown): string {
  const text = String(value ?? '');
  // Reject an empty segment, `.` and `..`, because they would lead to another route.
  if (text === '' || text === '.' || text === '..') throw new TypeError(`"${name}" must be a name, not "${text}"`);
  return encodeURIComponent(text);
}

/**
 * Checks whether a request failed because of CORS, which a browser reports like a lost connection. Sends `HEAD /healthz`, whose status any
 * page may read. Status 403 means that the server does not allow this page's origin. An outage behind a proxy is not mistaken for CORS,
 * because a page cannot read the proxy's error response.
 * @returns undefined outside a browser, if the server is down, or if it allows the origin
 */
async function findRefusedOrigin(
  address: string,
  send: typeof globalThis.fetch,
  signal?: AbortSignal,
): Promise<KafkaHttpError | undefined> {
  const { origin } = globalThis as { origin?: unknown };
  if (typeof origin !== 'string' || !URL.canParse(address) || new URL(address).origin === origin) return undefined;
  const timeout = AbortSignal.timeout(probeTimeoutMs);
  const init = { method: 'HEAD', signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]) };
  const response = await send(`${address}/healthz`, init).catch(() => undefined);
  if (response?.status !== 403) return undefined;
  return new KafkaHttpError({
    status: 403,
    code: 'ORIGIN_NOT_ALLOWED',
    detail: `${address} does not allow requests from pages of ${origin}.`,
    hint: `Start the broker with --config http.allowed.origins=${origin}. If it already has this setting, its log names the reason.`,
  });
}
