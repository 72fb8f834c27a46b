import { expect, test } from 'vitest';
import { parseDuration } from './duration.ts';

test.each([
  ['P1D', 86_400_000],
  ['PT1H30M', 5_400_000],
  ['PT0.5S', 500],
  ['P2DT3H4M5S', 183_845_000],
  ['pt10s', 10_000],
  ['0s', 0],
  ['500ms', 500],
  ['5m', 300_000],
  ['1h30m', 5_400_000],
  ['1.5 hours', 5_400_000],
  ['7 days', 604_800_000],
])('the duration %s is %d ms', (text, expected) => {
  expect(parseDuration(text)).toBe(expected);
});

test.each(['', '30', 'P', 'PT', 'P1M', '6M', '6 M', '-5s', '5 years', '1h30', 'long', '999999999999999w'])(
  '"%s" is not a duration',
  (text) => {
    expect(parseDuration(text)).toBeUndefined();
  },
);
