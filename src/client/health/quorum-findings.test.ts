import { expect, test } from 'vitest';
import { quorumFindings, type VoterStatus } from './quorum-findings.ts';

const createVoter = (id: number, more: Partial<VoterStatus> = {}): VoterStatus => ({
  id,
  lag: 0,
  sinceFetchMs: 10,
  sinceCaughtUpMs: 10,
  ...more,
});
const formatFindings = (...voters: VoterStatus[]) => quorumFindings(voters).map(({ what, level, seen }) => `${level} ${what}: ${seen}`);

test.each([
  [1, 'warn Quorum: 1 voter. While it is down, metadata cannot change'],
  [2, 'warn Quorum: 2 voters tolerate no failure, the same as 1'],
  [3, 'ok Quorum: 3 voters tolerate 1 failure'],
  [4, 'warn Quorum: 4 voters tolerate 1 failure, the same as 3'],
  [5, 'ok Quorum: 5 voters tolerate 2 failures'],
])('doctor reports how many failures %i voters tolerate', (count, expected) => {
  expect(formatFindings(...Array.from({ length: count }, (_, index) => createVoter(index + 1)))).toEqual([expected]);
});

test.each([
  [2, 'warn Observers: broker 9 follows the metadata log without a vote'],
  [3, 'ok Observers: broker 9 follows the metadata log without a vote'],
])('doctor reports an observer in a cluster with %i voters as "%s"', (count, expected) => {
  const voters = Array.from({ length: count }, (_, index) => createVoter(index + 1));

  expect(quorumFindings(voters, [9]).map(({ what, level, seen }) => `${level} ${what}: ${seen}`)[1]).toBe(expected);
});

test('doctor warns about a voter that has stopped fetching, and says how many failures the others tolerate', () => {
  expect(formatFindings(createVoter(1), createVoter(2), createVoter(3, { sinceFetchMs: 61_000, lag: 9 }))[1]).toBe(
    'warn Voters: voter 3 last fetched 61 s ago; if one more fails, the majority is lost',
  );
  expect(
    formatFindings(createVoter(1), createVoter(2), createVoter(3), createVoter(4), createVoter(5, { sinceFetchMs: 9_000 }))[1],
  ).toMatch(/; the others tolerate 1 failure$/);
});

test('doctor fails if a majority of the voters is lost, even if the leader has not resigned yet', () => {
  expect(
    formatFindings(createVoter(1), createVoter(2, { sinceFetchMs: 9_000 }), createVoter(3, { sinceFetchMs: Number.POSITIVE_INFINITY }))[1],
  ).toBe('fail Voters: voter 2 last fetched 9 s ago, voter 3 has not fetched from the current leader; the majority is lost');
});

test('doctor warns about a voter that lags for more than 5 s, but not about a shorter lag', () => {
  expect(formatFindings(createVoter(1), createVoter(2, { lag: 3 }), createVoter(3, { lag: 40, sinceCaughtUpMs: 8_000 })).slice(1)).toEqual([
    'warn Voter 3: is 40 offsets behind in the metadata log, last caught up 8 s ago',
  ]);
});

test('doctor does not warn about stopped voters if the cluster does not report fetch times', () => {
  expect(
    formatFindings(...[1, 2, 3].map((id) => createVoter(id, { lag: 5, sinceFetchMs: undefined, sinceCaughtUpMs: undefined }))),
  ).toHaveLength(1);
});
