import type { ShareGroupDescribeResponseInput } from '#protocol/apis/share-group-describe.ts';
import type { TopicsImage } from '../decision-builder.ts';
import { describeAssignment } from '../modern/assignment.ts';
import type { ShareGroup } from './share-group.ts';

export type DescribedShareGroup = Omit<
  ShareGroupDescribeResponseInput['groups'][number],
  'groupId' | 'errorCode' | 'errorMessage' | 'authorizedOperations'
>;

export function describeShareGroup(group: ShareGroup, topics: TopicsImage): DescribedShareGroup {
  return {
    groupState: group.stateName,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.targetEpoch,
    assignorName: 'simple',
    members: [...group.members.values()].map(({ memberId, rackId, memberEpoch, clientId, clientHost, subscribedTopicNames, assigned }) => ({
      memberId,
      rackId,
      memberEpoch,
      clientId,
      clientHost,
      subscribedTopicNames: [...subscribedTopicNames],
      assignment: describeAssignment(assigned, topics),
    })),
  };
}
