import { hash } from 'node:crypto';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { AuditLog } from '#security';
import { connectionOf, isAnonymous, usesSasl } from '#transport';
import { HttpProblem } from '../errors/problem.ts';
import { hasRejectedTicket, ticketExpiryOf } from './accept-tickets.ts';

/** Maximum number of logins that are remembered for one connection. A proxy can send the requests of many users on one connection. */
const maxLoginsOfConnection = 100;

/** For each connection, hashes of the logins that have already been written to the audit log. */
const loginsByConnection = new WeakMap<object, Set<string>>();

export interface HttpAudit {
  readonly log: Pick<AuditLog, 'login' | 'failedLogin' | 'change' | 'rejectedChange'>;
  /** True if the code that verifies passwords and tokens already logs failed logins. This is the case in a broker. */
  readonly hasWrongLogins: boolean;
}

/** Writes the logins of HTTP clients to the audit log, once per connection and credential. Add this after the hooks that authenticate. */
export function auditLogins(application: FastifyInstance, { log, hasWrongLogins }: HttpAudit): void {
  application.addHook('onRequest', (request, _reply, done) => {
    const connection = connectionOf(request.socket);
    // Log only on SASL listeners. On an SSL listener, the TLS handshake is the login, and the listener has already logged it.
    if (connection !== undefined && usesSasl(connection.listener) && !isAnonymous(request.login.principal)) {
      const mechanism = mechanismOf(request);
      if (isNewLogin(connection, `${mechanism} ${request.headers.authorization}`))
        log.login({ principal: request.login.principal, host: connection.remote.host }, mechanism);
    }
    done();
  });
  application.addHook('onError', (request, _reply, error, done) => {
    const host = connectionOf(request.socket)?.remote.host;
    if (host !== undefined && error instanceof HttpProblem && error.status === 401) {
      const reason = error.message;
      if (hasRejectedTicket(request)) log.failedLogin({ host, mechanism: 'HTTP ticket', reason });
      else if (!hasWrongLogins && request.headers.authorization !== undefined)
        log.failedLogin({ ...claimedUser(request.headers.authorization), host, mechanism: mechanismOf(request), reason });
    }
    done();
  });
}

function isNewLogin(connection: object, credential: string): boolean {
  const logins = loginsByConnection.get(connection) ?? new Set();
  const key = hash('sha256', credential);
  if (logins.has(key)) return false;
  if (logins.size >= maxLoginsOfConnection) logins.delete(logins.values().next().value!);
  loginsByConnection.set(connection, logins.add(key));
  return true;
}

function mechanismOf(request: FastifyRequest): string {
  const { authorization = '' } = request.headers;
  if (ticketExpiryOf(request) !== undefined) return 'HTTP ticket';
  return /^bearer /i.test(authorization) ? 'HTTP Bearer' : 'HTTP Basic';
}

function claimedUser(authorization: string): { user?: string } {
  const [, credentials = ''] = /^basic +(\S+)/i.exec(authorization) ?? [];
  const [, user] = /^([^:]+):/.exec(Buffer.from(credentials, 'base64').toString()) ?? [];
  return user === undefined ? {} : { user };
}
