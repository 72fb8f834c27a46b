import type { StreamsGroupCurrentMemberAssignmentValue } from '#protocol/stored/streams-groups.ts';
import { getOrInsert } from '#util';
import type { Assignment, AssignmentEpochs } from '../modern/assignment.ts';
import type { MemberState } from '../modern/reconcile.ts';
import type { StreamsGroupRecord } from '../records.ts';
import { memberStateCodes, type StreamsMember } from './member.ts';
import { taskKey, toTaskLists, toTasks } from './tasks.ts';

const memberStates = Object.keys(memberStateCodes) as MemberState[];

/** Creates the record with a member's epoch and current tasks (StreamsGroupCurrentMemberAssignment). */
export function currentAssignmentRecord(groupId: string, member: StreamsMember): StreamsGroupRecord {
  const { memberId, memberEpoch, previousMemberEpoch, state, assigned, pendingRevocation, assignmentEpochs } = member;
  const [current, revoked] = [assigned, pendingRevocation].map((tasks) => withEpochs(tasks, assignmentEpochs)) as [
    StoredTasks,
    StoredTasks,
  ];
  return {
    kind: 'streams-current-member',
    key: { groupId, memberId },
    value: {
      memberEpoch,
      previousMemberEpoch,
      state: memberStateCodes[state],
      ...current,
      activeTasksPendingRevocation: revoked.activeTasks,
      standbyTasksPendingRevocation: revoked.standbyTasks,
      warmupTasksPendingRevocation: revoked.warmupTasks,
    },
  };
}

type StoredTasks = Pick<StreamsGroupCurrentMemberAssignmentValue, 'activeTasks' | 'standbyTasks' | 'warmupTasks'>;

/** Adds the assignment epochs to tasks. Only active tasks need these epochs, because members commit offsets only for active tasks. */
function withEpochs(tasks: Assignment, epochs: AssignmentEpochs): StoredTasks {
  const { activeTasks, standbyTasks, warmupTasks } = toTaskLists(tasks);
  const withoutEpochs = (ids: { subtopologyId: string; partitions: number[] }) => ({ ...ids, assignmentEpochs: null });
  return {
    activeTasks: activeTasks.map(({ subtopologyId, partitions }) => {
      const known = epochs.get(taskKey('active', subtopologyId))!;
      return { subtopologyId, partitions, assignmentEpochs: partitions.map((partition) => known.get(partition)!) };
    }),
    standbyTasks: standbyTasks.map(withoutEpochs),
    warmupTasks: warmupTasks.map(withoutEpochs),
  };
}

/** Reads a member's epoch and current tasks from its record. */
export function restoreAssignment(value: StreamsGroupCurrentMemberAssignmentValue): Omit<StreamsMember, 'memberId' | 'metadata'> {
  const { memberEpoch, previousMemberEpoch, state, activeTasksPendingRevocation } = value;
  const assignmentEpochs = new Map<string, Map<number, number>>();
  for (const { subtopologyId, partitions, assignmentEpochs: stored } of [...value.activeTasks, ...activeTasksPendingRevocation]) {
    const key = taskKey('active', subtopologyId);
    const epochs = getOrInsert(assignmentEpochs, key, () => new Map());
    for (const [index, partition] of partitions.entries()) epochs.set(partition, stored?.[index] ?? memberEpoch);
  }
  return {
    memberEpoch,
    previousMemberEpoch,
    state: memberStates.find((name) => memberStateCodes[name] === state) ?? 'unreleased',
    assigned: toTasks(value),
    pendingRevocation: toTasks({
      activeTasks: activeTasksPendingRevocation,
      standbyTasks: value.standbyTasksPendingRevocation,
      warmupTasks: value.warmupTasksPendingRevocation,
    }),
    assignmentEpochs,
  };
}

/** Creates tombstones for all records of a streams group member. */
export function memberTombstones(groupId: string, memberId: string): StreamsGroupRecord[] {
  const key = { groupId, memberId };
  return [
    { kind: 'streams-current-member', key, value: null },
    { kind: 'streams-target-member', key, value: null },
    { kind: 'streams-member', key, value: null },
  ];
}
