import { expect } from 'vitest';
import { sleep } from '#platform';
import { fetchRecords } from '../clients/fetching.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { brokerPort } from '../simulated-cluster.ts';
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
  const { health } = cluster.cluster.broker(cluster.followersOf('orders')[0]!)!;
  await write(cluster);
  // The first writes of a journal take several fsyncs each, so a very slow disk would count as hung.
  await write(cluster);
  await cluster.runForMs(2000);
  cluster.world.node(name).disk.stallNext('sync', syncMs, { times: Number.POSITIVE_INFINITY });
  await writeUntil(cluster, 30_000, () => health.trouble?.includes('has a slow disk') === true);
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

const limited = { ...options, hasLimitedDisks: true };
const markedBrokers = (cluster: ScenarioCluster) =>
  cluster.cluster.latestImage!.brokers.all().flatMap(({ id, hasSlowDisk }) => (hasSlowDisk ? [cluster.cluster.hostNameOf(id)] : []));

/** Repeats `act` for a time, with pauses of 250 ms. */
async function repeatFor(cluster: ScenarioCluster, ms: number, act: () => Promise<unknown>): Promise<void> {
  for (const end = cluster.world.nowMs + ms; cluster.world.nowMs < end; await cluster.runForMs(250)) await act();
}

/** Starts a consumer that reads the first record of `orders` again and again. Returns a function that stops it. */
function startReplay(cluster: ScenarioCluster, name: string): () => void {
  const client = new SimulatedClient(cluster.world, name, []);
  const at = { topicId: cluster.cluster.latestImage!.topics.byName('orders')!.id, partition: 0, fetchOffset: 0n, maxBytes: 100 };
  void (async () => {
    for (; !client.isStopped; await sleep(client.clock, 20))
      await fetchRecords(client, cluster.history, { host: cluster.leaderOf('orders'), port: brokerPort }, at);
  })();
  return () => client.stop();
}

scenario(
  'L8: a hot partition and replaying consumers move no leader',
  { ...limited, properties: { 'memory.max.bytes': String(192 * 2 ** 20) } },
  async (cluster) => {
    await cluster.createTopic('orders', { replicationFactor: 2, configs: { 'max.message.bytes': '4000000' } });
    await cluster.createTopic('quiet', { replicationFactor: 1 });
    const { replicas, partitionEpoch } = cluster.partitionImage('orders');
    await cluster.reassign('quiet', [[1, 2, 3].find((id) => !replicas.includes(id))!]);
    const disk = cluster.limitedDisks.get(cluster.leaderOf('orders'))!;
    for (const each of cluster.limitedDisks.values()) Object.assign(each, { readMs: 80, bytesPerMs: 25_000 });
    const writeAndCheck = async (bytes: number) => {
      await cluster.produce('orders', `idempotent-1:${written++}:${'x'.repeat(bytes)}`);
      await cluster.produce('quiet', `idempotent-1:${written++}:paid`);
      expect(markedBrokers(cluster)).toEqual([]);
    };
    await writeAndCheck(1);
    await cluster.runForMs(7000);
    const replays = Array.from({ length: 16 }, (_, index) => startReplay(cluster, `replay-${index}`));

    // The load lasts twice as long as the controller waits before it marks a slow disk.
    await repeatFor(cluster, 24_000, () => writeAndCheck(3_000_000).then(() => cluster.runForMs(1000)));
    await repeatFor(cluster, 18_000, () => writeAndCheck(1));

    for (const stop of replays) stop();
    expect(cluster.partitionImage('orders').partitionEpoch).toBe(partitionEpoch);
    expect(disk.reads).toBeGreaterThan(400);
    expect(disk.longestSyncMs).toBeGreaterThan(100);
  },
);

scenario(
  'L8: if the load slows down the disk of any leader, leadership moves once, moves back, and then stays',
  limited,
  async (cluster) => {
    await cluster.createTopic('orders');
    const leaders = [cluster.leaderOf('orders')];
    for (const [name, disk] of cluster.limitedDisks) disk.extraSyncMs = () => (cluster.leaderOf('orders') === name ? 200 : 0);

    await repeatFor(cluster, 120_000, async () => {
      await write(cluster);
      if (cluster.leaderOf('orders') !== leaders.at(-1)) leaders.push(cluster.leaderOf('orders'));
    });

    expect(leaders).toEqual([leaders[0], expect.any(String), leaders[0]]);
    expect(markedBrokers(cluster)).toEqual([]);
  },
);

scenario(
  'L8: only one of two slow disks is marked, and the other one after the first has died',
  { ...limited, brokers: 5 },
  async (cluster) => {
    await cluster.createTopic('orders');
    const slow = cluster.followersOf('orders').slice(0, 2);
    for (const name of slow) cluster.limitedDisks.get(name)!.extraSyncMs = () => 200;

    await repeatFor(cluster, 30_000, () => write(cluster));
    expect(markedBrokers(cluster)).toHaveLength(1);

    const first = markedBrokers(cluster)[0]!;
    cluster.crash(first);
    await writeUntil(cluster, 30_000, () => markedBrokers(cluster).join() === slow.find((name) => name !== first));
  },
);
