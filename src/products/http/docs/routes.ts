import type { FastifyReply, FastifyRequest } from 'fastify';
import { registryApi } from '../registry/registry-api.ts';
import { baseUrlOf, linkToRoot } from '../request/reverse-proxy.ts';
import { staticPage } from '../route/apis.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { exampleServer } from './example-command.ts';
import { createOpenApiDocument } from './openapi.ts';
import { renderErrorsPage, renderRoutesPage } from './pages.ts';

/** The pages contain no scripts, and no other page can embed them. */
const contentSecurityPolicy = [
  "default-src 'none'",
  "style-src 'self'",
  "img-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

/**
 * Routes for the OpenAPI document and the HTML documentation pages. Each is rendered when it is first requested.
 * @param routes returns the route table
 */
export function documentationRoutes(routes: () => readonly Route[]): Route[] {
  const document = lazy(() => createOpenApiDocument(routes()));
  const openapi = lazy(() => JSON.stringify(document()));
  const routesPage = lazy(() =>
    renderRoutesPage(
      document(),
      routes().filter(({ tag, api }) => tag === undefined && api !== registryApi),
      routes().filter(({ api }) => api === registryApi),
    ),
  );
  const errorsPage = lazy(renderErrorsPage);
  return [
    rawRoute({ ...staticPage, id: 'getOpenApi', path: '/openapi.json', summary: 'The OpenAPI document', handle: async () => openapi() }),
    rawRoute({
      ...staticPage,
      id: 'getDocs',
      path: '/docs',
      summary: 'This page',
      async handle(_, { clock }, request, reply) {
        document();
        // Pause, so that other requests can run between the two slow steps.
        await clock.scheduler.pause();
        return sendPage(request, reply, routesPage());
      },
    }),
    rawRoute({
      ...staticPage,
      id: 'getErrorDocs',
      path: '/docs/errors',
      summary: 'The error codes of `/v1`',
      handle: async (_, _context, request, reply) => sendPage(request, reply, errorsPage()),
    }),
  ];
}

/** Sends a documentation page. Its example commands and links get the server address that the reader has used. */
function sendPage(request: FastifyRequest, reply: FastifyReply, html: string): FastifyReply {
  const server = baseUrlOf(request)?.replace(/^http:\/\//, '') ?? exampleServer;
  return reply
    .headers({ 'content-type': 'text/html; charset=utf-8', 'content-security-policy': contentSecurityPolicy })
    .send(html.replaceAll(exampleServer, server).replaceAll('href="/', `href="${linkToRoot(request)}`));
}

function lazy<T>(create: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= create());
}
