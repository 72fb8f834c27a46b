import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { KafkaError } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import { type HttpSocket, KafkaServer, MemoryBudget, type ServerLimits } from '#transport';
import { FakeClock, FakeNetwork } from '#transport/testing.ts';
import { FakeBackend } from '../testing.ts';
import { createHttpListener } from './listener.ts';

const MiB = 1024 * 1024;
const headOf = (target: string, headers = '') => `${target} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;
const as = (login: string) => `Authorization: Basic ${btoa(login)}\r\n`;
const consume = 'GET /consume?topic=test&partition=0&offset=0';

/** Starts HTTP on a listener with logins, with 32 places for logins. All users have the password "secret". */
async function start(limits: Partial<ServerLimits> = {}) {
  const memory = new MemoryBudget(16 * MiB, undefined, undefined, 12 * MiB);
  const backend = new FakeBackend();
  backend.addTopic('test', 1);
  // The fake backend would answer a long poll at once.
  backend.intercept = ({ api, request }) =>
    api === 'Fetch' && (request as FetchRequest).maxWaitMs > 0 ? new Promise(() => {}) : undefined;
  const users = { checks: [] as AbortSignal[], wait: undefined as Promise<void> | undefined, removed: new Set<string>() };
  const verifyPassword = async (name: string, password: string, { signal }: { signal: AbortSignal }) => {
    users.checks.push(signal);
    await users.wait;
    if (password !== 'secret') throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'wrong');
    return { principal: { type: 'User', name }, whyInvalid: () => (users.removed.has(name) ? 'removed' : undefined) };
  };
  const logins = { verifyPassword, verifyToken: () => expect.unreachable() };
  const httpClock = new NodeClock();
  const http = createHttpListener({ backend, clock: httpClock, log: silentLogger, memory, logins });
  onTestFinished(() => http.close({ graceMs: 0 }));
  await http.inject('/healthz');
  const listener = { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' } as const;
  const [network, clock] = [new FakeNetwork(), new FakeClock()];
  const common = { network, clock, log: silentLogger, hosts: ['127.0.0.1'], port: 9092, listener, memory, limits };
  await KafkaServer.listen({ ...common, onRequest: () => 'close', onHttp: (socket) => http.handle(socket) });
  /** Connects a client. If it does not read, no write ever ends. A real socket would first fill the buffers of the kernel. */
  const send = (text: string, { reads = true, host = '10.0.0.7' } = {}) => {
    const statuses: number[] = [];
    const socket = new Duplex({
      read() {},
      write(chunk: Buffer, _encoding, done) {
        const status = /^HTTP\/1\.1 (\d+)/.exec(chunk.toString('latin1', 0, 20))?.[1];
        if (status !== undefined) statuses.push(Number(status));
        if (reads) done();
      },
    });
    const peer = network.accept({ host, port: 50_000 });
    peer.socket = Object.assign(socket, { setNoDelay() {}, setTimeout() {} }) as unknown as HttpSocket;
    // A real socket closes after its last response.
    socket.once('finish', () => socket.destroy());
    // A real socket is paused too when it is passed on.
    socket.pause().push(text);
    peer.receive(Buffer.from(text));
    return { socket, peer, statuses };
  };
  const statusOf = async (text: string, options?: Parameters<typeof send>[1]) => {
    const { statuses } = send(text, options);
    await expect.poll(() => statuses.length, { interval: 1 }).toBe(1);
    return statuses[0];
  };
  return { memory, backend, users, clock, scheduler: httpClock.scheduler, send, statusOf };
}

test('before its login, a connection has only one request in progress, and its further requests are not parsed yet', async () => {
  const { send, users } = await start();
  users.wait = new Promise(() => {});
  const text = headOf(consume, as('guest:wrong')).repeat(600);

  const { socket } = send(text);

  await expect.poll(() => users.checks).toHaveLength(1);
  expect(socket.readableLength).toBeGreaterThan(text.length - 1_000);
});

test('after its login, a connection has up to five requests in progress, and eventually gets all responses', async () => {
  const { send, backend, memory } = await start();
  const finish: (() => void)[] = [];
  const { socket, statuses } = send(headOf('GET /list-topics', as('alice:secret')));
  await expect.poll(() => statuses).toEqual([200]);
  backend.intercept = () => new Promise<void>((resolve) => finish.push(resolve));

  socket.push(headOf(consume, as('alice:secret')).repeat(200));
  await expect.poll(() => finish).toHaveLength(5);
  expect(memory.logins.usedBytes).toBe(0);
  backend.intercept = async () => {};
  for (const each of finish) each();

  await expect.poll(() => statuses).toHaveLength(201);
});

test('a flood of unauthenticated pipelined requests stays in the memory budget and blocks no probes, metrics or proxied users', async () => {
  const { send, statusOf, users, memory } = await start();
  const slowChecks = Promise.withResolvers<void>();
  users.wait = slowChecks.promise;
  const flood = Array.from({ length: 200 }, (_, index) =>
    send(headOf(consume, `Cookie: ${'c'.repeat(30_000)}\r\n${as(`guest-${index}:wrong`)}`).repeat(3)),
  );
  await expect.poll(() => flood.filter(({ socket, peer }) => socket.destroyed || peer.isDestroyed).length).toBeGreaterThan(100);

  const ofProxy = Array.from({ length: 50 }, (_, index) => headOf('GET /list-topics', as(`user-${index}:secret`)));
  const requests = [headOf('GET /healthz'), headOf('GET /readyz'), headOf('GET /v1/topics', as('prometheus:secret')), ...ofProxy];

  expect(await statusOf(requests[0]!, { host: '10.0.0.1' })).toBe(200);
  expect(memory.logins.usedBytes).toBeLessThanOrEqual(1.5 * memory.logins.limitBytes);
  slowChecks.resolve();
  expect(new Set(await Promise.all(requests.map((text) => statusOf(text, { host: '10.0.0.1' }))))).toEqual(new Set([200]));
});

test('unread responses to unauthenticated clients hold little memory, so a logged-in user can still get a large response', async () => {
  const { send, statusOf, memory } = await start();
  const message = JSON.stringify({ topic: 'test', partition: 0, message: 'x'.repeat(100_000) });
  await statusOf(headOf('POST /produce', `${as('alice:secret')}Content-Length: ${message.length}\r\n`) + message);

  const readers = Array.from({ length: 15 }, () => send(headOf('GET /openapi.json'), { reads: false }));

  await expect.poll(() => readers.flatMap(({ statuses }) => statuses)).toHaveLength(15);
  expect(Math.max(...readers.map(({ socket }) => socket.writableLength))).toBeLessThan(20_000);
  expect(memory.http.usedBytes).toBe(0);
  expect(await statusOf(headOf(consume, as('alice:secret')))).toBe(200);
});

test.each([
  { holder: 'a page without a login', head: headOf('GET /healthz', 'Content-Length: 1000000\r\n') },
  {
    holder: 'a long poll of the same user',
    head: headOf('GET /v1/topics/test/records?wait=60s', `${as('alice:secret')}Content-Length: 1000000\r\n`),
  },
  { holder: 'the stalled write of another user', head: headOf('POST /produce', `${as('bob:secret')}Content-Length: 400000\r\n`) },
])('a large write still gets memory after $holder has sent a Content-Length header but no body', async ({ head }) => {
  const { send, statusOf } = await start();
  const message = JSON.stringify({ topic: 'test', partition: 0, message: 'x'.repeat(900_000) });
  for (let count = 0; count < 20; count++) send(head);
  await statusOf(headOf('GET /list-topics', as('alice:secret')));

  expect(await statusOf(headOf('POST /produce', `${as('alice:secret')}Content-Length: ${message.length}\r\n`) + message)).toBe(200);
});

test.each([
  { how: 'leaves', last: '' },
  { how: 'sends CONNECT', last: headOf('CONNECT example.com:1') },
])('if a client $how during pipelined writes, all memory of these writes is released', async ({ last }) => {
  const { send, memory } = await start();
  const message = JSON.stringify({ topic: 'test', partition: 0, message: 'x'.repeat(10_000) });
  const write = headOf('POST /produce', `${as('alice:secret')}Content-Length: ${message.length}\r\n`) + message;
  const { socket, statuses } = send(headOf('GET /list-topics', as('alice:secret')));
  await expect.poll(() => statuses).toEqual([200]);
  socket.push(headOf('GET /v1/topics/test/records?wait=60s', as('alice:secret')) + write.repeat(last === '' ? 10 : 3));
  await expect.poll(() => memory.http.usedBytes).toBeGreaterThan(80_000);

  if (last === '') socket.destroy();
  else socket.push(last);

  await expect.poll(() => memory.http.usedBytes).toBe(0);
});

test("a body of many tiny chunks needs no more memory than its size while the request's login is verified", async () => {
  const { send, users } = await start();
  users.wait = new Promise(() => {});
  const head = headOf('POST /produce', `${as('guest:wrong')}Transfer-Encoding: chunked\r\n`);

  const { socket } = send(head + '1\r\nx\r\n'.repeat(10_000));

  await expect.poll(() => users.checks).toHaveLength(1);
  const { incoming } = (socket as unknown as { parser: { incoming: { readableLength: number; readableBuffer: unknown[] } } }).parser;
  expect(incoming.readableLength).toBe(10_000);
  expect(incoming.readableBuffer.length).toBeLessThan(40);
});

test('a malformed pipelined request gets its error only after the response to the preceding write', async () => {
  const { send } = await start();
  const message = JSON.stringify({ topic: 'test', partition: 0, message: 'x' });
  const { socket, statuses } = send(headOf('GET /list-topics', as('alice:secret')));
  Object.assign(socket, { destroySoon() {} });
  await expect.poll(() => statuses).toEqual([200]);

  socket.push(`${headOf('POST /produce', `${as('alice:secret')}Content-Length: ${message.length}\r\n`)}${message}BAD\x01\r\n\r\n`);

  await expect.poll(() => statuses).toEqual([200, 200, 400]);
});

test('at max.connections, idle unauthenticated connections block no login, and health probes still succeed', async () => {
  const { statusOf } = await start({ maxConnections: 2 });
  for (let count = 0; count < 100; count++) await statusOf(headOf('GET /healthz'));
  const logIn = () => statusOf(headOf('GET /list-topics', as('alice:secret')));

  expect([await logIn(), await logIn(), await logIn(), await statusOf(headOf('GET /healthz'))]).toEqual([200, 200, 503, 200]);
});

test('the connection of a removed user becomes unauthenticated again, and no longer counts towards the connection limit', async () => {
  const { statusOf, users, clock } = await start({ maxConnections: 1 });
  await statusOf(headOf('GET /list-topics', as('alice:secret')));

  users.removed.add('alice');
  await clock.advance(1_000);

  expect(await statusOf(headOf('GET /list-topics', as('bob:secret')))).toBe(200);
});

test('while other work uses up every tick, a large body is read in turns, and the request behind it is still answered', async () => {
  const { send, scheduler } = await start();
  const body = Buffer.from(JSON.stringify({ topic: 'test', partition: 0, message: 'x'.repeat(900_000) }));
  const { socket, statuses } = send(headOf('GET /list-topics', as('alice:secret')));
  await expect.poll(() => statuses).toEqual([200]);
  socket.push(headOf('POST /produce', `${as('alice:secret')}Content-Length: ${body.length}\r\n`));
  await setImmediate();
  const useUpTick = () => {
    while (statuses.length < 3 && scheduler.admit(useUpTick));
  };
  useUpTick();

  const bytesOfTicks: number[] = [];
  for (let offset = 0; offset < body.length; await setImmediate()) {
    const start = offset;
    // Like a real socket, deliver bytes until the buffer of the stream is full.
    while (offset < body.length && socket.readableLength < socket.readableHighWaterMark)
      socket.push(body.subarray(offset, (offset += 16_384)));
    bytesOfTicks.push(offset - start);
  }
  socket.push(headOf('GET /list-topics', as('alice:secret')));

  await expect.poll(() => statuses).toEqual([200, 200, 200]);
  expect(Math.max(...bytesOfTicks)).toBeLessThan(200_000);
});

test('a client that pipelines requests behind large unread responses gets all responses when it starts to read', async () => {
  const { send, scheduler } = await start();
  const { socket, statuses } = send(headOf('GET /list-topics', as('alice:secret')));
  await expect.poll(() => statuses).toEqual([200]);
  // On a real socket, Node removes its guard against an early resume() as soon as other code listens for data.
  socket.removeAllListeners('resume');
  const write = socket._write;
  const unread: (() => void)[] = [];
  socket._write = (...args) => void unread.push(() => write(...args));
  socket.push(headOf('GET /openapi.json', as('alice:secret')).repeat(4));
  await expect.poll(() => unread, { timeout: 10_000 }).toHaveLength(1);
  await scheduler.untilIdle(new Promise(() => {}));

  // Node pauses the socket at the first of these requests. The others exceed the limit of requests in progress.
  socket.push(headOf('GET /list-topics', `${as('alice:secret')}X-Padding: ${'x'.repeat(200)}\r\n`).repeat(4));
  const readNext = () => {
    unread.shift()?.();
    return statuses;
  };

  await expect.poll(readNext, { interval: 1, timeout: 10_000 }).toEqual(Array(9).fill(200));
});

test('the requests that a user has in progress are charged until they end', async () => {
  const { send, memory } = await start();

  const { socket } = send(headOf('GET /v1/topics/test/records?wait=60s', `${as('alice:secret')}Cookie: ${'c'.repeat(20_000)}\r\n`));

  await expect.poll(() => memory.waiting.shareOf('alice').usedBytes).toBeGreaterThan(20_000);
  socket.destroy();
  await expect.poll(() => memory.waiting.usedBytes).toBe(0);
});

test.each([
  { status: 414, what: 'a long URL', head: headOf(`GET /healthz?${'a'.repeat(5_000)}`) },
  {
    status: 200,
    what: 'three headers of 8 KiB from a login proxy',
    head: headOf('GET /docs', `X-Token: ${'a'.repeat(8_192)}\r\n`.repeat(3)),
  },
  { status: 431, what: 'headers above 32 KiB', head: headOf('GET /docs', `X-Padding: ${'a'.repeat(33_000)}\r\n`) },
  { status: 200, what: "HAProxy's method", head: 'OPTIONS /healthz HTTP/1.0\r\n\r\n' },
  { status: 200, what: "a load balancer's own host name", head: 'GET /readyz HTTP/1.1\r\nHost: pool.example.org\r\n\r\n' },
  { status: 200, what: "a proxy's large token", head: headOf('GET /healthz', `Authorization: Bearer ${'a'.repeat(30_000)}\r\n`) },
  { status: 200, what: 'a wrong password', head: headOf('GET /readyz', as('alice:wrong')) },
  { status: 414, what: 'too many parameters', head: headOf(`GET /v1/topics?${'a&'.repeat(1_200)}`, as('alice:secret')) },
  { status: 431, what: 'too many headers', head: headOf('GET /v1/topics', 'a: b\r\n'.repeat(3_000) + as('alice:secret')) },
  { status: 400, what: 'a long Host', head: `GET /console/ HTTP/1.1\r\nHost: ${'a'.repeat(300)}.localhost\r\n\r\n` },
])('a request with $what gets status $status', async ({ head, status }) => {
  const { statusOf } = await start();

  expect(await statusOf(head)).toBe(status);
});

test('a response without a login closes the connection and frees its place, but a response after a login does not', async () => {
  const { send, memory } = await start();

  const others = [headOf('GET /healthz'), headOf(consume), headOf(consume, as('alice:wrong')), headOf('GET /%')].map((head) => send(head));
  const user = send(headOf('GET /list-topics', as('alice:secret')));
  await expect.poll(() => user.statuses).toEqual([200]);
  user.socket.push(headOf('GET /healthz'));

  await expect.poll(() => [user.statuses, others.every(({ socket }) => socket.destroyed)]).toEqual([[200, 200], true]);
  expect([user.socket.destroyed, memory.logins.usedBytes]).toEqual([false, 0]);
});

test.each([
  { what: 'an incomplete head', head: 'GET /healthz HTTP/1.1\r\n', reads: true, isClosed: true },
  { what: 'an unread response', head: headOf('GET /openapi.json'), reads: false, isClosed: true },
  { what: 'a request that waits for the broker', head: headOf(consume, as('alice:secret')), reads: true, isClosed: false },
])('after 30 s without a login, a connection with $what is closed: $isClosed', async ({ head, reads, isClosed }) => {
  const { send, users, clock } = await start();
  users.wait = new Promise(() => {});
  const { socket } = send(head, { reads });
  await expect.poll(() => socket.readableLength === 0 && (reads || socket.writableLength > 0), { timeout: 10_000 }).toBe(true);

  await clock.advance(29_000);
  expect(socket.destroyed).toBe(false);
  await clock.advance(1_000);

  expect(socket.destroyed).toBe(isClosed);
});
