import { newMemberJoinTimeoutMs } from '../config.ts';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { ClassicMember } from './member.ts';
import { joinErrorResponse, syncErrorResponse } from './responses.ts';
import type { RebalancingGroup } from './state.ts';

export function sessionTimerName(group: RebalancingGroup, memberId: string): string {
  return `session ${memberId} ${group.groupId}`;
}

/** Cache of timer names, because building and hashing a name would take longer than the rest of a heartbeat. */
const timerNames = new WeakMap<ClassicMember, string>();

/** Restarts the session timeout of a group member. */
export function restartSessionTimeout(group: RebalancingGroup, member: ClassicMember, builder: DecisionBuilder): void {
  const { memberId, sessionTimeoutMs } = member;
  // A new member cannot send heartbeats until JoinGroup returns, so it gets a longer timeout.
  const timeoutMs =
    member.isNew && member.pendingJoinId !== undefined ? Math.max(sessionTimeoutMs, newMemberJoinTimeoutMs) : sessionTimeoutMs;
  if (!timerNames.has(member)) timerNames.set(member, sessionTimerName(group, memberId));
  builder.services.timers.set(timerNames.get(member)!, builder.now.monotonic + timeoutMs, (later) => {
    const current = group.members.get(memberId);
    if (current === undefined) return;
    // A member sends no heartbeats while its JoinGroup or SyncGroup is pending, so its session must not expire.
    const isWaiting = (current.pendingJoinId !== undefined && !current.isNew) || current.pendingSyncId !== undefined;
    if (!isWaiting) removeAndRebalance(group, current, later);
  });
}

export function cancelSessionTimeout(group: RebalancingGroup, memberId: string, builder: DecisionBuilder): void {
  builder.services.timers.cancel(sessionTimerName(group, memberId));
}

/** Removes a member that has left or whose session has expired, and starts a rebalance of the group. */
export function removeAndRebalance(group: RebalancingGroup, member: ClassicMember, builder: DecisionBuilder): void {
  removeMember(group, member, builder);
  group.state.memberRemoved(group, builder);
}

/** Removes a member from the group without starting a rebalance. Pending requests of the member fail with UNKNOWN_MEMBER_ID. */
export function removeMember(group: RebalancingGroup, member: ClassicMember, builder: DecisionBuilder): void {
  builder.respondTo(member.pendingJoinId, joinErrorResponse('UNKNOWN_MEMBER_ID', ''));
  builder.respondTo(member.pendingSyncId, syncErrorResponse('UNKNOWN_MEMBER_ID'));
  cancelSessionTimeout(group, member.memberId, builder);
  group.removeMember(member.memberId);
}
