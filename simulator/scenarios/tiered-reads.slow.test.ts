import { expect } from 'vitest';
import { defaultBucketLimits } from '#bucket';
import { claimRecords, IdleWorkers, prepareShareGroup } from '#client';
import { configResourceCodes } from '#metadata';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { offsetForLeaderEpoch } from '#protocol/apis/offset-for-leader-epoch.ts';
import { scenario } from './scenario.ts';
import { TieringBench, tieredConfigs, tieringOptions } from './tiering-bench.ts';
import { TransactionTestBench } from './transaction-bench.ts';

const single = tieringOptions({ brokers: 1 });

scenario('consumers and ListOffsets find the records that are only in the bucket', single, async (cluster) => {
  const bench = await TieringBench.create(cluster);
  await bench.produce('abc');
  const beforeD = BigInt(Math.floor(bench.client.clock.now()));
  await bench.produceAndTier('defg');

  expect(await bench.readAll()).toBe('abcdefg');
  const offsets: bigint[] = [];
  for (const timestamp of [-2n, -4n, -5n, -6n, -3n, 0n, beforeD]) offsets.push((await bench.listOffset(timestamp)).offset);
  expect(offsets).toEqual([0n, 6n, 6n, 7n, 6n, 0n, 3n]);

  await cluster.alterConfigs([{ type: 'topic', name: 'orders', configs: { 'local.retention.bytes': '0' } }]);
  await bench.waitForLocalStart(7n);
  expect((await bench.listOffset(-3n)).offset).toBe(6n);
  expect(await bench.readAll()).toBe('abcdefg');
});

scenario('a slow bucket delays only the partitions that need it', single, async (cluster) => {
  const bench = await TieringBench.create(cluster, { partitions: 2 });
  await bench.produce('x', 1);
  await bench.produceAndTier('abc');
  bench.faults.getDelayMs = 900;

  const both = await bench.fetch([0n, 0n]);
  expect(both).toMatchObject({ errorCode: 'NONE', values: ['', 'x'], highWatermark: 3n });
  expect(both.tookMs).toBeLessThan(50);

  const alone = await bench.fetch([0n], { sessionEpoch: 0 });
  expect(alone.values).toEqual(['']);
  expect(Math.round(alone.tookMs / 100)).toBe(5);
  expect((await bench.listOffset(0n, 100)).errorCode).toBe('REQUEST_TIMED_OUT');

  const woken = await bench.fetch([], { sessionId: alone.sessionId, sessionEpoch: 1, maxWaitMs: 9000, minBytes: 1 });
  expect(woken.values).toEqual(['ab']);
  expect(woken.tookMs).toBeLessThan(400);
  expect(bench.downloads).toBe(1);
});

scenario('an HTTP read waits for a slow bucket, instead of reporting the end of the topic', single, async (cluster) => {
  const bench = await TieringBench.create(cluster);
  await bench.produceAndTier('abcde');
  bench.faults.getDelayMs = 1200;

  const path = '/v1/topics/orders/records?from=earliest';
  const response = await cluster.waitFor(cluster.sendHttpRequest(cluster.names[0]!, { method: 'GET', path }));

  expect(response).toEqual({ status: 200, body: expect.stringContaining('"value":"a"') });
});

const sharing = tieringOptions({
  brokers: 1,
  properties: { 'offsets.topic.num.partitions': '1', 'share.coordinator.state.topic.num.partitions': '1' },
});

scenario('a share group starts with the tiered records', sharing, async (cluster) => {
  const bench = await TieringBench.create(cluster);
  await bench.produceAndTier('abcde');
  const client = bench.client.remoteCluster(10_000);
  const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }];
  await bench.send(incrementalAlterConfigs, {
    resources: [{ resourceType: configResourceCodes.group, resourceName: 'workers', configs }],
    validateOnly: false,
  });
  await cluster.waitFor(client.refresh(['orders']));
  await cluster.waitFor(prepareShareGroup(client, 'workers', 'member', ['orders']));
  bench.faults.getDelayMs = 200;

  const topics = [client.metadata.topics.byName('orders')!];
  const options = { groupId: 'workers', memberId: 'member', topics, limits: { records: 2, bytes: 1000 }, waitMs: 0 };
  const { random } = bench.client;
  const claimed = await cluster.waitFor(claimRecords(client, { ...options, random, idleWorkers: new IdleWorkers(client, random) }));

  expect(claimed?.records.map(({ record }) => String(record.value))).toEqual(['a', 'b']);
});

scenario(
  'a damaged pack is reported, is never served or skipped, and is readable after its repair (KAFKA-15511)',
  single,
  async (cluster) => {
    const bench = await TieringBench.create(cluster);
    await bench.produceAndTier('a');
    await cluster.runForMs(500);
    await bench.produceAndTier('bc');
    const [name] = bench.packsWith('a');
    const intact = cluster.store.objects.get(name!)!;
    cluster.store.objects.set(name!, Buffer.from(intact).map((byte) => byte ^ Number(byte === 'a'.charCodeAt(0))) as Buffer);

    const failed = await bench.fetch([0n]);

    expect(failed).toMatchObject({ errorCode: 'KAFKA_STORAGE_ERROR', values: [''] });
    expect(failed.tookMs).toBeGreaterThan(400);
    expect(cluster.timeline.lines.join('\n')).toContain(`could not read orders-0 from the bucket at offset 0: memory:/${name} is damaged`);
    expect((await bench.fetch([1n])).values).toEqual(['b']);
    cluster.store.objects.set(name!, intact);
    expect(await bench.readAll()).toBe('abc');
  },
);

const limits = { ...defaultBucketLimits, mergedExtents: 3, mergeIntervalMs: 6000, sweepIntervalMs: 1000 };

scenario(
  'a reader finds tiered records after a merge of packs has moved them to another pack',
  { ...single, bucket: { limits } },
  async (cluster) => {
    const bench = await TieringBench.create(cluster);
    for (const value of 'abcde') {
      await cluster.runForMs(400);
      await bench.produce(value);
    }
    await bench.waitForLocalStart(4n);
    const [original] = bench.packsWith('c');
    expect((await bench.fetch([3n])).values).toEqual(['d']);

    await cluster.waitUntil(() => !cluster.store.objects.has(original!));

    expect(await bench.fetch([2n])).toMatchObject({ errorCode: 'NONE', values: ['cd'] });
  },
);

scenario('the leader epochs of tiered records never make a consumer detect a log truncation', single, async (cluster) => {
  const bench = await TieringBench.create(cluster);
  await bench.produce('ab');
  const { leaderEpoch } = cluster.partitionImage('orders');
  cluster.crash(cluster.names[0]!);
  cluster.start(cluster.names[0]!);
  await bench.produceAndTier('cde');

  const topics = [{ topic: 'orders', partitions: [{ partition: 0, currentLeaderEpoch: -1, leaderEpoch }] }];
  const [found] = (await bench.send(offsetForLeaderEpoch, { replicaId: -1, topics })).topics[0]!.partitions;

  expect(found!.endOffset).toBeGreaterThanOrEqual(2n);
  expect(await bench.fetch([2n], {}, leaderEpoch)).toMatchObject({ divergingEpoch: { epoch: -1 }, values: [expect.stringMatching(/^c/)] });
});

const transactional = tieringOptions({
  brokers: 1,
  isTransactional: true,
  properties: { 'transaction.state.log.num.partitions': '1' },
});

scenario(
  'an open transaction stays on the local disk, and an aborted transaction stays hidden after it is tiered',
  transactional,
  async (cluster) => {
    const transactions = await TransactionTestBench.createWithOrdersTopic(cluster, { configs: tieredConfigs });
    const bench = new TieringBench(cluster, cluster.cluster.latestImage!.topics.byName('orders')!.id);
    const [slow, fast] = [await transactions.startProducer('slow'), await transactions.startProducer('fast')];
    await transactions.beginAndWrite(slow);
    const committed = [await transactions.runTransaction(fast), await transactions.runTransaction(fast)];
    await cluster.runForMs(1500);
    expect(bench.leader().log.logStartOffset).toBe(0n);

    await transactions.endTransaction(slow, false);
    committed.push(await transactions.runTransaction(fast));
    await bench.waitForLocalStart(6n);

    expect(await transactions.readAndCheckAll()).toEqual(committed);
  },
);
