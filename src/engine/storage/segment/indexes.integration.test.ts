import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { isCollected } from '#platform/node/optimizations/testing.ts';
import { buildEndTransactionMarker } from '#protocol';
import type { LogDirectory, PartitionLog } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, readBatches, startWorld, type World } from '../testing.ts';
import { IndexCache, IndexFile } from './index-file.ts';
import { OffsetIndex, offsetIndexEntryBytes } from './offset-index.ts';
import { TimeIndex, timeIndexEntryBytes } from './time-index.ts';

const config = { indexIntervalBytes: 100, segmentBytes: 1500 };
const firstSegment = '/data/orders-0/00000000000000000000';
const records = 40;
const startMs = 1_700_000_000_000;

/** Creates a log with three segments and ascending timestamps, and closes it. An aborted transaction follows every tenth batch. */
async function createClosedLog(): Promise<{ world: World; warnings: string[] }> {
  const world = startWorld();
  const warnings: string[] = [];
  world.log = { ...silentLogger, child: () => world.log, warn: (_, message) => warnings.push(message) };
  const { directory, log } = await createLog(world, config);
  for (let i = 0; i < records; i++) {
    log.append(batchOf([`record ${i}`], { timestamp: startMs + i }), { leaderEpoch: 0, origin: 'client' });
    if (i % 10 === 9) abortTransaction(log, BigInt(i), startMs + i);
  }
  log.highWatermark = log.logEndOffset;
  await directory.close();
  return { world, warnings };
}

function abortTransaction(log: PartitionLog, producerId: bigint, timestamp: number): void {
  const producer = { producerId, producerEpoch: 0 };
  log.append(batchOf(['aborted'], { ...producer, baseSequence: 0, isTransactional: true, timestamp }), {
    leaderEpoch: 0,
    origin: 'client',
  });
  const marker = buildEndTransactionMarker({ type: 'ABORT', coordinatorEpoch: 0, ...producer, timestamp });
  log.append(marker, { leaderEpoch: 0, origin: 'coordinator' });
}

async function reopenLog(world: World): Promise<{ directory: LogDirectory; log: PartitionLog }> {
  const directory = await openDirectory(world, { config, tailCacheBytes: 64 * 1024 });
  expect(directory.failedPartitions()).toEqual([]);
  const log = directory.partition('orders', 0)!;
  log.highWatermark = log.logEndOffset;
  return { directory, log };
}

/** Runs every operation that uses an index, for each offset and timestamp of the log, and returns the results. */
async function runAllIndexLookups(log: PartitionLog) {
  const bySeek: string[] = [];
  for (let offset = 0n; offset < log.logEndOffset; offset++)
    bySeek.push((await readBatches(log, offset, 1, log.logEndOffset)).toString('hex'));
  const byTime = [];
  for (let i = 0; i < records; i++) byTime.push((await log.reader.offsetForTimestamp(BigInt(startMs + i)))?.offset);
  return { content: await contentOf(log), bySeek, byTime, aborted: log.segments.abortedTransactions(0n, log.logEndOffset) };
}

async function expectedLookupResults(): Promise<Awaited<ReturnType<typeof runAllIndexLookups>>> {
  const { log } = await reopenLog((await createClosedLog()).world);
  return runAllIndexLookups(log);
}

describe.each(['.index', '.timeindex', '.txnindex'] as const)('recovery of a log with a corrupt %s file', (suffix) => {
  test('an index file with a flipped bit at any position is rebuilt from the log', async () => {
    const expected = await expectedLookupResults();
    const { size } = (await createClosedLog()).world.disk.stat(firstSegment + suffix)!;
    expect(size).toBeGreaterThan(0);
    for (let byte = 0; byte < size; byte += 3) {
      const { world, warnings } = await createClosedLog();
      world.disk.flipBit(firstSegment + suffix, byte, byte % 8);

      const { log } = await reopenLog(world);

      expect(await runAllIndexLookups(log)).toEqual(expected);
      expect(warnings).toEqual([expect.stringContaining('the indexes are missing, stale or corrupt')]);
    }
  });

  test('a missing or truncated index file is rebuilt from the log', async () => {
    const expected = await expectedLookupResults();
    for (const keptBytes of [undefined, 0, 34, 24]) {
      const { world } = await createClosedLog();
      if (keptBytes === undefined) world.disk.remove(firstSegment + suffix);
      else world.disk.open(firstSegment + suffix, 'write').truncate(keptBytes);

      const { log } = await reopenLog(world);

      expect(await runAllIndexLookups(log)).toEqual(expected);
    }
  });
});

test('indexes without checksums, as Apache Kafka writes them, are rebuilt once', async () => {
  const { world, warnings } = await createClosedLog();
  for (const name of world.disk.list('/data/orders-0')) if (name.endsWith('.checksum')) world.disk.remove(`/data/orders-0/${name}`);
  world.disk.flipBit(`${firstSegment}.index`, 7);

  const { directory, log } = await reopenLog(world);
  expect(await runAllIndexLookups(log)).toEqual(await expectedLookupResults());
  await directory.close();
  warnings.length = 0;
  await reopenLog(world);

  expect(warnings).toEqual([]);
});

describe.each(['.index', '.timeindex'] as const)('a %s file that is damaged while the broker runs', (suffix) => {
  test.each(['deleted', 'corrupt'])(
    'an index file that is %s while the broker runs causes no wrong lookup or truncation',
    async (damage) => {
      const { world } = await createClosedLog();
      const { log } = await reopenLog(world);
      if (damage === 'deleted') world.disk.remove(firstSegment + suffix);
      else world.disk.flipBit(firstSegment + suffix, 19);

      expect(await runAllIndexLookups(log)).toEqual(await expectedLookupResults());
      const before = await contentOf(log);
      log.highWatermark = 0n;
      await log.truncateTo(6n);

      expect(await contentOf(log)).toEqual(before.slice(0, 6));
    },
  );
});

test('the next start rebuilds an index whose file was deleted before its segment was rolled', async () => {
  const world = startWorld();
  const options = { config: { indexIntervalBytes: 0 }, tailCacheBytes: 256 * 1024 };
  const { directory, log } = await createLog(world, options.config, options);
  for (let i = 0; i < 100; i++) log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });
  world.disk.remove(`${firstSegment}.index`);
  log.roll();
  await directory.close();

  const reopened = await openDirectory(world, options);

  expect(reopened.partition('orders', 0)!.segments.list[0]!.offsetIndex.length).toBe(99);
});

test('an index loses no entries if saving it fails because too many files are open', async () => {
  const world = startWorld();
  const { log } = await createLog(world, { indexIntervalBytes: 0 }, { tailCacheBytes: 256 * 1024 });
  for (let i = 0; i < 100; i++) log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });
  world.disk.failNext('open', 'EMFILE', { path: '.index', times: 1000 });

  log.roll();
  await log.syncFiles();

  expect(log.segments.list[0]!.offsetIndex.length).toBe(99);
});

test('an offset index behaves like a plain list of entries after any sequence of appends, truncations, saves and evictions', async () => {
  const operation = fc.oneof(
    { weight: 3, arbitrary: fc.record({ append: fc.integer({ min: 1, max: 12 }) }) },
    fc.record({ truncate: fc.nat(60) }),
    fc.record({ save: fc.boolean() }),
  );
  await fc.assert(
    fc.property(fc.array(operation, { maxLength: 20 }), (operations) => {
      const { disk } = startWorld();
      const file = new IndexFile(offsetIndexEntryBytes, { disk, indexCache: new IndexCache(40) }, () => '/index');
      const index = new OffsetIndex(file, 10_000);
      let offsets: number[] = [];
      for (const step of operations) {
        if ('append' in step) {
          for (let count = 0; count < step.append; count++) offsets.push((offsets.at(-1) ?? 0) + 2);
          for (const offset of offsets.slice(-step.append)) index.append(offset, offset * 10);
        } else if ('truncate' in step) {
          offsets = offsets.filter((offset) => offset < step.truncate);
          index.truncateTo(step.truncate);
        } else {
          const bytes = file.encode();
          const opened = disk.open('/index', 'create');
          // Otherwise, the disk is full.
          if (step.save) opened.write([bytes], 0);
          if (step.save) file.markAsWritten();
        }
        for (let wanted = 0; wanted <= (offsets.at(-1) ?? 0) + 1; wanted++) {
          const lastOffset = offsets.findLast((offset) => offset <= wanted) ?? 0;
          const next = offsets.find((offset) => offset > wanted);
          expect(index.lookup(wanted)).toEqual({ lastOffset, position: lastOffset * 10, nextPosition: next && next * 10 });
        }
      }
    }),
    { numRuns: 40 },
  );
});

describe('the index cache with the tiny indexes of small segments', () => {
  /** Creates an index file of three entries, and loads its only page into the cache. */
  function loadIndex(host: { disk: World['disk']; indexCache: IndexCache }): { file: IndexFile; page: ArrayBufferLike } {
    const file = new IndexFile(offsetIndexEntryBytes, host, () => '/index');
    for (const value of [1, 2, 3]) file.append(Buffer.alloc(offsetIndexEntryBytes, value));
    host.disk.open('/index', 'create').write([file.encode()], 0);
    file.markAsWritten();
    return { file, page: file.findLast((bytes, at) => bytes[at]! <= 2).entry!.buffer };
  }

  test('a cached index page does not keep a larger buffer or a deleted segment in memory', async () => {
    const host = { disk: startWorld().disk, indexCache: new IndexCache(1_000_000) };

    expect(await isCollected(new WeakRef(loadIndex(host).file))).toBe(true);
    expect(loadIndex(host).page.byteLength).toBe(3 * offsetIndexEntryBytes);
  });

  test('the memory overhead of each cached page counts towards the size of the index cache', () => {
    const host = { disk: startWorld().disk, indexCache: new IndexCache(10_000) };

    const files = Array.from({ length: 100 }, () => loadIndex(host).file);

    expect(files.filter(({ memoryBytes }) => memoryBytes === files.at(-1)!.memoryBytes).length).toBeLessThan(20);
  });
});

test('an index has at most segment.index.bytes, and a time index reserves its last entry until the segment is rolled', () => {
  const host = { disk: startWorld().disk, indexCache: new IndexCache(1_000_000) };
  const offsets = new OffsetIndex(new IndexFile(offsetIndexEntryBytes, host, () => '/index'), 16);
  const times = new TimeIndex(new IndexFile(timeIndexEntryBytes, host, () => '/timeindex'), 36);
  for (let i = 1; i < 5; i++) {
    offsets.append(i, i * 10);
    times.append(BigInt(i), i);
  }

  expect([offsets.length, offsets.isFull, times.length, times.isFull]).toEqual([2, true, 2, true]);
  times.append(9n, 9, true);
  expect(times.last).toEqual({ timestamp: 9n, relativeOffset: 9 });
});

test('indexes use little memory, even for the active segment and even after every batch was read', async () => {
  const world = startWorld();
  const options = { config: { indexIntervalBytes: 0, segmentBytes: 1_000_000 }, tailCacheBytes: 1024 * 1024 };
  const { directory, log } = await createLog(world, options.config, options);
  const batches = 20_000;
  for (let i = 0; i < batches; i++) log.append(batchOf(['a'], { timestamp: startMs + i }), { leaderEpoch: 0, origin: 'client' });
  await log.syncFiles();
  const allEntriesBytes = batches * (offsetIndexEntryBytes + timeIndexEntryBytes);

  expect(directory.indexMemoryBytes).toBeLessThan(allEntriesBytes / 10);
  for (let i = 0; i < batches; i += 25) expect((await log.reader.offsetForTimestamp(BigInt(startMs + i)))?.offset).toBe(BigInt(i));
  expect(directory.indexMemoryBytes).toBeLessThan(allEntriesBytes / 10 + options.tailCacheBytes / 16);
});
