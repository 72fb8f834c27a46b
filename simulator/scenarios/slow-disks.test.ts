import { expect } from 'vitest';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const options = { brokers: 3, seeds: 1 };
let written = 0;

/** Writes a record to the topic `orders`. Returns how many milliseconds that took. */
async function write(cluster: ScenarioCluster): Promise<number> {
  const from = cluster.world.nowMs;
  await cluster.produce('orders', `idempotent-1:${written++}:paid`);
  return cluster.world.nowMs - from;
}

/** Writes so often that a slow follower never reaches the high watermark by itself. */
async function writeUntil(cluster: ScenarioCluster, withinMs: number, holds: () => boolean): Promise<void> {
  for (const deadline = cluster.world.nowMs + withinMs; !holds(); await cluster.runForMs(250)) {
    expect(cluster.world.nowMs, `${holds}`).toBeLessThan(deadline);
    await write(cluster);
  }
}

const isrSize = (cluster: ScenarioCluster) => cluster.partitionImage('orders').isr.length;

/** Creates the topic `orders`, and delays the fsyncs of its leader until that broker is reported. Returns the broker's host. */
async function slowDownLeader(cluster: ScenarioCluster, syncMs: number, configs = {}): Promise<string> {
  await cluster.createTopic('orders', { configs });
  const name = cluster.leaderOf('orders');
  const { status } = cluster.cluster.broker(cluster.followersOf('orders')[0]!)!;
  await write(cluster);
  // The first writes of a journal take several fsyncs each, so a very slow disk would count as hung.
  await write(cluster);
  await cluster.runForMs(2000);
  cluster.world.node(name).disk.stallNext('sync', syncMs, { times: Number.POSITIVE_INFINITY });
  await writeUntil(cluster, 30_000, () => status.health().trouble?.includes('has a slow disk') === true);
  return name;
}

for (const syncMs of [150, 2000]) {
  scenario(
    `L6: a leader with fsyncs of ${syncMs} ms stops delaying writes, and returns when it is idle and fast`,
    options,
    async (cluster) => {
      const name = await slowDownLeader(cluster, syncMs);
      await write(cluster);
      const { partitionEpoch } = cluster.partitionImage('orders');

      await cluster.runForMs(12_000);
      expect(await write(cluster)).toBeLessThan(100);
      expect(cluster.partitionImage('orders').partitionEpoch).toBe(partitionEpoch);

      cluster.endAllFaults();
      await cluster.waitUntil(() => isrSize(cluster) === 3 && cluster.leaderOf('orders') === name);
    },
  );
}

for (const minimum of ['1', '2']) {
  scenario(
    `a slow replica is in the ISR only while another broker is down, with min.insync.replicas=${minimum}`,
    options,
    async (cluster) => {
      const name = await slowDownLeader(cluster, 400, { 'min.insync.replicas': minimum });
      const isInSync = () => cluster.partitionImage('orders').isr.some((id) => cluster.cluster.hostNameOf(id) === name);
      const other = cluster.followersOf('orders').find((each) => each !== name)!;
      expect(isInSync()).toBe(false);

      cluster.crash(other);
      await writeUntil(cluster, 10_000, isInSync);

      cluster.start(other);
      await writeUntil(cluster, 10_000, () => !isInSync());
    },
  );
}

scenario('a reassignment to a broker with a slow disk completes under load', options, async (cluster) => {
  await slowDownLeader(cluster, 400);
  const { replicas, isr } = cluster.partitionImage('orders');
  await cluster.reassign('orders', isr);

  await cluster.startReassignment('orders', replicas);

  await writeUntil(cluster, 10_000, () => cluster.partitionImage('orders').replicas.length === 3);
  await writeUntil(cluster, 10_000, () => cluster.partitionImage('orders').addingReplicas.length === 0 && isrSize(cluster) === 2);
});

scenario('a broker that starts with a slow disk under load catches up without joining the ISR', options, async (cluster) => {
  await cluster.createTopic('orders');
  const name = cluster.followersOf('orders')[0]!;
  cluster.crash(name);
  await write(cluster);
  cluster.world.node(name).disk.stallNext('sync', 400, { times: Number.POSITIVE_INFINITY });

  cluster.start(name);

  await writeUntil(cluster, 20_000, () => cluster.cluster.broker(name) !== undefined);
  await writeUntil(cluster, 30_000, () => cluster.cluster.broker(name)!.status.catchUp.explain() === undefined);
  expect(isrSize(cluster)).toBe(2);
});

for (const position of [0, 1]) {
  scenario(`the voters replace a crashed controller although successor ${position + 1} has fsyncs of 2 s`, options, async (cluster) => {
    const raftOf = (name: string) => cluster.cluster.broker(name)!.raft;
    const controller = cluster.names.find((name) => raftOf(name).state === 'leader')!;
    const others = cluster.names.filter((name) => name !== controller);
    await cluster.createTopic('orders');
    await write(cluster);
    await write(cluster);
    await cluster.runForMs(2000);
    const { logEndOffset } = raftOf(controller);
    cluster.world.node(others[position]!).disk.stallNext('sync', 2000, { times: Number.POSITIVE_INFINITY });

    cluster.crash(controller);

    await cluster.waitUntil(() => others.every((name) => raftOf(name).highWatermark > logEndOffset), undefined, 60_000);
    const { leaderEpoch } = raftOf(others[0]!).leader;
    await write(cluster);
    expect(raftOf(others[0]!).leader.leaderEpoch).toBe(leaderEpoch);
  });
}
