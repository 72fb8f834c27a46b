import type { FastifyInstance, FastifyRequest } from 'fastify';
import { shortText } from '#util';
import { HttpProblem } from '../errors/problem.ts';
import type { Tickets } from './tickets.ts';

/** Headers for a request with a ticket in its URL. They keep the URL away from other servers and from caches. */
const ticketHeaders = { 'referrer-policy': 'no-referrer', 'cache-control': 'no-store' };

const expiries = new WeakMap<object, number>();
const rejected = new WeakSet<object>();

/** Whether a request has failed because of its ticket. */
export function hasRejectedTicket(request: object): boolean {
  return rejected.has(request);
}

/** Returns when the ticket of a request expires, in milliseconds since 1970. Undefined if the request has no ticket. */
export function ticketExpiryOf(request: object): number | undefined {
  return expiries.get(request);
}

/**
 * Accepts `?ticket=` in requests that read records. The request continues with the login in the ticket, so it is authenticated and
 * authorized as if it had an Authorization header. The login ends when the ticket expires.
 */
export function acceptTickets(application: FastifyInstance, tickets: Tickets): void {
  application.addHook('onRequest', (request, reply, done) => {
    const query = request.query as Record<string, unknown>;
    const { ticket } = query;
    if (ticket === undefined || !request.route?.acceptsTickets) {
      done();
      return;
    }
    delete query['ticket'];
    reply.headers(ticketHeaders);
    useTicket(String(ticket), request, tickets).then(
      () => done(),
      (error: unknown) => {
        rejected.add(request);
        done(error as Error);
      },
    );
  });
}

/** Authenticates a request with a ticket. @throws HttpProblem 401 or 403 */
async function useTicket(ticket: string, request: FastifyRequest, tickets: Tickets): Promise<void> {
  const { topics, authorization, expiresAt } = await tickets.open(ticket);
  const other = requestedTopics(request).find((topic) => !topics.includes(topic));
  if (other !== undefined)
    throw new HttpProblem(403, 'TOPIC_AUTHORIZATION_FAILED', `The ticket is not valid for ${JSON.stringify(shortText(other, 100))}.`);
  // Reject from=group:NAME, because the ticket holder could use it to find out the offsets of any group.
  const starts = [(request.query as { from?: unknown }).from, request.headers['last-event-id']];
  if (starts.some((each) => String(each).startsWith('group:')))
    throw new HttpProblem(403, 'GROUP_AUTHORIZATION_FAILED', 'The ticket is not valid for the offsets of groups.');
  // Use the login in the ticket instead of the Authorization header, because a browser may also send a password that its user once entered.
  if (authorization === undefined) delete request.headers.authorization;
  else request.headers.authorization = authorization;
  expiries.set(request, expiresAt);
}

function requestedTopics({ params, query }: FastifyRequest): string[] {
  const named = [(params as { topic?: string }).topic, (query as { topic?: string | string[] }).topic].flat();
  return named.filter((topic) => topic !== undefined);
}
