import { KafkaHttpError } from './error.ts';

const probeTimeoutMs = 2_000;

/**
 * Finds out whether a request has failed because the server does not allow the origin of this web page (CORS). A browser reports that like
 * a lost connection. But every page may read the status of `HEAD /healthz`, which is 403 in this case. The error page of a proxy is
 * not readable, so an outage behind a proxy remains an outage.
 * @returns undefined outside a browser, and if the server is down or allows the origin
 */
export async function findRefusedOrigin(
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
