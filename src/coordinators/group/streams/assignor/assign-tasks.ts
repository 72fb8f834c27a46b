import { getOrInsert, IdMap, type Steps } from '#platform';
import { type Assignment, eachPartition } from '../../modern/assignment.ts';
import { parseTaskKey, type TaskRole, taskKey } from '../tasks.ts';
import type { TaskGroup } from '../topology/configure-topology.ts';
import { Process, ProcessesByLoad, Quota, type Thread } from './load.ts';

export interface AssignableMember {
  readonly memberId: string;
  /** Members with the same process id are threads of one process. */
  readonly processId: string;
  /** The previous target assignment. */
  readonly previous: Assignment;
}

interface Task {
  readonly name: string;
  readonly subtopologyId: string;
  readonly partition: number;
}

/**
 * Assigns each task to one member, and its standby replicas to others, like Kafka's `sticky` assignor. Members keep their tasks as long as
 * the load stays balanced. If the member of a task has left, a member with a standby replica takes over.
 * @param standbyReplicas number of standby replicas of each stateful task. There are fewer if the group has too few processes.
 */
export function* assignTasks(
  members: readonly AssignableMember[],
  taskGroups: readonly TaskGroup[],
  standbyReplicas: number,
): Steps<Map<string, Assignment>> {
  const assigned = new IdMap(members.map(({ memberId }) => [memberId, new Map<string, Set<number>>()]));
  if (members.length === 0) return assigned;
  const { processes, threads } = groupByProcess(members);
  const previous = yield* findPreviousThreads(members, threads);
  const active = yield* listTasks(taskGroups);
  const stateful = yield* listTasks(taskGroups.filter(({ isStateful }) => isStateful));
  const quotas = {
    active: new Quota(active.length, members.length),
    all: new Quota(active.length + stateful.length * standbyReplicas, members.length),
  };
  const record = (role: TaskRole, { subtopologyId, partition }: Task, thread: Thread) => {
    const tasks = assigned.get(thread.memberId)!;
    const key = taskKey(role, subtopologyId);
    getOrInsert(tasks, key, () => new Set()).add(partition);
    if (role === 'active') quotas.active.count(thread);
    quotas.all.count(thread);
  };
  const keep = (role: TaskRole, task: Task, candidates: readonly Thread[], quota: Quota): boolean => {
    const free = candidates.filter((thread) => quota.allows(thread) && !thread.process.has(task.name));
    if (free.length === 0) return false;
    const thread = free.reduce((least, each) => (each.process.load < least.process.load ? each : least));
    thread.process.add(task.name, thread);
    record(role, task, thread);
    return true;
  };

  const moved = yield* filterInSteps(active, (task) => !keep('active', task, previous.active(task), quotas.active));
  const remaining = yield* filterInSteps(moved, (task) => !keep('active', task, previous.standby(task), quotas.active));
  // This order gives each process tasks of all subtopologies, because their costs may differ.
  const byLoad = new ProcessesByLoad(processes);
  for (const task of remaining) {
    record('active', task, byLoad.addToLeastLoaded(task.name)!);
    yield;
  }

  // A member that was active still has the state of the task, so it is the best standby.
  const missing: Task[] = [];
  for (const task of stateful) {
    for (let copy = 0; copy < standbyReplicas; copy++) {
      const isKept = keep('standby', task, previous.active(task), quotas.all) || keep('standby', task, previous.standby(task), quotas.all);
      if (!isKept) missing.push(task);
      yield;
    }
  }
  const byTotalLoad = new ProcessesByLoad(processes);
  for (const task of missing) {
    const thread = byTotalLoad.addToLeastLoaded(task.name);
    if (thread !== undefined) record('standby', task, thread);
    yield;
  }
  return assigned;
}

function groupByProcess(members: readonly AssignableMember[]): {
  readonly processes: readonly Process[];
  readonly threads: ReadonlyMap<string, Thread>;
} {
  const processes = new IdMap<string, Process>();
  const threads = new IdMap<string, Thread>();
  for (const { memberId, processId } of [...members].sort((a, b) => (a.memberId < b.memberId ? -1 : 1))) {
    const process = getOrInsert(processes, processId, () => new Process());
    const thread = { memberId, process, tasks: 0 };
    process.threads.push(thread);
    threads.set(memberId, thread);
  }
  return { processes: [...processes.values()], threads };
}

/** Finds the members that previously had a task, as active or standby. */
function* findPreviousThreads(members: readonly AssignableMember[], threads: ReadonlyMap<string, Thread>) {
  const previous = { active: new Map<string, Thread[]>(), standby: new Map<string, Thread[]>() };
  for (const { memberId, previous: tasks } of members) {
    for (const [key, partition] of eachPartition(tasks)) {
      const { role, subtopologyId } = parseTaskKey(key);
      const found = previous[role === 'active' ? 'active' : 'standby'];
      const name = taskName(subtopologyId, partition);
      getOrInsert(found, name, () => []).push(threads.get(memberId)!);
      yield;
    }
  }
  return {
    active: ({ name }: Task) => previous.active.get(name) ?? [],
    standby: ({ name }: Task) => previous.standby.get(name) ?? [],
  };
}

function* listTasks(taskGroups: readonly TaskGroup[]): Steps<Task[]> {
  const all: Task[] = [];
  for (const { subtopologyId, tasks } of [...taskGroups].sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1)))
    for (let partition = 0; partition < tasks; partition++) {
      all.push({ name: taskName(subtopologyId, partition), subtopologyId, partition });
      yield;
    }
  return all;
}

function* filterInSteps<Item>(items: readonly Item[], isWanted: (item: Item) => boolean): Steps<Item[]> {
  const wanted: Item[] = [];
  for (const item of items) {
    if (isWanted(item)) wanted.push(item);
    yield;
  }
  return wanted;
}

function taskName(subtopologyId: string, partition: number): string {
  return `${subtopologyId} ${partition}`;
}
