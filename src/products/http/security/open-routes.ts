import type { FastifyRequest } from 'fastify';
import { HttpProblem } from '../errors/problem.ts';

/**
 * Whether a request needs a login, on a port that has logins.
 * - 'ignored': credentials are not checked, because a login proxy may add its own.
 * - 'optional': valid credentials add the names of topics and groups to the response.
 */
export type LoginRule = 'required' | 'optional' | 'ignored';

/**
 * The only routes that work without a login, by path. All use GET. Their responses are prepared or small, and repeat nothing of the request.
 * test/end-to-end/security/unauthenticated/memory.slow.test.ts needs an input for each of them.
 */
export const openRoutes = {
  '/healthz': 'ignored',
  '/readyz': 'optional',
  '/readyz/caught-up': 'ignored',
  '/readyz/safe-to-stop': 'optional',
  '/': 'ignored for browsers',
  '/console': 'ignored',
  '/console/{path}': 'ignored',
  '/docs': 'ignored',
  '/docs/errors': 'ignored',
  '/openapi.json': 'ignored',
} as const;

const rules: ReadonlyMap<string, (typeof openRoutes)[keyof typeof openRoutes]> = new Map(Object.entries(openRoutes));

/** Limits of a request for an open route. The headers may include one more token of 12 KiB, which a login proxy adds. */
export const openRequestLimits = { urlLength: 4 * 1024, headerBytes: 16 * 1024 };

export function isBrowser({ headers: { accept = '' } }: Pick<FastifyRequest, 'headers'>): boolean {
  return accept.includes('text/html');
}

export function loginRuleOf(request: Pick<FastifyRequest, 'route' | 'headers'>): LoginRule {
  const rule = request.route?.method === 'GET' ? rules.get(request.route.path) : undefined;
  if (rule === 'ignored for browsers') return isBrowser(request) ? 'ignored' : 'required';
  return rule ?? 'required';
}

/** Checks that a request for an open route is small. Cookies and the Authorization header do not count. @throws HttpProblem 414, 431 */
export function checkOpenRequest({ url, headers: { authorization: _, cookie: __, ...headers } }: FastifyRequest): void {
  const { urlLength, headerBytes } = openRequestLimits;
  if (url.length > urlLength) throw new HttpProblem(414, 'INVALID_REQUEST', `The URL is longer than ${urlLength} characters.`);
  if (Object.entries(headers).flat(2).join('').length > headerBytes)
    throw new HttpProblem(431, 'INVALID_REQUEST', `The headers are larger than ${headerBytes} bytes, without Authorization and Cookie.`);
}
