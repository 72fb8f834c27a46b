import { expect, test } from 'vitest';
import { createLeaderLink } from './leader-link.ts';
import { readMetadata } from './read-metadata.ts';
import { FakeCluster } from './testing.ts';

const unknownTopicId = 'AAAAAAAAAAAAAAAAAAAAAA';

test('a producer keeps the leaders it knows if a restarted broker does not know the topic yet', async () => {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 1);
  const topic = (await readMetadata(cluster, ['orders'])).topics.get('orders')!;
  const link = createLeaderLink(cluster, topic, 0);
  const unknown = { name: 'orders', topicId: unknownTopicId, errorCode: 'LEADER_NOT_AVAILABLE', partitions: [] };
  cluster.intercept = ({ api }) => (api === 'Metadata' ? { brokers: [], topics: [unknown] } : undefined);

  await link.refresh();

  expect(link.leader()).toMatchObject({ leader: 1 });
});
