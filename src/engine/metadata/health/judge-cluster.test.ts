import { expect, test } from 'vitest';
import type { Layout } from '../goals/layout.ts';
import { judgeCluster, judgeLayout, PartitionHealth } from './judge-cluster.ts';

/** Builds a layout with brokers 1, 2 and so on in these racks, and ten equal partitions for each list of replicas. */
function buildLayout(racks: string, ...assignments: number[][]): Layout {
  const brokers = [...racks].map((rack, index) => ({ id: index + 1, rack, isRetiring: false, isAvailable: true }));
  const partitions = assignments.flatMap((replicas) =>
    Array.from({ length: 10 }, (_, partition) => ({ topic: 't', partition, replicas, isr: replicas, replicationFactor: 2, bytes: 0 })),
  );
  return { brokers, partitions };
}

test.each([
  { layout: buildLayout('ab', [1, 2], [2, 1]), expected: [] },
  { layout: buildLayout('aaa', [1, 2], [2, 1]), expected: ['unbalanced'] },
  { layout: buildLayout('aabb', [1, 2], [2, 1], [3, 4], [4, 3]), expected: ['shared-rack'] },
])('a layout gets the warnings $expected', ({ layout, expected }) => {
  expect(judgeLayout(layout).map(({ kind }) => kind)).toEqual(expected);
});

test.each([
  { voters: 1, down: [], brokers: 1, advice: undefined },
  { voters: 1, down: [], brokers: 2, advice: 'at least three brokers' },
  { voters: 2, down: [], brokers: 2, advice: 'at least three brokers' },
  { voters: 3, down: [], brokers: 3, advice: undefined },
  { voters: 3, down: [2], brokers: 3, advice: 'Start broker 2' },
  { voters: 5, down: [2], brokers: 5, advice: undefined },
  { voters: 5, down: [2, 4], brokers: 5, advice: 'Start brokers 2 and 4' },
])('with $brokers brokers and $voters voters, of which $down are down, the advice is $advice', ({ voters, down, brokers, advice }) => {
  const facts = {
    brokers: Array.from({ length: brokers }, (_, id) => ({ id, state: 'running' as const, isCordoned: false, hasSlowDisk: false })),
    noController: undefined,
    partitions: new PartitionHealth(),
    layout: [],
  };

  expect(judgeCluster({ ...facts, voters: { count: voters, down } })).toMatchObject(
    advice === undefined ? [] : [{ advice: expect.stringContaining(advice) }],
  );
});

test.each([
  { down: [1, 2], lacksGoals: false, expected: true },
  { down: [1], lacksGoals: false, expected: false },
  { down: [1, 2], lacksGoals: true, expected: false },
])('the advice names `quorum recover` only if our own cluster lacks a majority: %j', ({ down, lacksGoals, expected }) => {
  const facts = { brokers: [], noController: 'no controller', partitions: new PartitionHealth(), layout: [], lacksGoals };

  const [problem] = judgeCluster({ ...facts, voters: { count: 3, down } });

  expect(problem!.advice!.includes('quorum recover')).toBe(expected);
});

test.each([false, true])('the advice for a full disk links the guide, and omits the size limit for Apache Kafka (%s)', (lacksGoals) => {
  const brokers = [{ id: 1, state: 'running' as const, isCordoned: true, hasSlowDisk: false }];

  const [problem] = judgeCluster({
    brokers,
    noController: undefined,
    voters: undefined,
    partitions: new PartitionHealth(),
    layout: [],
    lacksGoals,
  });

  expect(problem!.advice).toMatch(/retention\.bytes=.*topic empty.*compacted.*topic delete.*full-disk\.md/);
  expect(problem!.advice!.includes('log.retention.total.size')).toBe(!lacksGoals);
});
