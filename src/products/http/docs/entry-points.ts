import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyReply, FastifyRequest } from 'fastify';
import Type from 'typebox';
import { linkToRoot, pathPrefixOf } from '../request/reverse-proxy.ts';
import { originalApi } from '../route/apis.ts';
import { type Route, rawRoute } from '../route/route.ts';

const entryPoints = { console: '/console/', api: '/v1', docs: '/docs', openapi: '/openapi.json', readiness: '/readyz' };

const isBrowser = ({ accept = '' }: IncomingHttpHeaders) => accept.includes('text/html');

export const entryPointRoutes: readonly Route[] = [
  rawRoute({
    id: 'listEntryPoints',
    method: 'GET',
    path: '/',
    api: originalApi,
    summary: 'List the entry points. Browsers get the console',
    needsLogin: (headers) => !isBrowser(headers),
    worksWithoutController: true,
    responses: { 'application/json': Type.Record(Type.String(), Type.String()) },
    async handle({ headers }, _context, request, reply) {
      if (isBrowser(headers)) return openConsole(request, reply);
      const prefix = pathPrefixOf(headers);
      return JSON.stringify(Object.fromEntries(Object.entries(entryPoints).map(([name, path]) => [name, prefix + path])));
    },
  }),
];

const redirectScript = `location.replace(location.origin + location.pathname.replace(/\\/?$/, '/console/'))`;

/**
 * Redirects a browser to the console. Some proxies forward both `/kafka` and `/kafka/` as `/`, and do not report the removed prefix. No
 * single HTTP redirect works for both URLs. In that case, the response is a page whose script chooses the target.
 */
function openConsole(request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const { headers } = request;
  const hasUnknownPath = (headers['x-forwarded-for'] ?? headers.forwarded) !== undefined && pathPrefixOf(headers) === '';
  if (!hasUnknownPath) return reply.redirect(`${linkToRoot(request)}console/`);
  const hash = createHash('sha256').update(redirectScript).digest('base64');
  return reply
    .header('content-type', 'text/html; charset=utf-8')
    .header('content-security-policy', `default-src 'none'; script-src 'sha256-${hash}'; frame-ancestors 'none'`)
    .send(`<!doctype html><title>kafka-lite-cluster</title><script>${redirectScript}</script><a href="console/">Open the console</a>`);
}
