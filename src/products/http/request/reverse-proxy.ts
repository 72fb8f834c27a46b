/**
 * Builds the URLs in responses for clients behind a reverse proxy. A proxy that serves the API under a path prefix removes the prefix from
 * each request, and may report it in `X-Forwarded-Prefix`. Any client can send such headers, so they affect only the URLs in the response
 * to that client. Unusual header values are ignored, because clients follow these URLs.
 */
import type { IncomingHttpHeaders } from 'node:http';

const pathPattern = /^(\/[\w.~%:@-]+)+$/;
const maxPathLength = 500;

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
export function linkToRoot(url: string): string {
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

function valuesOf(header: string | string[] | undefined): string[] {
  if (header === undefined) return [];
  return String(header)
    .split(',')
    .map((value) => value.trim());
}
