import { expect, test } from 'vitest';
import type { MetadataDelta, PartitionImage } from '#metadata';
import { SimulatedWorld } from '#simulated';
import { EventLog } from './event-log.ts';

const noChanges: MetadataDelta = {
  topics: { created: [], deleted: [], changedPartitions: [] },
  brokers: [],
  configs: [],
};

function startLog({ isController = false } = {}) {
  const world = new SimulatedWorld({ seed: 1 });
  const log = new EventLog({ nodeId: 2, clock: world.node('broker').platform.clock, isController: () => isController });
  const wait = (ms: number) => world.run({ forMs: ms });
  const texts = () => log.read(0).map(({ text }) => text);
  return { log, wait, texts };
}

/** Moves partitions of the topic orders from one leader to another. */
function moveLeader(from: number, to: number, partitions = 1): MetadataDelta {
  const changedPartitions = Array.from({ length: partitions }, (_, partition) => ({
    topic: { name: 'orders', id: 'id-of-orders', partitions: [] },
    before: { partition, leader: from } as PartitionImage,
    partition: { partition, leader: to } as PartitionImage,
  }));
  return { ...noChanges, topics: { ...noChanges.topics, changedPartitions } };
}

test('the event log stores events only from its first read until a minute after its last read', async () => {
  const { log, wait, texts } = startLog();

  log.addRebalance('billing', 1, 1);
  expect(texts()).toEqual([]);
  log.addRebalance('billing', 2, 3);
  expect(texts()).toEqual(['Group billing has rebalanced: 3 members (generation 2).']);
  await wait(61_000);
  log.addRebalance('billing', 3, 2);

  expect(texts()).toEqual([]);
});

test('leader changes of many partitions count as one event, which only the new leader stores', async () => {
  const { log, texts } = startLog();
  texts();

  log.addMetadataChange(moveLeader(1, 2, 1_000));
  log.addMetadataChange(moveLeader(1, 3));
  log.addMetadataChange(moveLeader(2, -1));

  expect(texts()).toEqual(['Broker 2 now leads 1000 partitions, including orders-0, instead of broker 1.']);
});

test('the controller stores an event when a partition has no leader', async () => {
  const { log, texts } = startLog({ isController: true });
  texts();

  log.addMetadataChange(moveLeader(3, -1));

  expect(texts()).toEqual(['Partition orders-0 has no leader.']);
});

test('long names of groups use little memory', () => {
  const { log } = startLog();
  log.read(0);

  for (let group = 0; group < 100; group++) log.addRebalance(`${group} ${'x'.repeat(30_000)}`, 1, 1);

  expect(log.read(0)).toHaveLength(100);
  expect(JSON.stringify(log.read(0)).length).toBeLessThan(100_000);
});

test('events at the same time have different timestamps, so that a reader misses none', async () => {
  const { log } = startLog();
  log.read(0);

  for (const generation of [1, 2, 2, 3]) log.addRebalance('billing', generation, 1);

  const [first, ...others] = log.read(0);
  expect(others).toHaveLength(2);
  expect(log.read(first!.timestamp)).toEqual(others);
});
