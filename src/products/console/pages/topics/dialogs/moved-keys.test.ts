import { expect, test } from 'vitest';
import { shareOfMovedKeys } from './moved-keys.ts';

test.each([
  [1, 2],
  [3, 4],
  [3, 6],
  [4, 6],
  [6, 6],
])('from %i to %i partitions, the computed share of moved keys matches a count over all hashes', (before, after) => {
  const hashes = Array.from({ length: before * after }, (_, hash) => hash);

  const moved = hashes.filter((hash) => hash % before !== hash % after).length;

  expect(shareOfMovedKeys(before, after)).toBeCloseTo(moved / hashes.length);
});
