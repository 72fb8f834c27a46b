import { expect, test } from 'vitest';
import { batchOf, createLog, readBatches, startWorld } from '../testing.ts';

const file = '/data/orders-0/00000000000000000000.log';

/** Creates a log of three segments, corrupts the first one, and runs the scrubber. */
async function checkCorruptLog(at: number) {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes: 200 });
  for (const text of ['a', 'b', 'c']) log.append(batchOf([text.repeat(100)]), { leaderEpoch: 0, origin: 'client' });
  await log.syncFiles();
  world.disk.flipBit(file, at);
  directory.startHousekeeping({ scrubber: { intervalMs: 1000 } });
  for (let i = 0; i < 10; i++) await world.clock.advance(100);
  return { directory, log };
}

test.each([
  { what: 'the base offset', at: 7 },
  { what: 'the leader epoch', at: 14 },
  { what: 'a record', at: 90 },
])('a flipped bit in $what of an inactive segment is detected, and the log stays online', async ({ at }) => {
  const { directory, log } = await checkCorruptLog(at);

  expect(log.segments.damagedRanges).toMatchObject([{ startOffset: 0n, endOffset: 1n, fault: expect.stringContaining(file) }]);
  expect((await readBatches(log, 1n, 1000, 3n)).length).toBeGreaterThan(0);
  expect(directory.scrubber.corruptSegments).toBe(1);
});

test('the scrubber reads each intact segment once per interval', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes: 200 });
  for (const text of ['a', 'b', 'c']) log.append(batchOf([text.repeat(100)]), { leaderEpoch: 0, origin: 'client' });
  await log.syncFiles();
  const closedBytes = (log.segments.size / 3) * 2;
  directory.startHousekeeping({ scrubber: { intervalMs: 1000 } });

  await world.clock.advance(1000);
  expect(directory.scrubber.checkedBytes).toBe(closedBytes);
  await world.clock.advance(1000);
  expect(directory.scrubber.checkedBytes).toBe(2 * closedBytes);
  expect(log.failure).toBeUndefined();
});
