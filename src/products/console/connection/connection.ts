/** Sends the page's requests to a broker that responds: the page's own broker (which served it), or another broker. */
import { baseUrl, pathPrefix } from './base-url.ts';

export interface BrokerOrigin {
  readonly id: number;
  /** Such as `http://localhost:8080`. */
  readonly origin: string;
}

const probeTimeoutMs = 3_000;
const ownOrigin = window.location.origin;

let brokers: readonly BrokerOrigin[] = [];
let current = ownOrigin;
let checking: Promise<void> | undefined;
/**
 * One AbortController per broker origin. If a broker stops responding, its requests and streams are aborted, so that they do not wait
 * forever.
 */
const abortControllers = new Map<string, AbortController>();

/**
 * Whether requests include the browser's cookies and logins. They are omitted by default, so that the browser shows no login dialog and
 * reuses no login from another page. They are included only if a reverse proxy requires a login. To detect such a proxy, request /healthz
 * without credentials, which a broker always allows.
 */
const credentials: Promise<RequestCredentials> = fetch(`${baseUrl}/healthz`, {
  credentials: 'omit',
  cache: 'no-store',
  redirect: 'manual',
  signal: AbortSignal.timeout(probeTimeoutMs),
}).then(
  ({ type, status }) => (type === 'opaqueredirect' || status === 401 || status === 403 ? 'same-origin' : 'omit'),
  () => 'omit',
);

/** Stores the addresses of the brokers. */
export function setBrokers(found: readonly { readonly id: number; readonly address: string }[]): void {
  // Ignore the broker addresses if the console is behind a reverse proxy, because the proxy chooses the broker.
  if (pathPrefix !== '') return;
  brokers = found.map(({ id, address }) => ({ id, origin: `${window.location.protocol}//${address}` }));
}

/**
 * Returns the broker that currently receives the page's requests, and the broker that served the page. Each is undefined if it is unknown,
 * for example if the server is a gateway.
 */
export function connectedBrokers(): { readonly current: BrokerOrigin | undefined; readonly own: BrokerOrigin | undefined } {
  const find = (wanted: string) => brokers.find(({ origin }) => origin === wanted);
  return { current: find(current), own: find(ownOrigin) };
}

/** All brokers except the broker that served the page. */
export function otherBrokers(): BrokerOrigin[] {
  return brokers.filter(({ origin }) => origin !== ownOrigin);
}

/**
 * Like `fetch`, but sends the request to another broker if the broker that served the page is down. Rejects if the chosen broker stops
 * responding, so that the caller can retry.
 */
export async function fetchFromBroker(input: RequestInfo | URL, init: RequestInit = {}): Promise<Response> {
  const { signal } = abortControllerFor(current);
  try {
    return await fetch(String(input).replace(ownOrigin, current), {
      ...init,
      credentials: await credentials,
      signal: init.signal ? AbortSignal.any([init.signal, signal]) : signal,
    });
  } catch (error) {
    if (!init.signal?.aborted) await checkConnection();
    throw error;
  }
}

/** Checks whether the current broker responds. If not, the page switches to another broker. */
export function checkConnection(): Promise<void> {
  checking ??= findBroker().finally(() => {
    checking = undefined;
  });
  return checking;
}

/** Switches back to the broker that served the page, after that broker has recovered. */
export async function returnToOwnBroker(): Promise<void> {
  if (await responds(ownOrigin)) current = ownOrigin;
}

async function findBroker(): Promise<void> {
  // Try twice, because a busy browser or broker may exceed the timeout once.
  if ((await responds(current)) || (await responds(current))) return;
  const others = brokers.map(({ origin }) => origin).filter((origin) => origin !== current);
  const next = await Promise.any(
    others.map(async (origin) => {
      if (!(await responds(origin))) throw new Error(`${origin} does not respond`);
      return origin;
    }),
  ).catch(() => undefined);
  if (next === undefined) return;
  const unresponsive = current;
  current = next;
  abortControllerFor(unresponsive).abort(new TypeError(`${unresponsive} does not respond`));
  abortControllers.delete(unresponsive);
}

async function responds(origin: string): Promise<boolean> {
  try {
    const { ok } = await fetch(`${origin}${pathPrefix}/healthz`, {
      credentials: await credentials,
      cache: 'no-store',
      signal: AbortSignal.timeout(probeTimeoutMs),
    });
    return ok;
  } catch {
    return false;
  }
}

function abortControllerFor(origin: string): AbortController {
  let controller = abortControllers.get(origin);
  if (controller === undefined) {
    controller = new AbortController();
    abortControllers.set(origin, controller);
  }
  return controller;
}
