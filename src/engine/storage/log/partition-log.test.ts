import { expect, test } from 'vitest';
import { batchOf, contentOf, createLog, openDirectory, readBatches, segmentOffsetsOf, startWorld, textsOf } from '../testing.ts';

test('appended records are read with their offsets, from the tail cache and from disk', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);

  const first = log.append(batchOf(['a', 'b']), { leaderEpoch: 3, origin: 'client' });
  const second = log.append(batchOf(['c']), { leaderEpoch: 3, origin: 'client' });
  await log.flush();

  expect(first).toMatchObject({ firstOffset: 0n, lastOffset: 1n, duplicate: false });
  expect(second).toMatchObject({ firstOffset: 2n, lastOffset: 2n });
  expect(log.flushedOffset).toBe(3n);
  expect(textsOf(await readBatches(log, 0n, 1000, 3n))).toEqual(['0:a', '1:b', '2:c']);
  await directory.close({ brokerEpoch: 7n });

  const restarted = await openDirectory(world);
  expect(restarted.lastCleanShutdown).toEqual({ brokerEpoch: 7n });
  const reopened = restarted.partition('orders', 0)!;
  expect(textsOf(await readBatches(reopened, 1n, 1000, 3n))).toEqual(['0:a', '1:b', '2:c']);
  expect(reopened.epochs.entries).toEqual([{ epoch: 3, startOffset: 0n }]);
});

test('all flushed records of a log survive a power failure', async () => {
  const world = startWorld();
  const { log } = await createLog(world, { segmentBytes: 300 });
  for (const text of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) log.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
  await log.flush();
  log.append(batchOf(['lost']), { leaderEpoch: 0, origin: 'client' });

  world.disk = world.disk.crash('strict');
  const restarted = await openDirectory(world);

  expect(log.segments.count).toBeGreaterThan(1);
  expect(restarted.failedPartitions()).toEqual([]);
  expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:a', '1:b', '2:c', '3:d', '4:e', '5:f', '6:g', '7:h']);
});

test('after a truncation, the next record gets the offset to which the log was truncated', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes: 300 });
  for (const text of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) log.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
  await log.flush();

  await log.truncateTo(3n);
  log.append(batchOf(['x']), { leaderEpoch: 1, origin: 'client' });

  expect(await contentOf(log)).toEqual(['0:a', '1:b', '2:c', '3:x']);
  await directory.close();
  const restarted = await openDirectory(world);
  expect(restarted.failedPartitions()).toEqual([]);
  expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:a', '1:b', '2:c', '3:x']);
});

test('segment.jitter.ms also randomizes the roll time of the first segment of each log', async () => {
  const segmentCounts = new Set<number>();
  for (let seed = 0; seed < 10; seed++) {
    const { log } = await createLog(startWorld(seed), { segmentMs: 1_000, segmentJitterMs: 1_000 });

    for (const timestamp of [1_000, 1_500]) log.append(batchOf(['a'], { timestamp }), { origin: 'client', leaderEpoch: 0 });

    segmentCounts.add(segmentOffsetsOf(log).length);
  }
  expect(segmentCounts).toEqual(new Set([1, 2]));
});
