import type { BatchInfo, EpochEnd, LogView, SnapshotId, Voter } from './types.ts';
import { votingMembers } from './voters.ts';

/** A batch in the simulation. Each appended batch has a unique `content`. */
export interface SimulatedBatch extends BatchInfo {
  readonly content: string;
}

export interface SimulatedSnapshot extends SnapshotId {
  readonly voters: readonly Voter[];
}

/** The durable part of a simulated log. */
export interface DurableLog {
  startOffset: bigint;
  batches: readonly SimulatedBatch[];
  snapshot: SimulatedSnapshot | undefined;
}

/** An in-memory log with a durable part. A crash may lose unflushed records. */
export class SimulatedLog implements LogView {
  startOffset: bigint;
  batches: SimulatedBatch[];
  snapshot: SimulatedSnapshot | undefined;
  flushedOffset: bigint;
  readonly partial = new Map<string, number>();
  #durable: readonly SimulatedBatch[];
  #flushes: { target: bigint }[] = [];
  #losesFlushes = false;

  constructor(disk: DurableLog) {
    this.startOffset = disk.startOffset;
    this.batches = [...disk.batches];
    this.#durable = disk.batches;
    this.snapshot = disk.snapshot;
    this.flushedOffset = this.endOffset;
  }

  get endOffset(): bigint {
    const last = this.batches.at(-1);
    return last === undefined ? this.startOffset : last.lastOffset + 1n;
  }

  get lastEpoch(): number {
    return this.batches.at(-1)?.epoch ?? this.epochBeforeStart;
  }

  get epochBeforeStart(): number {
    return this.startOffset > 0n ? (this.snapshot?.epoch ?? 0) : 0;
  }

  get latestSnapshot(): SnapshotId | undefined {
    return this.snapshot;
  }

  /** The latest voter set in this log. */
  get voters(): readonly Voter[] {
    return votingMembers(this.batches.findLast(({ voters }) => voters !== undefined)?.voters?.voters ?? this.snapshot?.voters ?? []);
  }

  partialSnapshotSize(id: SnapshotId): number {
    return this.partial.get(`${id.endOffset}-${id.epoch}`) ?? 0;
  }

  endOffsetForEpoch(epoch: number): EpochEnd {
    const last = this.batches.findLast((batch) => batch.epoch <= epoch);
    if (last !== undefined) return { epoch: last.epoch, endOffset: last.lastOffset + 1n };
    return { epoch: this.epochBeforeStart, endOffset: this.startOffset };
  }

  /** Returns the batches that start at or after `offset`. */
  from(offset: bigint, maxCount = Number.POSITIVE_INFINITY): SimulatedBatch[] {
    const first = this.batches.findLastIndex((batch) => batch.baseOffset < offset) + 1;
    return this.batches.slice(first, first + maxCount);
  }

  /** Whether this batch survives a crash. */
  isDurable({ content, lastOffset }: SimulatedBatch): boolean {
    return lastOffset < this.flushedOffset && this.#durable.findLast((batch) => batch.content === content) !== undefined;
  }

  append(batch: SimulatedBatch): void {
    this.batches.push(batch);
  }

  truncate(offset: bigint): void {
    this.batches = this.batches.filter((batch) => batch.lastOffset < offset);
    if (this.flushedOffset > this.endOffset) this.flushedOffset = this.endOffset;
    for (const flush of this.#flushes) if (flush.target > this.endOffset) flush.target = this.endOffset;
  }

  /**
   * Starts a flush. Call the returned function to complete the flush.
   * @param keepsNothing simulates a bug: the flush is reported as successful, but nothing is durable
   */
  flush(keepsNothing = false): () => void {
    const flush = { target: this.endOffset };
    this.#flushes.push(flush);
    return () => {
      this.#flushes = this.#flushes.filter((other) => other !== flush);
      if (flush.target > this.flushedOffset) this.flushedOffset = flush.target;
      this.#losesFlushes ||= keepsNothing;
      if (keepsNothing) return;
      this.#durable = this.batches.slice(0, this.batches.findLastIndex((batch) => batch.lastOffset < this.flushedOffset) + 1);
    };
  }

  /** Deletes the records that a new snapshot replaces. */
  deletePrefix(snapshot: SimulatedSnapshot): void {
    this.snapshot = snapshot;
    this.startOffset = snapshot.endOffset;
    this.batches = this.batches.filter((batch) => batch.baseOffset >= snapshot.endOffset);
    this.#durable = this.#durable.filter((batch) => batch.baseOffset >= snapshot.endOffset);
  }

  startAt(snapshot: SimulatedSnapshot): void {
    this.snapshot = snapshot;
    this.startOffset = snapshot.endOffset;
    this.batches = [];
    this.#durable = [];
    this.flushedOffset = snapshot.endOffset;
    for (const flush of this.#flushes) flush.target = snapshot.endOffset;
  }

  /**
   * Returns the log after a crash: all flushed records, and sometimes unflushed records. Truncated records may reappear if the truncation
   * was not flushed.
   */
  crash(choose: (bound: number) => number): DurableLog {
    const { snapshot, startOffset } = this;
    if (choose(2) === 0 || this.#losesFlushes) return { startOffset, batches: this.#durable, snapshot };
    const flushed = this.batches.filter((batch) => batch.lastOffset < this.flushedOffset).length;
    const kept = flushed + choose(this.batches.length - flushed + 1);
    return { startOffset, batches: this.batches.slice(0, kept), snapshot };
  }
}
