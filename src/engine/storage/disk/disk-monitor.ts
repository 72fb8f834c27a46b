import type { Clock, Disk, Logger, Random } from '#platform';
import { NoSpaceError } from '../format/errors.ts';
import { ownFiles } from '../format/own-files.ts';
import { BallastFile } from './ballast-file.ts';
import { FreeSpace } from './free-space.ts';
import { PendingSyncs, type SyncKind } from './pending-syncs.ts';

/** A disk counts as slow when an fsync takes longer than this. */
const slowSyncMs = 1000;
/** A disk counts as hung when an fsync takes longer than this, and no other fsync succeeds meanwhile. */
const hungSyncMs = 2500;
/** A single fsync that takes longer than this also counts as a hung disk, because its partition cannot continue. */
const stuckSyncMs = 30_000;
const probeAfterIdleMs = 500;

/**
 * State of the disk of a data directory. `full`: new records are rejected. `hung`: writes wait. `low` (little free space) and `slow`: only
 * a warning is logged.
 */
export type DiskState = 'ok' | 'low' | 'slow' | 'full' | 'hung';

/** State of a data directory's disk, as reported by `/readyz`. */
export interface DiskStatus {
  readonly state: DiskState;
  readonly path: string;
  /** Free space on the volume; null if the operating system does not report it. */
  readonly freeBytes: number | null;
  readonly totalBytes: number | null;
}

export interface DiskMonitorOptions {
  readonly disk: Disk;
  /** Path of the data directory. */
  readonly path: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Size of the accepted records that are not in their log files yet. */
  readonly unwrittenBytes: () => number;
}

/**
 * Detects when the disk of a data directory is full or hangs. In both cases, other brokers lead the partitions until the disk recovers.
 * Failed writes and fsyncs are handled by DirectoryHealth instead, which takes the data directory offline until the broker restarts.
 */
export class DiskMonitor {
  readonly #options: DiskMonitorOptions;
  readonly #syncs: PendingSyncs;
  readonly #space: FreeSpace;
  readonly #ballast: BallastFile;
  readonly #listeners: (() => void)[] = [];
  #state: DiskState = 'ok';
  #isExhausted = false;

  constructor(options: DiskMonitorOptions) {
    this.#options = options;
    // End the state `hung` at once. Until the next check, the broker would ask to be fenced for a disk that has recovered.
    this.#syncs = new PendingSyncs(options.clock, () => this.#state === 'hung' && this.#updateState());
    this.#space = new FreeSpace(options.disk, options.path, options.unwrittenBytes);
    this.#ballast = new BallastFile(options.disk, options.random, options.path);
  }

  /** State of the disk at the last {@link check}. */
  get state(): DiskState {
    return this.#state;
  }

  get status(): DiskStatus {
    const { freeBytes = null, totalBytes = null } = this.#space;
    return { state: this.#state, path: this.#options.path, freeBytes, totalBytes };
  }

  /** How long an fsync has recently taken; undefined if that is unknown, for example on an idle broker. */
  get typicalSyncMs(): number | undefined {
    return this.#syncs.sampler.typicalMs;
  }

  /** Whether the disk cannot store new records, because it is full or hangs (KIP-1066). */
  get isCordoned(): boolean {
    return !acceptsRecords(this.#state);
  }

  /**
   * Whether new records are rejected because the disk is full. While this is true, deleted segments must free their space immediately, without
   * waiting for file.delete.delay.ms.
   */
  get isFull(): boolean {
    return this.#space.isFull;
  }

  /** Whether the disk is full or almost full. */
  get needsSpace(): boolean {
    return !this.hasAmpleSpace;
  }

  /** Size of the volume in bytes; undefined if the operating system does not report it. */
  get totalBytes(): number | undefined {
    return this.#space.totalBytes;
  }

  /** Whether the volume has so much free space that it will not be full soon. */
  get hasAmpleSpace(): boolean {
    return this.#space.level === 'ample';
  }

  /** True if nothing can be written, not even metadata and committed offsets, because the disk hangs or has no free space at all. */
  get rejectsAllWrites(): boolean {
    return this.#state === 'hung' || this.#isExhausted;
  }

  /** Describes the problem of the disk, for log messages; undefined while there is no problem. The text does not end with a period. */
  get problem(): string | undefined {
    const { disk, path } = this.#options;
    const seconds = Math.round(this.#syncs.oldestMs / 1000);
    const busy = disk.findBusyPath?.(path);
    const wait =
      busy === undefined
        ? `an fsync has been pending for ${seconds} s`
        : `another program has kept ${busy} open for ${seconds} s. Close it there`;
    const free = `${((this.#space.freeBytes ?? 0) / 1e6).toFixed(0)} MB free`;
    const problems: Record<DiskState, string | undefined> = {
      ok: undefined,
      low: `the disk of ${path} is almost full (${free})`,
      slow: `the disk of ${path} is slow: ${wait}`,
      full: `the disk of ${path} is full (${free}): new records are rejected until there is space`,
      hung: `the disk of ${path} hangs: ${wait}`,
    };
    return problems[this.#state];
  }

  /** Registers a callback for when {@link isCordoned} or {@link rejectsAllWrites} changes. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Runs an fsync, or a write that includes an fsync, and tracks how long it takes. */
  trackSync<T>(sync: () => Promise<T>, kind: SyncKind = 'fsync'): Promise<T> {
    return this.#syncs.track(sync, kind);
  }

  /** Writes and syncs a small file if the disk is idle, so that {@link typicalSyncMs} stays known. */
  probeIfIdle(): void {
    if (this.isCordoned || this.#syncs.sampler.idleMs < probeAfterIdleMs) return;
    const { disk, path, logger } = this.#options;
    this.trackSync(async () => {
      const file = disk.open(`${path}/${ownFiles.diskProbe}`, 'append-or-create');
      try {
        file.write([Uint8Array.of(1)], 0);
        await file.sync();
      } finally {
        file.close();
      }
    }).catch((error: unknown) => logger.debug({ error: String(error) }, 'could not probe the disk; will retry'));
  }

  /**
   * Call this before appending records. Subtracts their size from the free space. A hung disk refuses nothing, because a
   * refusal between pipelined batches makes librdkafka write duplicates. The records wait for their fsync instead.
   * @throws NoSpaceError if only the space that is reserved for metadata and committed offsets is left
   */
  allocateForRecords(bytes: number): void {
    const { path, clock } = this.#options;
    this.#syncs.sampler.appendedBytes += bytes;
    if (this.#space.allocate(bytes, clock.monotonic())) return;
    this.#updateState();
    throw new NoSpaceError(path);
  }

  /** Whether appended records of this size can be written to their log files and still leave enough space for metadata. */
  hasSpaceFor(bytes: number): boolean {
    return this.#space.hasSpaceFor(bytes, this.#options.clock.monotonic());
  }

  /** Call this when a write has failed because the disk is full (ENOSPC). */
  reportDiskFull(): void {
    this.#space.markAsFull(this.#options.clock.monotonic(), this.#ballast);
    this.#updateState();
  }

  /** Updates the state of the disk. Call this several times a second. */
  check(): void {
    // Do not call statfs while fsyncs hang. It may hang too, and would block the event loop.
    if (this.#syncs.oldestMs < slowSyncMs) this.measureFreeSpace();
    this.#updateState();
    this.#createMissingBallast();
  }

  /** Deletes the ballast file to free space for the shutdown. */
  close(): void {
    this.#ballast.remove();
  }

  /** Measures the free space. Deletes the ballast file if no space is left at all. */
  measureFreeSpace(): void {
    const now = this.#options.clock.monotonic();
    this.#space.readFromSystem(now);
    if (this.#space.level === 'exhausted' && this.#ballast.remove()) this.#space.readFromSystem(now);
  }

  #createMissingBallast(): void {
    const { totalBytes } = this.#space;
    if (this.#ballast.exists || totalBytes === undefined || this.#state === 'full' || this.#state === 'hung') return;
    const size = this.#ballast.sizeForVolume(totalBytes);
    if (this.#space.hasSpaceAboveReserve(size)) this.#ballast.create(size);
  }

  #updateState(): void {
    const previous = { state: this.#state, rejectsAllWrites: this.rejectsAllWrites };
    this.#state = this.#determineState();
    this.#isExhausted = this.#space.level === 'exhausted';
    if (this.#state !== previous.state) this.#logStateChange(previous.state);
    if (acceptsRecords(this.#state) === acceptsRecords(previous.state) && this.rejectsAllWrites === previous.rejectsAllWrites) return;
    for (const listener of this.#listeners) listener();
  }

  #determineState(): DiskState {
    const { oldestMs, stalledMs, sinceSuccessMs } = this.#syncs;
    const hangs = Math.min(stalledMs, sinceSuccessMs) >= hungSyncMs || stalledMs >= stuckSyncMs;
    // A hung disk stays `hung` until its fsyncs are no longer slow. Otherwise the state could change back and forth.
    if (this.#state === 'hung' ? oldestMs >= slowSyncMs : hangs) return 'hung';
    if (this.#space.isFull) return 'full';
    if (oldestMs >= slowSyncMs) return 'slow';
    return this.#space.level === 'low' ? 'low' : 'ok';
  }

  #logStateChange(previousState: DiskState): void {
    const { logger } = this.#options;
    const { problem } = this;
    if (problem !== undefined) logger.warn(this.status, problem);
    if (!acceptsRecords(previousState) && acceptsRecords(this.#state))
      logger.info(this.status, 'the disk has recovered: new records are accepted again');
  }
}

function acceptsRecords(state: DiskState): boolean {
  return state !== 'full' && state !== 'hung';
}
