import { BoundedMap } from '#platform';
import { KafkaError } from '#protocol';
import type { LogCleaner } from '../cleaner/log-cleaner.ts';
import type { LogHost } from '../log/log-host.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { DamageScan } from '../segment/damage-scan.ts';
import type { DamagedRange, OffsetRange } from '../segment/damaged-ranges.ts';
import { StaleViewError } from '../segment/segment-view.ts';
import { assertFits, type Copy, type Patch } from './copies.ts';
import { readCopyFromFiles } from './read-copy.ts';
import { SegmentRepair } from './segment-repair.ts';

const maxRememberedSearches = 1000;

/** The usable logs of a data directory that have damaged ranges. Changes are durable when their promise resolves, and throw KafkaError. */
export class DamagedLogs {
  readonly #host: LogHost;
  readonly #cleaner: LogCleaner;
  readonly #reported: Set<PartitionLog>;
  /** Searches without a result. Each can read a whole segment, and the other broker repeats it every few seconds. */
  readonly #failedSearches = new BoundedMap<string, true>(maxRememberedSearches);

  /** @param reported the logs add themselves to it */
  constructor(host: LogHost, cleaner: LogCleaner, reported: Set<PartitionLog>) {
    this.#host = host;
    this.#cleaner = cleaner;
    this.#reported = reported;
  }

  get all(): PartitionLog[] {
    for (const log of this.#reported) {
      if (log.failure === undefined && log.segments.damagedRanges.length > 0) continue;
      // Retention may have deleted the range before any attempt to repair it.
      log.producers.stopWaitingForRepair();
      this.#reported.delete(log);
    }
    return [...this.#reported];
  }

  /** Forgets the ranges that the disk returns correctly again. The next read verifies all their batches. */
  checkAgain(log: PartitionLog): void {
    for (const segment of log.segments.list)
      segment.damage.remove((range) => range.undecidedFrom === undefined && new DamageScan(segment, log.damageScan).startsIntact(range));
  }

  /** @param ranges of one segment */
  repair(log: PartitionLog, ranges: readonly DamagedRange[], patches: readonly Patch[]): Promise<void> {
    for (const patch of patches) assertFits(patch, ranges);
    return this.#rewrite(log, ranges, (repair) => repair.replace(patches));
  }

  /** See {@link SegmentRepair.giveUp}. */
  giveUp(log: PartitionLog, range: DamagedRange): Promise<void> {
    return this.#rewrite(log, [range], (repair) => repair.giveUp(range));
  }

  /** Searches the directories of corrupt logs; see {@link readCopyFromFiles}. */
  async searchFiles(directories: readonly string[], wanted: OffsetRange & { readonly topicId: string }): Promise<Copy | undefined> {
    for (const directory of directories) {
      const key = `${directory} ${wanted.topicId} ${wanted.startOffset} ${wanted.endOffset}`;
      const copy = this.#failedSearches.get(key) ? undefined : await readCopyFromFiles(this.#host, directory, wanted);
      if (copy !== undefined) return copy;
      this.#failedSearches.set(key, true);
    }
    return undefined;
  }

  async #rewrite(log: PartitionLog, ranges: readonly DamagedRange[], act: (repair: SegmentRepair) => Promise<void>): Promise<void> {
    try {
      await this.#cleaner.runExclusively(async (signal) => act(new SegmentRepair(this.#host, log, ranges, signal)));
    } catch (error) {
      throw error instanceof StaleViewError ? new KafkaError('KAFKA_STORAGE_ERROR', `${log.name} has changed meanwhile. Try again`) : error;
    }
  }
}
