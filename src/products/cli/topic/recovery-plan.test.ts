import { expect, test } from 'vitest';
import { type LiveReplica, type OfflinePartition, planRecovery, type Replica } from '#admin/recover/index.ts';
import { planAsText } from './recovery-plan.ts';

const down: Replica = { broker: 1, state: 'down', problem: null };

/** @param ends the end offset of each leader epoch in the log */
function live(broker: number, ends: Record<number, number>, changes: Partial<LiveReplica> = {}): LiveReplica {
  const epochs = Object.entries(ends).map(([epoch, end]) => ({ leaderEpoch: Number(epoch), endOffset: BigInt(end) }));
  const end = epochs.at(-1)?.endOffset ?? 0n;
  const offsets = { logStartOffset: 0n, logEndOffset: end, highWatermark: end, formerEndOffset: end, openTransactionOffset: -1n };
  return {
    broker,
    state: 'intact',
    problem: null,
    brokerEpoch: 1n,
    epochs,
    damagedRanges: [],
    isFormerEndExact: true,
    ...offsets,
    ...changes,
  };
}

/** Explains a partition that broker 1 has led in epoch 3, as its last in-sync replica. */
function explain(replicas: Replica[], { elect, ...changes }: Partial<OfflinePartition> & { elect?: number } = {}): string[] {
  const partition = { topic: 'orders', topicId: 'id', partition: 0, leaderEpoch: 4, eligible: [1], furthestGroup: null };
  const text = planAsText(planRecovery({ ...partition, replicas, ...changes }, elect));
  return text.match(/(Election|No election|Lost|Possibly lost|Warning): .*?(?=\. |\.$)/gm) ?? [];
}

const unknownFrom = (offset: number) => `Lost: all offsets from ${offset} on, if there were any`;

test('the replica with the highest leader epoch is elected, and the uncommitted records of a longer log do not count as lost', () => {
  const replicas = [down, live(2, { 1: 90 }, { highWatermark: 40n }), live(3, { 1: 50, 3: 60 })];

  expect(explain(replicas)).toEqual(['Election: broker 3', unknownFrom(60)]);
});

test('if the operator chooses a diverged replica, the lost offsets start where its log diverges, not at its log end', () => {
  const replicas = [down, live(2, { 1: 55 }, { highWatermark: 50n }), live(3, { 1: 50, 3: 60 })];

  expect(explain(replicas, { elect: 2 })).toEqual([
    'Election: broker 2',
    'Lost: all offsets from 50 on; at least up to 59, because the log of broker 3 ends at 60',
  ]);
});

test("uncommitted records are listed as possibly lost if their epoch is older than the last leader's epoch", () => {
  expect(explain([down, live(2, { 1: 55 }, { highWatermark: 50n })])).toEqual([
    'Election: broker 2',
    unknownFrom(55),
    'Possibly lost: offsets 50 to 54',
  ]);
});

test.each([
  { offset: 70n, expected: 'Lost: all offsets from 60 on; at least up to 69, because group billing has committed offset 70' },
  { offset: 60n, expected: unknownFrom(60) },
])('if a group has committed offset $offset, the plan says: $expected', ({ offset, expected }) => {
  expect(explain([down, live(2, { 3: 60 })], { furthestGroup: { group: 'billing', offset } })[1]).toBe(expected);
});

test('the range of lost offsets is exact if the last leader knows its log end, regardless of any committed group offset', () => {
  const corrupt = live(1, { 3: 100 }, { state: 'corrupt', damagedRanges: [{ startOffset: 10n, endOffset: 20n }] });
  const changes = { furthestGroup: { group: 'billing', offset: 999n } };

  expect(explain([corrupt, live(2, { 3: 60 })], changes).slice(1)).toEqual(['Lost: offsets 10 to 19 (damaged)']);
  expect(explain([corrupt, live(2, { 3: 60 })], { ...changes, elect: 2 })[1]).toBe(
    'Lost: offsets 60 to 99, because the log of broker 1 ends at 100',
  );
  expect(explain([corrupt, live(2, { 3: 100 })])).toEqual(['Election: broker 2', 'Lost: nothing']);
});

test('if a corrupt log has lost its last records, a replica that now has a longer log is elected', () => {
  const corrupt = live(1, { 3: 30 }, { state: 'corrupt', formerEndOffset: 80n, isFormerEndExact: false });

  expect(explain([corrupt, live(2, { 3: 60 })])).toEqual([
    'Election: broker 2',
    'Lost: all offsets from 60 on; at least up to 79, because the log of broker 1 had reached 80 before it was damaged',
  ]);
});

test('if an empty replica is elected, offsets that retention has already deleted are not reported as lost', () => {
  const replicas = [live(1, {}, { state: 'replaced' }), live(2, { 3: 60 }, { logStartOffset: 20n })];

  expect(explain(replicas, { elect: 1 })[1]).toBe(
    'Lost: all offsets from 20 on; at least up to 59, because the log of broker 2 ends at 60',
  );
});

test('an open transaction causes a warning', () => {
  expect(explain([down, live(2, { 3: 60 }, { openTransactionOffset: 58n })]).at(-1)).toContain('transactions from offset 58 on');
});

test('no replica is elected if the requested replica is down', () => {
  expect(explain([down, live(2, { 3: 60 })], { elect: 1 })).toEqual([expect.stringContaining('No election')]);
});
