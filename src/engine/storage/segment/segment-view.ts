import type { Steps } from '#util';
import type { AbortedTransaction } from '../format/transaction-index.ts';
import type { DamagedRanges } from './damaged-ranges.ts';
import type { IndexedPosition } from './offset-index.ts';

/** What a reader needs of a segment. Everything that needs the segment's files is asynchronous, so the files do not have to be local. */
export interface ReadableSegment {
  readonly baseOffset: bigint;
  /** Size of all batches in bytes. */
  readonly size: number;
  /** Maximum timestamp of all records; -1n if there are no timestamps. */
  readonly maxTimestamp: bigint;
  /** The transactions whose abort markers are in this segment. */
  readonly abortedTransactions: readonly AbortedTransaction[];
  readonly damage: DamagedRanges;
  /** Where the log file is, for error messages. */
  readonly location: string;
  /** Finds the last index entry at or below an offset. */
  findOffset(offset: bigint): Promise<IndexedPosition>;
  /** Returns an offset below which all records of the segment are older than `timestamp`. */
  findTimestamp(timestamp: bigint): Promise<bigint>;
  /** Reads a part of the log file. @throws DiskError */
  read(position: number, length: number): Promise<Buffer>;
}

/** The segments of a view were truncated, compacted, deleted or closed. The reader must start again with a new view. */
export class StaleViewError extends Error {}

/**
 * A snapshot of a log's segment list, from some offset on. Only the last segment can still grow. Wrap the whole read, and each disk
 * operation in it, in {@link wait}. If the view becomes stale, `wait` discards the operation's result or error, so that a deleted file is
 * not mistaken for corruption.
 */
export class SegmentView<Item extends ReadableSegment = ReadableSegment> {
  readonly segments: readonly Item[];
  readonly #log: { isCurrent(): boolean; readonly logEndOffset: () => bigint };

  constructor(segments: readonly Item[], log: { isCurrent(): boolean; readonly logEndOffset: () => bigint }) {
    this.segments = segments;
    this.#log = log;
  }

  /** Whether the log still contains all segments of the view, unchanged. */
  get isCurrent(): boolean {
    return this.#log.isCurrent();
  }

  /** @throws StaleViewError */
  assertCurrent(): void {
    if (!this.isCurrent) throw new StaleViewError('the segments have changed');
  }

  /** Runs an asynchronous operation. @throws StaleViewError if the view is stale before or after it, even if the operation has failed */
  async wait<Result>(operation: () => Promise<Result>): Promise<Result> {
    this.assertCurrent();
    try {
      return await operation();
    } finally {
      this.assertCurrent();
    }
  }

  /** Like {@link wait}, for each step of a task. */
  *guard<Result>(steps: Steps<Result>): Steps<Result> {
    for (;;) {
      this.assertCurrent();
      const step = steps.next();
      if (step.done) return step.value;
      yield;
    }
  }

  /** The end offset of a segment: all its records have lower offsets. */
  endOffsetOf(segment: Item): bigint {
    return this.segments[this.segments.indexOf(segment) + 1]?.baseOffset ?? this.#log.logEndOffset();
  }
}
