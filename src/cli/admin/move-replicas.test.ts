import { expect, test } from 'vitest';
import { planReassignments } from './move-replicas.ts';

/** Creates the metadata of a cluster with one topic. @param replicas the replicas of each partition, the leader first */
function metadataWith(brokers: readonly number[], replicas: readonly number[][], leader?: number) {
  const partitions = replicas.map((ids, partition) => ({ partition, leader: leader ?? ids[0]!, leaderEpoch: 0, isr: [], replicas: ids }));
  return {
    brokers: new Map(brokers.map((id) => [id, { host: 'localhost', port: 9092 + id }])),
    topics: new Map([['orders', { name: 'orders', id: 'id', isInternal: false, partitions }]]),
  };
}

test('each replica moves to the broker with the fewest replicas, and keeps its position in the replica list', () => {
  const metadata = metadataWith(
    [1, 2, 3],
    [
      [4, 1],
      [1, 4],
      [1, 2],
    ],
  );

  expect(planReassignments(4, metadata)).toEqual([
    { topic: 'orders', partition: 0, replicas: [3, 1] },
    { topic: 'orders', partition: 1, replicas: [1, 2] },
  ]);
});

test('the replication factor decreases if all other brokers already have a replica of the partition', () => {
  expect(planReassignments(4, metadataWith([1, 2, 3], [[1, 2, 3, 4]]))).toEqual([{ topic: 'orders', partition: 0, replicas: [1, 2, 3] }]);
});

test('moving the replicas of a partition without a leader fails', () => {
  expect(() => planReassignments(4, metadataWith([1, 2, 3], [[4]], -1))).toThrow('orders-0 has no leader');
});

test('moving replicas away from the only broker fails', () => {
  expect(() => planReassignments(1, metadataWith([1], [[1]]))).toThrow('There is no other broker for orders-0');
});
