import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { buildEmptyBatch, buildEndTransactionMarker } from '#protocol';
import { type CrashMode, SimulatedDisk } from '#simulated';
import { defaultLogConfig, type LogDirectory, LogStartWithinBatchError, type PartitionLog } from '../index.ts';
import {
  batchOf,
  contentOf,
  createLog,
  ManualClock,
  openDirectory,
  readBatches,
  segmentOffsetsOf,
  startWorld,
  sweepDiskSteps,
  textsOf,
  topicId,
  type World,
  waitForDisk,
} from '../testing.ts';

const producerAppend = { leaderEpoch: 0, origin: 'client' } as const;

/** Creates a follower's log whose batches have two records each: r0 and r1 at offsets 0 and 1, and so on. */
async function createFollowerLog(batches = 10, segmentBytes = 300) {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes, indexIntervalBytes: 100 });
  for (let i = 0; i < batches; i++) log.append(batchOf([`r${i * 2}`, `r${i * 2 + 1}`]), producerAppend);
  await log.syncFiles();
  log.highWatermark = log.logEndOffset;
  return { world, directory, log };
}

/** Builds a batch that a follower fetches from a leader with this leader epoch. */
function batchFromLeader(baseOffset: bigint, texts: readonly string[], leaderEpoch = 1): Buffer {
  return batchOf(texts, { baseOffset, leaderEpoch });
}

async function reopenAfterCrash(world: World, mode: CrashMode = 'strict'): Promise<PartitionLog> {
  world.disk = world.disk.crash(mode);
  const directory = await openDirectory(world, { config: { segmentBytes: 300 } });
  expect(directory.failedPartitions()).toEqual([]);
  return directory.partition('orders', 0)!;
}

function expectNoOffsetAbove(log: PartitionLog, end: bigint): void {
  expect(log.logEndOffset).toBe(end);
  for (const offset of [log.flushedOffset, log.highWatermark, log.recoveryPoint, log.lastStableOffset]) expect(offset <= end).toBe(true);
  for (const { startOffset } of log.epochs.entries) expect(startOffset < end).toBe(true);
}

describe('truncation of a follower (P9)', () => {
  test.each([
    { to: 7n, end: 6n, where: 'within a batch' },
    { to: 8n, end: 8n, where: 'at the start of a batch' },
    { to: 1n, end: 0n, where: 'within the first batch' },
    { to: 19n, end: 18n, where: 'within the last batch' },
    { to: 20n, end: 20n, where: 'at the log end offset' },
    { to: 99n, end: 20n, where: 'above the log end offset' },
  ])('after a truncation to offset $to, which is $where, the log end offset is $end', async ({ to, end }) => {
    const { world, log } = await createFollowerLog();
    const expected = (await contentOf(log)).slice(0, Number(end));

    await log.truncateTo(to);

    expectNoOffsetAbove(log, end);
    expect(await contentOf(log)).toEqual(expected);
    expect(await contentOf(await reopenAfterCrash(world))).toEqual(expected);
  });

  test('a log can be truncated to the base offset of any of its segments', async () => {
    const segmentOffsets = segmentOffsetsOf((await createFollowerLog()).log);
    expect(segmentOffsets.length).toBeGreaterThan(2);
    for (const offset of segmentOffsets) {
      const { world, log } = await createFollowerLog();

      await log.truncateTo(offset);
      log.appendAsFollower(batchFromLeader(offset, ['other']));
      await log.flush();

      const restarted = await reopenAfterCrash(world);
      expect((await contentOf(restarted)).at(-1)).toBe(`${offset}:other`);
      expect(restarted.logEndOffset).toBe(offset + 1n);
    }
  });

  test('recovery does not report corruption after a crash during a truncation below the recovery point', async () => {
    const { world, directory, log } = await createFollowerLog();
    await directory.checkpoint();
    const before = await contentOf(log);
    expect(log.recoveryPoint).toBe(20n);

    log.truncateTo(5n).catch(() => {});
    for (let turn = 0; turn < 3; turn++) await null;
    const restarted = await reopenAfterCrash(world, 'ordered');

    // The crash may have restored some truncated records. The follower truncates them again after its next fetch.
    expect(restarted.logEndOffset).toBeGreaterThanOrEqual(4n);
    expect(await contentOf(restarted)).toEqual(before.slice(0, Number(restarted.logEndOffset)));
  });

  test('a power failure during the recovery from a kill that interrupted a truncation of all segments leaves no gap', async () => {
    await sweepDiskSteps(10, async (runPartly, seed) => {
      const world = startWorld(seed);
      const { log } = await createLog(world);
      for (const text of ['first', 'second', 'third']) {
        log.append(batchOf([text]), producerAppend);
        log.roll();
      }
      await log.syncFiles();
      await waitForDisk();
      void log.truncateTo(0n).catch(() => {});
      world.disk = world.disk.restart();

      await runPartly(world.disk, openDirectory({ ...world }));

      const recovered = await reopenAfterCrash(world, 'hostile');
      expect(recovered.segments.damagedRanges).toEqual([]);
      expect(world.disk.stat('/data/.lost-partitions')).toBeUndefined();
      expect(await contentOf(recovered)).toEqual(['0:first', '1:second', '2:third'].slice(0, Number(recovered.logEndOffset)));
    });
  });

  test('a truncation below the high watermark lowers the high watermark durably', async () => {
    const { world, directory, log } = await createFollowerLog();
    await directory.checkpoint();

    await log.truncateTo(10n);
    log.appendAsFollower(batchFromLeader(10n, ['a', 'b', 'c', 'd']));
    await log.flush();

    expect(log.highWatermark).toBe(10n);
    expect((await reopenAfterCrash(world)).highWatermark).toBe(10n);
  });

  test('a truncation to an offset within the first batch empties the log', async () => {
    const { log } = await createFollowerLog(10, 100_000);
    await log.incrementLogStartOffset(15n);

    await log.truncateTo(15n);

    expect(log).toMatchObject({ logStartOffset: 15n, logEndOffset: 15n, highWatermark: 15n });
    expect(segmentOffsetsOf(log)).toEqual([15n]);
  });

  test('a truncation below the log start offset empties the log and lowers its start offset', async () => {
    const { log } = await createFollowerLog();
    await log.incrementLogStartOffset(10n);

    await log.truncateTo(4n);

    expect(log).toMatchObject({ logStartOffset: 4n, logEndOffset: 4n });
    expect(log.appendAsFollower(batchFromLeader(4n, ['other']))).toMatchObject({ firstOffset: 4n });
  });

  test('after concurrent truncations, the log ends at the lowest requested offset', async () => {
    const { world, directory, log } = await createFollowerLog();
    await directory.checkpoint();

    const all = [15n, 14n, 9n, 8n, 8n, 20n, 3n].map((offset) => log.truncateTo(offset));
    await Promise.all(all);

    expectNoOffsetAbove(log, 2n);
    const restarted = await reopenAfterCrash(world);
    expect(await contentOf(restarted)).toEqual(['0:r0', '1:r1']);
  });

  test('a second truncation that starts during the first one survives a clean shutdown', async () => {
    const { world, directory, log } = await createFollowerLog(10, 100_000);
    await directory.checkpoint();
    const first = log.truncateTo(16n);
    for (let turn = 0; turn < 4; turn++) await null;
    const second = log.truncateTo(6n);
    await Promise.all([first, second]);

    await directory.close();

    const restarted = await openDirectory(world);
    expect(restarted.failedPartitions()).toEqual([]);
    expect(restarted.partition('orders', 0)?.logEndOffset).toBe(6n);
  });

  test('records that are appended after two concurrent truncations to the same offset survive a crash', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    log.appendAsFollower(batchOf(['a'], { baseOffset: 0n, leaderEpoch: 0 }));
    void log.truncateTo(0n);
    log.appendAsFollower(batchOf(['b'], { baseOffset: 0n, leaderEpoch: 1 }));
    await log.truncateTo(0n);

    log.appendAsFollower(batchOf(['c'], { baseOffset: 0n, leaderEpoch: 2 }));
    await log.flush();

    expect(world.disk.list('/data/orders-0').filter((name) => name.includes('.log'))).toEqual(['00000000000000000000.log']);
    world.disk = world.disk.crash('strict');
    const restarted = await openDirectory(world);
    expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:c']);
  });

  test('a truncation that fails on a full disk does not change the log, even if an earlier truncation is not durable yet', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    log.appendAsFollower(batchOf(['a'], { baseOffset: 0n, leaderEpoch: 0 }));
    void log.truncateTo(0n);
    log.appendAsFollower(batchOf(['b'], { baseOffset: 0n, leaderEpoch: 1 }));
    world.disk.failNext('open', 'ENOSPC', { path: '.fresh' });
    await expect((async () => log.truncateTo(0n))()).rejects.toThrow(/disk .* is full/);

    await log.flush();

    expect(await contentOf(log)).toEqual(['0:b']);
    world.disk = world.disk.crash('strict');
    const restarted = await openDirectory(world);
    expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:b']);
  });

  test('a second truncation to the same offset resolves only when the first one is durable', async () => {
    const { world, log } = await createFollowerLog();
    void log.truncateTo(10n);

    await log.truncateTo(10n);

    expect((await reopenAfterCrash(world)).logEndOffset).toBe(10n);
  });

  test('a truncation of an empty log removes its leader epochs', async () => {
    const { log } = await createFollowerLog();
    await log.incrementLogStartOffset(20n);
    expect(log.epochs.entries).toEqual([{ epoch: 0, startOffset: 20n }]);

    await log.truncateTo(20n);

    expect(log.lastEpoch).toBeUndefined();
  });
});

describe('other operations during a truncation (P9)', () => {
  test('DeleteRecords fails if the records are truncated before the log start offset is raised', async () => {
    const { log } = await createFollowerLog();
    log.append(batchOf(['a', 'b', 'c', 'd']), producerAppend);
    log.highWatermark = 24n;

    const raising = log.incrementLogStartOffset(22n);
    const truncated = log.truncateTo(10n);

    await expect(raising).rejects.toMatchObject({ errorName: 'OFFSET_OUT_OF_RANGE' });
    await truncated;
    expect(log).toMatchObject({ logStartOffset: 0n, logEndOffset: 10n });
  });

  test('a flush during a truncation counts neither truncated nor new records as flushed', async () => {
    const { log } = await createFollowerLog();
    log.append(batchOf(['late']), producerAppend);
    const flushing = log.flush();
    await null;
    const truncated = log.truncateTo(10n);
    log.appendAsFollower(batchFromLeader(10n, ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k', 'l']));

    expect(log.flushedOffset).toBe(10n);
    await flushing;
    expect(log.flushedOffset <= log.logEndOffset).toBe(true);
    await truncated;
    await log.flush();
    expect(log.flushedOffset).toBe(22n);
  });

  test('a read during a truncation never returns truncated and new records together', async () => {
    const { world, directory } = await createFollowerLog();
    await directory.close();
    const log = (await openDirectory(world)).partition('orders', 0)!;

    const reads = Array.from({ length: 20 }, (_, offset) =>
      Promise.resolve(readBatches(log, BigInt(offset), 10_000, 20n)).catch(() => Buffer.alloc(0)),
    );
    const truncated = log.truncateTo(10n);
    log.appendAsFollower(batchFromLeader(10n, ['new 10', 'new 11', 'new 12']));
    await truncated;

    const seen = (await Promise.all(reads)).flatMap((bytes) => textsOf(bytes));
    expect(seen.filter((text) => Number(text.split(':')[0]) >= 10 && !text.includes('new'))).toEqual([]);
    expect(textsOf(await readBatches(log, 9n, 10_000, 13n))).toContain('9:r9');
    expect(textsOf(await readBatches(log, 10n, 10_000, 13n))).toEqual(['10:new 10', '11:new 11', '12:new 12']);
  });

  test('records that were read before a truncation do not change in memory', async () => {
    const { log } = await createFollowerLog(10, 100_000);
    const view = await readBatches(log, 16n, 10_000, 20n);
    const before = Buffer.from(view);

    const truncated = log.truncateTo(10n);
    for (let i = 0; i < 50; i++) log.appendAsFollower(batchFromLeader(log.logEndOffset, ['x'.repeat(40)]));
    await truncated;

    expect(view.equals(before)).toBe(true);
  });
});

describe('producer states after a truncation (KAFKA-12153)', () => {
  const send = (log: PartitionLog, sequence: number, isTransactional = false) =>
    log.append(batchOf([`${sequence}`], { producerId: 7n, producerEpoch: 0, baseSequence: sequence, isTransactional }), producerAppend);

  test('after a truncation, retries of the last five remaining batches are detected as duplicates (I2, I3)', async () => {
    const { log } = await createLog(startWorld(), { segmentBytes: 400 });
    for (let sequence = 0; sequence < 20; sequence++) send(log, sequence);

    await log.truncateTo(11n);

    expect(log.producers.all[0]?.batches.map(({ lastSequence }) => lastSequence)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(send(log, 7)).toMatchObject({ duplicate: true, firstOffset: 7n });
    expect(send(log, 11)).toMatchObject({ duplicate: false, firstOffset: 11n });
  });

  test('truncating a transaction marker reopens the transaction, and truncating its records removes the transaction', async () => {
    const { log } = await createLog(startWorld());
    for (const _ of [0, 1]) log.append(batchOf(['x']), producerAppend);
    send(log, 0, true);
    const marker = { type: 'ABORT', coordinatorEpoch: 0, producerId: 7n, producerEpoch: 0, timestamp: 0 } as const;
    log.append(buildEndTransactionMarker(marker), { leaderEpoch: 0, origin: 'coordinator' });
    expect(log.segments.abortedTransactions(0n, 10n)).toHaveLength(1);

    await log.truncateTo(3n);
    expect(log.segments.abortedTransactions(0n, 10n)).toEqual([]);
    expect(log.producers.firstUnstableOffset(log.highWatermark)).toBe(2n);

    await log.truncateTo(2n);
    expect(log.producers.firstUnstableOffset(log.highWatermark)).toBeUndefined();
  });

  test('after a full truncation, a log has no producer states, even if there is a producer snapshot at the new log start offset', async () => {
    const { log } = await createLog(startWorld());
    for (let sequence = 0; sequence < 5; sequence++) send(log, sequence);
    log.roll();
    await log.flush();

    await log.truncateFullyAndStartAt(5n);

    expect(log.producers.all).toEqual([]);
  });
});

describe('a follower whose next records were deleted on the leader', () => {
  test("a follower deletes all its records and continues at the leader's log start offset", async () => {
    const { world, log } = await createFollowerLog();

    await log.truncateFullyAndStartAt(500n);
    log.appendAsFollower(batchFromLeader(500n, ['a']));
    await log.flush();

    expectNoOffsetAbove(log, 501n);
    const restarted = await reopenAfterCrash(world);
    expect(restarted).toMatchObject({ logStartOffset: 500n, highWatermark: 500n });
    expect(await contentOf(restarted)).toEqual(['500:a']);
  });

  test('a power failure while a log is reset to a lower start offset is not reported as missing records', async () => {
    const { world, directory, log } = await createFollowerLog();
    await log.truncateFullyAndStartAt(500n);
    const { syncDirectory } = world.disk;
    world.disk.syncDirectory = (path) => (path === log.directory ? new Promise(() => {}) : syncDirectory.call(world.disk, path));

    log.truncateFullyAndStartAt(400n).catch(() => {});
    await directory.checkpoint();
    await waitForDisk();

    expect(await reopenAfterCrash(world)).toMatchObject({ logStartOffset: 500n, logEndOffset: 500n, failure: undefined });
  });

  test("an append fails with LogStartWithinBatchError if the leader's log start offset is within a batch", async () => {
    const { log } = await createFollowerLog();
    await log.truncateFullyAndStartAt(502n);
    const batch = batchFromLeader(500n, ['a', 'b', 'c', 'd']);
    expect(() => log.appendAsFollower(batch)).toThrow(LogStartWithinBatchError);

    await log.truncateFullyAndStartAt(500n);

    expect(log.appendAsFollower(batch)).toMatchObject({ firstOffset: 500n, lastOffset: 503n });
  });
});

test("an append to a non-empty log fails with LogStartWithinBatchError if the leader's log starts within the batch", async () => {
  const { log } = await createFollowerLog();
  await log.truncateFullyAndStartAt(500n);
  log.appendAsFollower(batchFromLeader(500n, ['a', 'never committed']));
  const batch = batchFromLeader(501n, ['b', 'c', 'd']);

  expect(() => log.appendAsFollower(batch, 501n)).toThrow('base offset 501, expected 502');
  expect(() => log.appendAsFollower(batch, 502n)).toThrow(LogStartWithinBatchError);
});

describe('appends of batches from the leader', () => {
  test('a follower detects a flipped bit anywhere in the fetched batches, and appends nothing (P9, S3)', async () => {
    const { log } = await createFollowerLog(3);
    const bytes = Buffer.concat([batchFromLeader(6n, ['a']), batchFromLeader(7n, ['b'])]);
    const second = bytes.length / 2;
    // Skip the bytes of the leader epoch. The CRC does not cover them, and any higher epoch is valid.
    const positions = Array.from({ length: second }, (_, at) => second + at).filter((at) => at - second < 12 || at - second >= 16);
    for (const at of positions) {
      const corrupt = Buffer.from(bytes);
      corrupt[at]! ^= 0x10;
      let appended = true;
      try {
        log.appendAsFollower(corrupt);
      } catch (error) {
        expect(error).toMatchObject({ errorName: 'CORRUPT_MESSAGE' });
        appended = false;
      }
      // A flipped bit in the length field can make the batch look incomplete. An incomplete batch is ignored.
      if (appended) {
        expect(log.logEndOffset).toBe(7n);
        await log.truncateTo(6n);
      }
      expect(log.logEndOffset).toBe(6n);
    }
  });

  test('a follower copies the fetched batches, so that the buffer of the response can be reused', async () => {
    const { log } = await createFollowerLog(0, 1_000_000);
    const bytes = Buffer.concat([batchFromLeader(0n, ['a']), batchFromLeader(1n, ['b'])]);
    log.appendAsFollower(bytes);
    bytes.fill(0);

    expect(await contentOf(log)).toEqual(['0:a', '1:b']);
  });
});

/** A random operation on a follower's log. */
type Step =
  | { act: 'fetch'; records: number[] }
  | { act: 'truncate' | 'start'; offset: number; wait: boolean }
  | { act: 'flush' | 'checkpoint' | 'restart' }
  | { act: 'crash'; mode: CrashMode };

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      act: fc.constant('fetch' as const),
      records: fc.array(fc.integer({ min: 1, max: 3 }), { minLength: 1, maxLength: 4 }),
    }),
  },
  { weight: 4, arbitrary: fc.record({ act: fc.constant('truncate' as const), offset: fc.nat(12), wait: fc.boolean() }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('start' as const), offset: fc.nat(60), wait: fc.constant(true) }) },
  { weight: 3, arbitrary: fc.record({ act: fc.constantFrom('flush' as const, 'checkpoint' as const, 'restart' as const) }) },
  {
    weight: 2,
    arbitrary: fc.record({ act: fc.constant('crash' as const), mode: fc.constantFrom<CrashMode>('strict', 'ordered', 'hostile') }),
  },
);

/**
 * Runs random operations on a follower's log, and keeps a list of the expected records. During a truncation, also keeps the earlier states
 * of the log, because a crash may restore any of them.
 */
class Follower {
  readonly world: World;
  directory!: LogDirectory;
  log!: PartitionLog;
  #start = 0;
  /** Records that the log must contain, each with the base offset of its batch. */
  #records: { text: string; batch: number }[] = [];
  readonly #batches = new Map<string, number>();
  #earlierStates: { start: number; records: string[]; minEnd: number }[] = [];
  #flushed = 0;
  #epoch = 0;
  #count = 0;

  constructor(seed: number) {
    const random = new SeededRandom(seed);
    let now = 0;
    // Each fsync takes one turn of the event loop, so that other operations run in between.
    const schedule = (_: number, callback: () => void) => void Promise.resolve(++now).then(callback);
    this.world = { ...startWorld(seed), clock: new ManualClock(), disk: new SimulatedDisk({ random, schedule }) };
  }

  async begin(): Promise<void> {
    await this.#open();
    this.log = await this.directory.createPartition('orders', 0, topicId, this.#config);
  }

  async play(nextStep: Step): Promise<void> {
    if (nextStep.act === 'fetch') this.#fetch(nextStep.records);
    else if (nextStep.act === 'truncate') await this.#truncate(nextStep.offset, nextStep.wait);
    else if (nextStep.act === 'start') await this.#startAt(nextStep.offset);
    else if (nextStep.act === 'flush') await this.#flush();
    else if (nextStep.act === 'checkpoint') await this.directory.checkpoint();
    else if (nextStep.act === 'restart') await this.#restart();
    else if (nextStep.act === 'crash') await this.crash(nextStep.mode);
  }

  async crash(mode: CrashMode): Promise<void> {
    this.world.disk = this.world.disk.crash(mode);
    await this.#open();
    // A power failure may remove a partition whose records were never flushed. After the restart, the broker creates it again.
    this.log = this.directory.partition('orders', 0) ?? (await this.directory.createPartition('orders', 0, topicId, this.#config));
    const found = await contentOf(this.log);
    const start = Number(this.log.logStartOffset);
    const newest = { start: this.#start, records: this.#recordTexts, minEnd: this.#flushed };
    const matches = ({ start: first, records, minEnd }: typeof newest) =>
      first === start &&
      found.length <= records.length &&
      start + found.length >= minEnd &&
      found.every((text, index) => text === records[index]);
    expect([newest, ...this.#earlierStates].some(matches) || this.#isRecreatedLog(found, start)).toBe(true);
    this.#take(found, start);
  }

  #isRecreatedLog(found: readonly string[], start: number): boolean {
    return found.length === 0 && this.#earlierStates.some((earlier) => earlier.minEnd === 0) && start >= 0;
  }

  #take(found: readonly string[], start: number): void {
    this.#start = start;
    this.#records = found.map((text) => ({ text, batch: this.#batches.get(text)! }));
    this.#earlierStates = [];
    this.#flushed = start + found.length;
    this.#epoch++;
  }

  get #config() {
    return { ...defaultLogConfig, segmentBytes: 500, indexIntervalBytes: 100 };
  }

  get #recordTexts(): string[] {
    return this.#records.map(({ text }) => text);
  }

  get #end(): number {
    return this.#start + this.#records.length;
  }

  async #open(): Promise<void> {
    this.directory = await openDirectory(this.world, { config: this.#config });
    expect(this.directory.failedPartitions()).toEqual([]);
  }

  #fetch(records: readonly number[]): void {
    const batches = records.map((count) => {
      const batch = this.#end;
      const texts = Array.from({ length: count }, () => `${this.#count++}`);
      for (const value of texts) {
        const text = `${this.#end}:${value}`;
        this.#records.push({ text, batch });
        this.#batches.set(text, batch);
      }
      return batchFromLeader(BigInt(batch), texts, this.#epoch);
    });
    this.log.appendAsFollower(Buffer.concat(batches));
    expectNoOffsetAbove(this.log, BigInt(this.#end));
  }

  async #truncate(back: number, wait: boolean): Promise<void> {
    const target = Math.max(this.#start, this.#end - back);
    const end = this.#records[target - this.#start]?.batch ?? target;
    const flushed = Math.min(this.#flushed, end);
    this.#earlierStates = [...this.#earlierStates, { start: this.#start, records: this.#recordTexts, minEnd: flushed }].map((earlier) => ({
      ...earlier,
      minEnd: Math.min(earlier.minEnd, end),
    }));
    this.#flushed = flushed;
    this.#records.length = end - this.#start;
    this.#epoch++;
    const truncated = this.log.truncateTo(BigInt(target));
    expectNoOffsetAbove(this.log, BigInt(end));
    const older = this.#earlierStates;
    const done = truncated.then(() => {
      if (this.#earlierStates === older) this.#earlierStates = [];
    });
    if (wait) await done;
    else done.catch(() => {});
    expect(await contentOf(this.log)).toEqual(this.#recordTexts);
  }

  async #startAt(offset: number): Promise<void> {
    this.#earlierStates = [...this.#earlierStates, { start: this.#start, records: this.#recordTexts, minEnd: 0 }].map((earlier) => ({
      ...earlier,
      minEnd: 0,
    }));
    this.#start = offset;
    this.#flushed = offset;
    this.#records = [];
    this.#epoch++;
    await this.log.truncateFullyAndStartAt(BigInt(offset));
    this.#earlierStates = [];
    expectNoOffsetAbove(this.log, BigInt(offset));
  }

  async #flush(): Promise<void> {
    await this.log.flush();
    expect(this.log.flushedOffset).toBe(BigInt(this.#end));
    this.#flushed = this.#end;
    this.#earlierStates = [];
  }

  async #restart(): Promise<void> {
    await this.directory.close();
    await this.#open();
    this.log = this.directory.partition('orders', 0) ?? (await this.directory.createPartition('orders', 0, topicId, this.#config));
    expect(await contentOf(this.log)).toEqual(this.#recordTexts);
    this.#flushed = this.#end;
    this.#earlierStates = [];
    await waitForDisk();
  }
}

test("after random fetches, truncations and power failures, the follower's log contains the leader's records without gaps (P9, S1, S2)", async () => {
  const play = async (steps: readonly Step[], seed: number) => {
    const follower = new Follower(seed);
    await follower.begin();
    for (const nextStep of steps) await follower.play(nextStep);
    await follower.crash('hostile');
  };
  await fc.assert(fc.property(fc.array(step, { maxLength: 40 }), fc.nat(), play), { numRuns: 300 });
});

test('retention keeps a truncated segment until the truncation is durable, so a crash in between leaves a valid log', async () => {
  const { world, log, directory: before } = await createFollowerLog(10, 100_000);
  await log.incrementLogStartOffset(10n);
  await before.checkpoint();
  world.disk.failNext('write', 'ENOSPC', { path: 'recovery-point', times: Number.POSITIVE_INFINITY });
  await expect(log.truncateTo(10n)).rejects.toThrow('is full');

  await log.applyRetention(world.clock.now());
  world.disk.clearFailures();
  world.disk = world.disk.restart();

  const directory = await openDirectory(world);
  expect(directory.failedPartitions()).toEqual([]);
  expect(directory.partition('orders', 0)!.logEndOffset).toBe(20n);
});

test('a log accepts no records after a truncation that could not reload its producer states', async () => {
  const { world, log } = await createFollowerLog(1);
  const producer = { producerId: 7n, producerEpoch: 0, isTransactional: true };
  log.append(batchOf(['open'], { ...producer, baseSequence: 0 }), producerAppend);
  log.roll();
  log.append(batchOf(['truncated'], { ...producer, baseSequence: 1 }), producerAppend);
  await log.syncFiles();
  world.disk.failNext('open', 'EMFILE', { path: '.snapshot' });

  expect(() => log.truncateTo(3n)).toThrow('too many open files');

  expect(() => log.append(batchOf(['new']), producerAppend)).toThrow('is offline');
});

test('a follower appends a fetch response with more offsets than one segment can index', async () => {
  const { world, log } = await createFollowerLog(0, 1000);
  const step = 2n ** 30n;
  const gaps = [0n, 1n, 2n, 3n, 4n].map((index) =>
    buildEmptyBatch({ baseOffset: index * step, endOffset: (index + 1n) * step, leaderEpoch: 1, timestamp: -1n }),
  );

  log.appendAsFollower(Buffer.concat([...gaps, batchFromLeader(5n * step, ['last'])]));
  await log.flush();

  expect(await contentOf(await reopenAfterCrash(world))).toEqual([`${5n * step}:last`]);
});
