/** What clients, gateways and brokers see while attackers guess passwords. */

import { Agent } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { Broker } from '#broker';
import { createHttpListener } from '#http';
import { Gateway } from '#http/gateway/index.ts';
import { memoryDisk, nodePlatform } from '#platform';
import { BrokerCredentials, plainClient } from '#security';
import { type Attempt, type Outcome, tryHttp, tryPlain, trySasl, tryScram, tryWrongProof } from '../../support/login-attempts.ts';
import { freePorts } from '../../support/ports.ts';
import { hangTimeoutMs } from '../../support/until.ts';

vi.setConfig({ testTimeout: 60_000 });

const host = '127.0.0.1';
const properties = new Map([
  ['listener.security.protocol.map', 'PLAINTEXT:SASL_PLAINTEXT'],
  ['sasl.enabled.mechanisms', 'PLAIN,SCRAM-SHA-512'],
  ['sasl.mechanism.inter.broker.protocol', 'PLAIN'],
  [
    'listener.name.plaintext.plain.sasl.jaas.config',
    'LoginModule required username="broker" password="secret" user_alice="secret" user_bob="secret";',
  ],
]);
const cleanups: (() => unknown)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function startBroker(nodeId = 1, port = 0, peers: readonly number[] = []): Promise<Broker> {
  const platform = { ...nodePlatform(), disk: memoryDisk() };
  const broker = await Broker.start({
    platform,
    config: { nodeId, port, peers: peers.map((port) => ({ host, port })), directory: '/data', properties },
    http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log }),
  });
  cleanups.push(() => broker.stop());
  if (peers.length === 0) expect(await broker.whenReady(hangTimeoutMs)).toBe(true);
  return broker;
}

/** Guesses passwords until the end of the test. Resolves with all outcomes so far, as soon as a queue overflows. */
async function attack(connections: number, guess: (password: string, connection: number) => Promise<Outcome>): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  let guesses = 0;
  let isOver = false;
  const running = Array.from({ length: connections }, async (_, connection) => {
    // If all connections started together, they would time out together, and leave a gap in the queue.
    await pause((connection / connections) * 2_600);
    while (!isOver) outcomes.push(await guess(`guess ${guesses++}`, connection));
  });
  cleanups.push(() => {
    isOver = true;
    return Promise.all(running);
  });
  await expect.poll(() => outcomes).toContain('retry');
  return outcomes;
}

test.each([
  { name: 'SCRAM', logIn: tryWrongProof },
  { name: 'PLAIN', logIn: tryPlain },
  { name: 'HTTP Basic', logIn: (attempt: Attempt) => tryHttp(attempt) },
])('with $name, 100 connections can try 10 passwords and then 4 per second, and other clients can still log in', async ({ logIn }) => {
  const { port } = await startBroker();
  const startedAt = performance.now();

  const outcomes = await attack(100, (password) => logIn({ port, user: 'alice', password }));

  expect(await tryPlain({ port, user: 'bob', password: 'secret' })).toBe('accepted');
  expect(await tryScram({ port, user: 'carol', password: 'guess' })).toBe('wrong');
  expect(await tryPlain({ port, user: 'alice', password: 'secret', from: '127.0.0.2' })).toBe('accepted');
  expect(outcomes.filter((outcome) => outcome === 'wrong').length).toBeLessThanOrEqual(10 + (performance.now() - startedAt) / 250);
});

test('password guessing does not delay an HTTP connection that has already logged in, or a request with a ticket', async () => {
  const { port } = await startBroker();
  const alice = { port, user: 'alice', password: 'secret' };
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  cleanups.push(() => agent.destroy());
  const post = (path: string, body: object) =>
    fetch(`http://${host}:${port}${path}`, {
      method: 'POST',
      headers: { authorization: `Basic ${btoa('alice:secret')}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  await post('/create-topic', { topic: 'orders', partitions: 1 });
  const { ticket } = (await (await post('/v1/tickets', { topics: ['orders'] })).json()) as { ticket: string };
  await tryHttp(alice, agent);

  await attack(100, (password) => tryHttp({ ...alice, password }));

  for (let request = 0; request < 5; request++) expect(await tryHttp(alice, agent)).toBe('accepted');
  // Parallel requests need new connections.
  const pages = await Promise.all(
    Array.from({ length: 10 }, () => fetch(`http://${host}:${port}/v1/topics/orders/records?ticket=${ticket}`)),
  );
  expect(pages.map(({ status }) => status)).toEqual(Array(10).fill(200));
});

test('password guessing from five addresses behind a gateway locks out no other client, not even the attacked user', async () => {
  const broker = await startBroker();
  const gateway = await Gateway.start({
    platform: nodePlatform(),
    cluster: { bootstrap: [{ host, port: broker.port }], usesSasl: true, mechanism: 'PLAIN' },
    hosts: [host],
    port: 0,
    access: { hosts: [], origins: [] },
  });
  cleanups.push(() => gateway.stop());
  const { port } = gateway;

  await attack(100, (password, connection) => tryHttp({ port, user: 'alice', password, from: `127.0.0.${10 + (connection % 5)}` }));

  expect(await tryHttp({ port, user: 'alice', password: 'secret', from: '127.0.0.2' })).toBe('accepted');
  expect(await tryHttp({ port, user: 'bob', password: 'secret', from: '127.0.0.10' })).toBe('accepted');
});

test("brokers form a cluster while an attacker at their address poses as a broker and guesses the brokers' password", async () => {
  const [first, second] = (await freePorts(2)) as [number, number];
  const broker = await startBroker(1, first, [second]);
  const tryAsBroker = (password: string) => {
    const logins = new Map([['PLAINTEXT', { sasl: plainClient('broker', password) }]]);
    const credentials = new BrokerCredentials({ brokerId: 2, random: nodePlatform().random, logins });
    credentials.advertise({ host, port: second });
    return trySasl({ port: first }, credentials.mechanism, credentials.start({ host, port: first }));
  };
  await attack(300, (password, connection) =>
    connection % 2 === 0 ? tryAsBroker(password) : tryPlain({ port: first, user: 'broker', password }),
  );

  const other = await startBroker(2, second, [first]);

  expect(await Promise.all([broker.whenReady(hangTimeoutMs), other.whenReady(hangTimeoutMs)])).toEqual([true, true]);
});
