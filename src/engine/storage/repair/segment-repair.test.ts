import { describe, expect, test, vi } from 'vitest';
import { batchesIn, buildEndTransactionMarker, type RecordBatch } from '#protocol';
import { finishSteps } from '#util';
import { segmentFileName } from '../format/file-names.ts';
import type { LogDirectory, PartitionLog } from '../index.ts';
import { DamageScan } from '../segment/damage-scan.ts';
import { DamagedRangeError } from '../segment/damaged-ranges.ts';
import { batchOf, contentOf, createLog, openDirectory, readBatches, startWorld, sweepDiskSteps, textsOf, type World } from '../testing.ts';
import { type Patch, verifyCopy } from './copies.ts';

const config = { indexIntervalBytes: 150 };
const endings = ['a clean stop', 'a kill', 'the loss of its indexes'] as const;
type Ending = (typeof endings)[number];

const data = (producerId: bigint, text: string) =>
  batchOf([text], { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true });
const marker = (producerId: bigint, type: 'ABORT' | 'COMMIT') =>
  buildEndTransactionMarker({ type, producerId, producerEpoch: 0, coordinatorEpoch: 1, timestamp: 1_700_000_000_000 });
/** Twelve batches of two records. */
const plain = () => Array.from({ length: 12 }, (_, index) => batchOf([`a${index}`, `b${index}`], { timestamp: 1000 + index }));

/** A log with six batches per segment. Leader epoch 2 starts with the fourth batch. */
class Bench {
  readonly world: World;
  directory!: LogDirectory;
  originals: RecordBatch[] = [];

  constructor(seed?: number) {
    this.world = startWorld(seed);
  }

  get log(): PartitionLog {
    return this.directory.partition('orders', 0) ?? expect.fail(this.directory.failedPartitions()[0]?.failure.message);
  }

  async write(batches: readonly Buffer[], epochOf = (index: number): number => (index < 3 ? 1 : 2)): Promise<this> {
    const { directory, log } = await createLog(this.world, config);
    this.directory = directory;
    for (const [index, batch] of batches.entries()) {
      if (index % 6 === 0) log.roll();
      const { firstOffset } = log.append(batch, { leaderEpoch: epochOf(index), origin: 'coordinator' });
      this.originals.push(...batchesIn(Buffer.from(await readBatches(log, firstOffset, 1, log.logEndOffset))));
    }
    await log.syncFiles();
    log.highWatermark = log.logEndOffset;
    // A clean stop removes the journal.
    await this.restart('a clean stop');
    return this;
  }

  /** Changes the bytes from the start of a batch on. */
  async damage(index: number, change: (bytes: Buffer) => unknown = (bytes) => (bytes[69]! ^= 1)): Promise<void> {
    const first = index - (index % 6);
    const path = `/data/orders-0/${segmentFileName(this.originals[first]!.baseOffset, '.log')}`;
    const bytes = Buffer.from(this.world.disk.readFile(path));
    change(bytes.subarray(this.originals.slice(first, index).reduce((sum, { sizeInBytes }) => sum + sizeInBytes, 0)));
    const file = this.world.disk.open(path, 'write');
    file.write([bytes], 0);
    await file.sync();
    file.close();
  }

  async restart(ending: Ending | 'no stop', whileStopped?: () => unknown): Promise<void> {
    const { world } = this;
    if (ending === 'no stop') return;
    if (ending === 'a kill') world.disk = world.disk.restart();
    else await this.directory.close();
    if (ending === 'the loss of its indexes')
      for (const name of world.disk.list('/data/orders-0')) if (name.endsWith('.checksum')) world.disk.remove(`/data/orders-0/${name}`);
    await whileStopped?.();
    this.directory = await openDirectory(world, { config });
  }

  /** Reads from each offset, the last one first. @returns the offsets whose read fails */
  async findUnreadable(): Promise<number[]> {
    const unreadable: number[] = [];
    const all = Buffer.concat(this.originals.map(({ buffer }) => buffer));
    for (let offset = this.originals.at(-1)!.lastOffset; offset >= 0n; offset--) {
      try {
        const bytes = await readBatches(this.log, offset, 300, this.originals.at(-1)!.lastOffset + 1n);
        const start = all.indexOf(this.originals.find(({ lastOffset }) => lastOffset >= offset)!.buffer);
        if (bytes.length === 0 || all.indexOf(bytes) !== start) expect.fail(`wrong bytes at offset ${offset}`);
      } catch (error) {
        if (!(error instanceof DamagedRangeError)) throw error;
        unreadable.unshift(Number(offset));
      }
    }
    return unreadable;
  }

  repair(startOffset = 0n, endOffset = 100n): Promise<void> {
    const { log } = this;
    const range = log.segments.damagedRanges[0]!;
    const copy = { startOffset, endOffset, records: Buffer.concat(this.originals.map(({ buffer }) => buffer)), purgedOffset: 0n };
    return this.directory.damagedLogs.repair(
      log,
      [range],
      [verifyCopy(copy, range, { epochs: log.epochs, hasGaps: false, purgedOffset: 0n }) as Patch],
    );
  }

  giveUp(): Promise<void> {
    return this.directory.damagedLogs.giveUp(this.log, this.log.segments.damagedRanges[0]!);
  }

  /** Reads like a read_committed consumer, up to the last stable offset or an error. */
  async readCommitted(): Promise<string[]> {
    const { log } = this;
    const texts: string[] = [];
    try {
      for (let fetchOffset = 0n; fetchOffset < log.lastStableOffset;) {
        const read = await log.read({ fetchOffset, upTo: log.lastStableOffset, maxBytes: 1, listsAbortedTransactions: true });
        const batch = [...batchesIn(read.records)][0]!;
        const isAborted = read.abortedTransactions.some(({ producerId }) => producerId === batch.producerId);
        if (!batch.isControl && !isAborted) texts.push(...textsOf(batch.buffer));
        fetchOffset = batch.lastOffset + 1n;
      }
    } catch (error) {
      if (!(error instanceof DamagedRangeError)) throw error;
    }
    return texts;
  }
}

describe.each(['no stop', ...endings] as const)('a log with damage after %s (S14)', (ending) => {
  test.each([
    { field: 'base offset', at: 7 },
    { field: 'high bytes of the base offset', at: 2 },
    { field: 'length', at: 11 },
    { field: 'high bytes of the length', at: 9 },
    { field: 'leader epoch', at: 14 },
    { field: 'magic', at: 16 },
    { field: 'CRC', at: 18 },
    { field: 'last offset delta', at: 26 },
    { field: 'records', at: 69 },
  ])('until the repair, only reads of the damaged batch fail if a bit is flipped in its $field', async ({ at }) => {
    for (const index of ending === 'a kill' ? [6, 8, 11] : ending === 'no stop' ? [3, 5] : [0, 3, 5, 11]) {
      const bench = await new Bench().write(plain());
      await bench.damage(index, (bytes) => (bytes[at]! ^= 1));
      await bench.restart(ending);

      expect(await bench.findUnreadable().catch(String), `batch ${index}`).toEqual([2 * index, 2 * index + 1]);
      bench.log.append(batchOf(['new']), { leaderEpoch: 2, origin: 'client' });
      await bench.repair();
      await bench.restart('a kill');

      expect(await bench.findUnreadable()).toEqual([]);
      expect(bench.log.logEndOffset).toBe(25n);
    }
  });

  test('if zeroed batches were partly repaired, the repaired part stays and only the rest is given up as lost', async () => {
    const bench = await new Bench().write(plain());
    const content = await contentOf(bench.log);
    await bench.damage(1, (bytes) => bytes.fill(0, 30, 270));
    await bench.restart(ending);
    expect(await bench.findUnreadable()).toEqual([2, 3, 4, 5, 6, 7, 8, 9]);

    await bench.repair(4n, 6n);
    await bench.restart(ending);
    expect(await bench.findUnreadable()).toEqual([2, 3, 6, 7, 8, 9]);
    await expect(bench.log.reader.offsetForTimestamp(1003n)).rejects.toThrow('are damaged');
    await bench.repair();
    await bench.giveUp();
    await bench.restart(ending);

    expect(await contentOf(bench.log)).toEqual(content.toSpliced(6, 4));
    expect(bench.directory.quarantine.items).toHaveLength(1);
  });

  test.each([
    { end: 'repair', next: [data(4n, 'next'), marker(4n, 'COMMIT')] },
    { end: 'giveUp', next: [data(4n, 'next'), marker(4n, 'COMMIT')] },
    { end: 'repair', next: [batchOf(['next'])] },
    { end: 'giveUp', next: [batchOf(['next'])] },
  ] as const)('never exposes the records of a damaged abort marker, before or after its $end (S15)', async ({ end, next }) => {
    // The last byte of the producer id, and the type of the marker.
    for (const at of [50, 69]) {
      const first = [data(5n, 'other'), data(4n, 'aborted'), marker(4n, 'ABORT'), marker(5n, 'COMMIT'), batchOf(['a']), batchOf(['b'])];
      const bench = await new Bench().write([...first, ...next]);
      const committed = await bench.readCommitted();
      await bench.damage(2, (bytes) => (bytes[at]! ^= 1));
      await bench.restart(ending);
      await bench.restart('a clean stop');
      expect(await bench.readCommitted()).toEqual(['0:other']);

      await bench[end]();

      for (const later of ['no stop', ...endings] as const) {
        await bench.restart(later);
        expect(await bench.readCommitted(), later).toEqual(committed);
      }
    }
  });

  test.each([
    { offset: 22n, end: 22n, ranges: 1 },
    { offset: 18n, end: 18n, ranges: 1 },
    { offset: 17n, end: 16n, ranges: 0 },
  ])('a log with a damaged batch can be truncated to offset $offset', async ({ offset, end, ranges }) => {
    const bench = await new Bench().write(plain().with(0, batchOf(['a', 'b'], { producerId: 1n, producerEpoch: 0, baseSequence: 0 })));
    await bench.damage(8, (bytes) => (bytes[16]! ^= 1));
    await bench.restart(ending);
    await bench.findUnreadable();

    await bench.log.truncateTo(offset);
    await bench.directory.checkpoint();
    await bench.restart(ending);

    expect([bench.log.logEndOffset, bench.log.segments.damagedRanges.length]).toEqual([end, ranges]);
  });
});

describe.each(endings)('a log that loses a segment in the middle during %s (S14, S15)', (ending) => {
  const path = `/data/orders-0/${segmentFileName(6n, '.log')}`;
  const others = (count: number) => Array.from({ length: count }, () => batchOf(['other']));
  const lost = () => [data(5n, 'aborted'), ...others(4), marker(4n, 'ABORT')];
  const later = () => [data(4n, 'next'), marker(4n, 'COMMIT'), marker(5n, 'ABORT'), ...others(4)];
  const create = () => new Bench().write([...others(5), data(4n, 'aborted'), ...lost(), ...later()]);

  test.each([
    { file: 'removed', end: 'repair', isCompacted: false },
    { file: 'removed', end: 'giveUp', isCompacted: ending !== 'the loss of its indexes' },
    { file: 'emptied', end: 'repair', isCompacted: false },
    { file: 'emptied', end: 'giveUp', isCompacted: false },
  ] as const)('fails the reads of the $file file until its $end', async ({ file, end, isCompacted }) => {
    const bench = await create();
    const { world } = bench;
    const committed = await bench.readCommitted();
    if (isCompacted) await bench.log.compaction.allowOffsetGaps();
    await bench.restart(ending, () => (file === 'removed' ? world.disk.remove(path) : world.disk.replace(path, Buffer.alloc(0))));
    await bench.restart(ending);
    expect(await bench.findUnreadable()).toEqual([6, 7, 8, 9, 10, 11]);
    expect(await bench.readCommitted()).toEqual(committed.slice(0, 5));

    await bench[end]();

    for (const next of ['no stop', ...endings] as const) {
      await bench.restart(next);
      expect(await bench.readCommitted(), next).toEqual(end === 'repair' ? committed : committed.toSpliced(5, 4));
      expect(bench.directory.findMissingOffsets(bench.log)).toBeUndefined();
    }
  });

  test.each(['removed', 'overwritten'])('aborted records stay hidden after all files of the %s segment are restored', async (file) => {
    const bench = await create();
    const { world } = bench;
    const committed = await bench.readCommitted();
    const paths = bench.log.segments.list[1]!.allPaths();
    const backup = paths.map((each) => Buffer.from(world.disk.readFile(each)));
    await bench.restart(ending, () => (file === 'removed' ? world.disk.remove(path) : bench.damage(6, (bytes) => bytes.fill('x'))));

    await bench.restart('a clean stop', () => Promise.all(paths.map((each, index) => world.disk.replace(each, backup[index]!))));

    for (const next of ['no stop', ...endings] as const) {
      await bench.restart(next);
      expect(await bench.readCommitted(), next).toEqual(committed);
    }
  });
});

test('a transaction stays committed after the loss of its commit marker is accepted, if the transaction index is intact', async () => {
  const bench = await new Bench().write([data(4n, 'kept'), marker(4n, 'COMMIT'), data(4n, 'aborted'), marker(4n, 'ABORT')]);
  await bench.damage(1);
  await bench.findUnreadable();

  await bench.giveUp();
  await bench.restart('the loss of its indexes');

  expect(await bench.readCommitted()).toEqual(['0:kept']);
});

test('accepting the loss of a damaged range does not commit a transaction whose abort marker is in a later range (S15)', async () => {
  const later = [marker(4n, 'ABORT'), data(4n, 'next'), marker(4n, 'COMMIT')];
  const bench = await new Bench().write([data(4n, 'aborted'), ...plain().slice(0, 5), ...later]);
  for (const index of [1, 2, 6]) await bench.damage(index);
  await bench.restart('a kill');
  await bench.findUnreadable();

  while (bench.log.segments.damagedRanges.length > 0) await bench.giveUp();
  await bench.restart('the loss of its indexes');

  expect(await bench.readCommitted()).not.toContain('0:aborted');
});

test('an abort marker with garbage in its header is not mistaken for a data batch (S15)', async () => {
  const bench = await new Bench().write([data(4n, 'aborted'), marker(4n, 'ABORT'), data(4n, 'next'), marker(4n, 'COMMIT')]);
  await bench.damage(1, (bytes) => bytes.fill('A', 17, 70));
  await bench.restart('a kill');
  expect(await bench.readCommitted()).toEqual([]);

  await bench.giveUp();

  expect(await bench.readCommitted()).toEqual(['2:next']);
});

test('giving up a damaged batch that is too large to be a marker aborts no transaction, even if its header is destroyed', async () => {
  const bench = await new Bench().write([data(4n, 'kept'), batchOf(['x'.repeat(100)]), marker(4n, 'COMMIT')]);
  await bench.damage(1, (bytes) => bytes.fill('A', 0, 70));
  await bench.restart('a kill');

  await bench.giveUp();

  expect(await bench.readCommitted()).toEqual(['0:kept']);
});

test('a transaction marker with a destroyed header can be declared lost while other transactions are open', async () => {
  const bench = await new Bench().write([data(5n, 'kept'), data(4n, 'aborted'), marker(4n, 'ABORT'), marker(5n, 'COMMIT')]);
  await bench.damage(2, (bytes) => bytes.fill('x', 0, 20));
  await bench.restart('a kill');

  await bench.giveUp();

  expect(await bench.readCommitted()).toEqual(['0:kept']);
});

test('a batch whose base offset is too high is detected as damaged, even if the header of the next batch is destroyed', async () => {
  const bench = await new Bench().write(plain());
  await bench.damage(6, (bytes) => (bytes[6]! ^= 1));
  await bench.damage(7, (bytes) => bytes.fill(0, 0, 30));

  await expect(readBatches(bench.log, 12n, 1, 24n)).rejects.toThrow('offsets 12 to 15 are damaged');
});

test.each(endings)(
  'a batch that starts a leader epoch is detected as damaged after %s if a bit flip gives it the previous epoch',
  async (ending) => {
    const bench = await new Bench().write(plain(), (index) => (index < 8 ? 2 : 3));
    await bench.damage(8, (bytes) => (bytes[15]! ^= 1));
    await bench.restart(ending);
    expect(await bench.findUnreadable()).toEqual([16, 17]);

    await bench.repair();

    expect([await bench.findUnreadable(), bench.log.epochs.epochOf(16n)]).toEqual([[], 3]);
  },
);

test.each([0, 255])(
  'if the last bytes before an empty segment are overwritten with %i, only the offsets of these bytes are damaged',
  async (value) => {
    for (const ending of endings) {
      const bench = await new Bench().write(plain());
      bench.log.roll();
      await bench.restart('a clean stop');
      await bench.damage(10, (bytes) => bytes.fill(value));

      for (const start of [1, 2]) {
        await bench.restart(ending);
        expect(await bench.findUnreadable(), `${ending} ${start}`).toEqual([20, 21, 22, 23]);
      }
    }
  },
);

test('after a start with a destroyed batch header, the broker rejects retries of that batch until the log is repaired', async () => {
  const at = (producerId: bigint, baseSequence: number) => batchOf(['value'], { producerId, producerEpoch: 0, baseSequence });
  const bench = await new Bench().write([at(4n, 0), at(4n, 1), at(5n, 0)]);
  await bench.damage(1, (bytes) => bytes.fill('x', 0, 61));
  await bench.restart('a kill');
  const append = (batch: Buffer) => bench.log.append(batch, { leaderEpoch: 2, origin: 'client' });

  expect(() => append(at(4n, 1))).toThrow('may be damaged');
  expect(append(at(5n, 1))).toMatchObject({ firstOffset: 3n });
  await bench.repair();

  expect(append(at(4n, 1))).toMatchObject({ firstOffset: 1n, duplicate: true });
});

test("if a producer's last batch is damaged at startup, its next batch is accepted, but a retry fails until the repair", async () => {
  const at = (baseSequence: number) => batchOf(['value'], { producerId: 4n, producerEpoch: 0, baseSequence });
  const bench = await new Bench().write([at(0), at(1)]);
  await bench.damage(1);
  await bench.restart('a kill');
  const append = (sequence: number) => bench.log.append(at(sequence), { leaderEpoch: 2, origin: 'client' });

  expect(() => append(1)).toThrow('is damaged');
  expect(append(2)).toMatchObject({ firstOffset: 2n });
  await bench.repair();

  expect(append(1)).toMatchObject({ firstOffset: 1n, duplicate: true });
});

test('salvaging a log aborts every transaction whose marker may be lost, even if they outnumber the damaged offsets (S15)', async () => {
  const open = [data(3n, 'open'), data(4n, 'aborted'), data(5n, 'open')];
  const bench = await new Bench().write([...open, marker(4n, 'ABORT'), data(4n, 'next'), marker(4n, 'COMMIT'), batchOf(['last'])]);
  await bench.damage(3);
  const { directory, log } = bench;
  const replica = { topic: 'orders', topicId: log.topicId, partition: 0, leaderEpoch: 3 };

  await directory.salvagePartition(replica, log.config, await directory.scanCorruptPartition(replica));
  bench.log.highWatermark = bench.log.logEndOffset;

  expect(await bench.readCommitted()).toEqual(['6:last']);
});

test('a repair starts again if a reader finds damage in batches that the repair has already copied', async () => {
  const bench = await new Bench().write(plain());
  const { log, world, originals } = bench;
  const content = await contentOf(log);
  await bench.damage(4);
  await bench.findUnreadable();
  const segment = log.segments.list[0]!;
  // The repair verifies the leader epoch of each batch. At the second batch, the disk damages that batch and the next one.
  const check = vi.spyOn(log.epochs, 'describeWrongEpoch').mockImplementation(({ baseOffset }) => {
    if (baseOffset !== originals[1]!.baseOffset) return undefined;
    check.mockRestore();
    for (const index of [1, 2]) world.disk.flipBit(segment.location, index * originals[0]!.sizeInBytes + 69);
    finishSteps(new DamageScan(segment, log.damageScan).search(0, segment.size));
    return undefined;
  });

  const outcome = await bench.repair().catch(String);
  while (log.segments.damagedRanges.length > 0) await bench.repair();
  await bench.restart('the loss of its indexes');

  expect(await contentOf(bench.log)).toEqual(content);
  expect(outcome).toContain('Try again');
});

test('after a power failure during a repair, the range is either damaged or repaired, and the transaction stays aborted', async () => {
  const outcomes = new Set<string>();
  await sweepDiskSteps(1, async (runPartly, seed) => {
    const rest = ['a', 'b', 'c', 'd'].map((text) => batchOf([text.repeat(30)]));
    const bench = await new Bench(seed).write([data(4n, 'aborted'), marker(4n, 'ABORT'), ...rest, data(4n, 'next'), marker(4n, 'COMMIT')]);
    const { world } = bench;
    const committed = await bench.readCommitted();
    for (const index of [1, 5]) await bench.damage(index);
    await bench.restart('the loss of its indexes');

    const running = bench.repair().catch(() => {});
    await runPartly(world.disk, running);
    bench.directory.halt();
    world.disk = world.disk.crash('hostile');
    await running;
    bench.directory = await openDirectory(world, { config });

    outcomes.add(String(await bench.findUnreadable()));
    expect(await bench.readCommitted()).not.toContain('0:aborted');
    while (bench.log.segments.damagedRanges.length > 0) await bench.repair();
    expect(await bench.readCommitted()).toEqual(committed);
  });
  expect([...outcomes]).toEqual(['1,5', '5']);
});
