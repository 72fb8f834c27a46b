import { expect } from 'vitest';
import { recoverCluster } from '#broker';
import { simulatedPlatform } from '#simulated';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const brokerProperties = { 'broker.session.timeout.ms': '2000', 'replica.lag.time.max.ms': '1500' };

/** True if the broker is ready and a voter, and all its replicas are in sync. Only then may an administrator replace the next disk. */
function isVoterAndInSync(cluster: ScenarioCluster, name: string): boolean {
  const broker = cluster.cluster.broker(name);
  if (broker?.status.readiness().ready !== true) return false;
  const { partitionsNotInSync, votes } = broker.health.counts();
  return votes && partitionsNotInSync === 0;
}

function replaceDisk(cluster: ScenarioCluster, name: string): void {
  cluster.cutPower(name);
  cluster.cluster.replaceDisk(name);
  cluster.start(name);
}

/** Writes records until all these brokers are voters and their replicas are in sync. Returns the number of records written so far. */
async function writeUntilInSync(cluster: ScenarioCluster, names: readonly string[], from: number): Promise<number> {
  let next = from;
  for (const end = cluster.world.nowMs + 60_000; !names.every((name) => isVoterAndInSync(cluster, name)); next++) {
    expect(cluster.world.nowMs, `after 60 s, ${names} are still not voters, or their replicas are not in sync`).toBeLessThan(end);
    await cluster.produce('orders', `idempotent-1:${next}:`);
    await cluster.runForMs(20);
  }
  return next;
}

scenario(
  'no record is lost when the disks of all three brokers are replaced one after another, and all brokers become voters again',
  { brokers: 3, properties: brokerProperties },
  async (cluster) => {
    await cluster.createTopic('orders', { configs: { 'min.insync.replicas': '2' } });
    let written = 0;
    for (const name of cluster.names) {
      replaceDisk(cluster, name);
      written = await writeUntilInSync(cluster, [name], written);
    }

    expect((await cluster.readAll('orders')).records).toHaveLength(written);
    expect(cluster.names.map((name) => isVoterAndInSync(cluster, name))).toEqual([true, true, true]);
  },
);

scenario(
  'no record is lost when the disks of two of five brokers are replaced within 100 ms, and both brokers become voters again',
  { brokers: 5, properties: brokerProperties },
  async (cluster) => {
    await cluster.createTopic('orders', { replicationFactor: 5, configs: { 'min.insync.replicas': '2' } });
    const [first, second] = cluster.names as [string, string];

    replaceDisk(cluster, first);
    await cluster.runForMs(100);
    replaceDisk(cluster, second);
    const written = await writeUntilInSync(cluster, [first, second], 0);

    expect((await cluster.readAll('orders')).records).toHaveLength(written);
  },
);

scenario(
  'after two of three disks are lost at once, the cluster recovers all records from the third disk',
  { brokers: 3, properties: brokerProperties },
  async (cluster) => {
    await cluster.createTopic('orders', { partitions: 3, configs: { 'min.insync.replicas': '2' } });
    for (let i = 0; i < 3; i++) await cluster.produce('orders', `idempotent-1:${i}:`, i);
    const [survivor, ...lost] = cluster.names as [string, string, string];
    for (const name of cluster.names) cluster.cutPower(name);
    for (const name of lost) cluster.cluster.replaceDisk(name);

    const platform = simulatedPlatform(cluster.world, survivor);
    await cluster.waitFor(recoverCluster({ platform, directory: '/data', execute: true }));
    cluster.start(survivor);
    await cluster.waitUntilReady();
    for (const name of lost) cluster.start(name);
    await cluster.waitUntil(() => cluster.names.every((name) => isVoterAndInSync(cluster, name)));

    for (const partition of [0, 1, 2]) expect((await cluster.readAll('orders', partition)).records).toHaveLength(1);
  },
);
