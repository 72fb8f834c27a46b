import { getOrInsert, IdMap, type Steps } from '#util';
import { type Assignment, eachPartition } from '../../modern/assignment.ts';
import type { TaskOffsets } from '../member.ts';
import { parseTaskKey, type TaskRole, taskKey } from '../tasks.ts';
import type { TaskGroup } from '../topology/configure-topology.ts';
import { distribute, type Holders, type Task } from './distribute.ts';
import { Process, ProcessesByLoad, Quota, type Thread } from './load.ts';

export interface AssignableMember {
  readonly memberId: string;
  /** Members with the same process id are threads of one process. */
  readonly processId: string;
  /** The previous target assignment. */
  readonly previous: Assignment;
  /**
   * The offsets up to which the member has local state for each task, as reported by the member. All threads of its process can use this
   * state.
   */
  readonly taskOffsets?: TaskOffsets['taskOffsets'] | undefined;
}

/** For one task: the members that had it in the previous assignment, and the processes that have a copy of its state. */
interface TaskHistory {
  readonly active: Thread[];
  readonly standby: Thread[];
  /** The most up-to-date copies of the task's state, highest offset first. */
  readonly copies: { readonly process: Process; readonly offset: bigint }[];
}

/** Maximum number of state copies to consider per task, so that each step stays short. */
const maxCopies = 8;

/**
 * Assigns each task to one member, and its standby replicas to other members, like Kafka's `sticky` assignor. Active tasks are first
 * distributed over the processes, because state belongs to a process. Then each process's tasks are distributed over its threads.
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
  const tasks = yield* listTasks(taskGroups);
  const histories = yield* findHistories(tasks, members, threads);
  const stateful = tasks.filter(({ isStateful }) => isStateful);
  const quota = new Quota(tasks.length + stateful.length * standbyReplicas, members.length);
  const record = (role: TaskRole, { subtopologyId, partition }: Task, thread: Thread) => {
    getOrInsert(assigned.get(thread.memberId)!, taskKey(role, subtopologyId), () => new Set()).add(partition);
    quota.count(thread);
  };
  const add = (role: TaskRole, task: Task, thread: Thread) => {
    thread.process.add(task.name, thread);
    record(role, task, thread);
  };

  const holders = new Map<Task, Holders<Process>>();
  for (const task of tasks) {
    holders.set(task, findHoldingProcesses(histories.get(task.name)!));
    yield;
  }
  const weights = new Map(processes.map((process) => [process, process.threads.length]));
  for (const [process, ofProcess] of yield* distribute(tasks, weights, (task) => holders.get(task)!)) {
    const equalWeights = new Map(process.threads.map((thread) => [thread, 1]));
    const byThread = yield* distribute([...ofProcess], equalWeights, ({ name }) => findHoldingThreads(histories.get(name)!, process));
    for (const [thread, ofThread] of byThread)
      for (const task of ofThread) {
        add('active', task, thread);
        yield;
      }
    yield;
  }

  const missing: Task[] = [];
  for (const task of stateful) {
    const { active, standby, copies } = histories.get(task.name)!;
    for (let copy = 0; copy < standbyReplicas; copy++) {
      // Prefer the member on which the task was active, because that member still has the task's state.
      const candidates = [...active, ...standby, ...copies.map(({ process }) => process.leastLoadedThread)];
      const thread = candidates.find((each) => quota.allows(each) && !each.process.has(task.name));
      if (thread === undefined) missing.push(task);
      else add('standby', task, thread);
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

/** Collects the previous owners and state copies of each task, by task name. Ignores tasks that are not in the topology. */
function* findHistories(
  tasks: readonly Task[],
  members: readonly AssignableMember[],
  threads: ReadonlyMap<string, Thread>,
): Steps<Map<string, TaskHistory>> {
  const histories = new Map<string, TaskHistory>();
  for (const { name } of tasks) {
    histories.set(name, { active: [], standby: [], copies: [] });
    yield;
  }
  for (const { memberId, previous, taskOffsets = [] } of members) {
    const thread = threads.get(memberId)!;
    for (const [key, partition] of eachPartition(previous)) {
      const { role, subtopologyId } = parseTaskKey(key);
      histories.get(taskName(subtopologyId, partition))?.[role === 'active' ? 'active' : 'standby'].push(thread);
      yield;
    }
    for (const { subtopologyId, partition, offset } of taskOffsets) {
      const history = histories.get(taskName(subtopologyId, partition));
      if (history !== undefined) addCopy(history, thread.process, offset);
      yield;
    }
  }
  return histories;
}

function addCopy({ copies }: TaskHistory, process: Process, offset: bigint): void {
  if (copies.some((copy) => copy.process === process && copy.offset >= offset)) return;
  copies.splice(copies.findLastIndex((copy) => copy.offset >= offset) + 1, 0, { process, offset });
  copies.splice(maxCopies);
}

/**
 * Finds the processes that have the state of a task. A standby replica counts as more recent than any reported state, because it keeps
 * reading the changelog.
 */
function findHoldingProcesses({ active, standby, copies }: TaskHistory): Holders<Process> {
  const processesOf = (list: readonly { readonly process: Process }[]) => [...new Set(list.map(({ process }) => process))];
  const recent = standby.length > 0 ? standby : copies.filter(({ offset }) => offset === copies[0]!.offset);
  return { active: processesOf(active), recent: processesOf(recent), all: processesOf([...active, ...standby, ...copies]) };
}

function findHoldingThreads(history: TaskHistory, process: Process): Holders<Thread> {
  const active = history.active.filter((thread) => thread.process === process);
  const recent = history.standby.filter((thread) => thread.process === process);
  return { active, recent, all: [...active, ...recent] };
}

function* listTasks(taskGroups: readonly TaskGroup[]): Steps<Task[]> {
  const all: Task[] = [];
  for (const { subtopologyId, tasks, isStateful } of [...taskGroups].sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1)))
    for (let partition = 0; partition < tasks; partition++) {
      all.push({ name: taskName(subtopologyId, partition), subtopologyId, partition, isStateful });
      yield;
    }
  return all;
}

function taskName(subtopologyId: string, partition: number): string {
  return `${subtopologyId} ${partition}`;
}
