import { expect, test } from 'vitest';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { MemoryBudget } from './memory-budget.ts';
import { requestFrame, startServer } from './testing-server.ts';

const KiB = 1024;
const listener = { name: 'CLIENTS', protocol: 'SASL_PLAINTEXT' } as const;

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

/** Starts a server whose connections share 1 MiB before their login. */
async function startWithLogins(options: Parameters<typeof startServer>[0] = {}) {
  const memory = new MemoryBudget(16 * KiB * KiB);
  return { memory, ...(await startServer({ listener, memory, ...options })) };
}

test('connections without a login that announce large requests reserve no memory for requests', async () => {
  const { network, memory } = await startWithLogins();

  for (let count = 0; count < 100; count++) network.accept().receive(partOfLargeRequest(1));

  expect(memory.requests.usedBytes).toBe(0);
});

test('if connections without a login exceed their budget, the largest are closed, and a slow login gets through', async () => {
  const { network, requests, lines } = await startWithLogins();
  const client = network.accept();
  client.receive(loginFrame().subarray(0, 10));

  const strangers = Array.from({ length: 20 }, () => network.accept());
  for (const stranger of strangers) stranger.receive(partOfLargeRequest(60 * KiB));
  client.receive(loginFrame().subarray(10));

  expect(strangers.filter(({ isDestroyed }) => !isDestroyed)).toHaveLength(4);
  expect(lines[0]).toContain('bytes before its login, and memory is scarce');
  expect(requests).toHaveLength(1);
});

test('requests in progress count towards the budget until the login, and then no longer', async () => {
  const { network, requests, memory } = await startWithLogins();
  const [client, first, second] = [network.accept(), network.accept(), network.accept()];
  client.receive(partOfLargeRequest(512 * KiB));
  requests[0]!.connection.hasLoggedIn = true;

  first.receive(partOfLargeRequest(512 * KiB));
  second.receive(partOfLargeRequest(512 * KiB));
  expect([client, first, second].map(({ isDestroyed }) => isDestroyed)).toEqual([false, false, false]);
  network.accept().receive(loginFrame());

  expect([client, first, second].map(({ isDestroyed }) => isDestroyed)).toEqual([false, true, false]);
  expect(memory.requests.usedBytes).toBe(0);
});

test('at max.connections, a client that logs in replaces the oldest silent connection, but no client with a login', async () => {
  const { network, requests } = await startWithLogins({ limits: { maxConnections: 2 } });
  const silent = [network.accept(), network.accept()];
  const logIn = () => {
    const client = network.accept();
    client.receive(loginFrame());
    requests.at(-1)!.connection.hasLoggedIn = true;
    const count = requests.length;
    client.receive(requestFrame(2));
    for (const stranger of silent) if (stranger.isDestroyed) stranger.close();
    return { isServed: requests.length > count, closed: silent.map(({ isDestroyed }) => isDestroyed) };
  };

  expect(logIn()).toEqual({ isServed: true, closed: [true, false] });
  expect(logIn()).toEqual({ isServed: true, closed: [true, true] });
  network.accept();
  expect(logIn().isServed).toBe(false);
});
