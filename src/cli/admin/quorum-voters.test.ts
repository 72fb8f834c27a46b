import { expect, test } from 'vitest';
import type { Quorum } from '#client';
import { hasSeparateControllerListeners, newVoterDirectory } from './quorum-voters.ts';

const quorumReplica = (replicaId: number, replicaDirectoryId: string, lastFetchTimestamp = 0n) => ({
  replicaId,
  replicaDirectoryId,
  logEndOffset: 0n,
  lastFetchTimestamp,
  lastCaughtUpTimestamp: 0n,
});
const createQuorum = (members: Pick<Quorum, 'currentVoters' | 'observers'>): Quorum => ({
  partitionIndex: 0,
  errorCode: 'NONE',
  errorMessage: null,
  leaderId: 1,
  leaderEpoch: 1,
  highWatermark: 0n,
  discovery: { self: { id: -1, directoryId: '' }, foundPeers: [] },
  ...members,
});

test('quorum add-voter uses the new data directory of a broker after a disk replacement', () => {
  const seen = createQuorum({
    currentVoters: [quorumReplica(1, 'a')],
    observers: [quorumReplica(3, 'lost', 5n), quorumReplica(3, 'new', 9n), quorumReplica(2, 'b', 10n)],
  });

  expect(newVoterDirectory(seen, 3)).toBe('new');
});

test.each([
  { voters: [quorumReplica(3, 'lost')], observers: [quorumReplica(3, 'new')], error: 'is a voter with a different directory (lost)' },
  { voters: [quorumReplica(3, 'c')], observers: [], error: 'Broker 3 is already a voter.' },
  { voters: [quorumReplica(1, 'a')], observers: [quorumReplica(2, 'b')], error: 'Voters: 1; observers: 2.' },
])('quorum add-voter rejects a broker that cannot be added: $error', ({ voters, observers, error }) => {
  expect(() => newVoterDirectory(createQuorum({ currentVoters: voters, observers }), 3)).toThrow(error);
});

test.each([
  { voter: 9092, broker: 9092, expected: false },
  { voter: 9093, broker: 9092, expected: true },
])('with a voter at port $voter and its broker at port $broker, separate controller listeners are detected: $expected', ({
  voter,
  broker,
  expected,
}) => {
  const nodes = [
    { nodeId: 1, listeners: [{ port: voter }] },
    { nodeId: 2, listeners: [{ port: 7 }] },
  ];

  expect(hasSeparateControllerListeners(nodes, [{ brokerId: 1, port: broker }])).toBe(expected);
});
