import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import type { ClientConnection } from './client-connection.ts';
import { MemoryBudget } from './memory-budget.ts';
import { type FakeConnection, settlePromises } from './testing.ts';
import { largeRequestFrame, requestFrame, startServer } from './testing-server.ts';

const KiB = 1024;
const listener = { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' } as const;
const from = (host: string) => ({ host, port: 50_000 });
const countOpen = (peers: readonly FakeConnection[]) => peers.filter(({ isDestroyed }) => !isDestroyed).length;

/** The first bytes of a request of 512 KiB. */
function partOfLargeRequest(bytes: number): Buffer {
  const part = Buffer.alloc(4 + bytes);
  part.writeInt32BE(512 * KiB);
  return part;
}

function loginFrame(): Buffer {
  const frame = requestFrame(1);
  frame.writeInt16BE(saslAuthenticate.key, 4);
  return frame;
}

/** Starts a server whose connections share 8 MiB before their login. An idle one holds 10 KiB. */
async function startWithLogins(options: Parameters<typeof startServer>[0] = {}) {
  const memory = new MemoryBudget(16 * KiB * KiB);
  const started = await startServer({ listener, memory, ...options });
  const { network, requests } = started;
  /** Connects a client that logs in, and sends a request. */
  const logIn = async () => {
    const peer = network.accept();
    peer.receive(loginFrame());
    const login = requests.at(-1)!;
    login.connection.hasLoggedIn = true;
    login.respond(null);
    await settlePromises();
    peer.receive(requestFrame(2));
    return { peer, isServed: requests.at(-1) !== login };
  };
  return { memory, logIn, ...started };
}

test('unauthenticated connections reserve no request memory, even if they send the length prefix of a large request', async () => {
  const { network, memory } = await startWithLogins();

  for (let count = 0; count < 100; count++) network.accept().receive(partOfLargeRequest(1));

  expect(memory.requests.usedBytes).toBe(0);
});

test('if unauthenticated connections exceed their memory budget, the largest are closed, and a slow login still succeeds', async () => {
  const { network, requests, lines, memory, clock } = await startWithLogins();
  const client = network.accept();
  client.receive(loginFrame().subarray(0, 10));
  await clock.advance(1_000);

  const unauthenticated = Array.from({ length: 100 }, () => network.accept());
  for (const client of unauthenticated) client.receive(partOfLargeRequest(500 * KiB));
  client.receive(loginFrame().subarray(10));
  await setImmediate();

  // Sixteen fit into the budget, and as many may wait.
  expect(countOpen(unauthenticated)).toBeLessThanOrEqual(32);
  expect(memory.unauthenticated.usedBytes).toBeLessThanOrEqual(2 * memory.unauthenticated.limitBytes);
  expect(lines[0]).toContain('bytes before its login, and the memory for such connections is used up');
  expect(requests).toHaveLength(1);
});

/** Opens connections that each send the first message of a login. A budget of 8 MiB has room for 146 such logins from one address. */
async function startLogins(
  { network }: Awaited<ReturnType<typeof startWithLogins>>,
  count: number,
  hostOf = (_index: number) => '10.0.0.9',
) {
  const peers = [];
  for (let index = 0; index < count; index++) {
    peers.push(network.accept(from(hostOf(index))));
    peers.at(-1)!.receive(loginFrame());
  }
  await setImmediate();
  return peers;
}

/** Starts a server that responds to each request at once, and so waits for the next step of each login. */
async function startWithSteps() {
  const served: ClientConnection[] = [];
  const onRequest = (_frame: Buffer, connection: ClientConnection) => {
    served.push(connection);
    return null;
  };
  const started = await startWithLogins({ onRequest });
  const isServed = async (host: string) => {
    await setImmediate();
    return served.some(({ remote }) => remote.host === host);
  };
  return { ...started, served, isServed };
}

test('a login that makes progress is never closed to make room: further clients wait, and all of them log in', async () => {
  const server = await startWithSteps();
  const { served, clock, memory } = server;
  const peers = await startLogins(server, 500);

  for (let step = 0; step < 5; step++) {
    await clock.advance(2_000);
    for (const peer of peers.slice(0, 146)) peer.receive(loginFrame());
    await setImmediate();
  }
  await setImmediate();
  expect(new Set(served).size).toBe(146);
  while (memory.unauthenticated.usedBytes > 0) {
    for (const connection of served) connection.hasLoggedIn = true;
    await setImmediate();
  }

  expect([new Set(served).size, countOpen(peers)]).toEqual([500, 500]);
});

test('a login that waits for the broker is never closed to make room', async () => {
  const server = await startWithLogins();
  const peers = await startLogins(server, 500);

  await server.clock.advance(9_000);

  expect([server.requests.length, countOpen(peers)]).toEqual([146, 500]);
});

test('silent logins stay open while other logins from their address succeed', async () => {
  const server = await startWithSteps();
  const peers = await startLogins(server, 500);

  for (let second = 0; second < 8; second++) {
    await server.clock.advance(1_000);
    server.served[second]!.hasLoggedIn = true;
  }

  expect(countOpen(peers)).toBe(500);
});

test.each([
  { how: 'stay silent', send: () => Buffer.alloc(0), seconds: 3 },
  { how: 'send single bytes', send: (second: number) => partOfLargeRequest(100).subarray(second, second + 1), seconds: 3 },
  { how: 'repeat a request', send: () => loginFrame(), seconds: 8 },
  { how: 'pipeline requests', send: () => Buffer.concat(Array(10).fill(loginFrame())), seconds: 1 },
])('if strangers at the same address $how, a new client is served after $seconds s', async ({ send, seconds }) => {
  const server = await startWithSteps();
  const strangers = await startLogins(server, 600);
  const client = server.network.accept({ host: '10.0.0.9', port: 1 });
  client.receive(loginFrame());

  for (let second = 0; second < seconds; second++) {
    for (const stranger of strangers.slice(0, 146)) stranger.receive(send(second));
    await setImmediate();
    await server.clock.advance(1_000);
  }
  await setImmediate();

  expect(server.served.some(({ remote }) => remote.port === 1)).toBe(true);
});

test.each([
  { crowd: 'one address', hostOf: () => '10.0.0.9' },
  { crowd: 'one IPv6 network', hostOf: (index: number) => `fd00::${index.toString(16)}` },
])('a probe from another address does not wait for a crowd from $crowd', async ({ hostOf }) => {
  const server = await startWithSteps();
  await startLogins(server, 2_000, hostOf);

  await startLogins(server, 1, () => '10.0.0.1');

  expect(await server.isServed('10.0.0.1')).toBe(true);
});

test('a new address gets in within 3 s while strangers at hundreds of addresses stall, and connect again', async () => {
  const server = await startWithSteps();
  const hostOf = (index: number) => `10.1.${index >> 8}.${index & 255}`;
  await startLogins(server, 400, hostOf);
  await server.clock.advance(6_000);
  await startLogins(server, 1, () => '10.0.0.1');
  await server.clock.advance(100);
  await startLogins(server, 390, hostOf);

  await server.clock.advance(3_000);

  expect(await server.isServed('10.0.0.1')).toBe(true);
});

test('a client of another program starts first, even if a crowd from its address arrives after it', async () => {
  const server = await startWithLogins();
  await startLogins(server, 200);
  server.network.accept({ host: '10.0.0.9', port: 1 }).receive(largeRequestFrame(100));
  await startLogins(server, 300);

  server.requests[0]!.connection.hasLoggedIn = true;
  await setImmediate();

  expect(server.requests.at(-1)!.connection.remote.port).toBe(1);
});

test('a failed login makes room at once, even if its client leaves the connection open', async () => {
  const server = await startWithLogins();
  const peers = await startLogins(server, 147);
  peers[0]!.peerReads = false;

  server.requests[0]!.connection.closeAfterResponses();
  server.requests[0]!.respond([Buffer.from('error')]);
  await setImmediate();

  expect(server.requests).toHaveLength(147);
});

test('connections that exceed their reservation make room after 3 s, even while they wait for the broker', async () => {
  const { network, clock, requests, memory } = await startWithLogins();
  for (let index = 0; memory.unauthenticated.usedBytes < memory.unauthenticated.limitBytes - 42 * KiB; index++) {
    const freeBytes = memory.unauthenticated.limitBytes - memory.unauthenticated.usedBytes;
    network.accept(from(`10.1.0.${index}`)).receive(largeRequestFrame(Math.min(400 * KiB, Math.floor(freeBytes / 2) - 10 * KiB)));
    await setImmediate();
  }
  const count = requests.length;
  network.accept(from('10.0.0.1')).receive(loginFrame());
  expect(requests).toHaveLength(count);

  await clock.advance(3_000);
  await setImmediate();

  expect(requests).toHaveLength(count + 1);
});

test('silent connections hold no room for logins, and the oldest are evicted for a new client', async () => {
  const { network, clock, logIn } = await startWithLogins();
  const early = Array.from({ length: 100 }, () => network.accept());
  await clock.advance(100);

  const late = Array.from({ length: 819 }, () => network.accept());

  expect([countOpen(early), countOpen(late)]).toEqual([0, 819]);
  expect((await logIn()).isServed).toBe(true);
});

test.each([
  { flood: 'one address', hostOf: () => '10.0.0.9' },
  { flood: 'one IPv6 network', hostOf: (index: number) => `fd00::${index.toString(16)}` },
])('a connection flood from $flood never evicts an older connection from another address', async ({ hostOf }) => {
  const { network, clock } = await startWithLogins();
  const probe = network.accept(from('10.0.0.1'));
  await clock.advance(4_000);

  for (let index = 0; index < 1_000; index++) network.accept(from(hostOf(index)));

  expect(probe.isDestroyed).toBe(false);
});

test('a connection flood from many addresses does not evict the new connections of a proxy', async () => {
  const { network, clock } = await startWithLogins();
  const flood = (start: number) =>
    Array.from({ length: 819 }, (_, index) => network.accept(from(`10.${start}.${index >> 8}.${index & 255}`)));
  flood(1);
  await clock.advance(100);

  const ofProxy = Array.from({ length: 150 }, () => network.accept(from('10.0.0.1')));

  expect(countOpen(ofProxy)).toBe(150);
});

test('all listeners of a broker share one memory budget for unauthenticated connections', async () => {
  const { network, memory } = await startWithLogins();
  const other = await startServer({ listener, memory });

  const peers = [network, other.network].flatMap((each) => Array.from({ length: 600 }, () => each.accept()));

  expect(countOpen(peers)).toBe(819);
});

test('SASL messages count against the memory budget until the login ends, because the SASL exchange keeps them', async () => {
  const { network, requests, memory } = await startWithLogins();
  network.accept().receive(partOfLargeRequest(512 * KiB));
  requests[0]!.respond(null);
  await settlePromises();
  expect(memory.unauthenticated.usedBytes).toBeGreaterThan(512 * KiB);

  requests[0]!.connection.hasLoggedIn = true;

  expect([memory.unauthenticated.usedBytes, memory.requests.usedBytes]).toEqual([0, 0]);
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

test('max.connections counts only authenticated clients, and 64 unauthenticated connections may stay open in addition', async () => {
  const { network, logIn } = await startWithLogins({ limits: { maxConnections: 2 } });
  const silent = Array.from({ length: 100 }, () => network.accept());
  expect(countOpen(silent)).toBe(64);

  const clients = [await logIn(), await logIn(), await logIn()];

  expect(clients.map(({ isServed }) => isServed)).toEqual([true, true, false]);
  expect(countOpen(clients.slice(0, 2).map(({ peer }) => peer))).toBe(2);
});

test('at max.connections.per.ip, a new connection evicts an unauthenticated connection, but never an authenticated one', async () => {
  const { network, logIn } = await startWithLogins({ limits: { maxConnectionsPerIp: 1 } });
  const silent = network.accept();

  const client = await logIn();
  silent.close();

  expect([silent.isDestroyed, client.isServed, network.accept().isDestroyed, client.peer.isDestroyed]).toEqual([true, true, true, false]);
});
