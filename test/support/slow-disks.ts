import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runSuccessfully } from './processes.ts';

/** A broker's id, or another name. */
type DiskId = number | string;

const source = join(import.meta.dirname, 'slow-syncs.c');
const probeDelayMs = 40;

/** Prints the time of the fastest of the calls with which our brokers sync. */
const syncProbe = `
  const file = fs.openSync(process.argv[1], fs.constants.O_CREAT | fs.constants.O_WRONLY | fs.constants.O_DSYNC);
  const byte = Buffer.alloc(1);
  const calls = [
    () => fs.fsyncSync(file),
    () => fs.fdatasyncSync(file),
    () => fs.writevSync(file, [byte], 0),
    () => fs.writevSync(file, [byte, byte], 0),
  ];
  const times = calls.map((call) => {
    const start = performance.now();
    call();
    return performance.now() - start;
  });
  process.stdout.write(String(Math.min(...times)));`;

/** Delays the fsyncs and O_DSYNC writes of each broker, in Node.js and in the JVM alike. Other writes and all reads stay fast. */
export class SlowDisks {
  readonly #directory: string;
  readonly #library: string;
  readonly #usualDelayMs: number;

  private constructor(directory: string, usualDelayMs: number) {
    this.#directory = directory;
    this.#library = join(directory, 'slow-syncs.so');
    this.#usualDelayMs = usualDelayMs;
  }

  /**
   * Compiles `slow-syncs.c` into `directory`. Needs Linux and `cc`.
   * @throws if Node.js bypasses the library, because a test would then pass on a fast disk
   */
  static async build(directory: string, usualDelayMs: number): Promise<SlowDisks> {
    const disks = new SlowDisks(directory, usualDelayMs);
    await runSuccessfully('cc', ['-std=c23', '-shared', '-fPIC', '-o', disks.#library, source, '-ldl']);
    const env = disks.attach('probe');
    disks.setDelay('probe', probeDelayMs);
    const fastestMs = Number(await runSuccessfully(process.execPath, ['--eval', syncProbe, join(directory, 'probe')], { env }));
    if (!(fastestMs >= probeDelayMs))
      throw new Error(`a sync took ${fastestMs} ms instead of ${probeDelayMs} ms. Add its function to ${source}.`);
    return disks;
  }

  /** Gives a disk the usual delay. @returns the environment variables for the process that uses the disk */
  attach(id: DiskId): Record<string, string> {
    this.setDelay(id, this.#usualDelayMs);
    return { LD_PRELOAD: this.#library, SYNC_DELAY_FILE: this.#delayFileOf(id) };
  }

  /** Changes the delay of a disk, also for the calls that are already waiting. */
  setDelay(id: DiskId, delayMs: number): void {
    const file = this.#delayFileOf(id);
    // Rename, so that a broker never reads an empty file.
    writeFileSync(`${file}.new`, String(delayMs));
    renameSync(`${file}.new`, file);
  }

  /** Holds all syncs of some disks, and releases them together. */
  async pause(ids: readonly DiskId[], durationMs: number): Promise<void> {
    for (const id of ids) this.setDelay(id, durationMs + this.#usualDelayMs);
    await sleep(durationMs);
    for (const id of ids) this.setDelay(id, this.#usualDelayMs);
  }

  #delayFileOf(id: DiskId): string {
    return join(this.#directory, `sync-delay-${id}`);
  }
}
