import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Clock } from '#platform';
import { KafkaError } from '#protocol';
import type { ClientLogins } from '#security';
import { anonymous, connectionOf, expiringLogin, type HttpConnection, type LiveLogin, permanentLogin, usesSasl } from '#transport';
import { HttpProblem, httpProblemOfErrorCode } from '../errors/problem.ts';
import { ticketExpiryOf } from './accept-tickets.ts';
import { checkOpenRequest, loginRuleOf } from './open-routes.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** The login of the user who sent the request. */
    login: LiveLogin;
  }
}

const anonymousLogin = permanentLogin(anonymous);
/**
 * A placeholder login without any permissions, not even those of `User:ANONYMOUS`. Health probes and requests for static pages get it on a
 * listener that requires logins.
 */
const missingLogin: LiveLogin = { principal: anonymous, whyInvalid: () => 'This port requires a login' };

/** Verifies the users of HTTP requests. @throws KafkaError SASL_AUTHENTICATION_FAILED */
export type HttpLogins = Pick<ClientLogins, 'verifyPassword' | 'verifyToken'>;

/**
 * Identifies the user of each HTTP request before its body is read. As for Kafka clients, the listener determines the method: the login of
 * the connection, a password (Basic) or an access token (Bearer). Browsers may add a remembered password to the requests of any web page,
 * so `CrossSiteGuard` must check the origin first.
 */
export function authenticateRequests(application: FastifyInstance, logins: HttpLogins | undefined, clock: Clock): void {
  application.decorateRequest('login');
  application.addHook('onRequest', (request, _reply, done) => {
    const connection = connectionOf(request.socket);
    const isOpen = connection === undefined || connection.ownLogin !== undefined;
    const defaultLogin = isOpen && !request.hasUnknownHost ? anonymousLogin : missingLogin;
    request.login = defaultLogin;
    const rule = request.hasUnknownHost ? 'ignored' : loginRuleOf(request);
    const reject = (error: unknown): void => {
      request.login = defaultLogin;
      // Serve a probe even if its login fails. It must also work while the broker cannot check passwords, or has no room for a connection.
      done(rule === 'optional' ? undefined : toProblem(error, request.headers));
    };
    const ticketExpiresAt = ticketExpiryOf(request);
    const identify = (login: LiveLogin): void => {
      request.login = ticketExpiresAt === undefined ? login : expiringLogin(login, 'ticket', ticketExpiresAt, clock);
      const reason = request.login.whyInvalid();
      if (reason !== undefined) reject(loginRequired(reason, request.headers));
      else if (connection!.logIn(login)) done();
      else reject(noPlaceError());
    };
    try {
      if (rule !== 'required' && defaultLogin === missingLogin) checkOpenRequest(request);
    } catch (error) {
      done(error as Error);
      return;
    }
    const hasCredentials = request.headers.authorization !== undefined || connection?.listener.protocol === 'SSL';
    if (connection === undefined || rule === 'ignored' || (rule === 'optional' && !hasCredentials)) {
      done();
      return;
    }
    try {
      const login = findLogin(request.headers, connection, logins, ticketExpiresAt !== undefined);
      if (login instanceof Promise) connection.keepPlaceUntil(login.then(identify, reject));
      else identify(login);
    } catch (error) {
      reject(error);
    }
  });
}

/** Whether a request for an open route has no login, although its port has logins. */
export function lacksLogin({ login }: FastifyRequest): boolean {
  return login === missingLogin;
}

/** Whether the port of a request checks passwords and tokens. */
export function acceptsLogins({ socket }: FastifyRequest): boolean {
  const connection = connectionOf(socket);
  return connection !== undefined && usesSasl(connection.listener);
}

/**
 * Finds the login of a request.
 * @param isRenewal true if a ticket proves that this login was accepted before. Such a login is not delayed by the limit on password
 * guesses
 * @throws HttpProblem 400, 401
 */
function findLogin(
  headers: IncomingHttpHeaders,
  connection: HttpConnection,
  logins: HttpLogins | undefined,
  isRenewal: boolean,
): LiveLogin | Promise<LiveLogin> {
  const { authorization } = headers;
  const { listener, ownLogin } = connection;
  if (authorization === undefined) {
    if (ownLogin !== undefined) return ownLogin;
    throw loginRequired('This port requires a login. Send a user and a password (curl --user NAME).', headers);
  }
  if (!usesSasl(listener)) {
    // Reject the credentials instead of ignoring them. Otherwise, the user would believe that this port checks them.
    throw new HttpProblem(400, 'ILLEGAL_SASL_STATE', 'This port does not check passwords or tokens. Remove the Authorization header.');
  }
  const [, scheme = '', credentials = ''] = /^(\w+) +(\S+) *$/.exec(authorization) ?? [];
  if (scheme.toLowerCase() === 'bearer') return logins!.verifyToken(credentials, connection);
  const [, user, password] = /^([^:]+):(.*)$/s.exec(Buffer.from(credentials, 'base64').toString()) ?? [];
  if (scheme.toLowerCase() !== 'basic' || user === undefined || password === undefined)
    throw loginRequired(
      'The Authorization header is invalid. Use Basic with a user and a password, or Bearer with an access token.',
      headers,
    );
  return logins!.verifyPassword(user, password, connection, isRenewal);
}

function noPlaceError(): HttpProblem {
  return new HttpProblem(503, 'OVERLOADED', 'This port has too many open connections (max.connections). Retry later.', {
    headers: { connection: 'close' },
  });
}

function toProblem(error: unknown, headers: IncomingHttpHeaders): Error {
  if (!(error instanceof KafkaError)) return error as Error;
  return error.errorName === 'SASL_AUTHENTICATION_FAILED'
    ? loginRequired(error.message, headers)
    : httpProblemOfErrorCode(error.errorName, 'read', error.message);
}

/**
 * The `Basic` challenge makes a browser show its own login dialog. Scripts in a page get only `Bearer`, because they handle the error
 * themselves.
 */
function loginRequired(message: string, headers: IncomingHttpHeaders): HttpProblem {
  const isScript = headers['sec-fetch-site'] !== undefined && headers['sec-fetch-mode'] !== 'navigate';
  const challenge = isScript ? 'Bearer' : 'Basic realm="kafka-lite-cluster", charset="UTF-8", Bearer';
  return new HttpProblem(401, 'SASL_AUTHENTICATION_FAILED', message, { headers: { 'www-authenticate': challenge } });
}
