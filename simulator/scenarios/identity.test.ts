import { expect, onTestFinished, test } from 'vitest';
import { SimulatedWorld } from '#platform';
import { Hosts } from '../careless/hosts.ts';
import { preloadHttpServer } from '../preload-http-server.ts';
import { SimulatedCluster } from '../simulated-cluster.ts';
import { Timeline } from '../timeline.ts';

const members = ['broker-1', 'broker-2', 'broker-3'];
const stranger = 'broker-4';

/** Starts a cluster of three brokers, and a cluster of one. */
async function startTwoClusters() {
  await preloadHttpServer();
  const world = new SimulatedWorld({ seed: 1 });
  const timeline = new Timeline(() => world.nowMs);
  const cluster = new SimulatedCluster({ world, timeline, brokers: [...members, stranger].map(() => ({ rack: null, startMs: 0 })) });
  onTestFinished(() => cluster.closeHttpListeners());
  const hosts = new Hosts(cluster, timeline);
  cluster.peers = members;
  cluster.setPeers(stranger, []);
  for (const name of cluster.names) cluster.start(name);
  await cluster.run({ forMs: 5000, until: () => cluster.names.every((name) => hosts.isReady(name)) });
  return { cluster, hosts };
}

test('a broker whose --peers all belong to another cluster stops, even if they respond only later (C2)', async () => {
  const { cluster, hosts } = await startTwoClusters();
  cluster.kill(stranger);
  cluster.setPeers(stranger, members);
  hosts.setLink(stranger, 'isolated');

  cluster.start(stranger);
  await cluster.run({ forMs: 4000 });
  expect(cluster.broker(stranger)!.status.readiness().why).toContain('waits for broker-1:9092, broker-2:9092, broker-3:9092');
  hosts.setLink(stranger, undefined);
  await cluster.run({ forMs: 10_000, until: () => hosts.refusals.size > 0 });

  expect(hosts.refusals.get(stranger)).toMatch(/belongs to cluster .*, but broker-1:9092 belongs to cluster/);
  expect(members.every((name) => hosts.isReady(name))).toBe(true);
});

test('a broker keeps running if the stale names of the other voters lead to another cluster (L7)', async () => {
  const { cluster, hosts } = await startTwoClusters();
  const { dns } = cluster.world.network;
  for (const name of members) cluster.kill(name);
  for (const name of members.slice(1)) dns.override(name, [dns.addressOf(stranger)!], ['broker-1']);

  cluster.start('broker-1');
  await cluster.run({ forMs: 4000 });

  expect(hosts.refusals).toEqual(new Map());
});
