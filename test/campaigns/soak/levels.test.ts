import { expect, test } from 'vitest';
import { findGrowth, findStalls } from './levels.ts';

test('only a value that still rises in the last third counts as growth', () => {
  const samples = Array.from({ length: 90 }, (_, minute) => ({
    cache: Math.min(minute, 25) * 2,
    garbage: 50 + (minute % 7) * 5,
    leak: 100 + minute,
  }));

  expect(findGrowth(samples)).toEqual(['leak did not level off: its mean rose from 145 to 175']);
});

test('a counter has stalled only if it has not risen for the whole time', () => {
  const counters = [5, 6, 6].map((slow) => ({ slow, stuck: 3 }));

  expect(findStalls(counters, 2)).toEqual(['stuck: no progress for 2 minutes']);
  expect(findStalls(counters, 3)).toEqual([]);
});
