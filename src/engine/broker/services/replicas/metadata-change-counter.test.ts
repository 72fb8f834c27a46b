import { describe, expect, test } from 'vitest';
import type { BrokerImage, MetadataDelta, MetadataImage, PartitionImage } from '#metadata';
import { MetadataChangeCounter } from './metadata-change-counter.ts';

type PartitionState = Pick<PartitionImage, 'leader' | 'isr'> & Partial<PartitionImage>;

function countChanges(
  nodeId: number,
  isController: boolean,
  before: PartitionState | undefined,
  after: PartitionState,
  follower: Partial<BrokerImage> = {},
): MetadataChangeCounter {
  const changes = new MetadataChangeCounter({ nodeId, isController: () => isController });
  const whole = (seen: PartitionState) => ({ replicas: [1, 2, 3], elr: [], leaderRecoveryState: 0, ...seen }) as unknown as PartitionImage;
  const changedPartitions = [{ topic: {}, partition: whole(after), before: before === undefined ? undefined : whole(before) }];
  changes.note(
    { topics: { changedPartitions } } as unknown as MetadataDelta,
    { brokers: { get: () => follower } } as unknown as MetadataImage,
  );
  return changes;
}

describe('ISR change metrics', () => {
  test.each([
    { newIsr: 'a smaller ISR', before: [1, 2, 3], after: [1, 3], shrinks: 1, expands: 0 },
    { newIsr: 'a larger ISR', before: [1], after: [1, 2], shrinks: 0, expands: 1 },
    { newIsr: 'an ISR with one replica replaced', before: [1, 2], after: [1, 3], shrinks: 1, expands: 1 },
    { newIsr: 'the same ISR in another order', before: [1, 2], after: [2, 1], shrinks: 0, expands: 0 },
  ])('a change to $newIsr counts as $shrinks ISR shrinks and $expands ISR expands', ({ before, after, shrinks, expands }) => {
    const { isrShrinks, isrExpands } = countChanges(1, false, { leader: 1, isr: before }, { leader: 1, isr: after });

    expect({ isrShrinks, isrExpands }).toEqual({ isrShrinks: shrinks, isrExpands: expands });
  });

  test.each([
    { role: 'the partition leader', nodeId: 2, isController: false, leader: 2, counts: 1 },
    { role: 'a follower', nodeId: 3, isController: false, leader: 2, counts: 0 },
    { role: 'the controller of a partition with another leader', nodeId: 3, isController: true, leader: 2, counts: 0 },
    { role: 'the controller of a partition without a leader', nodeId: 3, isController: true, leader: -1, counts: 1 },
  ])('$role counts $counts ISR shrinks when a replica leaves the ISR', ({ nodeId, isController, leader, counts }) => {
    expect(countChanges(nodeId, isController, { leader: 1, isr: [1, 2] }, { leader, isr: [2] }).isrShrinks).toBe(counts);
  });

  test.each([
    { event: 'lags', after: {}, follower: {}, expected: [[3, 1]] },
    { event: 'is fenced', after: {}, follower: { fenced: true }, expected: [] },
    { event: 'stops', after: {}, follower: { inControlledShutdown: true }, expected: [] },
    { event: 'is moved away', after: { replicas: [1, 2] }, follower: {}, expected: [] },
    { event: 'leaves with a change of the leader', after: { leader: 2 }, follower: {}, expected: [] },
  ])('the count of ISR shrinks due to lag, after a follower $event, is $expected', ({ after, follower, expected }) => {
    const { lagShrinks } = countChanges(1, false, { leader: 1, isr: [1, 2, 3] }, { leader: 1, isr: [1, 2], ...after }, follower);

    expect([...lagShrinks]).toEqual(expected);
  });

  test('the creation of a partition does not count as an ISR change', () => {
    expect(countChanges(1, true, undefined, { leader: 1, isr: [1, 2] })).toMatchObject({ isrShrinks: 0, isrExpands: 0, elections: 0 });
  });
});

describe('Leader election metrics', () => {
  test.each([
    { elected: 'an in-sync replica', before: { leader: 1, isr: [1, 2] }, after: { leader: 2, isr: [2] }, elections: 1, unclean: 0 },
    {
      elected: 'an eligible leader replica outside the ISR',
      before: { leader: -1, isr: [], elr: [2] },
      after: { leader: 2, isr: [2] },
      elections: 1,
      unclean: 0,
    },
    {
      elected: 'a replica that is neither in the ISR nor eligible',
      before: { leader: -1, isr: [1] },
      after: { leader: 2, isr: [2], leaderRecoveryState: 1 },
      elections: 1,
      unclean: 1,
    },
    { elected: 'no leader', before: { leader: 1, isr: [1] }, after: { leader: -1, isr: [1] }, elections: 0, unclean: 0 },
    {
      elected: 'the same leader in a new epoch',
      before: { leader: 1, isr: [1, 2] },
      after: { leader: 1, isr: [1] },
      elections: 0,
      unclean: 0,
    },
  ])('the election of $elected counts as $elections elections and $unclean unclean elections', ({ before, after, elections, unclean }) => {
    expect(countChanges(3, true, before, after)).toMatchObject({ elections, uncleanElections: unclean });
    expect(countChanges(3, false, before, after)).toMatchObject({ elections: 0, uncleanElections: 0 });
  });
});
