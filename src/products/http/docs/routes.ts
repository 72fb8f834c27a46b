import type { FastifyReply } from 'fastify';
import { jsonContentType } from '../errors/problem-format.ts';
import { linkToRoot } from '../request/reverse-proxy.ts';
import { sendPrepared } from '../request/send-prepared.ts';
import { staticPage } from '../route/apis.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { createOpenApiDocument } from './openapi.ts';
import { allowScript, pageScript, renderErrorsPage, renderRoutesPage } from './pages.ts';

/** The pages contain one script, and no other page can embed them. */
const contentSecurityPolicy = [
  "default-src 'none'",
  allowScript(pageScript),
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
  const openapi = lazy(() => Buffer.from(JSON.stringify(document())));
  const routesPage = lazy(() => preparePage('/docs', renderRoutesPage(document(), routes())));
  const errorsPage = lazy(() => preparePage('/docs/errors', renderErrorsPage()));
  return [
    rawRoute({
      ...staticPage,
      id: 'getOpenApi',
      path: '/openapi.json',
      summary: 'The OpenAPI document',
      handle: async (_, _context, _request, reply) => sendPrepared(reply.header('content-type', jsonContentType), openapi()),
    }),
    rawRoute({
      ...staticPage,
      id: 'getDocs',
      path: '/docs',
      summary: 'This page',
      async handle(_, { clock }, _request, reply) {
        document();
        // Pause, so that other requests can run between the two slow steps.
        await clock.scheduler.pause();
        return sendPage(reply, routesPage());
      },
    }),
    rawRoute({
      ...staticPage,
      id: 'getErrorDocs',
      path: '/docs/errors',
      summary: 'The error codes of `/v1`',
      handle: async (_, _context, _request, reply) => sendPage(reply, errorsPage()),
    }),
  ];
}

/** Makes the links of a page relative, so that they also work behind a proxy. */
function preparePage(path: string, html: string): Buffer {
  return Buffer.from(html.replaceAll('href="/', `href="${linkToRoot(path)}`));
}

function sendPage(reply: FastifyReply, page: Buffer): FastifyReply {
  return sendPrepared(
    reply.headers({ 'content-type': 'text/html; charset=utf-8', 'content-security-policy': contentSecurityPolicy }),
    page,
  );
}

function lazy<T>(create: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= create());
}
