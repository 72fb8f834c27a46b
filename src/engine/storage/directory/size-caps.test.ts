import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { findSizeCaps, type SizedLog } from './size-caps.ts';

const log = (topic: string, retainedBytes: number, isShortenable = true) => ({
  topic,
  retainedBytes,
  retainedSegmentBytes: [retainedBytes],
  isShortenable,
});
const sizesAfter = (logs: SizedLog[], limit: number) => {
  const caps = findSizeCaps(logs, limit);
  return logs.map((each) => caps.get(each) ?? each.retainedBytes);
};
const sum = (sizes: number[]) => sizes.reduce((total, size) => total + size, 0);

test.each([
  { what: 'logs within the limit stay', logs: [log('a', 600), log('b', 400)], sizes: [600, 400] },
  { what: 'the largest topic pays first', logs: [log('a', 5000), log('b', 300)], sizes: [700, 300] },
  { what: 'two floods share the rest', logs: [log('a', 5000), log('b', 700), log('c', 100)], sizes: [450, 450, 100] },
  { what: 'many partitions get no larger share', logs: [log('a', 400), log('a', 400), log('b', 450)], sizes: [275, 275, 450] },
  { what: 'the largest partition of a topic pays first', logs: [log('a', 5000), log('a', 200)], sizes: [800, 200] },
  { what: 'protected topics count', logs: [log('kept', 700, false), log('a', 5000)], sizes: [700, 300] },
  { what: 'a protected flood spares small topics', logs: [log('kept', 9000, false), log('a', 40), log('b', 600)], sizes: [9000, 40, 50] },
])('with a limit of 1,000 bytes, $what', ({ logs, sizes }) => {
  expect(sizesAfter(logs, 1000)).toEqual(sizes);
});

test('caps never shorten a protected log, or take the logs below the limit', async () => {
  const logs = fc.array(fc.tuple(fc.nat(8), fc.nat(5000)), { maxLength: 30 });
  const property = fc.property(logs, fc.integer({ min: 1, max: 50_000 }), (drawn, limit) => {
    const all = drawn.map(([topic, bytes]) => log(`t${topic}`, bytes, topic > 1));
    const sizes = sizesAfter(all, limit);

    expect(sum(sizes)).toBeGreaterThanOrEqual(Math.min(limit, sum(all.map(({ retainedBytes }) => retainedBytes))));
    expect([...findSizeCaps(all, limit)].filter(([{ isShortenable }, cap]) => !isShortenable || cap < 1)).toEqual([]);
    const protectedBytes = sum(all.map(({ isShortenable, retainedBytes }) => (isShortenable ? 0 : retainedBytes)));
    if (protectedBytes < limit / 2) expect(sum(sizes)).toBeLessThanOrEqual(limit + all.length);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test('whole segments keep a topic at or above its cap, by at most a twentieth and one segment', async () => {
  const partitions = fc.array(fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1, maxLength: 5 }), { minLength: 1, maxLength: 200 });
  const property = fc.property(partitions, fc.integer({ min: 1, max: 100 }), (drawn, percent) => {
    const logs = drawn.map((older) => ({ ...log('a', sum(older) + 1), retainedSegmentBytes: [...older, 1] }));
    const limit = Math.max(2 * logs.length, (sum(logs.map(({ retainedBytes }) => retainedBytes)) * percent) / 100);
    const caps = findSizeCaps(logs, limit);

    const sizes = logs.map((each) => {
      const tails = each.retainedSegmentBytes.map((_, index, all) => sum(all.slice(index)));
      return tails.findLast((bytes) => bytes >= (caps.get(each) ?? each.retainedBytes))!;
    });
    if (caps.size > 0) expect(sum(sizes)).toBeGreaterThanOrEqual(limit);
    expect(sum(sizes)).toBeLessThanOrEqual(1.05 * limit + 100 + logs.length);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});
