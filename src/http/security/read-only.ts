import type { FastifyInstance, FastifyRequest } from 'fastify';
import { HttpProblem } from '../errors/problem.ts';

const readMethods: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

/** Read-only mode (`http.read.only`): rejects requests that would change something, before their body is read. */
export function rejectChanges(application: FastifyInstance): void {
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
