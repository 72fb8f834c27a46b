/** The first records of a partition are durable only in the journal, which also lets recovery create the directory again. */

import { describe, expect, test } from 'vitest';
import { maxWriteDelayMs } from '../disk/background-writes.ts';
import { CorruptLogError, type LogDirectory } from '../index.ts';
import { contentOf, createLog, openDirectory, startWorld, sweepDiskSteps, topicId, type World } from '../testing.ts';
import { produce, produceAndSync } from './testing.ts';

const otherTopicId = 'YW5vdGhlci10b3BpYy1pZA';
const metadataPath = '/data/orders-0/partition.metadata';

/** Creates partitions of the topic `orders`, and flushes one record in each. @returns the number of fsyncs for these records */
async function produceFirstRecords(world: World, partitions: number): Promise<number> {
  const directory = await openDirectory(world, { maxJournalAppendBytes: 1000 });
  await produce(await directory.createPartition('other', 0, otherTopicId), 'creates the journal');
  const logs = await Promise.all(Array.from({ length: partitions }, (_, index) => directory.createPartition('orders', index, topicId)));
  let syncs = 0;
  world.disk.observe(({ kind }) => void (kind === 'sync' && syncs++));
  await Promise.all(logs.map((log) => produce(log, `first of ${log.partition}`)));
  return syncs;
}

async function expectFirstRecords(world: World, partitions: number): Promise<LogDirectory> {
  const directory = await openDirectory(world);
  expect([directory.failedPartitions(), directory.lostPartitions]).toEqual([[], []]);
  for (let partition = 0; partition < partitions; partition++) {
    const log = directory.partition('orders', partition);
    expect(log && [log.topicId, await contentOf(log)]).toEqual([topicId, [`0:first of ${partition}`]]);
  }
  return directory;
}

describe('the first records of new partitions (S1, S9)', () => {
  test('the first records of 100 partitions need one fsync, and survive the loss of their directories without a -stray directory', async () => {
    const world = startWorld();
    expect(await produceFirstRecords(world, 100)).toBe(1);
    world.disk = world.disk.crash('strict');
    expect(world.disk.stat('/data/orders-0')).toBeUndefined();

    await expectFirstRecords(world, 100);

    expect(world.disk.list('/data').filter((name) => /stray|journal/.test(name))).toEqual([]);
    world.disk = world.disk.crash('strict');
    await expectFirstRecords(world, 100);
  });

  test.each([1, 2, 3])('the first records of 100 partitions survive two hostile power failures (seed %i)', async (seed) => {
    const world = startWorld(seed);
    await produceFirstRecords(world, 100);
    await world.clock.advance(maxWriteDelayMs);

    for (let failures = 0; failures < 2; failures++) {
      world.disk = world.disk.crash('hostile');
      await expectFirstRecords(world, 100);
    }
  });

  test('all records survive if partition.metadata is lost or torn at any byte, even if the first segment is lost too', async () => {
    for (const losesSegment of [false, true]) {
      for (let bytes = -1; bytes < `version: 0\ntopic_id: ${topicId}\nflushed: no`.length; bytes++) {
        const world = startWorld();
        const { log } = await createLog(world);
        await produce(log, 'a');
        // Stop the sync that the roll starts.
        world.disk.syncDirectory = () => new Promise(() => {});
        log.roll();
        await produce(log, 'b');
        await world.clock.advance(maxWriteDelayMs);
        world.disk = world.disk.restart();
        if (bytes < 0) world.disk.remove(metadataPath);
        else world.disk.open(metadataPath, 'write').truncate(bytes);
        if (losesSegment) world.disk.remove('/data/orders-0/00000000000000000000.log');

        const restarted = (await openDirectory(world)).partition('orders', 0);

        expect(restarted && (await contentOf(restarted)), `${bytes} bytes`).toEqual(['0:a', '1:b']);
      }
    }
  });

  test.each([
    { first: 'strict', second: 'strict' },
    { first: 'hostile', second: 'hostile' },
    { first: 'kill', second: 'strict' },
    { first: 'kill', second: 'hostile' },
  ] as const)(
    'the first records survive a crash ($first), and a power failure ($second) at any step of recovery',
    async ({ first, second }) => {
      await sweepDiskSteps(second === 'hostile' ? 3 : 1, async (runPartly, seed) => {
        const world = startWorld(seed);
        await produceFirstRecords(world, 2);
        if (seed % 2 === 0) await world.clock.advance(maxWriteDelayMs);
        world.disk = first === 'kill' ? world.disk.restart() : world.disk.crash(first);
        await runPartly(world.disk, openDirectory({ ...world }));
        world.disk = world.disk.crash(second);

        await expectFirstRecords(world, 2);
      });
    },
  );

  test('the journal is kept if the disk has no space to create a lost directory again', async () => {
    const world = startWorld();
    await produceFirstRecords(world, 2);
    world.disk = world.disk.crash('strict');
    world.disk.failNext('write', 'ENOSPC', { path: 'orders-1/partition.metadata', times: 100 });

    await expect(openDirectory(world)).rejects.toThrow('Do not delete the journal');

    world.disk.clearFailures();
    world.disk = world.disk.restart();
    await expectFirstRecords(world, 2);
  });

  test('a directory that was removed after its first sync is reported as lost, and is not created again', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    await produce(log, 'a');
    await produceAndSync(log, 'b');
    await directory.checkpoint();
    world.disk = world.disk.restart();
    world.disk.removeDirectory('/data/orders-0');

    const restarted = await openDirectory(world);

    expect(restarted.lostPartitions).toEqual([{ topic: 'orders', partition: 0 }]);
    expect([restarted.partitions(), restarted.failedPartitions()]).toEqual([[], []]);
  });
});

describe.each(['kill', 'strict', 'hostile'] as const)('a partition whose creation is in the journal, and a crash (%s) (S9)', (crash) => {
  /** Crashes, and returns the topic id and the records of orders-0. */
  async function recoverAfterCrash(world: World): Promise<string> {
    world.disk = crash === 'kill' ? world.disk.restart() : world.disk.crash(crash);
    const directory = await openDirectory(world);
    expect(directory.failedPartitions()).toEqual([]);
    const log = directory.partition('orders', 0);
    return log ? [log.topicId, ...(await contentOf(log))].join() : 'none';
  }

  test.each([
    { isSynced: false, newTopicId: otherTopicId },
    { isSynced: false, newTopicId: topicId },
    { isSynced: true, newTopicId: otherTopicId },
    { isSynced: true, newTopicId: topicId },
  ])(
    'a deleted partition never comes back, even if it is created again (synced: $isSynced, id: $newTopicId)',
    async ({ isSynced, newTopicId }) => {
      await sweepDiskSteps(crash === 'hostile' ? 5 : 1, async (runPartly, seed) => {
        const world = { ...startWorld(seed), maxJournalAppendBytes: 1000 };
        const { directory, log } = await createLog(world);
        await produce(log, 'old');
        if (isSynced) await log.syncFiles();
        await directory.checkpoint();
        let allowed = [`${topicId},0:old`, 'none'];
        const replace = async () => {
          await directory.deletePartition('orders', 0);
          allowed = ['none', newTopicId, `${newTopicId},0:new`];
          await produce(await directory.createPartition('orders', 0, newTopicId), 'new');
          allowed = [`${newTopicId},0:new`];
        };

        await runPartly(world.disk, replace());

        const expected = allowed;
        expect(expected).toContain(await recoverAfterCrash(world));
      });
    },
  );

  test.each(['deleted', 'renamed to -stray'])('a partition that was %s stays away without any later journal commit', async (how) => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    await produce(log, 'old');

    if (how === 'deleted') await directory.deletePartition('orders', 0);
    else await directory.renameToStray('orders', 0, new CorruptLogError('/data/orders-0', 'corrupt'));

    expect(await recoverAfterCrash(world)).toBe('none');
  });
});
