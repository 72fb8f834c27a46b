import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { maxWriteDelayMs } from '../disk/background-writes.ts';
import { defaultLogConfig, type LogConfig } from '../format/log-config.ts';
import type { LogDirectory, PartitionLog } from '../index.ts';
import { batchOf, contentOf, openDirectory, startSlowWorld, topicId, type World } from '../testing.ts';

const partitions = [0, 1];
const steps = 200;

/** One log with the records that it must contain. */
interface ModelLog {
  log: PartitionLog;
  config: LogConfig;
  /** The index in the array is the offset. */
  expected: string[];
  /** Number of records that a power failure must not remove. */
  flushed: number;
  /** Number of records that killing the broker must not remove. */
  written: number;
  epoch: number;
}

/** Runs random operations on several logs. After each restart, compares the logs with the model. */
class SlowDiskRun {
  readonly #random: SeededRandom;
  readonly #world: World;
  readonly #logs: ModelLog[] = [];
  #directory!: LogDirectory;
  #records = 0;
  #restarts = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(`slow disk ${seed}`);
    this.#world = startSlowWorld(seed);
  }

  async run(): Promise<void> {
    this.#directory = await this.#open();
    for (const partition of partitions) {
      const config: LogConfig = { ...defaultLogConfig, segmentBytes: 40_000, indexIntervalBytes: 200 };
      const log = await this.#directory.createPartition('orders', partition, topicId, config);
      this.#logs.push({ log, config, expected: [], flushed: 0, written: 0, epoch: 0 });
    }
    for (let step = 0; step < steps; step++) await this.#step(this.#logs[this.#random.below(partitions.length)]!);
    await this.#restart('kill');
  }

  async #step(model: ModelLog): Promise<void> {
    const draw = this.#random.below(100);
    if (draw < 70) await this.#append(model);
    else if (draw < 76) await this.#truncate(model);
    else if (draw < 79) model.log.roll();
    else if (draw < 82) this.#changeFlush(model);
    else if (draw < 84) void this.#directory.saveIdleLogs().catch(() => {});
    else if (draw < 92) await this.#world.clock.advance(maxWriteDelayMs);
    else if (draw < 94) await this.#restart('close');
    else await this.#restart(draw < 97 ? 'kill' : 'power failure');
  }

  async #append(model: ModelLog): Promise<void> {
    const { log, epoch, expected, config } = model;
    const restarts = this.#restarts;
    const text = `${this.#records++}${'x'.repeat(this.#random.below(this.#random.chance(0.2) ? 20_000 : 300))}`;
    log.append(batchOf([text]), { leaderEpoch: epoch, origin: 'client' });
    const upTo = expected.push(`${expected.length}:${text}`);
    const flushed = log.flush().then(() => {
      if (this.#restarts !== restarts || model.epoch !== epoch) return;
      model.written = Math.max(model.written, upTo);
      // A flush that is pending during a change to flush=os gives only the guarantee of that mode.
      if (model.config === config && config.flush === 'fsync') model.flushed = Math.max(model.flushed, upTo);
    });
    flushed.catch(() => {});
    if (this.#random.chance(0.5)) await flushed;
  }

  async #truncate(model: ModelLog): Promise<void> {
    const end = Math.max(0, model.expected.length - this.#random.below(12));
    model.epoch++;
    model.expected.length = end;
    model.flushed = Math.min(model.flushed, end);
    model.written = Math.min(model.written, end);
    await model.log.truncateTo(BigInt(end));
  }

  #changeFlush(model: ModelLog): void {
    model.config = { ...model.config, flush: model.config.flush === 'os' ? 'fsync' : 'os' };
    model.log.updateConfig(model.config);
  }

  async #restart(how: 'close' | 'kill' | 'power failure'): Promise<void> {
    if (how === 'close') await this.#directory.close();
    this.#restarts++;
    this.#world.disk = how === 'power failure' ? this.#world.disk.crash('hostile') : this.#world.disk.restart();
    this.#directory = await this.#open();
    expect(this.#directory.failedPartitions()).toEqual([]);
    for (const [partition, model] of this.#logs.entries()) {
      const { config, expected, flushed, written } = model;
      // A power failure may remove a partition whose records were never flushed.
      model.log = this.#directory.partition('orders', partition) ?? (await this.#directory.createPartition('orders', partition, topicId));
      model.log.updateConfig(config);
      const end = Number(model.log.logEndOffset);
      expect(await contentOf(model.log)).toEqual(expected.slice(0, end));
      expect(end).toBeGreaterThanOrEqual(how === 'close' ? expected.length : how === 'kill' ? Math.max(flushed, written) : flushed);
      expected.length = end;
      model.written = end;
      model.epoch++;
    }
  }

  #open(): Promise<LogDirectory> {
    // A small cache, so that some records are evicted before they are written.
    return openDirectory({ ...this.#world }, { config: defaultLogConfig, journalFileBytes: 64 * 1024, tailCacheBytes: 160 * 1024 });
  }
}

test('while background writes overlap with other operations, no flushed record is lost, and no truncated record reappears', async () => {
  for (let seed = 1; seed <= 15; seed++) await new SlowDiskRun(seed).run();
}, 60_000);
