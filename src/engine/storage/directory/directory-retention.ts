import { formatBytes } from '#text';
import { awaitLater, SingleFlight } from '#util';
import { spaceForRecords } from '../disk/free-space.ts';
import type { LogHost, SizeLimits } from '../log/log-host.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { totalSizeConfig } from '../log/retention.ts';
import { limitProducers } from '../producers/producer-limit.ts';
import { findSizeCaps } from './size-caps.ts';

/** This many logs delete segments together, and share the write of the checkpoint file. */
const parallelDeletions = 32;
/** The broker warns when the records that it may not delete take this share of the limit. */
const warningShare = 0.8;
/** The broker also warns when all logs together exceed the limit by this factor. */
const toleratedExcess = 1.1;
/** After a start, a log needs some time to learn its high watermark, and how much of it is in the bucket. All records seem to wait. */
const startupMs = 30_000;

/** log.retention.total.size: a size, or a share of the disk from 0 to 1. */
type TotalSize = { readonly bytes: number } | { readonly shareOfDisk: number };

/** How the logs of a data directory compare with log.retention.total.size. */
export interface TotalSizeStatus {
  readonly limitBytes: number;
  /** Size of the segments of all logs. */
  readonly usedBytes: number;
  /** The part that the limit may not delete now: protected topics, and records that wait for followers or for the backup. */
  readonly keptBytes: number;
  /** Why the limit does not protect the disk, or soon will not; undefined if it does. The text does not end with a period. */
  readonly problem: string | undefined;
}

export interface DirectoryRetentionOptions {
  readonly host: Pick<LogHost, 'clock' | 'health' | 'monitor' | 'logger' | 'retentionClock'>;
  /** The logs that have been used. */
  readonly logs: ReadonlySet<PartitionLog>;
  /** See LogDirectoryOptions.maxProducers. */
  readonly maxProducers: number;
}

/**
 * Applies retention to all logs of a data directory. Size limits apply as soon as a log has rolled a segment, because a fast producer can
 * fill a disk between two retention checks. Each log decides what it may delete: see {@link PartitionLog.applyRetention}.
 */
export class DirectoryRetention implements SizeLimits {
  readonly #options: DirectoryRetentionOptions;
  readonly #host: DirectoryRetentionOptions['host'];
  readonly #sizeCheck = new SingleFlight(() => this.#applySizeLimits());
  #isRunning = false;
  /** Monotonic time of {@link start}. */
  #startedAt = Number.NEGATIVE_INFINITY;
  #totalSize: TotalSize | undefined;
  #isTotalSizeSuspended = false;
  #status: TotalSizeStatus | undefined;

  constructor(options: DirectoryRetentionOptions) {
    this.#options = options;
    this.#host = options.host;
  }

  get logCount(): number {
    return this.#options.logs.size;
  }

  get totalBytes(): number | undefined {
    const size = this.#totalSize;
    if (size === undefined || 'bytes' in size) return size?.bytes;
    const diskBytes = this.#host.monitor.totalBytes;
    return diskBytes === undefined ? undefined : Math.ceil(size.shareOfDisk * diskBytes);
  }

  /** The result of the last {@link check}; undefined without a limit. */
  get status(): TotalSizeStatus | undefined {
    return this.#status;
  }

  /** Sets log.retention.total.size. Call this only when each log has the configs from the same metadata. @param size undefined: no limit */
  setTotalSize(size: TotalSize | undefined): void {
    const before = this.totalBytes;
    this.#totalSize = size;
    const wasSuspended = this.#isTotalSizeSuspended;
    this.#isTotalSizeSuspended = false;
    if ((wasSuspended || this.totalBytes !== before) && this.#isRunning) void this.check();
  }

  /** Keeps log.retention.total.size from deleting records until the next call of {@link setTotalSize}. */
  suspendTotalSize(): void {
    this.#isTotalSizeSuspended = true;
  }

  /** From now on, size limits apply without a call of {@link applyToAll}. */
  start(): void {
    this.#isRunning = true;
    this.#startedAt = this.#host.clock.monotonic();
    void this.check();
  }

  stop(): void {
    this.#isRunning = false;
  }

  requestCheck(): void {
    if (this.#isRunning) void this.#sizeCheck.run();
  }

  /** Applies the size limits, and all retention if the disk needs space. Updates {@link status}. Call this every few seconds. */
  async check(): Promise<void> {
    if (this.#host.monitor.needsSpace) await this.applyToAll();
    else await this.#sizeCheck.run();
    const status = this.#measure();
    if (status?.problem !== undefined && this.#status?.problem === undefined) this.#host.logger.warn({}, status.problem);
    this.#status = status;
  }

  /**
   * Deletes segments that exceed the retention, and rolls active segments that are older than segment.ms. When the promise resolves, the
   * rolled segments are on disk and can be compacted.
   */
  async applyToAll(): Promise<void> {
    const { logs, maxProducers } = this.#options;
    const { clock, health } = this.#host;
    const rolled: Promise<void>[] = [];
    for (const log of [...logs]) {
      await clock.scheduler.pause();
      if (health.failure) return;
      await this.#attempt(log, (now) => {
        if (log.rollIfDue(now)) rolled.push(awaitLater(log.syncFiles()));
        return log.applyRetention(now);
      });
    }
    if (this.#isRunning) await this.#sizeCheck.run();
    const producers = Array.from(logs, (log) => log.producers);
    await limitProducers(producers, maxProducers, { now: clock.now(), clock });
    await Promise.allSettled(rolled);
  }

  async #applySizeLimits(): Promise<void> {
    const { logs } = this.#options;
    const handled = new Set<PartitionLog>();
    for (let isComplete = false; !isComplete;) {
      // All rolls and config changes of one tick share a check.
      await this.#host.clock.nextTurn();
      if (!this.#isRunning) return;
      // Use the caps in the same tick, so that no record is deleted because of a limit or a size that has changed since.
      const caps = this.totalBytes === undefined || this.#isTotalSizeSuspended ? undefined : findSizeCaps(logs, this.totalBytes);
      const due = [...logs].filter((log) => !handled.has(log) && log.exceedsSizeLimit(caps?.get(log)));
      isComplete = due.length <= parallelDeletions;
      const deletions = due.slice(0, parallelDeletions).map((log) => {
        handled.add(log);
        return this.#attempt(log, (now) => log.applyRetention(now, caps?.get(log)));
      });
      await Promise.all(deletions);
    }
  }

  #measure(): TotalSizeStatus | undefined {
    const limitBytes = this.totalBytes;
    if (limitBytes === undefined) return undefined;
    const isStarting = this.#host.clock.monotonic() < this.#startedAt + startupMs;
    let [usedBytes, keptBytes] = [0, 0];
    for (const log of this.#options.logs) {
      usedBytes += log.retainedBytes;
      if (!(isStarting && log.isShortenable)) keptBytes += log.keptBytes;
    }
    return { limitBytes, usedBytes, keptBytes, problem: this.#findProblem(limitBytes, usedBytes, keptBytes) };
  }

  #findProblem(limitBytes: number, usedBytes: number, keptBytes: number): string | undefined {
    const limit = `${totalSizeConfig} (${formatBytes(limitBytes)})`;
    const rest =
      keptBytes > warningShare * limitBytes ? '' : '. It also keeps the guaranteed size of each topic, and deletes only whole segments';
    if (keptBytes > warningShare * limitBytes || usedBytes > toleratedExcess * limitBytes)
      return `${limit} has too little to delete: the logs take ${formatBytes(usedBytes)}, and ${formatBytes(keptBytes)} of that are protected, or wait for followers or the backup${rest}`;
    const { freeBytes, totalBytes } = this.#host.monitor.status;
    const possibleBytes = freeBytes === null || totalBytes === null ? limitBytes : usedBytes + spaceForRecords(freeBytes, totalBytes);
    return possibleBytes < limitBytes
      ? `${limit} is too high: the disk is full when the logs take ${formatBytes(possibleBytes)}`
      : undefined;
  }

  async #attempt(log: PartitionLog, act: (now: number) => Promise<unknown>): Promise<void> {
    try {
      await act(this.#host.retentionClock.now());
    } catch (error) {
      this.#host.logger.warn(
        { partition: log.name, error: String(error) },
        'could not delete old segments of a partition: retrying at the next retention check',
      );
    }
  }
}
