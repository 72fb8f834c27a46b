import { expect, test } from 'vitest';
import { describeGroupWithLag } from '#client';
import { FakeCluster } from '#client/testing.ts';
import { applyOffsetReset, planReset } from './reset.ts';

const partition = { topic: 'orders', partition: 1 };

/** A cluster with a share group that has finished the records before offset 2 of orders-1, and offset 3. */
function clusterWithShareGroup(members: readonly string[]): FakeCluster {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 2);
  cluster.append('orders', 1, { records: Array.from({ length: 5 }, () => ({ value: Buffer.from('tea') })) });
  const group = { groupId: 'packers', groupState: members.length === 0 ? 'Empty' : 'Stable', assignorName: 'simple' };
  const assignment = { topicPartitions: [{ topicName: 'orders', partitions: [1] }] };
  const offset = { partitionIndex: 1, startOffset: 2n, lag: 2n };
  cluster.intercept = ({ api }) => {
    if (api === 'ShareGroupDescribe') return { groups: [{ ...group, members: members.map((memberId) => ({ memberId, assignment })) }] };
    if (api === 'DescribeShareGroupOffsets')
      return { groups: [{ groupId: 'packers', topics: [{ topicName: 'orders', partitions: [offset] }] }] };
    if (api === 'AlterShareGroupOffsets') return { responses: [] };
    return undefined;
  };
  return cluster;
}

test('a share group is described with its start offsets, unfinished records and all members', async () => {
  const { group, offsets } = await describeGroupWithLag(clusterWithShareGroup(['alice', 'bob']), 'packers');

  expect(group).toMatchObject({ type: 'share', state: 'Stable' });
  expect(group.members.map(({ partitions }) => partitions)).toEqual([[partition], [partition]]);
  expect(offsets).toMatchObject([{ ...partition, currentOffset: 2n, logEndOffset: 5n, lag: 2n, member: null }]);
});

test('an offset reset moves the start offsets of a share group', async () => {
  const cluster = clusterWithShareGroup([]);

  const plan = await planReset(cluster, 'packers', [partition], { to: 'shift', by: -1n });
  await applyOffsetReset(cluster, 'packers', plan);

  expect(plan).toEqual([{ ...partition, currentOffset: 2n, newOffset: 1n, logStartOffset: 0n }]);
  expect(cluster.sent.at(-1)).toMatchObject({
    api: 'AlterShareGroupOffsets',
    request: { groupId: 'packers', topics: [{ topicName: 'orders', partitions: [{ partitionIndex: 1, startOffset: 1n }] }] },
  });
});
