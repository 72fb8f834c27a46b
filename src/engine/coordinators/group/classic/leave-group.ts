import { asKafkaError, type ErrorName, KafkaError } from '#protocol';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { ClassicGroup } from './classic-group.ts';
import { removePendingMember } from './pending-members.ts';
import { removeAndRebalance } from './sessions.ts';

export interface LeavingMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}

/**
 * Processes LeaveGroup for one member of a classic group. Admin tools can remove a static member by its instance id, without its member id.
 * @returns the error for this member, or NONE
 */
export function leaveClassicGroup(group: ClassicGroup, leaver: LeavingMember, builder: DecisionBuilder): ErrorName {
  const { memberId, groupInstanceId } = leaver;
  if (groupInstanceId === null && group.pendingMemberIds.has(memberId)) {
    removePendingMember(group, memberId, builder);
    return 'NONE';
  }
  try {
    removeAndRebalance(group, group.member(findMemberId(group, leaver), groupInstanceId), builder);
    return 'NONE';
  } catch (error) {
    return asKafkaError(error).errorName;
  }
}

/** Finds the member id of the leaving member. Admin tools send only the instance id of a static member. */
function findMemberId(group: ClassicGroup, { memberId, groupInstanceId }: LeavingMember): string {
  if (groupInstanceId === null || memberId !== '') return memberId;
  const memberIdOfInstance = group.memberIdByInstanceId.get(groupInstanceId);
  if (memberIdOfInstance === undefined)
    throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${group.groupId} has no static member ${groupInstanceId}`);
  return memberIdOfInstance;
}
