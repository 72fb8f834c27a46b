import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import type { ListenerTls } from './listener-tls.ts';
import { MemoryBudget } from './memory-budget.ts';
import { type FakeConnection, settlePromises } from './testing.ts';
import { largeRequestFrame, requestFrame, startServer } from './testing-server.ts';

const MiB = 1024 * 1024;
const listener = { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' } as const;
const from = (host: string) => ({ host, port: 50_000 });
const countOpen = (peers: readonly FakeConnection[]) => peers.filter(({ isDestroyed }) => !isDestroyed).length;

function loginFrame(): Buffer {
  const frame = requestFrame(1);
  frame.writeInt16BE(saslAuthenticate.key, 4);
  return frame;
}

/** Starts a server. By default, it has the memory of the smallest broker: 32 places, and room for 1,228 connections that wait. */
async function startWithLogins({ loginBytes = 12 * MiB, ...options }: Parameters<typeof startServer>[0] & { loginBytes?: number } = {}) {
  const memory = new MemoryBudget(16 * MiB, undefined, undefined, loginBytes);
  const started = await startServer({ listener, memory, ...options });
  const { network, requests } = started;
  /** Opens connections that each send the first message of a login. */
  const startLogins = async (count: number, hostOf = (_index: number) => '10.0.0.9') => {
    const peers = Array.from({ length: count }, (_, index) => network.accept(from(hostOf(index))));
    for (const peer of peers) peer.receive(loginFrame());
    await setImmediate();
    return peers;
  };
  /** Lets the login of a request succeed. */
  const complete = async ({ connection, respond }: (typeof requests)[number]) => {
    connection.hasLoggedIn = true;
    respond(null);
    await setImmediate();
  };
  /** Connects a client that logs in, and sends a request. */
  const logIn = async () => {
    const [peer] = await startLogins(1);
    const login = requests.at(-1)!;
    await complete(login);
    peer!.receive(requestFrame(2));
    return { peer: peer!, isServed: requests.at(-1) !== login };
  };
  const servedHosts = () => requests.map(({ connection }) => connection.remote.host);
  return { memory, startLogins, complete, logIn, servedHosts, ...started };
}

test.each([
  { mebibytes: 12, maxLoginFrameBytes: 8_192, places: 32 },
  { mebibytes: 120, maxLoginFrameBytes: 8_192, places: 320 },
  { mebibytes: 120, maxLoginFrameBytes: 65_536, places: 222 },
])('$mebibytes MiB have $places places for logins with $maxLoginFrameBytes bytes', async ({ mebibytes, maxLoginFrameBytes, places }) => {
  const { startLogins, requests } = await startWithLogins({ loginBytes: mebibytes * MiB, limits: { maxLoginFrameBytes } });

  await startLogins(400, (index) => `10.1.${index >> 8}.${index & 255}`);

  expect(requests).toHaveLength(places);
});

test('a crowd of slow clients loses no connection: further clients wait, and all of them log in', async () => {
  const { startLogins, complete, requests, clock, memory } = await startWithLogins();
  const peers = await startLogins(100);

  for (let done = 0; done < 100;) {
    await clock.advance(4_000);
    for (const request of requests.slice(done)) await complete(request).then(() => done++);
  }

  expect([requests.length, countOpen(peers), memory.logins.usedBytes]).toEqual([100, 100, 0]);
});

test('a login has its whole deadline, however long it has waited, and however many others wait', async () => {
  const { startLogins, complete, requests, clock } = await startWithLogins();
  const late = (await startLogins(17)).at(-1)!;
  await clock.advance(29_000);
  await complete(requests[0]!);
  await startLogins(2_000);

  await clock.advance(29_000);
  expect(late.isDestroyed).toBe(false);
  await clock.advance(1_000);

  expect(late.isDestroyed).toBe(true);
});

test('a waiting connection stays open while others fill the room for waiting', async () => {
  const { startLogins, clock } = await startWithLogins();
  const peers = await startLogins(500);
  await startLogins(5_000, (index) => `10.1.0.${index % 20}`);

  await clock.advance(29_000);

  expect(countOpen(peers)).toBe(500);
});

test('a connection that gets no place within 30 s is refused, and the log names the setting', async () => {
  const { startLogins, clock, lines, server } = await startWithLogins();
  await startLogins(32, (index) => `10.1.0.${index}`);
  const [late] = await startLogins(1);

  await clock.advance(30_000);

  expect([late!.isDestroyed, server.refusedConnections]).toEqual([true, 1]);
  expect(lines.at(-1)).toContain('no place for its login became free within 30 s (memory.max.bytes)');
});

test.each([
  { crowd: 'one address', count: 5_000, hostOf: () => '10.0.0.9' },
  { crowd: 'one IPv6 network', count: 5_000, hostOf: (index: number) => `fd00::${index.toString(16)}` },
  { crowd: 'twenty addresses', count: 5_000, hostOf: (index: number) => `10.1.0.${index % 20}` },
])('a client at another address does not wait for a crowd from $crowd', async ({ count, hostOf }) => {
  const { startLogins, servedHosts, memory } = await startWithLogins();
  await startLogins(count, hostOf);

  await startLogins(1, () => '10.0.0.1');

  expect(servedHosts()).toContain('10.0.0.1');
  expect(memory.logins.usedBytes).toBeLessThanOrEqual(18 * MiB);
});

test('waiting logins start in turns by address', async () => {
  const { startLogins, complete, requests, servedHosts } = await startWithLogins();
  await startLogins(32, (index) => `10.1.0.${index}`);
  for (const host of ['a', 'b', 'c']) await startLogins(10, () => host);

  await complete(requests[0]!);
  for (let turn = 0; turn < 5; turn++) await complete(requests.at(-1)!);

  expect(servedHosts().slice(32)).toEqual(['a', 'b', 'c', 'a', 'b', 'c']);
});

test('a client that gives up while it waits leaves the queue', async () => {
  const { startLogins, complete, requests, memory } = await startWithLogins();
  const peers = await startLogins(20);

  for (const peer of peers.slice(16)) peer.close();
  for (const request of requests.slice()) await complete(request);

  expect([requests.length, memory.logins.usedBytes]).toEqual([16, 0]);
});

test('silent connections hold no place', async () => {
  const { network, logIn } = await startWithLogins();

  const silent = Array.from({ length: 500 }, () => network.accept(from('10.0.0.9')));

  expect([countOpen(silent), (await logIn()).isServed]).toEqual([500, true]);
});

test('the bytes that waiting connections send count towards their memory', async () => {
  const { network, startLogins } = await startWithLogins();
  await startLogins(16);

  const peers = Array.from({ length: 100 }, () => network.accept(from('10.0.0.9')));
  for (const peer of peers) peer.receive(largeRequestFrame(60_000));

  expect(countOpen(peers)).toBeLessThan(10);
});

test('an HTTP request for which there is no room to wait gets status 503', async () => {
  const { network, startLogins } = await startWithLogins();
  await startLogins(16);

  const peers = Array.from({ length: 20 }, () => network.accept(from('10.0.0.9')));
  for (const peer of peers) peer.receive(Buffer.from('POST /produce'.padEnd(60_000)));

  expect([peers.at(-1)!.isEnded, String(Buffer.concat(peers.at(-1)!.writes))]).toEqual([true, expect.stringContaining('HTTP/1.1 503')]);
});

test('a closed connection keeps its place until the broker has stopped working on its login', async () => {
  const { startLogins, requests } = await startWithLogins();
  const peers = await startLogins(17);

  peers[0]!.close();
  await setImmediate();
  expect(requests).toHaveLength(16);
  requests[0]!.respond('close');
  await setImmediate();

  expect(requests).toHaveLength(17);
});

test('all listeners of a broker share the places', async () => {
  const { startLogins, memory } = await startWithLogins();
  const other = await startServer({ listener, memory });
  await startLogins(16);

  other.network.accept(from('10.0.0.9')).receive(loginFrame());

  expect(other.requests).toEqual([]);
});

test('connections without a login leave file descriptors to other addresses', async () => {
  const { network, logIn, lines, memory } = await startWithLogins();
  const other = await startServer({ listener, memory });
  network.connectionLimit = other.network.connectionLimit = 200;

  const silent = [network, other.network].flatMap((each) => Array.from({ length: 300 }, () => each.accept()));

  expect([countOpen(silent), (await logIn()).isServed]).toEqual([100, true]);
  expect(lines[0]).toContain('ulimit -n');
});

test('a connection may have only one request in progress before its login, and five afterwards', async () => {
  const { network, requests } = await startWithLogins();
  network.accept().receive(Buffer.concat(Array.from({ length: 10 }, loginFrame)));
  expect(requests).toHaveLength(1);

  requests[0]!.connection.hasLoggedIn = true;
  requests[0]!.respond(null);
  await settlePromises();

  expect(requests).toHaveLength(6);
});

test('max.connections counts only the clients that have logged in', async () => {
  const { network, logIn } = await startWithLogins({ limits: { maxConnections: 2 } });
  for (let count = 0; count < 100; count++) network.accept();

  const clients = [await logIn(), await logIn(), await logIn()];

  expect(clients.map(({ isServed }) => isServed)).toEqual([true, true, false]);
});

describe('a connection that sends nothing after its TLS handshake', () => {
  /** Starts 16 handshakes, which take all places of their address. */
  async function startPool() {
    const tls = { server: {}, close() {} } as ListenerTls;
    const started = await startWithLogins({ listener: { name: 'CLIENTS', protocol: 'SASL_SSL' }, tls });
    const startHandshake = (host = '10.0.0.9') => {
      const peer = started.network.accept(from(host));
      peer.receive(Buffer.from([0x16]));
      return peer;
    };
    const pool = Array.from({ length: 16 }, () => startHandshake());
    await setImmediate();
    return { ...started, pool, startHandshake };
  }

  test('gives its place to a login from its address after 3 s', async () => {
    const { clock, pool, startHandshake } = await startPool();
    for (const peer of pool) peer.completeHandshake!();
    const next = startHandshake();

    await clock.advance(3_000);
    expect([countOpen(pool), next.usesTls]).toEqual([16, false]);
    await clock.advance(1_000);
    await setImmediate();

    expect(next.usesTls).toBe(true);
  });

  test('stays while no login from its address waits', async () => {
    const { clock, pool, startHandshake } = await startPool();
    for (const peer of pool) peer.completeHandshake!();
    const others = Array.from({ length: 40 }, () => startHandshake('10.0.0.10'));

    await clock.advance(29_000);

    expect([countOpen(pool), others.some(({ usesTls }) => !usesTls)]).toEqual([16, true]);
  });

  test('is not confused with a slow handshake or a slow login', async () => {
    const { clock, pool, startHandshake } = await startPool();
    startHandshake();

    await clock.advance(12_000);
    for (const peer of pool) peer.completeHandshake!();
    await clock.advance(3_000);
    for (const peer of pool) peer.receive(loginFrame().subarray(0, 1));
    await clock.advance(12_000);

    expect(countOpen(pool)).toBe(16);
  });
});
