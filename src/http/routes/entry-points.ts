import type { HttpResponse } from './context.ts';

const entryPoints = { console: '/console/', api: '/v1', docs: '/docs', openapi: '/openapi.json', readiness: '/readyz' };

/** GET /: opens the web console for people, and lists the entry points for programs. */
export async function entryPointsRoute(accept: string): Promise<HttpResponse> {
  return wantsConsole(accept) ? { status: 302, location: entryPoints.console } : { status: 200, json: JSON.stringify(entryPoints) };
}

/** Whether a request for `/` comes from a browser. */
export function wantsConsole(accept: string): boolean {
  return accept.includes('text/html');
}
