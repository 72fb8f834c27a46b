/** Test helpers for storage: a simulated disk that can crash, a manual clock, and functions to create and read logs. */
import assert from 'node:assert/strict';
import { type Clock, type Logger, Scheduler, SeededRandom, silentLogger, type Timer } from '#platform';
import { batchesIn, buildRecordBatch, type RecordBatchInput } from '#protocol';
import { SimulatedDisk } from '#simulated';
import { defaultLogConfig, type LogConfig } from './format/log-config.ts';
import { type FileBatches, type Log, LogDirectory, type LogDirectoryOptions, type PartitionLog } from './index.ts';

export const topicId = 'dGhlLW9yZGVycy10b3BpYw';

/** A clock that advances only when a test calls {@link advance}. */
export class ManualClock implements Clock {
  readonly scheduler: Scheduler = new Scheduler(this);
  #now = 1_700_000_000_000;
  #aheadMs = 0;
  #timers: { at: number; every: number | undefined; callback: () => void }[] = [];

  now(): number {
    return this.#now + this.#aheadMs;
  }

  /** Sets the wall clock ahead, but not the monotonic clock. */
  jumpAhead(ms: number): void {
    this.#aheadMs = ms;
  }

  elapsed(): number {
    return this.#now;
  }

  monotonic(): number {
    return this.#now;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.#add(delayMs, undefined, callback);
  }

  every(intervalMs: number, callback: () => void): Timer {
    return this.#add(intervalMs, intervalMs, callback);
  }

  async nextTurn(): Promise<void> {}

  /** Advances the time, runs the timers that expire, and waits until their work has finished. */
  async advance(ms: number): Promise<void> {
    this.#now += ms;
    const expired = this.#timers.filter((timer) => timer.at <= this.#now);
    for (const timer of expired) {
      if (timer.every === undefined) this.#timers = this.#timers.filter((one) => one !== timer);
      else timer.at = this.#now + timer.every;
      timer.callback();
    }
    await waitForDisk();
  }

  #add(delayMs: number, every: number | undefined, callback: () => void): Timer {
    const timer = { at: this.#now + delayMs, every, callback };
    this.#timers.push(timer);
    return { cancel: () => (this.#timers = this.#timers.filter((one) => one !== timer)) };
  }
}

/** Waits until all pending operations on the simulated disk have finished. */
export async function waitForDisk(): Promise<void> {
  for (let i = 0; i < 200; i++) await Promise.resolve();
}

/** Repeats `check`, and lets its operation run `stride` more microtasks each time. Ends once the operation was complete. */
export async function sweepMicrotasks(
  stride: number,
  check: (runPartly: (operation: Promise<unknown>) => Promise<void>, turns: number) => Promise<void>,
): Promise<void> {
  let turns = 0;
  for (let isComplete = false; !isComplete; turns += stride) {
    await check(async (operation) => {
      let isSettled = false;
      void Promise.allSettled([operation]).then(() => (isSettled = true));
      for (let turn = 0; turn < turns; turn++) await null;
      isComplete = isSettled;
    }, turns);
  }
}

/**
 * Repeats `check`, and lets its operation change or sync the disk once more each time. The microtasks in between are skipped, because a
 * crash finds the same disk in all of them. A round ends once the operation was complete and the disk idle. Each call gets a new seed.
 */
export async function sweepDiskSteps(
  rounds: number,
  check: (runPartly: (disk: SimulatedDisk, operation: Promise<unknown>) => Promise<void>, seed: number) => Promise<void>,
): Promise<void> {
  let seed = 0;
  for (let round = 0; round < rounds; round++) {
    for (let steps = 0, isComplete = false; !isComplete; steps++) {
      await check(async (disk, operation) => {
        let isSettled = false;
        void Promise.allSettled([operation]).then(() => (isSettled = true));
        let idleTurns = 0;
        disk.observe(() => (idleTurns = 0));
        for (let step = 0; step < steps && !isComplete;) {
          idleTurns++;
          await null;
          if (idleTurns === 0) step++;
          isComplete = idleTurns > 200 && isSettled;
          assert(idleTurns < 100_000, 'the operation neither ends nor uses the disk');
        }
      }, seed++);
    }
  }
}

export interface World {
  disk: SimulatedDisk;
  clock: ManualClock;
  random: SeededRandom;
  log: Logger;
  /** Default for the data directories of this world. */
  maxJournalAppendBytes: number;
}

/** @param seed also decides which appends skip the journal. Without a seed, none does */
export function startWorld(seed?: string | number): World {
  const random = new SeededRandom(String(seed ?? 1));
  const disk = new SimulatedDisk({ random: random.fork('disk') as SeededRandom });
  const limit = seed === undefined ? undefined : [undefined, 0, 90, 200, 500][new SeededRandom(`journal ${seed}`).below(5)];
  return { disk, clock: new ManualClock(), random, log: silentLogger, maxJournalAppendBytes: limit ?? Number.POSITIVE_INFINITY };
}

/** A world whose background writes, reads and fsyncs overlap, because each of them takes a random number of microtasks. */
export function startSlowWorld(seed: number): World {
  const world = startWorld(seed);
  const delays = new SeededRandom(`delays ${seed}`);
  const maxTurns = [5, 40, 300, 2000][delays.below(4)]!;
  const schedule = async (_delayMs: number, callback: () => void) => {
    for (let turns = delays.below(maxTurns); turns > 0; turns--) await null;
    callback();
  };
  world.disk = new SimulatedDisk({ random: new SeededRandom(`disk ${seed}`), schedule });
  return world;
}

/** Size of the journal files in tests. It is small, so that the journal changes its file often. */
const journalFileBytes = 32 * 1024;

export function openDirectory(world: World, options: Partial<LogDirectoryOptions> = {}): Promise<LogDirectory> {
  const { maxJournalAppendBytes } = world;
  return LogDirectory.open({ platform: world, path: '/data', journalFileBytes, maxJournalAppendBytes, ...options });
}

/** Creates a data directory with one partition, orders-0. */
export async function createLog(
  world: World,
  config: Partial<LogConfig> = {},
  options: Partial<LogDirectoryOptions> = {},
): Promise<{ directory: LogDirectory; log: PartitionLog }> {
  const directory = await openDirectory(world, { config, ...options });
  const log = await directory.createPartition('orders', 0, topicId, { ...defaultLogConfig, ...config });
  return { directory, log };
}

/** Builds a record batch with one record per text. */
export function batchOf(texts: readonly string[], options: Partial<RecordBatchInput> & { timestamp?: number } = {}): Buffer {
  return buildRecordBatch({ records: texts.map((value) => ({ value })), timestamp: 1_700_000_000_000, ...options });
}

/** Lists the records of some batches as `offset:text`. */
export function textsOf(batches: Buffer): string[] {
  return [...batchesIn(batches)].flatMap((batch) => Array.from(batch.records(), (record) => `${record.offset}:${record.value}`));
}

/** Reads batches into memory. */
export async function readBatches(log: Log, fetchOffset: bigint, maxBytes: number, upTo: bigint, atLeastOne = true): Promise<Buffer> {
  return (await log.read({ fetchOffset, maxBytes, upTo, atLeastOne })).records;
}

/** Returns the batches from `fetchOffset` on if a connection can send them from the page cache. Otherwise, reads and verifies them. */
export async function readFileRange(log: Log, fetchOffset: bigint, maxBytes: number, upTo: bigint): Promise<FileBatches | undefined> {
  const { records } = await log.read({ fetchOffset, maxBytes, upTo, acceptsFileRange: true });
  return Buffer.isBuffer(records) ? undefined : records;
}

/** The base offsets of all segments, in ascending order. */
export function segmentOffsetsOf({ segments }: PartitionLog): bigint[] {
  return segments.list.map(({ baseOffset }) => baseOffset);
}

/** Lists all records of a log as `offset:text`. */
export async function contentOf(log: PartitionLog): Promise<string[]> {
  const texts: string[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const bytes = await readBatches(log, offset, 1000, log.logEndOffset);
    const batches = [...batchesIn(bytes)];
    texts.push(...textsOf(bytes));
    offset = batches.at(-1)!.lastOffset + 1n;
  }
  return texts;
}
