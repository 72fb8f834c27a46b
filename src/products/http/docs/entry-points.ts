import type { FastifyReply, FastifyRequest } from 'fastify';
import Type from 'typebox';
import { pathPrefixOf } from '../request/reverse-proxy.ts';
import { originalApi } from '../route/apis.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { isBrowser } from '../security/open-routes.ts';
import { allowScript } from './pages.ts';

const entryPoints = { console: '/console/', api: '/v1', docs: '/docs', openapi: '/openapi.json', readiness: '/readyz' };

export const entryPointRoutes: readonly Route[] = [
  rawRoute({
    id: 'listEntryPoints',
    method: 'GET',
    path: '/',
    api: originalApi,
    summary: 'List the entry points. Browsers get the console',
    worksWithoutController: true,
    responses: { 'application/json': Type.Record(Type.String(), Type.String()) },
    async handle({ headers }, _context, request, reply) {
      if (isBrowser(request)) return openConsole(request, reply);
      const prefix = pathPrefixOf(headers);
      return JSON.stringify(Object.fromEntries(Object.entries(entryPoints).map(([name, path]) => [name, prefix + path])));
    },
  }),
];

const redirectScript = `location.replace(location.origin + location.pathname.replace(/\\/?$/, '/console/'))`;

/**
 * Redirects a browser to the console. Some proxies forward both `/kafka` and `/kafka/` as `/`, and no relative redirect works for both
 * URLs. So behind a proxy, the response is a page whose script chooses the target.
 */
function openConsole(request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const { headers } = request;
  if ((headers['x-forwarded-for'] ?? headers['x-forwarded-prefix'] ?? headers.forwarded) === undefined) return reply.redirect('./console/');
  return reply
    .header('content-type', 'text/html; charset=utf-8')
    .header('content-security-policy', `default-src 'none'; ${allowScript(redirectScript)}; frame-ancestors 'none'`)
    .send(`<!doctype html><title>kafka-lite-cluster</title><script>${redirectScript}</script><a href="console/">Open the console</a>`);
}
