import { expect, test } from 'vitest';
import { applyRecords, EffectiveConfigs, emptyImage } from '#metadata';
import { configRecord } from '#metadata/testing.ts';
import { isCollected } from '#platform/node/optimizations/testing.ts';
import { TestBroker } from '../../testing.ts';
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

test('the list of throttled replicas of a deleted topic does not stay in memory', async () => {
  const configs = new EffectiveConfigs({ nodeId: 1, properties: new Map([['follower.replication.throttled.rate', '1000']]) });
  const throttled = new ThrottledReplicas(configs, 'follower');
  const throttleTopic = () => {
    const name = 'follower.replication.throttled.replicas';
    const image = applyRecords([configRecord(2, 'orders', name, '0:1')]);
    expect(throttled.settings(image).includes('orders', 0)).toBe(true);
    return new WeakRef(configs.topic(image, 'orders', name));
  };

  const list = throttleTopic();
  const afterDeletion = throttled.settings(emptyImage);

  expect(await isCollected(list)).toBe(true);
  expect(afterDeletion.bytesPerSecond).toBe(1000);
});
