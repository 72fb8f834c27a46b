import { KafkaError } from '#protocol';
import type { DecisionBuilder } from '../decision-builder.ts';
import { bytesOfClassicMember } from '../state-bytes.ts';
import type { JoinRequest } from './join-request.ts';
import type { ClassicMember } from './member.ts';
import { startPendingMemberTimeout } from './pending-members.ts';
import { joinErrorResponse } from './responses.ts';
import { cancelSessionTimeout, restartSessionTimeout } from './sessions.ts';
import type { RebalancingGroup } from './state.ts';

/** Maximum number of characters of the client id or instance id that are copied into a member id. */
const maxNameInMemberId = 10_000;

const noAssignment = Buffer.alloc(0);

/**
 * Processes JoinGroup for a classic group. The response is sent when all members have joined or the rebalance timeout expires.
 * @throws KafkaError if the group rejects the member
 */
export function joinClassicGroup(group: RebalancingGroup, join: JoinRequest, builder: DecisionBuilder): void {
  if (!group.supportsProtocols(join.protocolType, join.protocols)) {
    group.pendingMemberIds.delete(join.memberId);
    throw new KafkaError(
      'INCONSISTENT_GROUP_PROTOCOL',
      `the client supports no assignment protocol that all members of group ${group.groupId} support`,
    );
  }
  const existing = findExistingMember(group, join);
  if (!group.state.canJoin(group, builder.services.config.maxSize, existing)) {
    group.pendingMemberIds.delete(join.memberId);
    throw new KafkaError(
      'GROUP_MAX_SIZE_REACHED',
      `group ${group.groupId} already has ${builder.services.config.maxSize} members (group.max.size)`,
    );
  }
  const bytes = bytesOfClassicMember({ ...join, assignment: existing?.assignment ?? noAssignment });
  builder.services.memory.checkRoom(bytes - (existing?.stateBytes ?? 0), existing === undefined);
  if (join.memberId === '') joinNewMember(group, join, builder);
  else if (group.pendingMemberIds.has(join.memberId)) joinPendingMember(group, join, builder);
  else {
    const member = group.member(join.memberId, join.groupInstanceId);
    group.state.rejoin(group, member, join, builder);
  }
}

/**
 * Finds the group member that sent a JoinGroup request. Returns undefined if the client is new to the group. A restarted static member
 * sends no member id, so it is found by its instance id.
 */
function findExistingMember(group: RebalancingGroup, { memberId, groupInstanceId }: JoinRequest): ClassicMember | undefined {
  return group.members.get(memberId === '' ? (group.memberIdByInstanceId.get(groupInstanceId ?? '') ?? '') : memberId);
}

function joinNewMember(group: RebalancingGroup, join: JoinRequest, builder: DecisionBuilder): void {
  const { groupInstanceId } = join;
  if (groupInstanceId !== null) {
    const memberId = createMemberId(groupInstanceId, builder);
    const previous = group.members.get(group.memberIdByInstanceId.get(groupInstanceId) ?? '');
    if (previous === undefined) addMember(group, memberId, join, builder);
    else replaceStaticMember(group, previous, memberId, join, builder);
    return;
  }
  const memberId = createMemberId(join.clientId, builder);
  if (!join.requiresMemberId) {
    addMember(group, memberId, join, builder);
    return;
  }
  group.pendingMemberIds.add(memberId);
  startPendingMemberTimeout(group, memberId, join.sessionTimeoutMs, builder);
  builder.respond(joinErrorResponse('MEMBER_ID_REQUIRED', memberId));
}

/**
 * Creates a member id that starts with the client id or instance id, as in Kafka. Truncates a long prefix, because a member id above 32,767
 * bytes cannot be stored. Such an id would keep all other members from joining the group.
 */
function createMemberId(name: string, builder: DecisionBuilder): string {
  return `${name.slice(0, maxNameInMemberId).toWellFormed()}-${builder.services.generateMemberId()}`;
}

function joinPendingMember(group: RebalancingGroup, join: JoinRequest, builder: DecisionBuilder): void {
  if (join.groupInstanceId !== null)
    throw new KafkaError('UNKNOWN_MEMBER_ID', 'a static member must send its first JoinGroup without a member id');
  addMember(group, join.memberId, join, builder);
}

function addMember(group: RebalancingGroup, memberId: string, join: JoinRequest, builder: DecisionBuilder): void {
  const { groupInstanceId, clientId, clientHost, rebalanceTimeoutMs, sessionTimeoutMs, protocols } = join;
  const member: ClassicMember = {
    memberId,
    groupInstanceId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    sessionTimeoutMs,
    protocols,
    assignment: Buffer.alloc(0),
    pendingJoinId: builder.requestId,
    pendingSyncId: undefined,
    isNew: true,
    stateBytes: 0,
  };
  group.addMember(member, join.protocolType);
  restartSessionTimeout(group, member, builder);
  group.state.memberAdded(group, builder);
}

/** Replaces a restarted static member with its new incarnation, and fences the old incarnation (G6). */
function replaceStaticMember(
  group: RebalancingGroup,
  previous: ClassicMember,
  memberId: string,
  join: JoinRequest,
  builder: DecisionBuilder,
): void {
  builder.respondTo(previous.pendingJoinId, joinErrorResponse('FENCED_INSTANCE_ID', previous.memberId));
  builder.respondTo(previous.pendingSyncId, { throttleTimeMs: 0, errorCode: 'FENCED_INSTANCE_ID', assignment: Buffer.alloc(0) });
  cancelSessionTimeout(group, previous.memberId, builder);
  group.state.staticMemberReplaced(group, previous, group.replaceStaticMember(previous, memberId), join, builder);
}

/** Stores the protocols and timeouts of a JoinGroup request, and keeps the request pending until all members have joined. */
export function waitForJoin(group: RebalancingGroup, member: ClassicMember, join: JoinRequest, builder: DecisionBuilder): void {
  // A member sends JoinGroup again if it has lost the connection of its earlier JoinGroup. So complete the earlier request with an error.
  builder.respondTo(member.pendingJoinId, joinErrorResponse('REBALANCE_IN_PROGRESS', member.memberId));
  member.pendingJoinId = builder.requestId;
  member.clientId = join.clientId;
  member.clientHost = join.clientHost;
  member.rebalanceTimeoutMs = join.rebalanceTimeoutMs;
  member.sessionTimeoutMs = join.sessionTimeoutMs;
  group.updateProtocols(member, join.protocols);
  restartSessionTimeout(group, member, builder);
}
