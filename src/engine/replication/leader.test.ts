import { describe, expect, test } from 'vitest';
import { Leader, type LeaderContext, type Leadership, type LogOffsets } from './leader.ts';

/** Broker id of the leader. */
const nodeId = 1;
const lagMs = 1000;
const replicaIds = [1, 2, 3];

describe('high watermark of a leader', () => {
  test.each([
    { isr: [1, 2, 3], expected: 5n, because: 'the slowest in-sync replica limits it' },
    { isr: [1, 2], expected: 8n, because: 'a replica outside the ISR does not count' },
    { isr: [1], expected: 10n, because: 'only the flushed offset of the leader counts' },
  ])('with ISR $isr the high watermark is $expected: $because (P3)', ({ isr, expected }) => {
    const leader = createLeader({ isr }, { mayJoinIsr: () => false });
    const ends = log({ logEndOffset: 12n, flushedOffset: 10n });
    recordFetch(leader, 2, 8n, ends);
    recordFetch(leader, 3, 5n, ends);

    expect(leader.committedOffset(ends, 0)).toBe(expected);
  });

  test('the high watermark does not exceed the flushed offset of the leader (P3)', () => {
    const leader = createLeader({ isr: [1, 2] });
    const ends = log({ logEndOffset: 12n, flushedOffset: 7n });
    recordFetch(leader, 2, 12n, ends);

    expect(leader.committedOffset(ends, 0)).toBe(7n);
  });

  test('nothing is committed until every in-sync follower has fetched (P3)', () => {
    const leader = createLeader({ isr: [1, 2, 3] });
    const ends = log({ logEndOffset: 12n, flushedOffset: 12n });
    recordFetch(leader, 2, 12n, ends);

    expect(leader.committedOffset(ends, 0)).toBe(-1n);
  });

  test('a follower limits the high watermark as soon as the leader has proposed to add it to the ISR (P4, KAFKA-9672)', () => {
    const leader = createLeader({ isr: [1, 2] });
    const ends = log({ logEndOffset: 10n, flushedOffset: 10n, highWatermark: 4n });
    recordFetch(leader, 2, 10n, ends);
    recordFetch(leader, 3, 4n, ends);

    leader.proposeExpansion(3, ends);

    expect([leader.isr, leader.maximalIsr]).toEqual([
      [1, 2],
      [1, 2, 3],
    ]);
    expect(leader.committedOffset(ends, 10 * lagMs)).toBe(4n);
  });

  test('a follower limits the high watermark until the controller has accepted its removal from the ISR (P4)', () => {
    const leader = createLeader({ isr: [1, 2, 3] });
    const ends = log({ logEndOffset: 10n, flushedOffset: 10n });
    recordFetch(leader, 2, 10n, ends, 0);
    recordFetch(leader, 3, 2n, ends, 0);
    const late = 2 * lagMs;
    recordFetch(leader, 2, 10n, ends, late);

    const proposal = leader.proposeShrinkage(ends, late)!;
    const before = leader.committedOffset(ends, late);
    leader.applyAcceptedIsr({ isr: [1, 2], partitionEpoch: 1 });

    expect(proposal.isr.map(({ brokerId }) => brokerId)).toEqual([1, 2]);
    expect([before, leader.committedOffset(ends, late)]).toEqual([2n, 10n]);
  });

  test('followers that have not fetched a new partition start to lag only when the partition gets its first record', () => {
    const leader = createLeader({ isr: [1, 2, 3] });

    expect(leader.proposeShrinkage(log({ logEndOffset: 0n }), 10 * lagMs)).toBeUndefined();
    leader.beforeAppend(0n, 10 * lagMs);
    expect(leader.proposeShrinkage(log({ logEndOffset: 1n }), 11 * lagMs)).toBeUndefined();
    expect(leader.proposeShrinkage(log({ logEndOffset: 1n }), 12 * lagMs)).toBeDefined();
  });

  test('the high watermark does not advance while the ISR is smaller than min.insync.replicas (P8)', () => {
    const leader = createLeader({ isr: [1] }, { minInsyncReplicas: () => 2 });
    const ends = log({ logEndOffset: 10n, flushedOffset: 10n });

    expect([leader.hasEnoughReplicas, leader.committedOffset(ends, 0)]).toEqual([false, undefined]);
  });

  test('a follower that is about to join the ISR limits the high watermark, so that the follower can catch up', () => {
    const leader = createLeader({ isr: [1] });
    const ends = log({ logEndOffset: 10n, flushedOffset: 10n, highWatermark: 6n });
    recordFetch(leader, 2, 7n, ends);

    expect(leader.committedOffset(ends, 0)).toBe(7n);
    expect(leader.committedOffset(ends, 2 * lagMs)).toBe(10n);
  });

  test('a fenced follower does not limit the high watermark', () => {
    const leader = createLeader({ isr: [1] }, { mayJoinIsr: () => false });
    const ends = log({ logEndOffset: 10n, flushedOffset: 10n, highWatermark: 6n });
    recordFetch(leader, 2, 7n, ends);

    expect(leader.committedOffset(ends, 0)).toBe(10n);
  });
});

describe('ISR expansion (P6)', () => {
  test('the leader proposes to add a follower to the ISR when the follower has all committed records', () => {
    const leader = createLeader({ isr: [1], partitionEpoch: 7 });
    const ends = log({ logEndOffset: 10n, highWatermark: 6n });
    recordFetch(leader, 2, 6n, ends);

    expect(leader.proposeExpansion(2, ends)).toEqual({
      leaderEpoch: 3,
      partitionEpoch: 7,
      isr: [
        { brokerId: 1, brokerEpoch: 100n },
        { brokerId: 2, brokerEpoch: 20n },
      ],
    });
  });

  test.each([
    { fetchOffset: 5n, mayJoin: true, startOffset: 0n, because: 'it lacks committed records' },
    {
      fetchOffset: 6n,
      mayJoin: true,
      startOffset: 8n,
      because: 'it lacks records from before the leader epoch',
    },
    {
      fetchOffset: 9n,
      mayJoin: false,
      startOffset: 0n,
      because: 'it is fenced, or has restarted since the fetch',
    },
  ])('a follower at offset $fetchOffset does not join the ISR: $because', ({ fetchOffset, mayJoin, startOffset }) => {
    const leader = createLeader({ isr: [1] }, { mayJoinIsr: () => mayJoin }, startOffset);
    const ends = log({ logEndOffset: 10n, highWatermark: 6n });
    recordFetch(leader, 2, fetchOffset, ends);

    expect(leader.proposeExpansion(2, ends)).toBeUndefined();
  });

  test('before the leader proposes to add a follower to the ISR, it checks the broker epoch of the follower’s latest fetch', () => {
    const checked: [number, bigint | undefined][] = [];
    const leader = createLeader({ isr: [1] }, { mayJoinIsr: (id, epoch) => checked.push([id, epoch]) > 0 });
    const ends = log({ logEndOffset: 10n });
    recordFetch(leader, 2, 10n, ends);

    leader.proposeExpansion(2, ends);

    expect(checked).toEqual([[2, 20n]]);
  });

  test('a leader proposes no other ISR change while one is pending', () => {
    const leader = createLeader({ isr: [1] });
    const ends = log({ logEndOffset: 10n });
    recordFetch(leader, 2, 10n, ends);
    recordFetch(leader, 3, 10n, ends);

    expect([leader.proposeExpansion(2, ends) !== undefined, leader.proposeExpansion(3, ends)]).toEqual([true, undefined]);
  });
});

describe('ISR shrinkage', () => {
  test('a follower leaves the ISR when it has not caught up for replica.lag.time.max.ms, even if it keeps fetching', () => {
    const leader = createLeader({ isr: [1, 2] });
    for (let now = 0; now <= lagMs; now += 100) recordFetch(leader, 2, 5n, log({ logEndOffset: 100n + BigInt(now) }), now);

    expect(leader.proposeShrinkage(log({ logEndOffset: 2000n }), lagMs)).toBeUndefined();
    expect(leader.proposeShrinkage(log({ logEndOffset: 2000n }), lagMs + 1)?.isr.map(({ brokerId }) => brokerId)).toEqual([1]);
  });

  test('a follower stays in the ISR as long as it has all records that the leader had at the follower’s previous fetch', () => {
    const leader = createLeader({ isr: [1, 2] });
    for (let now = 0; now <= 5 * lagMs; now += 100) recordFetch(leader, 2, BigInt(now), log({ logEndOffset: BigInt(now + 100) }), now);

    expect(leader.proposeShrinkage(log({ logEndOffset: 10_000n }), 5 * lagMs)).toBeUndefined();
  });

  test.each([
    { lastUsed: 5 * lagMs, result: 'stays in', because: 'it has continued to fetch other partitions' },
    { lastUsed: 0, result: 'leaves', because: 'it has stopped fetching' },
  ])('after an append to an idle partition, a caught-up follower $result the ISR, because $because', ({ lastUsed, result }) => {
    const leader = createLeader({ isr: [1, 2] });
    const session = { lastUsed: 0 };
    leader.recordFollowerFetch(
      { replicaId: 2, brokerEpoch: 20n, fetchOffset: 10n, logStartOffset: 0n, session },
      log({ logEndOffset: 10n }),
      0,
    );
    session.lastUsed = lastUsed;

    leader.beforeAppend(10n, 0);

    expect(leader.proposeShrinkage(log({ logEndOffset: 11n }), 5 * lagMs + 1) !== undefined).toBe(result === 'leaves');
  });

  const bothCutOff = { cutOffFollowers: () => [2, 3] };

  test.each([
    { when: 'both report that they cannot reach it', context: bothCutOff, expected: [2, 3] },
    { when: 'they report nothing', context: {} },
    { when: 'only one of them reports that', context: { cutOffFollowers: () => [2] } },
    { when: 'they have fetched since their report', context: bothCutOff, fetchedAt: 59_500 },
    { when: 'they are fenced', context: { ...bothCutOff, mayJoinIsr: () => false } },
    { when: 'they alone are too few', context: { ...bothCutOff, minInsyncReplicas: () => 3 } },
  ])('the leader of an idle partition with silent followers proposes the ISR $expected when $when', ({ context, fetchedAt, expected }) => {
    const leader = createLeader({ isr: [1, 2, 3] }, context);
    for (const id of [2, 3]) recordFetch(leader, id, 0n, log({}), fetchedAt);

    expect(leader.proposeShrinkage(log({}), 60_000)?.isr.map(({ brokerId }) => brokerId)).toEqual(expected);
  });

  test.each([
    { when: 'both are cut off', context: bothCutOff, expected: [2, 3] },
    { when: 'they report nothing, because they wait for their disks', context: {}, expected: [1] },
  ])('a leader with silent, lagging followers proposes the ISR $expected when $when', ({ context, expected }) => {
    const leader = createLeader({ isr: [1, 2, 3] }, { ...context, minInsyncReplicas: () => 2 });
    const ends = log({ logEndOffset: 10n, highWatermark: 5n });
    recordFetch(leader, 2, 5n, ends);
    recordFetch(leader, 3, 7n, ends);

    expect(leader.proposeShrinkage(ends, 60_000)?.isr.map(({ brokerId }) => brokerId)).toEqual(expected);
  });

  test.each([
    { when: 'it is cut off too', context: bothCutOff, expected: [3, 2] },
    { when: 'it reports nothing', context: { cutOffFollowers: () => [2] }, expected: [1, 3] },
    { when: 'it has fetched since its report', context: bothCutOff, fetchedAt: 59_500, expected: [1, 3] },
  ])('if one follower is cut off and lags, and the other has all records, the leader proposes $expected when $when', (example) => {
    const leader = createLeader({ isr: [1, 2, 3] }, { ...example.context, minInsyncReplicas: () => 2 });
    const ends = log({ logEndOffset: 10n, highWatermark: 9n });
    recordFetch(leader, 2, 9n, ends);
    recordFetch(leader, 3, 10n, ends, example.fetchedAt);

    expect(leader.proposeShrinkage(ends, 60_000)?.isr.map(({ brokerId }) => brokerId)).toEqual(example.expected);
  });

  test('an in-sync follower that fetches below the high watermark leaves the ISR immediately, because it has lost committed records', () => {
    const leader = createLeader({ isr: [1, 2] });
    const ends = log({ logEndOffset: 10n, highWatermark: 8n });
    recordFetch(leader, 2, 5n, ends);

    expect(leader.proposeShrinkage(ends, 0)?.isr.map(({ brokerId }) => brokerId)).toEqual([1]);
  });
});

describe('responses of the controller to ISR changes', () => {
  test('a leader ignores an ISR with an old partition epoch', () => {
    const leader = createLeader({ isr: [1, 2], partitionEpoch: 5 });

    expect(leader.applyAcceptedIsr({ isr: [1], partitionEpoch: 5 })).toBe(false);
    expect(leader.isr).toEqual([1, 2]);
  });

  test('after a rejected ISR change, the ISR is unchanged and another change can be proposed', () => {
    const leader = createLeader({ isr: [1] });
    const ends = log({ logEndOffset: 10n });
    recordFetch(leader, 2, 10n, ends);
    leader.proposeExpansion(2, ends);

    leader.dropRejectedIsr();

    expect([leader.maximalIsr, leader.proposeExpansion(2, ends) !== undefined]).toEqual([[1], true]);
  });

  test('a partition reassignment in the metadata log replaces the ISR and the followers', () => {
    const leader = createLeader({ isr: [1] });

    const changed = leader.update({ partition: 0, leaderEpoch: 3, partitionEpoch: 1, isr: [1, 4], replicas: [1, 4] }, 0);

    expect([changed, leader.isr, leader.progressOf(2), leader.progressOf(4)?.logEndOffset]).toEqual([true, [1, 4], undefined, -1n]);
  });
});

function createLeader(leadership: Partial<Leadership>, context: Partial<LeaderContext> = {}, startOffset = 0n): Leader {
  const fullContext: LeaderContext = {
    nodeId,
    brokerEpoch: () => 100n,
    mayJoinIsr: () => true,
    hasBrokerSession: () => true,
    cutOffFollowers: () => [],
    isKnownToBeDead: () => false,
    slowReplicaRole: () => undefined,
    minInsyncReplicas: () => 1,
    replicaLagTimeMaxMs: lagMs,
    maxSilenceMs: 3000,
    ...context,
  };
  return new Leader(
    { partition: 0, leaderEpoch: 3, partitionEpoch: 0, replicas: replicaIds, isr: replicaIds, ...leadership },
    startOffset,
    fullContext,
    0,
  );
}

function log(ends: Partial<LogOffsets>): LogOffsets {
  return { logEndOffset: 0n, flushedOffset: 0n, highWatermark: 0n, ...ends };
}

function recordFetch(leader: Leader, replicaId: number, fetchOffset: bigint, ends: LogOffsets, now = 0): void {
  leader.recordFollowerFetch(
    { replicaId, brokerEpoch: BigInt(replicaId * 10), fetchOffset, logStartOffset: 0n, session: { lastUsed: now } },
    ends,
    now,
  );
}
