import { expect, onTestFinished, vi } from 'vitest';
import { buildRecordBatch, type ErrorName, KafkaError } from '#protocol';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { SimulatedDisk } from '#simulated';
import { ControllerChannel } from '../../src/engine/broker/requests/controller-channel.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { brokerPort } from '../simulated-cluster.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const manual = { brokers: 3, seeds: 1, properties: { 'auto.leader.rebalance.enable': 'false' } };
const idOf = (cluster: ScenarioCluster, name: string) => cluster.cluster.broker(name)!.raft.nodeId;

/** Sends records with acks=1 to the leader of `orders` at a fixed interval, without waiting for responses. */
class Writer {
  readonly acknowledged: string[] = [];
  /** The refused records, with their errors. */
  readonly refused = new Map<string, string>();
  /** The longest time without an acknowledgement. */
  longestPauseMs = 0;
  readonly #cluster: ScenarioCluster;
  readonly #client: SimulatedClient;
  readonly #timer: { cancel(): void };
  #lastAt: number;
  #count = 0;

  constructor(cluster: ScenarioCluster, { intervalMs = 10 } = {}) {
    this.#cluster = cluster;
    this.#client = new SimulatedClient(cluster.world, 'writer', []);
    this.#lastAt = cluster.world.nowMs;
    this.#timer = this.#client.clock.every(intervalMs, () => void this.#write());
  }

  stop(): void {
    this.#timer.cancel();
  }

  /** Like {@link expectNoLoss}, and expects that no waiting write has failed: a retry of a refused record would be no duplicate. */
  async expectNoFailedWrite(): Promise<void> {
    const stored = await this.expectNoLoss();
    expect(
      [...this.refused.keys()].filter((value) => stored.has(value)),
      'P17: refused, but stored',
    ).toEqual([]);
    expect(this.#cluster.cluster.running.flatMap(({ broker }) => broker.telemetry.services.logDirectory.quarantine.items)).toEqual([]);
  }

  /** Stops, and expects that the log has each acknowledged record, and that no broker warns of a loss. */
  async expectNoLoss(): Promise<Set<string>> {
    await this.#cluster.runForMs(200);
    this.stop();
    this.longestPauseMs = Math.max(this.longestPauseMs, this.#cluster.world.nowMs - this.#lastAt);
    this.#cluster.endAllFaults();
    await this.#cluster.waitUntilReady();
    const leader = () => this.#cluster.replicaOn(this.#cluster.leaderOf('orders'), 'orders');
    await this.#cluster.waitUntil(() => leader().leader !== undefined && !leader().isWaitingForFollowers);
    await this.#cluster.runForMs(1000);
    const stored = new Set((await this.#cluster.readAll('orders')).records.map(({ value }) => value));
    const lost = this.acknowledged.filter((value) => !stored.has(value));
    expect(lost, 'P15: lost records').toEqual([]);
    expect(findLosses(this.#cluster)).toEqual([]);
    expect(this.acknowledged.length).toBeGreaterThan(10);
    return stored;
  }

  async #write(): Promise<void> {
    const { cluster, history, world } = this.#cluster;
    const topicId = cluster.latestImage!.topics.byName('orders')!.id;
    const value = `writer:${this.#count++}:`;
    history.recordSend(topicId, 0, value);
    const records = buildRecordBatch({ records: [{ value: Buffer.from(value) }], timestamp: this.#client.clock.now() });
    const request = { transactionalId: null, acks: 1, timeoutMs: 60_000, topicData: [{ topicId, partitionData: [{ index: 0, records }] }] };
    const response = await this.#client.send({ host: this.#cluster.leaderOf('orders'), port: brokerPort }, produce, request, {
      timeoutMs: 62_000,
    });
    if (response === undefined) return;
    const { errorCode } = response.responses[0]!.partitionResponses[0]!;
    if (errorCode !== 'NONE') return void this.refused.set(value, errorCode);
    this.acknowledged.push(value);
    this.longestPauseMs = Math.max(this.longestPauseMs, world.nowMs - this.#lastAt);
    this.#lastAt = world.nowMs;
  }
}

/** Creates the topic `orders`, whose preferred leader does not lead. @returns the leader, the preferred leader and the third replica */
async function setUp(cluster: ScenarioCluster): Promise<[string, string, string]> {
  await cluster.createTopic('orders');
  const [leader, ...followers] = [cluster.leaderOf('orders'), ...cluster.followersOf('orders')] as [string, string, string];
  const replicas = [...followers, leader].map((name) => idOf(cluster, name));
  await cluster.startReassignment('orders', replicas);
  await cluster.runForMs(100);
  return [leader, ...followers];
}

/** Lets a follower lag, but not the metadata: its fsyncs of `orders` take longer. @returns a function that ends this for later fsyncs */
function delay(cluster: ScenarioCluster, name: string, ms: number): () => void {
  const { replicaManager } = cluster.cluster.broker(name)!;
  const { log } = replicaManager.partitions.replica('orders', 0)!;
  const { clock } = cluster.world.node(name).platform;
  const flushFor = log.flushFor.bind(log);
  log.flushFor = (waiter) => void clock.after(ms, () => flushFor(waiter));
  return () => void (log.flushFor = flushFor);
}

/** Appends to `orders` with acks=0, so that a slow follower does not slow the writes down, and keeps lagging. */
function flood(cluster: ScenarioCluster): { longestPauseMs: number; stop(): void } {
  const { clock } = new SimulatedClient(cluster.world, 'flood', []);
  let [count, end, grownAt] = [0, 0n, cluster.world.nowMs];
  const timer = clock.every(20, () => {
    const leader = cluster.leaderOf('orders');
    const { logEndOffset } = cluster.replicaOn(leader, 'orders').log;
    if (logEndOffset > end) [end, grownAt] = [logEndOffset, cluster.world.nowMs];
    flooding.longestPauseMs = Math.max(flooding.longestPauseMs, cluster.world.nowMs - grownAt);
    void cluster.produceOnce(leader, 'orders', `flood:${count++}:`, { acks: 0 });
  });
  const flooding = { longestPauseMs: 0, stop: () => timer.cancel() };
  return flooding;
}

async function elect(cluster: ScenarioCluster): Promise<ErrorName | undefined> {
  const client = new SimulatedClient(cluster.world, `admin-${cluster.world.nowMs}`, cluster.cluster.addresses.slice());
  const request = { electionType: 0, topicPartitions: [{ topic: 'orders', partitions: [0] }], timeoutMs: 20_000 };
  const to = { host: cluster.cluster.controller!, port: brokerPort };
  const response = await cluster.waitFor(client.send(to, electLeaders, request, { timeoutMs: 25_000 }));
  return response?.replicaElectionResults[0]?.partitionResult[0]?.errorCode as ErrorName | undefined;
}

const moves: Record<string, (cluster: ScenarioCluster, leader: string) => Promise<unknown>> = {
  'an election': async (cluster) => expect(await elect(cluster)).toBe('NONE'),
  'the return of the preferred leader': (cluster) =>
    cluster.alterConfigs([{ type: 'broker', name: '', configs: { 'auto.leader.rebalance.enable': 'true' } }]),
  'a reassignment': (cluster) => cluster.reassign('orders', cluster.partitionImage('orders').replicas.slice(0, 2)),
  'a stop': (cluster, leader) => cluster.waitFor(cluster.cluster.stop(leader)),
};

for (const [name, move] of Object.entries(moves)) {
  scenario(`P17: ${name} fails no waiting write`, manual, async (cluster) => {
    const [leader, successor, third] = await setUp(cluster);
    for (const follower of [successor, third]) delay(cluster, follower, 60);
    const writer = new Writer(cluster, { intervalMs: 40 });
    await cluster.runForMs(500);

    await move(cluster, leader);
    await cluster.waitUntil(() => cluster.leaderOf('orders') === successor);

    await writer.expectNoFailedWrite();
    expect(writer.longestPauseMs).toBeLessThan(400);
  });
}

const diskFaults: Record<string, (disk: SimulatedDisk) => void> = {
  slow: (disk) => disk.stallNext('sync', 150, { times: Number.POSITIVE_INFINITY }),
  full: (disk) => disk.setFreeBytes(200_000),
};

for (const [name, cause] of Object.entries(diskFaults)) {
  scenario(`P17: a leader with a ${name} disk fails no waiting write when it leaves`, manual, async (cluster) => {
    const [leader, ...followers] = await setUp(cluster);
    for (const follower of followers) delay(cluster, follower, 200);
    const writer = new Writer(cluster, { intervalMs: 50 });
    await cluster.runForMs(1000);

    cause(cluster.world.node(leader).disk);
    await cluster.waitUntil(() => !cluster.partitionImage('orders').isr.includes(idOf(cluster, leader)));

    cluster.world.node(leader).disk.setFreeBytes(undefined);
    await writer.expectNoFailedWrite();
  });
}

/** Lets no fsync of these hosts end for `ms`, and lets that time pass. */
async function pauseDisks(cluster: ScenarioCluster, names: readonly string[], ms: number): Promise<void> {
  const disks = names.map((name) => cluster.world.node(name).disk);
  const endsAtMs = cluster.world.nowMs + ms;
  while (cluster.world.nowMs < endsAtMs) {
    for (const disk of disks) disk.stallNext('sync', endsAtMs - cluster.world.nowMs, { times: Number.POSITIVE_INFINITY });
    await cluster.runForMs(100);
    for (const disk of disks) disk.clearFailures();
  }
}

const hang = (cluster: ScenarioCluster, name: string) =>
  cluster.world.node(name).disk.stallNext('sync', 45_000, { times: Number.POSITIVE_INFINITY });
const findLosses = (cluster: ScenarioCluster) =>
  cluster.cluster.running.flatMap(({ broker }) => broker.health.ofBroker().filter(({ kind }) => kind === 'possible-loss'));

for (const [disks, ms] of [
  ['all disks', 4000],
  ['all disks', 40_000],
  ['the disks of both followers', 15_000],
] as const)
  scenario(`P15: while ${disks} pause for ${ms / 1000} s, writes wait, and no record is lost`, { ...manual, seeds: 2 }, async (cluster) => {
    const [, ...followers] = await setUp(cluster);
    const writer = new Writer(cluster, { intervalMs: 100 });
    await cluster.runForMs(500);

    await pauseDisks(cluster, disks === 'all disks' ? cluster.names : followers, ms);
    expect([...writer.refused.values()]).toEqual([]);
    await cluster.runForMs(3000);

    await writer.expectNoLoss();
  });

scenario('a pause of all disks shrinks no ISR and refuses no write when it is over', { ...manual, seeds: 3 }, async (cluster) => {
  await cluster.createTopic('orders', { partitions: 3 });
  const writer = new Writer(cluster, { intervalMs: 20 });
  await cluster.runForMs(500);

  await pauseDisks(cluster, cluster.names, 4000);

  let smallestIsr = 3;
  for (let ms = 0; ms < 3000; ms++) {
    await cluster.runForMs(1);
    smallestIsr = Math.min(smallestIsr, cluster.partitionImage('orders').isr.length);
  }
  await writer.expectNoLoss();
  expect([smallestIsr, [...writer.refused.values()]]).toEqual([3, []]);
});

scenario('writes that wait while the ISR is too small succeed if the followers are back soon', { ...manual, seeds: 2 }, async (cluster) => {
  const [, ...followers] = await setUp(cluster);
  const writer = new Writer(cluster, { intervalMs: 100 });
  await cluster.runForMs(1500);

  const ends = followers.map((follower) => delay(cluster, follower, 12_000));
  await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 1);
  for (const end of ends) end();
  await cluster.runForMs(6000);

  await writer.expectNoFailedWrite();
});

scenario('while the disk of the only broker hangs, writes wait, and then succeed', { brokers: 1, seeds: 1 }, async (cluster) => {
  await cluster.createTopic('orders');
  const writer = new Writer(cluster, { intervalMs: 1000 });
  await cluster.runForMs(500);

  await pauseDisks(cluster, cluster.names, 15_000);

  await writer.expectNoLoss();
  expect([...writer.refused.values()]).toEqual([]);
});

scenario('P15: a leader with a hung disk is replaced within 4 s, although its followers lag', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  const writer = new Writer(cluster, { intervalMs: 50 });
  await cluster.runForMs(1000);
  const ends = followers.map((follower) => delay(cluster, follower, 9000));

  hang(cluster, leader);
  await cluster.waitUntil(() => cluster.leaderOf('orders') !== leader, undefined, 4000);

  for (const end of ends) end();
  await cluster.runForMs(45_000);
  cluster.world.node(leader).disk.clearFailures();
  await writer.expectNoLoss();
  expect([...writer.refused.values()]).not.toContain('KAFKA_STORAGE_ERROR');
});

scenario('a leader whose disk is completely full finds the next controller, and is not fenced as silent', manual, async (cluster) => {
  await cluster.createTopic('orders');
  const leader = cluster.cluster.controller!;
  const followers = cluster.names.filter((name) => name !== leader);
  await cluster.startReassignment(
    'orders',
    [leader, ...followers].map((name) => idOf(cluster, name)),
  );
  await elect(cluster);
  const writer = new Writer(cluster, { intervalMs: 50 });
  await cluster.runForMs(1000);

  cluster.world.node(leader).disk.setFreeBytes(0);
  await cluster.waitUntil(() => cluster.leaderOf('orders') !== leader);

  expect(cluster.timeline.lines.join()).not.toContain('session timeout');
  cluster.world.node(leader).disk.setFreeBytes(undefined);
  await writer.expectNoLoss();
});

scenario('P15: a stop gives up after 5 s if no follower catches up, and loses no acknowledged record', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  const writer = new Writer(cluster, { intervalMs: 40 });
  await cluster.runForMs(500);
  const ends = followers.map((follower) => delay(cluster, follower, 20_000));
  await cluster.runForMs(500);
  for (const end of ends) end();
  const start = cluster.world.nowMs;

  await cluster.waitFor(cluster.cluster.stop(leader));

  expect(cluster.world.nowMs - start).toBeGreaterThan(5000);
  expect(cluster.world.nowMs - start).toBeLessThan(8000);
  await writer.expectNoLoss();
});

scenario('P15: if the followers fall behind and the leader is killed, no record with acks=1 is lost', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  const writer = new Writer(cluster, { intervalMs: 20 });
  await cluster.runForMs(500);
  const ends = followers.map((follower) => delay(cluster, follower, 2000));
  await cluster.runForMs(1000);
  for (const end of ends) end();

  cluster.crash(leader);
  await cluster.waitUntil(() => followers.includes(cluster.leaderOf('orders')));

  await writer.expectNoLoss();
});

scenario('a crash under load leaves records that nobody has acknowledged, and no warning of a loss', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  const ends = followers.map((follower) => delay(cluster, follower, 1000));
  const writer = new Writer(cluster, { intervalMs: 20 });
  await cluster.runForMs(800);
  await cluster.waitFor(cluster.cluster.broker(leader)!.partitions.replica('orders', 0)!.log.flush());
  for (const end of ends) end();

  cluster.crash(leader);
  await cluster.runForMs(2000);
  cluster.start(leader);
  await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 3);

  writer.stop();
  expect(cluster.cluster.broker(leader)!.telemetry.services.logDirectory.quarantine.items).toMatchObject([{ isPrecaution: true }]);
  expect(findLosses(cluster)).toEqual([]);
});

scenario('an election whose successor lags is cancelled without a pause', manual, async (cluster) => {
  const [leader, successor] = await setUp(cluster);
  delay(cluster, successor, 1500);
  const writes = flood(cluster);
  await cluster.runForMs(2000);

  expect(await elect(cluster)).toBe('PREFERRED_LEADER_NOT_AVAILABLE');

  writes.stop();
  expect(cluster.partitionImage('orders')).toMatchObject({ leader: idOf(cluster, leader), successor: -1 });
  expect(writes.longestPauseMs).toBeLessThan(100);
});

scenario('an election whose successor stalls is cancelled after a short pause', manual, async (cluster) => {
  const [leader, successor] = await setUp(cluster);
  const writes = flood(cluster);
  await cluster.runForMs(500);
  delay(cluster, successor, 2500);
  await cluster.runForMs(60);

  expect(await elect(cluster)).toBe('PREFERRED_LEADER_NOT_AVAILABLE');

  await cluster.runForMs(500);
  writes.stop();
  expect(cluster.leaderOf('orders')).toBe(leader);
  expect(writes.longestPauseMs).toBeGreaterThan(400);
  expect(writes.longestPauseMs).toBeLessThan(900);
});

scenario('a reassignment ends although its successors always lag', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  for (const follower of followers) delay(cluster, follower, 800);
  const writes = flood(cluster);
  await cluster.runForMs(2000);

  await moves['a reassignment']!(cluster, leader);

  await cluster.runForMs(500);
  writes.stop();
  expect(writes.longestPauseMs).toBeLessThan(2000);
});

scenario('a stopping leader does not choose a lagging follower as its successor', manual, async (cluster) => {
  const [leader, preferred, third] = await setUp(cluster);
  delay(cluster, preferred, 3000);
  const writes = flood(cluster);
  await cluster.runForMs(1000);

  await cluster.waitFor(cluster.cluster.stop(leader));

  await cluster.runForMs(200);
  writes.stop();
  expect(cluster.leaderOf('orders')).toBe(third);
  expect(writes.longestPauseMs).toBeLessThan(1000);
});

scenario('P17: a stopping leader waits for followers that need seconds', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  const writer = new Writer(cluster, { intervalMs: 50 });
  await cluster.runForMs(1000);
  for (const follower of followers) delay(cluster, follower, 1500);
  await cluster.runForMs(1700);

  await cluster.waitFor(cluster.cluster.stop(leader));

  await writer.expectNoFailedWrite();
});

scenario('P17: a stopping leader waits for followers that were silent for seconds, because of their disks', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  const writer = new Writer(cluster, { intervalMs: 50 });
  await cluster.runForMs(500);
  const ends = followers.map((follower) => delay(cluster, follower, 6000));
  await cluster.runForMs(4000);
  for (const end of ends) end();

  await cluster.waitFor(cluster.cluster.stop(leader));

  await writer.expectNoFailedWrite();
});

scenario('followers that wait 15 s for their disks depose no leader, and delay no other topic', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  await cluster.createTopic('quiet', { partitions: 3 });
  const quiet = [0, 1, 2].find((partition) => cluster.leaderOf('quiet', partition) === leader)!;
  const writer = new Writer(cluster, { intervalMs: 50 });
  await cluster.runForMs(1000);

  const ends = followers.map((follower) => delay(cluster, follower, 15_000));
  await cluster.runForMs(1000);
  expect(await cluster.produceOnce(leader, 'quiet', 'quiet:0:', { partition: quiet, timeoutMs: 500 })).toMatchObject({ errorCode: 'NONE' });
  await cluster.runForMs(13_000);
  for (const end of ends) end();

  expect(cluster.partitionImage('orders').isr).toEqual([idOf(cluster, leader)]);
  await writer.expectNoLoss();
});

scenario('P15: a leader that its followers cannot reach steps down, and loses no record', manual, async (cluster) => {
  await cluster.createTopic('orders');
  const others = cluster.followersOf('orders').concat(cluster.leaderOf('orders'));
  const leader = others.find((name) => name !== cluster.cluster.controller)!;
  await cluster.startReassignment(
    'orders',
    [...new Set([leader, ...others])].map((name) => idOf(cluster, name)),
  );
  await elect(cluster);
  const writer = new Writer(cluster, { intervalMs: 50 });
  await cluster.runForMs(1000);
  const { network } = cluster.world;

  for (const name of cluster.followersOf('orders')) {
    network.setConditions({ dropsNewConnections: true }, name, leader);
    network.reset(name, leader);
  }
  await cluster.runForMs(11_000);

  expect(cluster.leaderOf('orders')).not.toBe(leader);
  network.setConditions({ dropsNewConnections: false });
  await writer.expectNoLoss();
});

for (const acks of [1, -1] as const)
  scenario(`P15: with too few replicas, acks=${acks} is refused, until min.insync.replicas is lowered`, manual, async (cluster) => {
    await cluster.createTopic('orders', { replicationFactor: 2, configs: { 'min.insync.replicas': '2' } });
    const leader = cluster.leaderOf('orders');
    cluster.crash(cluster.followersOf('orders')[0]!);
    await cluster.waitUntil(() => cluster.replicaOn(leader, 'orders').leader?.isr.length === 1);

    const refusal = await cluster.produceOnce(leader, 'orders', 'plain:0:', { acks });
    await cluster.alterConfigs([{ type: 'topic', name: 'orders', configs: { 'min.insync.replicas': '1' } }]);
    await cluster.runForMs(500);

    expect(refusal).toMatchObject({ errorCode: 'NOT_ENOUGH_REPLICAS', errorMessage: expect.stringContaining('min.insync.replicas is 2') });
    expect(await cluster.produceOnce(leader, 'orders', 'plain:1:', { acks })).toMatchObject({ errorCode: 'NONE', offset: 0n });
  });

scenario('P15: the last running broker acknowledges nothing, but takes records with acks=0', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  for (const name of followers) cluster.crash(name);
  await cluster.runForMs(10_000);

  const refusal = await cluster.produceOnce(leader, 'orders', 'plain:0:', { acks: 1 });
  await cluster.produceWithoutAcks(leader, 'orders', 'plain:1:');
  for (const name of followers) cluster.start(name);
  await cluster.waitUntil(() => cluster.replicaOn(leader, 'orders').highWatermark === 1n);

  expect(refusal?.errorCode).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(await cluster.consumeRecord('orders', 0n)).toBe('plain:1:');
});

scenario('the last running broker names itself as the leader of a new topic in its first Metadata response', manual, async (cluster) => {
  const [leader, ...followers] = await setUp(cluster);
  await cluster.createTopic('fresh', { partitions: 3 });
  for (const name of followers) cluster.crash(name);
  await cluster.runForMs(10_000);
  const client = new SimulatedClient(cluster.world, 'newcomer', []);

  const request = { topics: [{ name: 'fresh' }], allowAutoTopicCreation: false };
  const response = await cluster.waitFor(client.send({ host: leader, port: brokerPort }, metadata, request, { timeoutMs: 1000 }));

  expect(response?.topics[0]?.partitions.map(({ leaderId }) => leaderId)).toContain(idOf(cluster, leader));
});

scenario('P15: records with acks=1 survive a kill of the only broker', { brokers: 1, seeds: 3 }, async (cluster) => {
  await cluster.createTopic('orders');
  const name = cluster.leaderOf('orders');
  const writer = new Writer(cluster, { intervalMs: 5 });
  await cluster.runForMs(200);
  cluster.world.node(name).disk.stallNext('sync', 2000);
  await cluster.runForMs(200);

  writer.stop();
  cluster.crash(name);
  cluster.start(name);

  await writer.expectNoLoss();
});

scenario('a leader that dies during its handover is replaced at once', manual, async (cluster) => {
  const [leader, successor] = await setUp(cluster);
  delay(cluster, successor, 1500);
  const writer = new Writer(cluster, { intervalMs: 50 });
  await cluster.runForMs(2000);
  await cluster.startReassignment('orders', cluster.partitionImage('orders').replicas.slice(0, 2));
  await cluster.waitUntil(() => cluster.partitionImage('orders').successor !== -1);
  writer.stop();

  cluster.crash(leader);

  await cluster.waitUntil(() => cluster.leaderOf('orders') === successor, undefined, 1500);
});

scenario('P15: a leader without a response to its proposal accepts writes again, and loses none', manual, async (cluster) => {
  const [leader, successor] = await setUp(cluster);
  delay(cluster, successor, 60);
  const writer = new Writer(cluster, { intervalMs: 20 });
  const replica = cluster.replicaOn(leader, 'orders');
  const held = Promise.withResolvers<void>();
  const { send } = ControllerChannel.prototype;
  const spy = vi.spyOn(ControllerChannel.prototype, 'send').mockImplementation(async function (this: ControllerChannel, ...args) {
    if (args[0].name === 'AlterPartition') await held.promise;
    return send.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
  await cluster.startReassignment('orders', cluster.partitionImage('orders').replicas.slice(0, 2));
  await cluster.waitUntil(() => replica.leader!.proposal !== undefined);
  await cluster.runForMs(3000);
  const before = writer.acknowledged.length;

  await cluster.runForMs(2000);
  expect(writer.acknowledged.length).toBeGreaterThan(before + 20);
  // The successor is elected without the last records.
  delay(cluster, successor, 500);
  await cluster.runForMs(300);
  held.resolve();
  await cluster.waitUntil(() => cluster.leaderOf('orders') === successor);

  await writer.expectNoLoss();
});

scenario(
  'P17: if a reassignment is cancelled, a leader that it has added hands over its leadership',
  { ...manual, brokers: 5 },
  async (cluster) => {
    await cluster.createTopic('orders', { replicationFactor: 2 });
    const original = cluster.partitionImage('orders').replicas;
    const [added, absent] = cluster.names.filter((name) => !original.includes(idOf(cluster, name))) as [string, string];
    const target = [idOf(cluster, added), idOf(cluster, absent)];
    cluster.disconnect(absent, cluster.leaderOf('orders'));
    cluster.disconnect(absent, added);
    await cluster.startReassignment('orders', target);
    await cluster.waitUntil(() => cluster.partitionImage('orders').isr.includes(target[0]!));
    expect(await elect(cluster)).toBe('NONE');
    for (const id of original) delay(cluster, cluster.cluster.hostNameOf(id)!, 60);
    const writer = new Writer(cluster, { intervalMs: 20 });
    await cluster.runForMs(500);

    await cluster.reassign('orders', original);

    await writer.expectNoFailedWrite();
  },
);

scenario(
  'a damaged leader without room for its repair hands over, and returns only after the repair',
  { brokers: 3, seeds: 1 },
  async (cluster) => {
    await cluster.createTopic('orders');
    const leader = cluster.leaderOf('orders');
    for (const value of 'abc') await cluster.produce('orders', value);
    await cluster.runForMs(1500);
    await cluster.waitFor(cluster.cluster.stop(leader));
    const { disk } = cluster.world.node(leader);
    const { path } = disk.files().find((file) => file.path.endsWith('orders-0/00000000000000000000.log'))!;
    disk.flipBit(path, 66);
    cluster.cluster.damagedReplicas.add(`${leader}:orders-0`);
    cluster.start(leader);
    await cluster.waitUntil(() => cluster.leaderOf('orders') === leader);
    const { damagedLogs } = cluster.cluster.broker(leader)!.telemetry.services.logDirectory;
    const repair = damagedLogs.repair;
    damagedLogs.repair = () => Promise.reject(new KafkaError('KAFKA_STORAGE_ERROR', 'no room'));
    const writer = new Writer(cluster, { intervalMs: 200 });
    expect(await cluster.fetchOnce(leader, 'orders', 0n)).toBeUndefined();

    await cluster.runForMs(4500);

    expect(await cluster.fetchOnce(cluster.leaderOf('orders'), 'orders', 0n)).toBe('a');
    const { leaderEpoch } = cluster.partitionImage('orders');
    await cluster.runForMs(12_000);
    expect(cluster.partitionImage('orders')).toMatchObject({ leaderEpoch, damagedReplicas: [idOf(cluster, leader)] });
    damagedLogs.repair = repair;
    await cluster.waitUntil(() => cluster.leaderOf('orders') === leader);
    await writer.expectNoFailedWrite();
    cluster.cluster.damagedReplicas.clear();
  },
);
