import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { finishSteps } from '#util';
import { type Assignment, eachPartition, emptyAssignment, isSameAssignment, partitionCountOf } from '../modern/assignment.ts';
import type { Assignor, AssignorMember } from './assignors/assignor.ts';
import { assignors } from './assignors/index.ts';
import { rangeAssignor } from './assignors/range.ts';
import { uniformAssignor } from './assignors/uniform.ts';

const assign = (assignor: Assignor, ...input: Parameters<Assignor['assign']>) => finishSteps(assignor.assign(...input));

const createMember = (memberId: string, topicIds: readonly string[], previousAssignment: Assignment = emptyAssignment): AssignorMember => ({
  memberId,
  instanceId: null,
  topicIds: new Set(topicIds),
  previousAssignment,
});
const formatAssignments = (assignments: ReadonlyMap<string, Assignment>) =>
  [...assignments].map(
    ([id, assignment]) => `${id}: ${[...eachPartition(assignment)].map(([topic, partition]) => topic + partition).sort()}`,
  );

const topicCounts = fc.record({ a: fc.nat(8), b: fc.nat(8), c: fc.nat(8) });
const subscriptions = fc.uniqueArray(fc.record({ id: fc.integer({ min: 1, max: 20 }), topics: fc.subarray(['a', 'b', 'c']) }), {
  selector: ({ id }) => id,
  minLength: 1,
  maxLength: 8,
});

describe.each(assignors)('server-side assignor "$name"', (assignor) => {
  test('the assignor assigns every partition of a subscribed topic to exactly one of its subscribers (G1, G2)', async () => {
    await fc.assert(
      fc.property(topicCounts, subscriptions, (counts, sets) => {
        const members = sets.map(({ id, topics }) => createMember(`m${id}`, topics));
        const assignments = assign(assignor, members, (topicId) => counts[topicId as 'a']);
        const assigned = [...assignments.values()].flatMap((assignment) => [...eachPartition(assignment)].map(String)).sort();
        const read = new Set(sets.flatMap(({ topics }) => topics));
        const expected = [...read].flatMap((topic) => Array.from({ length: counts[topic as 'a'] }, (_, i) => `${topic},${i}`)).sort();

        expect(assigned).toEqual(expected);
        for (const { memberId, topicIds } of members)
          for (const [topicId] of eachPartition(assignments.get(memberId)!)) expect(topicIds.has(topicId)).toBe(true);
      }),
    );
  });
});

test.each(assignors)('the $name assignor assigns 20,000 partitions to 10,000 members with the same subscription', (assignor) => {
  const topicIds = new Set(['a', 'b']);
  const members = Array.from({ length: 10_000 }, (_, i) => ({ ...createMember(`m${i}`, []), topicIds }));

  const sizes = [...assign(assignor, members, () => 10_000).values()].map(partitionCountOf);

  expect(new Set(sizes)).toEqual(new Set([2]));
});

test('the range assignor gives a member the same partition numbers in all topics with equal partition counts', () => {
  const assignments = assign(rangeAssignor, [createMember('n', ['a', 'b']), createMember('m', ['a', 'b'])], () => 3);

  expect(formatAssignments(assignments)).toEqual(['n: a2,b2', 'm: a0,a1,b0,b1']);
});

describe('uniform assignor', () => {
  test('with the uniform assignor, the partition counts of members with equal subscriptions differ by at most one', async () => {
    await fc.assert(
      fc.property(topicCounts, fc.integer({ min: 1, max: 9 }), (counts, size) => {
        const members = Array.from({ length: size }, (_, i) => createMember(`m${i}`, ['a', 'b', 'c']));
        const sizes = [...assign(uniformAssignor, members, (topicId) => counts[topicId as 'a']).values()].map(partitionCountOf);

        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
      }),
    );
  });

  test('the uniform assignor moves no partition if members and topics are unchanged', async () => {
    await fc.assert(
      fc.property(topicCounts, subscriptions, (counts, sets) => {
        const partitionsOf = (topicId: string) => counts[topicId as 'a'];
        const first = assign(
          uniformAssignor,
          sets.map(({ id, topics }) => createMember(`m${id}`, topics)),
          partitionsOf,
        );
        const second = assign(
          uniformAssignor,
          sets.map(({ id, topics }) => createMember(`m${id}`, topics, first.get(`m${id}`)!)),
          partitionsOf,
        );

        for (const [memberId, assignment] of first) expect(isSameAssignment(assignment, second.get(memberId)!)).toBe(true);
      }),
    );
  });

  test('the uniform assignor moves only as many partitions as necessary when a member joins or leaves', () => {
    const first = assign(uniformAssignor, [createMember('m', ['a']), createMember('n', ['a'])], () => 6);
    const three = assign(
      uniformAssignor,
      [...['m', 'n'].map((id) => createMember(id, ['a'], first.get(id)!)), createMember('o', ['a'])],
      () => 6,
    );
    const two = assign(
      uniformAssignor,
      ['m', 'o'].map((id) => createMember(id, ['a'], three.get(id)!)),
      () => 6,
    );

    expect([...three.values()].map(partitionCountOf)).toEqual([2, 2, 2]);
    for (const id of ['m', 'n'])
      for (const [topic, partition] of eachPartition(three.get(id)!)) expect(first.get(id)!.get(topic)!.has(partition)).toBe(true);
    for (const id of ['m', 'o'])
      for (const [topic, partition] of eachPartition(three.get(id)!)) expect(two.get(id)!.get(topic)!.has(partition)).toBe(true);
  });
});
