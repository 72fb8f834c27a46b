/** A gap next to a segment is damage, unless files show who has made it (S14). */
import { describe, expect, test, vi } from 'vitest';
import { DiskError } from '#platform';
import { batchesIn, buildRecordBatch } from '#protocol';
import { listRecords, readAllBatches } from '../cleaner/testing.ts';
import { segmentFileName } from '../format/file-names.ts';
import { encodeProducerSnapshot } from '../format/producer-snapshot.ts';
import { defaultLogConfig, type LogConfig, type LogDirectory, type LogDirectoryOptions, type Patch, verifyCopy } from '../index.ts';
import { openDirectory, readBatches, startWorld, sweepDiskSteps, topicId } from '../testing.ts';
import { readFiles, recordFindings, writeFile } from './testing.ts';

const histories = ['never cleaned', 'cleaned', 'cleaned twice', 'copied with gaps', 'started within a batch'] as const;
const endings = ['shutdown', 'kill'] as const;
const kinds: readonly { policy: LogConfig['cleanupPolicy']; history: (typeof histories)[number]; later?: LogConfig['cleanupPolicy'] }[] = [
  { policy: ['delete'], history: 'never cleaned' },
  { policy: ['compact'], history: 'never cleaned' },
  { policy: ['compact'], history: 'cleaned' },
  { policy: ['compact'], history: 'copied with gaps' },
  { policy: ['compact', 'delete'], history: 'cleaned twice' },
  { policy: ['compact', 'delete'], history: 'started within a batch' },
  { policy: ['compact'], history: 'cleaned', later: ['delete'] },
];

class Bench {
  readonly world = startWorld();
  directory!: LogDirectory;
  config = { ...defaultLogConfig, segmentBytes: 400, minCleanableDirtyRatio: 0, fileDeleteDelayMs: 0 };

  get log() {
    return this.directory.partition('orders', 0)!;
  }

  get disk() {
    return this.world.disk;
  }

  /** Writes four batches per segment. The last batch of a segment has only keys that later batches replace. */
  async create({ policy, history, later = policy }: (typeof kinds)[number], { isActiveEmpty = false, journalFileBytes = 0 } = {}) {
    this.config = { ...this.config, cleanupPolicy: policy };
    await this.start({ journalFileBytes });
    const metadata = await this.directory.createPartition('__cluster_metadata', 0, 'AAAAAAAAAAAAAAAAAAAAAQ');
    await metadata.syncFiles();
    const log = await this.directory.createPartition('orders', 0, topicId, this.config);
    for (let index = 0; index < 24; index++) {
      if (index % 4 === 0) log.roll();
      const records = ['a', 'b'].map((key) => ({ key: index % 4 === 3 ? key : `${key}${index}`, value: `${index}` }));
      const baseOffset = log.logEndOffset + (history === 'copied with gaps' ? 3n : 0n);
      log.appendAsFollower(
        buildRecordBatch({ records, baseOffset, leaderEpoch: Math.floor(index / 7), timestamp: this.world.clock.now() }),
      );
      await (journalFileBytes > 0 && index > 0 ? log.flush() : log.syncFiles());
      log.highWatermark = log.logEndOffset;
      if (history === 'cleaned twice' && index === 12) await this.directory.clean();
    }
    if (isActiveEmpty) log.roll();
    await log.syncFiles();
    if (history.startsWith('cleaned')) await this.directory.clean();
    if (history === 'started within a batch') await log.incrementLogStartOffset(9n);
    await this.world.clock.advance(1);
    this.config = { ...this.config, cleanupPolicy: later };
    return this;
  }

  async stop(ending: (typeof endings)[number]): Promise<void> {
    await (ending === 'shutdown' ? this.directory.close() : this.directory.checkpoint());
    this.world.disk = this.disk.restart();
  }

  async start(options: Partial<LogDirectoryOptions> = {}): Promise<void> {
    this.directory = await openDirectory(this.world, { config: this.config, ...options });
  }

  /** Copies the files of a stopped bench. That is much cheaper than writing the same log again. */
  copy(): Bench {
    const copy = Object.assign(new Bench(), { config: this.config });
    for (const [file, bytes] of readFiles(this.disk, '/data')) writeFile(copy.world, `/data/${file}`, bytes);
    return copy;
  }

  remove(pattern: RegExp): void {
    for (const file of readFiles(this.disk, '/data').keys()) if (pattern.test(file)) this.disk.remove(`/data/${file}`);
  }

  /** Keeps the first batch of a log file, and some more bytes. */
  shorten(path: string, moreBytes: number): void {
    const bytes = Buffer.from(this.disk.readFile(path));
    writeFile(this.world, path, bytes.subarray(0, [...batchesIn(bytes)][0]!.sizeInBytes + moreBytes));
  }

  /** Repairs all damaged ranges from these batches. */
  async repair(records: Buffer): Promise<void> {
    const { log } = this;
    for (const range of log.segments.damagedRanges) {
      const copy = { startOffset: 0n, endOffset: log.logEndOffset, records, purgedOffset: 0n };
      const patch = verifyCopy(copy, range, { epochs: log.epochs, hasGaps: log.compaction.hasGaps, purgedOffset: 0n });
      await this.directory.damagedLogs.repair(log, [range], [patch as Patch]);
    }
  }
}

const stemOf = (path: string) => path.slice(-24, -4);
const losses: Record<string, (bench: Bench, path: string) => unknown> = {
  removed: ({ disk }, path) => disk.remove(path),
  'removed with its side files': (bench, path) => bench.remove(new RegExp(`orders-0/${stemOf(path)}\\.(?!log-start)`)),
  emptied: ({ world }, path) => writeFile(world, path, Buffer.alloc(0)),
  'emptied with its side files': ({ world, disk }, path) => {
    for (const name of disk.list('/data/orders-0'))
      if (name.startsWith(stemOf(path))) writeFile(world, `/data/orders-0/${name}`, Buffer.alloc(0));
  },
  'shortened after a batch': (bench, path) => bench.shorten(path, 0),
  'shortened within a batch': (bench, path) => bench.shorten(path, 65),
  'shortened, without checksums and markers': (bench, path) => {
    bench.shorten(path, 0);
    bench.remove(/checksum|cleanshutdown|broker-epoch|cleaner-offset/);
  },
};

describe.each(endings)('after a %s', (ending) => {
  describe.each(kinds)('a log with policy $policy (later: $later) that was $history', (kind) => {
    test.each([
      { position: 'first', index: 0, isActiveEmpty: false },
      { position: 'middle', index: 2, isActiveEmpty: false },
      { position: 'last closed', index: -2, isActiveEmpty: false },
      { position: 'last non-empty', index: -2, isActiveEmpty: true },
    ])('a log that has lost its $position segment has a damaged range until it is repaired', async ({ index, isActiveEmpty }) => {
      const intact = await new Bench().create(kind, { isActiveEmpty });
      const { logStartOffset, logEndOffset, segments } = intact.log;
      const expected = await listRecords(intact.log);
      const copy = Buffer.concat((await readAllBatches(intact.log)).map(({ buffer }) => buffer));
      const { location, endOffset } = segments.list.at(index)!;
      await intact.stop(ending);

      for (const [loss, lose] of Object.entries(losses)) {
        const bench = intact.copy();
        lose(bench, location);

        for (const _ of [1, 2]) {
          await bench.start();
          expect(bench.log, loss).toMatchObject({ logStartOffset, logEndOffset, segments: { damagedRanges: [{ endOffset }] } });
          await expect(listRecords(bench.log), loss).rejects.toThrow('are damaged');
          await expect(readBatches(bench.log, endOffset - 1n, 1000, logEndOffset), loss).rejects.toThrow('are damaged');
          await bench.stop(ending);
        }

        // Without a side file, the offset of the first batch is unknown. The replica then copies the whole log.
        if (kind.history === 'started within a batch' && index === 0 && loss === 'removed with its side files') continue;
        await bench.start();
        await bench.repair(copy);
        await bench.stop(ending);
        await bench.start();
        expect([await listRecords(bench.log), bench.directory.damagedLogs.all], loss).toEqual([expected, []]);
      }
    });

    test('a log reports the loss of its active segment, so that the replica leaves the ISR', async () => {
      const intact = await new Bench().create(kind);
      await intact.stop(ending);

      for (const [loss, lose] of Object.entries(losses)) {
        const bench = intact.copy();
        lose(bench, intact.log.segments.active.location);
        const reported = recordFindings(bench.world);

        await bench.start();

        expect(reported, loss).toContain('shortenedLog');
        expect(bench.directory.lostPartitions, loss).toMatchObject([{ topic: 'orders' }]);
        expect(bench.directory.quarantine.items, `doctor lists the loss: ${loss}`).toMatchObject([{ partition: 'orders-0' }]);
      }
    });

    test('a log stays intact if it loses its checkpoints, indexes and snapshots, but keeps its .log files', async () => {
      const bench = await new Bench().create(kind);
      const expected = await listRecords(bench.log);
      await bench.stop(ending);
      bench.remove(/index$|checksum|snapshot|checkpoint|cleanshutdown|broker-epoch/);

      await bench.start();

      expect([await listRecords(bench.log), bench.directory.lostPartitions]).toEqual([expected, []]);
    });
  });
});

test.each([
  { journal: 'all later records', lacksOne: false },
  { journal: 'only some later records', lacksOne: true },
])('an emptied segment does not cause the loss of later segments if the journal has $journal', async ({ lacksOne }) => {
  const bench = await new Bench().create(kinds[1]!, { journalFileBytes: 1024 * 1024 });
  const { log } = bench;
  if (lacksOne) {
    log.updateConfig({ ...bench.config, flush: 'os' });
    log.appendAsFollower(buildRecordBatch({ records: [{ key: 'c', value: '' }], baseOffset: log.logEndOffset, leaderEpoch: 3 }));
    await log.syncFiles();
  }
  await bench.stop('kill');
  writeFile(bench.world, log.segments.list[2]!.location, Buffer.alloc(0));

  await bench.start();

  expect([bench.log.logEndOffset, bench.log.segments.damagedRanges.length]).toEqual([log.logEndOffset, Number(lacksOne)]);
});

test('retention deletes a segment whose file was emptied, and also the later segments', async () => {
  const bench = await new Bench().create(kinds[0]!);
  await bench.stop('shutdown');
  writeFile(bench.world, bench.log.segments.list[1]!.location, Buffer.alloc(0));
  bench.config.retentionBytes = 1;
  await bench.start();

  await bench.directory.applyRetention();

  expect([bench.log.segments.count, bench.directory.damagedLogs.all]).toEqual([1, []]);
});

test('a power failure during DeleteRecords causes no damage, even if the disk has no room for the checkpoint', () =>
  sweepDiskSteps(2, async (runPartly) => {
    const bench = await new Bench().create(kinds[0]!);
    await bench.directory.checkpoint();
    const { disk } = bench;
    const replace = disk.replace.bind(disk);
    disk.replace = (path, bytes) =>
      path.includes('checkpoint') ? Promise.reject(new DiskError('ENOSPC', path, 'full')) : replace(path, bytes);

    await runPartly(disk, bench.log.incrementLogStartOffset(30n));
    bench.world.disk = disk.crash('hostile');
    await bench.start();

    expect([bench.directory.damagedLogs.all, bench.directory.lostPartitions]).toEqual([[], []]);
  }));

describe('a log of ours that Apache Kafka has compacted', () => {
  const snapshotOfKafka = (bench: Bench) =>
    writeFile(bench.world, `/data/orders-0/${segmentFileName(48n, '.snapshot')}`, encodeProducerSnapshot([]));
  const checkpointOfKafka = (bench: Bench) =>
    writeFile(bench.world, '/data/recovery-point-offset-checkpoint', Buffer.from('0\n1\norders 0 48\n'));

  /** Kafka has merged segment 1 into the unchanged segment 0, emptied segment 2, and removed the end of the last closed one. */
  async function compactLikeKafka() {
    const bench = await new Bench().create(kinds[1]!, { isActiveEmpty: true });
    const expected = (await listRecords(bench.log)).filter((_, offset) => offset < 8 || (offset >= 24 && offset < 42));
    const paths = bench.log.segments.list.map(({ location }) => location);
    await bench.stop('shutdown');
    bench.remove(/0{19}8\.(log|index|timeindex|snapshot)/);
    writeFile(bench.world, paths[2]!, Buffer.alloc(0));
    bench.shorten(paths[5]!, 0);
    return { bench, expected };
  }

  async function expectIntact(bench: Bench, expected: string[], options: Partial<LogDirectoryOptions> = {}): Promise<void> {
    for (const ending of ['kill', 'shutdown', 'kill'] as const) {
      await bench.start(options);
      expect([await listRecords(bench.log), bench.log.logEndOffset, bench.directory.lostPartitions]).toEqual([expected, 48n, []]);
      await bench.stop(ending);
    }
  }

  test.each([
    { evidence: "Kafka's recovery points", leave: checkpointOfKafka },
    { evidence: "Kafka's snapshot", leave: snapshotOfKafka },
    { evidence: 'the missing format file', leave: (bench: Bench) => bench.remove(/kafka-lite-format/) },
    { evidence: 'a crash before adopt', leave: (bench: Bench) => bench.remove(/cleanshutdown/), isMigration: true },
  ])(
    'given $evidence, recovery accepts a log that Kafka has compacted, and still detects later damage',
    async ({ leave, isMigration = false }) => {
      const { bench, expected } = await compactLikeKafka();
      leave(bench);

      await expectIntact(bench, expected, { isMigration });

      writeFile(bench.world, bench.log.segments.list[1]!.location, Buffer.alloc(0));
      await bench.start();
      expect(bench.log.segments.damagedRanges).toHaveLength(1);
    },
  );

  test('a log that Kafka has compacted stays intact after a power failure at any point of the first start', () =>
    sweepDiskSteps(1, async (runPartly) => {
      const { bench, expected } = await compactLikeKafka();
      checkpointOfKafka(bench);
      bench.disk.syncAll();

      const lock = vi.spyOn(bench.disk, 'lock');
      const opening = openDirectory(bench.world, { config: bench.config });
      while (lock.mock.calls.length === 0) await null;
      await runPartly(bench.disk, opening);
      bench.world.disk = bench.disk.crash('hostile');

      await expectIntact(bench, expected);
    }));

  test('a log that Kafka has compacted stays intact if the first start could not read it', async () => {
    const { bench, expected } = await compactLikeKafka();
    for (const leave of [checkpointOfKafka, snapshotOfKafka]) leave(bench);
    bench.disk.failNext('read', 'EIO', { path: 'orders-0/0', times: 100 });
    await bench.start();
    expect(bench.directory.failedPartitions()).toHaveLength(1);
    bench.disk.clearFailures();
    await bench.stop('kill');

    await expectIntact(bench, expected);
  });
});

test('segments that recovery has deleted are not damage after the log start offset checkpoint is lost', async () => {
  const bench = await new Bench().create(kinds[0]!);
  await bench.log.incrementLogStartOffset(3n);
  await bench.directory.checkpoint();
  const before = readFiles(bench.disk, '/data/orders-0');
  await bench.log.incrementLogStartOffset(16n);
  await bench.stop('kill');
  // A power failure keeps the checkpoint, and undoes the changes in the partition's directory.
  bench.remove(/orders-0\//);
  for (const [file, bytes] of before) writeFile(bench.world, `/data/orders-0/${file}`, bytes);
  await bench.start();
  expect(bench.log.segments.list[0]!.baseOffset).toBe(16n);

  bench.world.disk = bench.disk.restart();
  bench.remove(/log-start-offset-checkpoint/);
  for (const [file, bytes] of before) if (file.startsWith('leader-epoch')) writeFile(bench.world, `/data/orders-0/${file}`, bytes);
  await bench.start();
  expect(bench.log.segments.damagedRanges).toEqual([]);
  expect(bench.log.logStartOffset).toBe(16n);
});
