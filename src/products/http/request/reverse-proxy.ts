/**
 * Builds the URLs in responses for clients behind a reverse proxy. A proxy that serves the API under a path prefix removes the prefix from
 * each request, and may report it in `X-Forwarded-Prefix`. Any client can send such headers, so they affect only the URLs in the response
 * to that client. Unusual header values are ignored, because the URLs appear in HTML and in commands that readers paste into a shell.
 */
import type { IncomingHttpHeaders } from 'node:http';

interface ProxiedRequest {
  readonly url: string;
  readonly protocol: string;
  readonly headers: IncomingHttpHeaders;
}

const pathPattern = /^(\/[\w.~%:@-]+)+$/;
const maxPathLength = 500;
const hostPattern = /^([\w.-]+|\[[\da-f:.]+\])(:\d+)?$/i;

/** The path prefix that a proxy has removed, such as `/kafka`. Empty if there is no prefix, or if the proxy does not report it. */
export function pathPrefixOf(headers: IncomingHttpHeaders): string {
  // Join all values of the header, because each proxy in a chain adds its own path.
  const paths = valuesOf(headers['x-forwarded-prefix']).map((path) => (path.endsWith('/') ? path.slice(0, -1) : path));
  const prefix = paths.join('');
  return prefix.length <= maxPathLength && pathPattern.test(prefix) ? prefix : '';
}

/**
 * Returns the relative path to the root, such as `../`, for links in pages and redirects. Relative links work even if a proxy does not
 * report its path prefix.
 */
export function linkToRoot({ url, headers }: ProxiedRequest): string {
  const prefix = pathPrefixOf(headers);
  if (prefix !== '') return `${prefix}/`;
  const depth = url.split('?', 1)[0]!.split('/').length - 2;
  return '../'.repeat(Math.max(0, depth)) || './';
}

/**
 * Returns the original Host headers that proxies have saved in X-Forwarded-Host. The first value is the client's Host header, unless the
 * client itself has sent an X-Forwarded-Host header.
 */
export function forwardedHostsOf(headers: IncomingHttpHeaders): string[] {
  return valuesOf(headers['x-forwarded-host']);
}

/** The URL of the API for this client, such as `https://example.org/kafka`. Undefined if the request has no valid host. */
export function baseUrlOf({ protocol, headers }: ProxiedRequest): string | undefined {
  const host = forwardedHostsOf(headers)[0] ?? headers.host ?? '';
  const isSecure = (valuesOf(headers['x-forwarded-proto'])[0] ?? protocol) === 'https';
  return hostPattern.test(host) ? `${isSecure ? 'https' : 'http'}://${host}${pathPrefixOf(headers)}` : undefined;
}

function valuesOf(header: string | string[] | undefined): string[] {
  if (header === undefined) return [];
  return String(header)
    .split(',')
    .map((value) => value.trim());
}
