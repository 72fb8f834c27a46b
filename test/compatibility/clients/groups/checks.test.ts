import { expect, test } from 'vitest';
import {
  findCommitsAboveUnreadRecords,
  findCurrentOwners,
  findDecreasingCommits,
  findPartitionsWithTwoOwners,
  findStartsBelowCommittedOffset,
  findUndeliveredValues,
} from './checks.ts';
import { type GroupEvent, parseKcatEvent, parseMemberEvent } from './history.ts';

/** Builds events in the order of the lines: `a assigned 3 0,1` means that member a got partitions 0 and 1 in generation 3. */
function parseEvents(...lines: readonly string[]): GroupEvent[] {
  return lines.map((line, at) => {
    const [member, type, ...words] = line.split(' ');
    return type === 'ended' ? { type, at, member: member! } : parseMemberEvent(member!, [type, at, ...words].join(' '));
  });
}

const correctHistory = parseEvents(
  'a assigned 1 0,1',
  'a record 0 0 x',
  'a record 0 1 y',
  'a committed 0 1',
  'looker committed 0 1',
  'a revoked 0,1',
  'a assigned 2 1',
  'b assigned 2 0',
  'b record 0 1 y',
  'b committed 0 2',
  'looker committed 0 2',
);

test('the checks report no problem if a partition moves to another group member after its owner has revoked it', () => {
  for (const check of [findPartitionsWithTwoOwners, findCommitsAboveUnreadRecords, findStartsBelowCommittedOffset])
    expect(check(correctHistory), check.name).toEqual([]);
  expect(findDecreasingCommits(correctHistory, 'looker')).toEqual([]);
  expect(findUndeliveredValues(correctHistory, ['x', 'y'])).toEqual([]);
  expect(Object.fromEntries(findCurrentOwners(correctHistory))).toEqual({ 0: 'b', 1: 'a' });
});

test('a value that no group member received is reported (G9)', () => {
  expect(findUndeliveredValues(correctHistory, ['x', 'z'])).toEqual(['z']);
});

test('a partition that two group members own in the same generation is reported (G1)', () => {
  expect(findPartitionsWithTwoOwners([...correctHistory, ...parseEvents('c assigned 2 0')])).toHaveLength(1);
});

test.each([
  { lines: ['a assigned - 0', 'b assigned - 0'], problems: 1 },
  { lines: ['a assigned - 0,1', 'a revoked 1', 'b assigned - 0'], problems: 1 },
  { lines: ['a assigned - 0', 'a revoked 0', 'b assigned - 0'], problems: 0 },
  { lines: ['a assigned - 0', 'a ended', 'b assigned - 0'], problems: 0 },
])('G1: if members report no generations, the events $lines show $problems partitions with two owners at once', ({ lines, problems }) => {
  expect(findPartitionsWithTwoOwners(parseEvents(...lines))).toHaveLength(problems);
});

test('an offset commit is reported if it skips a record that no group member has received yet (G9)', () => {
  expect(findCommitsAboveUnreadRecords(parseEvents('a record 0 0 x', 'a committed 0 2', 'b record 0 1 y'))).toHaveLength(1);
});

test('a group member that starts to read below the committed offset is reported (G3)', () => {
  expect(findStartsBelowCommittedOffset(parseEvents('a committed 0 2', 'b assigned 1 0', 'b record 0 1 y'))).toHaveLength(1);
  expect(findStartsBelowCommittedOffset(parseEvents('b assigned 1 0', 'a committed 0 2', 'b record 0 1 y'))).toEqual([]);
});

test('a committed offset that decreases is reported (G3)', () => {
  expect(findDecreasingCommits(parseEvents('looker committed 0 2', 'looker committed 0 1'), 'looker')).toHaveLength(1);
});

test('parseKcatEvent converts the output of kcat to group events', () => {
  expect(parseKcatEvent('k', 'record 3 17 value', 5)).toEqual({
    type: 'record',
    at: 5,
    member: 'k',
    partition: 3,
    offset: 17,
    value: 'value',
  });
  expect(parseKcatEvent('k', '% Group g rebalanced (memberid rdkafka-1): assigned: t [0], t [11]', 5)).toMatchObject({
    type: 'assigned',
    partitions: [0, 11],
  });
  expect(parseKcatEvent('k', '% Group g rebalanced (memberid rdkafka-1): revoked: t [0]', 5)).toMatchObject({
    type: 'revoked',
    partitions: [0],
  });
  expect(parseKcatEvent('k', '% Reached end of topic', 5)).toBeUndefined();
});
