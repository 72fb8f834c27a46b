import { expect, test } from 'vitest';
import { DurationHistogram } from '#util';
import { RecentDurations, RecentRate } from './recent.ts';

const minuteMs = 60_000;

test('recent quantiles include only durations of the last one to two minutes', () => {
  const times = new DurationHistogram();
  const recent = new RecentDurations();
  const maxDuration = (now: number) => recent.quantiles([times], [1], now)[0]!;
  times.observe(1000);
  expect(maxDuration(0)).toBe(1000);

  times.observe(10);

  expect(maxDuration(minuteMs)).toBe(1000);
  expect(maxDuration(2 * minuteMs)).toBe(10);
  expect(maxDuration(3 * minuteMs)).toBe(0);
});

test('the quantiles of several histograms are calculated from the durations in all of them', () => {
  const [reads, writes] = [new DurationHistogram(), new DurationHistogram()];
  for (let i = 0; i < 9; i++) reads.observe(1);
  writes.observe(100);

  expect(new RecentDurations().quantiles([reads, writes], [0.9, 1], 0)).toEqual([1, 100]);
});

test('the rate of a counter is calculated over the last one to two minutes, and is never negative', () => {
  const rate = new RecentRate();
  expect(rate.perSecond(1000, 0)).toBe(0);
  expect(rate.perSecond(1060, minuteMs / 2)).toBe(2);
  expect(rate.perSecond(1060, minuteMs)).toBe(1);
  expect(rate.perSecond(1060, 2 * minuteMs)).toBe(0.5);
  expect(rate.perSecond(1060, 3 * minuteMs)).toBe(0);
  expect(rate.perSecond(0, 3.5 * minuteMs)).toBe(0);
});
