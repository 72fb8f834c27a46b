import { expect, vi } from 'vitest';
import { commitAsNonMember, describeTopics } from '#admin';
import { executeRecoveries, planRecoveries } from '#admin/recover/index.ts';
import { listReachableGroups } from '#client';
import { ObjectStoreError } from '#platform';
import { batchesIn, RecordBatch } from '#protocol';
import { batchOf, contentOf } from '#storage/testing.ts';
import { writeFile } from '../data-files.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const three = { brokers: 3, seeds: 1 };
const withBucket = { brokers: 1, seeds: 1, bucket: {}, properties: { 'bucket.upload.interval.ms': '400' } };
const troubleOf = (cluster: ScenarioCluster, name: string) => String(cluster.cluster.broker(name)!.health.trouble);
const logOn = (cluster: ScenarioCluster, name: string, topic = 'orders') =>
  cluster.cluster.broker(name)!.telemetry.services.logDirectory.partition(topic, 0)!;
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

scenario('replicas repair each other if they all start with damaged logs and the damaged ranges overlap (S14)', three, async (cluster) => {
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
    await cluster.waitUntil(() => cluster.cluster.broker('broker-3')!.status.readiness().ready, undefined, 20_000);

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

scenario('replicas that each lose a different segment all get their records back (S14)', three, async (cluster) => {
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
    for (const value of 'xy') await cluster.produceWithoutAcks(leader, 'orders', value);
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

scenario(
  "the leader repairs its damaged log from a follower's corrupt log, even after that log was quarantined",
  three,
  async (cluster) => {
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
  },
);

scenario(
  'a single broker repairs a damaged log from the bucket, and accepts no data loss while the bucket is down',
  withBucket,
  async (cluster) => {
    await cluster.createTopic('orders');
    await write(cluster, 'abc');
    const { store } = cluster;
    const get = store.get.bind(store);
    store.get = (name, range) =>
      name.startsWith('packs/') ? Promise.reject(new ObjectStoreError('unavailable', 'down')) : get(name, range);
    await damage(cluster, { 'broker-1': [1] });
    const damagedAt = cluster.cluster.broker('broker-1')!.cluster.clock.now();
    await write(cluster, 'd');

    expect((await recover(cluster)).failures).toMatchObject([
      { errorMessage: expect.stringContaining('the bucket may have offsets 1 to 1') },
    ]);
    expect(cluster.cluster.broker('broker-1')!.backup.status!.latestPointMs).toBeGreaterThan(damagedAt);
    store.get = get;

    expect(await readValues(cluster)).toBe('abcd');
  },
);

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

/** Writes the segments ab, cd, ef and gh. The topic is compacted, but its cleaner never runs, because it would remove records without keys. */
async function createCompactedTopic(cluster: ScenarioCluster): Promise<void> {
  await cluster.createTopic('orders');
  for (const values of ['ab', 'cd', 'ef', 'gh']) {
    for (const name of cluster.names) if (values !== 'ab') logOn(cluster, name).roll();
    await write(cluster, values);
  }
  const configs = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '1' };
  await cluster.alterConfigs([{ type: 'topic', name: 'orders', configs }]);
  await cluster.runForMs(1500);
}

/** Kills a broker, and removes, empties or halves a segment. The journal must not bring it back. */
function loseSegment(cluster: ScenarioCluster, name: string, index: number, loss: 'removed' | 'emptied' | 'shortened', topic = 'orders') {
  const { location, size } = logOn(cluster, name, topic).segments.list[index]!;
  cluster.crash(name);
  const { disk } = cluster.world.node(name);
  for (const { path } of disk.files()) if (path.includes('/journal.')) disk.remove(path);
  if (loss === 'removed') disk.remove(location);
  else writeFile(disk, location, Buffer.from(disk.contentOf(location)).subarray(0, loss === 'emptied' ? 0 : size / 2));
  cluster.cluster.damagedReplicas.add(`${name}:${topic}-0`);
}

for (const loss of ['removed', 'emptied', 'shortened'] as const) {
  scenario(`a new disk gets all records from a leader whose segment of a compacted topic was ${loss} (S14)`, three, async (cluster) => {
    await createCompactedTopic(cluster);

    cluster.crash('broker-3');
    await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 2);

    // An intact replica would become the leader.
    loseSegment(cluster, 'broker-1', 0, loss);
    loseSegment(cluster, 'broker-2', 1, loss);
    cluster.cluster.replaceDisk('broker-3');
    for (const name of cluster.names) cluster.start(name);
    await cluster.waitUntilReady();

    expect(await readValues(cluster)).toBe('abcdefgh');
    await cluster.waitUntil(() => isRepaired(cluster) && cluster.partitionImage('orders').isr.length === 3);
    for (const name of cluster.names) expect(await cluster.waitFor(contentOf(logOn(cluster, name))), name).toHaveLength(8);
  });
}

scenario('a follower that lacks a large segment copies the log from its intact leader', three, async (cluster) => {
  await cluster.createTopic('orders');
  const leader = cluster.leaderOf('orders');
  for (let count = 0; count < 36; count++) await cluster.produce('orders', `${count}`.padEnd(1_000_000));
  for (const name of cluster.names) logOn(cluster, name).roll();
  await write(cluster, 'a');
  const follower = cluster.followersOf('orders')[0]!;

  loseSegment(cluster, follower, 0, 'emptied');
  cluster.start(follower);
  await cluster.waitUntilReady();

  const { logDirectory } = cluster.cluster.broker(follower)!.telemetry.services;
  await cluster.waitUntil(() => logDirectory.quarantine.items.length === 1 && logOn(cluster, follower)?.logEndOffset === 37n);
  expect(logOn(cluster, follower).segments.size).toBe(logOn(cluster, leader).segments.size);
});

const single = { brokers: 1, seeds: 1, cannotRecover: true };

scenario(
  'a single broker reports that its first segment is missing, and the command `topic recover` accepts the loss',
  single,
  async (cluster) => {
    await createCompactedTopic(cluster);
    loseSegment(cluster, 'broker-1', 0, 'removed');
    cluster.start('broker-1');
    await cluster.waitUntilReady();

    await cluster.waitUntil(() => /no replica or bucket has offsets 0 to 1.*"topic recover"/.test(troubleOf(cluster, 'broker-1')));
    expect(await recover(cluster)).toMatchObject({ plans: [{ canGiveUp: true }], failures: [] });

    expect(await cluster.waitFor(contentOf(logOn(cluster, 'broker-1')))).toHaveLength(6);
  },
);

for (const [index, loss] of (['removed', 'emptied'] as const).entries()) {
  const properties = { ...withBucket.properties, 'offsets.topic.num.partitions': '1' };
  scenario(`a group coordinator loads all groups after a segment was ${loss}`, { ...withBucket, properties }, async (cluster) => {
    await cluster.createTopic('orders');
    const client = () => cluster.cluster.broker('broker-1')!.cluster;
    const commit = (group: string) => cluster.waitFor(commitAsNonMember(client(), group, [{ topic: 'orders', partition: 0, offset: 7n }]));
    for (const group of ['billing', 'audit', 'search']) {
      await commit(group);
      logOn(cluster, 'broker-1', '__consumer_offsets').roll();
    }
    await cluster.runForMs(1500);

    loseSegment(cluster, 'broker-1', index, loss, '__consumer_offsets');
    cluster.start('broker-1');
    await cluster.waitUntilReady();
    await commit('search');

    expect(await cluster.waitFor(listReachableGroups(client()))).toHaveLength(3);
  });
}

/** Waits until all reports name an obstacle, and checks that they advise no loss. @returns the plan of `topic recover` */
async function expectObstacle(cluster: ScenarioCluster, name: string, cause: string) {
  await cluster.waitUntil(
    () => troubleOf(cluster, name).includes(cause),
    () => troubleOf(cluster, name),
  );
  expect(troubleOf(cluster, name)).not.toContain('topic recover');
  const client = cluster.cluster.broker(name)!.cluster;
  const [plan] = await cluster.waitFor(describeTopics(client, ['orders']).then((topics) => planRecoveries(client, topics)));
  expect(plan).toMatchObject({ obstacles: [expect.stringContaining(cause)] });
  return plan;
}

scenario(
  'a damaged leader reports that a broker that is down may have the records, and does not advise accepting the loss',
  three,
  async (cluster) => {
    await cluster.createTopic('orders', { replicationFactor: 2, configs: { 'min.insync.replicas': '1' } });
    await write(cluster, 'abc');
    const [leader, follower] = [cluster.leaderOf('orders'), cluster.followersOf('orders')[0]!];
    cluster.crash(follower);
    await write(cluster, 'd');
    const { location } = logOn(cluster, leader).segments.active;
    cluster.crash(leader);
    cluster.world.node(leader).disk.flipBit(location, 18);
    cluster.cluster.damagedReplicas.add(`${leader}:orders-0`);
    cluster.start(leader);
    await cluster.runForMs(5000);

    await expectObstacle(cluster, leader, `broker ${follower.at(-1)} may have offsets 0 to 0, but is down`);

    cluster.start(follower);
    expect(await readValues(cluster)).toBe('abcd');
  },
);

scenario(
  'a broker reports why it cannot repair a damaged log with the copy in the bucket',
  { ...withBucket, cannotRecover: true },
  async (cluster) => {
    await createCompactedTopic(cluster);
    await cluster.waitFor(logOn(cluster, 'broker-1').compaction.saveTombstonePurge(6n));

    loseSegment(cluster, 'broker-1', 1, 'emptied');
    cluster.start('broker-1');
    await cluster.waitUntilReady();

    await expectObstacle(cluster, 'broker-1', 'the bucket has a copy of offsets 2 to 3, but tombstones or transaction markers were purged');
  },
);

for (const { limit, cause, attempts } of [
  { limit: 'free space', cause: 'MB of free space to rewrite', attempts: 0 },
  { limit: 'quota', cause: 'is full', attempts: 1 },
]) {
  scenario(`a broker without the ${limit} for a repair says so, and does not keep filling its disk`, withBucket, async (cluster) => {
    await createCompactedTopic(cluster);
    loseSegment(cluster, 'broker-1', 1, 'emptied');
    const get = cluster.store.get.bind(cluster.store);
    cluster.store.get = (name, range) =>
      name.startsWith('packs/') ? Promise.reject(new ObjectStoreError('unavailable', 'down')) : get(name, range);
    cluster.start('broker-1');
    await cluster.waitUntilReady();
    const { monitor } = cluster.cluster.broker('broker-1')!.telemetry.services.logDirectory;
    const { disk } = cluster.world.node('broker-1');
    const room = vi.spyOn(monitor, 'hasSpaceFor');
    const filled = vi.spyOn(monitor, 'reportDiskFull');
    if (limit === 'free space') room.mockReturnValue(false);
    disk.failNext('write', 'ENOSPC', { path: '.cleaned', times: 100 });
    cluster.store.get = get;

    expect(await expectObstacle(cluster, 'broker-1', cause)).toMatchObject({ canGiveUp: false });
    await cluster.runForMs(15_000);
    expect(filled).toHaveBeenCalledTimes(attempts);

    room.mockRestore();
    disk.clearFailures();
    await cluster.runForMs(15_000);
    expect(await readValues(cluster)).toBe('abcdefgh');
  });
}
