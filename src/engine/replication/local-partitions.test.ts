import { expect, test } from 'vitest';
import { topicRecords } from '#metadata/testing.ts';
import { KafkaError } from '#protocol';
import { LocalPartitions, replicaKey } from './local-partitions.ts';
import { Host, nodeId, ordersId, recreatedOrdersId, TestMetadataLog } from './testing.ts';

test.each([
  { state: 'online', failure: undefined, expected: 'NOT_LEADER_OR_FOLLOWER', because: 'the replica is not open yet' },
  { state: 'online', failure: new KafkaError('CORRUPT_MESSAGE'), expected: 'CORRUPT_MESSAGE', because: 'the replica has failed' },
  { state: 'offline', failure: undefined, expected: 'KAFKA_STORAGE_ERROR', because: 'the data directory has failed' },
] as const)('a request for a missing replica fails with $expected: $because', async ({ state, failure, expected }) => {
  const { partitions } = await createPartitions(state);
  if (failure !== undefined) partitions.offline.set(replicaKey(ordersId, 0), { topicId: ordersId, index: 0, failure });

  expect(() => partitions.leader('orders', 0)).toThrow(expect.objectContaining({ errorName: expected }));
});

test('a request finds a replica only if its topic id matches the topic of the replica', async () => {
  const { host, partitions } = await createPartitions('online');
  const partition = await host.leader();

  partitions.add(partition);

  expect(partitions.leader('orders', 0, 1, ordersId)).toBe(partition);
  expect(() => partitions.leader('orders', 0, 1, recreatedOrdersId)).toThrow(
    expect.objectContaining({ errorName: 'NOT_LEADER_OR_FOLLOWER' }),
  );
});

test('removing a replica does not remove the replica of a recreated topic', async () => {
  const { host, partitions } = await createPartitions('online');
  const old = await host.leader();
  const current = host.createPartition(old.log);
  partitions.add(old);
  partitions.add(current);

  partitions.remove(old);
  expect(partitions.all()).toEqual([current]);
  partitions.remove(current);

  expect([partitions.all(), partitions.hasTopic('orders')]).toEqual([[], false]);
});

/** Creates the registry of a broker that has a replica of orders-0 according to the metadata. */
async function createPartitions(state: 'online' | 'offline') {
  const host = await Host.start();
  const metadata = new TestMetadataLog(host, []);
  metadata.commit(...topicRecords('orders', ordersId, [nodeId]));
  return { host, partitions: new LocalPartitions({ nodeId, logDirectory: { state }, image: () => metadata.loader.image }) };
}
