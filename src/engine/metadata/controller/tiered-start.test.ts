import { expect, test } from 'vitest';
import { createTopicRequest, TestCluster } from './testing.ts';
import { tieredStartRecord } from './tiered-start.ts';

function createTieredTopic(configs: Record<string, string> = {}, { name = 'orders', hasBucket = true } = {}) {
  const cluster = new TestCluster({ properties: { 'remote.log.storage.system.enable': String(hasBucket) } }).startBrokers(1, 2, 3);
  const all = Object.entries({ 'remote.storage.enable': 'true', ...configs }).map(([key, value]) => ({ name: key, value }));
  const [result] = cluster.createTopics([createTopicRequest(name, { numPartitions: 1, replicationFactor: 3, configs: all })]);
  /** Raises the start as the uploader does, with the epochs that an earlier cut has seen. */
  const raise = (offset: bigint, { leaderEpoch, partitionEpoch } = cluster.partition(name)) => {
    const start = { topicId: cluster.image.topics.byName(name)!.id, partition: 0, offset, leaderEpoch, partitionEpoch };
    cluster.execute({ records: [tieredStartRecord(cluster.image, start) ?? []].flat(), response: undefined });
    return cluster.partition(name).tieredLogStartOffset;
  };
  return { cluster, result: result!, raise };
}

test.each([
  [{}, { hasBucket: false }, '--bucket'],
  [{}, { name: '__consumer_offsets' }, 'internal topic'],
  [{ 'cleanup.policy': 'delete,compact' }, {}, 'cleanup.policy=compact'],
  [{ 'local.retention.bytes': '11', 'retention.bytes': '10' }, {}, 'must not exceed retention.bytes, 10'],
  [{ 'local.retention.ms': '-1' }, {}, 'must not exceed retention.ms, 604800000'],
  [{ 'local.retention.ms': '5', 'remote.log.copy.disable': 'true' }, {}, 'because remote.log.copy.disable is true'],
])('remote.storage.enable is refused with %j and %j', (configs, options, message) => {
  expect(createTieredTopic(configs, options).result).toMatchObject({
    errorCode: 'INVALID_CONFIG',
    errorMessage: expect.stringContaining(message),
  });
});

test('a tiered topic cannot become compacted, and its tiering can be disabled only with remote.log.delete.on.disable', () => {
  const { cluster, raise } = createTieredTopic({ 'local.retention.ms': '5', 'retention.ms': '-1' });
  raise(7n);

  expect(cluster.setConfig('orders', 'cleanup.policy', 'compact').errorCode).toBe('INVALID_CONFIG');
  expect(cluster.setConfig('orders', 'remote.storage.enable', 'false').errorMessage).toContain('remote.log.delete.on.disable=true');
  cluster.setConfig('orders', 'remote.log.delete.on.disable', 'true');
  expect(cluster.partition('orders').tieredLogStartOffset).toBe(7n);
  cluster.setConfig('orders', 'remote.storage.enable', 'false');
  expect(cluster.partition('orders').tieredLogStartOffset).toBe(-1n);
});

test('a cut with an old partition epoch does not start tiering, and a cut with an old leader epoch deletes no records', () => {
  const { cluster, raise } = createTieredTopic();
  const first = cluster.partition('orders');
  cluster.alterPartition('orders', [1, 2]);

  expect(raise(3n, first)).toBe(-1n);
  expect(raise(3n)).toBe(3n);
  expect(raise(5n, first)).toBe(5n);
  expect(raise(4n)).toBe(5n);

  cluster.advanceClock(10_000, 2, 3);
  expect(cluster.partition('orders').leader).toBe(2);
  expect(raise(9n, first)).toBe(5n);
});
