import { useEffect, useState } from 'preact/hooks';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { baseUrl, pathPrefix } from '../connection/base-url.ts';
import { fetchFromBroker } from '../connection/connection.ts';

/**
 * The storage key for this tab's login, which is the value of the Authorization header. Each tab has its own login, and the browser deletes
 * it when the tab closes. The key contains the path prefix, because a proxy may serve other clusters under other paths, and they must not
 * get this login.
 */
const storageKey = `authorization${pathPrefix}`;

/** Resolves when the user has logged in. Undefined if no request waits for a login. */
let waiting: PromiseWithResolvers<void> | undefined;
let onChange: () => void = () => {};

/**
 * Sends a request as the user who has logged in to the console. If the server requires a new login, asks the user to log in and sends the
 * request again. So the user keeps the current view when a session expires.
 */
export async function fetchAsUser(input: RequestInfo | URL, init: RequestInit = {}): Promise<Response> {
  for (;;) {
    if (waiting !== undefined) await waiting.promise;
    const authorization = sessionStorage.getItem(storageKey);
    const response = await fetchAs(authorization, input, init);
    if (authorization !== null && response.status === 400 && (await hasNeedlessLogin(response))) sessionStorage.removeItem(storageKey);
    else if (response.status !== 401) return response;
    else if (sessionStorage.getItem(storageKey) === authorization) askForLogin();
  }
}

/**
 * Removes the `hint` from error responses, because hints name routes, headers and flags, and are meant for users of the API.
 * @param authorization value of the Authorization header
 */
async function fetchAs(authorization: string | null, input: RequestInfo | URL, init: RequestInit): Promise<Response> {
  const headers = new Headers(init.headers);
  if (authorization !== null) headers.set('authorization', authorization);
  const response = await fetchFromBroker(input, { ...init, headers });
  if (!response.headers.get('content-type')?.includes('application/problem+json')) return response;
  return new Response(JSON.stringify({ ...(await response.json()), hint: undefined }), response);
}

/**
 * Whether the server has rejected the Authorization header because it does not use logins. This happens if a broker has restarted without
 * security.
 */
async function hasNeedlessLogin(response: Response): Promise<boolean> {
  const { code } = (await response.clone().json()) as { code?: unknown };
  return code === 'ILLEGAL_SASL_STATE';
}

function askForLogin(): void {
  waiting ??= Promise.withResolvers();
  onChange();
}

/** Whether the console must ask for a login. */
export function useLoginRequest(): boolean {
  const [isAsking, update] = useState(waiting !== undefined);
  useEffect(() => {
    onChange = () => update(waiting !== undefined);
    onChange();
  }, []);
  return isAsking;
}

/** Builds an Authorization header. */
export function authorizationOf(login: { readonly user: string; readonly password: string } | { readonly token: string }): string {
  if ('token' in login) return `Bearer ${login.token}`;
  return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${login.user}:${login.password}`)))}`;
}

/**
 * Logs in, and resumes the requests that are waiting for a login.
 * @returns the server information for the new user
 * @throws KafkaHttpError 401 if the credentials are wrong
 */
export async function logIn(authorization: string): ReturnType<KafkaHttp['getServer']> {
  const client = createClient(baseUrl, { fetch: (input, init) => fetchAs(authorization, input, init ?? {}) });
  const server = await client.getServer();
  sessionStorage.setItem(storageKey, authorization);
  waiting?.resolve();
  waiting = undefined;
  onChange();
  return server;
}

/** Whether the user has logged in with the console, and not with a certificate. */
export function hasLoggedIn(): boolean {
  return sessionStorage.getItem(storageKey) !== null;
}

/** Forgets the login and everything that the page has loaded with it. */
export function logOut(): void {
  sessionStorage.removeItem(storageKey);
  window.location.reload();
}
