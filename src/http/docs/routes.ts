import { createHash } from 'node:crypto';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { staticPage } from '../route/apis.ts';
import { type Route, rawRoute } from '../route/route.ts';
import { exampleServer } from './example-command.ts';
import { createOpenApiDocument } from './openapi.ts';
import { renderErrorsPage, renderRoutesPage, style } from './pages.ts';

/** The pages contain no scripts, and no other page can embed them. */
const contentSecurityPolicy = [
  "default-src 'none'",
  `style-src 'sha256-${createHash('sha256').update(style).digest('base64')}'`,
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

/** The OpenAPI document and the pages for people. All are rendered on the first request. @param routes returns the route table */
export function documentationRoutes(routes: () => readonly Route[]): Route[] {
  const document = lazy(() => createOpenApiDocument(routes()));
  const openapi = lazy(() => JSON.stringify(document()));
  const routesPage = lazy(() =>
    renderRoutesPage(
      document(),
      routes().filter(({ tag }) => tag === undefined),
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
        // Other requests run between the two slow steps.
        await clock.scheduler.pause();
        return sendPage(reply, routesPage().replaceAll(exampleServer, serverOf(request)));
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

/** Returns the address that the reader of the page has used, for the example commands. */
function serverOf({ headers: { host = '' }, protocol }: FastifyRequest): string {
  // Readers paste the commands into a shell, so nothing but an address may get into them.
  if (!/^([\w.-]+|\[[\da-f:.]+\])(:\d+)?$/i.test(host)) return exampleServer;
  return protocol === 'https' ? `https://${host}` : host;
}

function sendPage(reply: FastifyReply, html: string): FastifyReply {
  return reply.headers({ 'content-type': 'text/html; charset=utf-8', 'content-security-policy': contentSecurityPolicy }).send(html);
}

function lazy<T>(create: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= create());
}
