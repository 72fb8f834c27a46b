import { describe, expect, test } from 'vitest';
import { silentLogger, sleep } from '#platform';
import { SimulatedDisk } from '#simulated';
import { defaultLogConfig } from '../format/log-config.ts';
import { NoSpaceError } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, startWorld, topicId, type World, waitForDisk } from '../testing.ts';
import { DiskMonitor } from './disk-monitor.ts';

const kib = 1024;

/** Collects the texts of all log messages with the level warn or info. */
function collectLogMessages(world: World): string[] {
  const lines: string[] = [];
  const note = (_: object, message: string) => void lines.push(message);
  world.log = { ...silentLogger, child: () => world.log, info: note, warn: note };
  return lines;
}

describe('disk monitor: fsyncs that do not complete', () => {
  function monitored(world = startWorld()) {
    const lines = collectLogMessages(world);
    const monitor = new DiskMonitor({ ...world, path: '/data', unwrittenBytes: () => 0, logger: world.log });
    const changes: string[] = [];
    monitor.onChange(() => changes.push(monitor.state));
    const pass = async (ms: number) => {
      for (let passed = 0; passed < ms; passed += 250) {
        await world.clock.advance(250);
        monitor.check();
      }
    };
    return { world, lines, monitor, changes, pass };
  }

  test('if a sync waits for a file that another program keeps open, the reported disk problem names that file', async () => {
    // This disk never ends the wait between two attempts.
    const { world, monitor, pass } = monitored({ ...startWorld(), disk: new SimulatedDisk({ schedule: () => {} }) });
    world.disk.makeDirectory('/data/orders-0');
    world.disk.failNext('rename', 'EBUSY', { times: 10 });
    world.disk.rename('/data/orders-0', '/data/deleted');
    void monitor.trackSync(() => new Promise(() => {}));

    await pass(3000);

    expect(monitor.problem).toBe('the disk of /data hangs: another program has kept /data/orders-0 open for 3 s. Close it there');
  });

  test('a disk is reported as slow when an fsync takes 1 s, and as hung after 2.5 s, until the fsync completes', async () => {
    const { lines, monitor, changes, pass } = monitored();
    const sync = Promise.withResolvers<void>();
    const tracked = monitor.trackSync(() => sync.promise);

    await pass(750);
    expect(monitor.state).toBe('ok');
    await pass(500);
    expect(monitor.state).toBe('slow');
    await pass(1500);
    expect(monitor.state).toBe('hung');
    expect(monitor.rejectsAllWrites).toBe(true);
    sync.resolve();
    await tracked;
    await pass(250);

    expect(monitor.state).toBe('ok');
    expect(changes).toEqual(['hung', 'ok']);
    expect(lines).toEqual([
      'the disk of /data is slow: an fsync has been pending for 1 s',
      'the disk of /data hangs: an fsync has been pending for 3 s',
      'the disk has recovered: new records are accepted again',
    ]);
  });

  test('a disk with fsyncs of 2 s does not count as hung, although checkpoints and queued fsyncs take twice as long', async () => {
    const { world, monitor, changes, pass } = monitored();

    for (const ms of [2000, 4000]) void monitor.trackSync(() => sleep(world.clock, ms));
    await pass(4000);
    void monitor.trackSync(() => sleep(world.clock, 4000), 'checkpoint');
    await pass(4000);

    expect(changes).toEqual([]);
  });

  test('one long fsync counts as a hung disk only after 30 s, if other fsyncs succeed meanwhile', async () => {
    const { world, monitor, changes, pass } = monitored();
    void monitor.trackSync(() => sleep(world.clock, 60_000));
    const passWithShortSyncs = async (seconds: number) => {
      for (let second = 0; second < seconds; second++) {
        void monitor.trackSync(() => sleep(world.clock, 40));
        await pass(1000);
      }
    };

    await passWithShortSyncs(29);
    expect(changes).toEqual([]);
    await passWithShortSyncs(2);

    expect(changes).toEqual(['hung']);
  });

  test('saving unchanged checkpoints, which needs no fsync, does not make an idle disk look fast', async () => {
    const world = startWorld();
    const { directory } = await createLog(world);
    await world.clock.advance(60_000);

    await directory.checkpoint();

    expect(directory.monitor.typicalSyncMs).toBeUndefined();
  });

  test('a disk is not reported as slow after the operating system has suspended the broker during an fsync', async () => {
    const { world, monitor, pass } = monitored();
    void monitor.trackSync(() => new Promise(() => {}));

    await world.clock.advance(60_000);
    monitor.check();
    expect(monitor.state).not.toBe('hung');

    await pass(2500);
    expect(monitor.state).toBe('hung');
  });
});

describe('disk monitor: free space', () => {
  /** A partition with 20 records of 5 KiB, on a disk with `free` bytes left. */
  async function almostFull(free: number) {
    const world = startWorld();
    const lines = collectLogMessages(world);
    const config = { ...defaultLogConfig, segmentBytes: 20 * kib };
    const { directory, log } = await createLog(world, config, { usesReserve: (topic) => topic === 'state', journalFileBytes: 0 });
    const state = await directory.createPartition('state', 0, 'c3RhdGUtc3RhdGUtc3RhdA', config);
    const append = (to = log, size = 5 * kib) => to.append(batchOf(['x'.repeat(size)]), { leaderEpoch: 0, origin: 'client' });
    for (let i = 0; i < 20; i++) append();
    await log.flush();
    log.highWatermark = log.logEndOffset;
    await directory.checkpoint();
    world.disk.setFreeBytes(free);
    directory.monitor.check();
    return { world, lines, directory, log, state, append };
  }

  test('as a disk fills up, the broker first warns, then rejects records to keep space for metadata and committed offsets', async () => {
    const { world, lines, directory, log, state, append } = await almostFull(15 * kib);
    expect(directory.monitor.state).toBe('low');

    expect(() => {
      for (;;) append();
    }).toThrow(NoSpaceError);

    expect(directory.monitor.state).toBe('full');
    expect(directory.monitor.rejectsAllWrites).toBe(false);
    expect(world.disk.freeBytes('/data')).toBeGreaterThan(5 * kib);
    expect(() => log.appendAsFollower(batchOf(['x'.repeat(5 * kib)]))).toThrow(NoSpaceError);
    expect(append(state, 100).firstOffset).toBe(0n);
    expect(lines.filter((line) => line.startsWith('the disk'))).toEqual([
      expect.stringContaining('is almost full'),
      expect.stringContaining('is full'),
    ]);
  });

  test('appends succeed again as soon as deleted segments have freed disk space', async () => {
    const { world, log, directory, append } = await almostFull(2 * kib);
    expect(() => append()).toThrow(NoSpaceError);

    await log.incrementLogStartOffset(19n);

    // On a full disk, deleted segments free their space without waiting for file.delete.delay.ms.
    expect(world.disk.freeBytes('/data')).toBeGreaterThan(60 * kib);
    expect(append().firstOffset).toBe(20n);
    directory.monitor.check();
    expect(directory.monitor.isFull).toBe(false);
  });

  test('DeleteRecords succeeds although the disk has no free space at all', async () => {
    const { world, log, append } = await almostFull(0);
    expect(() => append()).toThrow(NoSpaceError);

    await log.incrementLogStartOffset(19n);

    expect(world.disk.freeBytes('/data')).toBeGreaterThan(60 * kib);
    expect(log.logStartOffset).toBe(19n);
  });

  test('if retention runs on a new log while the disk is full, the records that it keeps survive the next start', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { segmentBytes: 200, retentionBytes: 400 });
    world.disk.failNext('write', 'ENOSPC', { path: 'checkpoint', times: 1000 });
    for (let offset = 0; offset < 20; offset++) log.append(batchOf([`${offset}`]), { leaderEpoch: 0, origin: 'client' });
    await log.flush();
    log.highWatermark = 20n;
    await log.applyRetention(world.clock.now());
    const content = await contentOf(log);
    world.disk.clearFailures();
    world.disk = world.disk.restart();

    const restarted = await openDirectory(world);

    expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(expect.arrayContaining(content));
  });

  test('on a full disk, deleting a partition frees its space immediately, without waiting for file.delete.delay.ms', async () => {
    const { world, directory } = await almostFull(0);

    await directory.deletePartition('orders', 0);
    await world.clock.advance(1);

    expect(world.disk.freeBytes('/data')).toBeGreaterThan(90 * kib);
  });

  test('when a disk becomes full, files that were deleted earlier are removed without waiting for file.delete.delay.ms', async () => {
    const { world, directory } = await almostFull(15 * kib);
    await directory.deletePartition('orders', 0);

    world.disk.setFreeBytes(0);
    directory.monitor.check();
    await world.clock.advance(1);

    expect(world.disk.list('/data').filter((name) => name.startsWith('orders'))).toEqual([]);
  });

  test('closing a data directory on a full disk logs a warning and loses no record', async () => {
    const { world, lines, directory, log, append } = await almostFull(100 * kib);
    append();
    await log.flush();
    world.disk.setCapacity(1);

    await directory.close();

    expect(lines.at(-1)).toContain('could not save checkpoints and the clean shutdown marker');
    world.disk = world.disk.crash('strict');
    world.disk.setFreeBytes(undefined);
    const restarted = await openDirectory(world);
    expect(restarted.lastCleanShutdown).toBeUndefined();
    expect(await contentOf(restarted.partition('orders', 0)!)).toHaveLength(21);
  });

  test('the ballast file is deleted when another program has used all disk space', async () => {
    const world = startWorld();
    world.disk.setCapacity(1000 * kib);
    const { directory, log } = await createLog(world);
    directory.startHousekeeping();
    expect(world.disk.stat('/data/ballast')?.size).toBeGreaterThan(15 * kib);
    world.disk.setFreeBytes(0);

    expect(() => log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'coordinator' })).toThrow(NoSpaceError);

    expect(world.disk.freeBytes('/data')).toBeGreaterThan(15 * kib);
    await directory.createPartition('another', 0, topicId);
  });
});

test('retention logs the number and offsets of the deleted segments, and the retention setting that they exceed', async () => {
  const world = startWorld();
  const lines: object[] = [];
  world.log = { ...silentLogger, child: () => world.log, info: (fields, message) => lines.push({ ...fields, message }) };
  const { directory, log } = await createLog(world, { segmentBytes: 200, retentionMs: 60_000 });
  for (const text of ['a', 'b', 'c']) log.append(batchOf([text.repeat(100)]), { leaderEpoch: 0, origin: 'client' });
  log.highWatermark = log.logEndOffset;

  await world.clock.advance(61_000);
  await directory.applyRetention();
  await waitForDisk();

  expect(lines).toContainEqual({
    partition: 'orders-0',
    'retention.ms': 60_000,
    segments: 3,
    from: '0',
    to: '3',
    newestRecord: '2023-11-14T22:13:20.000Z',
    message: 'deleting segments that exceed retention.ms',
  });
});
