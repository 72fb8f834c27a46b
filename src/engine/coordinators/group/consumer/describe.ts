import type { TopicsImage } from '../decision-builder.ts';
import { type DescribedAssignment, describeAssignment, emptyAssignment, mergeAssignments } from '../modern/assignment.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { selectAssignor } from './draft.ts';

export interface DescribedConsumerGroup {
  readonly groupState: string;
  readonly groupEpoch: number;
  readonly assignmentEpoch: number;
  readonly assignorName: string;
  readonly members: readonly {
    readonly memberId: string;
    readonly instanceId: string | null;
    readonly rackId: string | null;
    readonly memberEpoch: number;
    readonly clientId: string;
    readonly clientHost: string;
    readonly subscribedTopicNames: readonly string[];
    readonly subscribedTopicRegex: string;
    readonly assignment: DescribedAssignment;
    readonly targetAssignment: DescribedAssignment;
    /** Protocol that the member uses: 0 for the classic protocol, 1 for the consumer protocol. */
    readonly memberType: number;
  }[];
}

/** Builds the ConsumerGroupDescribe response, with the current and target assignment of each member. */
export function describeConsumerGroup(group: ConsumerGroup, topics: TopicsImage): DescribedConsumerGroup {
  return {
    groupState: group.stateName,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.targetEpoch,
    assignorName: selectAssignor(group).name,
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      memberEpoch: member.memberEpoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: member.subscribedTopicNames,
      subscribedTopicRegex: member.subscribedTopicRegex ?? '',
      assignment: describeAssignment(mergeAssignments(member.assigned, member.pendingRevocation), topics),
      targetAssignment: describeAssignment(group.targetAssignments.get(member.memberId) ?? emptyAssignment, topics),
      memberType: member.classic === undefined ? 1 : 0,
    })),
  };
}
