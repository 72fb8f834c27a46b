import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { type Logger, PausedWorkLimit } from '#platform';
import { shortText } from '#util';
import { HttpProblem, httpProblemOfException, toHttpProblem } from '../errors/problem.ts';
import { jsonContentType, sendProblem } from '../errors/problem-format.ts';
import { toJsonInSteps } from '../json.ts';
import { normalizeRegistryUrl } from '../registry/registry-url.ts';
import { cutExcessParameters } from '../request/request-head.ts';
import { pathPrefixOf } from '../request/reverse-proxy.ts';
import type { RouteContext } from '../route/context.ts';
import { waitUntilReady } from '../route/context.ts';
import { checkResponses } from '../route/response-check.ts';
import type { Route } from '../route/route.ts';
import { InputValidator } from '../route/validate.ts';
import { apiOfUrl, routes } from '../route-table.ts';
import { isProbe } from '../security/open-routes.ts';
import { type ApplicationOptions, addRequestHooks } from './request-hooks.ts';

/** Maximum length of a topic or group name in a path. Longer ones get status 414. */
const maxParamLength = 1_000;

/** All applications of a process share one validator, because compiling the schemas is slow. */
let sharedValidator: InputValidator | undefined;

type Handler = (request: FastifyRequest, reply: FastifyReply) => unknown;

/** Builds the Fastify application from the route table. @param contextOf creates the services for one request */
export async function buildApplication(
  contextOf: (request: FastifyRequest, route: Route, reply: FastifyReply) => RouteContext,
  options: ApplicationOptions,
): Promise<FastifyInstance> {
  const { clock, log, controls } = options;
  const served = routes.filter(({ feature }) => feature !== 'faults' || controls !== undefined);
  const validator = (sharedValidator ??= new InputValidator());
  const application = fastify({
    // Disable the plugin timeout, because on a busy machine loading may take longer than the default of 10 s.
    pluginTimeout: 0,
    rewriteUrl: ({ method, url = '' }) => normalizeRegistryUrl(method, cutExcessParameters(url)),
    routerOptions: { maxParamLength },
    frameworkErrors: (error, { url }, reply) => sendProblem(reply as FastifyReply, problemOfUrl(error, log), apiOfUrl(url).problems),
  });
  // Disable Fastify's body parsers, because RequestBody reads the body later. JSON routes ignore the Content-Type, because curl -d sends
  // application/x-www-form-urlencoded.
  application.removeAllContentTypeParsers();
  // Name JSON too, because Fastify parses a Content-Type again in each request if only `*` matches it.
  for (const type of ['*', 'application/json']) application.addContentTypeParser(type, (_request, _stream, done) => done(null));
  // Pass Buffers through explicitly. Under jsdom, Fastify does not recognize a Buffer, unless Fastify was bundled with the real globals.
  application.setReplySerializer((payload) => (Buffer.isBuffer(payload) ? (payload as never) : JSON.stringify(payload)));
  addRequestHooks(application, options, apiOfUrl);
  if (process.env['CHECK_HTTP_RESPONSES'] !== undefined) checkResponses(application);
  application.setErrorHandler((error: Error, request, reply) => {
    const problem = problemOf(error, request, log);
    return request.route?.sendError?.(problem, request, reply) ?? sendProblem(reply, problem, request.api.problems);
  });
  application.setNotFoundHandler((request, reply) => sendProblem(reply, unknownRouteError(served, request), request.api.problems));
  await clock.scheduler.map(served, (route) => {
    const handler: Handler = (request, reply) => serve(route, contextOf(request, route, reply), validator, request, reply);
    application.route({
      // HAProxy probes with OPTIONS by default.
      method: isProbe(route) ? [route.method, 'OPTIONS'] : route.method,
      url: toFastifyPath(route),
      config: { route },
      handler: describesCluster(route) ? limitResponses(handler, new PausedWorkLimit(clock.scheduler)) : handler,
    });
  });
  await application.ready();
  return application;
}

/**
 * Whether a route's response can grow with the cluster, for example with the number of partitions. False for routes that read records,
 * because they reserve their own memory.
 */
function describesCluster({ method, quota }: Route): boolean {
  return method === 'GET' && quota === undefined;
}

/** Wraps a handler so that only a few responses are built at a time. Skips requests whose client disconnected while they were queued. */
function limitResponses(handler: Handler, limit: PausedWorkLimit): Handler {
  return (request, reply) => limit.run((hasWaited) => (hasWaited && request.socket.destroyed ? '' : handler(request, reply)));
}

/** Serves a request that has passed the hooks: checks the quota and the input, waits for the cluster, and runs the route. */
async function serve(route: Route, context: RouteContext, validator: InputValidator, request: FastifyRequest, reply: FastifyReply) {
  const { quota, body, clock } = context;
  try {
    quota.check();
    request.quota = quota;
    const json = route.body && validator.checkBody(route.body, await body.json(), route.api);
    const { params, query } = validator.checkParameters(route, request);
    const input = { params, query, body: json, headers: request.headers };
    if (!route.worksWithoutController) await waitUntilReady(context);
    let result = await quota.measure(() => route.handle(input, context, request, reply));
    if (route.kind === 'json') {
      if (route.response === undefined) return reply.code(204).send();
      if (route.location !== undefined) reply.header('location', pathPrefixOf(request.headers) + route.location(result));
      reply.code(route.status ?? 200);
      result = await clock.scheduler.run(toJsonInSteps(result));
    }
    const isJson = route.kind === 'json' || typeof result === 'string';
    if (!isJson || reply.hasHeader('content-type')) return result;
    const { contentType } = route.api;
    reply.header('content-type', contentType ?? jsonContentType);
    // Send a Buffer, because for a string Fastify would add a charset to the content type.
    return contentType !== undefined && typeof result === 'string' ? Buffer.from(result) : result;
  } catch (error) {
    throw httpProblemOfException(error, route.method === 'GET' ? 'read' : 'write', 'the cluster');
  } finally {
    body.release();
    context.decoded.close();
  }
}

/** Converts an error to an HTTP error. If the request has a malformed Content-Type, the message lists the types that the route supports. */
function problemOf(error: Error & { code?: string }, { route, headers }: FastifyRequest, log: Logger): HttpProblem {
  if (error.code !== 'FST_ERR_CTP_INVALID_MEDIA_TYPE') return toHttpProblem(error, log);
  const contentType = JSON.stringify(shortText(headers['content-type'] ?? '', 100));
  const types = route?.kind === 'raw' && route.requests !== undefined ? Object.keys(route.requests) : ['application/json'];
  const supported = types.map((type) => (type === '*/*' ? 'any other type, such as text/plain' : type)).join(', ');
  return new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', `The Content-Type ${contentType} is not a media type. Supported: ${supported}.`);
}

/**
 * Converts Fastify's error for an invalid URL to an HTTP error. Fastify's own messages would repeat the whole path, even before the login.
 */
function problemOfUrl(error: Error & { code?: string }, log: Logger): HttpProblem {
  if (error.code === 'FST_ERR_BAD_URL') return new HttpProblem(400, 'INVALID_REQUEST', 'The path is not valid percent-encoded UTF-8.');
  if (error.code !== 'FST_ERR_MAX_PARAM_LENGTH') return toHttpProblem(error, log);
  return new HttpProblem(414, 'INVALID_REQUEST', `A name in the path is longer than ${maxParamLength} characters.`);
}

function toFastifyPath({ path, isPathOpen }: Route): string {
  return (isPathOpen ? path.replace(/\{\w+\}$/, '*') : path).replaceAll(/\{(\w+)\}/g, ':$1');
}

function unknownRouteError(served: readonly Route[], { method, url, api }: FastifyRequest): HttpProblem {
  const path = url.split('?', 1)[0]!;
  const methods = new Set<string>(served.filter((route) => matchesPath(route, path)).map((route) => route.method));
  if (methods.has('GET')) methods.add('HEAD');
  if (methods.size === 0) {
    const known = served.filter((route) => route.api === api).map((route) => `${route.method} ${route.path}`);
    return new HttpProblem(404, 'NOT_FOUND', api.describeUnknownPath(path, known));
  }
  const allow = [...methods].join(', ');
  return new HttpProblem(405, 'METHOD_NOT_ALLOWED', `${path} supports ${allow}, but not ${method}.`, { headers: { allow } });
}

function matchesPath({ path, isPathOpen }: Route, requested: string): boolean {
  const [pattern, parts] = [path.split('/'), requested.split('/')];
  const isLongEnough = pattern.length === parts.length || (isPathOpen === true && pattern.length < parts.length);
  return isLongEnough && pattern.every((part, index) => part === parts[index] || part.startsWith('{'));
}
