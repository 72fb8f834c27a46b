import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { PlatformFile, SeededRandom } from '#platform';
import { type CrashMode, SimulatedDisk } from '#simulated';
import { defaultLogConfig, type LogDirectory, type PartitionLog } from '../index.ts';
import { batchOf, contentOf, openDirectory, startWorld, topicId, type World, waitForDisk } from '../testing.ts';

const config = { ...defaultLogConfig, segmentBytes: 1000, indexIntervalBytes: 100 };

/** A random operation on a log. */
type Step =
  | { act: 'append'; records: number; size: number }
  | { act: 'flush' | 'roll' | 'checkpoint' | 'save idle' | 'restart' }
  | { act: 'truncate'; back: number }
  | { act: 'crash'; mode: CrashMode };

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      act: fc.constant('append' as const),
      records: fc.integer({ min: 1, max: 4 }),
      size: fc.integer({ min: 1, max: 200 }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      act: fc.constantFrom<'flush' | 'roll' | 'checkpoint' | 'save idle' | 'restart'>(
        'flush',
        'flush',
        'roll',
        'checkpoint',
        'save idle',
        'restart',
      ),
    }),
  },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('truncate' as const), back: fc.integer({ min: 0, max: 6 }) }) },
  {
    weight: 1,
    arbitrary: fc.record({ act: fc.constant('crash' as const), mode: fc.constantFrom<CrashMode>('strict', 'ordered', 'hostile') }),
  },
);

/**
 * Runs random operations on a log, and keeps a list of the records that the log must contain. Compares the log with this list after every
 * restart.
 */
class LogRun {
  readonly world: World;
  directory!: LogDirectory;
  log!: PartitionLog;
  /** Records that the log must contain. The index in the array is the offset. */
  expected: string[] = [];
  flushed = 0;
  #epoch = 0;
  #count = 0;

  constructor(seed: number) {
    this.world = startWorld(seed);
  }

  async start(): Promise<void> {
    this.directory = await openDirectory(this.world, { config });
    this.log = await this.directory.createPartition('orders', 0, topicId, config);
  }

  async play(nextStep: Step): Promise<void> {
    if (nextStep.act === 'append') this.#append(nextStep.records, nextStep.size);
    else if (nextStep.act === 'flush') await this.#flush();
    else if (nextStep.act === 'roll') this.log.roll();
    else if (nextStep.act === 'checkpoint') await this.directory.checkpoint();
    else if (nextStep.act === 'save idle') await this.#saveIdle();
    else if (nextStep.act === 'restart') await this.#restart();
    else if (nextStep.act === 'truncate') await this.#truncate(nextStep.back);
    else if (nextStep.act === 'crash') await this.crash(nextStep.mode);
  }

  async crash(mode: CrashMode): Promise<void> {
    this.world.disk = this.world.disk.crash(mode);
    await this.#reopen();
    const content = await contentOf(this.log);
    expect(content).toEqual(this.expected.slice(0, content.length));
    expect(content.length).toBeGreaterThanOrEqual(this.flushed);
    this.expected = content;
    this.flushed = content.length;
  }

  #append(records: number, size: number): void {
    const texts = Array.from({ length: records }, () => `${this.#count++}${'x'.repeat(size)}`);
    const offset = BigInt(this.expected.length);
    // Add the new records to the expected records before the append, because they may survive a crash during the append.
    for (const text of texts) this.expected.push(`${this.expected.length}:${text}`);
    const { firstOffset } = this.log.append(batchOf(texts), { leaderEpoch: this.#epoch, origin: 'client' });
    expect(firstOffset).toBe(offset);
  }

  async #flush(): Promise<void> {
    const upTo = this.expected.length;
    await this.log.flush();
    this.flushed = upTo;
  }

  /** Saves the log as if it had been idle, and appends records at the same time. */
  async #saveIdle(): Promise<void> {
    await this.log.saveIfIdle();
    const upTo = this.expected.length;
    const saving = this.log.saveIfIdle();
    saving.catch(() => {}); // The append fails too if the disk has crashed.
    this.#append(1, 100);
    if (await saving) this.flushed = upTo;
  }

  async #restart(): Promise<void> {
    await this.directory.close();
    await this.#reopen();
    expect(await contentOf(this.log)).toEqual(this.expected);
    this.flushed = this.expected.length;
  }

  async #truncate(back: number): Promise<void> {
    const truncated = this.log.truncateTo(BigInt(Math.max(0, this.expected.length - back)));
    const end = Number(this.log.logEndOffset);
    this.flushed = Math.min(this.flushed, end);
    await truncated;
    this.expected.length = end;
    this.#epoch++;
    expect(await contentOf(this.log)).toEqual(this.expected);
  }

  async #reopen(): Promise<void> {
    this.directory = await openDirectory(this.world, { config });
    expect(this.directory.failedPartitions()).toEqual([]);
    // A power failure may remove a partition whose records were never flushed. After the restart, the broker creates it again.
    this.log = this.directory.partition('orders', 0) ?? (await this.directory.createPartition('orders', 0, topicId, config));
    await waitForDisk();
  }
}

/** A simulated disk that reports successful fsyncs without making anything durable. */
class DiskWithoutFsync extends SimulatedDisk {
  override open(path: string, mode: 'read' | 'write' | 'create' | 'append-or-create'): PlatformFile {
    const file = super.open(path, mode);
    if (path.endsWith('.log')) file.sync = () => Promise.resolve();
    return file;
  }
}

/** A simulated disk on which all operations fail from the n-th write on, as if the broker had crashed at this write. */
class CrashingDisk extends SimulatedDisk {
  operations = 0;
  readonly #last: number;

  constructor(random: SeededRandom, last: number) {
    super({ random });
    this.#last = last;
  }

  get stopped(): boolean {
    return this.operations >= this.#last;
  }

  override open(path: string, mode: 'read' | 'write' | 'create' | 'append-or-create'): PlatformFile {
    if (mode === 'create') this.#count();
    const file = super.open(path, mode);
    for (const act of ['write', 'writeInBackground', 'truncate', 'sync'] as const) {
      const original = file[act].bind(file) as (...args: unknown[]) => never;
      Object.assign(file, {
        [act]: (...args: unknown[]) => {
          this.#count();
          return original(...args);
        },
      });
    }
    return file;
  }

  override rename(from: string, to: string): void {
    this.#count();
    super.rename(from, to);
  }

  override remove(path: string): void {
    this.#count();
    super.remove(path);
  }

  override makeDirectory(path: string): void {
    this.#count();
    super.makeDirectory(path);
  }

  override syncDirectory(path: string): Promise<void> {
    this.#count();
    return super.syncDirectory(path);
  }

  #count(): void {
    if (++this.operations >= this.#last) throw new Error('simulated crash: the disk accepts no more operations');
  }
}

/** Runs a short fixed sequence of operations: appends, flushes, a checkpoint, a truncation and a restart. */
async function runFixedSteps(run: LogRun): Promise<void> {
  await run.start();
  const append: Step = { act: 'append', records: 2, size: 100 };
  const script: Step[] = [
    append,
    { act: 'flush' },
    append,
    append,
    { act: 'flush' },
    append,
    append,
    { act: 'checkpoint' },
    append,
    { act: 'save idle' },
    append,
    { act: 'truncate', back: 5 },
  ];
  for (const nextStep of [...script, append, { act: 'flush' } as const, { act: 'restart' } as const, append, { act: 'flush' } as const])
    await run.play(nextStep);
}

async function play(steps: readonly Step[], seed: number): Promise<void> {
  const run = new LogRun(seed);
  await run.start();
  for (const nextStep of steps) await run.play(nextStep);
  await run.crash('hostile');
}

describe('after a crash at any time, a log contains all flushed records and no gap (S1, S2)', () => {
  test('no flushed record is lost after random operations and crashes', async () => {
    await fc.assert(fc.property(fc.array(step, { maxLength: 40 }), fc.nat(), play), { numRuns: 500 });
  });

  test('recovery treats a batch whose last bytes are missing as a lost write, even if the next batch is incomplete too', async () => {
    const append = (records: number, size: number): Step => ({ act: 'append', records, size });

    await play([append(1, 9), append(2, 112), append(3, 176)], 49823644);
  });

  test('the crash test detects that flushed records are lost if the disk ignores fsyncs', async () => {
    const propertyWithoutFsync = fc.property(fc.array(step, { maxLength: 40 }), fc.nat(), async (steps, seed) => {
      const run = new LogRun(seed);
      run.world.disk = new DiskWithoutFsync({ random: run.world.random });
      await run.start();
      for (const nextStep of steps) await run.play(nextStep);
      await run.crash('strict');
    });

    await expect(fc.assert(propertyWithoutFsync, { numRuns: 300, endOnFailure: true })).rejects.toThrow('Property failed');
  });

  test.each(['strict', 'ordered', 'hostile'] as const)(
    'a %s power failure after any disk operation loses no flushed record',
    async (mode) => {
      const fullRun = new LogRun(1);
      const counter = new CrashingDisk(fullRun.world.random, Number.POSITIVE_INFINITY);
      fullRun.world.disk = counter;
      await runFixedSteps(fullRun);
      expect(counter.operations).toBeGreaterThan(100);

      for (let point = 1; point <= counter.operations; point++) {
        const run = new LogRun(point);
        const disk = new CrashingDisk(run.world.random, point);
        run.world.disk = disk;
        await runFixedSteps(run).catch((error) => {
          if (!disk.stopped) throw error;
        });
        await run.crash(mode);
      }
    },
  );
});
