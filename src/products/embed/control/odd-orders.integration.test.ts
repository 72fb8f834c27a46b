import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { KafkaCluster } from '../kafka-cluster.ts';
import { startCluster } from '../start-cluster.ts';

let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3, topics: ['orders'] });
});
beforeEach(() => cluster.reset());
afterAll(() => cluster.close());

async function post(name: string, body = {}, signal: AbortSignal | null = null) {
  const response = await fetch(`${cluster.controlUrl}/${name}`, { method: 'POST', body: JSON.stringify(body), signal });
  return (await response.json()) as { result?: unknown; error?: { message: string } };
}

test('the clock stays at whole milliseconds, because the protocol has no fractions', async () => {
  await post('advanceTime', { ms: 1.5 });

  expect(cluster.now()).toSatisfy(Number.isInteger);
});

test('a pause does not affect a stopped broker, which can start again', async () => {
  await post('killBroker', { broker: 2 });
  await post('pauseBroker', { broker: 2 });

  expect([await post('startBroker', { broker: 2 }), cluster.broker(2).state]).toEqual([{ result: {} }, 'running']);
});

test('a second stop and a start wait for a shutdown that is in progress', async () => {
  const broker = cluster.broker(2);
  void broker.stop();
  await broker.stop();
  expect(broker.state).toBe('stopped');
  await broker.start();

  await Promise.all([broker.stop(), broker.start()]);
  expect(broker.state).toBe('running');

  await Promise.all([broker.stop(), broker.kill()]);
  await broker.start();
  expect(broker.state).toBe('running');
});

test('a broker can start while it is cut off from the other brokers', async () => {
  await post('killBroker', { broker: 2 });
  await post('isolateBroker', { broker: 2, from: 'brokers' });

  expect([await post('startBroker', { broker: 2 }), cluster.broker(2).state]).toEqual([{ result: {} }, 'isolated']);
});

test.each<[string, () => unknown]>([
  ['is cut off from the others', () => cluster.broker(3).isolate({ from: 'brokers' })],
  ['is the only one left', () => Promise.all([1, 2].map((id) => cluster.broker(id).kill()))],
])('the clock advances while a broker %s', async (_, cause) => {
  await cause();
  const status = async () => (await fetch(`http://${cluster.brokers[2]}/readyz`, { headers: { connection: 'close' } })).status;
  await expect.poll(status, { timeout: 20_000 }).toBe(503);

  expect(await post('advanceTime', { ms: 1000 })).toEqual({ result: {} });
});

test('moveLeader refuses a stopped broker, and says why', async () => {
  await post('killBroker', { broker: 2 });

  const { error } = await post('moveLeader', { topic: 'orders', partition: 0, broker: 2 });

  expect(error?.message).toBe('cannot make broker 2 the leader of orders-0: the broker is killed');
});

test('a wait for a group keeps its timeout while all brokers are stopped', async () => {
  for (const broker of [1, 2, 3]) await post('killBroker', { broker });
  const wait = { timeout: 0 };

  const waits = [cluster.waitFor.group('billing', 'empty', wait), cluster.waitFor.lag('billing', 0, wait)].map((each) =>
    each.catch(String),
  );

  const timedOut = expect.stringContaining('Last state: broker 1 is killed');
  expect(await Promise.race([Promise.all(waits), post('now')])).toEqual([timedOut, timedOut]);
});

test('a slow change delays no read, and a change whose client has left does not run later', async () => {
  await post('killBroker', { broker: 2 });
  await post('slowBroker', { broker: 2, delayMs: 3_600_000 });
  const started = post('startBroker', { broker: 2 });
  await expect.poll(() => cluster.broker(2).state).not.toBe('killed');

  await expect(post('killBroker', { broker: 3 }, AbortSignal.timeout(200))).rejects.toThrow();
  const reads = Promise.all(['now', 'requests', 'report'].map((name) => post(name)));
  expect(await Promise.race([reads, started])).toHaveLength(3);

  cluster.broker(2).heal();
  await started;
  await post('healBroker', { broker: 2 });
  expect(cluster.broker(3).state).toBe('running');
});
