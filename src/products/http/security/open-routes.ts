import type { FastifyRequest } from 'fastify';
import { HttpProblem } from '../errors/problem.ts';

/**
 * Whether a request needs a login, on a port that has logins.
 * - 'ignored': credentials are not checked, because a login proxy may add its own.
 * - 'optional': valid credentials add the names of topics and groups to the response.
 */
export type LoginRule = 'required' | 'optional' | 'ignored';

/**
 * The only routes that work without a login, by path. All use GET, and probes also OPTIONS. Their responses are prepared or small, and repeat nothing of the request.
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

/** Maximum length of the URL of a request for an open route. */
export const maxOpenUrlLength = 4 * 1024;

export function isBrowser({ headers: { accept = '' } }: Pick<FastifyRequest, 'headers'>): boolean {
  return accept.includes('text/html');
}

export function loginRuleOf(request: Pick<FastifyRequest, 'route' | 'headers'>): LoginRule {
  const rule = request.route?.method === 'GET' ? rules.get(request.route.path) : undefined;
  if (rule === 'ignored for browsers') return isBrowser(request) ? 'ignored' : 'required';
  return rule ?? 'required';
}

/** Whether a route is a probe of a load balancer or an orchestrator. */
export function isProbe(route: { readonly path: string } | undefined): boolean {
  return route !== undefined && rules.has(route.path) && /^\/(healthz|readyz)/.test(route.path);
}

/** Checks the URL of a request for an open route, because its parsed query takes far more memory than its text. @throws HttpProblem 414 */
export function checkOpenRequest({ url }: FastifyRequest): void {
  if (url.length > maxOpenUrlLength)
    throw new HttpProblem(414, 'INVALID_REQUEST', `The URL is longer than ${maxOpenUrlLength} characters.`);
}
