import type { IncomingMessage } from 'node:http';
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import type { Logger } from '#platform';
import { acceptsLogins } from '../authentication.ts';
import { serveConsole } from '../console/serve-console.ts';
import { parseJson } from '../input.ts';
import { HttpProblem, httpProblemOfException } from '../problem.ts';
import { jsonContentType, sendProblem } from '../problem-format.ts';
import { readBody } from '../records/read-body.ts';
import { callerOf } from '../request-caller.ts';
import { type ApplicationOptions, type ApplicationStyle, addRequestHooks } from '../request-hooks.ts';
import { serveWithinQuotas } from '../route-quotas.ts';
import { type ContextFactory, waitUntilReady } from '../routes/context.ts';
import { toHttpProblem } from '../thrown-problem.ts';
import type { V1Context } from './context.ts';
import { serveDocumentation } from './documentation.ts';
import { toJsonInTimeSlices } from './json.ts';
import { problemDetails } from './problem-details.ts';
import { checkResponses } from './response-check.ts';
import type { JsonRoute, RawRoute, Route } from './route.ts';
import { routes } from './routes.ts';
import { InputValidator } from './validate.ts';

/** Maximum length of a topic or group name in a path. Longer ones get status 414. */
const maxParamLength = 1_000;

const style: ApplicationStyle = {
  acceptsTickets: true,
  problems: problemDetails,
  browserBodies: 'all except forms',
  // In CORS headers, * does not include Authorization.
  cors: { requestHeaders: '*, authorization', responseHeaders: '*' },
};

/** Builds the application of the HTTP API v1 from its route table. */
export async function buildV1Application(contextOf: ContextFactory, options: ApplicationOptions): Promise<FastifyInstance> {
  const { limits, log, memory, tickets, schemas, controls } = options;
  const { scheduler } = options.clock;
  const application = fastify({
    // On a busy machine, loading may take longer than the default of 10 s.
    pluginTimeout: 0,
    bodyLimit: limits.bodyBytes,
    routerOptions: { maxParamLength },
    frameworkErrors: (error, _request, reply) => sendProblem(reply as FastifyReply, toHttpProblem(error, log), problemDetails),
  });
  application.removeAllContentTypeParsers();
  addRequestHooks(application, options, style);
  // The scopes below inherit the error handler only if it is set before them.
  application.setErrorHandler((error: Error, request, reply) => sendProblem(reply, problemOf(error, request, log), problemDetails));
  if (process.env['CHECK_HTTP_RESPONSES'] !== undefined) checkResponses(application);
  const validator = new InputValidator();
  const served = routes.filter(({ feature }) => feature !== 'faults' || controls !== undefined);
  const createContext = (request: FastifyRequest): V1Context => {
    const client = callerOf(request.socket, request.login);
    const context = contextOf(client);
    return {
      ...context,
      client,
      memory,
      log,
      tickets,
      acceptsLogins: acceptsLogins(request),
      controls,
      schemas,
    };
  };
  // JSON and raw routes need different body parsers, which Fastify sets for a whole scope.
  await application.register(async (scope) => {
    scope.addContentTypeParser('*', (request: FastifyRequest, body: IncomingMessage) =>
      readBody(body, request.routeOptions.bodyLimit, 'Send less data in a request.'),
    );
    for (const route of served) {
      if (route.kind === 'json') addJsonRoute(scope, route, validator, createContext);
      await scheduler.pause();
    }
  });
  await application.register(async (scope) => {
    scope.addContentTypeParser('*', (_request, stream, done) => done(null, stream));
    for (const route of served) {
      if (route.kind === 'raw') addRawRoute(scope, route, validator, createContext, log);
      await scheduler.pause();
    }
  });
  serveDocumentation(application, options.clock);
  serveConsole(application, contextOf);
  application.setNotFoundHandler((request, reply) =>
    sendProblem(reply, unknownRouteError(served, request.method, request.url), problemDetails),
  );
  await application.ready();
  // The first request is slow too, so it gets its own turn.
  await options.clock.nextTurn();
  return application;
}

function addJsonRoute(
  scope: FastifyInstance,
  route: JsonRoute,
  validator: InputValidator,
  createContext: (request: FastifyRequest) => V1Context,
): void {
  scope.route({
    method: route.method,
    url: toFastifyPath(route),
    config: { route },
    handler: async (request, reply) => {
      const bytes = request.body as Buffer | undefined;
      const body = route.body === undefined ? undefined : validator.checkBody(route.body, parseJson(bytes ?? Buffer.alloc(0)));
      const input = { ...validator.checkParameters(route, request), body, headers: request.headers };
      const context = createContext(request);
      if (!route.worksWithoutController) await waitUntilReady(context);
      const { status, json } = await serveWithinQuotas(
        { route: route.path, bodyBytes: bytes?.length ?? 0, client: context.client },
        context,
        async () => {
          const result = await handleWithKafkaErrors(route, () => route.handle(input, context));
          if (route.response === undefined) return { status: 204 };
          if (route.location !== undefined) reply.header('location', route.location(result));
          return { status: route.status ?? 200, json: await toJsonInTimeSlices(result, context.clock) };
        },
      );
      reply.code(status);
      if (json !== undefined) reply.header('content-type', jsonContentType);
      return reply.send(json);
    },
  });
}

function addRawRoute(
  scope: FastifyInstance,
  route: RawRoute,
  validator: InputValidator,
  createContext: (request: FastifyRequest) => V1Context,
  log: Logger,
): void {
  scope.route({
    method: route.method,
    url: toFastifyPath(route),
    config: { route, hasEndlessBody: route.hasEndlessBody },
    errorHandler: (error, request, reply) => {
      const problem = problemOf(error, request, log);
      return route.sendError?.(problem, request, reply) ?? sendProblem(reply, problem, problemDetails);
    },
    handler: async (request, reply) => {
      const input = { ...validator.checkParameters(route, request), body: undefined, headers: request.headers };
      const context = createContext(request);
      await waitUntilReady(context);
      return handleWithKafkaErrors(route, () => route.handle(input, context, request, reply));
    },
  });
}

/** Converts an error to an HTTP error. Names the types that the route supports if the Content-Type is not a media type. */
function problemOf(error: Error & { code?: string }, { routeOptions, headers }: FastifyRequest, log: Logger): HttpProblem {
  if (error.code !== 'FST_ERR_CTP_INVALID_MEDIA_TYPE') return toHttpProblem(error, log);
  const contentType = JSON.stringify((headers['content-type'] ?? '').slice(0, 100));
  const { route } = routeOptions.config as { route?: Route };
  const types = route?.kind === 'raw' ? Object.keys(route.requests ?? {}) : ['application/json'];
  const supported = types.map((type) => (type === '*/*' ? 'any other type, such as text/plain' : type)).join(', ');
  return new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', `The Content-Type ${contentType} is not a media type. Supported: ${supported}.`);
}

/** Converts errors of Kafka requests to HTTP errors. */
async function handleWithKafkaErrors<T>({ method }: Route, handle: () => Promise<T>): Promise<T> {
  try {
    return await handle();
  } catch (error) {
    throw httpProblemOfException(error, method === 'GET' ? 'read' : 'write', 'the cluster');
  }
}

function toFastifyPath({ path, isPathOpen }: Route): string {
  return (isPathOpen ? path.replace(/\{\w+\}$/, '*') : path).replaceAll(/\{(\w+)\}/g, ':$1');
}

function unknownRouteError(served: readonly Route[], method: string, url: string): HttpProblem {
  const path = url.split('?', 1)[0]!;
  const methods = new Set<string>(served.filter((route) => matchesPath(route, path)).map((route) => route.method));
  if (methods.has('GET')) methods.add('HEAD');
  if (methods.size === 0) return new HttpProblem(404, 'NOT_FOUND', `The path ${path} does not exist.`);
  const allow = [...methods].join(', ');
  return new HttpProblem(405, 'METHOD_NOT_ALLOWED', `${path} supports ${allow}, but not ${method}.`, { headers: { allow } });
}

function matchesPath({ path, isPathOpen }: Route, requested: string): boolean {
  const [pattern, parts] = [path.split('/'), requested.split('/')];
  const isLongEnough = pattern.length === parts.length || (isPathOpen === true && pattern.length < parts.length);
  return isLongEnough && pattern.every((part, index) => part === parts[index] || part.startsWith('{'));
}
