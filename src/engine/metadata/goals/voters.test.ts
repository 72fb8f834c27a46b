import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { chooseVoters, nextVoterChange, type QuorumLayout, type QuorumMember } from './voters.ts';

/** Parses members such as `1a* 2b*down 3c*leaving 4a`: id, rack, a star for voters, and a state. The first member leads. */
function layoutOf(text: string, changes: Partial<QuorumLayout> = {}): QuorumLayout {
  const members = text.split(' ').map((word): QuorumMember => {
    const [, id, rack, star, rest] = /^(\d)([a-c]?)(\*?)(.*)$/.exec(word)!;
    const state = (['down', 'lost'] as const).find((each) => rest!.includes(each)) ?? 'up';
    const [isLeaving, isPinned] = [rest!.includes('leaving'), rest!.includes('pinned')];
    return { id: Number(id), rack: rack || null, isVoter: star === '*', state, isLeaving, isPinned };
  });
  return { members: members.toSorted((a, b) => a.id - b.id), leaderId: members[0]!.id, target: 3, expectsThird: true, ...changes };
}

/** Applies changes until none is due. Returns each change with the layout after it. */
function converge(start: QuorumLayout): { change: string; layout: QuorumLayout }[] {
  const steps = [];
  for (let layout = start, change = nextVoterChange(layout); change !== undefined; change = nextVoterChange(layout)) {
    const { id, type } = change;
    const members = layout.members
      .map((member) => (member.id === id ? { ...member, isVoter: type === 'add' } : member))
      .filter(({ isVoter, state, isLeaving }) => isVoter || (state === 'up' && !isLeaving));
    const canLead = members.filter(({ isVoter, state }) => isVoter && state === 'up').map((member) => member.id);
    layout = { ...layout, members, leaderId: canLead.includes(layout.leaderId) ? layout.leaderId : canLead.at(-1)! };
    if (steps.push({ change: `${type} ${id}`, layout }) > 20) throw new Error('the voters never settle');
  }
  return steps;
}

test.each([
  { members: '1* 2', expected: [], because: 'two voters survive no failure' },
  { members: '1* 2*', expected: [], because: 'a cluster that was formed with two voters keeps them' },
  { members: '1* 2 3', expected: ['add 2', 'add 3'], because: 'three brokers exist' },
  { members: '1* 2* 3* 4 5', target: 5, expected: ['add 4', 'add 5'], because: 'five are configured' },
  { members: '1* 2* 3* 4', target: 5, expected: [], because: 'four voters survive no more than three' },
  { members: '4* 1* 2* 3*', expected: ['remove 3'], because: 'the leader keeps its vote' },
  { members: '1*leaving 2* 3* 4', expected: ['add 4', 'remove 1'], because: 'a running voter leaves after its successor has joined' },
  { members: '2* 1*leaving,down 3* 4', expected: ['remove 1', 'add 4'], because: 'a dead voter leaves first' },
  { members: '3* 1*down 2*leaving,down', expected: [], because: 'broker 2 may only be fenced, and the majority may need its vote' },
  { members: '1* 2*down 3* 4', expected: [], because: 'the voter may be restarting' },
  { members: '1* 2*lost 3* 4', expected: ['remove 2', 'add 4'], because: 'a spare broker takes over' },
  { members: '1* 2*lost 3*', expected: [], because: 'no spare broker exists' },
  { members: '1a* 2a* 3b* 4b 5c', expected: ['add 5', 'remove 2'], because: 'rack c has no voter' },
  { members: '2* 1* 3*leaving', expectsThird: false, expected: ['remove 3', 'remove 2'], because: 'the lowest id stays' },
  { members: '3*leaving 1*down 2*', expectsThird: false, expected: ['remove 1', 'remove 3'], because: 'a running voter stays' },
  { members: '1*leaving', expectsThird: false, expected: [], because: 'no node can take over' },
  { members: '1*pinned 2*pinned,lost 3*pinned 4', expected: [], because: 'nodes that are only controllers keep their votes' },
  { members: '1* 2 3', target: 0, expected: [], because: 'the operator manages the voters' },
  { members: '1*leaving 2', target: 0, expected: ['add 2', 'remove 1'], because: 'even a manual quorum needs a voter' },
])('with the members $members the changes are $expected: $because', ({ members, expected, because, ...changes }) => {
  expect(converge(layoutOf(members, changes as Partial<QuorumLayout>)).map(({ change }) => change)).toEqual(expected);
});

test('voter changes end in a stable voter set, and a majority of the voters is up after every change (O3)', async () => {
  const member = fc.record({
    rack: fc.constantFrom('a', 'b', 'c'),
    isVoter: fc.boolean(),
    state: fc.constantFrom('up', 'up', 'down', 'lost'),
    isLeaving: fc.boolean(),
  });
  const hasMajority = ({ members }: QuorumLayout) => {
    const voters = members.filter(({ isVoter }) => isVoter);
    return voters.filter(({ state }) => state === 'up').length > voters.length / 2;
  };
  const layouts = fc.tuple(fc.array(member, { minLength: 1, maxLength: 8 }), fc.constantFrom(0, 1, 3, 5), fc.boolean());
  await fc.assert(
    fc.property(layouts, ([drawn, target, expectsThird]) => {
      const members = drawn
        .map((each, index) => ({ ...each, id: index + 1, isPinned: false }))
        .filter(({ isVoter, state, isLeaving }) => isVoter || (state === 'up' && !isLeaving));
      const leaderId = members.findLast(({ isVoter, state }) => isVoter && state === 'up')?.id ?? -1;
      const start = { members, leaderId, target, expectsThird };
      fc.pre(hasMajority(start));

      const steps = converge(start);

      expect(steps.filter(({ layout }) => !hasMajority(layout))).toEqual([]);
      const end = steps.at(-1)?.layout ?? start;
      const voters = end.members.filter(({ isVoter }) => isVoter).map(({ id }) => id);
      const areAllUp = members.every(({ state }) => state === 'up') && members.some(({ isLeaving }) => !isLeaving);
      if (areAllUp) expect(voters).toEqual(chooseVoters(end));
    }),
    { numRuns: 2000 },
  );
});
