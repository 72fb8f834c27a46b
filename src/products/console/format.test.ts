import { expect, test } from 'vitest';
import { formatCount, formatCountOf, formatDuration, formatRate } from './format.ts';

test.each([
  [0.0004, '0 ms'],
  [0.25, '250 ms'],
  [4.26, '4.3 s'],
  [59, '59 s'],
  [200, '3 min 20 s'],
  [7200, '2 h'],
  [90_000, '1 d 1 h'],
])('%s seconds are formatted as %s', (value, expected) => {
  expect(formatDuration(value)).toBe(expected);
});

test('offsets above 2^53 keep all their digits', () => {
  expect(formatCount('9007199254740993')).toBe('9,007,199,254,740,993');
});

test('small rates have one decimal place', () => {
  expect([0, 0.42, 12.4, 12_345].map(formatRate)).toEqual(['0', '0.4', '12', '12,345']);
});

test('a noun gets the plural s unless the count is exactly 1', () => {
  expect([0, 1, 2000].map((count) => formatCountOf(count, 'topic'))).toEqual(['0 topics', '1 topic', '2,000 topics']);
});
