import { expect, test } from 'vitest';
import { warmUp } from './warm-up.ts';

test.each([
  { speeds: [9, 9, 9, 9, 9, 9], expected: { seconds: 12, isCapped: false } },
  { speeds: [1, 5, 9, 9, 9, 9, 9, 9], expected: { seconds: 16, isCapped: false } },
  { speeds: [1, 2, 3, 4, 5, 4, 7, 8, 9, 10], expected: { seconds: 20, isCapped: true } },
])('a warm-up of at most 20 s with the speeds $speeds ends with $expected', async ({ speeds, expected }) => {
  const remaining = [...speeds];

  expect(await warmUp(20, async () => remaining.shift()!)).toEqual(expected);
  expect(remaining).toEqual([]);
});
