import { expect, test } from 'vitest';
import type { MetadataImage, PartitionImage } from '#metadata';
import { CatchUp, type CatchUpOptions } from './catch-up.ts';

const lagging = { leader: 1, isr: [1, 2] };
const inSync = { leader: 1, isr: [1, 2, 3] };

/** The catch-up of broker 3, with one partition on brokers 1, 2 and 3. */
function startBroker(partition: Partial<PartitionImage>) {
  const imageWith = (more: Partial<PartitionImage>) => {
    const partitions = [{ partition: 0, replicas: [1, 2, 3], addingReplicas: [], ...more }];
    return { brokers: new Map(), topics: { all: () => [{ name: 'orders', partitions }] } } as unknown as MetadataImage;
  };
  const state = { image: imageWith(partition), hasJoined: true, now: 0, log: { logEndOffset: 0n } };
  const raft = { isVoter: true, committedVoters: [{ id: 3 }] };
  const catchUp = new CatchUp({
    nodeId: 3,
    clock: { monotonic: () => state.now },
    raft,
    partitions: { replica: () => ({ log: state.log }) },
    image: () => state.image,
    hasJoined: () => state.hasJoined,
  } as unknown as CatchUpOptions);
  const apply = (more: Partial<PartitionImage>) => {
    state.image = imageWith(more);
    catchUp.update();
  };
  return { catchUp, state, raft, apply };
}

test.each([
  { partition: { leader: -1, isr: [] }, because: 'has no leader' },
  { partition: { ...lagging, addingReplicas: [3] }, because: 'is being moved to the broker' },
  { partition: { ...lagging, replicas: [1, 2, 4] }, because: 'has no replica on the broker' },
])("a broker's catch-up does not wait for a partition that $because", ({ partition }) => {
  expect(startBroker(partition).catchUp.explain()).toBeUndefined();
});

test('a broker stays caught up once it has been in all ISRs, even if no readiness probe ran at that time', () => {
  const { catchUp, apply } = startBroker(lagging);
  apply(lagging);
  expect(catchUp.explain()).toBe('this broker is catching up: it is not in the ISR of 1 partition yet');

  apply(inSync);
  apply(lagging);

  expect(catchUp.explain()).toBeUndefined();
});

test('a restarted broker does not count as caught up just because it was in the ISR before the restart', () => {
  const { catchUp, state, apply } = startBroker(inSync);
  state.hasJoined = false;

  apply(inSync);

  expect(catchUp.explain()).toBe('this broker is catching up with the metadata log');
});

test('after a disk replacement, a voter counts as caught up only once it can vote again, but an observer need not wait', () => {
  const { catchUp, raft, apply } = startBroker(inSync);
  raft.isVoter = false;
  apply(inSync);
  expect(catchUp.explain()).toContain('not a voter');

  raft.committedVoters = [{ id: 1 }];

  expect(catchUp.explain()).toBeUndefined();
});

test('a catch-up is stuck after 15 s without a copied record, regardless of its earlier progress', () => {
  const { catchUp, state } = startBroker(lagging);
  for (; state.now < 100_000; state.now += 10_000) {
    state.log.logEndOffset++;
    expect(catchUp.explainUnlessStuck()).toBeDefined();
  }
  expect(catchUp.explainUnlessStuck()).toBeDefined();

  state.now += 5000;

  expect([catchUp.explainUnlessStuck(), catchUp.explain()]).toEqual([undefined, expect.stringContaining('catching up')]);
});
