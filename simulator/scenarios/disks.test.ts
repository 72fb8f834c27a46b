import { expect } from 'vitest';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const brokerCount = 3;
const partitionIndexes = [0, 1, 2];
let written = 0;

/** Writes a record to each partition of the topic `orders`. Returns how many milliseconds that took. */
async function writeToAllPartitions(cluster: ScenarioCluster): Promise<number> {
  const from = cluster.world.nowMs;
  for (const partition of partitionIndexes) await cluster.produce('orders', `idempotent-1:${written++}:paid`, partition);
  return cluster.world.nowMs - from;
}

/** Creates the topic `orders` with three partitions. Each broker leads one of them. */
async function createOrdersTopic(cluster: ScenarioCluster): Promise<void> {
  await cluster.createTopic('orders', { partitions: brokerCount });
  await writeToAllPartitions(cluster);
}

const leadersOfOrders = (cluster: ScenarioCluster) => partitionIndexes.map((partition) => cluster.leaderOf('orders', partition));
const areAllReplicasInSync = (cluster: ScenarioCluster) =>
  partitionIndexes.every((partition) => cluster.partitionImage('orders', partition).isr.length === brokerCount);

for (const victim of ['the controller', 'another broker']) {
  scenario(`producers are blocked for at most 4 s when the disk of ${victim} hangs`, { brokers: brokerCount }, async (cluster) => {
    await createOrdersTopic(cluster);
    const before = leadersOfOrders(cluster);
    const { controller } = cluster.cluster;
    const name = cluster.names.find((each) => (each === controller) === (victim === 'the controller'))!;
    const { disk } = cluster.world.node(name);

    disk.stallNext('sync', 10_000, { times: Number.POSITIVE_INFINITY });

    expect(await writeToAllPartitions(cluster)).toBeLessThan(4000);
    expect(leadersOfOrders(cluster)).not.toContain(name);
    expect(await writeToAllPartitions(cluster), 'the hung disk must no longer block producers').toBeLessThan(1000);
    expect(cluster.cluster.controller).not.toBe(name);
    expect(cluster.cluster.broker(name)!.status.readiness()).toMatchObject({ ready: false, why: expect.stringContaining('hangs') });

    disk.clearFailures();
    await cluster.waitUntil(() => areAllReplicasInSync(cluster));
    await cluster.waitUntil(() => leadersOfOrders(cluster).join() === before.join());
  });
}

scenario(
  'a broker stops leading partitions within 1 s when its disk is full, and leads them again when there is free space',
  { brokers: brokerCount },
  async (cluster) => {
    await createOrdersTopic(cluster);
    const before = leadersOfOrders(cluster);
    const name = before[1]!;
    const { disk } = cluster.world.node(name);

    disk.setFreeBytes(0);

    expect(await writeToAllPartitions(cluster)).toBeLessThan(1000);
    await cluster.waitUntil(() => !leadersOfOrders(cluster).includes(name), undefined, 1000);
    expect(cluster.cluster.broker(name)!.health.trouble).toContain('is full');

    disk.setFreeBytes(undefined);
    await cluster.waitUntil(() => areAllReplicasInSync(cluster));
    await cluster.waitUntil(() => leadersOfOrders(cluster).join() === before.join());
  },
);

scenario('a controller with a full disk resigns, and other brokers take over its partitions', { brokers: brokerCount }, async (cluster) => {
  await createOrdersTopic(cluster);
  const name = cluster.cluster.controller!;

  cluster.world.node(name).disk.setFreeBytes(0);

  await cluster.waitUntil(() => cluster.cluster.controller !== name, undefined, 1000);
  await cluster.waitUntil(() => !leadersOfOrders(cluster).includes(name), undefined, 12_000);
  cluster.world.node(name).disk.setFreeBytes(undefined);
});
