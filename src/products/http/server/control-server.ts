/**
 * The HTTP server of a test cluster's control port. The brokers' application cannot serve it, because that needs a running broker for
 * its logins and timers.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { decodeText } from '#text';
import { shortText } from '#util';

const maxBodyBytes = 64 * 1024;
/** A connection is closed after this time without a byte, unless an operation runs. */
const idleMs = 60_000;
const statusByCode: Readonly<Record<string, number>> = { INVALID_OPTION: 400, TIMEOUT: 504, FAILED: 500 };

export interface ControlServerOptions {
  /** PEM texts. Default: no TLS. */
  readonly tls?: { readonly certificate: string; readonly key: string; readonly authority: string } | undefined;
  /** The password of each user, or `certificate` if the common name of a client certificate is the user. Default: no logins. */
  readonly logins?: ReadonlyMap<string, string> | 'certificate' | undefined;
  isAdmin(user: string): boolean;
  /** The response to `GET /`. */
  readonly index: object;
  /** Runs `POST /NAME`. @param signal aborts when the client has left */
  call(name: string, input: Readonly<Record<string, unknown>>, signal: AbortSignal): Promise<unknown>;
}

/** A request that is refused before its operation runs. */
export class ControlRefusal extends Error {
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** Creates a server that responds with `{"result": ...}` or `{"error": {"code", "message"}}`. @returns a function that serves a connection */
export function createControlServer(options: ControlServerOptions): (socket: Socket) => void {
  const { tls, logins } = options;
  const respond = async (request: IncomingMessage, response: ServerResponse) => {
    const left = new AbortController();
    response.once('close', () => left.abort());
    const [status, body] = await execute(request, options, left.signal).then(
      (result) => [200, { result: result ?? {} }] as const,
      ({ status, code = 'FAILED', message }: ControlRefusal) =>
        [status ?? statusByCode[code] ?? 409, { error: { code, message } }] as const,
    );
    request.socket.setTimeout(idleMs);
    const challenge = status === 401 && { 'www-authenticate': 'Basic realm="kafka-lite-cluster", charset="UTF-8"' };
    // Close the connection if the body is unread, because it may be endless.
    const headers = { 'content-type': 'application/json', ...challenge, ...(!request.complete && { connection: 'close' }) };
    response.writeHead(status, headers).end(`${JSON.stringify(body)}\n`);
  };
  const server =
    tls === undefined
      ? process.getBuiltinModule('node:http').createServer(respond)
      : process
          .getBuiltinModule('node:https')
          .createServer({ cert: tls.certificate, key: tls.key, ca: tls.authority, requestCert: logins === 'certificate' }, respond);
  server.setTimeout(idleMs);
  // Clients of Go and Rust would otherwise send a request while Node closes their connection, after 5 s.
  server.keepAliveTimeout = 0;
  return (socket) => {
    server.emit('connection', socket);
    if (tls === undefined) socket.resume();
  };
}

async function execute(request: IncomingMessage, options: ControlServerOptions, signal: AbortSignal): Promise<unknown> {
  const { method, url = '', headers } = request;
  // Browsers send Origin with each POST, also after DNS rebinding. No page needs this port.
  if (headers.origin !== undefined)
    throw new ControlRefusal(403, 'ORIGIN_NOT_ALLOWED', `The web page ${shortText(headers.origin)} may not control a cluster.`);
  const user = identify(request, options);
  if (!options.isAdmin(user))
    throw new ControlRefusal(
      403,
      'CLUSTER_AUTHORIZATION_FAILED',
      `Only an admin may control the cluster. Add User:${user} to super.users.`,
    );
  if (method === 'GET' && url === '/') return options.index;
  if (method !== 'POST') throw new ControlRefusal(405, 'METHOD_NOT_ALLOWED', `Use POST, not ${method}. GET / lists the operations.`);
  const input = await readInput(request);
  request.socket.setTimeout(0);
  return options.call(shortText(url.slice(1)), input, signal);
}

/** Returns the name of the user who has sent a request. @throws ControlRefusal */
function identify({ headers, socket }: IncomingMessage, { logins }: ControlServerOptions): string {
  if (logins === undefined) return 'ANONYMOUS';
  if (logins === 'certificate') return String((socket as TLSSocket).getPeerCertificate().subject.CN);
  const credentials = Buffer.from(/^basic +(\S+)$/i.exec(headers.authorization ?? '')?.[1] ?? '', 'base64').toString();
  const hash = (text: string) => createHash('sha256').update(text).digest();
  const [user] = [...logins].find(([name, password]) => timingSafeEqual(hash(`${name}:${password}`), hash(credentials))) ?? [];
  if (user !== undefined) return user;
  throw new ControlRefusal(401, 'SASL_AUTHENTICATION_FAILED', 'Send the name and the password of an admin (curl --user NAME).');
}

/** Reads a JSON object. An empty body counts as `{}`. @throws ControlRefusal */
async function readInput(request: IncomingMessage): Promise<Record<string, unknown>> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    bytes = Buffer.concat([bytes, chunk as Buffer]);
    if (bytes.length > maxBodyBytes) throw new ControlRefusal(413, 'INVALID_REQUEST', `The body has more than ${maxBodyBytes} bytes.`);
  }
  try {
    const input: unknown = JSON.parse(decodeText(bytes, 'the body').trim() || '{}');
    if (typeof input === 'object' && input !== null && !Array.isArray(input)) return input as Record<string, unknown>;
    throw new Error(`It is ${shortText(JSON.stringify(input))}`);
  } catch (error) {
    throw new ControlRefusal(400, 'INVALID_REQUEST', `The body must be a JSON object. ${(error as Error).message}`);
  }
}
