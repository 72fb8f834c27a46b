import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { finishSteps } from '#util';
import { emptyAssignment } from '../../modern/assignment.ts';
import { type TaskIds, toTaskLists, toTasks } from '../tasks.ts';
import { type AssignableMember, assignTasks } from './assign-tasks.ts';

const assign = (...input: Parameters<typeof assignTasks>) => finishSteps(assignTasks(...input));

/** A member: process, previous active tasks, previous standby tasks. Tasks are lists like `0_1 0_2`. */
type TestMember = readonly [process: string, active?: string, standby?: string];

function toMembers(members: Readonly<Record<string, TestMember>>): AssignableMember[] {
  return Object.entries(members).map(([memberId, [processId, active = '', standby = '']]) => ({
    memberId,
    processId,
    previous: toTasks({ activeTasks: parse(active), standbyTasks: parse(standby), warmupTasks: [] }),
  }));
}

function parse(tasks: string): TaskIds[] {
  return (tasks.match(/\S+/g) ?? []).map((task) => {
    const [subtopologyId, partition] = task.split('_') as [string, string];
    return { subtopologyId, partitions: [Number(partition)] };
  });
}

function format(tasks: readonly TaskIds[]): string {
  return tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`)).join(' ');
}

/** The expected assignments are those of Apache Kafka 4.3.1 for the same members and tasks. */
test.each<{
  readonly name: string;
  readonly members: Readonly<Record<string, TestMember>>;
  readonly tasks: number;
  readonly standby: number;
  readonly expected: Readonly<Record<string, readonly [active: string, standby: string]>>;
}>([
  {
    name: 'new members get equal shares',
    members: { a: ['A'], b: ['B'] },
    tasks: 6,
    standby: 0,
    expected: { a: ['0_0 0_2 0_4', ''], b: ['0_1 0_3 0_5', ''] },
  },
  {
    name: 'a member keeps its tasks when another joins, except for its share',
    members: { a: ['A', '0_0 0_1 0_2 0_3 0_4 0_5'], b: ['B'] },
    tasks: 6,
    standby: 0,
    expected: { a: ['0_0 0_1 0_2', ''], b: ['0_3 0_4 0_5', ''] },
  },
  {
    name: 'each process has copies of the state of the others',
    members: { a: ['A'], b: ['B'] },
    tasks: 4,
    standby: 1,
    expected: { a: ['0_0 0_2', '0_1 0_3'], b: ['0_1 0_3', '0_0 0_2'] },
  },
  {
    name: 'the member with the copies continues when the other leaves',
    members: { a: ['A', '0_0 0_1', '0_2 0_3'] },
    tasks: 4,
    standby: 1,
    expected: { a: ['0_0 0_1 0_2 0_3', ''] },
  },
  {
    name: 'a new member replaces the one that left',
    members: { a: ['A', '0_0 0_1', '0_2 0_3'], c: ['C'] },
    tasks: 4,
    standby: 1,
    expected: { a: ['0_0 0_1', '0_2 0_3'], c: ['0_2 0_3', '0_0 0_1'] },
  },
])('$name', ({ members, tasks, standby, expected }) => {
  const assigned = assign(toMembers(members), [{ subtopologyId: '0', tasks, isStateful: true }], standby);

  const found = Array.from(assigned, ([memberId, each]) => {
    const { activeTasks, standbyTasks } = toTaskLists(each);
    return [memberId, [format(activeTasks), format(standbyTasks)]];
  });
  expect(Object.fromEntries(found)).toEqual(expected);
});

test('stateless tasks have no standby replicas', () => {
  const assigned = assign(toMembers({ a: ['A'], b: ['B'] }), [{ subtopologyId: '0', tasks: 2, isStateful: false }], 1);

  expect([...assigned.values()].flatMap((tasks) => toTaskLists(tasks).standbyTasks)).toEqual([]);
});

test('each task is active on exactly one member, no process has the same task twice, and reassigning changes nothing', async () => {
  const groups = fc.array(fc.record({ tasks: fc.integer({ min: 1, max: 9 }), isStateful: fc.boolean() }), { minLength: 1, maxLength: 4 });
  const processes = fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 1, maxLength: 8 });
  await fc.assert(
    fc.property(groups, processes, fc.integer({ min: 0, max: 2 }), (sizes, processIds, standby) => {
      const taskGroups = sizes.map((size, index) => ({ ...size, subtopologyId: String(index) }));
      const members = processIds.map((id, index) => ({ memberId: `m${index}`, processId: `p${id}`, previous: emptyAssignment }));
      const assigned = assign(members, taskGroups, standby);

      const listOf = (memberId: string) => toTaskLists(assigned.get(memberId)!);
      const active = members.flatMap(({ memberId }) => format(listOf(memberId).activeTasks).match(/\S+/g) ?? []);
      expect(active.toSorted()).toEqual(
        taskGroups.flatMap(({ subtopologyId, tasks }) => Array.from({ length: tasks }, (_, i) => `${subtopologyId}_${i}`)).toSorted(),
      );
      for (const ofProcess of Map.groupBy(members, ({ processId }) => processId).values()) {
        const all = ofProcess.flatMap(({ memberId }) => {
          const { activeTasks, standbyTasks } = listOf(memberId);
          return `${format(activeTasks)} ${format(standbyTasks)}`.match(/\S+/g) ?? [];
        });
        expect(new Set(all).size).toBe(all.length);
      }
      const again = assign(
        members.map((member) => ({ ...member, previous: assigned.get(member.memberId)! })),
        taskGroups,
        standby,
      );
      const activeOf = (of: typeof assigned) => members.map(({ memberId }) => toTaskLists(of.get(memberId)!).activeTasks);
      expect(activeOf(again)).toEqual(activeOf(assigned));
    }),
  );
});
