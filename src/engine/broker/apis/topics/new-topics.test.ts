import { expect, test } from 'vitest';
import type { MetadataDelta } from '#metadata';
import { SimulatedWorld } from '#simulated';
import { NewTopics } from './new-topics.ts';

const topicCreation = {
  topics: { deleted: [], changedPartitions: [{ topic: { name: 'orders' }, before: undefined }] },
} as unknown as MetadataDelta;

test.each([
  { what: 'a broker never opens its partitions', confirm: () => new Promise(() => {}), atMost: 3_000 },
  { what: 'the controller is unreachable', confirm: () => Promise.reject(new Error('the controller is unreachable')), atMost: 0 },
])('only the first requests for a new topic wait until all brokers have it, even if $what', async ({ confirm, atMost }) => {
  const world = new SimulatedWorld({ seed: 'new topics' });
  const { clock } = world.node('broker').platform;
  const topics = new NewTopics({ clock, confirm });
  topics.trackNewTopics(topicCreation);

  await world.finish(Promise.all([topics.waitUntilOnAllBrokers(['orders']), topics.waitUntilOnAllBrokers(['orders', 'other'])]));

  expect(world.nowMs).toBeLessThanOrEqual(atMost);
  expect(topics.waitUntilOnAllBrokers(['orders'])).toBeUndefined();
});
