import type { IncomingMessage } from 'node:http';
import fastify, { type FastifyError, type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import type { Address, Logger } from '#platform';
import { HttpProblem } from './problem.ts';
import { jsonContentType, originalFormat, sendProblem } from './problem-format.ts';
import { readBody } from './records/read-body.ts';
import { callerOf, localAddressOf } from './request-caller.ts';
import { type ApplicationOptions, type ApplicationStyle, addRequestHooks } from './request-hooks.ts';
import { serveWithinQuotas } from './route-quotas.ts';
import { consumeRoute } from './routes/consume.ts';
import type { ContextFactory, HttpResponse, RouteContext } from './routes/context.ts';
import { createTopicRoute } from './routes/create-topic.ts';
import { entryPointsRoute } from './routes/entry-points.ts';
import { healthRoute, readinessRoute } from './routes/health.ts';
import { listTopicsRoute } from './routes/list-topics.ts';
import { metadataRoute } from './routes/metadata.ts';
import { metricsRoute } from './routes/metrics.ts';
import { produceRoute } from './routes/produce.ts';
import { toHttpProblem } from './thrown-problem.ts';

/** The parts of an HTTP request that route handlers use. */
interface RouteInput {
  readonly body: Buffer;
  readonly query: Readonly<Record<string, unknown>>;
  /** The Accept header. */
  readonly accept: string;
  /** The broker's address that the client connected to. */
  readonly local: Address | undefined;
}

interface Route {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  /** What the route does, in Markdown without a full stop. */
  readonly summary: string;
  handle(input: RouteInput, context: RouteContext): Promise<HttpResponse>;
}

/** All routes outside `/v1`. GET routes also accept HEAD requests. */
export const routes: readonly Route[] = [
  {
    method: 'GET',
    path: '/',
    summary: 'List the entry points. Browsers get the console',
    handle: ({ accept }) => entryPointsRoute(accept),
  },
  { method: 'POST', path: '/create-topic', summary: 'Create a topic', handle: ({ body }, context) => createTopicRoute(body, context) },
  { method: 'GET', path: '/list-topics', summary: 'List the names of all topics', handle: (_, context) => listTopicsRoute(context) },
  {
    method: 'GET',
    path: '/metadata',
    summary: 'List the partitions of all topics with their leaders',
    handle: ({ local }, context) => metadataRoute(context, local),
  },
  {
    method: 'POST',
    path: '/produce',
    summary: 'Write a message to a partition',
    handle: ({ body }, context) => produceRoute(body, context),
  },
  {
    method: 'GET',
    path: '/consume',
    summary: 'Read the message at an offset',
    handle: ({ query }, context) => consumeRoute(query, context),
  },
  { method: 'GET', path: '/healthz', summary: 'Check that the process responds', handle: () => healthRoute() },
  {
    method: 'GET',
    path: '/readyz',
    summary: 'Check that the broker is ready, and list problems of the cluster',
    handle: (_, context) => readinessRoute(context),
  },
  {
    method: 'GET',
    path: '/metrics',
    summary: 'Metrics of this broker for Prometheus',
    handle: ({ query, accept }, context) => metricsRoute(query, accept, context),
  },
];

const style: ApplicationStyle = {
  acceptsTickets: false,
  problems: originalFormat,
  browserBodies: 'json',
  cors: { requestHeaders: 'authorization, content-type', responseHeaders: 'retry-after' },
};

const emptyBody = Buffer.alloc(0);

/** Builds the application with the routes outside `/v1`. */
export async function buildApplication(contextOf: ContextFactory, options: ApplicationOptions): Promise<FastifyInstance> {
  const { limits, log } = options;
  const { scheduler } = options.clock;
  const application = fastify({
    bodyLimit: limits.bodyBytes,
    frameworkErrors: (error, _request, reply) => sendError(reply as FastifyReply, error, log),
  });
  // Accept JSON bodies with any Content-Type, because curl -d sends application/x-www-form-urlencoded.
  application.removeAllContentTypeParsers();
  application.addContentTypeParser('*', (request: FastifyRequest, body: IncomingMessage) => readBody(body, request.routeOptions.bodyLimit));
  addRequestHooks(application, options, style);
  for (const { method, path, handle } of routes) {
    await scheduler.pause();
    application.route({
      method,
      url: path,
      handler: async (request, reply) => {
        const body = Buffer.isBuffer(request.body) ? request.body : emptyBody;
        const { accept = '' } = request.headers;
        const client = callerOf(request.socket, request.login);
        const context = contextOf(client);
        const input = { body, query: request.query as Record<string, unknown>, accept, local: localAddressOf(request.socket) };
        const {
          status,
          json,
          text,
          contentType = jsonContentType,
          location,
        } = await serveWithinQuotas({ route: path, bodyBytes: body.length, client }, context, () => handle(input, context));
        reply.code(status);
        const content = json ?? text;
        if (content !== undefined) reply.header('content-type', contentType);
        if (location !== undefined) reply.header('location', location);
        return reply.send(content);
      },
    });
  }
  application.setErrorHandler((error: FastifyError, _request, reply) => sendError(reply, error, log));
  application.setNotFoundHandler((request, reply) => sendError(reply, unknownRouteError(request.method, request.url), log));
  await application.ready();
  return application;
}

function unknownRouteError(method: string, url: string): HttpProblem {
  const path = url.split('?', 1)[0] ?? '';
  const methods = routes.filter((route) => route.path === path).map((route) => route.method);
  if (methods.length > 0) {
    const allowed = methods.flatMap((known) => (known === 'GET' ? ['GET', 'HEAD'] : [known])).join(', ');
    return new HttpProblem(405, 'METHOD_NOT_ALLOWED', `${path} supports ${allowed}, but not ${method}.`, { headers: { allow: allowed } });
  }
  const known = routes.map((route) => `${route.method} ${route.path}`).join(', ');
  return new HttpProblem(404, 'NOT_FOUND', `Unknown path. The API is in /v1, and /docs describes all routes. Paths outside /v1: ${known}.`);
}

function sendError(reply: FastifyReply, thrown: Error, log: Logger): FastifyReply {
  return sendProblem(reply, toHttpProblem(thrown, log), style.problems);
}
