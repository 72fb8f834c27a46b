import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '../index.ts';

let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: 1 } });
});
beforeEach(() => cluster.reset());
afterAll(() => cluster.close());

/** Sends a request to a broker. Uses a new connection each time, because stopped brokers close theirs. */
async function send(broker: number, method: string, path: string, body?: object) {
  const response = await fetch(`http://${cluster.broker(broker).address}${path}`, {
    method,
    headers: { connection: 'close', 'content-type': 'application/json' },
    ...(body && { body: JSON.stringify(body) }),
  });
  return response.json();
}

test('a broker can be stopped over HTTP, even through its own HTTP server, and started again through another broker', async () => {
  const leader = await cluster.waitFor.leader('orders');
  const other = (leader % 3) + 1;

  await send(leader, 'PUT', `/v1/faults/${leader}`, { state: 'stopped' });
  await expect.poll(() => cluster.broker(leader).state).toBe('stopped');
  await cluster.produce('orders', 'written to another leader');
  await send(other, 'PUT', `/v1/faults/${leader}`, { state: 'running' });

  await expect.poll(() => cluster.broker(leader).state).toBe('running');
  expect((await cluster.records('orders', { n: 1 })).map(({ value }) => value)).toEqual(['written to another leader']);
});

test('a start that is requested while the broker is still stopping takes effect after the stop', async () => {
  await send(2, 'PUT', '/v1/faults/1', { state: 'stopped' });
  await send(2, 'PUT', '/v1/faults/1', { state: 'running' });

  await cluster.waitFor.leader('orders');
  await expect.poll(() => cluster.broker(1).state).toBe('running');
});

test('GET /v1/faults also shows faults that the test has injected', async () => {
  cluster.broker(1).pause();
  cluster.broker(2).slow(20);

  expect(await send(3, 'GET', '/v1/faults')).toEqual({
    brokers: [
      { broker: 1, state: 'paused', delayMs: 0, isolated: false },
      { broker: 2, state: 'running', delayMs: 20, isolated: false },
      { broker: 3, state: 'running', delayMs: 0, isolated: false },
    ],
  });
});
