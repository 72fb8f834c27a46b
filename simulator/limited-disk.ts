import { type PlatformFile, sleep, ThreadPool } from '#platform';
import type { SimulatedNode } from '#simulated';
import { Semaphore } from '#util';

const threads = 4;
const pausePollMs = 50;

/**
 * Gives the disk of one process the limits of a healthy cloud volume behind Node's thread pool. Reads and fsyncs share one queue for four
 * threads. An fsync waits until all bytes that were written to any file before it have passed the volume's bandwidth.
 */
export class LimitedDisk {
  /** Duration of a read. */
  readMs = 0;
  bytesPerMs = Number.POSITIVE_INFINITY;
  /** Returns the time that other load on the volume adds to an fsync. */
  extraSyncMs = () => 0;
  /** While this returns true, no fsync ends. */
  isPaused = () => false;
  reads = 0;
  longestSyncMs = 0;
  readonly #node: SimulatedNode;
  readonly #threads = new Semaphore(threads);
  readonly #pool = new ThreadPool(threads);
  #writtenAt = 0;

  /** Call this before the broker starts. */
  constructor(node: SimulatedNode) {
    this.#node = node;
    const { disk } = node;
    const open = disk.open.bind(disk);
    disk.open = (path, mode) => this.#limit(open(path, mode));
    const syncDirectory = disk.syncDirectory.bind(disk);
    disk.syncDirectory = async (path) => void (await Promise.all([syncDirectory(path), this.#sync(() => this.extraSyncMs())]));
    const replace = disk.replace.bind(disk);
    disk.replace = async (...args) => {
      if (this.isPaused()) await this.#sync(() => 0);
      return replace(...args);
    };
  }

  /** The original operation starts at once, so that the file may be closed during the wait. */
  #limit(file: PlatformFile): PlatformFile {
    const [read, sync] = [file.read.bind(file), file.sync.bind(file)];
    const [write, writeInBackground] = [file.write.bind(file), file.writeInBackground.bind(file)];
    file.read = async (position, length) => {
      this.reads++;
      const [bytes] = await Promise.all([read(position, length), this.#pool.run('read', () => this.#occupyThread(() => this.readMs))]);
      return bytes;
    };
    file.write = (buffers, position) => write(this.#count(buffers), position);
    // A write-through calls `sync`.
    file.writeInBackground = (buffers, position, options) => writeInBackground(this.#count(buffers), position, options);
    file.sync = async () => {
      const [startedAt, writtenAt] = [this.#now, this.#writtenAt];
      await Promise.all([sync(), this.#sync(() => Math.max(0, writtenAt - this.#now) + this.extraSyncMs())]);
      this.longestSyncMs = Math.max(this.longestSyncMs, this.#now - startedAt);
    };
    return file;
  }

  get #now(): number {
    return this.#node.platform.clock.monotonic();
  }

  #count(buffers: readonly Uint8Array[]): readonly Uint8Array[] {
    const bytes = buffers.reduce((sum, { length }) => sum + length, 0);
    this.#writtenAt = Math.max(this.#writtenAt, this.#now) + bytes / this.bytesPerMs;
    return buffers;
  }

  #sync(durationMs: () => number): Promise<void> {
    const { clock } = this.#node.platform;
    return this.#threads.run(async () => {
      await sleep(clock, durationMs());
      while (this.isPaused()) await sleep(clock, pausePollMs);
    });
  }

  #occupyThread(durationMs: () => number): Promise<void> {
    return this.#threads.run(() => sleep(this.#node.platform.clock, durationMs()));
  }
}
