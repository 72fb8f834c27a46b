import { KafkaError } from '#protocol';
import { BoundedMap } from '#util';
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

/** Tracks the online logs of a data directory that have damaged ranges, and rewrites their segments. */
export class DamagedLogs {
  readonly #host: LogHost;
  readonly #cleaner: LogCleaner;
  readonly #reported: Set<PartitionLog>;
  /**
   * Cache of the {@link searchFiles} calls that found nothing. Such a search can read a whole segment, and a damaged replica requests the
   * same offsets every few seconds.
   */
  readonly #failedSearches = new BoundedMap<string, true>(maxRememberedSearches);

  /** @param reported the set of logs with damage. Each log adds itself to the set when it finds damage */
  constructor(host: LogHost, cleaner: LogCleaner, reported: Set<PartitionLog>) {
    this.#host = host;
    this.#cleaner = cleaner;
    this.#reported = reported;
  }

  get all(): PartitionLog[] {
    for (const log of this.#reported) {
      if (log.failure === undefined && log.segments.damagedRanges.length > 0) continue;
      // A damaged log can reject producers until a repair has been attempted. No attempt will follow now, because this log has failed or
      // its damage is gone. So stop rejecting them.
      log.producers.stopWaitingForRepair();
      this.#reported.delete(log);
    }
    return [...this.#reported];
  }

  /**
   * A temporary I/O error can make intact batches look damaged. So this method rereads the first batch of each damaged range. If that
   * batch is intact, the range no longer counts as damaged. Later reads verify the other batches.
   * @throws KafkaError KAFKA_STORAGE_ERROR if too many files are open
   */
  checkAgain(log: PartitionLog): void {
    // If `undecidedFrom` is set, the broker has rebuilt the producer states without the batches of that range. Only a repair corrects
    // the states. So the range must stay marked as damaged, even if it is intact.
    for (const segment of log.segments.list)
      segment.damage.remove((range) => range.undecidedFrom === undefined && new DamageScan(segment, log.damageScan).startsIntact(range));
  }

  /**
   * Replaces damaged ranges of one segment with the intact batches in `patches`. The repair is durable when the promise resolves.
   * @throws KafkaError KAFKA_STORAGE_ERROR if the log has changed meanwhile, or the disk is full or has failed
   */
  repair(log: PartitionLog, ranges: readonly DamagedRange[], patches: readonly Patch[]): Promise<void> {
    for (const patch of patches) assertFits(patch, ranges);
    return this.#rewrite(log, ranges, (repair) => repair.replace(patches));
  }

  /**
   * Accepts the loss of a damaged range. The change is durable when the promise resolves.
   * @throws KafkaError as {@link repair} and {@link SegmentRepair.giveUp} do
   */
  giveUp(log: PartitionLog, range: DamagedRange): Promise<void> {
    return this.#rewrite(log, [range], (repair) => repair.giveUp(range));
  }

  /**
   * Searches the directories of corrupt logs for intact batches in the wanted range, and returns the first match. See {@link
   * readCopyFromFiles}.
   * @throws DiskError if the error is transient, such as too many open files
   */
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
