import type { Segments } from '../segment/segments.ts';
import type { LogCheckpoints } from './log-host.ts';
import { PurgedTombstones } from './purged-tombstones.ts';

/** The compaction state in the checkpoint files. */
export interface SavedCompaction {
  /** The log is compacted below this offset; undefined if it was never compacted. */
  readonly cleanedOffset: bigint | undefined;
  /** Compaction may have removed tombstones below this offset; 0n if it has never removed any. */
  readonly purgedTombstonesBefore: bigint;
}

/** The compaction state of one log: how far it is compacted, and whether it has offset gaps. Each change is durable when its promise resolves. */
export class LogCompaction {
  readonly #segments: Segments;
  readonly #checkpoints: LogCheckpoints;
  readonly #purgedTombstones: PurgedTombstones;
  #hasGaps: boolean;
  #cleanedOffset: bigint | undefined;

  constructor(segments: Segments, checkpoints: LogCheckpoints, { cleanedOffset, purgedTombstonesBefore }: SavedCompaction) {
    this.#segments = segments;
    this.#checkpoints = checkpoints;
    this.#cleanedOffset = cleanedOffset;
    this.#hasGaps = cleanedOffset !== undefined;
    this.#purgedTombstones = new PurgedTombstones(purgedTombstonesBefore);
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
   * The offsets below which compaction has removed tombstones. This includes tombstones that the leader removed before this replica fetched
   * the records.
   */
  get purgedTombstones(): Pick<PurgedTombstones, 'endOffset' | 'latestPurgeAbove'> {
    return this.#purgedTombstones;
  }

  /**
   * Saves on disk that the log may have offset gaps. Otherwise recovery would report the gaps as lost records, because it may not know yet
   * that the topic is compacted.
   */
  async allowOffsetGaps(): Promise<void> {
    this.#cleanedOffset ??= this.#segments.logStartOffset;
    await this.#checkpoints.cleanedOffsets.save();
    this.#hasGaps = true;
  }

  saveCleanedOffset(offset: bigint): Promise<void> {
    this.#cleanedOffset = offset;
    return this.#checkpoints.cleanedOffsets.save();
  }

  /** Durably records that compaction has removed tombstones below the offset `before`, on this broker or on the leader. */
  saveTombstonePurge(before: bigint): Promise<void> {
    this.#purgedTombstones.add(before);
    return this.#checkpoints.purgedTombstones.save();
  }

  /** Call this after a truncation. */
  truncated(): void {
    const { logEndOffset } = this.#segments;
    if (this.#cleanedOffset !== undefined && this.#cleanedOffset > logEndOffset) this.#cleanedOffset = logEndOffset;
  }
}
