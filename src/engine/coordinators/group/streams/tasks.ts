import { type Assignment, toAssignment, toTopicPartitions } from '../modern/assignment.ts';

/**
 * Roles that a member can have for a task. An `active` task is processed, a `standby` task is a copy of the state, and a `warmup` task is a
 * copy that will soon become active.
 */
export const taskRoles = ['active', 'standby', 'warmup'] as const;
export type TaskRole = (typeof taskRoles)[number];

/** Task ids of one subtopology, as requests, responses and records contain them. */
export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

/** The tasks of a member, by role. */
export interface TaskLists {
  readonly activeTasks: readonly TaskIds[];
  readonly standbyTasks: readonly TaskIds[];
  readonly warmupTasks: readonly TaskIds[];
}

/**
 * Converts the tasks of a member to an assignment, so that streams groups share the code of consumer groups. The assignment of a streams
 * group contains subtopologies instead of topics; see {@link taskKey}.
 */
export function toTasks(lists: TaskLists): Assignment {
  return toAssignment(
    taskRoles.flatMap((role) =>
      lists[`${role}Tasks`].map(({ subtopologyId, partitions }) => ({ topicId: taskKey(role, subtopologyId), partitions })),
    ),
  );
}

export function toTaskLists(tasks: Assignment): { [Name in keyof TaskLists]: { subtopologyId: string; partitions: number[] }[] } {
  const lists = { activeTasks: [], standbyTasks: [], warmupTasks: [] } as ReturnType<typeof toTaskLists>;
  for (const { topicId, partitions } of toTopicPartitions(tasks)) {
    const { role, subtopologyId } = parseTaskKey(topicId);
    lists[`${role}Tasks`].push({ subtopologyId, partitions });
  }
  return lists;
}

/** The key of a subtopology's tasks in an assignment. */
export function taskKey(role: TaskRole, subtopologyId: string): string {
  return `${role} ${subtopologyId}`;
}

export function parseTaskKey(key: string): { readonly role: TaskRole; readonly subtopologyId: string } {
  const end = key.indexOf(' ');
  return { role: key.slice(0, end) as TaskRole, subtopologyId: key.slice(end + 1) };
}
