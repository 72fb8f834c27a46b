import { expect, test } from 'vitest';
import { FakeCluster, idOf } from '#client/testing.ts';
import { findTopicGroups } from './topic-groups.ts';

const topic = { name: 'orders', id: idOf('orders'), partitions: 1 };

test('findTopicGroups() finds groups with offsets for the topic, and new members without offsets', async () => {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 1);
  cluster.offsets.set('billing', new Map([['orders-0', 7n]]));
  const states = { billing: 'classic', idle: 'classic', workers: 'share', joining: 'share' };
  const member = { memberId: 'a', assignment: { topicPartitions: [{ topicName: 'orders', partitions: [0] }] } };
  cluster.intercept = ({ to, api, request }) => {
    switch (api) {
      case 'ListGroups':
        return {
          groups:
            to !== 1
              ? []
              : Object.entries(states).map(([groupId, groupType]) => ({
                  groupId,
                  groupType,
                  groupState: groupType === 'share' ? 'Stable' : 'Empty',
                })),
        };
      case 'DescribeShareGroupOffsets':
        return {
          groups: (request as { groups: { groupId: string }[] }).groups.map(({ groupId }) => ({
            groupId,
            topics: [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: groupId === 'workers' ? 3n : -1n }] }],
          })),
        };
      case 'ShareGroupDescribe':
        return {
          groups: [
            { groupId: 'workers', members: [] },
            { groupId: 'joining', members: [member] },
          ],
        };
      default:
        return undefined;
    }
  };

  const groups = await findTopicGroups(cluster, topic);

  expect(groups.map(({ groupId, members, offsets }) => [groupId, members, offsets.map(({ offset }) => offset)])).toEqual([
    ['billing', 0, [7n]],
    ['joining', 1, []],
    ['workers', 0, [3n]],
  ]);
});
