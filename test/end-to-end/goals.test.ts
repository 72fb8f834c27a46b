import { expect, test } from 'vitest';
import { alterGoals, readGoalProgress } from '#admin';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { BrokersInProcess } from '../support/brokers-in-process.ts';

test('a cluster shrinks from three brokers to one broker, which has all partitions and is the only voter', async () => {
  await using brokers = await BrokersInProcess.start(3);
  const [retiring, , staying] = brokers.brokers;
  const { cluster } = staying!;
  const topics = [{ name: 'orders', numPartitions: 6, replicationFactor: 3, assignments: [], configs: [] }];
  await cluster.send('controller', createTopics, { topics, timeoutMs: 10_000 });

  await expect(alterGoals(cluster, { retire: [1, 2] })).rejects.toThrow('1 broker would stay, but topic orders has 3 replicas');
  const plan = await alterGoals(cluster, { retire: [1, 2], allowFewerReplicas: true });
  await expect.poll(async () => (await readGoalProgress(cluster)).retired.toSorted()).toEqual([1, 2]);

  expect(plan).toMatchObject({ remainingMoves: 6, fewerReplicas: [{ topic: 'orders', from: 3, to: 1 }], votersAfter: [3] });
  expect(staying!.raft.voters.map(({ id }) => id)).toEqual([3]);
  expect(cluster.metadata.topics.byName('orders')!.partitions.map(({ replicas }) => replicas.join())).toEqual(Array(6).fill('3'));
  await expect.poll(() => retiring!.status.readiness().why).toContain('broker 1 is retired');
});
