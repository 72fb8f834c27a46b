import { expect, test } from 'vitest';
import { settlePromises } from './testing.ts';
import { requestFrame, startServer } from './testing-server.ts';

test('a muted connection gets the responses to its earlier requests, and its next requests wait', async () => {
  const { network, clock, requests } = await startServer();
  const peer = network.accept();
  peer.receive(requestFrame(1));

  requests[0]!.connection.mute(1000);
  peer.receive(Buffer.concat([requestFrame(2), requestFrame(3)]));
  requests[0]!.respond([Buffer.from('response')]);
  await settlePromises();

  expect(peer.writes.map(String)).toEqual(['response']);
  expect(requests.map(({ id }) => id)).toEqual([1]);
  await clock.advance(999);
  expect(requests.map(({ id }) => id)).toEqual([1]);
  await clock.advance(1);
  expect(requests.map(({ id }) => id)).toEqual([1, 2, 3]);
});

test('if a request causes its connection to be muted, later requests are delayed, even if they have already arrived', async () => {
  const handled: number[] = [];
  const { network, clock } = await startServer({
    onRequest: (frame, connection) => {
      handled.push(frame.readInt32BE(4));
      connection.mute(500);
      return null;
    },
  });

  network.accept().receive(Buffer.concat([requestFrame(1), requestFrame(2)]));

  expect(handled).toEqual([1]);
  await clock.advance(500);
  expect(handled).toEqual([1, 2]);
});

test('if a connection is muted several times, the longest time applies', async () => {
  const { network, clock, requests } = await startServer();
  const peer = network.accept();
  peer.receive(requestFrame(1));
  const { connection } = requests[0]!;

  connection.mute(2000);
  connection.mute(100);
  connection.mute(3000);
  connection.mute(0);
  peer.receive(requestFrame(2));

  await clock.advance(2999);
  expect(requests).toHaveLength(1);
  await clock.advance(1);
  expect(requests).toHaveLength(2);
});

test('a muted connection is not closed by timeouts', async () => {
  const { server, network, clock, requests } = await startServer({
    limits: { maxIdleMs: 5000, frameTimeoutMs: 1000 },
  });
  const peer = network.accept();
  peer.receive(requestFrame(1));
  requests[0]!.connection.mute(60_000);
  requests[0]!.respond(null);
  peer.receive(requestFrame(2).subarray(0, 7));

  await clock.advance(59_000);
  expect(server.connectionCount).toBe(1);
  await clock.advance(1000);
  peer.receive(requestFrame(2).subarray(7));
  await settlePromises();

  expect(requests).toHaveLength(2);
});

test('if the client closes a muted connection, the requests that it has already sent are still handled', async () => {
  const { server, network, clock, requests } = await startServer();
  const peer = network.accept();
  peer.receive(requestFrame(1));
  requests[0]!.connection.mute(1000);
  requests[0]!.respond(null);
  await settlePromises();

  peer.receive(requestFrame(2));
  peer.receiveEnd();
  await clock.advance(1000);

  expect(requests.map(({ id }) => id)).toEqual([1, 2]);
  requests[1]!.respond(null);
  await settlePromises();
  expect(server.connectionCount).toBe(0);
});

test('closing a muted connection cancels its timer', async () => {
  const { server, network, requests } = await startServer();
  const peer = network.accept();
  peer.receive(requestFrame(1));
  requests[0]!.connection.mute(60_000);
  requests[0]!.respond(null);
  await settlePromises();

  await server.close();

  expect(peer.isEnded).toBe(true);
  expect(server.connectionCount).toBe(0);
});

test('a new connection above a rate limit is accepted later', async () => {
  const { network, clock, requests } = await startServer({
    delayOf: () => ({ delayMs: 300 }),
    listener: { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' },
    limits: { loginTimeoutMs: 100 },
  });
  const peer = network.accept();
  peer.receive(requestFrame(1));

  await clock.advance(299);
  expect(requests).toHaveLength(0);
  await clock.advance(1);
  expect(requests).toHaveLength(1);
});

test('a new connection above the quota of its IP address is closed after the delay, and the reason is logged', async () => {
  const { server, network, clock, lines, requests } = await startServer({ delayOf: () => ({ delayMs: 300, refusal: 'too many' }) });
  const peer = network.accept();
  peer.receive(requestFrame(1));

  await clock.advance(299);
  expect(peer.isDestroyed).toBe(false);
  await clock.advance(1);

  expect(peer.isDestroyed).toBe(true);
  expect(requests).toEqual([]);
  expect(server.refusedConnections).toBe(1);
  expect(lines).toEqual(['10.0.0.7:51000 was refused: too many']);
});
