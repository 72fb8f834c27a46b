/**
 * Hints never cost records. Each case removes any subset of the hint files of a stopped broker, or replaces them with older versions.
 * HINT_CASES sets the number of cases per test, and HINT_SEED the first one.
 */
import { describe, expect, test } from 'vitest';
import { NodeDisk } from '#platform';
import { buildEndTransactionMarker, buildRecordBatch, type RecordBatchInput } from '#protocol';
import { readAllBatches, readCommittedRecords } from '../cleaner/testing.ts';
import { segmentFileName } from '../format/file-names.ts';
import { defaultLogConfig, type LogConfig, type LogDirectory, type PartitionLog } from '../index.ts';
import { batchOf, openDirectory, startWorld, type World } from '../testing.ts';
import { readFiles, readKafkaFiles, writeFile } from './testing.ts';

const firstSeed = Number(process.env.HINT_SEED ?? 1);
const seeds = Array.from({ length: Number(process.env.HINT_CASES ?? 25) }, (_, index) => firstSeed + index);
const timeout = 10_000 + 500 * seeds.length;
const kinds = ['plain', 'compacted', 'transactional'] as const;
type Kind = (typeof kinds)[number];

const isHint = (path: string) => /(-checkpoint|index|\.checksum|\.stamp|\.snapshot|\.kafka_cleanshutdown|\.broker-epoch)$/.test(path);

/** The versions that the hint files have had. */
class Hints {
  readonly #versions = new Map<string, Buffer[]>();

  remember(files: ReadonlyMap<string, Buffer>): void {
    for (const [path, bytes] of files) if (isHint(path)) this.#versions.set(path, [...(this.#versions.get(path) ?? []), bytes]);
  }

  /** Forgets the snapshot at the first segment. Its batches are deleted, so recovery cannot recognize one from before a truncation. */
  forgetFirstSnapshot(log: PartitionLog): void {
    const path = `${log.name}/${segmentFileName(log.segments.list[0]!.baseOffset, '.snapshot')}`;
    const isOfOtherTopic = (bytes: Buffer) => !bytes.includes(Buffer.from(log.topicId, 'base64url'));
    const versions = this.#versions.get(path)?.filter(isOfOtherTopic) ?? [];
    if (versions.length > 0) this.#versions.set(path, versions);
    else this.#versions.delete(path);
  }

  /** Independent choices would rarely combine old files from the same time, which agree with each other. So some cases prefer the oldest. */
  disturb(world: World): void {
    const { disk, random } = world;
    const [removed, replaced] = [[0, 0.1, 0.5, 1][random.below(4)]!, [0, 0.2, 0.6, 1][random.below(4)]!];
    const prefersOldest = random.chance(0.3);
    for (const path of readFiles(disk, '/data', isHint).keys()) if (random.chance(removed)) disk.remove(`/data/${path}`);
    for (const [path, versions] of this.#versions) {
      const directory = `/data/${path}`.replace(/\/[^/]+$/, '');
      if (disk.stat(directory) && random.chance(replaced))
        writeFile(world, `/data/${path}`, versions[prefersOldest ? 0 : random.below(versions.length)]!);
    }
  }
}

const describeRecord = ({ offset, value }: { offset: bigint; value: Buffer | null }) => `${offset}:${value}`;

async function recordsFrom(log: PartitionLog, from: bigint): Promise<string[]> {
  const batches = (await readAllBatches(log)).filter((batch) => !batch.isControl);
  return batches.flatMap((batch) => [...batch.records()].filter(({ offset }) => offset >= from).map(describeRecord));
}

async function committedFrom(log: PartitionLog, from: bigint): Promise<string[]> {
  log.highWatermark = log.logEndOffset;
  return (await readCommittedRecords(log)).filter(({ offset }) => offset >= from).map(describeRecord);
}

/** A batch as the test has appended it. */
interface Written {
  readonly baseOffset: bigint;
  readonly values: readonly string[];
  readonly producerId: bigint;
  readonly marker?: 'COMMIT' | 'ABORT';
}

/** One log with a random history, and a model of it. */
class History {
  readonly #world: World;
  readonly #kind: Kind;
  readonly #config: LogConfig;
  readonly #hints = new Hints();
  #directory!: LogDirectory;
  #log!: PartitionLog;
  #written: Written[] = [];
  #epoch = 0;
  #values = 0;
  #hasTruncated = false;

  constructor(seed: number, kind: Kind) {
    this.#world = startWorld(seed);
    this.#kind = kind;
    const limits = { segmentBytes: 500, indexIntervalBytes: 100, retentionMs: -1, retentionBytes: 2500, fileDeleteDelayMs: 0 };
    this.#config = {
      ...defaultLogConfig,
      ...limits,
      cleanupPolicy: [kind === 'compacted' ? 'compact' : 'delete'],
      minCleanableDirtyRatio: 0,
    };
  }

  async check(end: 'clean stop' | 'kill -9'): Promise<void> {
    const { random } = this.#world;
    this.#directory = await this.#open();
    await this.#createTopic();
    for (let steps = 10 + random.below(60); steps > 0; steps--) {
      await this.#step();
      if (random.chance(0.3)) this.#hints.remember(readFiles(this.#world.disk, '/data', isHint));
    }
    // The kill may come while the new segment exists, and the end of the previous one is only in the journal.
    for (let count = 1 + random.below(5); count > 0; count--) this.#append();
    await this.#log.flush();
    const from = this.#log.logStartOffset;
    if (this.#hasTruncated) this.#hints.forgetFirstSnapshot(this.#log);

    const acknowledged = await recordsFrom(this.#log, from);
    await this.#restart(end, () => this.#hints.disturb(this.#world));

    expect(await recordsFrom(this.#log, from)).toEqual(acknowledged);
    for (const { lastOffset, partitionLeaderEpoch } of await readAllBatches(this.#log))
      expect(this.#log.epochs.epochOf(lastOffset)).toBe(partitionLeaderEpoch);
    await this.#checkTransactions(from);
    for (const producerId of [1n, 2n, 3n, 4n]) this.#append(producerId);
    await this.#log.flush();
    const appended = await recordsFrom(this.#log, from);
    expect(appended.slice(0, acknowledged.length)).toEqual(acknowledged);
    expect(appended.at(-1)).toBe(`${this.#log.logEndOffset - 1n}:${this.#written.at(-1)!.values.at(-1)}`);
    await this.#restart(random.chance(0.5) ? 'clean stop' : 'kill -9');
    expect(await recordsFrom(this.#log, from)).toEqual(appended);
    for (const producerId of [1n, 2n, 3n, 4n]) this.#endTransaction(producerId);
    expect((await this.#checkTransactions(from)).lastStableOffset).toBe(this.#log.logEndOffset);
  }

  /** A read_committed consumer gets no aborted or open records, and all others below the last stable offset. */
  async #checkTransactions(from: bigint): Promise<PartitionLog> {
    const hidden = new Set<string>();
    for (const [index, { producerId, values }] of this.#written.entries()) {
      const outcome = this.#written.slice(index).find((later) => later.producerId === producerId && later.marker)?.marker;
      if (this.#kind === 'transactional' && outcome !== 'COMMIT') for (const value of values) hidden.add(value);
    }
    const committed = await committedFrom(this.#log, from);
    const stable = (await recordsFrom(this.#log, from)).filter((record) => BigInt(record.split(':')[0]!) < this.#log.lastStableOffset);
    expect(committed).toEqual(stable.filter((record) => !hidden.has(record.split(':')[1]!)));
    return this.#log;
  }

  async #step(): Promise<void> {
    const { random, clock } = this.#world;
    const log = this.#log;
    const between = (from: bigint, to: bigint) => from + BigInt(random.below(Number(to - from) + 1));
    const choice = random.below(100);
    if (choice < 45) for (let count = 1 + random.below(3); count > 0; count--) this.#append();
    else if (choice < 57) this.#kind === 'compacted' ? await this.#copyGap() : this.#endTransaction(BigInt(1 + random.below(3)));
    else if (choice < 61) this.#epoch++;
    else if (choice < 70) await log.syncFiles().then(() => this.#directory.checkpoint());
    else if (choice < 76)
      await this.#truncate(() => log.truncateTo(between(log.compaction.cleanedOffset ?? log.logStartOffset, log.logEndOffset)));
    else if (choice < 78) await this.#truncate(() => log.truncateFullyAndStartAt(between(0n, log.logEndOffset + 5n)), 'all');
    else if (choice < 83) await log.incrementLogStartOffset(between(log.logStartOffset, (log.highWatermark = log.logEndOffset)));
    else if (choice < 92) await this.#clean();
    else if (choice < 95) await this.#directory.deletePartition('orders', 0).then(() => this.#createTopic());
    else await this.#restart(random.chance(0.7) ? 'clean stop' : 'kill -9');
    await this.#log.flush();
    await clock.advance(random.chance(0.2) ? 600 : 1);
  }

  #append(producerId = BigInt(1 + this.#world.random.below(3))): void {
    // All values have the same length, so that different histories often have files of the same size.
    const values = Array.from({ length: 1 + this.#world.random.below(2) }, () => `value ${1000 + this.#values++}`);
    const baseSequence = this.#written.reduce((sum, batch) => sum + (batch.producerId === producerId ? batch.values.length : 0), 0);
    const batch = this.#batchOf(values, { producerId, producerEpoch: 0, baseSequence, isTransactional: this.#kind === 'transactional' });
    // A log that has only a marker of a producer expects sequence 0, as in Kafka. A real producer would get a new epoch.
    const last = this.#written.findLast((each) => each.producerId === producerId && !each.marker);
    if (last && last.baseOffset < this.#log.logStartOffset && this.#log.producers.get(producerId)?.batches.length === 0) return;
    const { duplicate, firstOffset } = this.#log.append(batch, { leaderEpoch: this.#epoch, origin: 'client' });
    expect(duplicate).toBe(false);
    this.#written.push({ baseOffset: firstOffset, values, producerId });
  }

  #batchOf(values: readonly string[], options: Partial<RecordBatchInput>): Buffer {
    const { clock, random } = this.#world;
    return buildRecordBatch({
      records: values.map((value) => ({ key: `key ${random.below(6)}`, value })),
      timestamp: clock.now(),
      ...options,
    });
  }

  #endTransaction(producerId: bigint): void {
    const last = this.#written.findLast((batch) => batch.producerId === producerId);
    if (this.#kind !== 'transactional' || !last || last.marker) return;
    const marker = this.#world.random.chance(0.5) ? 'COMMIT' : 'ABORT';
    const batch = buildEndTransactionMarker({
      type: marker,
      producerId,
      producerEpoch: 0,
      coordinatorEpoch: 0,
      timestamp: this.#world.clock.now(),
    });
    const { firstOffset } = this.#log.append(batch, { leaderEpoch: this.#epoch, origin: 'coordinator' });
    this.#written.push({ baseOffset: firstOffset, values: [], producerId, marker });
  }

  /** Appends a batch after a gap, like a follower of a compacted log. */
  async #copyGap(): Promise<void> {
    await this.#log.compaction.allowOffsetGaps();
    const baseOffset = this.#log.logEndOffset + BigInt(1 + this.#world.random.below(5));
    this.#log.appendAsFollower(this.#batchOf([`value ${1000 + this.#values++}`], { baseOffset, leaderEpoch: this.#epoch }));
  }

  async #truncate(truncate: () => Promise<void>, all?: 'all'): Promise<void> {
    await truncate();
    this.#hasTruncated = true;
    const isEmptied = all !== undefined || this.#log.producers.count === 0;
    this.#written = this.#written.filter(({ baseOffset }) => !isEmptied && baseOffset < this.#log.logEndOffset);
    this.#epoch++;
  }

  async #clean(): Promise<void> {
    await this.#log.syncFiles();
    this.#log.highWatermark = this.#log.logEndOffset;
    await (this.#kind === 'compacted' ? this.#directory.clean() : this.#directory.applyRetention());
  }

  async #createTopic(): Promise<void> {
    this.#log = await this.#directory.createPartition('orders', 0, this.#world.random.bytes(16).toString('base64url'), this.#config);
    this.#written = [];
    this.#epoch = 0;
    this.#append();
  }

  async #restart(end: 'clean stop' | 'kill -9', whileStopped?: () => void): Promise<void> {
    await (end === 'clean stop' ? this.#directory.close() : this.#directory.halt());
    this.#world.disk = this.#world.disk.restart();
    whileStopped?.();
    this.#hints.remember(readFiles(this.#world.disk, '/data', isHint));
    this.#directory = await this.#open();
    expect(this.#directory.failedPartitions()).toEqual([]);
    this.#log = this.#directory.partition('orders', 0)!;
    this.#log.updateConfig(this.#config);
  }

  /** Like a broker, recovery does not know that the topic is compacted. */
  #open(): Promise<LogDirectory> {
    const journalFileBytes = this.#world.random.chance(0.2) ? 0 : 256 * 1024;
    return openDirectory(this.#world, { config: { ...this.#config, cleanupPolicy: ['delete'] }, journalFileBytes });
  }
}

async function forEachSeed(check: (seed: number) => Promise<void>): Promise<void> {
  for (const seed of seeds) {
    await check(seed).catch((error: Error) => {
      error.message = `HINT_SEED=${seed}: ${error.message}`;
      throw error;
    });
  }
}

describe.each(['clean stop', 'kill -9'] as const)('with missing or older hint files after a %s', (end) => {
  test.for(kinds)('a %s log keeps every acknowledged record', { timeout }, (kind) =>
    forEachSeed((seed) => new History(seed, kind).check(end)),
  );

  test('recovery keeps every record of plain, compacted and transactional logs that Apache Kafka has written', { timeout }, () => {
    const name = end === 'clean stop' ? '2-stopped' : '3-killed';
    const files = readKafkaFiles(name);
    const hints = new Hints();
    for (const older of end === 'clean stop' ? (['1-stopped'] as const) : (['1-stopped', '2-stopped'] as const))
      hints.remember(readKafkaFiles(older));
    const lines = new NodeDisk().readFile(`test/compatibility/golden/kafka-histories/${name}.txt`).toString().trim().split('\n');

    return forEachSeed(async (seed) => {
      const world = startWorld(seed);
      for (const [path, bytes] of files) writeFile(world, `/data/${path}`, bytes);
      hints.disturb(world);

      for (const start of [0, 1]) {
        const directory = await openDirectory(world);
        expect([directory.failedPartitions(), directory.quarantine.items]).toEqual([[], []]);
        for (const topic of kinds) {
          const log = directory.partition(topic, 0)!;
          const expected = lines.filter((line) => line.startsWith(`${topic} `)).map((line) => line.slice(topic.length + 1));
          // In the transactional log, the open transaction hides the new record.
          if (start === 1 && topic !== 'transactional') expected.push(`${log.logEndOffset - 1n}:new`);
          expect(await committedFrom(log, BigInt(expected[0]!.split(':')[0]!))).toEqual(expected);
          if (start === 1) expect((await recordsFrom(log, 0n)).at(-1)).toBe(`${log.logEndOffset - 1n}:new`);
          log.append(batchOf(['new']), { leaderEpoch: 10, origin: 'client' });
          await log.flush();
        }
        await (world.random.chance(0.5) ? directory.close() : directory.halt());
        world.disk = world.disk.restart();
      }
    });
  });
});

test.for(['the stamp of the new topic', 'the stamp of the deleted topic', 'no stamp'] as const)(
  "a deleted topic's leader epochs, with %s next to them, do not make an intact batch look damaged",
  async (stamp) => {
    const world = startWorld();
    const path = '/data/orders-0/leader-epoch-checkpoint';
    const writeTopic = async (leaderEpochs: readonly number[]) => {
      const directory = await openDirectory(world);
      await directory.deletePartition('orders', 0);
      const log = await directory.createPartition('orders', 0, world.random.bytes(16).toString('base64url'), defaultLogConfig);
      for (const leaderEpoch of leaderEpochs) log.append(batchOf(['value']), { leaderEpoch, origin: 'client' });
      await directory.close();
      return readFiles(world.disk, '/data/orders-0');
    };
    // With the old leader epochs, the second batch of the new topic looks as if a bit flip had lowered its epoch.
    const old = await writeTopic([0, 1, 1]);
    await writeTopic([0, 0, 1]);
    writeFile(world, path, old.get('leader-epoch-checkpoint')!);
    if (stamp === 'the stamp of the deleted topic') writeFile(world, `${path}.stamp`, old.get('leader-epoch-checkpoint.stamp')!);
    if (stamp === 'no stamp') world.disk.remove(`${path}.stamp`);

    const log = (await openDirectory(world)).partition('orders', 0)!;

    expect(await recordsFrom(log, 0n)).toEqual(['0:value', '1:value', '2:value']);
    expect(log.epochs.epochOf(1n)).toBe(0);
  },
);
