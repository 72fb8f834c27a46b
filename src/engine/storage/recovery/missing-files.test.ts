import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { batchesIn, RecordBatch } from '#protocol';
import { segmentFileName } from '../format/file-names.ts';
import type { PartitionLog } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, readBatches, startWorld, sweepDiskSteps, type World } from '../testing.ts';

const checkpointFiles = ['recovery-point', 'log-start', 'replication', 'cleaner'].map((name) => `/data/${name}-offset-checkpoint`);
const segmentPath = (baseOffset: bigint) => `/data/orders-0/${segmentFileName(baseOffset, '.log')}`;

function batchAt(offset: bigint): Buffer {
  const bytes = batchOf([`record ${offset}`]);
  new RecordBatch(bytes).assignOffsets(offset, 0);
  return bytes;
}

/** Creates a log like a follower, with one segment for each list of offsets. Then stops the broker. */
async function createStoppedLog(segments: readonly bigint[][], end: 'kill' | 'shutdown', change?: (log: PartitionLog) => Promise<void>) {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  if (segments.flat().some((offset, index) => offset !== BigInt(index))) await log.compaction.allowOffsetGaps();
  for (const offsets of segments) {
    log.roll();
    log.appendAsFollower(Buffer.concat(offsets.map(batchAt)));
  }
  await log.syncFiles();
  log.highWatermark = log.logEndOffset;
  await change?.(log);
  const records = await contentOf(log);
  await (end === 'shutdown' ? directory.close({ brokerEpoch: 7n }) : directory.checkpoint());
  world.disk = world.disk.restart();
  return { world, records };
}

async function recordsAfterStart(world: World): Promise<string[]> {
  const directory = await openDirectory(world);
  expect(directory.failedPartitions()).toEqual([]);
  const records = await contentOf(directory.partition('orders', 0)!);
  world.disk = world.disk.restart();
  return records;
}

const writeCheckpoint = ({ disk }: World, path: string, ...lines: string[]) =>
  disk.replace(path, Buffer.from(['0', lines.length, ...lines, ''].join('\n')));

describe.each(['kill', 'shutdown'] as const)('after a %s', (end) => {
  const subsets = Array.from({ length: 15 }, (_, bits) => checkpointFiles.filter((_, index) => (bits + 1) & (1 << index)));

  describe.each([
    {
      log: 'a log whose first segments were deleted',
      segments: [
        [0n, 1n],
        [2n, 3n],
        [4n, 5n],
      ],
      start: 2n,
    },
    {
      log: 'a compacted log',
      segments: [
        [1n, 4n],
        [8n, 9n],
        [12n, 20n],
      ],
      start: 0n,
    },
  ])('$log (S8)', ({ segments, start }) => {
    const create = () => createStoppedLog(segments, end, (log) => log.incrementLogStartOffset(start));

    test('keeps all records if any checkpoint files are missing, also at the next start', async () => {
      for (const files of subsets) {
        const { world, records } = await create();

        for (const file of files) world.disk.remove(file);

        expect(await recordsAfterStart(world), String(files)).toEqual(records);
        expect(await recordsAfterStart(world), String(files)).toEqual(records);
      }
    });

    test('keeps all records if the checkpoint files are corrupt', async () => {
      const { world, records } = await create();

      for (const file of checkpointFiles) await world.disk.replace(file, Buffer.alloc(30));

      expect(await recordsAfterStart(world)).toEqual(records);
    });
  });

  test('a missing segment is reported, and deletes nothing, even without checkpoint files', async () => {
    for (const files of [[], ...subsets]) {
      const { world } = await createStoppedLog([[0n], [1n], [2n], [3n]], end);

      for (const file of [...files, segmentPath(1n)]) world.disk.remove(file);

      const directory = await openDirectory(world);
      const log = directory.partition('orders', 0)!;
      expect(directory.findMissingOffsets(log), String(files)).toContain('offsets 1 to 1 are missing');
      await expect(contentOf(log)).rejects.toThrow('offsets 1 to 1 are damaged');
      for (const offset of [0n, 2n, 3n]) expect(await readBatches(log, offset, 1, 4n)).toEqual(batchAt(offset));
    }
  });

  test('a partition whose directory was emptied is corrupt, not new', async () => {
    const { world } = await createStoppedLog([[0n]], end);

    for (const name of world.disk.list('/data/orders-0')) world.disk.remove(`/data/orders-0/${name}`);

    expect((await openDirectory(world)).failedPartitions()).toHaveLength(1);
  });

  test('a missing partition directory counts as a loss of that partition, until the broker has registered', async () => {
    const { world } = await createStoppedLog([[0n, 1n]], end);
    const lost = [{ topic: 'orders', partition: 0 }];

    world.disk.rename('/data/orders-0', '/data/orders-0.0a1b-stray');

    expect((await openDirectory(world)).lostPartitions).toMatchObject(lost);
    world.disk = world.disk.restart();
    const restarted = await openDirectory(world);
    expect(restarted.lostPartitions).toMatchObject(lost);
    restarted.saveBrokerEpoch(9n);
    await restarted.close();
    expect((await openDirectory(world)).lostPartitions).toEqual([]);
  });
});

test('a data directory remembers the runs that have crashed before they stored a broker epoch', async () => {
  const { world } = await createStoppedLog([[0n]], 'shutdown');
  const ids = ['B', 'C', 'D'].map((letter) => `${letter.repeat(21)}A`);
  const restart = (incarnationId: string) => {
    world.disk = world.disk.restart();
    return openDirectory(world, { incarnationId });
  };

  await restart(ids[0]!);
  const second = await restart(ids[1]!);
  expect([second.lastBrokerEpoch, second.laterIncarnationIds]).toEqual([7n, ids.slice(0, 2)]);
  second.saveBrokerEpoch(9n);

  const third = await restart(ids[2]!);
  expect([third.lastBrokerEpoch, third.laterIncarnationIds]).toEqual([9n, [ids[2]]]);
});

test('a broker that stops before it has registered keeps the broker epoch of its last clean shutdown', async () => {
  const { world } = await createStoppedLog([[0n]], 'shutdown');

  await (await openDirectory(world)).close();

  expect((await openDirectory(world)).lastCleanShutdown).toEqual({ brokerEpoch: 7n });
});

test('after a crash, stops before a registration forget neither the crash nor the broker epoch that reveals a stale copy', async () => {
  const { world } = await createStoppedLog([[0n]], 'shutdown');
  const ids = ['B', 'C', 'D'].map((letter) => `${letter.repeat(21)}A`);
  await openDirectory(world);
  world.disk = world.disk.restart();

  for (const incarnationId of ids.slice(0, 2)) await (await openDirectory(world, { incarnationId })).close();

  const { lastCleanShutdown, lastBrokerEpoch, laterIncarnationIds } = await openDirectory(world, { incarnationId: ids[2]! });
  expect([lastCleanShutdown, lastBrokerEpoch, laterIncarnationIds]).toEqual([{ brokerEpoch: -1n }, 7n, ids]);
});

describe.each([
  { disk: 'a disk with free space', freeBytes: undefined },
  { disk: 'a full disk', freeBytes: 0 },
  { disk: 'a disk with room for part of a marker', freeBytes: 10 },
])('on $disk, the broker epoch that reveals a stale copy', ({ freeBytes }) => {
  test.each(['kill', 'strict', 'hostile'] as const)('survives a crash (%s) at any moment of a start and a stop', async (mode) => {
    await sweepDiskSteps(1, async (runPartly, step) => {
      const { world } = await createStoppedLog([[0n]], 'shutdown');
      world.disk.setFreeBytes(freeBytes);

      const run = openDirectory({ ...world }).then((directory) => directory.close());
      await runPartly(world.disk, run);
      world.disk = mode === 'kill' ? world.disk.restart() : world.disk.crash(mode);

      world.disk.setFreeBytes(undefined);
      expect((await openDirectory(world)).lastBrokerEpoch, `disk step ${step}`).toBe(7n);
    });
  });
});

test('a broker starts on a disk that is too full for a rename, and keeps its epoch and its records', async () => {
  const { world, records } = await createStoppedLog([[0n]], 'shutdown');
  world.disk.failNext('write', 'ENOSPC', { path: '.broker-epoch' });
  world.disk.failNext('rename', 'ENOSPC', { path: /broker-epoch|cleanshutdown/ });

  await openDirectory(world);
  world.disk = world.disk.crash('strict');

  const directory = await openDirectory(world);
  expect([directory.lastCleanShutdown, directory.lastBrokerEpoch]).toEqual([undefined, 7n]);
  expect(await contentOf(directory.partition('orders', 0)!)).toEqual(records);
});

test('a broker epoch that did not fit on the disk is saved with the next checkpoint', async () => {
  const { world } = await createStoppedLog([[0n]], 'shutdown');
  const directory = await openDirectory(world);
  // On a full copy-on-write file system, even overwriting a file fails.
  world.disk.failNext('write', 'ENOSPC', { path: '.broker-epoch' });
  directory.saveBrokerEpoch(9n);
  await setImmediate();

  await directory.checkpoint();
  world.disk = world.disk.crash('strict');

  expect((await openDirectory(world)).lastBrokerEpoch).toBe(9n);
});

test('a log keeps its records after a kill if the checkpoint files were emptied and its leader epochs deleted', async () => {
  const { world, records } = await createStoppedLog([[0n], [1n]], 'shutdown', (log) => log.incrementLogStartOffset(1n));
  await (await openDirectory(world)).createPartition('__cluster_metadata', 0, 'AAAAAAAAAAAAAAAAAAAAAQ');
  world.disk = world.disk.restart();

  for (const file of checkpointFiles) await writeCheckpoint(world, file);
  world.disk.remove('/data/orders-0/leader-epoch-checkpoint');

  expect(await recordsAfterStart(world)).toEqual(records);
});

test('a deleted partition does not mark the data directory as outdated', async () => {
  const { world } = await createStoppedLog([[0n]], 'shutdown');

  await (await openDirectory(world)).deletePartition('orders', 0);
  world.disk = world.disk.restart();

  expect((await openDirectory(world)).lastBrokerEpoch).toBe(7n);
});

test('without recovery points, zeros before valid batches are not taken for an interrupted write', async () => {
  const { world } = await createStoppedLog([[0n, 1n, 2n]], 'kill');
  const bytes = Buffer.from(world.disk.readFile(segmentPath(0n))).fill(0, 0, 40);
  await world.disk.replace(segmentPath(0n), bytes);

  for (const file of checkpointFiles) world.disk.remove(file);

  const [log] = (await openDirectory(world)).damagedLogs.all;
  expect(log!.segments.damagedRanges).toMatchObject([{ startOffset: 0n, endOffset: 1n }]);
  expect(world.disk.readFile(segmentPath(0n))).toEqual(bytes);
});

describe('a replica that Apache Kafka has copied, and whose checkpoints say nothing about it', () => {
  test.each([
    { log: 'starts above offset 0', segments: [[1000n, 1001n], [1002n]], crashed: true },
    {
      log: 'has gaps in and between segments',
      segments: [
        [3n, 7n],
        [20n, 25n],
        [40n, 44n],
      ],
      crashed: true,
    },
    {
      log: 'has gaps in and between segments',
      segments: [
        [3n, 7n],
        [20n, 25n],
        [40n, 44n],
      ],
      crashed: false,
    },
  ])('keeps all records if it $log (crashed: $crashed)', async ({ segments, crashed }) => {
    const { world } = await createStoppedLog([[0n]], 'shutdown');
    const { disk } = world;
    for (const name of disk.list('/data/orders-0')) if (name !== 'partition.metadata') disk.remove(`/data/orders-0/${name}`);
    for (const offsets of segments) {
      await disk.replace(segmentPath(offsets[0]!), Buffer.concat(offsets.map(batchAt)));
    }
    for (const file of checkpointFiles) await writeCheckpoint(world, file);
    await writeCheckpoint(world, checkpointFiles[0]!, `orders 0 ${crashed ? 0n : segments.flat().at(-1)! + 1n}`);
    disk.remove('/data/kafka-lite-format');
    if (crashed) disk.remove('/data/.kafka_cleanshutdown');

    const records = segments.flat().map((offset) => `${offset}:record ${offset}`);
    expect(await recordsAfterStart(world)).toEqual(records);
    expect(await recordsAfterStart(world)).toEqual(records);
  });
});

test('a new log whose first segment was lost in a power failure is quarantined, not deleted', async () => {
  const world = startWorld();
  const { log } = await createLog(world, {}, { journalFileBytes: 0 });
  log.appendAsFollower(batchAt(0n));
  log.roll();
  log.appendAsFollower(batchAt(1n));
  world.disk = world.disk.restart();
  world.disk.remove(segmentPath(0n));

  const directory = await openDirectory(world);

  expect(directory.partition('orders', 0)!.logEndOffset).toBe(0n);
  expect(world.disk.readFile(`${directory.quarantine.items[0]!.path}/${segmentFileName(1n, '.log')}.from-byte-0`)).toEqual(batchAt(1n));
});

describe('a base offset that is too high in a compacted log', () => {
  const raiseBaseOffset = ({ disk }: World, index: number) =>
    disk.flipBit(segmentPath(0n), [...batchesIn(disk.readFile(segmentPath(0n)))][index]!.position + 6);

  test.each([
    { batch: 'the only batch of a read', index: 1, fetchOffset: 2n, batches: 1 },
    { batch: 'the last batch of a read', index: 1, fetchOffset: 0n, batches: 2 },
    { batch: 'the last batch of a segment', index: 2, fetchOffset: 0n, batches: 3 },
  ])('is detected in $batch', async ({ index, fetchOffset, batches }) => {
    const { world } = await createStoppedLog([[0n, 2n, 4n], [100_000n]], 'shutdown');
    const log = (await openDirectory(world)).partition('orders', 0)!;

    raiseBaseOffset(world, index);

    const read = readBatches(log, fetchOffset, batches * batchAt(0n).length, log.logEndOffset);
    if (batches === 1) await expect(read).rejects.toThrow('are damaged');
    else expect([...batchesIn(await read)]).toHaveLength(batches - 1);
    expect(log.segments.damagedRanges).toHaveLength(1);
  });

  test('does not make recovery truncate the valid batches after it', async () => {
    const { world } = await createStoppedLog([[0n, 2n, 4n, 5n]], 'kill');

    raiseBaseOffset(world, 1);

    expect((await openDirectory(world)).partition('orders', 0)!.segments.damagedRanges).toMatchObject([{ startOffset: 1n, endOffset: 4n }]);
    expect([...batchesIn(world.disk.readFile(segmentPath(0n)))]).toHaveLength(4);
  });
});

test('a guessed log start offset is still a guess after a clean restart (C3)', async () => {
  const { world } = await createStoppedLog([[0n], [1n]], 'kill');
  for (const { path } of world.disk.files()) if (/00\.log|-checkpoint$/.test(path)) world.disk.remove(path);
  await (await openDirectory(world)).close();

  expect((await openDirectory(world)).partition('orders', 0)!.isStartGuessed).toBe(true);
});

test('a new log remembers the guessed log start offset of its leader, until it starts later (C3)', async () => {
  const { world } = await createStoppedLog([[0n]], 'kill');
  const first = await openDirectory(world);
  const created = await first.createPartition('orders', 1, first.partition('orders', 0)!.topicId!);
  await created.markGuessedStart(10n);
  expect(created.isStartGuessed).toBe(false);
  await created.truncateFullyAndStartAt(10n);
  await first.close();

  const log = (await openDirectory(world)).partition('orders', 1)!;

  expect(log.isStartGuessed).toBe(true);
  await log.truncateFullyAndStartAt(20n);
  expect(log.isStartGuessed).toBe(false);
});
