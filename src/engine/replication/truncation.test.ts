import { expect, test } from 'vitest';
import { type ComparedReplica, findDivergingEpoch, truncationOffset } from './truncation.ts';

/** Leader epochs in a log, each with its start offset. */
type Epochs = readonly (readonly [epoch: number, startOffset: bigint])[];

test.each<{ epochs: Epochs; end: bigint; leader: { epoch: number; endOffset: bigint }; expected: bigint; because: string }>([
  { epochs: [[1, 0n]], end: 10n, leader: { epoch: 1, endOffset: 7n }, expected: 7n, because: 'the leader has less of the epoch' },
  { epochs: [[1, 0n]], end: 10n, leader: { epoch: 1, endOffset: 12n }, expected: 10n, because: 'the leader has more of the epoch' },
  {
    epochs: [
      [1, 0n],
      [2, 6n],
    ],
    end: 9n,
    leader: { epoch: 1, endOffset: 8n },
    expected: 6n,
    because: 'the follower has less of the common epoch, and the later epoch is truncated completely',
  },
  {
    epochs: [
      [1, 0n],
      [3, 6n],
    ],
    end: 9n,
    leader: { epoch: 2, endOffset: 8n },
    expected: 6n,
    because: 'kip279-two-fast-failovers: the follower lacks epoch 2, so it truncates epoch 3 and fetches with epoch 1 next',
  },
  { epochs: [[3, 5n]], end: 9n, leader: { epoch: 2, endOffset: 7n }, expected: 5n, because: 'the follower has only later epochs' },
  {
    epochs: [[1, 0n]],
    end: 10n,
    leader: { epoch: 2, endOffset: 4n },
    expected: 4n,
    because: 'the follower has no later epoch, and the log of the leader is shorter',
  },
])('a follower truncates to offset $expected: $because', ({ epochs, end, leader, expected }) => {
  expect(truncationOffset(createLog(epochs, end), leader)).toBe(expected);
});

test('repeated truncations leave exactly the records that the follower has in common with the leader (KIP-279)', () => {
  // The follower has epochs 1 and 3, the leader has epochs 1 and 2. Neither log contains the last epoch of the other log.
  let end = 9n;
  let epochs: Epochs = [
    [1, 0n],
    [3, 6n],
  ];
  const leader = createReplica({ leaderEpoch: 4 });
  const truncations: bigint[] = [];
  for (let rounds = 0; rounds < 5; rounds++) {
    const [lastEpoch] = epochs.at(-1)!;
    const divergingEpoch = findDivergingEpoch(leader, lastEpoch, end);
    if (divergingEpoch === undefined) break;
    end = truncationOffset(createLog(epochs, end), divergingEpoch);
    epochs = epochs.filter(([, start]) => start < end);
    truncations.push(end);
  }

  expect([truncations, epochs]).toEqual([[6n, 4n], [[1, 0n]]]);
});

test.each([
  { epoch: 2, offset: 8n, expected: undefined, because: 'the log has all records of the epoch up to this offset' },
  { epoch: 4, offset: 8n, expected: undefined, because: 'the current leader epoch has no records yet' },
  { epoch: -1, offset: 9n, expected: undefined, because: 'the client does not know the epoch' },
  { epoch: 2, offset: 9n, expected: { epoch: 2, endOffset: 8n }, because: 'the log has fewer records of the epoch' },
  { epoch: 1, offset: 5n, expected: { epoch: 1, endOffset: 4n }, because: 'the log has records of another epoch at this offset' },
  { epoch: 3, offset: 8n, expected: { epoch: 2, endOffset: 8n }, because: 'the log has no records of the epoch' },
])('a fetch with last epoch $epoch at offset $offset gets the diverging epoch $expected: $because', ({ epoch, offset, expected }) => {
  expect(findDivergingEpoch(createReplica({ leaderEpoch: 4 }), epoch, offset)).toEqual(expected);
});

test.each([
  { replica: { leaderEpoch: 4 }, expected: 'OFFSET_OUT_OF_RANGE' },
  { replica: { following: {} }, expected: 'OFFSET_NOT_AVAILABLE' },
])('on a replica with $replica, a fetch with an unknown epoch fails with $expected', ({ replica, expected }) => {
  expect(() => findDivergingEpoch(createReplica(replica), 5, 8n)).toThrow(expect.objectContaining({ errorName: expected }));
});

/** Creates a replica with records of epoch 1 from offset 0 on, and of epoch 2 from offset 4 on. Its log ends at offset 8. */
function createReplica(role: Partial<Pick<ComparedReplica, 'leaderEpoch' | 'following'>>): ComparedReplica {
  const epochs: Epochs = [
    [1, 0n],
    [2, 4n],
  ];
  const log = { ...createLog(epochs, 8n), logStartOffset: 0n, lastEpoch: 2 };
  return { name: 'orders-0', log, leaderEpoch: undefined, following: undefined, ...role };
}

/** Creates a log with these leader epochs. */
function createLog(epochs: Epochs, logEndOffset: bigint) {
  const latest = epochs.at(-1)![0];
  return { logEndOffset, endOffsetForEpoch: (epoch: number) => (epoch > latest ? undefined : findEpochEnd(epochs, logEndOffset, epoch)) };
}

/** Finds the largest leader epoch that is not above the requested one, and its end offset. */
function findEpochEnd(epochs: Epochs, end: bigint, requestedEpoch: number): { leaderEpoch: number; endOffset: bigint } {
  const floor = epochs.findLast(([epoch]) => epoch <= requestedEpoch);
  const next = epochs.find(([epoch]) => epoch > requestedEpoch);
  return { leaderEpoch: floor?.[0] ?? requestedEpoch, endOffset: next?.[1] ?? end };
}
