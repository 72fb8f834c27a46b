import { awaitLater } from '#util';
import type { LogHost } from '../log/log-host.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { limitProducers } from '../producers/producer-limit.ts';

export interface DirectoryRetentionOptions {
  readonly host: LogHost;
  /** The logs that have been used. */
  readonly logs: ReadonlySet<PartitionLog>;
  /** See LogDirectoryOptions.maxProducers. */
  readonly maxProducers: number;
}

/** Applies retention to all logs of a data directory. Each log decides what it may delete: see {@link PartitionLog.applyRetention}. */
export class DirectoryRetention {
  readonly #options: DirectoryRetentionOptions;
  readonly #host: LogHost;

  constructor(options: DirectoryRetentionOptions) {
    this.#options = options;
    this.#host = options.host;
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
    const producers = Array.from(logs, (log) => log.producers);
    await limitProducers(producers, maxProducers, { now: clock.now(), clock });
    await Promise.allSettled(rolled);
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
