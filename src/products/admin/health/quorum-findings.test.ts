import { expect, test } from 'vitest';
import type { VoterStatus } from './inspect-cluster.ts';
import { quorumFindings } from './quorum-findings.ts';

function formatFindings(size: number, voter: Partial<VoterStatus> = {}, observers: number[] = []): string[] {
  const voters = [{ id: 3, lag: 0, sinceFetchMs: 10, sinceCaughtUpMs: 10, ...voter }];
  return quorumFindings(size, voters, observers, false).map(({ what, level, seen }) => `${level} ${what}: ${seen}`);
}

test.each([
  [1, 'note Quorum: 1 voter. While it is down, metadata cannot change'],
  [2, 'note Quorum: 2 voters tolerate no failure, the same as 1'],
  [3, 'ok Quorum: 3 voters tolerate 1 failure'],
  [4, 'note Quorum: 4 voters tolerate 1 failure, the same as 3'],
  [5, 'ok Quorum: 5 voters tolerate 2 failures'],
])('doctor reports how many failures %i voters tolerate', (size, expected) => {
  expect(formatFindings(size)).toEqual([expected]);
});

test.each([
  [2, 'note Observers: broker 9 follows the metadata log without a vote'],
  [3, 'ok Observers: broker 9 follows the metadata log without a vote'],
])('doctor reports an observer in a cluster with %i voters as "%s"', (size, expected) => {
  expect(formatFindings(size, {}, [9])[1]).toBe(expected);
});

test.each([
  [{ sinceFetchMs: 61_000, lag: 9 }, ['warn Voter 3: last fetched 61 s ago']],
  [{ sinceFetchMs: Number.POSITIVE_INFINITY }, ['warn Voter 3: last fetched before the current leader was elected']],
  [{ lag: 40, sinceCaughtUpMs: 8_000 }, ['warn Voter 3: is 40 offsets behind in the metadata log, last caught up 8 s ago']],
  [{ lag: 3 }, []],
  [{ lag: 5, sinceFetchMs: undefined, sinceCaughtUpMs: undefined }, []],
])('doctor reports the voter %j as %j', (voter, expected) => {
  expect(formatFindings(3, voter).slice(1)).toEqual(expected);
});
