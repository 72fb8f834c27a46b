import type { KafkaCluster } from '#embed';
import { fetchText, type TextRequest } from '#platform';
import { tryParseJson } from '#text';

/** A request to the HTTP API. */
export interface HttpRequest {
  readonly method: NonNullable<TextRequest['method']>;
  readonly path: string;
  /** JSON text. */
  readonly body?: string;
  readonly user?: string | null;
}

const timeoutMs = 60_000;
const maxResponseBytes = 64 * 1024 * 1024;

/** Returns the URL of the HTTP API on the first broker that is running. @throws Error if there is none */
export function findHttpUrl(cluster: KafkaCluster): string {
  const running = cluster.ports.map((_, index) => cluster.broker(index + 1)).find(({ state }) => state === 'running');
  if (running === undefined) throw new Error('All brokers are stopped, paused or isolated. Start or heal one first.');
  return `${new URL(cluster.httpUrl).protocol}//${running.address}`;
}

/**
 * Calls the HTTP API with the login of a user, so that a test library needs no HTTP client.
 * @returns the response as JSON text. A response that is not JSON becomes a string
 * @throws Error with the message and the `code` of an error response
 */
export async function requestHttp(cluster: KafkaCluster, { method, path, body, user }: HttpRequest): Promise<string> {
  const { ca, authorization } = cluster.clientSettings(user ?? undefined).http;
  const { status, text } = await fetchText(new URL(`${findHttpUrl(cluster)}/${path.replace(/^\//, '')}`), {
    method,
    headers: { ...(authorization && { authorization }), ...(body !== undefined && { 'content-type': 'application/json' }) },
    ...(body !== undefined && { body }),
    tls: ca === undefined ? undefined : { ca },
    timeoutMs,
    maxResponseBytes,
  });
  const json = tryParseJson(text);
  if (status < 400) return json === undefined ? JSON.stringify(text || null) : text;
  const { detail = `HTTP status ${status}: ${text}`, code } = Object(json) as { detail?: string; code?: string };
  throw Object.assign(new Error(detail), { code });
}
