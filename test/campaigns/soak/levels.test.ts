import { expect, test } from 'vitest';
import { findGrowth, findStalls } from './levels.ts';

test('findGrowth reports a value only if it still rises in the last third of the samples', () => {
  const samples = Array.from({ length: 90 }, (_, minute) => ({
    cache: Math.min(minute, 25) * 2,
    garbage: 50 + (minute % 7) * 5,
    leak: 100 + minute,
  }));

  expect(findGrowth(samples)).toEqual(['leak did not level off: its mean rose from 145 to 175']);
});

test('findStalls reports a counter only if it has not risen during the whole given period', () => {
  const counters = [5, 6, 6].map((slow) => ({ slow, stuck: 3 }));

  expect(findStalls(counters, 2)).toEqual(['stuck: no progress for 2 minutes']);
  expect(findStalls(counters, 3)).toEqual([]);
});
