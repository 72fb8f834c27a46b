import { parseContext, qualifySubject } from '#schemas/model/subjects.ts';

/** Matches registry paths, even with extra leading slashes. Clients append a path to the configured address, which may end with a slash. */
const registryPath = /^\/+(?:subjects|schemas|compatibility|config|mode|contexts|associations|v1\/metadata)(?:[/?]|$)/;

export function isRegistryUrl(url: string): boolean {
  return registryPath.test(url);
}

/**
 * Converts the URL of a registry request to the form that the route table uses. Removes extra leading and trailing slashes. If the path
 * starts with `/contexts/.name`, moves that context into the subject name. Returns the URLs of other routes unchanged.
 */
export function normalizeRegistryUrl(method: string | undefined, url: string): string {
  if (!isRegistryUrl(url)) return url;
  const queryStart = url.includes('?') ? url.indexOf('?') : url.length;
  const segments = url.slice(0, queryStart).replace(/^\/+/, '').split('/');
  while (segments.at(-1) === '') segments.pop();
  const query = url.slice(queryStart);
  const [first, context, ...rest] = segments;
  if (first === 'contexts' && context !== undefined) {
    // Map a GET request for the registry's base URL to `/`, because tools use that request as a health check.
    if (rest.length === 0 && method === 'GET') return '/';
    const inner = rest.slice(Math.max(0, rest.findIndex(Boolean)));
    if (isRegistryUrl(`/${inner.join('/')}`)) return moveIntoContext(parseContext(context.replaceAll(/%3a/gi, ':')), inner, query);
  }
  return `/${segments.join('/')}${query}`;
}

/**
 * Rewrites a path so that it refers to the given schema context. A subject that already names a context keeps that context. All arguments
 * are percent-encoded.
 */
function moveIntoContext(context: string, segments: readonly string[], query: string): string {
  const qualify = (subject = '') => (/^(:|%3a)\./i.test(subject) ? subject : qualifySubject(context, subject));
  const [first, second] = segments;
  const subjectIndex = first === 'compatibility' ? 2 : first === 'config' || first === 'mode' || (first === 'subjects' && second) ? 1 : -1;
  if (subjectIndex >= 0) {
    const qualified = [...segments.slice(0, subjectIndex), qualify(segments[subjectIndex]), ...segments.slice(subjectIndex + 1)];
    return `/${qualified.join('/').replace(/\/$/, '')}${query}`;
  }
  const prefix = second === undefined ? 'subjectPrefix=' : 'subject=';
  const pairs = query.slice(1).split('&').filter(Boolean);
  const given = pairs.find((pair) => pair.startsWith(prefix));
  const scope = prefix + qualify(given?.slice(prefix.length)).replaceAll(/[&+]/g, encodeURIComponent);
  return `/${segments.join('/')}?${[...pairs.filter((pair) => pair !== given), scope].join('&')}`;
}
