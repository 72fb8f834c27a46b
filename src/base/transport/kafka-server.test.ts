import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { detectProtocol } from './sniff.ts';
import { type FakeConnection, settlePromises } from './testing.ts';
import { requestFrame, startServer } from './testing-server.ts';

test('the first byte of a connection identifies the protocol', () => {
  const counts = { kafka: 0, tls: 0, http: 0, unknown: 0 };
  for (let byte = 0; byte < 256; byte++) counts[detectProtocol(byte)] += 1;

  expect(counts).toEqual({ kafka: 7, tls: 1, http: 26, unknown: 222 });
  expect([0x00, 0x06, 0x07, 0x16, 0x41, 0x5a, 0x61, 0xff].map(detectProtocol)).toEqual([
    'kafka',
    'kafka',
    'unknown',
    'tls',
    'http',
    'http',
    'unknown',
    'unknown',
  ]);
});

test.each([
  { bytes: Buffer.from([0x16, 3, 1, 2, 0, 1]), says: 'uses TLS on a plaintext port. Set security.protocol=PLAINTEXT (ssl: false)' },
  { bytes: Buffer.from('GET / HTTP/1.1\r\n'), says: 'uses HTTP on a port that serves only the Kafka protocol' },
  { bytes: Buffer.from('hello'), says: 'uses neither the Kafka protocol nor HTTP: the first byte is 0x68' },
  { bytes: Buffer.from([0x07, 0, 0, 0]), says: 'uses neither the Kafka protocol nor HTTP: the first byte is 0x07' },
])('a connection with an unsupported protocol is closed and logged: $says', async ({ bytes, says }) => {
  const { network, lines, requests } = await startServer();
  const peer = network.accept();

  peer.receive(bytes);

  expect(peer.isDestroyed).toBe(true);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toContain(`10.0.0.7:51000 ${says}`);
  expect(requests).toEqual([]);
});

test('a repeated error from the same client is logged at most once in 10 s', async () => {
  const { network, clock, lines } = await startServer();

  for (let attempt = 0; attempt < 50; attempt++) network.accept().receive(Buffer.from([0x16]));
  network.accept({ host: '10.0.0.8', port: 1 }).receive(Buffer.from([0x16]));
  await clock.advance(10_000);
  network.accept().receive(Buffer.from([0x16]));

  expect(lines).toHaveLength(4);
  expect(lines[1]).toContain('10.0.0.8:1');
  expect(lines[2]).toContain('49 similar messages suppressed');
  expect(lines[3]).toBe(lines[0]);
});

test('an HTTP connection is passed to the HTTP server with all received bytes, and counts as open until it closes', async () => {
  const handed: unknown[] = [];
  const { server, network } = await startServer({ onHttp: (socket) => handed.push(socket) });
  const peer = network.accept();
  let closed = (): void => {};
  const socket = { once: (_event: string, callback: () => void) => (closed = callback) };
  peer.socket = socket as never;

  peer.receive(Buffer.from('POST /produce'));

  expect(handed).toEqual([socket]);
  expect(peer.detached?.toString()).toBe('POST /produce');
  expect(server.connectionCount).toBe(1);
  closed();
  expect(server.connectionCount).toBe(0);
});

test('an HTTP request after a Kafka request on the same connection is rejected as an invalid frame', async () => {
  const { network, requests, lines } = await startServer({ onHttp: () => expect.unreachable() });
  const peer = network.accept();

  peer.receive(Buffer.concat([requestFrame(1), Buffer.from('GET / HTTP/1.1\r\n')]));
  await settlePromises();

  expect(requests.map((each) => each.id)).toEqual([1]);
  expect(lines[0]).toContain("The bytes are 'GET '");
  requests[0]!.respond([Buffer.from('one')]);
  await settlePromises();
  expect(String(peer.written)).toBe('one');
  expect(peer.isEnded).toBe(true);
});

test('responses are sent in the order of the requests, and in one write if they are ready together', async () => {
  const { network, requests } = await startServer();
  const peer = network.accept();
  peer.receive(Buffer.concat([requestFrame(1), requestFrame(2), requestFrame(3)]));

  requests[1]!.respond([Buffer.from('two ')]);
  await settlePromises();
  expect(peer.writes).toEqual([]);
  requests[0]!.respond([Buffer.from('one ')]);
  requests[2]!.respond([Buffer.from('th'), Buffer.from('ree ')]);
  await settlePromises();

  expect(peer.writes.map(String)).toEqual(['one two three ']);
});

test('if requests arrive in one chunk and are handled synchronously, their responses are sent in one write', async () => {
  const { network } = await startServer({ onRequest: (frame) => [Buffer.from(`${frame.readInt32BE(4)} `)] });
  const peer = network.accept();

  peer.receive(Buffer.concat([1, 2, 3, 4, 5, 6, 7, 8].map(requestFrame)));

  expect(peer.writes.map(String)).toEqual(['1 2 3 4 5 6 7 8 ']);
});

test('a request that gets no response (acks=0) does not block later responses', async () => {
  const { network, requests } = await startServer();
  const peer = network.accept();
  peer.receive(Buffer.concat([requestFrame(1), requestFrame(2), requestFrame(3)]));

  requests[2]!.respond([Buffer.from('three')]);
  requests[0]!.respond(null);
  requests[1]!.respond(null);
  await settlePromises();

  expect(peer.writes.map(String)).toEqual(['three']);
});

test('at most 5 requests of a connection are handled at the same time', async () => {
  const { network, requests } = await startServer();
  const peer = network.accept();

  peer.receive(Buffer.concat([1, 2, 3, 4, 5, 6, 7, 8].map(requestFrame)));
  expect(requests.map((each) => each.id)).toEqual([1, 2, 3, 4, 5]);
  expect(peer.isPaused).toBe(true);
  requests[1]!.respond(null);
  await settlePromises();
  expect(requests).toHaveLength(5);
  requests[0]!.respond([Buffer.from('one')]);
  await settlePromises();

  expect(requests.map((each) => each.id)).toEqual([1, 2, 3, 4, 5, 6, 7]);
  for (const each of requests) each.respond(null);
  await settlePromises();
  expect(requests).toHaveLength(8);
  expect(peer.isPaused).toBe(false);
});

test('a connection with 5 requests in progress is paused only when the client sends another request', async () => {
  const { network } = await startServer();
  const peer = network.accept();

  peer.receive(Buffer.concat([1, 2, 3, 4, 5].map(requestFrame)));

  expect(peer.isPaused).toBe(false);
});

test('a connection at its request limit does not block other connections', async () => {
  const { network, requests } = await startServer();
  network.accept().receive(Buffer.concat([1, 2, 3, 4, 5, 6].map(requestFrame)));

  network.accept().receive(requestFrame(100));

  expect(requests.map((each) => each.id)).toContain(100);
});

test('requests of a client wait while the client has too many unread responses', async () => {
  let taken = 0;
  const onRequest = (): Buffer[] => {
    taken += 1;
    return [Buffer.alloc(1000)];
  };
  const { network } = await startServer({ onRequest, limits: { maxPendingBytes: 3000 } });
  const peer = network.accept();
  peer.peerReads = false;

  peer.receive(Buffer.concat([1, 2, 3, 4, 5, 6, 7, 8, 9, 10].map(requestFrame)));
  expect(taken).toBe(4);
  expect(peer.isPaused).toBe(true);
  peer.drain();

  expect(taken).toBe(10);
  expect(peer.isPaused).toBe(false);
});

test('a client that never reads its responses is disconnected after 10 minutes, but a slow client is not', async () => {
  const { network, clock, lines } = await startServer({ onRequest: () => [Buffer.alloc(640 * 1024)] });
  const stuck = network.accept({ host: 'stuck', port: 1 });
  const slow = network.accept({ host: 'slow', port: 2 });
  for (const peer of [stuck, slow]) {
    peer.peerReads = false;
    peer.receive(requestFrame(1));
  }

  for (let second = 0; second < 598; second++) {
    slow.pendingBytes -= 1000;
    await clock.advance(1_000);
  }
  expect(stuck.isClosed).toBe(false);
  await clock.advance(3_000);

  expect(stuck.isDestroyed).toBe(true);
  expect(slow.isClosed).toBe(false);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toContain('stuck:1 does not read 655360 bytes of responses (connections.max.idle.ms)');
});

test('a connection with an incomplete frame is closed after 60 s without progress', async () => {
  const { network, clock, lines } = await startServer({ limits: { minFrameBytesPerSecond: 0 } });
  const peer = network.accept();
  const frame = requestFrame(1);

  peer.receive(frame.subarray(0, 4));
  await clock.advance(50_000);
  peer.receive(frame.subarray(4, 6));
  await clock.advance(59_000);
  expect(peer.isClosed).toBe(false);
  await clock.advance(3_000);

  expect(peer.isClosed).toBe(true);
  expect(lines[0]).toContain('sent an incomplete request and then no more data');
});

test('the timeout for incomplete requests is suspended while the connection is paused at its request limit', async () => {
  const { network, clock, requests } = await startServer();
  const peer = network.accept();
  peer.receive(Buffer.concat([...[1, 2, 3, 4, 5].map(requestFrame), requestFrame(6).subarray(0, 9)]));

  await clock.advance(120_000);
  peer.receive(requestFrame(6).subarray(9));
  for (const each of requests) each.respond(null);
  await settlePromises();

  expect(requests).toHaveLength(6);
});

test('the timeout for incomplete requests restarts when the server reads from the connection again', async () => {
  const { network, clock, requests } = await startServer();
  const peer = network.accept();
  peer.receive(Buffer.concat([...[1, 2, 3, 4, 5].map(requestFrame), requestFrame(6).subarray(0, 9)]));

  await clock.advance(120_000);
  for (const each of requests) each.respond(null);
  await settlePromises();
  await clock.advance(59_000);
  expect(peer.isClosed).toBe(false);
  await clock.advance(3_000);

  expect(peer.isClosed).toBe(true);
});

test('a request that is sent too slowly is rejected', async () => {
  const { network, clock, lines } = await startServer();
  const peer = network.accept();
  peer.receive(lengthPrefix(500_000));

  for (let second = 0; second < 65 && !peer.isClosed; second++) {
    peer.receive(Buffer.alloc(10));
    await clock.advance(1_000);
  }

  expect(peer.isClosed).toBe(true);
  expect(lines[0]).toContain('sends a request too slowly');
});

test('the memory of a large request is freed right after its response, if isDisposable returns true', async () => {
  const { network, requests } = await startServer({ isDisposable: () => true });
  const peer = network.accept();
  const frame = Buffer.concat([requestFrame(1), Buffer.alloc(200_000)]);
  frame.writeInt32BE(frame.length - 4);
  peer.receive(frame.subarray(0, 100));
  peer.receive(frame.subarray(100));
  expect(requests[0]!.frame).toHaveLength(frame.length - 4);

  requests[0]!.respond(null);
  await settlePromises();

  expect(requests[0]!.frame).toHaveLength(0);
});

test('an idle connection is closed after 10 minutes, but a connection with a pending request stays open', async () => {
  const { network, clock, requests, lines } = await startServer();
  const idle = network.accept();
  idle.receive(requestFrame(1));
  requests[0]!.respond(null);
  const waiting = network.accept();
  waiting.receive(requestFrame(2));

  await clock.advance(599_000);
  expect(idle.isClosed).toBe(false);
  await clock.advance(3_000);

  expect(idle.isClosed).toBe(true);
  expect(waiting.isClosed).toBe(false);
  expect(lines).toEqual([]);
});

test.each([
  { length: -1, says: 'invalid frame size: -1 is negative' },
  { length: 0, says: 'invalid frame size: 0 bytes' },
  { length: 100 * 1024 * 1024 + 1, says: 'more than the maximum of 104857600 (socket.request.max.bytes)' },
])('a frame of $length bytes closes the connection: $says', async ({ length, says }) => {
  const { network, lines, requests } = await startServer();
  const peer = network.accept();

  // If the first frame had a negative length, the server would detect another protocol. Therefore send a valid frame first.
  peer.receive(Buffer.concat([length < 0 ? requestFrame(1) : Buffer.alloc(0), lengthPrefix(length)]));
  for (const each of requests) each.respond(null);
  await settlePromises();

  expect(lines).toHaveLength(1);
  expect(lines[0]).toContain(says);
  expect(lines[0]).toContain('closing the connection');
  expect(peer.isEnded).toBe(true);
});

test("a handler that returns 'close' closes the connection after the previous responses, and later responses are dropped", async () => {
  const { network, requests } = await startServer();
  const peer = network.accept();
  peer.receive(Buffer.concat([1, 2, 3].map(requestFrame)));

  requests[2]!.respond([Buffer.from('three')]);
  requests[1]!.respond('close');
  await settlePromises();
  peer.receive(requestFrame(4));
  requests[0]!.respond([Buffer.from('one')]);
  await settlePromises();

  expect(String(peer.written)).toBe('one');
  expect(peer.isEnded).toBe(true);
  expect(requests).toHaveLength(3);
});

test("a handler that returns 'close' closes the connection without waiting for later requests", async () => {
  const { network, requests } = await startServer();
  const peer = network.accept();
  peer.receive(Buffer.concat([1, 2].map(requestFrame)));

  requests[0]!.respond('close');
  await settlePromises();
  expect(peer.isClosed).toBe(true);
  requests[1]!.respond([Buffer.from('two')]);
  await settlePromises();

  expect(peer.writes).toEqual([]);
});

test.each([
  {
    how: 'throws',
    onRequest: () => {
      throw new Error('the request handler failed');
    },
  },
  { how: 'rejects', onRequest: () => Promise.reject(new Error('the request handler failed')) },
])("if a request handler $how, only that client's connection is closed, and the error is logged", async ({ onRequest }) => {
  const other: FakeConnection[] = [];
  const { network, lines } = await startServer({
    onRequest: (frame) => (frame.readInt32BE(4) === 1 ? onRequest() : [Buffer.from('fine')]),
  });
  const peer = network.accept();
  other.push(network.accept());

  peer.receive(requestFrame(1));
  other[0]!.receive(requestFrame(2));
  await settlePromises();

  expect(peer.isClosed).toBe(true);
  expect(lines).toEqual(['a request handler threw an error, closing the client connection']);
  expect(String(other[0]!.written)).toBe('fine');
  expect(other[0]!.isClosed).toBe(false);
});

test('a client that half-closes its connection still gets all responses', async () => {
  const { network, requests } = await startServer();
  const peer = network.accept();

  peer.receive(Buffer.concat([1, 2, 3, 4, 5, 6].map(requestFrame)));
  peer.receiveEnd();
  for (const each of requests) each.respond([Buffer.from(`${each.id} `)]);
  await settlePromises();
  expect(peer.isEnded).toBe(false);
  requests[5]!.respond([Buffer.from('6')]);
  await settlePromises();

  expect(String(peer.written)).toBe('1 2 3 4 5 6');
  expect(peer.isEnded).toBe(true);
});

test('a client that half-closes its connection still gets all responses if it reads them later', async () => {
  const { network } = await startServer({ onRequest: () => [Buffer.alloc(1000)], limits: { maxPendingBytes: 3000 } });
  const peer = network.accept();
  peer.peerReads = false;

  peer.receive(Buffer.concat([1, 2, 3, 4, 5, 6].map(requestFrame)));
  peer.receiveEnd();
  expect(peer.isEnded).toBe(false);
  peer.drain();

  expect(peer.written).toHaveLength(6000);
  expect(peer.isEnded).toBe(true);
});

test('a response is dropped if the client has closed the connection', async () => {
  const { network, requests, server } = await startServer();
  const peer = network.accept();
  let closings = 0;
  peer.receive(requestFrame(1));
  requests[0]!.connection.onClose(() => (closings += 1));

  peer.close();
  requests[0]!.respond([Buffer.from('late')]);
  await settlePromises();
  requests[0]!.connection.onClose(() => (closings += 1));

  expect(peer.writes).toEqual([]);
  expect(closings).toBe(2);
  expect(requests[0]!.connection.closed).toBe(true);
  expect(server.connectionCount).toBe(0);
});

test('close() waits for the responses to requests in progress, and ignores further requests', async () => {
  const { network, requests, server } = await startServer();
  const busy = network.accept();
  const idle = network.accept();
  const silent = network.accept();
  idle.receive(requestFrame(9));
  requests[0]!.respond(null);
  await settlePromises();
  busy.receive(Buffer.concat([requestFrame(1), requestFrame(2)]));

  let closed = false;
  const closing = server.close({ graceMs: 1_000 }).then(() => (closed = true));
  busy.receive(requestFrame(3));
  await settlePromises();
  expect([idle.isClosed, silent.isClosed, busy.isClosed, closed, network.isListening]).toEqual([true, true, false, false, false]);
  requests[1]!.respond([Buffer.from('1 ')]);
  requests[2]!.respond([Buffer.from('2')]);
  await closing;

  expect(String(busy.written)).toBe('1 2');
  expect(requests).toHaveLength(3);
});

test('close() destroys connections that are still open after graceMs', async () => {
  const { network, server, clock } = await startServer();
  const peer = network.accept();
  peer.receive(requestFrame(1));

  const closing = server.close({ graceMs: 1_000 });
  await clock.advance(999);
  expect(peer.isClosed).toBe(false);
  await clock.advance(1);
  await closing;

  expect(peer.isDestroyed).toBe(true);
});

test('the server sets no timer for a new connection or request', async () => {
  const { network, requests, clock } = await startServer();
  const before = clock.timersSet;

  const peer = network.accept();
  peer.receive(requestFrame(1));
  requests[0]!.respond([Buffer.from('one')]);
  await settlePromises();

  expect(clock.timersSet).toBe(before);
});

test('listen() rejects if the port cannot be bound', async () => {
  await expect(startServer({ port: 1 })).rejects.toMatchObject({ code: 'EACCES' });
});

test('random bytes on one connection do not affect other connections', async () => {
  const { network } = await startServer({ onRequest: () => [Buffer.from('fine')] });
  const length = fc.oneof(fc.integer({ min: -3, max: 40 }), fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 })).map(lengthPrefix);
  const bytes = fc.uint8Array({ maxLength: 40 }).map((each) => Buffer.from(each));
  await fc.assert(
    fc.property(fc.array(fc.oneof(length, bytes, fc.constant(requestFrame(1))), { maxLength: 12 }), fc.boolean(), async (chunks, ends) => {
      const hostile = network.accept();
      for (const chunk of chunks) hostile.receive(chunk);
      if (ends) hostile.receiveEnd();
      const good = network.accept();
      good.receive(requestFrame(1));

      expect(String(good.written)).toBe('fine');
      expect(good.isClosed).toBe(false);
      if (ends) expect(hostile.isClosed).toBe(true);
      good.close();
      hostile.close();
    }),
    { numRuns: 500 },
  );
});

function lengthPrefix(length: number): Buffer {
  const prefix = Buffer.alloc(4);
  prefix.writeInt32BE(length);
  return prefix;
}
