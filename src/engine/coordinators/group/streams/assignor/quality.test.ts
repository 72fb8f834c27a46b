import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { finishSteps } from '#util';
import { emptyAssignment } from '../../modern/assignment.ts';
import { type TaskRole, toTaskLists } from '../tasks.ts';
import { listTasks } from '../testing.ts';
import type { TaskGroup } from '../topology/configure-topology.ts';
import { type AssignableMember, assignTasks } from './assign-tasks.ts';

type Members = readonly AssignableMember[];

const toTopology = (sizes: readonly number[]) => sizes.map((tasks, index) => ({ subtopologyId: String(index), tasks, isStateful: true }));
const topologies = fc.array(fc.integer({ min: 1, max: 12 }), { minLength: 1, maxLength: 5 }).map(toTopology);
/** The number of threads of each process. */
const groups = fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 1, maxLength: 6 });
const equalGroups = groups.map((threads) => threads.map(() => threads[0]!));

/** Creates the threads of a process. Only the first one reports the tasks on its disk. */
function startProcess(process: number, threads: number, onDisk: readonly string[] = [], offset = 100n): AssignableMember[] {
  const taskOffsets = onDisk
    .map((task) => task.split('_'))
    .map(([id, partition]) => ({ subtopologyId: id!, partition: Number(partition), offset }));
  return Array.from({ length: threads }, (_, thread) => ({
    memberId: `${process}-${thread}`,
    processId: String(process),
    previous: emptyAssignment,
    taskOffsets: thread === 0 ? taskOffsets : [],
  }));
}

const startGroup = (group: readonly number[]) => group.flatMap((threads, process) => startProcess(process, threads));

/** Assigns the tasks, and checks that the threads get all of them in equal shares. */
function rebalance(members: Members, topology: readonly TaskGroup[], standbyReplicas = 0): Members {
  const assigned = finishSteps(assignTasks(members, topology, standbyReplicas));
  const active = [...assigned.values()].map((tasks) => listTasks(toTaskLists(tasks).activeTasks));
  const total = topology.reduce((sum, { tasks }) => sum + tasks, 0);
  expect([active.flat().length, new Set(active.flat()).size]).toEqual([total, total]);
  expect(gapOf(active.map(({ length }) => length))).toBeLessThanOrEqual(1);
  return members.map((member) => ({ ...member, previous: assigned.get(member.memberId)! }));
}

function tasksOf(members: Members, process: number, role: TaskRole = 'active'): string[] {
  return listTasks(
    members.filter(({ processId }) => processId === String(process)).flatMap(({ previous }) => toTaskLists(previous)[`${role}Tasks`]),
  );
}

const gapOf = (counts: readonly number[]) => Math.max(...counts) - Math.min(...counts);

/** The largest difference between the tasks that a process has of a subtopology, and its exact share of them. */
function skewOf(members: Members, group: readonly number[], topology: readonly TaskGroup[]): number {
  const skews = group.flatMap((threads, process) =>
    topology.map(({ subtopologyId, tasks }) => {
      const own = tasksOf(members, process).filter((task) => task.startsWith(`${subtopologyId}_`));
      return Math.abs(own.length - (tasks * threads) / members.length);
    }),
  );
  return Math.max(...skews);
}

test('processes of equal size get equal shares of each subtopology, even if one process started first', async () => {
  await fc.assert(
    fc.property(equalGroups, topologies, fc.boolean(), (group, topology, hasFirst) => {
      const first = hasFirst ? rebalance(startProcess(0, group[0]!), topology) : [];

      const members = rebalance([...first, ...startGroup(group).slice(first.length)], topology);

      expect(skewOf(members, group, topology)).toBeLessThan(1);
    }),
  );
});

test('when processes join one by one, each process stays within two tasks of its share of each subtopology', async () => {
  await fc.assert(
    fc.property(groups, topologies, (group, topology) => {
      let members: Members = [];

      for (const member of startGroup(group)) members = rebalance([...members, member], topology);

      expect(skewOf(members, group, topology)).toBeLessThanOrEqual(2);
    }),
  );
});

test('after a cold start, the assignor finds a balanced assignment that needs no state restore, if one exists', async () => {
  const disks = fc.tuple(groups, topologies).chain(([group, topology]) => {
    const before = rebalance(startGroup(group), topology);
    const tasks = group.flatMap((_, process) => tasksOf(before, process));
    const owners = group.flatMap((_, process) => tasksOf(before, process).map(() => process));
    const copies = fc.tuple(...group.map(() => fc.subarray(tasks, { maxLength: Math.ceil(tasks.length / group.length) })));
    return fc.tuple(fc.shuffledSubarray(tasks, { minLength: tasks.length }), copies).map(([shuffled, others]) => {
      const onDisk = others.map((copied, process) => [...copied, ...shuffled.filter((_, index) => owners[index] === process)]);
      return { group, topology, onDisk };
    });
  });
  await fc.assert(
    fc.property(disks, ({ group, topology, onDisk }) => {
      const started = group.flatMap((threads, process) => startProcess(process, threads, onDisk[process]));

      const members = rebalance(started, topology);

      expect(onDisk.flatMap((tasks, process) => tasksOf(members, process).filter((task) => !tasks.includes(task)))).toEqual([]);
    }),
  );
});

test('a process that restarts gets only tasks whose state it has on its disk', async () => {
  await fc.assert(
    fc.property(equalGroups, topologies, (others, topology) => {
      const [process, threads] = [others.length, others[0]!];
      const before = rebalance(startGroup([...others, threads]), topology);
      const onDisk = tasksOf(before, process);
      const meanwhile = rebalance(before.slice(0, -threads), topology);

      const after = rebalance([...meanwhile, ...startProcess(process, threads, onDisk)], topology);

      expect(onDisk).toEqual(expect.arrayContaining(tasksOf(after, process)));
    }),
  );
});

test('the process with the newest state gets the active task, and the process with the second newest state gets the standby', () => {
  const started = [10n, 20n, 30n].flatMap((offset, process) => startProcess(process, 1, ['0_0', '0_7', 'unknown_0'], offset));

  const members = rebalance(started, toTopology([1]), 1);

  expect([tasksOf(members, 2), tasksOf(members, 1, 'standby')]).toEqual([['0_0'], ['0_0']]);
});

test('the assignor needs a linear number of steps, even if the reported state requires long chains of task swaps', () => {
  const tasks = Array.from({ length: 2_000 }, (_, partition) => `0_${partition}`);
  // Each process shares ten tasks with the next one. The first process also has the second half of all tasks.
  const members = Array.from({ length: 100 }, (_, process) =>
    startProcess(process, 1, [...tasks.slice(10 * process, 10 * process + 20), ...(process === 0 ? tasks.slice(1_000) : [])]),
  ).flat();

  expect([...assignTasks(members, toTopology([tasks.length]), 2)].length).toBeLessThan(70 * tasks.length);
});
