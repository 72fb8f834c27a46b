/** Restores unusual logs into three brokers. restore-topic.slow.test.ts tests the command with a real bucket. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { describeSettings, restoreTopic, TopicInUseError } from '#admin';
import { commitBatch, fakePoint } from '#admin/restore/testing.ts';
import { createCommandClient } from '#cli/command-client.ts';
import { type Cluster, committedOffsets, createTopic, RemoteCluster } from '#client';
import { NetworkError, NodeClock } from '#platform';
import { buildRecordBatch } from '#protocol';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { restoreRecords } from '#protocol/extensions/restore-records.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { KafkaClient } from '../../support/kafka-client.ts';

const client = createCommandClient({ usesPrivateApis: true });
let brokers: BrokersInProcess;
let cluster: Cluster;
let kafka: KafkaClient;

beforeAll(async () => {
  brokers = await BrokersInProcess.start(3, { 'offsets.topic.num.partitions': '1', 'group.initial.rebalance.delay.ms': '0' });
  const bootstrap = brokers.brokers.map(({ port }) => ({ host: 'localhost', port }));
  cluster = new RemoteCluster({ client, clock: new NodeClock(), bootstrap, retryTimeoutMs: 15_000 });
  kafka = new KafkaClient(brokers.bootstrap);
});

afterAll(async () => {
  client.close();
  kafka.close();
  await brokers[Symbol.asyncDispose]();
});

const batchAt = (baseOffset: bigint, more: object = {}) =>
  buildRecordBatch({ baseOffset, timestamp: Date.now(), records: [{ key: `key ${baseOffset}`, value: 'value' }], ...more });

async function offsetsOf(topic: string, from = 0n, partition = 0): Promise<bigint[]> {
  await kafka.refresh();
  return (await kafka.readCommitted(topic, partition, from)).records.map(({ offset }) => offset);
}

async function ownSettingsOf(name: string): Promise<Record<string, string | null>> {
  const settings = await describeSettings(cluster, { kind: 'topic', name });
  return Object.fromEntries(settings.filter(({ source }) => source === 'topic').map(({ name, value }) => [name, value]));
}

/** The cluster, with a function that wraps each request. */
function intercept(wrap: (key: number, request: unknown, send: () => Promise<unknown>) => Promise<unknown>): Cluster {
  const send = (...request: Parameters<Cluster['send']>) => wrap(request[1].key, request[2], () => cluster.send(...request));
  const { clock, retryTimeoutMs, metadata, hasLiveMetadata, decompression } = cluster;
  return { clock, retryTimeoutMs, metadata, hasLiveMetadata, decompression, refresh: (names) => cluster.refresh(names), send } as Cluster;
}

test('a restored compacted log keeps its start offset, gaps and end offset on all replicas, even beyond offset 2^32', async () => {
  const start = 2n ** 32n + 1n;
  const divided = batchAt(start - 1n, { records: ['deleted', 'kept'].map((key) => ({ key, value: '' })) });
  const log = { batches: [divided, batchAt(start + 10n), batchAt(2n ** 33n)], startOffset: start, endOffset: 2n ** 33n + 5n };
  const point = fakePoint([log], { settings: { 'cleanup.policy': 'compact', 'leader.replication.throttled.replicas': '0:4' } });

  const { warnings } = await restoreTopic(cluster, point, { topic: 'orders', as: 'gaps' });

  expect(await offsetsOf('gaps', start)).toEqual([start, start + 10n, 2n ** 33n]);
  const logs = brokers.brokers.map((broker) => broker.replicaManager.partitions.replica('gaps', 0)!.log);
  expect(logs.map(({ logStartOffset, logEndOffset }) => [logStartOffset, logEndOffset])).toEqual(Array(3).fill([start, log.endOffset]));
  await expect.poll(() => ownSettingsOf('gaps')).toEqual({ 'cleanup.policy': 'compact' });
  expect(warnings).toEqual(['gaps has 3 replicas instead of 4.']);
});

test('a topic restore blocks producers and other restores, and resumes after an interruption or lost responses', async () => {
  const point = fakePoint([{ batches: [0n, 1n, 2n, 3n].map((offset) => batchAt(offset)) }]);
  const options = { topic: 'orders', as: 'resumed' };
  const stop = new AbortController();
  const onProgress = (bytes: number) => bytes > 0 && stop.abort(new Error('interrupted'));
  await expect(restoreTopic(cluster, point, { ...options, signal: stop.signal, onProgress })).rejects.toThrow('interrupted');
  expect(await offsetsOf('resumed')).toEqual([0n]);
  expect(await kafka.produce('resumed', 0, batchAt(0n))).toMatchObject({ errorCode: 'NOT_ENOUGH_REPLICAS' });
  await expect(restoreTopic(cluster, { ...point, sequence: 6 }, options)).rejects.toThrow(TopicInUseError);

  let count = 0;
  const losing = intercept(async (key, _, send) => {
    const response = await send();
    if (key === restoreRecords.key && count++ % 2 === 0) throw new NetworkError('ECONNRESET', 'the response was lost');
    return response;
  });
  await restoreTopic(losing, point, options);

  expect(await offsetsOf('resumed')).toEqual([0n, 1n, 2n, 3n]);
  await expect.poll(() => kafka.produce('resumed', 0, batchAt(0n))).toMatchObject({ errorCode: 'NONE', baseOffset: 4n });
  await expect(restoreTopic(cluster, point, options)).rejects.toThrow('has had records');
});

test('a restore into an existing empty topic adds the missing partitions and settings, and can keep expired records', async () => {
  await createTopic(cluster, { name: 'empty', partitions: 1, settings: { 'segment.ms': '77777' } });
  const settings = { 'segment.ms': '11111', 'retention.ms': '60000' };
  const point = fakePoint([{ batches: [batchAt(0n)] }, { batches: [batchAt(3n, { timestamp: 1000 })] }], { settings });

  await expect(restoreTopic(cluster, point, { topic: 'orders', as: 'empty' })).rejects.toThrow('orders has retention.ms=60000');
  await restoreTopic(cluster, point, { topic: 'orders', as: 'empty', keepExpired: true });

  expect([await offsetsOf('empty'), await offsetsOf('empty', 0n, 1)]).toEqual([[0n], [3n]]);
  await expect.poll(() => ownSettingsOf('empty')).toEqual({ 'retention.ms': '-1', 'segment.ms': '77777' });
});

test('a tiered topic is restored as an ordinary topic if the cluster has no bucket', async () => {
  const point = fakePoint([{ batches: [batchAt(0n)] }], { settings: { 'remote.storage.enable': 'true' } });

  const { warnings } = await restoreTopic(cluster, point, { topic: 'orders', as: 'tiered' });

  expect(await offsetsOf('tiered')).toEqual([0n]);
  expect(warnings[0]).toContain('remote.storage.enable');
});

test('a restore fails and changes nothing if a producer writes to the empty target topic just before the restore reserves it', async () => {
  await createTopic(cluster, { name: 'raced', partitions: 1 });
  await kafka.refresh();
  const racing = intercept(async (_, request, send) => {
    if (JSON.stringify((request as { resources?: unknown }).resources ?? '').includes('checking'))
      await kafka.produce('raced', 0, batchAt(0n));
    return send();
  });
  const point = fakePoint([{ batches: [batchAt(0n), batchAt(1n)] }], { settings: { 'retention.ms': '60000' } });

  await expect(restoreTopic(racing, point, { topic: 'orders', as: 'raced' })).rejects.toThrow(TopicInUseError);

  expect(await offsetsOf('raced')).toEqual([0n]);
  await expect.poll(() => ownSettingsOf('raced')).toEqual({});
});

test('a restore sets the offsets of groups without members, and lists the groups that have members', async () => {
  const commits = ['idle', 'busy'].map((group, index) => commitBatch({ group, offset: 1n }, { baseOffset: BigInt(index) }));
  const point = fakePoint([{ batches: [batchAt(0n)] }], { commits });
  await committedOffsets(cluster, 'busy');
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
  const join = { groupId: 'busy', memberId: '', sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000, protocolType: 'consumer', protocols };
  expect(await cluster.send(await kafka.coordinatorOf('busy'), joinGroup, join, { maxVersion: 3 })).toMatchObject({ errorCode: 'NONE' });

  await restoreTopic(cluster, point, { topic: 'orders', as: 'unread', restoresOffsets: false });
  const { groups } = await restoreTopic(cluster, point, { topic: 'orders', as: 'read' });

  expect(groups).toEqual({ restored: ['idle'], skipped: [{ groupId: 'busy', reason: 'it has members' }] });
  expect(await committedOffsets(cluster, 'idle')).toEqual([{ topic: 'read', partition: 0, offset: 1n, leaderEpoch: -1, metadata: 'note' }]);
});
