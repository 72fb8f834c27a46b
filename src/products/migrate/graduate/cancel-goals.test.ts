import { expect, test } from 'vitest';
import { goalRecords, readGoals } from '#metadata';
import { createReplicatedCluster } from '#metadata/controller/testing.ts';
import { cancelGoals } from './cancel-goals.ts';

test('cancelGoals cancels and reports each unfinished goal, and a retired broker stays retired unless it has registered again', () => {
  const cluster = createReplicatedCluster().startBrokers(4);
  const goals = {
    retiring: [3],
    balance: true,
    replicationFactors: new Map([[cluster.image.topics.byName('orders')!.id, 2]]),
    throttledRate: 1024,
    retired: new Map([4, 5].map((id) => [id, 'directory'])),
  };
  cluster.execute({ records: goalRecords(cluster.image, goals), response: undefined });
  cluster.reassign('orders', [1, 2, 4]);

  const { records, notices } = cancelGoals(cluster.image, 'Apache Kafka');
  cluster.execute({ records: [...records], response: undefined });

  expect(notices.map((notice) => notice.split('.')[0])).toEqual([
    'Cancelled the retirement of broker 3',
    'Cancelled the balance',
    'Cancelled the change of topic orders to 2 replicas',
    'Apache Kafka will finish 1 running move, without the throttle',
  ]);
  expect(readGoals(cluster.image)).toEqual({
    retiring: [],
    removedVoters: new Map(),
    balance: false,
    replicationFactors: new Map(),
    retired: new Map([[5, 'directory']]),
  });
  expect(cancelGoals(cluster.image, 'kafka-lite-cluster')).toEqual({ records: [], notices: [] });
});
