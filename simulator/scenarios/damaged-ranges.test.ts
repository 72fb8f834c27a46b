import { expect } from 'vitest';
import { commitAsNonMember, describeTopics, listReachableGroups } from '#client';
import { executeRecoveries, planRecoveries } from '#client/recover/index.ts';
import { ObjectStoreError } from '#platform';
import { batchesIn, RecordBatch } from '#protocol';
import { batchOf } from '#storage/testing.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const three = { brokers: 3, seeds: 1 };
const withBucket = { brokers: 1, seeds: 1, bucket: {}, properties: { 'bucket.upload.interval.ms': '400' } };
const troubleOf = (cluster: ScenarioCluster, name: string) => String(cluster.cluster.broker(name)!.status.health().trouble);
const logOn = (cluster: ScenarioCluster, name: string) =>
  cluster.cluster.broker(name)!.telemetry.services.logDirectory.partition('orders', 0)!;
const isRepaired = (cluster: ScenarioCluster) => cluster.names.every((name) => !troubleOf(cluster, name).includes('damaged'));

/** Writes each character as a batch, and waits until the log files have them. */
async function write(cluster: ScenarioCluster, values: string): Promise<void> {
  for (const value of values) await cluster.produce('orders', value);
  await cluster.runForMs(1500);
}

/** Kills brokers, flips a bit in their batches at these offsets, and starts them again. */
async function damage(cluster: ScenarioCluster, offsetsByHost: Record<string, number[]>, topic = 'orders'): Promise<void> {
  for (const [name, offsets] of Object.entries(offsetsByHost)) {
    const { location } = cluster.replicaOn(name, topic).log.segments.active;
    cluster.crash(name);
    const { disk } = cluster.world.node(name);
    for (const { baseOffset, position } of [...batchesIn(disk.readFile(location))])
      if (offsets.includes(Number(baseOffset))) disk.flipBit(location, position + 18);
    cluster.cluster.damagedReplicas.add(`${name}:${topic}-0`);
  }
  for (const name of Object.keys(offsetsByHost)) cluster.start(name);
  await cluster.waitUntilReady();
}

/** Runs `topic recover`. */
async function recover(cluster: ScenarioCluster) {
  const client = cluster.cluster.broker(cluster.leaderOf('orders'))!.cluster;
  const plans = await cluster.waitFor(describeTopics(client, ['orders']).then((topics) => planRecoveries(client, topics)));
  return { plans, failures: [...(await cluster.waitFor(executeRecoveries(client, plans))).values()] };
}

async function readValues(cluster: ScenarioCluster): Promise<string> {
  return (await cluster.readAll('orders')).records.map(({ value }) => value).join('');
}

scenario('replicas that all start with overlapping damage repair each other (S14)', three, async (cluster) => {
  await cluster.createTopic('orders');
  await write(cluster, 'abcdefgh');

  await damage(cluster, { 'broker-1': [1, 2, 3], 'broker-2': [2, 3, 4, 6], 'broker-3': [0, 1, 4] });
  await cluster.waitUntil(() => isRepaired(cluster));

  expect(await readValues(cluster)).toBe('abcdefgh');
  cluster.cluster.damagedReplicas.clear();
});

scenario(
  'topic recover gives up only the offsets that no replica has, and a stuck follower catches up',
  { ...three, cannotRecover: true },
  async (cluster) => {
    await cluster.createTopic('orders');
    await write(cluster, 'a');
    cluster.crash('broker-3');
    await write(cluster, 'bcdef');
    await damage(cluster, { 'broker-1': [1, 2], 'broker-2': [2, 3] });
    cluster.start('broker-3');
    await write(cluster, 'g');
    await cluster.runForMs(5000);
    expect(troubleOf(cluster, 'broker-1')).toMatch(/offsets 2 to 2 of orders-0 .*"topic recover"/);
    expect(cluster.replicaOn('broker-3', 'orders').log.logEndOffset).toBe(2n);

    expect(await recover(cluster)).toMatchObject({ plans: [{ damagedRanges: [{ startOffset: 2n, endOffset: 3n }] }], failures: [] });

    await cluster.waitUntil(() => isRepaired(cluster) && cluster.partitionImage('orders').isr.length === 3);
    for (const name of cluster.names) {
      const request = { fetchOffset: 0n, upTo: 7n, minBytes: 1000, maxBytes: 1000 };
      const { records } = await cluster.waitFor(Promise.resolve(cluster.replicaOn(name, 'orders').log.read(request)));
      expect(Array.from(batchesIn(records), ({ recordCount }) => recordCount)).toEqual([1, 1, 0, 1, 1, 1, 1]);
    }
  },
);

scenario(
  'a new idempotent producer can write although no copy of the damage exists',
  { brokers: 1, seeds: 1, cannotRecover: true },
  async (cluster) => {
    await cluster.createTopic('orders');
    await write(cluster, 'abc');

    await damage(cluster, { 'broker-1': [1] });
    await cluster.runForMs(1500);

    const batch = new RecordBatch(batchOf(['d'], { producerId: 4000n, producerEpoch: 0, baseSequence: 0 }));
    expect(() => logOn(cluster, 'broker-1').producers.check(batch, 'client')).not.toThrow();
  },
);

scenario('replicas that each lose another segment end with all records (S14)', three, async (cluster) => {
  await cluster.createTopic('orders');
  for (const values of ['ab', 'cd', 'ef', 'gh']) {
    await write(cluster, values);
    for (const name of cluster.names) logOn(cluster, name).roll();
  }
  await write(cluster, 'i');

  for (const [index, name] of cluster.names.entries()) {
    const { location } = logOn(cluster, name).segments.list[index + 1]!;
    cluster.crash(name);
    cluster.world.node(name).disk.remove(location);
    cluster.cluster.damagedReplicas.add(`${name}:orders-0`);
  }
  for (const name of cluster.names) cluster.start(name);
  await cluster.waitUntilReady();

  expect(await readValues(cluster)).toBe('abcdefghi');
  await cluster.waitUntil(() => isRepaired(cluster) && cluster.partitionImage('orders').isr.length === 3);
});

scenario(
  'a damaged leader keeps its later records, although an eligible follower lacks them (C1)',
  { ...three, cannotRecover: true },
  async (cluster) => {
    await cluster.createTopic('orders', { replicationFactor: 2, configs: { 'min.insync.replicas': '2' } });
    await write(cluster, 'ab');
    const [leader, follower] = [cluster.leaderOf('orders'), cluster.followersOf('orders')[0]!];
    cluster.crash(follower);
    await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 1);
    for (const value of 'xy') await cluster.produceOnce(leader, 'orders', value, { acks: 1 });
    await cluster.runForMs(1500);
    await damage(cluster, { [leader]: [2] });

    cluster.start(follower);
    await cluster.runForMs(3000);
    expect(troubleOf(cluster, leader)).toContain('"topic recover"');
    await recover(cluster);

    await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 2);
    expect(logOn(cluster, follower).logEndOffset).toBe(4n);
  },
);

scenario('a corrupt log that was set aside still repairs the damage of its leader', three, async (cluster) => {
  await cluster.createTopic('orders', { replicationFactor: 2, configs: { 'min.insync.replicas': '1' } });
  await write(cluster, 'abcd');
  const follower = cluster.followersOf('orders')[0]!;
  const { location } = cluster.replicaOn(follower, 'orders').log.segments.active;
  cluster.crash(follower);
  await write(cluster, 'e');
  await damage(cluster, { [cluster.leaderOf('orders')]: [1] });

  cluster.world.node(follower).disk.append(`${location}.swap`, Buffer.from('garbage'));
  cluster.cluster.damagedReplicas.add(`${follower}:orders-0`);
  cluster.start(follower);

  expect(await readValues(cluster)).toBe('abcde');
});

scenario('a single broker repairs damage from the bucket, and gives up nothing while the bucket is down', withBucket, async (cluster) => {
  await cluster.createTopic('orders');
  await write(cluster, 'abc');
  const { store } = cluster;
  const get = store.get.bind(store);
  store.get = (name, range) => (name.startsWith('packs/') ? Promise.reject(new ObjectStoreError('unavailable', 'down')) : get(name, range));
  await damage(cluster, { 'broker-1': [1] });
  const damagedAt = cluster.cluster.broker('broker-1')!.cluster.clock.now();
  await write(cluster, 'd');

  expect((await recover(cluster)).failures).toMatchObject([
    { errorMessage: expect.stringContaining('the bucket may have offsets 1 to 1') },
  ]);
  expect(cluster.cluster.broker('broker-1')!.backup.status!.latestPointMs).toBeGreaterThan(damagedAt);
  store.get = get;

  expect(await readValues(cluster)).toBe('abcd');
});

scenario(
  'damage that was never uploaded prevents restore points until it is given up',
  { ...withBucket, cannotRecover: true },
  async (cluster) => {
    await cluster.createTopic('orders');
    await write(cluster, 'a');
    const { store } = cluster;
    const put = store.put.bind(store);
    store.put = (name, ...rest) =>
      name.startsWith('packs/') ? Promise.reject(new ObjectStoreError('unavailable', 'down')) : put(name, ...rest);
    await write(cluster, 'bc');
    await damage(cluster, { 'broker-1': [1] });
    const broker = cluster.cluster.broker('broker-1')!;
    const damagedAt = broker.cluster.clock.now();
    const hasNewPoint = () => (broker.backup.status?.latestPointMs ?? 0) > damagedAt;
    store.put = put;
    await cluster.runForMs(10_000);
    expect(hasNewPoint()).toBe(false);

    expect((await recover(cluster)).failures).toEqual([]);

    await cluster.waitUntil(hasNewPoint);
  },
);

scenario(
  'a group coordinator loads its damaged log after the repair',
  { ...withBucket, properties: { ...withBucket.properties, 'offsets.topic.num.partitions': '1' } },
  async (cluster) => {
    await cluster.createTopic('orders');
    const client = () => cluster.cluster.broker('broker-1')!.cluster;
    const commit = (group: string) => cluster.waitFor(commitAsNonMember(client(), group, [{ topic: 'orders', partition: 0, offset: 7n }]));
    for (const group of ['billing', 'audit']) await commit(group);
    await cluster.runForMs(1500);

    await damage(cluster, { 'broker-1': [0] }, '__consumer_offsets');
    await commit('audit');

    expect(await cluster.waitFor(listReachableGroups(client()))).toHaveLength(2);
  },
);
