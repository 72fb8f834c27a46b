import { expect, test } from 'vitest';
import { DiskForecast } from './disk-forecast.ts';

const minute = 60_000;

test.each([
  { freeBytes: [1000], minutes: undefined, because: 'one sample has no trend' },
  { freeBytes: [1000, 900, 800], minutes: 8, because: 'the disk loses 100 bytes per minute' },
  { freeBytes: [1000, 500, 1000], minutes: undefined, because: 'retention has freed the space again' },
  { freeBytes: [9000, ...Array<number>(16).fill(1000)], minutes: undefined, because: 'the growth is too long ago' },
  { freeBytes: [0, 0], minutes: 0, because: 'the disk is full' },
])('the disk is full in $minutes minutes: $because', ({ freeBytes, minutes }) => {
  const forecast = new DiskForecast();

  for (const [index, bytes] of freeBytes.entries()) forecast.add(index * minute, bytes);

  expect(forecast.fullInMs).toBe(minutes && minutes * minute);
});
