import { KafkaError } from '#protocol';
import type { SyncGroupRequest } from '#protocol/apis/sync-group.ts';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { ClassicMember } from './member.ts';
import { failPendingSyncs, markMemberSynced, prepareRebalance } from './rebalance.ts';
import { syncErrorResponse, syncResponse } from './responses.ts';
import { restartSessionTimeout } from './sessions.ts';
import type { RebalancingGroup } from './state.ts';

/** Assignments up to this size are always accepted, so that groups can rebalance even when the memory for groups is exhausted. */
const smallAssignmentBytes = 16 * 1024;

/**
 * Processes SyncGroup for a classic group and returns the member's assignment. If the group leader sent the request, stores the assignments
 * of all members.
 * @throws KafkaError if the request is rejected
 */
export function syncClassicGroup(group: RebalancingGroup, request: SyncGroupRequest, builder: DecisionBuilder): void {
  const member = group.member(request.memberId, request.groupInstanceId);
  checkGeneration(group, request.generationId);
  const assignmentBytes = request.assignments.reduce((sum, { assignment }) => sum + assignment.length, 0);
  if (assignmentBytes > smallAssignmentBytes) builder.services.memory.checkRoom(assignmentBytes, false);
  if (isMismatch(request.protocolType, group.protocolType) || isMismatch(request.protocolName, group.protocolName))
    throw new KafkaError(
      'INCONSISTENT_GROUP_PROTOCOL',
      `group ${group.groupId} uses protocol ${group.protocolName} of type ${group.protocolType}, but the request has a different protocol name or type`,
    );
  group.state.sync(group, member, request, builder);
}

/**
 * Checks that a request has the current generation id of the group.
 * @throws KafkaError ILLEGAL_GENERATION
 */
export function checkGeneration(group: RebalancingGroup, generationId: number): void {
  if (generationId !== group.generationId)
    throw new KafkaError(
      'ILLEGAL_GENERATION',
      `group ${group.groupId} is in generation ${group.generationId}, but the request has generation ${generationId}`,
    );
}

function isMismatch(requested: string | null, actual: string | null): boolean {
  return requested !== null && requested !== actual;
}

/**
 * Keeps SyncGroup pending until the group leader sends the assignments. The SyncGroup request of the leader completes all pending SyncGroup
 * requests.
 */
export function waitForAssignment(
  group: RebalancingGroup,
  member: ClassicMember,
  request: SyncGroupRequest,
  builder: DecisionBuilder,
): void {
  builder.respondTo(member.pendingSyncId, syncErrorResponse('REBALANCE_IN_PROGRESS'));
  member.pendingSyncId = builder.requestId;
  markMemberSynced(group, member, builder);
  if (!group.isLeader(member.memberId)) return;
  // Copies the assignments, so that the network buffer can be released.
  const assignments = new Map(request.assignments.map(({ memberId, assignment }) => [memberId, Buffer.from(assignment)]));
  builder.records.push(group.toRecord(builder.now.wall, assignments));
  const waiting = [...group.members.values()].filter(({ pendingSyncId: syncTicket }) => syncTicket !== undefined);
  for (const each of waiting) {
    if (each === member) builder.respond(syncResponse(group, assignments.get(each.memberId) ?? Buffer.alloc(0)));
    else builder.respondTo(each.pendingSyncId, syncResponse(group, assignments.get(each.memberId) ?? Buffer.alloc(0)));
    restartSessionTimeout(group, each, builder);
  }
  builder.onAppendFailure((error, later) => {
    member.pendingSyncId = undefined;
    failPendingSyncs(group, error.errorName, later);
    prepareRebalance(group, later);
  });
}
