import { expect, test } from 'vitest';
import type { RaftContext } from './context.ts';
import type { RaftVoteResponse } from './types.ts';
import { VoteCounter } from './votes.ts';

const voter = (id: number, port: number) => ({ id, directoryId: `directory-${id}`, address: { host: 'localhost', port } });
const addresses = (...ports: number[]) => ports.map((port) => ({ host: 'localhost', port }));

/**
 * Creates the vote counter of broker 1 in a cluster of three. `recorded` contains the ports in the VotersRecord, and `peers` the ports in
 * `--peers`.
 */
function createVoteCounter(recorded: readonly number[], peers: readonly number[]): VoteCounter {
  const electors = recorded.map((port, index) => voter(index + 1, port));
  const context = { self: electors[0], electionVoters: () => electors, quorumSize: () => 2, formation: { addresses: addresses(...peers) } };
  return new VoteCounter(context as unknown as RaftContext);
}

function response(error: RaftVoteResponse['error'], granted = false): RaftVoteResponse {
  return { type: 'vote', error, granted, epoch: 1, leaderId: -1, leaderAddress: undefined };
}

test('vote requests go only to the addresses in the VotersRecord if --peers contains all of them', () => {
  const three = createVoteCounter([8080, 8081, 8082], [8081, 8082]);

  expect(three.voters.slice(1).map((elector) => three.addressesToTry(elector))).toEqual([addresses(8081), addresses(8082)]);
});

test('vote requests go to all --peers addresses if an address in the VotersRecord is not among them', () => {
  const three = createVoteCounter([8080, 8081, 8082], [8082, 8083]);

  expect(three.addressesToTry(three.voters[1]!)).toEqual(addresses(8081, 8082, 8083));
  expect(three.addressesToTry(three.voters[2]!)).toEqual(addresses(8082, 8083));
});

test('INVALID_VOTER_KEY counts as a denied vote only after all addresses of the voter have returned this error', () => {
  const three = createVoteCounter([8080, 8081, 8082], [8082, 8083]);
  three.countVote(three.voters[1]!, response('NONE'));
  three.countVote(three.voters[2]!, response('INVALID_VOTER_KEY'));
  expect([three.isWon, three.isLost]).toEqual([false, false]);

  three.countVote(three.voters[2]!, response('INVALID_VOTER_KEY'));
  expect([three.isWon, three.isLost]).toEqual([false, true]);
});
