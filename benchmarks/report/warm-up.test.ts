import { expect, test } from 'vitest';
import { warmUp } from './warm-up.ts';

test.each([
  { speeds: [10, 50, 90, 90, 90, 90, 90, 90, 90], isCapped: false, because: 'the speed is constant' },
  { speeds: [10, 50, 70, 90, 60, 95, 97, 88, 94], isCapped: false, because: 'one slow window is noise' },
  { speeds: [50, 50, 50, 50, 50, 50, 70, 40, 90], isCapped: true, because: 'the speed jumps after a plateau' },
  { speeds: [90, 91, 92, 93, 94, 95, 96, 97, 98], isCapped: true, because: 'the speed rises steadily' },
  { speeds: [90], isCapped: true, because: 'it is too short to judge' },
])('a warm-up ends and reports isCapped = $isCapped if $because', async ({ speeds, isCapped }) => {
  const remaining = [...speeds];

  expect(await warmUp(speeds.length, async () => remaining.shift()!)).toEqual({ seconds: speeds.length, isCapped });
  expect(remaining).toEqual([]);
});
