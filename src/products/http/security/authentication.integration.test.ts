import { once } from 'node:events';
import { get as httpGet, type IncomingMessage } from 'node:http';
import tls from 'node:tls';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { NodeClock, NodeNetwork, silentLogger, TlsServer } from '#platform';
import { TestAuthority } from '#platform/testing.ts';
import { KafkaError } from '#protocol';
import type { CallerIdentity } from '#transport';
import { KafkaServer, MemoryBudget, permanentLogin, type SecurityProtocol } from '#transport';
import { createHttpListener, type HttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';

let backend: FakeBackend;
let http: HttpListener;
const servers: KafkaServer[] = [];
/** The users whose requests reached the backend. */
let users: (string | undefined)[];
let hosts: (string | undefined)[];
/** Called while a password is verified. */
let whileVerifying: () => Promise<void>;

beforeEach(() => {
  users = [];
  hosts = [];
  whileVerifying = async () => {};
  backend = new FakeBackend();
  const accessOf = ({ principal, remote }: CallerIdentity) => {
    hosts.push(remote?.host);
    users.push(principal?.name);
    return { cluster: backend, sharedCluster: backend, hasSession: () => true };
  };
  const verify = async (name: string, secret: string) => {
    await whileVerifying();
    if (secret !== 'secret') throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'The user name or password is wrong');
    return permanentLogin({ type: 'User', name });
  };
  const clientLogins = { verifyPassword: verify, verifyToken: (token: string) => verify('token', token) };
  Object.assign(backend, { accessOf });
  Object.assign(backend.broker!, { logins: clientLogins });
  http = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, memory: new MemoryBudget(1024 * 1024) });
});

afterEach(async () => {
  await http.close({ graceMs: 0 });
  for (const server of servers.splice(0)) await server.close({ graceMs: 0 });
});

async function get(
  path: string,
  authorization?: string,
  protocol: SecurityProtocol = 'SASL_PLAINTEXT',
  allowsPlaintext = false,
): Promise<Response> {
  const port = await listen(protocol, allowsPlaintext);
  return fetch(`http://127.0.0.1:${port}${path}`, { headers: authorization === undefined ? {} : { authorization } });
}

/** @returns the port of the server */
async function listen(protocol: SecurityProtocol, allowsPlaintext = false): Promise<number> {
  const server = await KafkaServer.listen({
    network: new NodeNetwork(),
    clock: new NodeClock(),
    log: silentLogger,
    hosts: ['127.0.0.1'],
    port: 0,
    listener: { name: 'CLIENTS', protocol },
    allowsPlaintext,
    onRequest: () => 'close',
    onHttp: (socket) => http.handle(socket),
  });
  servers.push(server);
  return server.port;
}

const basic = (text: string) => `Basic ${Buffer.from(text).toString('base64')}`;

test.each([
  { authorization: basic('alice:secret'), user: 'alice' },
  { authorization: 'Bearer secret', user: 'token' },
])('a request with "$authorization" runs as $user', async ({ authorization, user }) => {
  const response = await get('/list-topics', authorization);

  expect([response.status, users]).toEqual([200, [user]]);
});

test.each([
  { authorization: undefined, error: 'This port requires a login. Send a user and a password (curl --user NAME).' },
  { authorization: basic('alice:wrong'), error: 'The user name or password is wrong.' },
  { authorization: 'Bearer wrong', error: 'The user name or password is wrong.' },
  { authorization: 'Digest secret', error: /^The Authorization header is invalid/ },
  { authorization: basic('alice'), error: /^The Authorization header is invalid/ },
])('a request with the authorization $authorization gets status 401 on every route', async ({ authorization, error }) => {
  for (const path of ['/list-topics', '/metrics', '/unknown']) {
    const response = await get(path, authorization);

    expect(response.status).toBe(401);
    expect(response.headers.get('www-authenticate')).toBe('Basic realm="kafka-lite-cluster", charset="UTF-8", Bearer');
    expect(await response.json()).toEqual({
      error: error instanceof RegExp ? expect.stringMatching(error) : error,
      code: 'SASL_AUTHENTICATION_FAILED',
    });
  }
  expect(users).toEqual([]);
});

test.each([
  { mode: 'navigate', challenge: 'Basic realm="kafka-lite-cluster", charset="UTF-8", Bearer' },
  { mode: 'cors', challenge: 'Bearer' },
])(
  "a browser is asked to show its login dialog for a URL that the user typed, but not for a script's request: $mode",
  async ({ mode, challenge }) => {
    const port = await listen('SASL_PLAINTEXT');
    // `fetch` in Node overwrites these headers.
    const request = httpGet({ port, path: '/list-topics', headers: { 'sec-fetch-site': 'same-origin', 'sec-fetch-mode': mode } });

    const [{ statusCode, headers }] = (await once(request, 'response')) as [IncomingMessage];

    expect([statusCode, headers['www-authenticate']]).toEqual([401, challenge]);
  },
);

test('health checks need no login', async () => {
  expect((await get('/healthz')).status).toBe(200);
  expect((await get('/readyz')).status).toBe(200);
});

test.each([
  { protocol: 'PLAINTEXT', isShown: true },
  { protocol: 'SASL_PLAINTEXT', isShown: false },
] as const)('on a $protocol port, /readyz has the rights of an anonymous user: $isShown', async ({ protocol, isShown }) => {
  backend.problems = [
    { kind: 'offline-partitions', text: 'salaries-0 has no leader' },
    { kind: 'group-behind', group: 'salaries', text: '', advice: 'Read salaries.' },
  ];

  const response = await get('/readyz', undefined, protocol);

  expect((await response.text()).includes('salaries')).toBe(isShown);
});

test('a port without authentication rejects credentials, so that nobody believes that they are checked', async () => {
  expect((await get('/list-topics', undefined, 'PLAINTEXT')).status).toBe(200);

  const response = await get('/list-topics', basic('alice:secret'), 'PLAINTEXT');

  expect(response.status).toBe(400);
  expect(await response.json()).toMatchObject({ error: 'This port does not check passwords or tokens. Remove the Authorization header.' });
});

test('during a migration to TLS, requests without TLS need no login, and must not contain a password', async () => {
  const request = (authorization?: string) => get('/list-topics', authorization, 'SASL_SSL', true);

  const responses = [await request(), await request(basic('alice:secret'))];

  expect(responses.map(({ status }) => status)).toEqual([200, 400]);
  expect(users).toEqual(['ANONYMOUS']);
});

test('a client that closes its connection during the login keeps its address, so ACLs that deny the address still apply', async () => {
  const authority = await TestAuthority.create();
  const server = new TlsServer({
    ...(await authority.issue('CN=broker')),
    clientAuth: 'none',
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
  });
  const accepted: { once(event: 'close', listener: () => void): unknown }[] = [];
  const kafka = await KafkaServer.listen({
    network: new NodeNetwork(),
    clock: new NodeClock(),
    log: silentLogger,
    hosts: ['127.0.0.1'],
    port: 0,
    listener: { name: 'CLIENTS', protocol: 'SASL_SSL' },
    tls: { server, identifiesClients: true, userNameOf: () => undefined, certificateExpiresAt: 0, close() {} },
    onRequest: () => 'close',
    onHttp: (socket) => {
      accepted.push(socket);
      http.handle(socket);
    },
  });
  servers.push(kafka);
  const client = tls.connect({ host: '127.0.0.1', port: kafka.port, rejectUnauthorized: false });
  await once(client, 'secureConnect');
  whileVerifying = async () => {
    const closed = new Promise<void>((done) => accepted[0]!.once('close', done));
    client.destroy();
    await closed;
  };

  client.write(`GET /list-topics HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${basic('alice:secret')}\r\n\r\n`);

  await expect.poll(() => [users, hosts]).toEqual([['alice'], ['127.0.0.1']]);
});

test('GET / without a login redirects a browser to the console, but returns status 401 to other clients', async () => {
  const url = `http://127.0.0.1:${await listen('SASL_PLAINTEXT')}/`;

  const page = await fetch(url, { headers: { accept: 'text/html' }, redirect: 'manual' });

  expect([page.status, page.headers.get('location')]).toEqual([302, './console/']);
  expect((await fetch(url)).status).toBe(401);
});
