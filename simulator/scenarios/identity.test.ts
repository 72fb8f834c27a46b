import { expect, onTestFinished, test } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { SimulatedWorld } from '#simulated';
import { Hosts } from '../careless/hosts.ts';
import { sendRecord } from '../careless/writer.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { copyFiles } from '../data-files.ts';
import { preloadHttpServer } from '../preload-http-server.ts';
import { brokerPort, SimulatedCluster } from '../simulated-cluster.ts';
import { Timeline } from '../timeline.ts';

const members = ['broker-1', 'broker-2', 'broker-3'];
const loneBroker = 'broker-5';
const allHosts = [...members, 'broker-4', loneBroker];

/** Starts a cluster of several brokers, and a cluster of one. */
async function startTwoClusters(initialBrokers = members) {
  await preloadHttpServer();
  const world = new SimulatedWorld({ seed: 1 });
  const timeline = new Timeline(() => world.nowMs);
  const cluster = new SimulatedCluster({ world, timeline, brokers: allHosts.map(() => ({ rack: null, startMs: 0 })) });
  onTestFinished(() => cluster.closeHttpListeners());
  const hosts = new Hosts(cluster, timeline);
  cluster.peers = initialBrokers;
  cluster.setPeers(loneBroker, []);
  const names = [...initialBrokers, loneBroker];
  for (const name of names) cluster.start(name);
  await cluster.run({ forMs: 5000, until: () => names.every((name) => hosts.isReady(name)) });
  /** Returns the time until the condition holds. */
  const until = async (holds: () => boolean) => {
    const startMs = world.nowMs;
    await cluster.run({ forMs: 20_000, until: holds });
    expect(holds(), timeline.lines.join('\n')).toBe(true);
    hosts.runDueWork();
    return world.nowMs - startMs;
  };
  const createTopicOn = async (host: string) => {
    const address = { host, port: brokerPort };
    void new SimulatedClient(world, 'client', [address]).send(address, metadata, {
      topics: [{ name: 'orders' }],
      allowAutoTopicCreation: true,
    });
    await cluster.run({ forMs: 1000 });
  };
  return { cluster, hosts, until, createTopicOn };
}

test('a broker whose --peers all belong to another cluster stops, even if they respond only later (C2)', async () => {
  const { cluster, hosts } = await startTwoClusters();
  cluster.kill(loneBroker);
  cluster.setPeers(loneBroker, members);
  hosts.setLink(loneBroker, 'isolated');

  cluster.start(loneBroker);
  await cluster.run({ forMs: 4000 });
  expect(cluster.broker(loneBroker)!.status.readiness().why).toContain('waits for broker-1:9092, broker-2:9092, broker-3:9092');
  hosts.setLink(loneBroker, undefined);
  await cluster.run({ forMs: 10_000, until: () => hosts.refusals.size > 0 });

  expect(hosts.refusals.get(loneBroker)).toMatch(/belongs to cluster .*, but broker-1:9092 belongs to cluster/);
  expect(members.every((name) => hosts.isReady(name))).toBe(true);
});

test('a broker keeps running if the stale names of the other voters lead to another cluster (L7)', async () => {
  const { cluster, hosts } = await startTwoClusters();
  const { dns } = cluster.world.network;
  for (const name of members) cluster.kill(name);
  for (const name of members.slice(1)) dns.override(name, [dns.addressOf(loneBroker)!], ['broker-1']);

  cluster.start('broker-1');
  await cluster.run({ forMs: 4000 });

  expect(hosts.refusals).toEqual(new Map());
});

test('two initial brokers have one voter, which restarts without the other broker after 10 s (C7)', async () => {
  const { cluster, hosts, until } = await startTwoClusters(members.slice(0, 2));
  expect(await until(() => cluster.broker('broker-1')!.raft.committedVoters.length === 1)).toBeLessThan(3000);
  for (const name of ['broker-2', 'broker-1']) cluster.kill(name);

  cluster.start('broker-1');

  expect(await until(() => hosts.isReady('broker-1'))).toBeGreaterThan(10_000);
  cluster.start('broker-2');
  await until(() => hosts.isReady('broker-2'));
  expect(hosts.refusals.size).toBe(0);
});

test('a copy from the time of two brokers leads alone, and stops with its writes when it learns of later voters (C2)', async () => {
  const { cluster, hosts, until, createTopicOn } = await startTwoClusters(members.slice(0, 2));
  await until(() => cluster.broker('broker-1')!.raft.committedVoters.length === 1);
  await createTopicOn('broker-1');
  const replica = () => cluster.broker('broker-1')?.partitions.replica('orders', 0);
  cluster.kill('broker-2');
  await until(() => replica()?.leader?.isr.length === 1);
  const copy = copyFiles(cluster.world.node('broker-1').disk);
  for (const name of members.slice(1)) cluster.start(name);
  await until(() => cluster.broker('broker-3')?.raft.committedVoters.length === 3);
  cluster.kill('broker-1');
  cluster.restoreDisk('broker-1', copy);
  hosts.setLink('broker-1', 'isolated', 1e6);
  cluster.start('broker-1');
  await until(() => replica()?.leader?.isr.length === 1);
  replica()!.appendAsCoordinator(buildRecordBatch({ records: [{ value: Buffer.from('alone') }], timestamp: 0 }));

  hosts.setLink('broker-1', undefined);

  await until(() => hosts.refusals.size > 0);
  await cluster.run({ forMs: 3000 });
  expect([...hosts.refusals]).toEqual([['broker-1', expect.stringMatching(/is stale.*nothing was deleted/)]]);
});

test('a majority waits for the third voter at a cold start, but not after a failover (C7)', async () => {
  const { cluster, until } = await startTwoClusters();
  for (const name of [...members, loneBroker]) cluster.kill(name);
  for (const name of members.slice(0, 2)) cluster.start(name);
  expect(await until(() => cluster.controller !== undefined)).toBeGreaterThan(10_000);
  await cluster.run({ forMs: 1000 });
  const controller = cluster.controller!;

  cluster.kill(controller);
  cluster.start(controller);

  expect(await until(() => cluster.controller !== undefined)).toBeLessThan(3000);
});

test.each([2, 3, 4])('of %i disk copies of different ages, the newest wins although its broker starts last (C7)', async (count) => {
  const names = allHosts.slice(0, count);
  const { cluster, hosts, until, createTopicOn } = await startTwoClusters(names);
  await until(() => cluster.broker('broker-1')!.raft.committedVoters.length % 2 === 1);
  const older = names.slice(0, -1).map((name) => ({ name, files: copyFiles(cluster.world.node(name).disk) }));
  await createTopicOn('broker-1');
  for (const name of names) cluster.kill(name);
  for (const { name, files } of older) cluster.restoreDisk(name, files);

  for (const { name } of older) cluster.start(name);
  await cluster.run({ forMs: 2500 });
  cluster.start(names.at(-1)!);

  await until(() => names.every((name) => hosts.isReady(name)));
  expect(cluster.broker('broker-1')!.cluster.metadata.topics.byName('orders')).toBeDefined();
});

test('a single broker at the address of a member keeps its empty topic, and starts again when that cluster is gone (C7)', async () => {
  const { cluster, hosts, until, createTopicOn } = await startTwoClusters();
  cluster.kill('broker-1');
  cluster.replaceDisk('broker-1');
  cluster.setPeers('broker-1', []);
  hosts.setLink('broker-1', 'isolated', 1e6);
  cluster.start('broker-1');
  await until(() => hosts.isReady('broker-1'));
  await createTopicOn('broker-1');
  hosts.setLink('broker-1', undefined);
  await until(() => hosts.refusals.has('broker-1'));
  cluster.start('broker-1');
  await until(() => hosts.refusals.has('broker-1') || hosts.isReady('broker-1'));
  expect(hosts.refusals.get('broker-1')).toContain('use another --port, or stop that cluster');

  for (const name of members.slice(1)) cluster.kill(name);
  cluster.start('broker-1');

  await until(() => hosts.isReady('broker-1'));
  expect(cluster.broker('broker-1')!.cluster.metadata.topics.byName('orders')).toBeDefined();
});

test('clean restarts of a leader under load quarantine no records (C3)', async () => {
  const { cluster, hosts, until, createTopicOn } = await startTwoClusters();
  await createTopicOn('broker-1');
  const client = new SimulatedClient(cluster.world, 'writer', []);
  const topic = () => cluster.latestImage!.topics.byName('orders')!;

  for (let round = 0; round < 4; round++) {
    const host = cluster.hostNameOf(topic().partitions[0]!.leader)!;
    const target = { leader: { host, port: brokerPort }, topicId: topic().id, partition: 0 };
    const load = client.clock.every(0.25, () => void sendRecord(client, target, 'paid'));
    await cluster.run({ forMs: 30 + round });
    void cluster.stop(host);
    await until(() => !cluster.isUp(host));
    load.cancel();
    cluster.start(host);
    await until(() => hosts.isReady(host));
  }

  expect(cluster.running.flatMap(({ broker }) => broker.telemetry.services.logDirectory.quarantine.items)).toEqual([]);
});

test('a new broker joins the running cluster, although a broker of the replaced one responds first (C7)', async () => {
  const { cluster, hosts, until } = await startTwoClusters();
  const [leftOver, newcomer] = ['broker-4', loneBroker];
  cluster.kill(newcomer);
  cluster.replaceDisk(newcomer);
  cluster.setPeers(newcomer, [...members, leftOver]);
  cluster.start(leftOver);
  await until(() => hosts.isReady(leftOver));
  for (const name of members) cluster.kill(name);
  for (const name of members) cluster.replaceDisk(name);
  for (const name of members) cluster.start(name);
  await until(() => members.every((name) => hosts.isReady(name)));
  for (const name of members) cluster.world.network.cut(newcomer, name, 'one-way');
  cluster.start(newcomer);
  await until(() => hosts.clusterIdOn(newcomer) === hosts.clusterIdOn(leftOver));

  for (const name of members) cluster.world.network.healOneWay(newcomer, name);
  await until(() => hosts.hasDueWork);
  await until(() => hosts.isReady(newcomer));

  expect(hosts.clusterIdOn(newcomer)).toBe(hosts.clusterIdOn('broker-1'));
  expect(hosts.clusterIdOn(leftOver)).not.toBe(hosts.clusterIdOn('broker-1'));
});

test('a broker fails its probe if it connected to brokers with new disks just before they formed another cluster (C2)', async () => {
  const { cluster, hosts, until } = await startTwoClusters();
  const leftOver = 'broker-4';
  cluster.start(leftOver);
  await until(() => hosts.isReady(leftOver));
  const controller = { host: cluster.controller!, port: brokerPort };
  const topics = [{ name: 'orders', numPartitions: 4, replicationFactor: 4, assignments: [], configs: [] }];
  void new SimulatedClient(cluster.world, 'admin', [controller]).send(controller, createTopics, { topics, timeoutMs: 1000 });
  await cluster.run({ forMs: 1000 });
  for (const name of members) cluster.kill(name);
  for (const name of members) cluster.replaceDisk(name);
  cluster.start('broker-1');
  await cluster.run({ forMs: 2000 });

  for (const name of members.slice(1)) cluster.start(name);
  await cluster.run({ forMs: 6000 });

  expect(members.every((name) => hosts.isReady(name))).toBe(true);
  expect(cluster.broker(leftOver)!.status.findProbeFailure()?.why).toContain('another cluster runs in place of its voters');
});
