import type { ErrorName } from '#protocol';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { ClassicMember } from './member.ts';
import { joinErrorResponse, joinResponse, syncErrorResponse } from './responses.ts';
import { cancelSessionTimeout, removeAndRebalance, removeMember, restartSessionTimeout } from './sessions.ts';
import type { RebalancingGroup } from './state.ts';

const emptyBuffer = Buffer.alloc(0);
/**
 * Shortest time between two attempts to start a generation. Without this minimum, a client with a rebalance timeout of 0 could cause a busy
 * loop in the coordinator.
 */
const minRetryMs = 100;

/** Name of the timer that limits how long the current rebalance of a group may take. */
function rebalanceTimerName(group: RebalancingGroup): string {
  return `rebalance ${group.groupId}`;
}

/**
 * Starts a rebalance, in which all members of the group must rejoin. The rebalance completes when all members have rejoined, or after the
 * longest rebalance timeout of any member (G5).
 */
export function prepareRebalance(group: RebalancingGroup, builder: DecisionBuilder): void {
  if (group.stateName === 'CompletingRebalance') failPendingSyncs(group, 'REBALANCE_IN_PROGRESS', builder);
  group.membersWithoutSync.clear();
  const { initialRebalanceDelayMs } = builder.services.config;
  const isFirst = group.isEmpty;
  group.transitionTo('PreparingRebalance', builder);
  if (isFirst && initialRebalanceDelayMs > 0) {
    group.hasNewMembers = false;
    group.isInitialDelayRunning = true;
    delayInitialRebalance(group, Math.max(0, group.rebalanceTimeoutMs - initialRebalanceDelayMs), builder);
    return;
  }
  builder.services.timers.set(rebalanceTimerName(group), builder.now.monotonic + group.rebalanceTimeoutMs, (later) =>
    startGeneration(group, later),
  );
  completeRebalanceIfAllJoined(group, builder);
}

/**
 * Delays the first rebalance of a new group by group.initial.rebalance.delay.ms. Members that start at the same time then need only one
 * rebalance (KIP-134). The delay restarts when another member joins.
 */
function delayInitialRebalance(group: RebalancingGroup, remainingMs: number, builder: DecisionBuilder): void {
  const delayMs = builder.services.config.initialRebalanceDelayMs;
  builder.services.timers.set(rebalanceTimerName(group), builder.now.monotonic + delayMs, (later) => {
    if (!group.hasNewMembers || remainingMs === 0) {
      startGeneration(group, later);
      return;
    }
    group.hasNewMembers = false;
    group.isInitialDelayRunning = true;
    delayInitialRebalance(group, Math.max(0, remainingMs - delayMs), later);
  });
}

/** Completes the rebalance if all members of the group have joined. */
export function completeRebalanceIfAllJoined(group: RebalancingGroup, builder: DecisionBuilder): void {
  if (group.stateName === 'PreparingRebalance' && !group.isInitialDelayRunning && group.hasEveryMemberJoined)
    startGeneration(group, builder);
}

/**
 * Starts a new generation with the members that have joined. Removes dynamic members that have not joined. Keeps static members that have
 * not joined, because they may be restarting.
 */
function startGeneration(group: RebalancingGroup, builder: DecisionBuilder): void {
  builder.services.timers.cancel(rebalanceTimerName(group));
  group.isInitialDelayRunning = false;
  for (const member of [...group.members.values()])
    if (member.pendingJoinId === undefined && member.groupInstanceId === null) removeMember(group, member, builder);
  if (group.members.size > 0 && !electLeader(group)) {
    const retryMs = Math.max(minRetryMs, group.rebalanceTimeoutMs);
    builder.services.timers.set(rebalanceTimerName(group), builder.now.monotonic + retryMs, (later) => startGeneration(group, later));
    return;
  }
  group.startNextGeneration();
  if (group.members.size === 0) {
    group.transitionTo('Empty', builder);
    builder.records.push(group.toRecord(builder.now.wall, new Map()));
    return;
  }
  group.transitionTo('CompletingRebalance', builder);
  for (const member of group.members.values()) {
    builder.respondTo(member.pendingJoinId, joinResponse(group, member));
    member.pendingJoinId = undefined;
    member.isNew = false;
    group.membersWithoutSync.add(member.memberId);
    restartSessionTimeout(group, member, builder);
  }
  builder.services.timers.set(rebalanceTimerName(group), builder.now.monotonic + group.rebalanceTimeoutMs, (later) =>
    removeUnsyncedMembers(group, later),
  );
}

/**
 * Elects another group leader if the current leader has not rejoined.
 * @returns false if no member has rejoined
 */
function electLeader(group: RebalancingGroup): boolean {
  if (group.leaderId !== null && group.members.get(group.leaderId)?.pendingJoinId !== undefined) return true;
  const candidate = [...group.members.values()].find(({ pendingJoinId: joinTicket }) => joinTicket !== undefined);
  if (candidate === undefined) return false;
  group.leaderId = candidate.memberId;
  return true;
}

/**
 * Removes members that have joined but did not send SyncGroup within the rebalance timeout. Then starts a rebalance of the remaining
 * members.
 */
function removeUnsyncedMembers(group: RebalancingGroup, builder: DecisionBuilder): void {
  const unsynced = [...group.membersWithoutSync].flatMap((memberId) => group.members.get(memberId) ?? []);
  group.membersWithoutSync.clear();
  for (const member of unsynced.slice(1)) removeMember(group, member, builder);
  if (unsynced[0] !== undefined) removeAndRebalance(group, unsynced[0], builder);
}

/** Marks a member as synced after its SyncGroup request. When all members are synced, cancels the rebalance timer. */
export function markMemberSynced(group: RebalancingGroup, { memberId }: ClassicMember, builder: DecisionBuilder): void {
  group.membersWithoutSync.delete(memberId);
  if (group.membersWithoutSync.size === 0) builder.services.timers.cancel(rebalanceTimerName(group));
}

/**
 * Discards a classic group that was converted to a consumer group. Cancels the timers of the classic group. Its pending requests fail with
 * REBALANCE_IN_PROGRESS, so that the members rejoin.
 */
export function discardClassicGroup(group: RebalancingGroup, builder: DecisionBuilder): void {
  const { stateName } = group;
  builder.services.timers.cancel(rebalanceTimerName(group));
  for (const member of group.members.values()) {
    builder.respondTo(member.pendingJoinId, joinErrorResponse('REBALANCE_IN_PROGRESS', member.memberId));
    builder.respondTo(member.pendingSyncId, syncErrorResponse('REBALANCE_IN_PROGRESS'));
    member.pendingJoinId = undefined;
    member.pendingSyncId = undefined;
  }
  for (const memberId of [...group.members.keys(), ...group.pendingMemberIds]) cancelSessionTimeout(group, memberId, builder);
  builder.onAppendFailure((_error, later) => {
    for (const member of group.members.values()) restartSessionTimeout(group, member, later);
    if (stateName === 'PreparingRebalance' || stateName === 'CompletingRebalance') prepareRebalance(group, later);
  });
}

export function failPendingSyncs(group: RebalancingGroup, error: ErrorName, builder: DecisionBuilder): void {
  for (const member of group.members.values()) {
    member.assignment = emptyBuffer;
    if (member.pendingSyncId === undefined) continue;
    builder.respondTo(member.pendingSyncId, syncErrorResponse(error));
    member.pendingSyncId = undefined;
    restartSessionTimeout(group, member, builder);
  }
}
