import { expect, test } from 'vitest';
import { commitOffsets, deleteOffsets, describeGroup, UnknownOutcomeError } from '#client';
import { FakeCluster, idOf, TickClock } from '#client/testing.ts';
import { NetworkError } from '#platform';
import { deleteGroup } from './delete-group.ts';

const createCluster = () => new FakeCluster(Object.assign(new TickClock(), { speed: 10 }));

test('deleteGroup() succeeds if the first response was lost and the retry returns GROUP_ID_NOT_FOUND', async () => {
  const cluster = createCluster();
  cluster.offsets.set('readers', new Map());
  let attempts = 0;
  cluster.intercept = ({ api }) => {
    if (api !== 'DeleteGroups' || attempts++ > 0) return undefined;
    // The coordinator deletes the group, but the response is lost.
    cluster.offsets.delete('readers');
    throw new NetworkError('ECONNRESET', 'reset');
  };

  await deleteGroup(cluster, 'readers');

  expect(attempts).toBe(2);
  await expect(deleteGroup(cluster, 'readers')).rejects.toMatchObject({ errorName: 'GROUP_ID_NOT_FOUND' });
});

test('a request for a group is sent again to the new coordinator if the coordinator has moved', async () => {
  const cluster = createCluster();
  cluster.offsets.set('readers', new Map());
  const errors = ['NOT_COORDINATOR', 'COORDINATOR_LOAD_IN_PROGRESS', 'COORDINATOR_NOT_AVAILABLE'];
  cluster.intercept = ({ api }) =>
    api === 'DeleteGroups' && errors.length > 0 ? { results: [{ groupId: 'readers', errorCode: errors.shift() }] } : undefined;

  await deleteGroup(cluster, 'readers');

  expect(cluster.sent.filter(({ api }) => api === 'FindCoordinator')).toHaveLength(4);
  expect(cluster.offsets.has('readers')).toBe(false);
});

test('deleteGroup() throws UnknownOutcomeError if no coordinator responds', async () => {
  const cluster = createCluster();
  cluster.intercept = ({ api }) => {
    if (api === 'DeleteGroups') throw new NetworkError('ECONNRESET', 'reset');
  };

  await expect(deleteGroup(cluster, 'readers')).rejects.toThrow(UnknownOutcomeError);
});

test('commitOffsets() throws UnknownOutcomeError if the first response was lost and the retry fails', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  let attempts = 0;
  cluster.intercept = ({ api }) => {
    if (api !== 'OffsetCommit') return undefined;
    if (attempts++ === 0) throw new NetworkError('ECONNRESET', 'reset');
    // The request fails because a member has joined in the meantime.
    return { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode: 'UNKNOWN_MEMBER_ID' }] }] };
  };

  await expect(commitOffsets(cluster, 'readers', [{ topic: 'orders', partition: 0, offset: 7n }])).rejects.toThrow(
    'may or may not have taken effect',
  );
});

test('deleteOffsets() succeeds if the first response was lost and the group no longer exists', async () => {
  const cluster = createCluster();
  let attempts = 0;
  cluster.intercept = ({ api }) => {
    if (api !== 'OffsetDelete') return undefined;
    if (attempts++ === 0) throw new NetworkError('ECONNRESET', 'reset');
    return { errorCode: 'GROUP_ID_NOT_FOUND', topics: [] };
  };

  expect(await deleteOffsets(cluster, 'readers', [{ topic: 'orders', partition: 0 }])).toEqual([
    { topic: 'orders', partition: 0, errorCode: 'NONE' },
  ]);
});

test('a read-only group request that gets no response fails with NETWORK_EXCEPTION', async () => {
  const cluster = createCluster();
  cluster.intercept = ({ api }) => {
    if (api === 'ConsumerGroupDescribe') throw new NetworkError('ECONNRESET', 'reset');
  };

  await expect(describeGroup(cluster, 'readers')).rejects.toMatchObject({ errorName: 'NETWORK_EXCEPTION' });
});

test('commitOffsets() throws UnknownOutcomeError if every attempt fails with COORDINATOR_NOT_AVAILABLE', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  cluster.intercept = ({ api }) =>
    api === 'OffsetCommit'
      ? { topics: [{ topicId: idOf('orders'), partitions: [{ partitionIndex: 0, errorCode: 'COORDINATOR_NOT_AVAILABLE' }] }] }
      : undefined;

  await expect(commitOffsets(cluster, 'readers', [{ topic: 'orders', partition: 0, offset: 1n }])).rejects.toThrow(UnknownOutcomeError);
});

test('deleteGroup() fails and lists the members if the group is not empty', async () => {
  const cluster = createCluster();
  cluster.members.set('readers', ['alice', 'bob', 'carol', 'dave']);

  await expect(deleteGroup(cluster, 'readers')).rejects.toMatchObject({
    errorName: 'NON_EMPTY_GROUP',
    message: expect.stringMatching(/has 4 members: alice .*, bob .*, carol .* and 1 more\. It cannot be deleted/),
  });
});
