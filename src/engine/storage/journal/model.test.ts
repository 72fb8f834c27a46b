import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import type { CrashMode } from '#simulated';
import { defaultLogConfig } from '../format/log-config.ts';
import type { LogDirectory, LogDirectoryOptions, PartitionLog } from '../index.ts';
import { batchOf, contentOf, openDirectory, startWorld, topicId, type World } from '../testing.ts';

const config = { ...defaultLogConfig, segmentBytes: 12_000, indexIntervalBytes: 200 };
const partitions = [0, 1, 2];
const steps = 150;
/** Values of log.journal.file.bytes after a restart. With 128 KiB, the journal switches files before they reach their maximum size. */
const journalSizes = [0, 32 * 1024, 32 * 1024, 32 * 1024, 128 * 1024];

/** One log with the records that it must contain. */
interface ModelLog {
  log: PartitionLog;
  /** The index in the array is the offset. */
  expected: string[];
  /** Log start offset. */
  start: number;
  /** Number of records that a power failure must not remove. */
  flushed: number;
  epoch: number;
}

/** Runs random operations on several logs that share a small journal. After each restart, compares the logs with the model. */
class JournalRun {
  readonly #random: SeededRandom;
  readonly #world: World;
  readonly #logs: ModelLog[] = [];
  #directory!: LogDirectory;
  #records = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(`journal ${seed}`);
    this.#world = startWorld(seed);
  }

  async run(): Promise<void> {
    this.#directory = await openDirectory(this.#world, { config });
    for (const partition of partitions)
      this.#logs.push({ log: await this.#create(partition), expected: [], start: 0, flushed: 0, epoch: 0 });
    for (let step = 0; step < steps; step++) await this.#step(this.#random.below(partitions.length));
  }

  async #step(partition: number): Promise<void> {
    const model = this.#logs[partition]!;
    const draw = this.#random.below(100);
    if (draw < 75) await this.#append(model);
    else if (draw < 82) await this.#truncate(model);
    else if (draw < 84) await this.#replace(partition);
    else if (draw < 86) await this.#deleteRecords(model);
    else if (draw < 88) this.#world.disk.failNext('write', 'ENOSPC', { path: 'journal' });
    else if (draw < 91) await this.#retryWhileFull(() => this.#directory.checkpoint());
    else if (draw < 94) await this.#world.clock.advance(500);
    else if (draw < 96) await this.#failFsync();
    else if (draw < 98) await this.#kill();
    else await this.#cutPower();
  }

  async #append(model: ModelLog): Promise<void> {
    const { log, epoch, expected } = model;
    const text = `${this.#records++}${'x'.repeat(this.#random.below(this.#random.chance(0.15) ? 9000 : 100))}`;
    await this.#retryWhileFull(async () => log.append(batchOf([text]), { leaderEpoch: epoch, origin: 'client' }));
    const upTo = expected.push(`${expected.length}:${text}`);
    const flushed = this.#retryWhileFull(() => log.flush()).then(() => {
      if (model.log === log && model.epoch === epoch && upTo > model.flushed) model.flushed = upTo;
    });
    flushed.catch(() => {});
    if (this.#random.chance(0.6)) await flushed;
  }

  async #truncate(model: ModelLog): Promise<void> {
    const end = Math.max(model.start, model.expected.length - this.#random.below(12));
    model.flushed = Math.min(model.flushed, end);
    model.epoch++;
    const truncated = model.log.truncateTo(BigInt(end));
    await truncated.catch(() => this.#retryWhileFull(() => model.log.syncFiles()));
    model.expected.length = end;
  }

  async #deleteRecords(model: ModelLog): Promise<void> {
    const { log } = model;
    log.highWatermark = log.logEndOffset;
    model.start = Math.max(model.start, model.expected.length - this.#random.below(3));
    await this.#retryWhileFull(() => log.incrementLogStartOffset(BigInt(model.start)));
  }

  /** Deletes a partition and creates it again with the same topic id, as after two reassignments. */
  async #replace(partition: number): Promise<void> {
    await this.#directory.deletePartition('orders', partition);
    const log = await this.#create(partition);
    this.#logs[partition] = { log, expected: [], start: 0, flushed: 0, epoch: 0 };
  }

  async #kill(): Promise<void> {
    this.#world.disk.clearFailures();
    this.#world.disk = this.#world.disk.restart();
    await this.#reopen();
  }

  /** Lets an fsync fail, which takes the data directory offline. Then restarts the broker, but not the machine. */
  async #failFsync(): Promise<void> {
    const paths = ['journal', '.log', '.snapshot', 'partition.metadata', 'orders-1/'];
    this.#world.disk.failNext('sync', 'EIO', { path: paths[this.#random.below(paths.length)]!, after: this.#random.below(3) });
    for (const { log } of this.#logs) await Promise.allSettled([log.flush(), log.syncFiles()]);
    await this.#kill();
  }

  /** Simulates a power failure, sometimes during the start after a kill. */
  async #cutPower(): Promise<void> {
    this.#world.disk.clearFailures();
    if (this.#random.chance(0.3)) {
      this.#world.disk = this.#world.disk.restart();
      openDirectory({ ...this.#world }, { config }).catch(() => {});
      for (let turns = this.#random.below(400); turns > 0; turns--) await null;
    }
    const modes: readonly CrashMode[] = ['strict', 'ordered', 'hostile'];
    this.#world.disk = this.#world.disk.crash(modes[this.#random.below(modes.length)]!);
    await this.#reopen();
  }

  async #reopen(): Promise<void> {
    while (this.#random.chance(0.2)) await this.#startWithUnreadablePartition();
    if (this.#random.chance(0.3)) this.#world.disk.setFreeBytes(this.#random.below(5000));
    const journalFileBytes = journalSizes[this.#random.below(journalSizes.length)]!;
    this.#directory = await this.#openAfterFreeingSpace({ config, journalFileBytes });
    expect(this.#directory.failedPartitions()).toEqual([]);
    for (const [partition, model] of this.#logs.entries()) {
      // A power failure may remove a partition whose records were never flushed.
      model.log = this.#directory.partition('orders', partition) ?? (await this.#create(partition));
      const content = await contentOf(model.log);
      const end = Number(model.log.logEndOffset);
      expect(content).toEqual(model.expected.slice(model.start, end));
      expect(end).toBeGreaterThanOrEqual(model.flushed);
      model.expected.length = end;
      model.flushed = end;
      model.epoch++;
    }
  }

  /** Starts and stops the broker while the files of one partition cannot be read. The next start must restore its records. */
  async #startWithUnreadablePartition(): Promise<void> {
    this.#world.disk.failNext('open', 'EACCES', { path: `orders-${this.#random.below(partitions.length)}/0`, times: 1000 });
    const directory = await this.#openAfterFreeingSpace({ config });
    this.#world.disk.clearFailures();
    if (this.#random.chance(0.5)) await directory.close();
    this.#world.disk = this.#random.chance(0.5) ? this.#world.disk.restart() : this.#world.disk.crash('strict');
  }

  /** Frees only as many bytes as the error of a full disk asks for. */
  async #openAfterFreeingSpace(options: Partial<LogDirectoryOptions>): Promise<LogDirectory> {
    try {
      return await openDirectory(this.#world, options);
    } catch (error) {
      const bytes = /Free (\d+) bytes/.exec(String(error))?.[1];
      if (bytes === undefined) throw error;
      this.#world.disk.setFreeBytes(Number(bytes));
      return openDirectory(this.#world, options);
    }
  }

  #create(partition: number): Promise<PartitionLog> {
    return this.#retryWhileFull(() => this.#directory.createPartition('orders', partition, topicId, config));
  }

  /** Repeats an operation while the disk is full, and sometimes frees space. */
  async #retryWhileFull<Result>(act: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await act();
      } catch (error) {
        if (!String(error).includes('is full')) throw error;
        if (this.#random.chance(0.3)) this.#world.disk.setFreeBytes(undefined);
      }
    }
  }
}

test('several logs that share a journal keep all flushed records, and truncated or deleted records never reappear', async () => {
  for (let seed = 1; seed <= 10; seed++) await new JournalRun(seed).run();
}, 60_000);
