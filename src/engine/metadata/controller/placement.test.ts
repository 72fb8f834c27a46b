import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type PlaceableBroker, placeReplicas } from './placement.ts';
import { ReplicaCounts } from './replica-counts.ts';

type Partitions = readonly (readonly number[])[];

const inRacks = (racks: string) => [...racks].map((rack, index) => ({ id: index + 1, rack, live: true }));

function countReplicas(partitions: Partitions): ReplicaCounts {
  const counts = new ReplicaCounts();
  for (const replicas of partitions) counts.add(replicas);
  return counts;
}

function countRacks(ids: readonly number[], brokers: readonly PlaceableBroker[]): number {
  return new Set(ids.map((id) => brokers[id - 1]!.rack)).size;
}

/** New partitions in a random cluster, for a topic whose existing partitions are anywhere. */
const placements = fc
  .array(fc.record({ rack: fc.constantFrom('a', 'b', 'c', 'd', null), live: fc.nat(4).map((n) => n > 0) }), { minLength: 1, maxLength: 10 })
  .filter((brokers) => brokers.some(({ live }) => live))
  .chain((drawn) => {
    const brokers = drawn.map((broker, index) => ({ ...broker, id: index + 1 }));
    const ids = brokers.map(({ id }) => id);
    return fc.record({
      brokers: fc.constant(brokers),
      count: fc.integer({ min: 1, max: 30 }),
      replicationFactor: fc.integer({ min: 1, max: brokers.length }),
      old: fc.oneof(fc.constant([]), fc.array(fc.shuffledSubarray(ids, { minLength: 1 }))),
    });
  })
  .map((input) => {
    const existing = countReplicas(input.old);
    const live = input.brokers.filter((broker) => broker.live).map(({ id }) => id);
    return { ...input, live, placed: [...placeReplicas({ ...input, existing }, input.brokers, existing)] };
  });

test('leaders go round-robin by broker id, and each partition spans as many live brokers and racks as possible', async () => {
  await fc.assert(
    fc.property(placements, ({ brokers, live, count, replicationFactor, old, placed }) => {
      const first = count % live.length === 0 ? old.length : live.indexOf(placed[0]![0]!);

      expect(placed.map(([leader]) => leader)).toEqual(Array.from({ length: count }, (_, index) => live[(first + index) % live.length]));
      for (const replicas of placed) {
        const onLive = replicas.filter((id) => live.includes(id));
        expect(new Set(replicas).size).toBe(replicationFactor);
        expect(onLive.length).toBe(Math.min(replicationFactor, live.length));
        expect(countRacks(onLive, brokers)).toBe(Math.min(replicationFactor, countRacks(live, brokers)));
      }
    }),
    { numRuns: 300 },
  );
});

test("placement makes the replica counts as even as follower moves can, without reducing any partition's number of racks", async () => {
  await fc.assert(
    fc.property(placements, ({ brokers, live, old, placed }) => {
      const counts = countReplicas([...old, ...placed]);
      const canMove = (from: number, to: number) =>
        placed.some(
          (ids) =>
            ids.indexOf(from) > 0 && !ids.includes(to) && countRacks(ids.with(ids.indexOf(from), to), brokers) >= countRacks(ids, brokers),
        );

      for (const source of live) {
        const reached = new Set([source]);
        for (const from of reached) for (const to of live) if (!reached.has(to) && canMove(from, to)) reached.add(to);
        const fewest = Math.min(...reached.values().map((id) => counts.replicasOf(id)));
        expect(counts.replicasOf(source) - fewest).toBeLessThanOrEqual(1);
      }
    }),
    { numRuns: 300 },
  );
});

test('with racks of equal size, many small topics are spread evenly over the brokers, regardless of broker ids', async () => {
  const layouts = fc
    .constantFrom('aaaaa', 'aabb', 'aaabbb', 'aabbcc', 'aaabbbccc', 'aabbccdd')
    .chain((racks) => fc.shuffledSubarray([...racks], { minLength: racks.length }));
  const sizes = fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 100, maxLength: 100 });
  await fc.assert(
    fc.property(layouts, sizes, fc.integer({ min: 1, max: 3 }), (racks, topics, replicationFactor) => {
      const brokers = inRacks(racks.join(''));
      const cluster = new ReplicaCounts();

      for (const count of topics)
        for (const replicas of placeReplicas({ count, replicationFactor }, brokers, cluster)) cluster.add(replicas);

      const counts = brokers.map(({ id }) => cluster.replicasOf(id));
      expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(3);
    }),
  );
});

test.each([
  { racks: 'aabb', count: 8, replicationFactor: 2, expected: [4, 4, 4, 4] },
  { racks: 'abbacc', count: 18, replicationFactor: 3, expected: [9, 9, 9, 9, 9, 9] },
  { racks: 'aaab', count: 12, replicationFactor: 2, expected: [4, 4, 4, 12] },
])('brokers in the racks $racks hold $expected replicas of $count partitions', ({ racks, expected, ...partitions }) => {
  const brokers = inRacks(racks);

  const counts = countReplicas([...placeReplicas(partitions, brokers, new ReplicaCounts())]);

  expect(brokers.map(({ id }) => counts.replicasOf(id))).toEqual(expected);
});

test('with a single rack, followers are the next brokers in id order, and equal replica lists share one array', () => {
  const placed = placeReplicas({ count: 400, replicationFactor: 3 }, inRacks('aaaa'), new ReplicaCounts());

  expect([...new Set(placed)].map(String)).toEqual(['1,2,3', '2,3,4', '3,4,1', '4,1,2']);
});

test('with too few live brokers, replicas are assigned round-robin to the fenced brokers in other racks', () => {
  const brokers = inRacks('aabb').map((broker) => ({ ...broker, live: broker.id === 1 }));

  const placed = placeReplicas({ count: 3, replicationFactor: 2 }, brokers, new ReplicaCounts());

  expect([...placed].map(String)).toEqual(['1,3', '1,4', '1,3']);
});
