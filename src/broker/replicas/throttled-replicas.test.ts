import { expect, test } from 'vitest';
import { EffectiveConfigs } from '#metadata';
import { configRecord } from '#metadata/testing.ts';
import { TestBroker } from '../testing.ts';
import { ThrottledReplicas } from './throttled-replicas.ts';

test.each([
  { replicas: '0:1,2:1,1:2', expected: [0, 2], because: 'the replica of partition 1 is on broker 2' },
  { replicas: '*', expected: [0, 1, 2], because: '* matches all replicas' },
  { replicas: '', expected: [], because: 'the list is empty' },
])('with throttled replicas $replicas, broker 1 throttles partitions $expected: $because', async ({ replicas, expected }) => {
  const broker = await TestBroker.start();
  broker.commitMetadata(configRecord(2, 'orders', 'follower.replication.throttled.replicas', replicas));
  const throttled = new ThrottledReplicas(new EffectiveConfigs({ nodeId: 1 }), 'follower');

  const { includes } = throttled.settings(broker.image);

  expect([0, 1, 2].filter((partition) => includes('orders', partition))).toEqual(expected);
});
