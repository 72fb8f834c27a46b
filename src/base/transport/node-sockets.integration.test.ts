import http from 'node:http';
import net from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { decodeRequestHeader, encodeResponse } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { BrokerClient } from './broker-client.ts';
import { KafkaServer, type KafkaServerOptions } from './kafka-server.ts';
import { recordingLogger } from './testing.ts';

const network = new NodeNetwork();
const clock = new NodeClock();
const cleanups: (() => unknown)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

test('10,000 pipelined requests get their responses in order', async () => {
  const server = await startServer({
    async onRequest(frame) {
      const id = frame.readInt32BE(4);
      for (let turn = 0; turn < (id * 7) % 5; turn++) await Promise.resolve();
      return [responseFrame(id)];
    },
  });
  const socket = await connectTo(server);

  const received = receiveBytes(socket, 10_000 * 8);
  socket.write(Buffer.concat(Array.from({ length: 10_000 }, (_, id) => requestFrame(id))));
  const bytes = await received;

  expect(Array.from({ length: 10_000 }, (_, id) => bytes.readInt32BE(id * 8 + 4)).every((id, index) => id === index)).toBe(true);
});

test('a frame of 10 MB arrives completely', async () => {
  const seen: number[] = [];
  const server = await startServer({
    onRequest(frame) {
      seen.push(frame.length, frame.at(-1)!);
      return [responseFrame(frame.readInt32BE(4))];
    },
  });
  const socket = await connectTo(server);
  const long = Buffer.alloc(10_000_004);
  long.writeInt32BE(10_000_000, 0);
  long[long.length - 1] = 42;

  const received = receiveBytes(socket, 16);
  socket.write(requestFrame(1));
  socket.write(long);
  await received;

  expect(seen).toEqual([12, 0, 10_000_000, 42]);
});

test('a client that does not read its responses gets backpressure, and later gets all responses', async () => {
  let taken = 0;
  const response = Buffer.alloc(1_000_000);
  const server = await startServer({
    limits: { maxPendingBytes: 1_500_000 },
    onRequest() {
      taken += 1;
      return [response];
    },
  });
  const socket = await connectTo(server);
  socket.pause();

  socket.write(Buffer.concat(Array.from({ length: 100 }, (_, id) => requestFrame(id))));
  await expect.poll(() => taken).toBeGreaterThan(0);
  await new Promise((resolve) => setTimeout(resolve, 200));
  // Backpressure starts only when the socket buffers of client and server are full.
  expect(taken).toBeLessThan(60);
  socket.resume();

  await expect.poll(() => socket.bytesRead).toBe(100 * response.length);
  expect(taken).toBe(100);
});

test('an HTTP server gets the complete request, even if it arrives byte by byte', async () => {
  const web = http.createServer((request, response) => {
    let body = '';
    request.on('data', (chunk) => (body += chunk));
    request.on('end', () => response.end(`${request.method} ${request.url} ${body}`));
  });
  const server = await startServer({ onHttp: (socket) => web.emit('connection', socket) });
  const text = 'POST /produce HTTP/1.1\r\nHost: here\r\nContent-Length: 5\r\nConnection: close\r\n\r\nhello';

  const whole = await connectTo(server);
  const wholeResponse = receiveUntilEnd(whole);
  whole.write(text);
  expect(await wholeResponse).toContain('POST /produce hello');

  const drop = await connectTo(server);
  drop.setNoDelay(true);
  const dropResponse = receiveUntilEnd(drop);
  for (const letter of text) {
    drop.write(letter);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(await dropResponse).toContain('POST /produce hello');

  const fetched = await fetch(`http://127.0.0.1:${server.port}/again`, { method: 'PUT', body: 'x'.repeat(100_000) });
  expect(await fetched.text()).toBe(`PUT /again ${'x'.repeat(100_000)}`);
});

test('an HTTP connection supports several requests, and counts as open until it closes', async () => {
  const web = http.createServer((request, response) => response.end(request.url));
  const server = await startServer({ onHttp: (socket) => web.emit('connection', socket) });
  const socket = await connectTo(server);

  for (const path of ['/1', '/2']) {
    const response = new Promise((resolve) => socket.once('data', (bytes) => resolve(String(bytes))));
    socket.write(`GET ${path} HTTP/1.1\r\nHost: here\r\n\r\n`);
    expect(await response).toContain(path);
  }

  expect(server.connectionCount).toBe(1);
  socket.destroy();
  await expect.poll(() => server.connectionCount).toBe(0);
});

test('an invalid frame closes the connection after the previous responses were sent', async () => {
  const { log, lines } = recordingLogger();
  const server = await startServer({ log, onRequest: async (frame) => [responseFrame(frame.readInt32BE(4))] });
  const socket = await connectTo(server);
  const response = receiveUntilEnd(socket);

  socket.write(Buffer.concat([requestFrame(7), Buffer.from([0x7f, 0xff, 0xff, 0xff]), Buffer.alloc(100_000)]));

  expect(Buffer.from(await response, 'latin1')).toEqual(responseFrame(7));
  expect(lines[0]).toContain('invalid frame size: 2147483647 bytes');
});

test('a client uses several connections to one server, and reconnects after the server restarts', async () => {
  const onRequest: KafkaServerOptions['onRequest'] = (frame) => {
    const { apiKey, apiVersion, correlationId } = decodeRequestHeader(frame);
    if (apiKey === heartbeat.key) return encodeResponse(heartbeat, apiVersion, correlationId, { errorCode: 'NOT_COORDINATOR' });
    const apiKeys = [{ apiKey: heartbeat.key, minVersion: 0, maxVersion: 3 }];
    return encodeResponse(apiVersions, apiVersion, correlationId, { errorCode: 'NONE', apiKeys });
  };
  const first = await startServer({ onRequest });
  const address = { host: '127.0.0.1', port: first.port };
  const client = new BrokerClient({ network, clock, log: silentLogger, clientId: 'tests' });
  cleanups.push(() => client.close());
  const beat = { groupId: 'g', generationId: 1, memberId: 'm' };

  const responses = await Promise.all(
    Array.from({ length: 500 }, (_, index) => client.send(address, heartbeat, beat, { channel: `${index % 3}` })),
  );
  expect(new Set(responses.map((response) => response.errorCode))).toEqual(new Set(['NOT_COORDINATOR']));
  expect(first.connectionCount).toBe(3);

  await first.close();
  await expect(client.send(address, heartbeat, beat)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  await startServer({ onRequest, port: address.port });

  await expect
    .poll(() =>
      client.send(address, heartbeat, beat).then(
        (response) => response.errorCode,
        () => 'down',
      ),
    )
    .toBe('NOT_COORDINATOR');
});

async function startServer(options: Partial<KafkaServerOptions>): Promise<KafkaServer> {
  const server = await KafkaServer.listen({
    network,
    clock,
    log: silentLogger,
    hosts: ['127.0.0.1'],
    port: 0,
    onRequest: () => null,
    ...options,
  });
  cleanups.push(() => server.close({ graceMs: 100 }));
  return server;
}

async function connectTo(server: KafkaServer): Promise<net.Socket> {
  const socket = net.connect(server.port, '127.0.0.1');
  cleanups.push(() => socket.destroy());
  await new Promise((resolve) => socket.once('connect', resolve));
  return socket;
}

/** Resolves with the next `length` bytes that the socket receives. */
function receiveBytes(socket: net.Socket, length: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let received = 0;
    socket.on('data', (bytes: Buffer) => {
      chunks.push(bytes);
      received += bytes.length;
      if (received >= length) resolve(Buffer.concat(chunks));
    });
    socket.on('close', () => reject(new Error(`the socket was closed after ${received} of ${length} bytes`)));
    socket.resume();
  });
}

function receiveUntilEnd(socket: net.Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    socket.on('data', (bytes: Buffer) => (text += bytes.toString('latin1')));
    socket.on('end', () => resolve(text));
    socket.on('error', reject);
  });
}

function requestFrame(id: number): Buffer {
  const frame = Buffer.alloc(16);
  frame.writeInt32BE(12, 0);
  frame.writeInt32BE(id, 8);
  return frame;
}

function responseFrame(id: number): Buffer {
  const frame = Buffer.alloc(8);
  frame.writeInt32BE(4, 0);
  frame.writeInt32BE(id, 4);
  return frame;
}
