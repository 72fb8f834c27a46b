import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { finishSteps } from '#util';
import type { Balancing, Layout, Move, PartitionLayout } from './layout.ts';
import { brokerLoads, countPoorlySpread, explainImbalance } from './loads.ts';
import { planMoves } from './plan-moves.ts';

/** For a long run, set PLANNER_RUNS=20000 and pass --testTimeout=0. */
const numRuns = Number(process.env['PLANNER_RUNS'] ?? 100);
const mebibyte = 1024 * 1024;

const plan = (layout: Layout, balancing: Balancing) => finishSteps(planMoves(layout, balancing));
const stayingOf = (layout: Layout) => layout.brokers.filter((broker) => !broker.isRetiring);
const racksOf = (layout: Layout, ids: readonly number[]) => new Set(ids.map((id) => layout.brokers.find((b) => b.id === id)!.rack)).size;
const copiesOf = ({ partition, to }: Move) => to.filter((id) => !partition.replicas.includes(id)).length;
const sum = (values: readonly number[]) => values.reduce((a, b) => a + b, 0);
const range = (values: readonly number[]) => Math.max(...values) - Math.min(...values);

function applied(layout: Layout, moves: readonly Move[]): Layout {
  const targets = new Map(moves.map(({ partition, to }) => [partition, { ...partition, replicas: to, isr: to }]));
  return { ...layout, partitions: layout.partitions.map((partition) => targets.get(partition) ?? partition) };
}

function loadsOf(layout: Layout, measure: 'replicas' | 'leaders' | 'bytes'): number[] {
  const loads = brokerLoads(layout);
  return stayingOf(layout).map(({ id }) => loads.get(id)![measure]);
}

/** Layouts with uneven racks, mixed replication factors, retiring brokers and the unknown broker 0. */
function layouts({ maxBrokers = 8, maxPartitions = 40, hasOutages = false }): fc.Arbitrary<Layout> {
  const rarely = fc.nat(4).map((value) => value === 4);
  const broker = fc.record({ rack: fc.nat(11), isRetiring: rarely, isDown: rarely });
  return fc.tuple(fc.array(broker, { minLength: 1, maxLength: maxBrokers }), fc.integer({ min: 1, max: 4 })).chain(([drawn, racks]) => {
    const brokers = drawn.map(({ rack, isRetiring, isDown }, index) => ({
      id: index + 1,
      rack: [null, 'a', 'b', 'c'][rack % racks] ?? null,
      isRetiring: isRetiring && index > 0,
      isAvailable: !(hasOutages && isDown),
    }));
    const staying = brokers.filter(({ isRetiring }) => !isRetiring).length;
    const partition = fc.record({
      topic: fc.constantFrom('orders', 'bills', 'clicks'),
      replicas: fc.uniqueArray(fc.nat(brokers.length), { minLength: 1, maxLength: Math.min(4, brokers.length) }),
      lagging: fc.nat(brokers.length),
      factor: fc.option(fc.integer({ min: 1, max: 4 }), { freq: 2 }),
      bytes: fc.oneof(fc.constant(0), fc.nat(100), fc.nat(1000)).map((size) => size * mebibyte),
    });
    return fc.array(partition, { maxLength: maxPartitions, size: 'max' }).map((partitions) => ({
      brokers,
      partitions: partitions.map(({ topic, replicas, lagging, factor, bytes }, partition) => ({
        topic,
        partition,
        replicas,
        isr: replicas.filter((id) => id !== lagging),
        replicationFactor: Math.min(factor ?? replicas.length, staying),
        bytes,
      })),
    }));
  });
}

async function forAll(arbitrary: fc.Arbitrary<Layout>, check: (layout: Layout) => void): Promise<void> {
  await fc.assert(fc.property(arbitrary, check), { numRuns });
}

/** Brokers 1, 2, ... in the given racks. `topics` are placed round-robin on the first `used` brokers. */
function cluster(
  racks: string,
  used: number,
  topics: Record<string, { partitions: number; factor: number; bytes?: (index: number) => number }>,
): Layout {
  return {
    brokers: [...racks].map((rack, index) => ({ id: index + 1, rack, isRetiring: false, isAvailable: true })),
    partitions: Object.entries(topics).flatMap(([topic, { partitions, factor, bytes }]) =>
      Array.from({ length: partitions }, (_, partition) => {
        const replicas = Array.from({ length: factor }, (_, position) => ((partition + position) % used) + 1);
        return { topic, partition, replicas, isr: replicas, replicationFactor: factor, bytes: bytes?.(partition) ?? 0 };
      }),
    ),
  };
}

function retire(layout: Layout, id: number): Layout {
  return { ...layout, brokers: layout.brokers.map((broker) => ({ ...broker, isRetiring: broker.id === id })) };
}

/** Tries all assignments with full rack spread and even leaders. Returns the most even replica counts, and the fewest copies for them. */
function bruteForce(layout: Layout): { squares: number; copies: number } {
  const ids = stayingOf(layout).map(({ id }) => id);
  const subsets = ids.reduce<number[][]>((sets, id) => sets.flatMap((set) => [set, [...set, id]]), [[]]);
  const maxLeaders = Math.ceil(layout.partitions.length / ids.length);
  let states = [{ replicas: ids.map(() => 0), leaders: ids.map(() => 0), copies: 0 }];
  for (const partition of layout.partitions) {
    const racks = Math.min(partition.replicationFactor, racksOf(layout, ids));
    const cheapest = new Map<string, (typeof states)[number]>();
    for (const to of subsets.filter((set) => set.length === partition.replicationFactor && racksOf(layout, set) === racks)) {
      for (const state of states) {
        const replicas = ids.map((id, index) => state.replicas[index]! + Number(to.includes(id)));
        const copies = state.copies + copiesOf({ partition, to });
        for (const leader of to) {
          const leaders = ids.map((id, index) => state.leaders[index]! + Number(id === leader));
          const key = `${replicas} ${leaders}`;
          if (Math.max(...leaders) <= maxLeaders && copies < (cheapest.get(key)?.copies ?? Infinity))
            cheapest.set(key, { replicas, leaders, copies });
        }
      }
    }
    states = [...cheapest.values()];
  }
  return states
    .filter(({ leaders }) => range(leaders) <= 1)
    .map(({ replicas, copies }) => ({ squares: sum(replicas.map((count) => count ** 2)), copies }))
    .sort((a, b) => a.squares - b.squares || a.copies - b.copies)[0]!;
}

describe.each(['nothing', 'counts', 'bytes'] as const)('balancing %s', (balancing) => {
  test('after a plan, each partition has its replication factor on brokers that are not retiring, and a second plan is empty', async () => {
    await forAll(layouts({ hasOutages: true }), (layout) => {
      const moves = plan(layout, balancing);

      const result = applied(layout, moves);
      const staying = stayingOf(layout).map(({ id }) => id);
      const isWrong = ({ replicas, replicationFactor }: PartitionLayout) =>
        replicas.length !== replicationFactor || staying.filter((id) => replicas.includes(id)).length !== replicationFactor;
      expect(result.partitions.filter(isWrong)).toEqual([]);
      expect(moves.filter(({ partition, to }) => to.join() === partition.replicas.join())).toEqual([]);
      expect(new Set(moves.map(({ partition }) => partition)).size).toBe(moves.length);
      expect(plan(result, balancing)).toEqual([]);
    });
  });

  test('the plan does not depend on the order of the brokers', async () => {
    await forAll(layouts({ maxPartitions: 10 }), (layout) => {
      expect(plan({ ...layout, brokers: layout.brokers.toReversed() }, balancing)).toEqual(plan(layout, balancing));
    });
  });

  test('an unavailable broker gets a replica only if it spreads the partition over racks better than any available broker', async () => {
    await forAll(layouts({ maxPartitions: 10, hasOutages: true }), (layout) => {
      const available = stayingOf(layout).flatMap(({ id, isAvailable }) => (isAvailable ? [id] : []));

      for (const { partition, to } of plan(layout, balancing)) {
        for (const added of to.filter((id) => !available.includes(id) && !partition.replicas.includes(id))) {
          const alternatives = available.filter((id) => !to.includes(id)).map((id) => to.with(to.indexOf(added), id));
          expect(alternatives.filter((replicas) => racksOf(layout, replicas) >= racksOf(layout, to))).toEqual([]);
        }
      }
    });
  });
});

describe.each(['counts', 'bytes'] as const)('balancing %s', (balancing) => {
  test('balancing spreads each partition over racks, evens out leaders, and evens out replicas within each rack', async () => {
    await forAll(layouts({}), (layout) => {
      const result = applied(layout, plan(layout, balancing));

      expect(countPoorlySpread(result)).toBe(0);
      expect(range(loadsOf(result, 'leaders'))).toBeLessThanOrEqual(1);
      for (const brokers of Map.groupBy(stayingOf(layout), ({ rack }) => rack).values()) {
        expect(range(loadsOf({ ...result, brokers }, 'replicas'))).toBeLessThanOrEqual(1);
      }
      expect(explainImbalance(result)).toBeUndefined();
    });
  });

  test('the replica counts of the brokers are as even as the best result of a brute-force search', async () => {
    await forAll(layouts({ maxBrokers: 4, maxPartitions: 6 }), (layout) => {
      const result = applied(layout, plan(layout, balancing));

      expect(sum(loadsOf(result, 'replicas').map((count) => count ** 2))).toBe(bruteForce(layout).squares);
    });
  });

  test.each([
    { used: 1, factor: 1 },
    { used: 3, factor: 3 },
    { used: 5, factor: 2 },
    { used: 9, factor: 3 },
  ])("when a broker joins $used other brokers, the plan copies only the new broker's share of the replicas", ({ used, factor }) => {
    const layout = cluster('a'.repeat(used + 1), used, {
      orders: { partitions: 180, factor, bytes: (index) => (50 + (index % 7)) * mebibyte },
    });

    const moves = plan(layout, balancing);

    expect(sum(moves.map(copiesOf))).toBe((180 * factor) / (used + 1));
  });

  test.each([1, 3])('a large topic is spread evenly, even if the cluster also has 50 empty partitions with %i replicas', (factor) => {
    const hot = { partitions: 10, factor, bytes: () => 100 * mebibyte };
    const layout = cluster('aaaaa', factor, { offsets: { partitions: 50, factor }, hot });

    const result = applied(layout, plan(layout, balancing));

    const partitions = result.partitions.filter(({ topic }) => topic === 'hot');
    const counts = loadsOf({ ...result, partitions }, 'replicas');
    expect(counts.filter((count) => Math.abs(count - 2 * factor) > (balancing === 'counts' ? 1 : 0))).toEqual([]);
  });
});

describe('balancing nothing', () => {
  test('a plan copies only missing replicas, keeps preferred leaders that stay, and uses as many new racks as possible', async () => {
    await forAll(layouts({ hasOutages: true }), (layout) => {
      const staying = stayingOf(layout).map(({ id }) => id);

      for (const { partition, to } of plan(layout, 'nothing')) {
        const kept = partition.replicas.filter((id) => staying.includes(id));
        const copies = Math.max(0, to.length - kept.length);
        expect(kept.length !== to.length || kept.length < partition.replicas.length).toBe(true);
        expect(copiesOf({ partition, to })).toBe(copies);
        expect(racksOf(layout, to)).toBe(Math.min(to.length, racksOf(layout, kept) + copies, racksOf(layout, staying)));
        if (to.includes(partition.replicas[0]!)) expect(to[0]).toBe(partition.replicas[0]);
      }
    });
  });

  test.each([1, 2, 3])('after a retirement, preferred leaders are spread evenly with replication factor %i', (factor) => {
    const layout = retire(cluster('aaaaa', 5, { orders: { partitions: 60, factor } }), 2);

    expect(loadsOf(applied(layout, plan(layout, 'nothing')), 'leaders')).toEqual([15, 15, 15, 15]);
  });

  test.each([
    { racks: 'aaa', isr: [1, 2], expected: [1, 2] },
    { racks: 'aaa', isr: [1, 3], expected: [1, 3] },
    { racks: 'aaa', isr: [2, 3], expected: [2, 3] },
    { racks: 'aab', isr: [1, 2], expected: [1, 3] },
  ])('with racks $racks and ISR $isr, lowering the replication factor keeps the replicas $expected', ({ racks, isr, expected }) => {
    const partitions = [{ topic: 'orders', partition: 0, replicas: [1, 2, 3], isr, replicationFactor: 2, bytes: 0 }];

    expect(plan({ ...cluster(racks, 3, {}), partitions }, 'nothing')[0]!.to).toEqual(expected);
  });
});

test('preferred leaders are balanced by a chain of replica reorderings, so that nothing is copied', () => {
  const ring = [
    [1, 2],
    [1, 4],
    [2, 3],
    [4, 3],
  ];
  const partitions = ring.map((replicas, partition) => ({
    topic: 'orders',
    partition,
    replicas,
    isr: replicas,
    replicationFactor: 2,
    bytes: 0,
  }));

  expect(plan({ ...cluster('aaaa', 4, {}), partitions }, 'counts').map(copiesOf)).toEqual([0, 0]);
});

test('balancing by counts copies at most 3 % more replicas than a brute-force solution', async () => {
  const samples = await fc.sample(fc.noBias(layouts({ maxBrokers: 4, maxPartitions: 6 })), { numRuns, seed: 1 });

  const copies = sum(samples.flatMap((layout) => plan(layout, 'counts').map(copiesOf)));

  expect(copies).toBeLessThanOrEqual(1.03 * sum(samples.map((layout) => bruteForce(layout).copies)));
});

describe('balancing bytes', () => {
  const twoBrokers = (bytes: (index: number) => number) => cluster('aa', 2, { orders: { partitions: 40, factor: 1, bytes } });

  test("with many partitions per broker, a balance brings the brokers' disk usage within 10 % of each other", async () => {
    const sizes = fc.array(fc.integer({ min: 10, max: 100 }), { minLength: 60, maxLength: 60 });
    const shapes = fc.tuple(
      fc.constantFrom('aaaaa', 'abcabc', 'abcd'),
      fc.integer({ min: 1, max: 3 }),
      fc.integer({ min: 3, max: 4 }),
      sizes,
    );
    const skewed = shapes.map(([racks, factor, used, sizes]) =>
      cluster(racks, used, { orders: { partitions: 60, factor, bytes: (index) => sizes[index]! * mebibyte } }),
    );
    await forAll(skewed, (layout) => {
      const bytes = loadsOf(applied(layout, plan(layout, 'bytes')), 'bytes');

      expect(Math.max(...bytes) / Math.min(...bytes)).toBeLessThanOrEqual(1.1);
    });
  });

  test('if the disk usage of two brokers differs by 9 %, balancing reduces the difference to at most 4 %', () => {
    const layout = twoBrokers((index) => (index % 2 === 0 ? 109 : 100) * mebibyte);

    const bytes = loadsOf(applied(layout, plan(layout, 'bytes')), 'bytes');

    expect(Math.max(...bytes) / Math.min(...bytes)).toBeLessThanOrEqual(1.04);
  });

  test.each([
    { name: 'a difference of 7 %', bytes: (index: number) => (index % 2 === 0 ? 107 : 100) * mebibyte },
    { name: 'a difference below 64 KiB', bytes: (index: number) => (index % 2 === 0 ? 3000 : 0) },
    { name: 'one huge partition among small ones', bytes: (index: number) => (index === 0 ? 10_000 * mebibyte : (index % 5) * mebibyte) },
  ])('$name moves nothing', ({ bytes }) => {
    expect(plan(twoBrokers(bytes), 'bytes')).toEqual([]);
  });

  test('if disk usage still differs by over 10 % after balancing, growing partitions do not trigger further moves', () => {
    const hot = { partitions: 12, factor: 3, bytes: () => 100 * mebibyte };
    const layout = cluster('aaaaa', 3, { offsets: { partitions: 50, factor: 3 }, hot });
    const balanced = applied(layout, plan(layout, 'bytes'));

    const partitions = balanced.partitions.map((old) => ({ ...old, bytes: 2 * old.bytes + 1000 * old.partition }));

    expect(plan({ ...balanced, partitions }, 'bytes')).toEqual([]);
  });
});

describe('measures', () => {
  const grown = cluster('aaaa', 3, { orders: { partitions: 12, factor: 3, bytes: () => 10 } });

  test('brokerLoads returns the loads before and after a plan, including for a broker that is not listed in the layout', () => {
    const layout = { ...grown, brokers: grown.brokers.slice(1) };

    expect(brokerLoads(layout).get(1)).toEqual({ replicas: 12, leaders: 4, bytes: 120 });
    expect(brokerLoads(layout, plan(layout, 'nothing')).get(1)).toEqual({ replicas: 0, leaders: 0, bytes: 0 });
    expect(brokerLoads(layout, plan(layout, 'nothing')).get(4)).toMatchObject({ replicas: 12, bytes: 120 });
  });

  test('countPoorlySpread ignores racks in which all brokers are retiring', () => {
    const layout = cluster('aabc', 3, { orders: { partitions: 3, factor: 3 } });

    expect(countPoorlySpread(layout)).toBe(3);
    expect(countPoorlySpread(retire(layout, 4))).toBe(0);
  });

  test.each([
    { name: 'a new broker', layout: grown, expected: 'broker 1 has 12 replicas, but broker 4 has 0' },
    {
      name: 'a new rack',
      layout: cluster('abc', 2, { orders: { partitions: 12, factor: 2 } }),
      expected: 'broker 1 has 6 preferred leaders, but broker 3 has 0',
    },
    { name: 'an empty retiring broker', layout: retire(grown, 4), expected: undefined },
    { name: 'a few partitions', layout: cluster('aaa', 1, { orders: { partitions: 5, factor: 1 } }), expected: undefined },
  ])('explainImbalance for $name is $expected', ({ layout, expected }) => {
    expect(explainImbalance(layout)).toBe(expected);
  });
});
