import { expect, test } from 'vitest';
import { KafkaError } from '#protocol';
import { finishSteps } from '#util';
import type { PartitionQuota } from './controller-api.ts';
import { createPartitions } from './create-partitions.ts';
import { createTopics } from './create-topics.ts';
import { deleteTopics } from './delete-topics.ts';
import { createTopicRequest, TestCluster } from './testing.ts';

/** A quota that allows requests until the limit is reached. */
function quotaOf(limit: number): PartitionQuota {
  let charged = 0;
  return {
    restart: () => {
      charged = 0;
    },
    charge: (partitions) => {
      if (charged >= limit) throw new KafkaError('THROTTLING_QUOTA_EXCEEDED');
      charged += partitions;
    },
  };
}

test('a client that exceeds its partition quota can neither create topics, add partitions, nor delete topics', () => {
  const cluster = new TestCluster().startBrokers(1, 2, 3);
  const topics = ['a', 'b', 'c'].map((name) => createTopicRequest(name, { numPartitions: 2 }));

  const created = finishSteps(createTopics(cluster.controller, { topics, timeoutMs: 1, validateOnly: false }, 7, quotaOf(3)));
  cluster.createTopics(topics);
  const added = createPartitions(
    cluster.controller,
    { topics: ['a', 'b'].map((name) => ({ name, count: 4, assignments: null })), timeoutMs: 1, validateOnly: false },
    { partitionQuota: quotaOf(2) },
  );
  const deleted = deleteTopics(cluster.controller, { topics: [], topicNames: ['a', 'b'], timeoutMs: 1 }, 5, quotaOf(1));

  expect(created.response.topics.map(({ errorCode }) => errorCode)).toEqual(['NONE', 'NONE', 'THROTTLING_QUOTA_EXCEEDED']);
  expect(created.records.filter(({ name }) => name === 'TopicRecord')).toHaveLength(2);
  expect(added.response.results.map(({ errorCode }) => errorCode)).toEqual(['NONE', 'THROTTLING_QUOTA_EXCEEDED']);
  expect(added.records).toHaveLength(2);
  expect(deleted.response.responses.map(({ errorCode }) => errorCode)).toEqual(['NONE', 'THROTTLING_QUOTA_EXCEEDED']);
  expect(deleted.records).toHaveLength(1);
});
