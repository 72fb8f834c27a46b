import { expect, onTestFinished, vi } from 'vitest';
import { Bucket, defaultBucketLimits, type PointChoice, RestoreSource } from '#bucket';
import { ObjectStoreError } from '#platform';
import { batchesIn } from '#protocol';
import { cutSteps } from '#protocol/extensions/backup.ts';
import { CutParticipant } from '../../src/engine/broker/services/bucket/cut-participant.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const key = Buffer.alloc(32, 7);
const limits = { ...defaultBucketLimits, mergedExtents: 3, entriesPerCatalog: 4, mergeIntervalMs: 1000, sweepIntervalMs: 1000 };
const properties = { 'bucket.upload.interval.ms': '500', 'bucket.retention.ms': '30000' };

/** The values of a topic in a restore point. */
function readBackup(cluster: ScenarioCluster, topic: string, choice?: PointChoice): Promise<string[]> {
  const read = async () => {
    const bucket = new Bucket({ store: cluster.store, key }, cluster.world.node('client').platform);
    const point = await (await RestoreSource.open(bucket, { takesLease: false })).findPoint(choice);
    const values: string[] = [];
    for (const partition of point.partitions().filter((each) => each.topic === topic))
      for await (const records of point.read(partition))
        for (const batch of batchesIn(records)) values.push(...Array.from(batch.records(), ({ value }) => String(value)));
    expect((await point.readMetadata()).image.topics.byName(topic) !== undefined).toBe(values.length > 0);
    return values;
  };
  return cluster.waitFor(read());
}

scenario(
  'the backup continues on the next controller, and keeps earlier points',
  { brokers: 3, properties, bucket: { key, limits }, seeds: 1 },
  async (cluster) => {
    await cluster.createTopic('orders');
    const produce = async (values: string[]) => {
      for (const value of values) {
        await cluster.produce('orders', value);
        await cluster.runForMs(600);
      }
    };
    await produce(['a', 'b', 'c', 'd']);
    const atMs = cluster.world.node('client').platform.clock.now();

    cluster.crash(cluster.cluster.controller!);
    await cluster.runForMs(500);
    await produce(['e', 'f', 'g']);
    await cluster.runForMs(3000);

    expect(await readBackup(cluster, 'orders')).toEqual([...'abcdefg']);
    expect(await readBackup(cluster, 'orders', { atMs })).toEqual([...'abcd']);
    await cluster.runForMs(2000);
    expect([...cluster.store.objects.keys()].filter((name) => name.startsWith('packs/')).length).toBeLessThan(7);
  },
);

scenario(
  'a broker that responds late to a cut delays writes by at most 0.5 s, and a later cut succeeds',
  { brokers: 3, properties, bucket: { key, limits }, seeds: 1 },
  async (cluster) => {
    await cluster.createTopic('orders');
    const values = Array.from({ length: 30 }, (_, index) => `${index}`);
    await cluster.produce('orders', values[0]!);
    const { handle } = CutParticipant.prototype;
    let holds = 0;
    const spy = vi.spyOn(CutParticipant.prototype, 'handle').mockImplementation(async function (this: CutParticipant, request) {
      const response = await handle.call(this, request);
      if (request.step === cutSteps.hold && ++holds === 3) await new Promise<void>((resolve) => cluster.world.after(1500, resolve));
      return response;
    });
    onTestFinished(() => spy.mockRestore());

    let longestMs = 0;
    for (const value of values.slice(1)) {
      const startedAt = cluster.world.nowMs;
      await cluster.produce('orders', value);
      longestMs = Math.max(longestMs, cluster.world.nowMs - startedAt);
      await cluster.runForMs(30);
    }
    await cluster.runForMs(3000);

    expect(longestMs).toBeGreaterThan(400);
    expect(longestMs).toBeLessThan(550);
    expect(await readBackup(cluster, 'orders')).toEqual(values);
  },
);

scenario(
  'a broker that stops first gets the newest records into the backup',
  { brokers: 3, bucket: { key }, seeds: 1 },
  async (cluster) => {
    await cluster.createTopic('orders');
    await cluster.produce('orders', 'last');
    const name = cluster.names.find((each) => each !== cluster.cluster.controller)!;

    await cluster.waitFor(cluster.cluster.broker(name)!.backup.close());

    expect(await readBackup(cluster, 'orders')).toEqual(['last']);
  },
);

scenario(
  'KAFKA-15241: after an unclean election, earlier points keep the old history, and new points have the new one',
  { brokers: 3, properties, bucket: { key, limits }, seeds: 1, mayLose: true },
  async (cluster) => {
    await cluster.createTopic('orders', {
      replicationFactor: 2,
      configs: { 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' },
    });
    await cluster.produce('orders', 'a');
    const [leader, follower] = [cluster.leaderOf('orders'), cluster.followersOf('orders')[0]!];
    cluster.crash(follower);
    for (const value of 'bc') await cluster.produce('orders', value);
    await cluster.runForMs(4000);
    const atMs = cluster.world.node('client').platform.clock.now();

    cluster.crash(leader);
    cluster.start(follower);
    await cluster.waitUntil(() => cluster.cluster.broker(follower)?.partitions.replica('orders', 0)?.leaderEpoch !== undefined);
    // The new history reaches the same offset before the next cut.
    for (const value of 'XY') await cluster.produceOnce(follower, 'orders', value);
    await cluster.runForMs(3000);

    expect(await readBackup(cluster, 'orders')).toEqual([...'aXY']);
    expect(await readBackup(cluster, 'orders', { atMs })).toEqual([...'abc']);
  },
);

scenario(
  'while the bucket is unreachable for long, retention waits until the disk is almost full, and then says what it deletes',
  {
    brokers: 1,
    properties: { ...properties, 'log.retention.check.interval.ms': '1000' },
    bucket: { key, limits },
    seeds: 1,
    cannotRecover: true,
  },
  async (cluster) => {
    const host = cluster.world.node('broker-1');
    await cluster.createTopic('orders', { configs: { 'retention.ms': '5000', 'segment.ms': '1000' } });
    await cluster.produce('orders', 'a');
    await cluster.runForMs(1000);
    const outage = vi.spyOn(cluster.store, 'put').mockRejectedValue(new ObjectStoreError('unavailable', 'no route to the bucket'));
    const { log } = cluster.replicaOn('broker-1', 'orders');
    const hasLogged = (text: string) => cluster.timeline.lines.some((line) => line.includes(text));

    await cluster.runForMs(1000);
    await cluster.produce('orders', 'b');
    await cluster.runForMs(60_000);
    expect([log.logStartOffset, hasLogged('no new restore point: no route to the bucket')]).toEqual([1n, true]);

    host.disk.setFreeBytes(0);
    await cluster.runForMs(10_000);
    expect([log.logStartOffset, hasLogged('not in the bucket yet, because the disk is almost full')]).toEqual([2n, true]);

    host.disk.setFreeBytes(undefined);
    outage.mockRestore();
    await cluster.produce('orders', 'c');
    await cluster.runForMs(2000);
    expect(await readBackup(cluster, 'orders')).toEqual(['c']);
  },
);

scenario(
  'a broker that starts from a stale data directory does not write to the bucket, although it reaches the same metadata offsets',
  { brokers: 1, properties, bucket: { key, limits }, seeds: 1, cannotRecover: true },
  async (cluster) => {
    const continueWith = async (value: string) => {
      cluster.start('broker-1');
      await cluster.waitUntilReady();
      await cluster.produceOnce('broker-1', 'orders', value, { acks: 1 });
      await cluster.runForMs(3000);
    };
    await cluster.createTopic('orders');
    await cluster.produce('orders', 'a');
    cluster.crash('broker-1');
    const goBack = cluster.cluster.backUp();
    await continueWith('b');
    cluster.crash('broker-1');

    goBack();
    await continueWith('X');

    expect(cluster.cluster.broker('broker-1')!.backup.status?.problem).toContain('belongs to another copy of this cluster');
    expect(await readBackup(cluster, 'orders')).toEqual([...'ab']);
  },
);

scenario(
  'the backup continues when snapshots have replaced the metadata log',
  { brokers: 1, properties: { ...properties, 'metadata.log.max.record.bytes.between.snapshots': '1' }, bucket: { key, limits }, seeds: 1 },
  async (cluster) => {
    await cluster.createTopic('orders');
    for (const value of 'ab') {
      await cluster.waitFor(cluster.cluster.stop('broker-1'));
      cluster.start('broker-1');
      await cluster.produce('orders', value);
      await cluster.runForMs(1000);
    }

    expect(await readBackup(cluster, 'orders')).toEqual([...'ab']);
  },
);
