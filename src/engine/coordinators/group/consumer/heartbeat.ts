import { KafkaError } from '#protocol';
import type { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponseInput } from '#protocol/apis/consumer-group-heartbeat.ts';
import type { Subscriber } from '../classic/join-request.ts';
import { type Assignment, isSameAssignment, isSubset, toAssignment, toTopicPartitions } from '../modern/assignment.ts';
import { leaveEpoch, staticLeaveEpoch } from '../modern/epochs.ts';
import { checkGroupSize, checkMemberEpoch, heartbeatIntervalOf, heartbeatResponse, requireValid } from '../modern/heartbeat.ts';
import { hasAssignmentChanged, reconcile } from '../modern/reconcile.ts';
import { cancelMemberTimers, type RemoveTimedOutMember, updateRevocationTimeout } from '../modern/sessions.ts';
import { bytesOfConsumerMember } from '../state-bytes.ts';
import { assignors } from './assignors/index.ts';
import { createMember } from './consumer-group.ts';
import { type ConsumerGroupDraft, selectAssignor } from './draft.ts';
import { type ConsumerMember, hasSameMemberRecord, hasSameSubscription } from './member.ts';
import { currentAssignmentRecord, memberRecord, memberTombstones, targetAssignmentRecord } from './member-records.ts';
import { deleteUnusedRegexes, evaluateRegex } from './regexes.ts';
import { restartConsumerSession } from './sessions.ts';

/**
 * Validates the fields of a ConsumerGroupHeartbeat request.
 * @throws KafkaError INVALID_REQUEST, UNSUPPORTED_ASSIGNOR
 */
export function validateHeartbeat(request: ConsumerGroupHeartbeatRequest, apiVersion: number): void {
  const { memberId, memberEpoch, instanceId, rackId, topicPartitions, serverAssignor } = request;
  requireValid(request.groupId !== '', 'the group id is empty');
  requireValid(instanceId !== '', 'the instance id is empty');
  requireValid(rackId !== '', 'the rack id is empty');
  requireValid(memberEpoch >= staticLeaveEpoch, `invalid member epoch ${memberEpoch}`);
  requireValid(memberId !== '' || (memberEpoch === 0 && apiVersion === 0), 'the member id is missing');
  if (memberEpoch === staticLeaveEpoch) requireValid(instanceId !== null, 'only static members can leave temporarily');
  if (memberEpoch === 0) {
    requireValid(request.rebalanceTimeoutMs !== -1, 'a joining member must send its rebalance timeout');
    requireValid(topicPartitions?.length === 0, 'a joining member must not own partitions');
    requireValid(
      request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null,
      'a joining member must send its subscription',
    );
  }
  if (serverAssignor !== null && !assignors.some(({ name }) => name === serverAssignor)) {
    const known = assignors.map(({ name }) => name).join(', ');
    throw new KafkaError('UNSUPPORTED_ASSIGNOR', `there is no server-side assignor ${serverAssignor}; use one of: ${known}`);
  }
}

/**
 * Processes ConsumerGroupHeartbeat: stores changes to the member's subscription, and returns its assignment.
 * @throws KafkaError if the request is rejected
 */
export function processHeartbeat(
  draft: ConsumerGroupDraft,
  request: ConsumerGroupHeartbeatRequest,
  caller: Subscriber,
  fence: RemoveTimedOutMember,
): ConsumerGroupHeartbeatResponseInput {
  const { builder, groupId } = draft;
  draft.mayDescribe = caller.mayDescribe;
  const owned = request.topicPartitions === null ? undefined : toAssignment(request.topicPartitions);
  const previous = findOrCreateMember(draft, request, owned);
  const isNew = !draft.group.members.has(previous.memberId);
  const updated: ConsumerMember = {
    ...previous,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    instanceId: request.instanceId ?? previous.instanceId,
    rackId: request.rackId ?? previous.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? previous.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? previous.serverAssignor,
    subscribedTopicNames: request.subscribedTopicNames ?? previous.subscribedTopicNames,
    subscribedTopicRegex: request.subscribedTopicRegex === null ? previous.subscribedTopicRegex : request.subscribedTopicRegex || null,
    classic: undefined,
  };
  const member = updateMember(draft, previous, updated, isNew, owned, fence);
  const isFullRequest =
    request.memberEpoch === 0 ||
    (request.rebalanceTimeoutMs !== -1 &&
      (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
      owned !== undefined);
  const assignment =
    isFullRequest || !isSameAssignment(previous.assigned, member.assigned) ? { topicPartitions: toTopicPartitions(member.assigned) } : null;
  return {
    ...heartbeatResponse(member, heartbeatIntervalOf(draft.group.isAssigning, builder.services.configOf(groupId).heartbeatIntervalMs)),
    assignment,
  };
}

/**
 * Stores a member's changed subscription, and updates the target assignment of the group. Then moves the member's current assignment
 * towards its target assignment. The member does not get partitions that other members have not revoked yet.
 */
export function updateMember(
  draft: ConsumerGroupDraft,
  previous: ConsumerMember,
  updated: ConsumerMember,
  isNew: boolean,
  owned: Assignment | undefined,
  fence: RemoveTimedOutMember,
): ConsumerMember {
  const { builder, groupId } = draft;
  const { memberId } = updated;
  if (updated.subscribedTopicRegex !== null && !draft.group.topicsByRegex.has(updated.subscribedTopicRegex))
    evaluateRegex(draft, updated.subscribedTopicRegex);
  if (isNew || !hasSameMemberRecord(previous, updated)) {
    builder.services.memory.checkRoom(bytesOfConsumerMember(updated) - (isNew ? 0 : bytesOfConsumerMember(previous)), isNew);
    draft.writeRecords(memberRecord(groupId, updated));
    if (previous.subscribedTopicRegex !== updated.subscribedTopicRegex) deleteUnusedRegexes(draft);
  }
  const hasNewAssignor = () =>
    previous.serverAssignor !== updated.serverAssignor && selectAssignor(draft.original) !== selectAssignor(draft.group);
  if (isNew || !hasSameSubscription(previous, updated) || hasNewAssignor()) draft.bumpGroupEpoch();
  else draft.bumpEpochIfTopicsChanged();
  draft.updateTargetAssignment();
  const target = { epoch: draft.group.targetEpoch, assignment: draft.group.targetAssignments.get(memberId) ?? new Map() };
  const member = reconcile(updated, target, owned, (topicId, partition) => {
    const owner = draft.group.ownerOf(topicId, partition);
    return owner !== undefined && owner !== memberId;
  });
  if (isNew || hasAssignmentChanged(updated, member)) draft.writeRecords(currentAssignmentRecord(groupId, member));
  restartConsumerSession(groupId, member, builder, fence);
  updateRevocationTimeout(groupId, updated, member, member.rebalanceTimeoutMs, builder, fence);
  return member;
}

/**
 * Processes the last heartbeat of a member that leaves. Member epoch -1 removes the member. With member epoch -2, a static member leaves
 * temporarily and keeps its partitions.
 */
export function processLeaveHeartbeat(
  draft: ConsumerGroupDraft,
  { memberId, memberEpoch, instanceId }: Pick<ConsumerGroupHeartbeatRequest, 'memberId' | 'memberEpoch' | 'instanceId'>,
): ConsumerGroupHeartbeatResponseInput {
  const member = draft.group.member(memberId, instanceId);
  if (memberEpoch === staticLeaveEpoch)
    draft.writeRecords(
      currentAssignmentRecord(draft.groupId, {
        ...member,
        memberEpoch: staticLeaveEpoch,
        previousMemberEpoch: staticLeaveEpoch,
        pendingRevocation: new Map(),
        state: 'stable',
      }),
    );
  else removeMember(draft, member);
  return { ...heartbeatResponse({ memberId, memberEpoch }, 0), assignment: null };
}

export function isLeaving(memberEpoch: number): boolean {
  return memberEpoch === leaveEpoch || memberEpoch === staticLeaveEpoch;
}

/** Removes a member from the group. The remaining members get the partitions of the removed member with the next target assignment. */
export function removeMember(draft: ConsumerGroupDraft, { memberId }: ConsumerMember): void {
  cancelMemberTimers(draft.groupId, memberId, draft.builder);
  draft.writeRecords(...memberTombstones(draft.groupId, memberId));
  deleteUnusedRegexes(draft);
  draft.bumpGroupEpoch();
}

function findOrCreateMember(
  draft: ConsumerGroupDraft,
  request: ConsumerGroupHeartbeatRequest,
  owned: Assignment | undefined,
): ConsumerMember {
  const { memberEpoch, instanceId } = request;
  const memberId = request.memberId === '' ? draft.builder.services.generateMemberId() : request.memberId;
  const { group } = draft;
  const known = group.members.get(memberId);
  if (instanceId !== null) {
    const currentMemberId = group.memberIdByInstanceId.get(instanceId);
    if (currentMemberId === undefined && memberEpoch !== 0)
      throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${group.groupId} has no static member ${instanceId}`);
    if (currentMemberId !== undefined && currentMemberId !== memberId) {
      if (memberEpoch !== 0)
        throw new KafkaError(
          'FENCED_INSTANCE_ID',
          `static member ${instanceId} has rejoined group ${group.groupId} with a different member id`,
        );
      return replaceStaticMember(draft, group.members.get(currentMemberId)!, memberId);
    }
  }
  if (known !== undefined) {
    checkMemberEpoch(known, memberEpoch, owned !== undefined && isSubset(owned, known.assigned));
    return known;
  }
  if (memberEpoch !== 0) throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${group.groupId} has no member ${memberId}`);
  checkGroupSize(group, draft.builder.services.config.consumerMaxSize, 'group.consumer.max.size');
  return createMember(memberId);
}

/**
 * Replaces a restarted static member with its new incarnation. The new incarnation has a different member id, and gets the assignment of
 * the old incarnation (G6).
 * @throws KafkaError UNRELEASED_INSTANCE_ID if the old incarnation has not left
 */
export function replaceStaticMember(draft: ConsumerGroupDraft, previous: ConsumerMember, memberId: string): ConsumerMember {
  if (previous.classic === undefined && previous.memberEpoch !== staticLeaveEpoch) {
    throw new KafkaError('UNRELEASED_INSTANCE_ID', `static member ${previous.instanceId} is still active with a different member id`);
  }
  const { groupId } = draft;
  const target = draft.group.targetAssignments.get(previous.memberId) ?? new Map();
  cancelMemberTimers(groupId, previous.memberId, draft.builder);
  draft.writeRecords(...memberTombstones(groupId, previous.memberId));
  const member: ConsumerMember = { ...previous, memberId, memberEpoch: 0, previousMemberEpoch: -1, state: 'stable' };
  draft.writeRecords(
    memberRecord(groupId, member),
    targetAssignmentRecord(groupId, memberId, target),
    currentAssignmentRecord(groupId, member),
  );
  return member;
}
