import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance } from 'fastify';
import type { Clock, Logger } from '#platform';
import type { MemoryAccount } from '#transport';
import { auditLogins, type HttpAudit } from './audit-logins.ts';
import { authenticateRequests, type HttpLogins } from './authentication.ts';
import { limitBodyMemory } from './body-memory.ts';
import type { ClusterControls } from './cluster-controls.ts';
import { type BrowserBodies, type CrossSiteGuard, checkContentType } from './guard.ts';
import type { HttpLatencies } from './http-latencies.ts';
import type { HttpLimits } from './http-limits.ts';
import { HttpProblem } from './problem.ts';
import { type ProblemFormat, securityHeaders } from './problem-format.ts';
import { rejectChanges } from './read-only.ts';
import { checkEncoding } from './request-encoding.ts';
import type { SchemaRegistry } from './schemas/schema-registry.ts';
import { acceptTickets } from './tickets/accept-tickets.ts';
import type { Tickets } from './tickets/tickets.ts';

/** Options that the routes outside `/v1` and those in `/v1` have in common. */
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
  readonly controls: ClusterControls | undefined;
  readonly schemas: SchemaRegistry | undefined;
}

/** Differences between the routes in `/v1` and those outside it. */
export interface ApplicationStyle {
  /** Whether `?ticket=` can replace the Authorization header. */
  readonly acceptsTickets: boolean;
  readonly problems: ProblemFormat;
  readonly browserBodies: BrowserBodies;
  /** Headers that web pages of allowed origins may send and read, as in the CORS headers of a response. */
  readonly cors: { readonly requestHeaders: string; readonly responseHeaders: string };
}

/** Adds what happens to each request before its route runs: checks for browsers, the login, and the memory budget. Measures latencies. */
export function addRequestHooks(application: FastifyInstance, options: ApplicationOptions, style: ApplicationStyle): void {
  const { limits, clock, times, guard, memory, gate, logins, tickets, isReadOnly } = options;
  if (gate !== undefined) application.addHook('onRequest', gate);
  application.addHook('onResponse', (request, reply, done) => {
    times.observe(request.method, documentedRoutePattern(request.routeOptions.url), reply.statusCode, reply.elapsedTime);
    done();
  });
  application.addHook('onRequest', (request, reply, done) => {
    const { method = 'GET', headers, httpVersionMinor } = request.raw;
    reply.headers(securityHeaders);
    let foreignOrigin: string | undefined;
    try {
      if (headers.host === undefined && httpVersionMinor > 0) throw missingHostError();
      foreignOrigin = guard.checkOrigin(method, headers);
      // Without these headers, the browser would hide all later errors from the page.
      if (foreignOrigin !== undefined) reply.headers(corsHeaders(foreignOrigin, style));
      checkContentType(method, headers, style.browserBodies);
      checkEncoding(request.raw);
    } catch (refusal) {
      done(refusal as Error);
      return;
    }
    if (foreignOrigin !== undefined && method === 'OPTIONS' && headers['access-control-request-method'] !== undefined) {
      reply.code(204).headers(preflightHeaders(headers, style)).send();
      return;
    }
    done();
  });
  if (style.acceptsTickets) acceptTickets(application, tickets);
  authenticateRequests(application, logins, clock);
  if (options.audit !== undefined) auditLogins(application, options.audit);
  if (isReadOnly) rejectChanges(application);
  limitBodyMemory(application, { memory, clock, limits, problems: style.problems });
}

/** Converts Fastify's route pattern to the documented form, such as `/v1/groups/{group}`. Empty for an unknown path. */
function documentedRoutePattern(url: string | undefined): string {
  return url?.replace(/:(\w+)/g, '{$1}') ?? '';
}

function missingHostError(): HttpProblem {
  return new HttpProblem(400, 'INVALID_REQUEST', 'The Host header is missing.');
}

/** CORS headers that allow web pages from this origin to read the response. */
function corsHeaders(origin: string, { cors }: ApplicationStyle): Record<string, string> {
  return { 'access-control-allow-origin': origin, 'access-control-expose-headers': cors.responseHeaders, vary: 'Origin' };
}

/** Headers of the response to a CORS preflight request. */
function preflightHeaders(headers: IncomingHttpHeaders, { cors }: ApplicationStyle): Record<string, string> {
  return {
    'access-control-allow-methods': 'GET, HEAD, POST, PUT, PATCH, DELETE',
    'access-control-allow-headers': cors.requestHeaders,
    'access-control-max-age': '600',
    ...(headers['access-control-request-private-network'] === 'true' && { 'access-control-allow-private-network': 'true' }),
  };
}
