/** Regression tests for known bugs of Kafka that lost or duplicated records. Each test name contains the name or number of the issue. */

import { describe, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { buildEndTransactionMarker } from '#protocol';
import type { CrashMode } from '#simulated';
import { maxWriteDelayMs } from '../disk/background-writes.ts';
import { decodeProducerSnapshot } from '../format/producer-snapshot.ts';
import type { LogDirectory, PartitionLog } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, startWorld, type World } from '../testing.ts';

const marker = '/data/.kafka_cleanshutdown';

function appendRecord(log: PartitionLog, text: string, leaderEpoch = 0): void {
  log.append(batchOf([text]), { leaderEpoch, origin: 'client' });
}

function send(log: PartitionLog, sequence: number, { isTransactional = false, leaderEpoch = 0 } = {}) {
  const batch = batchOf([`${sequence}`], { producerId: 7n, producerEpoch: 0, baseSequence: sequence, isTransactional });
  return log.append(batch, { leaderEpoch, origin: 'client' });
}

function abortTransaction(log: PartitionLog) {
  const bytes = buildEndTransactionMarker({ type: 'ABORT', coordinatorEpoch: 0, producerId: 7n, producerEpoch: 0, timestamp: 0 });
  return log.append(bytes, { leaderEpoch: 0, origin: 'coordinator' });
}

async function reopenLog(world: World): Promise<{ directory: LogDirectory; log: PartitionLog }> {
  const directory = await openDirectory(world, { config: { segmentBytes: 300 } });
  expect(directory.failedPartitions()).toEqual([]);
  return { directory, log: directory.partition('orders', 0)! };
}

describe('all three replicas lose power at the same time (all-power-cut-lazy-fsync)', () => {
  /** Creates a leader and two followers with the same records. All three have flushed the first `acknowledged` records. */
  async function replicas(flush: 'fsync' | 'os', seed: number, acknowledged: number) {
    return Promise.all(
      [0, 1, 2].map(async (replica) => {
        const world = startWorld(`${seed} ${replica}`);
        const warnings: string[] = [];
        world.log = { ...silentLogger, child: () => world.log, warn: (_, message) => warnings.push(message) };
        const { directory, log } = await createLog(world, { flush });
        for (let i = 0; i < 20; i++) {
          appendRecord(log, `record ${i}`);
          if (i + 1 !== acknowledged) continue;
          await log.flush();
          log.highWatermark = log.logEndOffset;
          await directory.checkpoint();
        }
        return { world, warnings };
      }),
    );
  }

  test.each<CrashMode>(['strict', 'hostile'])(
    'with flush=fsync no acknowledged record is lost if all replicas lose power (crash mode %s of the simulated disk)',
    async (mode) => {
      for (let seed = 0; seed < 20; seed++) {
        for (const { world, warnings } of await replicas('fsync', seed, 12)) {
          world.disk = world.disk.crash(mode);
          const { log } = await reopenLog(world);

          expect(log.logEndOffset).toBeGreaterThanOrEqual(12n);
          expect(log.highWatermark).toBe(12n);
          expect(warnings.filter((line) => line.includes('lost'))).toEqual([]);
        }
      }
    },
  );

  test.each<CrashMode>(['strict', 'hostile'])(
    'with flush=os only the latest records are lost if all replicas lose power (crash mode %s), and the broker logs a warning',
    async (mode) => {
      let losses = 0;
      for (let seed = 0; seed < 20; seed++) {
        for (const { world, warnings } of await replicas('os', seed, 12)) {
          world.disk = world.disk.crash(mode);
          const { directory, log } = await reopenLog(world);

          const content = await contentOf(log);
          expect(content).toEqual(Array.from({ length: content.length }, (_, i) => `${i}:record ${i}`));
          expect(directory.lastCleanShutdown).toBeUndefined();
          expect(log.highWatermark <= log.logEndOffset).toBe(true);
          const hasLoss = content.length < 12;
          if (hasLoss) losses++;
          expect(warnings.some((line) => line.includes('committed records were lost'))).toBe(hasLoss);
        }
      }
      expect(losses).toBeGreaterThan(5);
    },
  );
});

test('after a failed fsync, no fsync is retried and no record is acknowledged (fsync-eio-then-ok, KAFKA-10778)', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  appendRecord(log, 'a');
  await log.flush();
  appendRecord(log, 'b');
  world.disk.failNext('sync', 'EIO');
  await expect(log.flush()).rejects.toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });

  // A second fsync would succeed, although the data is lost.
  await expect(log.flush()).rejects.toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });
  expect(() => appendRecord(log, 'c')).toThrow('offline');
  expect(log.flushedOffset).toBe(1n);
  await directory.close();

  expect(world.disk.stat(marker)).toBeUndefined();
  world.disk = world.disk.crash('strict');
  expect(await contentOf((await reopenLog(world)).log)).toEqual(['0:a']);
});

test('a crash during recovery counts as an unclean shutdown (crash-while-recovering-is-unclean, KAFKA-10471)', async () => {
  let [clean, unclean] = [0, 0];
  for (let turns = 0; turns < 60; turns++) {
    const world = startWorld(turns);
    const { directory, log } = await createLog(world, { segmentBytes: 300 });
    for (let i = 0; i < 10; i++) appendRecord(log, `record ${i}`);
    await directory.close();
    let isOpen = false;
    const opening = openDirectory({ ...world }).then((opened) => {
      isOpen = true;
      appendRecord(opened.partition('orders', 0)!, 'not flushed');
    });
    for (let turn = 0; turn < turns; turn++) await null;
    const wasOpen = isOpen;
    world.disk = world.disk.crash('hostile');
    await opening.catch(() => {});

    const next = await reopenLog(world);

    // If the clean shutdown marker still exists, recovery had not changed any file before the crash.
    if (next.directory.lastCleanShutdown) clean++;
    else unclean++;
    if (wasOpen) expect(next.directory.lastCleanShutdown).toBeUndefined();
    expect((await contentOf(next.log)).slice(0, 10)).toEqual(Array.from({ length: 10 }, (_, i) => `${i}:record ${i}`));
  }
  expect(clean).toBeGreaterThan(0);
  expect(unclean).toBeGreaterThan(0);
});

describe('clean shutdown marker after an error (clean-marker-by-mistake, KAFKA-15375)', () => {
  test('no clean shutdown marker is written if the last fsync fails', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    appendRecord(log, 'a');
    world.disk.failNext('sync', 'EIO', { path: '.log' });

    await expect(directory.close()).rejects.toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });

    expect(world.disk.stat(marker)).toBeUndefined();
  });

  test('no clean shutdown marker is written if a log is corrupt', async () => {
    const world = startWorld();
    const { directory } = await createLog(world);
    appendRecord(directory.partition('orders', 0)!, 'a');
    await directory.close();
    const restarted = await openDirectory(world);
    expect(() => restarted.partition('orders', 0)!.assertLastEpochAtMost(-1)).toThrow('corrupt');

    await restarted.close();

    expect(world.disk.stat(marker)).toBeUndefined();
  });

  test('no clean shutdown marker is written if the directory is offline', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    appendRecord(log, 'a');
    world.disk.failNext('write', 'EIO');
    await expect(log.syncFiles()).rejects.toThrow('offline');
    await directory.close();
    expect(world.disk.stat(marker)).toBeUndefined();
  });
});

test.each([
  { what: 'truncated', tear: (bytes: Buffer) => bytes.subarray(0, bytes.length >> 1) },
  { what: 'zeroed', tear: (bytes: Buffer) => Buffer.alloc(bytes.length) },
  { what: 'missing its last line', tear: (bytes: Buffer) => bytes.subarray(0, bytes.lastIndexOf(10, bytes.length - 2) + 1) },
  { what: 'inconsistent with the log', tear: () => Buffer.from('0\n2\n0 0\n9 3\n') },
])('torn-epoch-checkpoint (KAFKA-16541): a leader epoch checkpoint that is $what is rebuilt from the log', async ({ tear }) => {
  for (const how of ['clean', 'crash'] as const) {
    const world = startWorld();
    const { directory, log } = await createLog(world, { segmentBytes: 300 });
    for (let i = 0; i < 12; i++) appendRecord(log, `record ${i}`, i >> 2);
    await log.syncFiles();
    const epochEntries = log.epochs.entries;
    await directory.checkpoint();
    if (how === 'clean') await directory.close();
    else world.disk = world.disk.crash('strict');
    const path = '/data/orders-0/leader-epoch-checkpoint';
    await world.disk.replace(path, tear(world.disk.readFile(path)));

    const restarted = await reopenLog(world);

    expect(restarted.log.epochs.entries).toEqual(epochEntries);
    expect(restarted.log.endOffsetForEpoch(1)).toEqual({ leaderEpoch: 1, endOffset: 8n });
  }
});

test('recovery fsyncs a producer snapshot that is only in the page cache (producer-snapshot-unsynced, KAFKA-9892)', async () => {
  const world = startWorld();
  const { log } = await createLog(world);
  for (let sequence = 0; sequence < 3; sequence++) send(log, sequence);
  world.disk.loseSyncs({ path: '.snapshot' });
  log.roll();
  await log.syncFiles();
  world.disk = world.disk.restart();

  await openDirectory(world);
  world.disk = world.disk.crash('strict');

  const snapshot = decodeProducerSnapshot(world.disk.readFile('/data/orders-0/00000000000000000003.snapshot'));
  expect(snapshot?.[0]?.lastSequence).toBe(2);
});

test('after a truncation, producer snapshots with higher offsets are never used (producer-state-after-truncation, KAFKA-12153)', async () => {
  for (const mode of ['strict', 'ordered', 'hostile'] as const) {
    const world = startWorld(mode);
    const { log } = await createLog(world, { segmentBytes: 300 });
    for (let sequence = 0; sequence < 12; sequence++) send(log, sequence);
    await log.syncFiles();
    await log.truncateTo(4n);
    // Append records of another leader, without batches of this producer.
    for (let i = 0; i < 8; i++) appendRecord(log, 'another record of some length', 1);
    await log.flush();
    expect(send(log, 4, { leaderEpoch: 1 })).toMatchObject({ duplicate: false });
    await log.flush();

    world.disk = world.disk.crash(mode);

    const restarted = (await reopenLog(world)).log;
    expect(restarted.producers.all[0]?.batches.map(({ lastSequence }) => lastSequence)).toEqual([0, 1, 2, 3, 4]);
    expect(send(restarted, 3, { leaderEpoch: 1 })).toMatchObject({ duplicate: true, firstOffset: 3n });
  }
});

describe('a write of the transaction index fails (dup-offsets-after-txnindex-failure, KAFKA-7866)', () => {
  async function abortedLog(): Promise<{ world: World; directory: LogDirectory; log: PartitionLog }> {
    const world = startWorld();
    const created = await createLog(world);
    send(created.log, 0, { isTransactional: true });
    abortTransaction(created.log);
    await world.clock.advance(maxWriteDelayMs);
    return { world, ...created };
  }

  async function expectDense(world: World): Promise<void> {
    world.disk = world.disk.crash('hostile');
    const { log } = await reopenLog(world);
    expect(log.segments.abortedTransactions(0n, 10n)).toMatchObject([{ firstOffset: 0n, lastOffset: 1n }]);
    appendRecord(log, 'next');
    const offsets = (await contentOf(log)).map((text) => Number(text.split(':')[0]));
    expect(offsets).toEqual(offsets.map((_, index) => index));
  }

  test('after an I/O error while writing the transaction index, appends fail, so no offset is assigned twice', async () => {
    const { world, directory, log } = await abortedLog();
    world.disk.failNext('write', 'EIO', { path: '.txnindex' });
    log.roll();

    await expect(log.syncFiles()).rejects.toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });

    expect(directory.state).toBe('offline');
    expect(log.logEndOffset).toBe(2n);
    expect(() => appendRecord(log, 'x')).toThrow('offline');
    world.disk = world.disk.restart();
    await openDirectory(world);
    await expectDense(world);
  });

  test('if the transaction index cannot be written because the disk is full, a later flush writes it', async () => {
    const { world, directory, log } = await abortedLog();
    world.disk.failNext('write', 'ENOSPC', { path: '.txnindex' });
    log.roll();
    await log.syncFiles();
    expect(world.disk.stat('/data/orders-0/00000000000000000000.txnindex')?.size ?? 0).toBeLessThan(34);
    appendRecord(log, 'behind');

    await log.syncFiles();

    expect(directory.state).toBe('online');
    expect(log.logEndOffset).toBe(3n);
    expect(world.disk.stat('/data/orders-0/00000000000000000000.txnindex')?.size).toBe(34);
    await expectDense(world);
  });
});
