import type { IncomingHttpHeaders } from 'node:http';
import Type from 'typebox';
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
    handle: async ({ headers }, _context, _request, reply) =>
      isBrowser(headers) ? reply.redirect(entryPoints.console) : JSON.stringify(entryPoints),
  }),
];
