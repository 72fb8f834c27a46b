/** How long HTTP clients wait during a failover, with the default settings. `npm run campaign pause` measures real brokers. */
import { expect } from 'vitest';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const maxPauseMs = 3_000;
const partitions = [0, 1, 2];

/** Creates the topic `orders`, of which each broker leads one partition. Returns functions that send requests to a broker. */
async function createOrders(cluster: ScenarioCluster) {
  const topicId = await cluster.createTopic('orders', { partitions: partitions.length });
  for (const partition of partitions) await cluster.produce('orders', `idempotent-1:${partition}:before`, partition);
  let messageCount = 0;
  const post = (to: string, path: string, body: object, timeoutMs: number) =>
    cluster.sendHttpRequest(to, { method: 'POST', path, body: JSON.stringify(body), timeoutMs });
  return {
    createTopic: (to: string, timeoutMs: number) => post(to, '/create-topic', { topic: 'bills', partitions: 3 }, timeoutMs),
    consume: (to: string, partition: number, timeoutMs: number) =>
      cluster.sendHttpRequest(to, { method: 'GET', path: `/consume?topic=orders&partition=${partition}&offset=0`, timeoutMs }),
    produce(to: string, partition: number, timeoutMs: number) {
      const message = `http-1:${messageCount++}:paid`;
      cluster.history.recordSend(topicId, partition, message);
      return post(to, '/produce', { topic: 'orders', partition, message }, timeoutMs);
    },
  };
}

for (const victim of ['the controller', 'another broker']) {
  scenario(`produce, consume and create-topic succeed within 3 s after ${victim} crashes`, { brokers: 3 }, async (cluster) => {
    const { produce, consume, createTopic } = await createOrders(cluster);
    const crashed = cluster.names.find((name) => (name === cluster.cluster.controller) === (victim === 'the controller'))!;
    const [one, other] = cluster.names.filter((name) => name !== crashed) as [string, string];
    expect(partitions.map((partition) => cluster.leaderOf('orders', partition))).toContain(crashed);

    cluster.crash(crashed);
    const requests = partitions.flatMap((partition) => [produce(one, partition, maxPauseMs), consume(other, partition, maxPauseMs)]);
    const responses = await cluster.waitFor(Promise.all([...requests, createTopic(one, maxPauseMs)]));

    expect(responses.map((response) => response?.status)).toEqual(responses.map(() => 200));
  });
}

scenario('produce fails within 25 s while two of three brokers are down', { brokers: 3, seeds: 1 }, async (cluster) => {
  const { produce } = await createOrders(cluster);
  const survivor = cluster.leaderOf('orders', 0);
  // The broker needs a producer id. Without one, it would fail earlier.
  for (const partition of partitions) await cluster.waitFor(produce(survivor, partition, maxPauseMs));

  for (const name of cluster.names) if (name !== survivor) cluster.crash(name);
  const responses = await cluster.waitFor(Promise.all(partitions.map((partition) => produce(survivor, partition, 25_000))));

  expect(responses.map((response) => response?.status)).toEqual([504, 503, 503]);
});
