import type { LogHost } from '../log/log-host.ts';
import type { LogFiles } from '../segment/log-files.ts';
import type { Segment } from '../segment/segment.ts';
import { PurgedTombstones } from './purged-tombstones.ts';

export interface LogCompactionOptions {
  readonly host: Pick<LogHost, 'saveCleanedOffsets' | 'savePurgedTombstones'>;
  readonly files: LogFiles;
  /** The log is compacted below this offset; undefined if it was never compacted. */
  readonly cleanedOffset: bigint | undefined;
  /** Compaction may have removed tombstones below this offset; 0n if it has never removed any. */
  readonly purgedTombstonesBefore: bigint;
  readonly logStartOffset: () => bigint;
  /** Throws a KafkaError if the log or its data directory has failed or is closed. */
  readonly assertUsable: () => void;
  /**
   * Called after a compacted copy has replaced some segments. `end` is the end offset of the copy; undefined if the copy ends at the log
   * end offset.
   */
  readonly replaced: (end: bigint | undefined) => void;
}

/**
 * The compaction state of one log: how far it is compacted, and whether it has offset gaps. Gives the log cleaner access to the segments.
 */
export class LogCompaction {
  readonly #options: LogCompactionOptions;
  readonly #purgedTombstones: PurgedTombstones;
  #hasGaps: boolean;
  #cleanedOffset: bigint | undefined;
  #replacements = 0;
  #truncations = 0;

  constructor(options: LogCompactionOptions) {
    this.#options = options;
    this.#cleanedOffset = options.cleanedOffset;
    this.#hasGaps = options.cleanedOffset !== undefined;
    this.#purgedTombstones = new PurgedTombstones(options.purgedTombstonesBefore);
  }

  /** Whether compaction may have left offset gaps in the log. This is saved to disk before the first gap occurs. */
  get hasGaps(): boolean {
    return this.#hasGaps;
  }

  /** The log is compacted below this offset; undefined if it was never compacted. */
  get cleanedOffset(): bigint | undefined {
    return this.#cleanedOffset;
  }

  /**
   * The offsets below which compaction has removed tombstones, either from this log or from the leader's log before this replica fetched
   * the records.
   */
  get purgedTombstones(): Pick<PurgedTombstones, 'endOffset' | 'latestPurgeAbove'> {
    return this.#purgedTombstones;
  }

  /**
   * Number of times that compaction has replaced segments. If this number changes between reading records and reading the list of aborted
   * transactions, the list may not match the records.
   */
  get replacementCount(): number {
    return this.#replacements;
  }

  /** Number of truncations of the log. Readers compare this number before and after a read, to detect a truncation in between. */
  get truncationCount(): number {
    return this.#truncations;
  }

  /** The segments of the log, oldest first. To change them, call {@link replaceSegments}. */
  get segments(): readonly Segment[] {
    return this.#options.files.segments;
  }

  /**
   * Saves to disk that the log may have offset gaps. Otherwise recovery could report the gaps as corruption, because recovery may not know
   * yet that the topic is compacted. Durable when the promise resolves.
   */
  async allowOffsetGaps(): Promise<void> {
    this.#cleanedOffset ??= this.#options.logStartOffset();
    await this.#options.host.saveCleanedOffsets();
    this.#hasGaps = true;
  }

  /** Calls {@link allowOffsetGaps} without waiting for the disk. If the write fails, the next append or compaction retries it. */
  allowOffsetGapsInBackground(): void {
    if (!this.#hasGaps) void this.allowOffsetGaps().catch(() => {});
  }

  /** Sets the offset up to which the log is compacted. Durable when the promise resolves. */
  saveCleanedOffset(offset: bigint): Promise<void> {
    this.#options.assertUsable();
    this.#cleanedOffset = offset;
    return this.#options.host.saveCleanedOffsets();
  }

  /** Saves to disk that this broker or the leader has removed tombstones below the offset `before`. Durable when the promise resolves. */
  saveTombstonePurge(before: bigint): Promise<void> {
    this.#options.assertUsable();
    this.#purgedTombstones.add(before);
    return this.#options.host.savePurgedTombstones();
  }

  /** Replaces segments with their compacted copy; see {@link LogFiles.replace}. */
  async replaceSegments(originals: readonly Segment[], copy: Segment): Promise<boolean> {
    const { assertUsable, files, replaced } = this.#options;
    assertUsable();
    const end = files.segments[files.segments.indexOf(originals.at(-1)!) + 1]?.baseOffset;
    const replacing = files.replace(originals, copy);
    this.#replacements++;
    replaced(end);
    return replacing;
  }

  /** Counts a truncation. If the log now ends below {@link cleanedOffset}, lowers `cleanedOffset` to the new log end offset. */
  countTruncation(logEndOffset: bigint): void {
    this.#truncations++;
    if (this.#cleanedOffset !== undefined && this.#cleanedOffset > logEndOffset) this.#cleanedOffset = logEndOffset;
  }
}
