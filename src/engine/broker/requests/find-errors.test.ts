import { expect, test } from 'vitest';
import { findErrors } from './find-errors.ts';

const topicOf = (id: string) => (id === 'id-of-orders' ? 'orders' : undefined);

test('the error of a partition names its topic, even if the response contains only the topic id', () => {
  const fetched = { errorCode: 'NONE', responses: [{ topicId: 'id-of-orders', partitions: [{ errorCode: 'NOT_LEADER_OR_FOLLOWER' }] }] };
  const produced = {
    responses: [{ name: 'bills', partitionResponses: [{ errorCode: 'TOPIC_AUTHORIZATION_FAILED', errorMessage: 'denied' }] }],
  };

  expect(findErrors(fetched, topicOf)).toEqual([{ error: 'NOT_LEADER_OR_FOLLOWER', topic: 'orders' }]);
  expect(findErrors(produced, topicOf)).toEqual([{ error: 'TOPIC_AUTHORIZATION_FAILED', topic: 'bills', message: 'denied' }]);
});

test('the same error of many partitions is reported once', () => {
  const partitions = Array.from({ length: 100 }, () => ({ errorCode: 'NOT_LEADER_OR_FOLLOWER' }));

  expect(findErrors({ topics: [{ name: 'orders', partitions }] }, topicOf)).toHaveLength(1);
});

test('a response with 100,000 partitions is not searched completely', () => {
  let reads = 0;
  const partition = {
    get errorCode() {
      reads++;
      return 'NONE';
    },
  };

  findErrors({ topics: [{ name: 'orders', partitions: Array(100_000).fill(partition) }] }, topicOf);

  expect(reads).toBeLessThan(10_000);
});
