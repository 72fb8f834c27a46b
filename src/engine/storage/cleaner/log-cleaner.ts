import { AssertionError } from 'node:assert/strict';
import { sleep } from '#platform';
import { KafkaError } from '#protocol';
import { Semaphore } from '#util';
import { CorruptLogError, NoSpaceError } from '../format/errors.ts';
import { isCompacted } from '../format/log-config.ts';
import type { LogHost } from '../log/log-host.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { DamagedRangeError } from '../segment/damaged-ranges.ts';
import { StaleViewError } from '../segment/segment-view.ts';
import { type CleanerSettings, Cleaning } from './cleaning.ts';
import { type DirtySection, findDirtySection } from './dirty-section.ts';

export type { CleanerSettings } from './cleaning.ts';

const defaultCleanerSettings: CleanerSettings = {
  isEnabled: true,
  backoffMs: 15_000,
  dedupeBufferBytes: 128 * 1024 * 1024,
  loadFactor: 0.9,
  ioBufferBytes: 512 * 1024,
  maxBytesPerSecond: Number.POSITIVE_INFINITY,
};

/**
 * Compacts the logs of one data directory in the background (Kafka's LogCleaner). Compacts one log at a time, and starts with the highest
 * dirty ratio.
 */
export class LogCleaner {
  readonly #host: LogHost;
  readonly #logs: () => readonly PartitionLog[];
  /** Logs whose compaction has failed. The cleaner skips them until the broker restarts. */
  readonly #uncleanable = new WeakSet<PartitionLog>();
  readonly #cleanings = new Semaphore(1);
  readonly #stop = new AbortController();

  constructor(host: LogHost, logs: () => readonly PartitionLog[]) {
    this.#host = host;
    this.#logs = logs;
  }

  /**
   * Compacts logs until {@link stop}.
   * @param settings called before each compaction, because the broker's configuration may change
   */
  async run(settings: () => CleanerSettings): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await sleep(this.#host.clock, Math.max(settings().backoffMs, 1), signal);
      while (settings().isEnabled && (await this.cleanDirtiestLog(settings())));
    }
  }

  /** Aborts the current compaction. Resolves when the compaction has stopped. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#cleanings.idle();
  }

  /** Compacts the log with the highest dirty ratio, if any log needs compaction. @returns whether a log was compacted */
  cleanDirtiestLog(settings: Partial<CleanerSettings> = {}): Promise<boolean> {
    return this.#cleanings.run(() => this.#cleanLog({ ...defaultCleanerSettings, ...settings }));
  }

  /**
   * Runs `rewrite`, a task that rewrites segments, so that it never overlaps with a compaction. `rewrite` gets a signal that {@link stop}
   * aborts.
   */
  runExclusively<Result>(rewrite: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    return this.#cleanings.run(() => rewrite(this.#stop.signal));
  }

  async #cleanLog(settings: CleanerSettings): Promise<boolean> {
    const next = this.#stop.signal.aborted ? undefined : this.#findDirtiestLog();
    if (next === undefined) return false;
    const { log, section } = next;
    const { clock } = this.#host;
    const started = clock.monotonic();
    try {
      const result = await new Cleaning(this.#host, log, section, settings, this.#stop.signal).run();
      const ms = Math.round(clock.monotonic() - started);
      const { cleanedTo, bytesBefore, bytesAfter } = result;
      this.#host.logger.info(
        { partition: log.name, from: String(section.from), to: String(cleanedTo), bytesBefore, bytesAfter, ms },
        'compacted a log',
      );
      return true;
    } catch (error) {
      this.#reportFailure(log, error);
      return false;
    }
  }

  #findDirtiestLog(): { log: PartitionLog; section: DirtySection } | undefined {
    const now = this.#host.retentionClock.now();
    let dirtiest: { log: PartitionLog; section: DirtySection } | undefined;
    for (const log of this.#logs()) {
      if (!isCompacted(log.config) || log.failure !== undefined || this.#uncleanable.has(log)) continue;
      // Skip a log with damaged ranges until it is repaired. Otherwise compaction could remove a tombstone while a damaged range still
      // holds an older record with the same key.
      if (log.segments.damagedRanges.length > 0) continue;
      this.#rollOldSegment(log, now);
      const section = findDirtySection(log, now);
      if (section?.isDue && section.dirtyRatio > (dirtiest?.section.dirtyRatio ?? 0)) dirtiest = { log, section };
    }
    return dirtiest;
  }

  /** Rolls the active segment when it is older than max.compaction.lag.ms, because the active segment is never compacted. */
  #rollOldSegment(log: PartitionLog, now: number): void {
    if (log.config.maxCompactionLagMs >= log.config.segmentMs) return;
    try {
      log.rollIfDue(now);
    } catch (error) {
      this.#reportFailure(log, error);
    }
  }

  #reportFailure(log: PartitionLog, error: unknown): void {
    if (error instanceof AssertionError) throw error;
    const partition = log.name;
    // Do not report an aborted compaction. Do not report a failure of the log or of the data directory either, because it was already
    // logged.
    if (error instanceof StaleViewError || log.failure || this.#host.health.failure || this.#stop.signal.aborted) return;
    if (error instanceof DamagedRangeError) return;
    if (error instanceof CorruptLogError) {
      log.markCorrupt(error);
    } else if (error instanceof NoSpaceError) {
      this.#host.logger.warn(
        { partition },
        'the disk is full: could not compact a log, because its compacted copy needs space. Retrying later',
      );
    } else if (error instanceof KafkaError && error.errorName === 'KAFKA_STORAGE_ERROR') {
      // At this point, the cause is too many open files. Any other disk error would have taken the data directory offline.
      this.#host.logger.warn({ partition, error: error.message }, 'could not compact a log: retrying later');
    } else {
      this.#uncleanable.add(log);
      this.#host.logger.error(
        { partition, error: String(error) },
        'could not compact a log: skipping this partition until the broker restarts',
      );
    }
  }
}
