import { expect, test } from 'vitest';
import { batchesIn, buildRecordBatch } from '#protocol';
import { maxWriteDelayMs } from '../disk/background-writes.ts';
import { defaultLogConfig, type LogConfig } from '../format/log-config.ts';
import { type LogDirectory, NoSpaceError, type PartitionLog } from '../index.ts';
import { openDirectory, readBatches, startSlowWorld, type World, waitForDisk } from '../testing.ts';

const steps = 250;
const base: LogConfig = { ...defaultLogConfig, segmentBytes: 30_000, indexIntervalBytes: 200 };
const configs: Record<string, LogConfig> = {
  plain: base,
  limited: { ...base, retentionBytes: 60_000 },
  compacted: { ...base, cleanupPolicy: ['compact'], minCleanableDirtyRatio: 0.01, deleteRetentionMs: 0 },
};

/** One log with the records that it must contain. */
interface ModelLog {
  readonly topic: string;
  log: PartitionLog;
  /** The index in the array is the offset. */
  expected: { readonly key: string; readonly text: string }[];
  /** Log start offset that a crash must not lower. */
  start: number;
  /** Number of records that a crash must not remove. */
  flushed: number;
  epoch: number;
}

/**
 * Runs compaction, retention, DeleteRecords, truncations, and deletions of partitions on a slow disk, which is sometimes full. Background
 * writes overlap with all of them. After each restart, compares the logs with the model.
 */
class ChangesRun {
  readonly #world: World;
  readonly #logs: ModelLog[] = [];
  #directory!: LogDirectory;
  #records = 0;
  #isFull = false;

  constructor(seed: number) {
    this.#world = startSlowWorld(seed);
  }

  async run(): Promise<void> {
    this.#directory = await this.#open();
    for (const topic of Object.keys(configs))
      this.#logs.push({ topic, log: await this.#create(topic), expected: [], start: 0, flushed: 0, epoch: 0 });
    for (let step = 0; step < steps; step++) await this.#step(this.#logs[this.#world.random.below(this.#logs.length)]!);
    await this.#restart('kill');
  }

  async #step(model: ModelLog): Promise<void> {
    const { random, clock } = this.#world;
    // The clock runs faster than the simulated disk, so that a slow fsync can look like a hung disk.
    for (const { monitor } = this.#directory; monitor.state === 'hung'; monitor.check()) await waitForDisk();
    const draw = random.below(100);
    if (draw < 66) await this.#append(model);
    else if (draw < 70) await this.#truncate(model);
    else if (draw < 73) await this.#deleteRecords(model);
    else if (draw < 76) await this.#overlap(this.#directory.applyRetention());
    else if (draw < 80) await this.#overlap(this.#directory.clean());
    else if (draw < 82) await this.#replace(model);
    else if (draw < 85) this.#changeFreeSpace(!this.#isFull);
    else if (draw < 95) await clock.advance(maxWriteDelayMs);
    else await this.#restart(draw < 98 ? 'kill' : 'power failure');
  }

  async #append(model: ModelLog): Promise<void> {
    const { random, clock } = this.#world;
    const { log, epoch, expected } = model;
    const record = {
      key: String(random.below(8)),
      text: `${this.#records++}${'x'.repeat(random.below(random.chance(0.2) ? 20_000 : 300))}`,
    };
    const batch = buildRecordBatch({ records: [{ key: record.key, value: record.text }], timestamp: clock.now() });
    try {
      log.append(batch, { leaderEpoch: epoch, origin: 'client' });
    } catch (error) {
      this.#assertDiskFull(error);
      return;
    }
    const upTo = expected.push(record);
    const flushed = log.flush().then(() => {
      if (model.log !== log || model.epoch !== epoch) return;
      model.flushed = Math.max(model.flushed, upTo);
      log.highWatermark = BigInt(model.flushed);
    });
    await this.#overlap(flushed);
  }

  /** Truncates records that were not flushed, because compaction relies on all others. */
  async #truncate(model: ModelLog): Promise<void> {
    const { expected, flushed, log } = model;
    const end = Math.max(flushed, expected.length - this.#world.random.below(12));
    model.epoch++;
    expected.length = end;
    await this.#repeatWithSpace(() => log.truncateTo(BigInt(end)));
  }

  async #deleteRecords(model: ModelLog): Promise<void> {
    const { log, epoch } = model;
    const start = Number(log.logStartOffset);
    const offset = start + this.#world.random.below(Math.max(start, Number(log.highWatermark)) - start + 1);
    const deleted = log.incrementLogStartOffset(BigInt(offset)).then(() => {
      if (model.log === log && model.epoch === epoch) model.start = Math.max(model.start, offset);
    });
    await this.#overlap(deleted);
  }

  /** Deletes a partition and creates it again with the same topic id, as after two reassignments. */
  async #replace(model: ModelLog): Promise<void> {
    const deleted = this.#repeatWithSpace(() => this.#directory.deletePartition(model.topic, 0));
    if (this.#world.random.chance(0.5)) await deleted;
    Object.assign(model, { log: await this.#create(model.topic), expected: [], start: 0, flushed: 0 });
    await deleted;
  }

  #changeFreeSpace(isFull: boolean): void {
    this.#isFull = isFull;
    this.#world.disk.setFreeBytes(isFull ? this.#world.random.below(30_000) : undefined);
    this.#directory.monitor.check();
  }

  /** Ends the broker, and opens the data directory again, sometimes while the disk is still full. */
  async #restart(how: 'kill' | 'power failure'): Promise<void> {
    const { disk, random } = this.#world;
    // Ignore flushes that end from now on, because nobody would receive their results.
    for (const model of this.#logs) model.epoch++;
    this.#world.disk = how === 'kill' ? disk.restart() : disk.crash('hostile');
    if (random.chance(0.5)) this.#changeFreeSpace(false);
    this.#directory = await this.#open().catch((error: unknown) => {
      if (!this.#isFull || !String(error).includes('Do not delete the journal')) throw error;
      this.#changeFreeSpace(false);
      return this.#open();
    });
    expect(this.#directory.failedPartitions()).toEqual([]);
    for (const model of this.#logs) {
      // A power failure may remove a partition whose records were never flushed.
      model.log = this.#directory.partition(model.topic, 0) ?? (await this.#create(model.topic));
      await this.#compare(model);
    }
  }

  async #compare(model: ModelLog): Promise<void> {
    const { topic, log, expected, flushed } = model;
    const start = Number(log.logStartOffset);
    const end = Number(log.logEndOffset);
    expect(start, topic).toBeGreaterThanOrEqual(model.start);
    expect(end, topic).toBeGreaterThanOrEqual(flushed);
    expect(end, topic).toBeLessThanOrEqual(expected.length);
    const found = await readAll(log);
    const laterKeys = new Set<string>();
    for (let offset = end - 1; offset >= start; offset--) {
      const { key, text } = expected[offset]!;
      const isCompacted = topic === 'compacted' && laterKeys.has(key) && !found.has(offset);
      if (!isCompacted && found.get(offset) !== text) expect.fail(`${topic}, offset ${offset}: ${found.get(offset)} instead of ${text}`);
      laterKeys.add(key);
    }
    expected.length = end;
    Object.assign(model, { start, flushed: end });
  }

  #create(topic: string): Promise<PartitionLog> {
    const topicId = Buffer.from(topic.padEnd(16)).toString('base64url');
    return this.#repeatWithSpace(() => this.#directory.createPartition(topic, 0, topicId, configs[topic]));
  }

  #open(): Promise<LogDirectory> {
    // A small cache, so that some records are evicted before they are written.
    const options = { journalFileBytes: 64 * 1024, tailCacheBytes: 160 * 1024 };
    return openDirectory({ ...this.#world }, { ...options, configFor: (topic) => configs[topic] });
  }

  /** Waits for an operation, or lets it overlap with the next ones. Ignores that the disk is full, or that the broker has ended. */
  async #overlap(operation: Promise<unknown>): Promise<void> {
    if (this.#world.random.chance(0.5)) operation.catch(() => {});
    else await operation.catch((error) => this.#assertDiskFull(error));
  }

  /** Repeats an operation with free space if the disk is full, or if compaction is replacing a segment. */
  async #repeatWithSpace<Result>(act: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await act();
      } catch (error) {
        if (!String(error).includes('the log cleaner is replacing')) this.#assertDiskFull(error);
        if (this.#isFull) this.#changeFreeSpace(false);
      }
    }
  }

  #assertDiskFull(error: unknown): void {
    if (!(this.#isFull && error instanceof NoSpaceError)) throw error;
  }
}

async function readAll(log: PartitionLog): Promise<Map<number, string>> {
  const found = new Map<number, string>();
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const batches = [...batchesIn(await readBatches(log, offset, 5000, log.logEndOffset))];
    if (batches.length === 0) break;
    for (const batch of batches) for (const record of batch.records()) found.set(Number(record.offset), String(record.value));
    offset = batches.at(-1)!.lastOffset + 1n;
  }
  return found;
}

test('background writes during compaction, retention and deletions lose no flushed record and restore no deleted record', async () => {
  for (let seed = 1; seed <= 12; seed++) await new ChangesRun(seed).run();
}, 60_000);
