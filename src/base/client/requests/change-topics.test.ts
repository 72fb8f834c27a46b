import { expect, test } from 'vitest';
import { NetworkError } from '#platform';
import { FakeCluster } from '../testing.ts';
import { UnknownOutcomeError } from '../unknown-outcome.ts';
import { createTopic, deleteTopic } from './change-topics.ts';

const created = (errorCode: string) => ({ topics: [{ name: 'orders', errorCode, errorMessage: null }] });

test('createTopic() is repeated if the broker is no longer the controller', async () => {
  const cluster = new FakeCluster();
  const errors = ['NOT_CONTROLLER', 'NONE'];
  cluster.intercept = () => created(errors.shift()!);

  expect(await createTopic(cluster, { name: 'orders' })).toMatchObject({ name: 'orders' });
  expect(cluster.sent).toHaveLength(2);
});

test.each([
  ['topic orders already exists', 'topic orders already exists'],
  ["Topic 'orders' already exists.", "Topic 'orders' already exists."],
  ['too many partitions', 'topic orders: too many partitions'],
])('the error for a response with the message %j contains the topic name exactly once', async (errorMessage, expected) => {
  const cluster = new FakeCluster();
  cluster.intercept = () => ({ topics: [{ name: 'orders', errorCode: 'INVALID_REQUEST', errorMessage }] });

  await expect(createTopic(cluster, { name: 'orders' })).rejects.toThrow(new RegExp(`^${expected}$`));
});

test('createTopic() reports an unknown outcome if a response was lost and the topic exists', async () => {
  const cluster = new FakeCluster();
  cluster.intercept = () => {
    if (cluster.sent.length === 1) throw new NetworkError('ECONNRESET', 'reset');
    return created('TOPIC_ALREADY_EXISTS');
  };

  await expect(createTopic(cluster, { name: 'orders' })).rejects.toThrow(UnknownOutcomeError);
});

test('deleteTopic() succeeds if a response was lost and the topic no longer exists', async () => {
  const cluster = new FakeCluster();
  cluster.intercept = () => {
    if (cluster.sent.length === 1) throw new NetworkError('ECONNRESET', 'reset');
    return { responses: [{ name: 'orders', topicId: '', errorCode: 'UNKNOWN_TOPIC_OR_PARTITION', errorMessage: null }] };
  };

  await deleteTopic(cluster, 'orders');

  await expect(deleteTopic(cluster, 'orders')).rejects.toMatchObject({ errorName: 'UNKNOWN_TOPIC_OR_PARTITION' });
});
