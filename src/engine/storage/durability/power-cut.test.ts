/** Regression tests for failures that `npm run campaign crash-points` has found, in their shortest form. */

import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { buildEndTransactionMarker, buildRecordBatch } from '#protocol';
import { SimulatedDisk } from '#simulated';
import type { LogConfig, PartitionLog } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, segmentOffsetsOf, startWorld, sweepDiskSteps, type World } from '../testing.ts';

const producerAppend = { leaderEpoch: 0, origin: 'client' } as const;
const directoryPath = '/data/orders-0';

function appendRecords(log: PartitionLog, count: number): void {
  for (let i = 0; i < count; i++)
    log.append(batchOf([`record ${log.logEndOffset}`], { timestamp: 1000 + Number(log.logEndOffset) }), producerAppend);
}

/** A simulated disk whose fsyncs take several turns of the event loop. */
function worldWithSlowFsyncs(seed: number): World {
  const schedule = (_: number, callback: () => void) => {
    let turns = 8;
    const pass = (): void => void (turns-- > 0 ? Promise.resolve().then(pass) : callback());
    pass();
  };
  return { ...startWorld(seed), disk: new SimulatedDisk({ random: new SeededRandom(seed), schedule }) };
}

async function reopenLog(world: World, config: Partial<LogConfig> = {}): Promise<PartitionLog> {
  const directory = await openDirectory(world, { config });
  expect(directory.failedPartitions()).toEqual([]);
  return directory.partition('orders', 0)!;
}

test('recovery detects an incomplete time index even if the recovery point is exactly at the end of the segment (S8)', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  appendRecords(log, 5);
  await log.syncFiles();
  await directory.checkpoint();
  log.roll();
  await log.syncFiles();
  world.disk = world.disk.crash('strict');
  const path = `${directoryPath}/00000000000000000000.timeindex`;
  world.disk.open(path, 'write').write([Buffer.alloc(world.disk.stat(path)!.size)], 0);

  const restarted = await reopenLog(world);

  expect(await restarted.reader.offsetOfMaxTimestamp()).toMatchObject({ offset: 4n, timestamp: 1004n });
});

test('recovery restores aborted transactions even if it rebuilds the leader epochs and there is a newer producer snapshot (S8)', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  log.append(batchOf(['a'], { producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true }), producerAppend);
  const marker = { type: 'ABORT', coordinatorEpoch: 0, producerId: 7n, producerEpoch: 0, timestamp: 0 } as const;
  log.append(buildEndTransactionMarker(marker), { leaderEpoch: 0, origin: 'coordinator' });
  log.roll();
  appendRecords(log, 3);
  await directory.close();
  world.disk.remove(`${directoryPath}/leader-epoch-checkpoint`);

  const restarted = await reopenLog(world);

  expect(restarted.segments.abortedTransactions(0n, 10n)).toMatchObject([{ firstOffset: 0n, lastOffset: 1n }]);
  expect(restarted.producers.all).toHaveLength(1);
});

test('after a crash during two concurrent DeleteRecords calls, the log starts at its old offset or a requested offset (S9)', async () => {
  await sweepDiskSteps(10, async (runPartly, seed) => {
    const world = startWorld(seed);
    const { log } = await createLog(world, { segmentBytes: 200 });
    appendRecords(log, 20);
    await log.syncFiles();
    log.highWatermark = 20n;

    await runPartly(world.disk, Promise.allSettled([log.incrementLogStartOffset(4n), log.incrementLogStartOffset(16n)]));
    world.disk = world.disk.crash('hostile');

    const restarted = await reopenLog(world, { segmentBytes: 200 });
    expect(restarted.logEndOffset).toBe(20n);
    expect([0n, 4n, 16n]).toContain(restarted.logStartOffset);
  });
});

test('after a full truncation, a log ignores old producer snapshots that still exist on disk (S11)', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes: 200, retentionBytes: 200 });
  for (let i = 0; i < 8; i++) log.append(batchOf([`record ${i}`], { producerId: 7n, producerEpoch: 0, baseSequence: i }), producerAppend);
  await log.syncFiles();
  log.highWatermark = 8n;
  await directory.applyRetention();
  await log.truncateFullyAndStartAt(50n);
  world.disk = world.disk.crash('strict');

  const restarted = await reopenLog(world);

  expect(restarted.logStartOffset).toBe(50n);
  expect(restarted.producers.all).toEqual([]);
});

test('the delayed removal of an old producer snapshot does not delete a new snapshot with the same name', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes: 200, retentionBytes: 200, fileDeleteDelayMs: 1000 });
  appendRecords(log, 8);
  await log.syncFiles();
  log.highWatermark = 8n;
  const second = segmentOffsetsOf(log)[1]!;
  await directory.applyRetention();
  expect(log.logStartOffset).toBeGreaterThan(second);
  await log.truncateFullyAndStartAt(0n);
  appendRecords(log, Number(second));
  log.roll();
  await log.flush();

  await world.clock.advance(1000);

  expect(world.disk.stat(`${directoryPath}/${String(second).padStart(20, '0')}.snapshot`)).toBeDefined();
  await log.truncateTo(second);
  expect(directory.state).toBe('online');
});

test('if a power failure removes all records of a log, new records start at the log start offset, not below it (P15)', async () => {
  const world = startWorld();
  const { log } = await createLog(world, { flush: 'os' });
  appendRecords(log, 10);
  log.highWatermark = 10n;
  await log.incrementLogStartOffset(7n);
  world.disk = world.disk.crash('strict');

  const restarted = await reopenLog(world, { flush: 'os' });

  expect(restarted).toMatchObject({ logStartOffset: 7n, logEndOffset: 7n, highWatermark: 7n });
});

/** Leaves a log that ends at its recovery point 3, below its log start offset 7. */
async function crashBelowLogStart(world: World): Promise<void> {
  const { directory, log } = await createLog(world, { flush: 'os' });
  appendRecords(log, 3);
  await log.syncFiles();
  await directory.checkpoint();
  appendRecords(log, 7);
  log.highWatermark = 10n;
  await log.incrementLogStartOffset(7n);
  world.disk = world.disk.crash('strict');
}

test('recovery clears the leader epochs of a log that ends below its log start offset (L3)', async () => {
  const world = startWorld();
  await crashBelowLogStart(world);

  const restarted = await reopenLog(world, { flush: 'os' });

  expect([restarted.logStartOffset, restarted.logEndOffset, restarted.lastEpoch]).toEqual([7n, 7n, undefined]);
});

test('a log that ends below its log start offset survives a power failure during recovery (L5)', async () => {
  await sweepDiskSteps(3, async (runPartly, seed) => {
    const world = worldWithSlowFsyncs(seed);
    await crashBelowLogStart(world);
    const opening = openDirectory({ ...world }, { config: { flush: 'os' } }).catch(() => {});
    await runPartly(world.disk, opening);
    world.disk = world.disk.crash('strict');
    await opening;

    expect(await reopenLog(world, { flush: 'os' })).toMatchObject({ logStartOffset: 7n, logEndOffset: 7n });
  });
});

test('after a crash during a truncation, truncated records do not reappear before newly appended records (S9)', async () => {
  for (let seed = 0; seed < 200; seed++) {
    const world = startWorld(seed);
    const { log } = await createLog(world, { segmentBytes: 200 });
    appendRecords(log, 12);
    await log.syncFiles();
    log.truncateTo(3n).catch(() => {});
    for (let offset = 3n; offset < 12n; offset++) log.appendAsFollower(batchOf([`new ${offset}`], { baseOffset: offset, leaderEpoch: 1 }));
    log.flush().catch(() => {});
    for (let turn = 0; turn < seed % 60; turn++) await null;
    world.disk = world.disk.crash('hostile');

    const restarted = await reopenLog(world, { segmentBytes: 200 });

    expect(restarted.logEndOffset).toBeGreaterThanOrEqual(3n);
    const epochs = restarted.epochs.entries.map(({ epoch, startOffset }) => `${epoch} from ${startOffset}`);
    expect([['0 from 0'], ['0 from 0', '1 from 3']]).toContainEqual(epochs);
  }
});

test('recovery detects a wrong leader epoch checkpoint even if it must also rebuild the producer states (S8)', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes: 200 });
  for (let i = 0; i < 12; i++) log.append(batchOf([`record ${i}`]), { leaderEpoch: i >> 2, origin: 'client' });
  const epochEntries = log.epochs.entries;
  await directory.close();
  for (const name of world.disk.list(directoryPath)) if (name.endsWith('.snapshot')) world.disk.remove(`${directoryPath}/${name}`);
  await world.disk.replace(`${directoryPath}/leader-epoch-checkpoint`, Buffer.from('0\n2\n0 0\n9 3\n'));

  const restarted = await reopenLog(world);

  expect(restarted.epochs.entries).toEqual(epochEntries);
});

test('recovery deletes no segment while the checkpoint with the log start offset is only in the page cache (S9)', async () => {
  await sweepDiskSteps(5, async (runPartly, seed) => {
    const world = startWorld(seed);
    const { log } = await createLog(world, { segmentBytes: 200 });
    appendRecords(log, 20);
    await log.syncFiles();
    log.highWatermark = 20n;
    const readCheckpoint = () => world.disk.readFile('/data/log-start-offset-checkpoint').toString();
    // Kill the broker during the directory fsync, before the new checkpoint is durable.
    world.disk.loseSyncs({ path: /^\/data$/ });
    const syncDirectory = world.disk.syncDirectory.bind(world.disk);
    await new Promise<void>((endProcess) => {
      world.disk.syncDirectory = async (path) => {
        // Another checkpoint file may be replaced first.
        const isRenamed = path === '/data' && readCheckpoint().includes('orders 0 15');
        await syncDirectory(path);
        if (isRenamed) await new Promise(() => endProcess());
      };
      log.incrementLogStartOffset(15n).catch(() => {});
    });
    world.disk = world.disk.restart();
    expect(readCheckpoint()).toContain('orders 0 15');
    const opening = openDirectory({ ...world }).catch(() => {});
    await runPartly(world.disk, opening);
    world.disk = world.disk.crash('hostile');
    await opening;

    const restarted = await reopenLog(world);
    expect(restarted.logEndOffset).toBe(20n);
    expect([0n, 15n]).toContain(restarted.logStartOffset);
  });
});

test('if a partition is deleted twice at the same time, both calls resolve only when the deletion is durable (S9)', async () => {
  const world = worldWithSlowFsyncs(1);
  const { directory } = await createLog(world);

  directory.deletePartition('orders', 0).catch(() => {});
  await directory.deletePartition('orders', 0);
  world.disk = world.disk.crash('strict');

  expect((await openDirectory(world)).partition('orders', 0)).toBeUndefined();
});

test('a log that was truncated to offset 0 starts at offset 0 after a power failure at any time (S4)', async () => {
  await sweepDiskSteps(45, async (runPartly, seed) => {
    const world = worldWithSlowFsyncs(seed);
    const { log } = await createLog(world, { segmentBytes: 200 });
    appendRecords(log, 5);
    await log.syncFiles();
    await runPartly(world.disk, log.truncateTo(0n));
    world.disk = world.disk.crash('hostile');

    expect((await reopenLog(world)).logStartOffset).toBe(0n);
  });
});

test('after a crash during a truncation, the producer states match the recovered records (S8)', async () => {
  for (let seed = 0; seed < 300; seed++) {
    const world = worldWithSlowFsyncs(seed);
    const { directory, log } = await createLog(world);
    for (let i = 0; i < 2; i++) {
      appendRecords(log, 2);
      log.roll();
    }
    appendRecords(log, 1);
    await log.syncFiles();
    await directory.checkpoint();

    appendRecords(log, 1);
    // The truncation must wait until this flush has finished. The next flush then includes the new segments.
    void log.flush().catch(() => {});
    void log.truncateTo(1n).catch(() => {});
    for (let baseSequence = 0; baseSequence < 3; baseSequence++)
      log.append(batchOf(['new'], { producerId: 60n, producerEpoch: 0, baseSequence }), { ...producerAppend, leaderEpoch: 1 });
    log.roll();
    for (let turn = 0; turn < seed % 50; turn++) await null;
    world.disk = world.disk.crash('hostile');

    const restarted = await reopenLog(world);
    const isNewHistory = restarted.lastEpoch === 1;
    expect(restarted.producers.get(60n) !== undefined, `seed ${seed}, which has the ${isNewHistory ? 'new' : 'old'} records`).toBe(
      isNewHistory,
    );
  }
});

test('after a truncation, the new segments get their final names one at a time, with an fsync after each (S4)', async () => {
  const world = worldWithSlowFsyncs(1);
  const { log } = await createLog(world, { segmentBytes: 1000 });
  appendRecords(log, 1);
  log.append(batchOf(['b', 'c', 'd']), producerAppend);
  const { disk } = world;
  const [rename, syncDirectory] = [disk.rename.bind(disk), disk.syncDirectory.bind(disk)];
  const operations: string[] = [];
  disk.rename = (from, to) => {
    rename(from, to);
    if (from.endsWith('.log.fresh')) operations.push(to.slice(to.lastIndexOf('/') + 1));
  };
  disk.syncDirectory = async (path) => {
    await syncDirectory(path);
    if (path === directoryPath) operations.push('sync');
  };

  // The truncation must wait until this sync has finished. In the meantime, the test creates more segments.
  void log.syncFiles();
  const truncated = log.truncateTo(1n);
  appendRecords(log, 1);
  log.roll();
  appendRecords(log, 1);
  await truncated;
  await log.flush();

  const first = operations.indexOf('00000000000000000001.log');
  expect(operations.slice(first, first + 4)).toEqual(['00000000000000000001.log', 'sync', '00000000000000000002.log', 'sync']);
});

test('in a compacted log, recovery truncates an incomplete last batch even if its base offset is invalid (S1)', async () => {
  const world = startWorld();
  const { log } = await createLog(world, { cleanupPolicy: ['compact'], segmentBytes: 1000 });
  const put = (key: string) => log.append(buildRecordBatch({ records: [{ key, value: key }], timestamp: 1000 }), producerAppend);
  put('a');
  put('b');
  await log.syncFiles();
  const [path, size] = [`${directoryPath}/00000000000000000000.log`, log.segments.size];
  put('c');
  world.disk = world.disk.restart();
  world.disk.open(path, 'write').write([Buffer.from([0x33, 0xd0])], size);

  const restarted = await reopenLog(world, { cleanupPolicy: ['compact'], segmentBytes: 1000 });

  expect(restarted.logEndOffset).toBe(2n);
});

test('records that were truncated just before the broker was killed do not reappear after a restart and a power failure', async () => {
  await sweepDiskSteps(1, async (runPartly, step) => {
    const world = startWorld();
    const options = { isStrict: () => true };
    const { log } = await createLog(world, {}, options);
    for (const text of ['a', 'b', 'c']) log.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
    await log.flush();
    await runPartly(world.disk, log.truncateTo(1n));
    world.disk = world.disk.restart();
    const expected = await contentOf((await openDirectory(world, options)).partition('orders', 0)!);

    world.disk = world.disk.crash('strict');

    expect(await contentOf((await openDirectory(world, options)).partition('orders', 0)!), `after ${step} steps`).toEqual(expected);
  });
});
