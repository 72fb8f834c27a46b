import { expect } from 'vitest';
import { electDesignatedLeaders } from '#protocol/extensions/offline-partitions.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';
import { TieringBench, tieredConfigs, tieringOptions } from './tiering-bench.ts';

const single = tieringOptions({ brokers: 1 });
const three = tieringOptions({ brokers: 3 });
const unclean = { replicationFactor: 2, configs: { 'unclean.leader.election.enable': 'true' } };

function alter(cluster: ScenarioCluster, configs: Record<string, string>): Promise<void> {
  return cluster.alterConfigs([{ type: 'topic', name: 'orders', configs }]);
}

scenario(
  'the log start offset survives an election and a restart without the bucket (KAFKA-15351, KAFKA-16146)',
  three,
  async (cluster) => {
    const bench = await TieringBench.create(cluster);
    await bench.produceAndTier('abcde');
    Object.assign(bench.faults, { get: true, put: true });
    expect(await bench.deleteRecords(2n)).toMatchObject({ errorCode: 'NONE', lowWatermark: 2n });

    cluster.crash(cluster.leaderOf('orders'));
    expect(await bench.logStartOffset()).toBe(2n);
    for (const { name } of cluster.cluster.running) cluster.crash(name);
    cluster.endAllFaults();
    await cluster.waitUntilReady();

    expect(await bench.logStartOffset()).toBe(2n);
    expect((await bench.fetch([1n])).errorCode).toBe('OFFSET_OUT_OF_RANGE');
    expect((await bench.fetch([2n])).errorCode).toBe('KAFKA_STORAGE_ERROR');
    Object.assign(bench.faults, { get: false, put: false });
    expect(await bench.readAll()).toBe('cde');
  },
);

scenario(
  "a new replica copies only the leader's local log, and also gets the producer state of the tiered records",
  three,
  async (cluster) => {
    const bench = await TieringBench.create(cluster, { replicationFactor: 1 });
    await bench.produce('abc');
    const [producer] = bench.leader().log.producers.all;
    await cluster.produceOnce(cluster.leaderOf('orders'), 'orders', 'd');
    await bench.waitForLocalStart(3n);
    const other = cluster.names.find((name) => name !== cluster.leaderOf('orders'))!;

    await cluster.reassign('orders', [cluster.cluster.nodeIdOf(other)]);
    cluster.cutPower(other);
    cluster.start(other);

    expect(await bench.logStartOffset()).toBe(0n);
    expect(bench.downloads).toBe(0);
    expect(bench.leader().log.logStartOffset).toBe(3n);
    expect(bench.leader().log.producers.get(producer!.producerId)?.batches.at(-1)).toMatchObject({ lastSequence: 2, lastOffset: 2n });
    expect(await bench.readAll()).toBe('abcd');
  },
);

scenario(
  'retention.bytes counts each record once, whatever the leaders and their segments are (KAFKA-20732, KAFKA-16890)',
  three,
  async (cluster) => {
    const bench = await TieringBench.create(cluster, { configs: { 'retention.bytes': '800', 'local.retention.bytes': '300' } });
    await bench.produce('abcd');
    const first = cluster.leaderOf('orders');
    cluster.crash(first);
    await bench.produce('efgh');
    cluster.start(first);
    await cluster.runForMs(3000);
    expect(await bench.readAll()).toBe('abcdefgh');

    cluster.history.allowRetention(bench.topicId);
    await bench.produce('ijklmnop');
    await cluster.runForMs(1500);

    const retained = await bench.readAll();
    expect('abcdefghijklmnop'.endsWith(retained)).toBe(true);
    // Each batch has 69 bytes, and each extent a header.
    expect(retained.length).toBeGreaterThanOrEqual(8);
    expect(retained.length).toBeLessThanOrEqual(13);
  },
);

scenario(
  'records whose upload failed do not count towards retention.bytes and are not deleted locally (KAFKA-17062)',
  single,
  async (cluster) => {
    const bench = await TieringBench.create(cluster, { configs: { 'retention.bytes': '800' } });
    await bench.produceAndTier('abc');
    bench.faults.put = true;
    await bench.produce('def');
    await cluster.runForMs(5000);
    expect(bench.packsWith('d').length).toBeGreaterThan(5);
    expect(bench.leader().log.logStartOffset).toBe(3n);

    bench.faults.put = false;
    await bench.waitForLocalStart(5n);
    await cluster.runForMs(1000);

    expect(await bench.readAll()).toBe('abcdef');
  },
);

const shortBackupProperties = { 'bucket.retention.ms': '1000', 'bucket.idle.interval.ms': '400' };
const shortBackup = tieringOptions({ brokers: 1, properties: shortBackupProperties });

scenario('retention.ms deletes packs, but only after the log start offset has moved (KAFKA-15352)', shortBackup, async (cluster) => {
  const bench = await TieringBench.create(cluster, { configs: { 'retention.ms': '6000' } });
  cluster.history.allowRetention(bench.topicId);
  await bench.produceAndTier('ab');
  await cluster.runForMs(4000);
  await bench.produceAndTier('cd');
  expect(await bench.logStartOffset()).toBe(0n);

  await cluster.waitUntil(() => bench.packsWith('a').length === 0);

  expect(cluster.partitionImage('orders').tieredLogStartOffset).toBe(2n);
  expect(await bench.readAll()).toBe('cd');
});

scenario('records that DeleteRecords removes after a backup cut, but before tiering starts, stay deleted', single, async (cluster) => {
  const bench = new TieringBench(cluster, await cluster.createTopic('orders'));
  const { store } = cluster;
  const put = store.put.bind(store);
  const [reached, continued] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  await bench.produce('abc');
  await cluster.runForMs(500);
  await alter(cluster, tieredConfigs);
  store.put = async (...request) => {
    reached.resolve();
    await continued.promise;
    return put(...request);
  };
  await cluster.waitFor(reached.promise);

  expect(await bench.deleteRecords(2n)).toMatchObject({ errorCode: 'NONE', lowWatermark: 2n });
  continued.resolve();
  await cluster.waitUntil(() => cluster.partitionImage('orders').tieredLogStartOffset >= 0n);

  expect(cluster.partitionImage('orders').tieredLogStartOffset).toBe(2n);
});

scenario('disabling tiering deletes the tiered records, and keeps the local ones', single, async (cluster) => {
  const bench = await TieringBench.create(cluster);
  cluster.history.allowRetention(bench.topicId);
  await bench.produceAndTier('abc');

  await alter(cluster, { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' });
  await bench.produce('de');
  await cluster.runForMs(1500);
  expect(await bench.readAll()).toBe('cde');
  expect(bench.leader().log.logStartOffset).toBe(2n);

  await alter(cluster, { 'remote.storage.enable': 'true' });
  await bench.waitForLocalStart(4n);
  expect(await bench.readAll()).toBe('cde');
});

scenario('no records are deleted if the bucket is replaced by an empty bucket', single, async (cluster) => {
  const bench = await TieringBench.create(cluster);
  await bench.produceAndTier('abc');
  const [name] = cluster.names;
  cluster.crash(name!);
  const objects = new Map(cluster.store.objects);
  cluster.store.objects.clear();
  cluster.start(name!);
  await cluster.runForMs(4000);

  expect(await bench.logStartOffset()).toBe(0n);
  expect((await bench.fetch([0n])).errorCode).toBe('KAFKA_STORAGE_ERROR');
  expect(cluster.cluster.broker(name!)!.backup.status!.problem).toContain(
    'the old records of orders are only in the bucket of this cluster, and memory: is another bucket',
  );

  cluster.crash(name!);
  cluster.store.objects.clear();
  for (const [key, bytes] of objects) cluster.store.objects.set(key, bytes);
});

scenario(
  'a broker with no bucket configured reports this problem, and never reports tiered records as deleted',
  single,
  async (cluster) => {
    const bench = await TieringBench.create(cluster);
    await bench.produceAndTier('abc');
    const [name] = cluster.names;
    cluster.withoutBucket.add(name!);
    cluster.crash(name!);
    cluster.start(name!);
    await bench.produce('de');
    await cluster.waitFor(cluster.cluster.broker(name!)!.runMaintenance());

    expect(await bench.logStartOffset()).toBe(0n);
    expect(bench.leader().log.logStartOffset).toBe(2n);
    expect((await bench.fetch([0n])).errorCode).toBe('KAFKA_STORAGE_ERROR');
    expect(cluster.timeline.lines.join('\n')).toContain('started without --bucket: it can neither read the tiered records');

    cluster.withoutBucket.clear();
    cluster.crash(name!);
  },
);

scenario('a missing pack is uploaded again while its records are still local', single, async (cluster) => {
  const bench = await TieringBench.create(cluster, { configs: { 'local.retention.bytes': '-2' } });
  await bench.produce('ab');
  await cluster.runForMs(500);
  await bench.produce('cd');
  await cluster.runForMs(500);

  for (const name of bench.packsWith('c')) cluster.store.objects.delete(name);
  await cluster.waitUntil(() => bench.packsWith('c').length > 0, undefined, 5000);
  await alter(cluster, { 'local.retention.bytes': '0' });
  await bench.waitForLocalStart(4n);

  expect(await bench.readAll()).toBe('abcd');
});

const lossy = tieringOptions({ brokers: 5, mayLose: true });

/** Crashes the leader, and starts a stopped replica in its place. */
async function electUncleanly(cluster: ScenarioCluster, bench: TieringBench, host: string): Promise<void> {
  cluster.crash(cluster.leaderOf('orders'));
  cluster.start(host);
  await cluster.waitUntil(() => cluster.leaderOf('orders') === host && bench.leader()?.leader !== undefined);
}

/** Writes each character as a record, in one attempt. */
async function produceDirectly(cluster: ScenarioCluster, values: string): Promise<void> {
  for (const value of values) {
    await cluster.produceOnce(cluster.leaderOf('orders'), 'orders', value);
    await cluster.runForMs(5);
  }
}

/** Lets the follower miss `xyz`, elects it, and writes `123` at the same offsets. Returns both hosts. The old leader is down. */
async function diverge(cluster: ScenarioCluster, bench: TieringBench): Promise<{ old: string; elected: string }> {
  const [old, elected] = [cluster.leaderOf('orders'), cluster.followersOf('orders')[0]!];
  await bench.produceAndTier('ab');
  cluster.crash(elected);
  await bench.produceAndTier('xyz');
  expect(await bench.readAll()).toBe('abxyz');
  await electUncleanly(cluster, bench, elected);
  await produceDirectly(cluster, '12345');
  await bench.waitForLocalStart(6n);
  return { old, elected };
}

scenario("after an unclean election, all replicas serve only the records of the new leader's log (KAFKA-15241)", lossy, async (cluster) => {
  const bench = await TieringBench.create(cluster, unclean);
  const { old, elected } = await diverge(cluster, bench);
  expect(await bench.readAll()).toBe('ab12345');

  cluster.start(old);
  await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 2);
  cluster.crash(elected);

  expect(await bench.logStartOffset()).toBe(0n);
  expect(await bench.readAll()).toBe('ab12345');
});

scenario('a second unclean election makes the tiered records of the original log readable again', lossy, async (cluster) => {
  const bench = await TieringBench.create(cluster, unclean);
  const { old, elected } = await diverge(cluster, bench);

  cluster.crash(elected);
  cluster.start(old);
  await cluster.waitUntil(() => cluster.leaderOf('orders') === old);

  expect(await bench.readAll()).toBe('abxyz');
});

scenario(
  "a follower rejoins the ISR if its log diverges from the leader's log below the follower's local log start offset",
  lossy,
  async (cluster) => {
    const bench = await TieringBench.create(cluster, unclean);
    const [old, elected] = [cluster.leaderOf('orders'), cluster.followersOf('orders')[0]!];
    await bench.produceAndTier('ab');
    cluster.crash(elected);
    bench.faults.put = true;
    await bench.produce('vwxyz');
    await electUncleanly(cluster, bench, elected);
    bench.faults.put = false;
    await produceDirectly(cluster, '123');
    await bench.waitForLocalStart(4n);
    // The first leader keeps its records local, so it cannot respond with OFFSET_MOVED_TO_TIERED_STORAGE.
    bench.faults.put = true;
    await electUncleanly(cluster, bench, old);

    cluster.start(elected);
    await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 2);
    cluster.crash(old);

    expect(await bench.readAll()).toBe('abvwxyz');
  },
);

const lossyShortBackup = tieringOptions({ brokers: 5, mayLose: true, properties: shortBackupProperties });

scenario(
  'after a second unclean election, the leader never combines its log with tiered records of a diverged log',
  lossyShortBackup,
  async (cluster) => {
    const bench = await TieringBench.create(cluster, unclean);
    cluster.history.allowRetention(bench.topicId);
    const { old, elected } = await diverge(cluster, bench);
    await cluster.runForMs(3000);

    cluster.crash(elected);
    cluster.start(old);
    await cluster.waitUntil(() => cluster.leaderOf('orders') === old);

    expect(await bench.readAll()).toBe('z');
    expect(cluster.timeline.lines.join('\n')).toContain('an unclean election has lost the tiered records');
  },
);

scenario(
  'after the only replica has lost its disk, the partition keeps its log start offset and accepts new records',
  { ...three, mayLose: true },
  async (cluster) => {
    const bench = await TieringBench.create(cluster, { ...unclean, replicationFactor: 1 });
    await bench.produceAndTier('abcde');
    await bench.deleteRecords(2n);
    const name = cluster.leaderOf('orders');

    cluster.crash(name);
    cluster.cluster.replaceDisk(name);
    cluster.start(name);
    await cluster.waitUntilReady();
    const { leaderEpoch, replicas } = cluster.partitionImage('orders');
    const { id: leaderId, epoch: brokerEpoch } = cluster.cluster.latestImage!.brokers.get(replicas[0]!)!;
    const partitions = [{ topicId: bench.topicId, partition: 0, leaderEpoch, leaderId, brokerEpoch }];
    await cluster.waitFor(bench.client.send(bench.client.chooseBroker(), electDesignatedLeaders, { partitions }));
    await bench.produceAndTier('123');

    expect(await bench.logStartOffset()).toBe(2n);
    expect(await bench.readAll()).toBe('123');
  },
);
