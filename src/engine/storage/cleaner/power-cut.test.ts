import { expect, test } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { createLog, openDirectory, startWorld, sweepDiskSteps, type World } from '../testing.ts';
import { compactedTopicConfig, latestValues, readAllBatches } from './testing.ts';

const padding = 'x'.repeat(100);
const expectedValues = new Map([
  ['a', `10 ${padding}`],
  ['b', `11 ${padding}`],
  ['rare', `0 ${padding}`],
]);

/** A log with twelve records in six segments, which compaction merges. Most records have one of two keys. A tombstone deletes one key. */
async function createDirtyLog(seed: number): Promise<{ world: World; clean: () => Promise<void> }> {
  const world = startWorld(seed);
  const { directory, log } = await createLog(world, compactedTopicConfig);
  const keys = ['rare', 'gone', 'a', 'b', 'a', 'b', 'gone', 'b', 'a', 'b', 'a', 'b'];
  for (const [index, key] of keys.entries()) {
    const value = index === 6 ? null : `${index} ${padding}`;
    log.append(buildRecordBatch({ records: [{ key, value }], timestamp: 1 }), { leaderEpoch: 0, origin: 'client' });
    if (index % 2 === 1) log.roll();
  }
  await log.syncFiles();
  await directory.checkpoint();
  log.highWatermark = log.logEndOffset;
  return { world, clean: () => directory.clean() };
}

async function expectLatestValues(world: World, context: string): Promise<void> {
  const directory = await openDirectory(world, { configFor: () => compactedTopicConfig });
  expect(directory.failedPartitions(), context).toEqual([]);
  const log = directory.partition('orders', 0)!;
  expect(log.logEndOffset, context).toBe(12n);
  const records = (await readAllBatches(log)).flatMap((batch) => [...batch.records()]);
  expect(latestValues(records), context).toEqual(expectedValues);
  const offsets = records.map(({ offset }) => offset);
  expect(offsets, context).toEqual([...new Set(offsets)].sort((a, b) => Number(a - b)));
  // Append new values and compact again, to check that no old value comes back.
  log.append(buildRecordBatch({ records: [{ key: 'a', value: 'new' }], timestamp: 1 }), { leaderEpoch: 0, origin: 'client' });
  await log.syncFiles();
  expect(latestValues((await readAllBatches(log)).flatMap((batch) => [...batch.records()])).get('a'), context).toBe('new');
  directory.halt();
}

/**
 * Runs one compaction. Returns which of its microtasks changed file names, and the maximum number of segments that one compacted
 * segment has replaced.
 */
async function findRenameSteps(): Promise<{ renaming: number[]; maxReplaced: number }> {
  const { world, clean } = await createDirtyLog(1);
  const renaming: number[] = [];
  let isDone = false;
  void clean().then(() => (isDone = true));
  let names = '';
  let maxReplaced = 0;
  for (let step = 0; !isDone; step++) {
    const now = world.disk.list('/data/orders-0').join();
    maxReplaced = Math.max(maxReplaced, now.split('.log.deleted').length - 1);
    if (now !== names) renaming.push(step);
    names = now;
    await Promise.resolve();
  }
  return { renaming, maxReplaced };
}

/** Runs a compaction for `steps` microtasks, then simulates a power failure. */
async function cutPowerAfter(steps: number, seed: number, mode: 'strict' | 'ordered' | 'hostile'): Promise<World> {
  const { world, clean } = await createDirtyLog(seed);
  void clean().catch(() => {});
  for (let i = 0; i < steps; i++) await Promise.resolve();
  world.disk = world.disk.crash(mode);
  return world;
}

test('after a power failure at any step of a compaction, the log has either the old or the new segments (cleaner-crash-swap, KAFKA-6264, KAFKA-12520, S2, S10)', async () => {
  const { renaming, maxReplaced } = await findRenameSteps();
  await sweepDiskSteps(1, async (runPartly, step) => {
    const { world, clean } = await createDirtyLog(1);
    await runPartly(world.disk, clean());
    world.disk = world.disk.crash('strict');
    await expectLatestValues(world, `disk step ${step}`);
  });
  expect(renaming.length).toBeGreaterThan(5);
  expect(maxReplaced).toBeGreaterThan(2);
  for (const step of renaming) {
    for (let seed = 1; seed <= 40; seed++) {
      await expectLatestValues(await cutPowerAfter(step, seed, seed % 2 === 0 ? 'ordered' : 'hostile'), `seed ${seed}, step ${step}`);
    }
  }
});

test('a second power failure, while recovery completes an interrupted compaction, loses no record (S2, S10)', async () => {
  const { renaming } = await findRenameSteps();
  let unfinished = 0;
  for (const step of renaming) {
    for (let until = 0; until < 40; until++) {
      const world = await cutPowerAfter(step + 2, until, until % 3 === 0 ? 'ordered' : 'strict');
      if (!world.disk.list('/data/orders-0').some((name) => name.endsWith('.log.swap'))) continue;
      unfinished++;
      void openDirectory({ ...world }, { configFor: () => compactedTopicConfig }).catch(() => {});
      for (let i = 0; i < until; i++) await Promise.resolve();
      world.disk = world.disk.crash('hostile');
      await expectLatestValues(world, `step ${step}, step ${until} of the start`);
    }
  }
  expect(unfinished).toBeGreaterThan(20);
});
