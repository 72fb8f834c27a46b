import { shareGroupDescribe } from '#protocol/apis/share-group-describe.ts';
import { handler } from '../../requests/handler.ts';
import { checkMayDescribeTopics, describeEachGroup, failedGroup } from '../groups/describe-each-group.ts';
import { checkGroupFeature } from '../groups/group-features.ts';
import type { ShareDependencies } from './dependencies.ts';

/** ShareGroupDescribe: returns the state and members of share groups (KIP-932). */
export const handleShareGroupDescribe = handler(
  shareGroupDescribe,
  {
    versions: '1',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({ throttleTimeMs: 0, groups: request.groupIds.map((groupId) => failedGroup(groupId, error)) }),
  },
  (request, { caller }, { clock, groups, image }: ShareDependencies) => {
    checkGroupFeature('share', image());
    const describe = async (groupId: string) => {
      const found = await groups.run('describe', groupId, caller, (coordinator) => coordinator.share.describe(groupId));
      const topics = found.members.flatMap(({ assignment }) => assignment.topicPartitions.map(({ topicName }) => topicName));
      checkMayDescribeTopics(topics, caller);
      return found;
    };
    return describeEachGroup(request, caller, clock, describe, failedGroup);
  },
);
