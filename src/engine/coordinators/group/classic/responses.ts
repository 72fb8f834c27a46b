import type { ErrorName } from '#protocol';
import type { JoinGroupResponseInput } from '#protocol/apis/join-group.ts';
import type { SyncGroupResponseInput } from '#protocol/apis/sync-group.ts';
import { type ClassicMember, protocolMetadataOf } from './member.ts';
import type { RebalancingGroup } from './state.ts';

const emptyBuffer = Buffer.alloc(0);

export function joinErrorResponse(errorCode: ErrorName, memberId: string): JoinGroupResponseInput {
  return { throttleTimeMs: 0, errorCode, generationId: -1, protocolType: null, protocolName: null, leader: '', memberId, members: [] };
}

/**
 * Builds a successful JoinGroup response. Only the response to the group leader contains the member list, because the leader computes the
 * assignment.
 */
export function joinResponse(
  group: RebalancingGroup,
  member: ClassicMember,
  overrides: Partial<JoinGroupResponseInput> = {},
): JoinGroupResponseInput {
  return {
    throttleTimeMs: 0,
    errorCode: 'NONE',
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? '',
    memberId: member.memberId,
    members: group.isLeader(member.memberId) ? memberListOf(group) : [],
    ...overrides,
  };
}

function memberListOf(group: RebalancingGroup) {
  return [...group.members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: protocolMetadataOf(member, group.protocolName),
  }));
}

export function syncErrorResponse(errorCode: ErrorName): SyncGroupResponseInput {
  return { throttleTimeMs: 0, errorCode, protocolType: null, protocolName: null, assignment: emptyBuffer };
}

export function syncResponse(group: RebalancingGroup, assignment: Buffer): SyncGroupResponseInput {
  return { throttleTimeMs: 0, errorCode: 'NONE', protocolType: group.protocolType, protocolName: group.protocolName, assignment };
}
