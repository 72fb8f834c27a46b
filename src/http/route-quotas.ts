import type { CallerIdentity } from '#transport';
import { anonymous } from '#transport';
import { HttpProblem } from './problem.ts';
import type { HttpResponse, RouteContext } from './routes/context.ts';

/** Routes without quotas, so that monitoring always works. */
const exemptRoutes: ReadonlySet<string> = new Set(['/healthz', '/readyz', '/metrics']);

interface RouteRequest {
  /** Path of the route, such as `/produce`. */
  readonly route: string;
  readonly bodyBytes: number;
  readonly client: CallerIdentity;
}

/**
 * Serves an HTTP request within the quotas of its client. Connections of HTTP clients are not muted, because several clients may share a
 * connection. Instead, the next requests of a client above its quota fail until the throttle time is over.
 * @throws HttpProblem 429 with a Retry-After header
 */
export async function serveWithinQuotas(
  { route, bodyBytes, client: { principal = anonymous, clientId } }: RouteRequest,
  { broker, clock }: RouteContext,
  serve: () => Promise<HttpResponse>,
): Promise<HttpResponse> {
  const quotas = broker?.quotas;
  if (!quotas?.isActive || exemptRoutes.has(route)) return serve();
  const client = { principal, clientId, brokerId: undefined };
  const direction = route === '/produce' ? 'produced' : route === '/consume' ? 'fetched' : undefined;
  const throttleTimeMs = quotas.throttleMs(direction, client);
  if (throttleTimeMs > 0) throw quotaExceededError(throttleTimeMs);
  if (direction === 'produced') quotas.countBytes(direction, bodyBytes, client);
  const startedAt = clock.monotonic();
  const response = serve();
  quotas.countBusyTime(clock.monotonic() - startedAt, client);
  const { json = '' } = await response;
  if (direction === 'fetched') quotas.countBytes(direction, Buffer.byteLength(json), client);
  return response;
}

export function quotaExceededError(throttleTimeMs: number): HttpProblem {
  const seconds = Math.ceil(throttleTimeMs / 1000);
  return new HttpProblem(429, 'THROTTLING_QUOTA_EXCEEDED', `This client has exceeded its quota. Retry in ${seconds} s.`, {
    headers: { 'retry-after': String(seconds) },
  });
}
