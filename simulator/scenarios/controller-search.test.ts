/** The time that a broker needs to reach a new controller. The limits are those of docs/internals/raft.md, "Timeouts and the session". */
import { expect } from 'vitest';
import { brokerHeartbeat } from '#protocol/apis/broker-heartbeat.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

/** Ways in which a broker stops responding without refusing connections. */
const hangs = {
  'has a hung disk': async (cluster: ScenarioCluster, name: string) => {
    cluster.limitedDisks.get(name)!.isPaused = () => true;
    // A hung disk goes unnoticed until the broker writes.
    const partition = cluster.names.findIndex((_, index) => cluster.leaderOf('orders', index) === name);
    await cluster.produceOnce(name, 'orders', `acks-all-1:${partition}:paid`, { partition, timeoutMs: 1 });
  },
  'is frozen': (cluster: ScenarioCluster, name: string) => cluster.world.node(name).pause(),
  'has vanished': (cluster: ScenarioCluster, name: string) => cluster.world.network.isolate(name),
};

function optionsFor(brokers: number, voters: number) {
  return { brokers, seeds: 3, hasLimitedDisks: true, properties: { 'controller.quorum.target.voters': String(voters) } };
}

function votersOf(cluster: ScenarioCluster): string[] {
  return cluster.cluster.broker(cluster.cluster.controller!)!.raft.committedVoters.map(({ id }) => `broker-${id}`);
}

/** Waits for a time that depends on the seed, so that the next event hits any phase of the timers. */
function runForRandomMs(cluster: ScenarioCluster, minMs: number, spreadMs: number): Promise<void> {
  return cluster.runForMs(minMs + cluster.world.node('client').platform.random.below(spreadMs));
}

async function settle(cluster: ScenarioCluster, voters: number): Promise<void> {
  await cluster.createTopic('orders', { partitions: cluster.names.length, replicationFactor: 3 });
  await cluster.waitUntil(() => cluster.cluster.controller !== undefined && votersOf(cluster).length === voters);
  await runForRandomMs(cluster, 2000, 500);
}

/** Records the heartbeats on connections that open from now on, as `sender to receiver`. */
function recordHeartbeats(cluster: ScenarioCluster): Set<string> {
  const heartbeats = new Set<string>();
  cluster.world.network.intercept = (from, to, bytes) => {
    if (bytes.length > 6 && bytes.readInt16BE(4) === brokerHeartbeat.key) heartbeats.add(`${from.host} to ${to.host}`);
  };
  return heartbeats;
}

/** Waits until one of these brokers is elected. Returns those that send it no heartbeat in time. */
async function findLateBrokers(cluster: ScenarioCluster, names: readonly string[], heartbeats: Set<string>, withinMs: number) {
  await cluster.waitUntil(() => names.includes(cluster.cluster.controller ?? ''));
  const { controller } = cluster.cluster;
  await cluster.runForMs(withinMs);
  return names.filter((name) => name !== controller && !heartbeats.has(`${name} to ${controller}`));
}

for (const [how, hang] of Object.entries(hangs)) {
  for (const { brokers, voters, hung } of [
    { brokers: 4, voters: 3, hung: 1 },
    { brokers: 5, voters: 3, hung: 1 },
    { brokers: 7, voters: 5, hung: 1 },
    { brokers: 7, voters: 5, hung: 2 },
  ]) {
    const who = hung === 1 ? `the controller ${how}` : `the controller ${how}, like a second voter`;
    scenario(`no healthy broker of ${brokers} with ${voters} voters is fenced if ${who}`, optionsFor(brokers, voters), async (cluster) => {
      await settle(cluster, voters);
      const old = cluster.cluster.controller!;
      const victims = [old, ...votersOf(cluster).filter((name) => name !== old)].slice(0, hung);
      const healthy = cluster.names.filter((name) => !victims.includes(name));
      const heartbeats = recordHeartbeats(cluster);
      const isFenced = (name: string) => cluster.cluster.latestImage!.brokers.get(cluster.cluster.nodeIdOf(name))!.fenced;

      for (const name of victims) await hang(cluster, name);
      const late = await findLateBrokers(cluster, healthy, heartbeats, 1400);
      await cluster.cluster.run({ forMs: 4000, until: () => healthy.some(isFenced) });

      expect(healthy.filter(isFenced), 'fenced').toEqual([]);
      expect(late, 'late').toEqual([]);
      expect(victims.filter(isFenced)).toEqual(victims);
      for (const disk of cluster.limitedDisks.values()) disk.isPaused = () => false;
    });
  }
}

scenario('every broker reaches the controller within its session after the whole network was down', optionsFor(5, 3), async (cluster) => {
  await settle(cluster, 3);
  const heartbeats = recordHeartbeats(cluster);
  for (const name of cluster.names) cluster.isolateFromBrokers(name);
  await runForRandomMs(cluster, 30_000, 6000);
  heartbeats.clear();

  cluster.world.network.healAll();

  expect(await findLateBrokers(cluster, cluster.names, heartbeats, 2400)).toEqual([]);
});

scenario('no broker is fenced because the controller itself was cut off', { ...optionsFor(3, 3), seeds: 6 }, async (cluster) => {
  await settle(cluster, 3);
  const { leaderEpoch } = cluster.partitionImage('orders');
  for (const name of cluster.names) cluster.isolateFromBrokers(name);
  await runForRandomMs(cluster, 4000, 2000);

  cluster.world.network.healAll();
  await cluster.runForMs(10_000);

  expect(cluster.timeline.lines.join()).not.toContain('fencing brokers');
  expect(cluster.partitionImage('orders').leaderEpoch).toBe(leaderEpoch);
});
