import { expect, test } from 'vitest';
import { findUncounted, findWrongCounts } from './word-counts.ts';

const input = ['n0 all', 'n1 all'];

test('findUncounted reports a word that has no output', () => {
  expect(findUncounted(input, new Map(Object.entries({ n0: [1], all: [1, 2] })))).toEqual(['n1']);
});

test.each([
  { counts: { n0: [1], all: [1, 2] }, wrong: 0, because: 'each word is counted once' },
  { counts: { all: [1, 1] }, wrong: 1, because: 'the state was lost' },
  { counts: { n0: [1, 2] }, wrong: 1, because: 'a record was processed twice' },
  { counts: { n2: [1] }, wrong: 1, because: 'the output was restored without its input' },
])('the output $counts has $wrong wrong counts: $because', ({ counts, wrong }) => {
  expect(findWrongCounts(input, new Map(Object.entries(counts)))).toHaveLength(wrong);
});
