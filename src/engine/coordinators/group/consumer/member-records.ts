import { type Assignment, toTopicPartitions } from '../modern/assignment.ts';
import type { ConsumerGroupRecord } from '../records.ts';
import { type ConsumerMember, memberStateCodes } from './member.ts';

/** Creates the record with a member's subscription and settings (ConsumerGroupMemberMetadata). */
export function memberRecord(groupId: string, member: ConsumerMember): ConsumerGroupRecord {
  const { memberId, instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs, serverAssignor, classic } = member;
  return {
    kind: 'member',
    key: { groupId, memberId },
    value: {
      instanceId,
      rackId,
      clientId,
      clientHost,
      subscribedTopicNames: [...member.subscribedTopicNames].sort(),
      subscribedTopicRegex: member.subscribedTopicRegex,
      rebalanceTimeoutMs,
      serverAssignor,
      classicMemberMetadata:
        classic === undefined ? null : { sessionTimeoutMs: classic.sessionTimeoutMs, supportedProtocols: [...classic.protocols] },
    },
  };
}

/** Creates the record with a member's target assignment (ConsumerGroupTargetAssignmentMember). */
export function targetAssignmentRecord(groupId: string, memberId: string, target: Assignment): ConsumerGroupRecord {
  return { kind: 'target-member', key: { groupId, memberId }, value: { topicPartitions: toTopicPartitions(target) } };
}

/** Creates the record with a member's epoch and current assignment (ConsumerGroupCurrentMemberAssignment). */
export function currentAssignmentRecord(groupId: string, member: ConsumerMember): ConsumerGroupRecord {
  const { memberId, memberEpoch, previousMemberEpoch, state, assigned, pendingRevocation, assignmentEpochs } = member;
  const topics = (assignment: Assignment) =>
    toTopicPartitions(assignment).map(({ topicId, partitions }) => ({
      topicId,
      partitions,
      assignmentEpochs: partitions.map((partition) => assignmentEpochs.get(topicId)!.get(partition)!),
    }));
  return {
    kind: 'current-member',
    key: { groupId, memberId },
    value: {
      memberEpoch,
      previousMemberEpoch,
      state: memberStateCodes[state],
      assignedPartitions: topics(assigned),
      partitionsPendingRevocation: topics(pendingRevocation),
    },
  };
}

/** Creates tombstones for all records of a consumer group member. */
export function memberTombstones(groupId: string, memberId: string): ConsumerGroupRecord[] {
  const key = { groupId, memberId };
  return [
    { kind: 'current-member', key, value: null },
    { kind: 'target-member', key, value: null },
    { kind: 'member', key, value: null },
  ];
}
