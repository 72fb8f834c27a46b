import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { type Clock, type Logger, LogLimiter } from '#platform';
import type { MemoryAccount } from '#transport';
import { connectionOf } from '#transport';
import type { BrokerInfo } from '../backend.ts';
import { healthRoutes } from '../cluster/health-routes.ts';
import type { ClusterControls } from '../cluster-controls.ts';
import { HttpProblem } from '../errors/problem.ts';
import { securityHeaders } from '../errors/problem-format.ts';
import { limitBodyMemory } from '../request/body-memory.ts';
import { checkHead } from '../request/request-head.ts';
import type { Api } from '../route/apis.ts';
import type { Route } from '../route/route.ts';
import { acceptTickets } from '../security/accept-tickets.ts';
import { auditLogins, type HttpAudit } from '../security/audit-logins.ts';
import { authenticateRequests, type HttpLogins } from '../security/authentication.ts';
import { type CrossSiteGuard, checkContentType } from '../security/guard.ts';
import { isProbe } from '../security/open-routes.ts';
import type { Tickets } from '../security/tickets.ts';
import type { ClientQuota } from './client-quota.ts';
import type { HttpLatencies } from './http-latencies.ts';
import type { HttpLimits } from './http-limits.ts';
import { finishAfterHalfClose } from './pipelined-requests.ts';

const readMethods: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

/** Minimum time between two log messages about the same rejected origin. A rejected page often keeps retrying for as long as it is open. */
const refusalLogIntervalMs = 24 * 60 * 60_000;

export interface ApplicationOptions {
  readonly limits: HttpLimits;
  readonly clock: Clock;
  readonly log: Logger;
  readonly times: HttpLatencies;
  readonly guard: CrossSiteGuard;
  readonly memory: MemoryAccount;
  /** Each request waits for this promise before it runs. */
  readonly gate?: (() => Promise<void>) | undefined;
  readonly logins: HttpLogins | undefined;
  readonly audit: HttpAudit | undefined;
  readonly tickets: Tickets;
  /** Whether requests that would change something are rejected. */
  readonly isReadOnly: boolean;
  readonly isOnlyForBrokers?: BrokerInfo['isOnlyForBrokers'] | undefined;
  readonly controls: ClusterControls | undefined;
}

declare module 'fastify' {
  interface FastifyContextConfig {
    route?: Route;
  }

  interface FastifyRequest {
    /** The route that matches this request. Undefined for an unknown path or method. */
    route: Route | undefined;
    api: Api;
    /**
     * True for a probe with a host name that is not allowed. Load balancers send such probes, but so could a web page after DNS rebinding.
     * So the probe is served without any rights.
     */
    hasUnknownHost: boolean;
    /** Set once the request has passed the quota check. */
    quota: ClientQuota | undefined;
  }
}

/**
 * Adds the hooks that run before each route: cross-site checks, authentication, read-only mode and the memory budget. Also measures
 * latencies, and counts responses towards the quotas.
 * @param apiOfUrl finds the conventions for a request without a route
 */
export function addRequestHooks(application: FastifyInstance, options: ApplicationOptions, apiOfUrl: (url: string) => Api): void {
  const { clock, times, gate, logins, tickets, isReadOnly } = options;
  const checkOrigin = createOriginCheck(options);
  application.decorateRequest('route').decorateRequest('api').decorateRequest('quota').decorateRequest('hasUnknownHost', false);
  application.addHook('onRequest', (request, _reply, done) => {
    request.route = request.routeOptions.config.route;
    request.api = request.route?.api ?? apiOfUrl(request.url);
    if (isWriteWithoutWait(request.route)) finishAfterHalfClose(request.raw);
    done();
  });
  if (gate !== undefined) application.addHook('onRequest', gate);
  application.addHook('onResponse', ({ method, route }, reply, done) => {
    times.observe(method, route?.path ?? '', reply.statusCode, reply.elapsedTime);
    done();
  });
  application.addHook('onRequest', (request, reply, done) => {
    const { method = 'GET', headers, httpVersionMinor } = request.raw;
    const { api } = request;
    reply.headers(securityHeaders);
    let foreignOrigin: string | undefined;
    try {
      checkHead(request.raw);
      if (headers.host === undefined && httpVersionMinor > 0) throw missingHostError();
      if (bypassesLogins(request, options)) throw controllerListenerError();
      request.hasUnknownHost = isProbe(request.route) && headers.origin === undefined && !options.guard.allowsHosts(headers);
      foreignOrigin = request.hasUnknownHost ? undefined : checkOrigin(request, reply);
      // Set the CORS headers now. Without them, the browser would hide all later errors from the page.
      if (foreignOrigin !== undefined) reply.headers(corsHeaders(foreignOrigin, api));
      checkContentType(method, headers, api.browserBodies);
      checkEncoding(request.raw);
    } catch (refusal) {
      done(refusal as Error);
      return;
    }
    if (foreignOrigin !== undefined && method === 'OPTIONS' && headers['access-control-request-method'] !== undefined) {
      reply.code(204).headers(preflightHeaders(headers, api)).send();
      return;
    }
    done();
  });
  acceptTickets(application, tickets);
  authenticateRequests(application, logins, clock);
  if (options.audit !== undefined) auditLogins(application, options.audit);
  if (isReadOnly) rejectChanges(application);
  limitBodyMemory(application, options);
  application.addHook('onSend', ({ quota }, reply, payload, done) => {
    if (reply.statusCode === 200 && (typeof payload === 'string' || Buffer.isBuffer(payload))) quota?.countResponse(payload);
    done();
  });
}

/**
 * Runs {@link CrossSiteGuard.checkOrigin}. Logs the reason for a rejection once, because browsers hide the reason from the web page. A page
 * from a rejected origin may still read the status of `HEAD /healthz`, whose response has no body. The page can thus tell a rejection from
 * an outage.
 */
function createOriginCheck({ clock, log, guard }: ApplicationOptions) {
  const refusals = new LogLimiter(clock, { intervalMs: refusalLogIntervalMs });
  return ({ method, headers, url }: FastifyRequest, reply: FastifyReply): string | undefined => {
    try {
      return guard.checkOrigin(method, headers);
    } catch (refusal) {
      const { origin } = headers;
      if (origin === undefined) throw refusal;
      const { message } = refusal as HttpProblem;
      if (refusals.admit(message)) log.warn({}, `refused a request from a web page. ${message}`);
      if (method === 'HEAD' && url === '/healthz') reply.headers({ 'access-control-allow-origin': origin, vary: 'Origin' });
      throw refusal;
    }
  };
}

/** Whether a route changes something, and responds without waiting for records. */
function isWriteWithoutWait(route: Route | undefined): boolean {
  return route !== undefined && route.method !== 'GET' && route.query?.properties['wait'] === undefined;
}

function bypassesLogins({ route, socket }: FastifyRequest, { isOnlyForBrokers }: ApplicationOptions): boolean {
  const listener = connectionOf(socket)?.listener.name;
  return listener !== undefined && isOnlyForBrokers?.(listener) === true && !healthRoutes.includes(route!);
}

function controllerListenerError(): HttpProblem {
  return new HttpProblem(403, 'CLUSTER_AUTHORIZATION_FAILED', 'This listener is only for controllers. Connect to a listener for clients.');
}

function missingHostError(): HttpProblem {
  return new HttpProblem(400, 'INVALID_REQUEST', 'The Host header is missing.');
}

/** CORS headers that allow web pages from this origin to read the response. */
function corsHeaders(origin: string, { cors }: Api): Record<string, string> {
  return { 'access-control-allow-origin': origin, 'access-control-expose-headers': cors.responseHeaders, vary: 'Origin' };
}

/** Headers of the response to a CORS preflight request. */
function preflightHeaders(headers: IncomingHttpHeaders, { cors }: Api): Record<string, string> {
  return {
    'access-control-allow-methods': 'GET, HEAD, POST, PUT, PATCH, DELETE',
    'access-control-allow-headers': cors.requestHeaders,
    'access-control-max-age': '600',
    ...(headers['access-control-request-private-network'] === 'true' && { 'access-control-allow-private-network': 'true' }),
  };
}

/** Read-only mode (`http.read.only`): rejects requests that would change something, before their body is read. */
function rejectChanges(application: FastifyInstance): void {
  application.addHook('onRequest', (request, _reply, done) => {
    done(mayChange(request) ? readOnlyError(`${request.method} ${request.url.split('?', 1)[0]}`) : undefined);
  });
}

/** @param request method and path */
function readOnlyError(request: string): HttpProblem {
  return new HttpProblem(403, 'READ_ONLY', `This server is read-only, and does not allow ${request}.`);
}

function mayChange({ method, query, route }: FastifyRequest): boolean {
  if (readMethods.has(method) || route === undefined || route.changesNothing) return false;
  const isDryRun = route.query?.properties['dryRun'] !== undefined && (query as { dryRun?: unknown }).dryRun === 'true';
  return !isDryRun;
}

/**
 * Checks that the query string and the body of a request can be decoded. Otherwise, keys and values with wrong bytes would be written.
 * @throws HttpProblem 400 for invalid percent-encoding, 415 for a compressed body
 */
function checkEncoding({ url = '', headers }: Pick<IncomingMessage, 'url' | 'headers'>): void {
  const start = url.indexOf('?');
  if (start >= 0 && url.includes('%', start) && !isPercentEncoded(url.slice(start + 1))) {
    const hint = 'Encode parameters as UTF-8 and then as a URL component, for example % as %25. With curl, use -G --data-urlencode.';
    throw new HttpProblem(400, 'INVALID_REQUEST', 'The query string is not valid percent-encoded UTF-8.', { details: { hint } });
  }
  checkCoding('Content-Encoding', headers['content-encoding'], 'identity');
  checkCoding('Transfer-Encoding', headers['transfer-encoding'], 'chunked');
}

function isPercentEncoded(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

function checkCoding(header: string, value: string | undefined, supported: string): void {
  if (value === undefined || value.trim().toLowerCase() === supported) return;
  throw new HttpProblem(415, 'UNSUPPORTED_MEDIA_TYPE', `The ${header} of the body is not supported. Supported: ${supported}.`, {
    headers: { 'accept-encoding': 'identity' },
    details: { hint: 'Send the body without compression.' },
  });
}
