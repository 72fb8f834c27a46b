import type { DecisionBuilder, Timers } from '../decision-builder.ts';
import type { AwaitedMember } from '../group.ts';
import { hasAssignmentChanged, type ReconcilableMember } from './reconcile.ts';

/** Removes a member from its group after its session timeout or rebalance timeout has expired. */
export type RemoveTimedOutMember = (groupId: string, memberId: string, builder: DecisionBuilder) => void;

const sessionTimerName = (groupId: string, memberId: string) => `member session ${memberId} ${groupId}`;
const rebalanceTimerName = (groupId: string, memberId: string) => `member rebalance ${memberId} ${groupId}`;

/** Restarts the session timeout of a member after a heartbeat. */
export function restartSessionTimeout(
  groupId: string,
  memberId: string,
  sessionTimeoutMs: number,
  builder: DecisionBuilder,
  remove: RemoveTimedOutMember,
): void {
  builder.services.timers.set(sessionTimerName(groupId, memberId), builder.now.monotonic + sessionTimeoutMs, (later) =>
    remove(groupId, memberId, later),
  );
}

/**
 * Starts or cancels the rebalance timeout of a member. A member that does not respond within the timeout is removed, so that it cannot
 * block the rebalance (G5).
 * @param mustRespond whether the member still has to revoke a part of its assignment or to rejoin; false cancels the timeout
 */
export function updateRebalanceTimeout(
  groupId: string,
  { memberId, rebalanceTimeoutMs }: { readonly memberId: string; readonly rebalanceTimeoutMs: number },
  mustRespond: boolean,
  builder: DecisionBuilder,
  remove: RemoveTimedOutMember,
): void {
  const name = rebalanceTimerName(groupId, memberId);
  if (!mustRespond) builder.services.timers.cancel(name);
  else if (!builder.services.timers.has(name))
    builder.services.timers.set(name, builder.now.monotonic + Math.max(0, rebalanceTimeoutMs), (later) => remove(groupId, memberId, later));
}

/**
 * Starts or cancels the rebalance timeout after a heartbeat. The timeout restarts when the member's assignment changes, so that the member
 * has the full time for each revocation.
 * @param previous the member before the heartbeat; undefined if the member is new
 */
export function updateRevocationTimeout(
  groupId: string,
  previous: ReconcilableMember | undefined,
  member: ReconcilableMember,
  rebalanceTimeoutMs: number,
  builder: DecisionBuilder,
  remove: RemoveTimedOutMember,
): void {
  const timeout = { memberId: member.memberId, rebalanceTimeoutMs };
  if (previous === undefined || hasAssignmentChanged(previous, member)) updateRebalanceTimeout(groupId, timeout, false, builder, remove);
  updateRebalanceTimeout(groupId, timeout, member.state === 'unrevoked', builder, remove);
}

/**
 * Cancels the session timeout and rebalance timeout of a removed member. If the member's tombstones cannot be appended to the log, the
 * member is not removed, and both timeouts are restored.
 */
export function cancelMemberTimers(groupId: string, memberId: string, builder: DecisionBuilder): void {
  for (const name of [sessionTimerName(groupId, memberId), rebalanceTimerName(groupId, memberId)]) {
    const restore = builder.services.timers.cancel(name);
    if (restore !== undefined) builder.onAppendFailure(restore);
  }
}

/** Returns the members whose rebalance timeout is running. @param now monotonic time */
export function findAwaitedMembers(
  groupId: string,
  members: readonly { readonly memberId: string; readonly rebalanceTimeoutMs: number }[],
  timers: Timers,
  now: number,
): AwaitedMember[] {
  return members.flatMap(({ memberId, rebalanceTimeoutMs: timeoutMs }) => {
    const deadline = timers.at(rebalanceTimerName(groupId, memberId));
    return deadline === undefined ? [] : [{ memberId, waitedMs: timeoutMs - (deadline - now), timeoutMs }];
  });
}
