import { expect, test } from 'vitest';
import { longestPause, percentile } from './pauses.ts';

test.each([
  { times: [90, 150, 160], pause: 50, because: 'the pause starts with the kill' },
  { times: [90, 101, 400, 410], pause: 299, because: 'an acknowledgement in flight does not end the pause' },
  { times: [90, 150, 160, 700], pause: 540, because: 'a later gap counts as well' },
  { times: [90], pause: 900, because: 'no acknowledgement arrived' },
  { times: [90, 150, 1500], pause: 50, because: 'later acknowledgements belong to the next kill' },
])('longestPause returns $pause for acknowledgements at $times and a kill at 100: $because', ({ times, pause }) => {
  expect(longestPause(times, 100, 1000)).toBe(pause);
});

test('percentile returns one of the measured values and does not interpolate', () => {
  const hundred = Array.from({ length: 100 }, (_, i) => i + 1);

  expect([50, 99, 100].map((percent) => percentile(hundred, percent))).toEqual([50, 99, 100]);
  expect(percentile([7], 99)).toBe(7);
});
