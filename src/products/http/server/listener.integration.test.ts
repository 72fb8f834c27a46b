import { once } from 'node:events';
import http from 'node:http';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { MemoryBudget } from '#transport';
import { FakeBackend } from '../testing.ts';
import { createHttpListener, type HttpListener } from './listener.ts';
import type { HttpListenerOptions } from './listener-options.ts';

const startedServers: { server: Server; listener: HttpListener }[] = [];

afterEach(async () => {
  for (const { server, listener } of startedServers.splice(0)) {
    server.close();
    await listener.close({ graceMs: 0 });
  }
});

async function startHttpServer(
  options: Partial<HttpListenerOptions> = {},
): Promise<{ port: number; listener: HttpListener; backend: FakeBackend }> {
  const backend = new FakeBackend();
  const listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, ...options });
  const server = createServer((socket) => listener.handle(socket));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  startedServers.push({ server, listener });
  return { port: (server.address() as AddressInfo).port, listener, backend };
}

/** Returns everything that a socket receives until it closes. */
async function readUntilClosed(socket: Socket): Promise<string> {
  let text = '';
  socket.on('data', (bytes) => {
    text += bytes.toString();
  });
  await once(socket, 'close');
  return text;
}

test('a connection serves several pipelined requests', async () => {
  const { port } = await startHttpServer();
  const socket = connect(port, '127.0.0.1');
  socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(3));
  socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');

  const text = await readUntilClosed(socket);

  expect(text.match(/HTTP\/1\.1 200 OK/g)).toHaveLength(4);
});

test('while the memory for HTTP is used up, small requests are served and large ones get 503 with Retry-After', async () => {
  const memory = new MemoryBudget(1024 * 1024);
  memory.http.add(memory.http.limitBytes);
  const { listener, backend } = await startHttpServer({ memory, limits: { memoryTimeoutMs: 20 } });
  backend.addTopic('test', 1);
  const produce = (bytes: number) =>
    listener.inject({ method: 'POST', url: '/produce', payload: { topic: 'test', partition: 0, message: 'x'.repeat(bytes) } });

  expect((await produce(10_000)).statusCode).toBe(200);
  const large = await produce(100_000);
  expect([large.statusCode, large.headers['retry-after'], large.json().code]).toEqual([503, '1', 'OVERLOADED']);

  memory.http.release(memory.http.limitBytes);
  expect((await produce(100_000)).statusCode).toBe(200);
  await expect.poll(() => memory.http.usedBytes).toBe(0);
});

test('a response that is encoded as UTF-8 in steps arrives with all characters intact', async () => {
  const { listener, backend } = await startHttpServer();
  backend.addTopic('test', 1);
  const message = `${'x'.repeat(2_000_000)}${'x😀'.repeat(200_000)}`;
  await listener.inject({ method: 'POST', url: '/produce', payload: { topic: 'test', partition: 0, message } });

  const response = await listener.inject({ method: 'GET', url: '/consume?topic=test&partition=0&offset=0' });

  expect(response.body.includes(`"${message}"`)).toBe(true);
  expect(response.headers['content-length']).toBe(String(response.rawPayload.length));
});

test('a client that does not read its response is disconnected', async () => {
  const { port, backend, listener } = await startHttpServer({ limits: { sendTimeoutMs: 100 } });
  backend.addTopic('test', 1);
  const payload = { topic: 'test', partition: 0, message: 'x'.repeat(3_000_000) };
  expect((await listener.inject({ method: 'POST', url: '/produce', payload })).statusCode).toBe(200);
  const { server } = startedServers[0]!;
  const accepted = once(server, 'connection');
  const socket = connect(port, '127.0.0.1');
  socket.on('error', () => {});
  socket.pause();
  socket.write('GET /consume?topic=test&partition=0&offset=0 HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(8));
  const countConnections = () => new Promise((resolve) => server.getConnections((_, count) => resolve(count)));

  await accepted;
  await expect.poll(countConnections).toBe(0);
  socket.destroy();
});

test('the HTTP server handles a paused socket whose first request bytes were read and put back with unshift()', async () => {
  const { listener } = await startHttpServer();
  const server = createServer((socket) => {
    socket.once('data', (bytes) => {
      socket.pause();
      socket.unshift(bytes);
      listener.handle(socket);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');

  const text = await readUntilClosed(socket);
  server.close();

  expect(text).toContain('{"status":"alive"}');
});

test('a client that sends headers too slowly gets 408', async () => {
  const { port } = await startHttpServer({ limits: { headersTimeoutMs: 200, requestTimeoutMs: 400, checkIntervalMs: 20 } });
  const socket = connect(port, '127.0.0.1');
  socket.write('GET /healthz HTTP/1.1\r\n');
  const slowWrites = setInterval(() => socket.write('X-Slow: 1\r\n'), 50);
  socket.on('error', () => {});

  const text = await readUntilClosed(socket);
  clearInterval(slowWrites);

  expect(text).toContain('408 Request Timeout');
});

test('a client that sends the body too slowly gets 408', async () => {
  const { port } = await startHttpServer({ limits: { headersTimeoutMs: 200, requestTimeoutMs: 300, checkIntervalMs: 20 } });
  const socket = connect(port, '127.0.0.1');
  socket.write('POST /produce HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n');
  const slowWrites = setInterval(() => socket.write(' '), 50);
  socket.on('error', () => {});

  const text = await readUntilClosed(socket);
  clearInterval(slowWrites);

  expect(text).toContain('408 Request Timeout');
});

test('an idle connection is closed after the keep-alive timeout', async () => {
  const { port } = await startHttpServer({ limits: { keepAliveTimeoutMs: 50 } });
  const socket = connect(port, '127.0.0.1');
  socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n');

  expect(await readUntilClosed(socket)).toContain('200 OK');
});

test('a client that sends invalid HTTP gets 400, and the server continues to serve other requests', async () => {
  const { port, listener } = await startHttpServer();
  const socket = connect(port, '127.0.0.1');
  socket.write('HELLO\r\n\r\n');

  const text = await readUntilClosed(socket);

  expect(text).toContain('400 Bad Request');
  expect(text).toContain('"code":"INVALID_REQUEST"');
  expect((await listener.inject('/healthz')).statusCode).toBe(200);
});

test.each([
  { what: 'a successful response', request: 'GET /healthz HTTP/1.1\r\nHost: localhost', status: 200 },
  { what: 'a response to an unknown Expect header', request: 'GET /healthz HTTP/1.1\r\nHost: localhost\r\nExpect: tea', status: 200 },
  { what: 'the error for an unknown path', request: 'GET /<script> HTTP/1.1\r\nHost: localhost', status: 404 },
  { what: 'the error for an invalid percent encoding', request: 'GET /%zz HTTP/1.1\r\nHost: localhost', status: 400 },
  { what: 'the error for an unknown host', request: 'GET /list-topics HTTP/1.1\r\nHost: ai', status: 403 },
  { what: 'the error for a missing Host header', request: 'GET /healthz HTTP/1.1', status: 400 },
  { what: 'the error for invalid HTTP', request: 'HELLO', status: 400 },
])('browsers must not guess the content type of $what', async ({ request, status }) => {
  const { port } = await startHttpServer();
  const socket = connect(port, '127.0.0.1');
  socket.write(`${request}\r\nConnection: close\r\n\r\n`);

  const text = await readUntilClosed(socket);

  expect(text).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
  expect(text.toLowerCase()).toContain('\r\nx-content-type-options: nosniff\r\n');
  expect(text.toLowerCase()).toContain('\r\ncontent-type: application/json; charset=utf-8\r\n');
});

test.each([
  ['/v1/brokers', 'application/problem+json'],
  ['/produce', 'application/json'],
])('a malformed request for %s gets status 400 with the content type %s', async (path, contentType) => {
  const { port } = await startHttpServer();
  const socket = connect(port, '127.0.0.1');
  socket.write(`POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: many\r\n\r\n`);

  expect(await readUntilClosed(socket)).toContain(`HTTP/1.1 400 Bad Request\r\ncontent-type: ${contentType}`);
});

test('a proxy may send a token of 12 KiB in two headers, and keep its connection for 600 s', async () => {
  const { port } = await startHttpServer();
  const token = 'x'.repeat(12 * 1024);

  const response = await fetch(`http://127.0.0.1:${port}/healthz`, { headers: { 'x-forwarded-access-token': token, cookie: token } });

  expect([response.status, response.headers.get('keep-alive')]).toEqual([200, 'timeout=620']);
});

test('while the memory for HTTP is used up, pipelined requests are still served', async () => {
  const pipelined = 100;
  const memory = new MemoryBudget(1024 * 1024);
  memory.http.add(memory.http.limitBytes);
  const { port } = await startHttpServer({ memory });
  const socket = connect(port, '127.0.0.1');
  const request = 'GET /healthz HTTP/1.1\r\nHost: localhost\r\n';

  socket.write(`${`${request}\r\n`.repeat(pipelined - 1)}${request}Connection: close\r\n\r\n`);

  expect((await readUntilClosed(socket)).match(/200 OK/g)).toHaveLength(pipelined);
});

test('a request whose headers exceed the size limit gets status 431', async () => {
  const { port } = await startHttpServer();
  const socket = connect(port, '127.0.0.1');
  socket.on('error', () => {});
  socket.write(`GET /healthz HTTP/1.1\r\nX: ${'x'.repeat(40_000)}`);

  expect(await readUntilClosed(socket)).toContain('431 Request Header Fields Too Large');
});

test('closing the HTTP server waits for running requests, closes idle connections immediately and rejects new connections', async () => {
  const { port, listener, backend } = await startHttpServer();
  backend.addTopic('test', 1);
  let finishRequest = () => {};
  const requestReceived = new Promise<void>((resolve) => {
    backend.intercept = () => {
      resolve();
      return new Promise<void>((finish) => {
        finishRequest = finish;
      });
    };
  });
  const idle = connect(port, '127.0.0.1');
  idle.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n');
  await once(idle, 'data');
  const busy = connect(port, '127.0.0.1');
  const body = '{"topic":"test","partition":0,"message":"x"}';
  busy.write(`POST /produce HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
  await requestReceived;

  const closed = listener.close();
  await readUntilClosed(idle);
  const late = connect(port, '127.0.0.1');
  late.on('error', () => {});
  const lateText = readUntilClosed(late);
  finishRequest();

  expect(await readUntilClosed(busy)).toContain('{"offset":0}');
  expect(await lateText).toBe('');
  await closed;
});

test('closing the HTTP server stops the timer that checks its connections', async () => {
  const close = vi.spyOn(http.Server.prototype, 'close');
  const emit = vi.spyOn(http.Server.prototype, 'emit');
  const { port, listener } = await startHttpServer();
  const socket = connect(port, '127.0.0.1');
  socket.write('GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
  await readUntilClosed(socket);

  await listener.close();

  const running = emit.mock.contexts[emit.mock.calls.findIndex(([event]) => String(event) === 'listening')];
  expect(close.mock.contexts).toContain(running);
  close.mockRestore();
  emit.mockRestore();
});

test('closing the HTTP server does not wait longer than graceMs for a request that hangs', async () => {
  const { port, listener, backend } = await startHttpServer();
  backend.addTopic('test', 1);
  const requestReceived = new Promise<void>((resolve) => {
    backend.intercept = () => {
      resolve();
      return new Promise(() => {});
    };
  });
  const socket = connect(port, '127.0.0.1');
  socket.write('GET /consume?topic=test&partition=0&offset=0 HTTP/1.1\r\nHost: localhost\r\n\r\n');
  await requestReceived;

  await listener.close({ graceMs: 50 });

  expect(await readUntilClosed(socket)).toBe('');
});

test('a connection reset while Fastify is loading does not crash the process', async () => {
  const { port, listener } = await startHttpServer();
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.resetAndDestroy();

  expect((await listener.inject('/healthz')).statusCode).toBe(200);
});
