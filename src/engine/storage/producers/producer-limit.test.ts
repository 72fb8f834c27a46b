import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import type { RecordBatch } from '#protocol';
import { limitProducers } from './producer-limit.ts';
import { ProducerStates } from './producer-state.ts';

const minute = 60_000;

/** A log with one producer for each idle time in minutes. The idle time is also its producer id. */
function logWith(...idleMinutes: number[]) {
  const states = new ProducerStates();
  for (const idle of idleMinutes)
    states.apply({ producerId: BigInt(idle), lastOffset: 0n, maxTimestamp: 0n } as RecordBatch, -idle * minute);
  return states;
}

test.each([
  {
    maxCount: 6,
    kept: [
      [1, 20, 2000],
      [4, 800, 1500],
    ],
    because: 'there are not too many',
  },
  {
    maxCount: 4,
    kept: [
      [1, 20],
      [4, 800],
    ],
    because: 'those that were idle for the longest time are removed',
  },
  { maxCount: 1, kept: [[1], [4]], because: 'those of the last 5 minutes may still retry a batch' },
])('with a limit of $maxCount the producers $kept are remembered: $because', async ({ maxCount, kept }) => {
  const logs = [logWith(1, 20, 2000), logWith(4, 800, 1500)];

  await limitProducers(logs, maxCount, { now: 0, clock: new NodeClock() });

  expect(logs.map((log) => log.all.map(({ producerId }) => Number(producerId)))).toEqual(kept);
});
