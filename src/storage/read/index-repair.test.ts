import { describe, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { buildEndTransactionMarker } from '#protocol';
import { CorruptLogError, type LogDirectory, type PartitionLog } from '../index.ts';
import { batchOf, contentOf, createLog, openDirectory, startWorld, type World } from '../testing.ts';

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
  const directory = await openDirectory(world, { config });
  expect(directory.failedPartitions()).toEqual([]);
  const log = directory.partition('orders', 0)!;
  log.highWatermark = log.logEndOffset;
  return { directory, log };
}

/** Runs every operation that uses an index, for each offset and timestamp of the log, and returns the results. */
async function runAllIndexLookups(log: PartitionLog) {
  const bySeek: string[] = [];
  for (let offset = 0n; offset < log.logEndOffset; offset++) bySeek.push((await log.read(offset, 1, log.logEndOffset)).toString('hex'));
  const byTime = [];
  for (let i = 0; i < records; i++) byTime.push((await log.offsetForTimestamp(BigInt(startMs + i)))?.offset);
  return { content: await contentOf(log), bySeek, byTime, aborted: log.abortedTransactions(0n, log.logEndOffset) };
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
      expect(warnings).toEqual(['an index is missing or corrupt: rebuilding it from the log']);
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

describe('offset indexes without checksums, which Apache Kafka writes', () => {
  async function withoutChecksums(): Promise<Awaited<ReturnType<typeof createClosedLog>>> {
    const closed = await createClosedLog();
    const { disk } = closed.world;
    for (const name of disk.list('/data/orders-0')) if (name.endsWith('.checksum')) disk.remove(`/data/orders-0/${name}`);
    return closed;
  }

  test('a wrong index without a checksum is rebuilt when a fetch finds that it does not match the log', async () => {
    const expected = await expectedLookupResults();
    const { size } = (await createClosedLog()).world.disk.stat(`${firstSegment}.index`)!;
    let rebuilt = 0;
    for (let bit = 0; bit < size * 8; bit += 5) {
      const { world, warnings } = await withoutChecksums();
      const correct = world.disk.readFile(`${firstSegment}.index`);
      world.disk.flipBit(`${firstSegment}.index`, Math.floor(bit / 8), bit % 8);
      const { directory, log } = await reopenLog(world);

      expect(await runAllIndexLookups(log)).toEqual(expected);

      if (warnings.length === 0) continue;
      rebuilt++;
      await directory.close();
      expect(world.disk.readFile(`${firstSegment}.index`)).toEqual(correct);
    }
    expect(rebuilt).toBeGreaterThan(10);
  });

  test('a corrupt log is detected although its index has no checksum', async () => {
    const { world } = await withoutChecksums();
    const { log } = await reopenLog(world);
    world.disk.flipBit(`${firstSegment}.log`, 500);

    await expect(runAllIndexLookups(log)).rejects.toThrow(CorruptLogError);
    expect(log.failure?.message).toContain(`${firstSegment}.log is corrupt`);
  });

  test('a truncation removes the right records although the index is wrong', async () => {
    for (let bit = 0; bit < 64; bit++) {
      const { world } = await withoutChecksums();
      world.disk.flipBit(`${firstSegment}.index`, 8 + Math.floor(bit / 8), bit % 8);
      const { log } = await reopenLog(world);
      const before = (await contentOf(log)).filter((text) => Number(text.split(':')[0]) < 6);

      log.highWatermark = 0n;
      await log.truncateTo(6n);

      expect(await contentOf(log)).toEqual(before);
    }
  });
});
