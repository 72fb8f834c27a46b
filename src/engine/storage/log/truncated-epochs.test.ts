import { describe, expect, test } from 'vitest';
import { batchesIn, RecordBatch } from '#protocol';
import type { PartitionLog } from '../index.ts';
import { writeFile } from '../recovery/testing.ts';
import { batchOf, createLog, openDirectory, readBatches, startWorld, sweepDiskSteps, type World } from '../testing.ts';

/** Appends one batch with one record for each leader epoch. */
function appendEpochs(log: PartitionLog, leaderEpochs: readonly number[]): void {
  for (const leaderEpoch of leaderEpochs) log.appendAsFollower(batchOf(['value'], { baseOffset: log.logEndOffset, leaderEpoch }));
}

async function createFlushedLog(world: World, leaderEpochs: readonly number[]) {
  const { directory, log } = await createLog(world);
  appendEpochs(log, leaderEpochs);
  await log.syncFiles();
  await directory.checkpoint();
  return log;
}

/** Recovers the log, and checks that its leader epochs match its batches. @returns the leader epoch of each batch */
async function recoverEpochs(world: World): Promise<number[]> {
  const directory = await openDirectory(world);
  expect(directory.failedPartitions()).toEqual([]);
  const log = directory.partition('orders', 0)!;
  expect(log.segments.damagedRanges).toEqual([]);
  expect(world.disk.stat('/data/.lost-partitions')).toBeUndefined();
  const epochs: number[] = [];
  while (epochs.length < log.logEndOffset) {
    const batches = await readBatches(log, BigInt(epochs.length), 1000, log.logEndOffset);
    for (const batch of batchesIn(batches)) epochs.push(batch.partitionLeaderEpoch);
  }
  expect(epochs.map((_, offset) => log.epochs.epochOf(BigInt(offset)))).toEqual(epochs);
  return epochs;
}

describe.each(['idle', 'syncing'])('a power failure during the truncation of a log that is %s (S1, S4, S8)', (state) => {
  test.each([
    { old: [2, 2, 3], to: 1, appended: [3, 3], what: 'a truncated epoch starts earlier in the new log' },
    { old: [2, 3, 3], to: 1, appended: [2, 3], what: 'a truncated epoch starts later in the new log' },
    { old: [1, 3], to: 1, appended: [2], what: 'the new records have a lower epoch than the truncated ones' },
    { old: [1, 257], to: 1, appended: [], what: 'the truncated epoch differs from the remaining one in one high bit' },
  ])('recovery finds no damage if $what', async ({ old, to, appended }) => {
    const replaced = [...old.slice(0, to), ...appended];
    await sweepDiskSteps(4, async (runPartly, seed) => {
      const world = startWorld(seed);
      const log = await createFlushedLog(world, old);

      const replace = async () => {
        if (state === 'syncing') {
          log.roll();
          for (let turn = 0; turn < 5; turn++) await null;
        }
        const truncated = log.truncateTo(BigInt(to));
        appendEpochs(log, appended);
        await Promise.all([truncated, log.flush()]);
      };
      await runPartly(world.disk, replace());
      world.disk = world.disk.crash('hostile');

      const found = await recoverEpochs(world);
      expect(found.length).toBeGreaterThanOrEqual(to);
      expect([old, replaced].map((epochs) => epochs.slice(0, found.length))).toContainEqual(found);
    });
  });
});

test('after a truncation, recovery detects a bit flip that gives the first new batch the previous leader epoch (S3)', async () => {
  const world = startWorld();
  const log = await createFlushedLog(world, [2, 2, 3]);
  const truncated = log.truncateTo(1n);
  appendEpochs(log, [3, 3]);
  await truncated;
  world.disk = world.disk.restart();
  const path = log.segments.active.location;
  const bytes = Buffer.from(world.disk.readFile(path));
  new RecordBatch(bytes).assignOffsets(1n, 2);
  writeFile(world, path, bytes);

  const recovered = (await openDirectory(world)).partition('orders', 0)!;

  expect(recovered.segments.damagedRanges).toMatchObject([{ startOffset: 1n, endOffset: 2n }]);
});
