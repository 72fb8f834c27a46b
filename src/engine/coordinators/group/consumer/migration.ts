import { decodeMessageAt, InputMeter, KafkaError } from '#protocol';
import { consumerProtocolAssignment } from '#protocol/stored/consumer-protocol.ts';
import { consumerProtocolType, decodeSubscription } from '#protocol/stored/subscription.ts';
import { IdMap } from '#util';
import type { ClassicGroup } from '../classic/classic-group.ts';
import { type ClassicMember, protocolMetadataOf } from '../classic/member.ts';
import { discardClassicGroup, prepareRebalance } from '../classic/rebalance.ts';
import { restartSessionTimeout as extendClassicSession } from '../classic/sessions.ts';
import type { DecisionBuilder, TopicsImage } from '../decision-builder.ts';
import { type Assignment, emptyAssignment, emptyAssignmentEpochs, toAssignment, updateAssignmentEpochs } from '../modern/assignment.ts';
import { cancelMemberTimers, type RemoveTimedOutMember } from '../modern/sessions.ts';
import type { ConsumerGroupRecord } from '../records.ts';
import { encodeClassicAssignment } from './classic-member.ts';
import { ConsumerGroup, createMember } from './consumer-group.ts';
import type { ConsumerGroupDraft } from './draft.ts';
import type { ConsumerMember } from './member.ts';
import { currentAssignmentRecord, memberRecord, targetAssignmentRecord } from './member-records.ts';
import { restartConsumerSession } from './sessions.ts';

/**
 * Converts a classic group to a consumer group when the first member with the consumer protocol joins. The existing members keep their
 * assignments, and continue to use the classic protocol.
 * @throws KafkaError GROUP_ID_NOT_FOUND if the group cannot be converted
 */
export function convertToConsumerGroup(classic: ClassicGroup, builder: DecisionBuilder, fence: RemoveTimedOutMember): ConsumerGroup {
  const { groupId, generationId } = classic;
  const group = new ConsumerGroup(groupId, builder.now.wall);
  if (classic.isTooLargeToDecode) rejectConversion(groupId, 'the subscriptions and assignments of its members are too large');
  const members = [...classic.members.values()].map((member) => toConsumerMember(classic, member, builder.services.topics));
  if (members.length > 0 && !builder.services.config.canConvertToConsumerGroup)
    rejectConversion(groupId, 'group.consumer.migration.policy forbids it');
  if (members.length > builder.services.config.consumerMaxSize)
    rejectConversion(groupId, 'it has more members than group.consumer.max.size');
  discardClassicGroup(classic, builder);
  builder.records.push(...classic.tombstones());
  if (members.length === 0) return group;
  const records: ConsumerGroupRecord[] = [
    ...members.map((member) => memberRecord(groupId, member)),
    { kind: 'consumer-group', key: { groupId }, value: { epoch: generationId, metadataHash: 0n } },
    ...members.map(({ memberId, assigned }) => targetAssignmentRecord(groupId, memberId, assigned)),
    { kind: 'target', key: { groupId }, value: { assignmentEpoch: generationId, assignmentTimestamp: BigInt(builder.now.wall) } },
    ...members.map((member) => currentAssignmentRecord(groupId, member)),
  ];
  for (const record of records) group.apply(record, builder.now.wall);
  builder.records.push(...records);
  for (const member of members) restartConsumerSession(groupId, member, builder, fence);
  return group;
}

/**
 * True if a consumer group can be converted back to a classic group. All remaining members must use the classic protocol, and share an
 * assignment protocol.
 */
export function canConvertToClassicGroup({ members }: ConsumerGroup, builder: DecisionBuilder): boolean {
  const { config } = builder.services;
  if (members.size === 0 || !config.canConvertToClassicGroup || members.size > config.maxSize) return false;
  const [first = [], ...others] = [...members.values()].map(({ classic }) => classic?.protocols.map(({ name }) => name) ?? []);
  return first.some((name) => others.every((names) => names.includes(name)));
}

/**
 * Converts a consumer group back to a classic group, and then starts a rebalance. Until the rebalance completes, every member has its last
 * target assignment.
 */
export function convertToClassicGroup(draft: ConsumerGroupDraft, classic: ClassicGroup): void {
  const { group, builder, groupId } = draft;
  const members = [...group.members.values()];
  for (const { memberId } of members) cancelMemberTimers(groupId, memberId, builder);
  classic.generationId = group.groupEpoch;
  for (const member of members) classic.addMember(toClassicMember(member), consumerProtocolType);
  classic.protocolName = classic.selectProtocol();
  const assignments = members.map((member): [string, Buffer] => {
    const protocol = member.classic!.protocols.find(({ name }) => name === classic.protocolName)!;
    return [
      member.memberId,
      encodeClassicAssignment(group.targetAssignments.get(member.memberId) ?? emptyAssignment, protocol, builder.services.topics),
    ];
  });
  builder.records.push(...group.tombstones(), classic.toRecord(builder.now.wall, new IdMap(assignments)));
  builder.services.timers.set(`downgraded ${groupId}`, builder.now.monotonic, (later) => {
    const now = later.services.groupOf(groupId);
    if (now?.type !== 'classic') return;
    for (const member of (now as ClassicGroup).members.values()) extendClassicSession(now as ClassicGroup, member, later);
    if (!now.isEmpty) prepareRebalance(now as ClassicGroup, later);
  });
}

function toConsumerMember(group: ClassicGroup, member: ClassicMember, topics: TopicsImage): ConsumerMember {
  const { memberId, groupInstanceId: instanceId, clientId, clientHost, rebalanceTimeoutMs, sessionTimeoutMs, protocols } = member;
  const subscription = decodeSubscription(protocolMetadataOf(member, group.protocolName ?? protocols[0]?.name ?? ''));
  if (group.protocolType !== consumerProtocolType || subscription === undefined)
    rejectConversion(group.groupId, 'the subscriptions of its members cannot be decoded');
  const { generationId } = group;
  const assigned = decodeClassicAssignment(group.groupId, member, topics);
  return {
    ...createMember(memberId),
    memberEpoch: generationId,
    previousMemberEpoch: generationId,
    instanceId,
    rackId: subscription.rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    subscribedTopicNames: subscription.topics,
    assigned,
    assignmentEpochs: updateAssignmentEpochs(assigned, emptyAssignmentEpochs, generationId),
    classic: { sessionTimeoutMs, protocols },
  };
}

function decodeClassicAssignment(groupId: string, { assignment }: ClassicMember, topics: TopicsImage): Assignment {
  if (assignment.length < 2) return emptyAssignment;
  const version = Math.min(assignment.readInt16BE(0), 3);
  const { assignedPartitions, userData } = decodeMessageAt(consumerProtocolAssignment, version, assignment, 2, new InputMeter()).value;
  if (userData !== null && userData.length > 0)
    rejectConversion(groupId, 'the user data of its assignor would be lost. Switch to a default assignor first, or stop all members');
  return toAssignment(
    assignedPartitions.flatMap(({ topic, partitions }) => {
      const known = topics.byName(topic);
      return known === undefined ? [] : [{ topicId: known.id, partitions }];
    }),
  );
}

function toClassicMember({ memberId, instanceId, clientId, clientHost, rebalanceTimeoutMs, classic }: ConsumerMember): ClassicMember {
  return {
    memberId,
    groupInstanceId: instanceId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    sessionTimeoutMs: classic!.sessionTimeoutMs,
    protocols: classic!.protocols,
    assignment: Buffer.alloc(0),
    pendingJoinId: undefined,
    pendingSyncId: undefined,
    isNew: false,
    stateBytes: 0,
  };
}

function rejectConversion(groupId: string, reason: string): never {
  throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} is a classic group and cannot be converted to a consumer group: ${reason}`);
}
