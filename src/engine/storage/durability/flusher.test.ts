import { expect, test } from 'vitest';
import type { KafkaError } from '#protocol';
import type { LogDirectoryOptions } from '../index.ts';
import { contentAfterPowerFailure, delaySyncs, produce, produceAndSync, producer } from '../journal/testing.ts';
import { batchOf, createLog, openDirectory, startWorld, topicId, waitForDisk } from '../testing.ts';

const largeText = 'x'.repeat(2000);

async function startLog(options: Partial<LogDirectoryOptions> = {}) {
  const world = startWorld();
  const { directory, log } = await createLog(world, {}, { maxJournalAppendBytes: 1000, ...options });
  await produceAndSync(log, 'first');
  const reports: (bigint | KafkaError)[] = [];
  const listener = {
    handleFlush: () => void reports.push(log.flushedOffset),
    handleFlushFailure: (error: KafkaError) => void reports.push(error),
  };
  const append = (text: string) => {
    log.append(batchOf([text]), producer);
    log.flushInBackground(listener);
  };
  return { world, directory, log, reports, append };
}

test('large appends are durable without the journal, and appends in the same event loop turn share a sync', async () => {
  const { world, reports, append } = await startLog();

  append(largeText);
  append(largeText);
  expect(reports).toEqual([]);
  await waitForDisk();

  expect(reports).toEqual([3n]);
  expect(world.disk.stat('/data/journal.0')).toBeUndefined();
  expect(await contentAfterPowerFailure(world)).toHaveLength(3);
});

test('a background flush is retried while the disk is full, and reports no failure', async () => {
  const { world, log, reports, append } = await startLog();
  world.disk.failNext('write', 'ENOSPC', { path: '.log', times: 100 });
  append(largeText);
  await waitForDisk();
  await world.clock.advance(500);
  expect(log.flushedOffset).toBe(1n);

  world.disk.clearFailures();
  await world.clock.advance(500);

  expect(new Set(reports)).toEqual(new Set([1n, 2n]));
});

test.each([
  { file: 'journal', text: 'small' },
  { file: '.log', text: largeText },
])('a failed fsync of $file is reported once, and nothing counts as flushed', async ({ file, text }) => {
  const { world, log, reports, append } = await startLog();
  world.disk.failNext('sync', 'EIO', { path: file });

  append(text);
  await waitForDisk();

  expect(reports).toEqual([expect.objectContaining({ errorName: 'KAFKA_STORAGE_ERROR' })]);
  expect(log.flushedOffset).toBe(1n);
});

test('a pending flush fails when its log is closed', async () => {
  const { log } = await startLog();
  log.append(batchOf([largeText]), producer);
  const flushed = log.flush();

  log.halt();

  await expect(flushed).rejects.toThrow('is closed');
});

test('the metadata log does not wait behind the syncs of other logs', async () => {
  const directory = await openDirectory(startWorld(), { maxJournalAppendBytes: 0, parallelSyncs: 1 });
  const logs = [];
  for (let partition = 0; partition < 10; partition++) logs.push(await directory.createPartition('orders', partition, topicId));
  logs.push(await directory.createPartition('__cluster_metadata', 0, 'AAAAAAAAAAAAAAAAAAAAAQ'));
  const flushed: string[] = [];

  await Promise.all(logs.map((log) => produce(log, largeText).then(() => flushed.push(log.topic))));

  // Its sync runs at the same time as that of the first other log.
  expect(flushed.indexOf('__cluster_metadata')).toBeLessThanOrEqual(1);
});

test('a flush of the metadata log does not wait for the leader epoch checkpoints of other logs', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  const metadata = await directory.createPartition('__cluster_metadata', 0, 'AAAAAAAAAAAAAAAAAAAAAQ');
  let hangingSaves = 0;
  delaySyncs(world, 'orders-0/leader-epoch-checkpoint', () => new Promise(() => hangingSaves++));
  await produce(log, 'a');
  void log.syncFiles();
  await waitForDisk();

  void produce(metadata, 'a');
  await waitForDisk();

  expect([hangingSaves, metadata.flushedOffset]).toEqual([1, 1n]);
  expect([log.flushedOffset, log.recoveryPoint], 'the recovery point waits for the leader epochs').toEqual([1n, 0n]);
});

test('a short sync does not wait behind the first syncs of 100 new logs', async () => {
  const { directory, log } = await startLog({ parallelSyncs: 2 });
  const logs = await Promise.all(Array.from({ length: 100 }, (_, index) => directory.createPartition('new', index, topicId)));
  let longSyncs = 0;
  const synced = logs.map((each) => produceAndSync(each, 'first').then(() => longSyncs++));

  await produce(log, largeText);

  expect(longSyncs).toBeLessThanOrEqual(4);
  await Promise.all(synced);
});
