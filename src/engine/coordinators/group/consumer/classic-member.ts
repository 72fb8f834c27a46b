import { encodeMessage, KafkaError } from '#protocol';
import type { HeartbeatRequest } from '#protocol/apis/heartbeat.ts';
import type { JoinGroupResponseInput } from '#protocol/apis/join-group.ts';
import type { SyncGroupRequest, SyncGroupResponseInput } from '#protocol/apis/sync-group.ts';
import { consumerProtocolAssignment } from '#protocol/stored/consumer-protocol.ts';
import { consumerProtocolType, decodeSubscription } from '#protocol/stored/subscription.ts';
import type { JoinRequest } from '../classic/join-request.ts';
import type { MemberProtocol } from '../classic/member.ts';
import { joinErrorResponse } from '../classic/responses.ts';
import type { DecisionBuilder, TopicsImage } from '../decision-builder.ts';
import { type Assignment, eachPartition, toAssignment, toTopicPartitions } from '../modern/assignment.ts';
import { checkGroupSize } from '../modern/heartbeat.ts';
import { type RemoveTimedOutMember, updateRebalanceTimeout } from '../modern/sessions.ts';
import { type ConsumerGroup, createMember } from './consumer-group.ts';
import type { ConsumerGroupDraft } from './draft.ts';
import { replaceStaticMember, updateMember } from './heartbeat.ts';
import type { ClassicMemberMetadata, ConsumerMember } from './member.ts';
import { restartConsumerSession } from './sessions.ts';

/**
 * Processes JoinGroup of a consumer that uses the classic protocol in a consumer group, for example during a rolling upgrade. The
 * coordinator treats the request like a ConsumerGroupHeartbeat. If the member's assignment changes later, its next Heartbeat fails with
 * REBALANCE_IN_PROGRESS, and the member rejoins.
 */
export function joinWithClassicProtocol(draft: ConsumerGroupDraft, join: JoinRequest, fence: RemoveTimedOutMember): void {
  const { builder, groupId } = draft;
  const { canConvertToClassicGroup, canConvertToConsumerGroup } = builder.services.config;
  if (!canConvertToClassicGroup && !canConvertToConsumerGroup)
    throw new KafkaError(
      'INCONSISTENT_GROUP_PROTOCOL',
      `group ${groupId} is a consumer group, and group.consumer.migration.policy is disabled: set group.protocol=consumer`,
    );
  checkProtocols(draft.group, join);
  const subscription = decodeSubscription(join.protocols[0]!.metadata);
  if (subscription === undefined)
    throw new KafkaError('INCONSISTENT_GROUP_PROTOCOL', 'the subscription in the JoinGroup request cannot be decoded');
  if (join.memberId === '' && join.groupInstanceId === null && join.requiresMemberId) {
    builder.respond(joinErrorResponse('MEMBER_ID_REQUIRED', builder.services.generateMemberId()));
    return;
  }
  const { previous, isNew } = findOrCreateMember(draft, join);
  // Reject a client that reports owned partitions but is no longer a member. The coordinator has removed it, and other members now own
  // those partitions. After UNKNOWN_MEMBER_ID, the client releases its partitions and rejoins.
  if (isNew && join.memberId !== '' && subscription.ownedPartitions.some(({ partitions }) => partitions.length > 0))
    throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${groupId} has no member ${join.memberId}`);
  const updated: ConsumerMember = {
    ...previous,
    clientId: join.clientId,
    clientHost: join.clientHost,
    instanceId: join.groupInstanceId ?? previous.instanceId,
    rackId: subscription.rackId ?? previous.rackId,
    rebalanceTimeoutMs: join.rebalanceTimeoutMs,
    subscribedTopicNames: subscription.topics,
    subscribedTopicRegex: null,
    classic: { sessionTimeoutMs: join.sessionTimeoutMs, protocols: join.protocols },
  };
  const owned = toAssignment(
    subscription.ownedPartitions.flatMap(({ topic, partitions }) => {
      const known = builder.services.topics.byName(topic);
      return known === undefined ? [] : [{ topicId: known.id, partitions }];
    }),
  );
  const member = updateMember(draft, previous, updated, isNew, owned, fence);
  // Restarts the rebalance timeout, within which the member must send SyncGroup.
  updateRebalanceTimeout(groupId, member, false, builder, fence);
  updateRebalanceTimeout(groupId, member, true, builder, fence);
  const response: JoinGroupResponseInput = {
    throttleTimeMs: 0,
    errorCode: 'NONE',
    generationId: member.memberEpoch,
    protocolType: consumerProtocolType,
    protocolName: join.protocols[0]!.name,
    leader: '',
    memberId: member.memberId,
    members: [],
  };
  builder.respond(response);
}

/**
 * Processes SyncGroup of a classic protocol member in a consumer group, and returns its assignment.
 * @throws KafkaError if the request is rejected
 */
export function syncWithClassicProtocol(
  draft: ConsumerGroupDraft,
  request: SyncGroupRequest,
  fence: RemoveTimedOutMember,
): SyncGroupResponseInput {
  const { builder, groupId, group } = draft;
  const { member, classic } = findClassicMember(group, request.memberId, request.groupInstanceId);
  checkGeneration(member, request.generationId);
  const [protocol] = classic.protocols;
  if (
    (request.protocolType ?? consumerProtocolType) !== consumerProtocolType ||
    (request.protocolName ?? protocol!.name) !== protocol!.name
  )
    throw new KafkaError(
      'INCONSISTENT_GROUP_PROTOCOL',
      `member ${member.memberId} uses protocol ${protocol!.name} of type ${consumerProtocolType}, but the request has a different protocol name or type`,
    );
  if (group.groupEpoch > member.memberEpoch && member.state !== 'unrevoked') {
    updateRebalanceTimeout(groupId, member, true, builder, fence);
    throw new KafkaError('REBALANCE_IN_PROGRESS');
  }
  updateRebalanceTimeout(groupId, member, false, builder, fence);
  restartConsumerSession(groupId, member, builder, fence);
  return {
    throttleTimeMs: 0,
    errorCode: 'NONE',
    protocolType: request.protocolType,
    protocolName: request.protocolName,
    assignment: encodeClassicAssignment(member.assigned, protocol!, builder.services.topics),
  };
}

/**
 * Processes Heartbeat of a classic protocol member in a consumer group.
 * @throws KafkaError REBALANCE_IN_PROGRESS if the member must rejoin because its assignment has changed; other errors if the request is
 * rejected
 */
export function heartbeatWithClassicProtocol(
  group: ConsumerGroup,
  request: HeartbeatRequest,
  builder: DecisionBuilder,
  fence: RemoveTimedOutMember,
): void {
  const { groupId } = group;
  const { member } = findClassicMember(group, request.memberId, request.groupInstanceId);
  checkGeneration(member, request.generationId);
  restartConsumerSession(groupId, member, builder, fence);
  const canReceivePartitions = member.state === 'unreleased' && !isWaitingForRevocations(group, member);
  if (member.memberEpoch < group.groupEpoch || member.state === 'unrevoked' || canReceivePartitions) {
    updateRebalanceTimeout(groupId, member, true, builder, fence);
    throw new KafkaError('REBALANCE_IN_PROGRESS');
  }
}

/**
 * Encodes an assignment for a classic protocol member. The ConsumerProtocolAssignment gets the same version as the member's subscription.
 */
export function encodeClassicAssignment(assignment: Assignment, { metadata }: MemberProtocol, topics: TopicsImage): Buffer {
  const version = decodeSubscription(metadata)?.version ?? 0;
  const assignedPartitions = toTopicPartitions(assignment).flatMap(({ topicId, partitions }) => {
    const topic = topics.byId(topicId);
    return topic === undefined ? [] : [{ topic: topic.name, partitions }];
  });
  const body = encodeMessage(consumerProtocolAssignment, version, { assignedPartitions, userData: null });
  return Buffer.concat([Buffer.from([0, version]), body]);
}

function findOrCreateMember(draft: ConsumerGroupDraft, join: JoinRequest): { previous: ConsumerMember; isNew: boolean } {
  const { group, builder } = draft;
  const { memberId, groupInstanceId } = join;
  const currentMemberId = groupInstanceId === null ? undefined : group.memberIdByInstanceId.get(groupInstanceId);
  if (currentMemberId !== undefined && memberId === '')
    return {
      previous: replaceStaticMember(
        draft,
        { ...group.members.get(currentMemberId)!, memberEpoch: -2 },
        builder.services.generateMemberId(),
      ),
      isNew: false,
    };
  if (groupInstanceId !== null && memberId !== '') return { previous: group.member(memberId, groupInstanceId), isNew: false };
  const known = group.members.get(memberId);
  if (known !== undefined) return { previous: known, isNew: false };
  checkGroupSize(group, builder.services.config.consumerMaxSize, 'group.consumer.max.size');
  return { previous: createMember(memberId === '' ? builder.services.generateMemberId() : memberId), isNew: true };
}

/** Checks that the joining client shares an assignment protocol with all other classic protocol members of the group. */
function checkProtocols(group: ConsumerGroup, { protocolType, protocols, memberId }: JoinRequest): void {
  const others = [...group.members.values()].filter((member) => member.classic !== undefined && member.memberId !== memberId);
  const isCommon = ({ name }: MemberProtocol) => others.every(({ classic }) => classic!.protocols.some((each) => each.name === name));
  if (protocolType !== consumerProtocolType || !protocols.some(isCommon))
    throw new KafkaError(
      'INCONSISTENT_GROUP_PROTOCOL',
      `the client supports no assignment protocol that all members of group ${group.groupId} support`,
    );
}

function findClassicMember(
  group: ConsumerGroup,
  memberId: string,
  instanceId: string | null,
): { member: ConsumerMember; classic: ClassicMemberMetadata } {
  const member = group.member(memberId, instanceId);
  if (member.classic === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID', `member ${memberId} does not use the classic protocol`);
  return { member, classic: member.classic };
}

function checkGeneration({ memberId, memberEpoch }: ConsumerMember, generationId: number): void {
  if (generationId !== memberEpoch)
    throw new KafkaError(
      'ILLEGAL_GENERATION',
      `member ${memberId} is in generation ${memberEpoch}, but the request has generation ${generationId}`,
    );
}

function isWaitingForRevocations(group: ConsumerGroup, { memberId, assigned }: ConsumerMember): boolean {
  for (const [topicId, partition] of eachPartition(group.targetAssignments.get(memberId) ?? new Map())) {
    if (assigned.get(topicId)?.has(partition)) continue;
    const owner = group.ownerOf(topicId, partition);
    if (owner !== undefined && owner !== memberId) return true;
  }
  return false;
}
