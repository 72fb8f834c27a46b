import type { Log } from '#storage';
import type { SnapshotStore } from './snapshot-store.ts';
import type { EpochEnd, LogView, SnapshotId } from './types.ts';

/** Whether a replica whose log ends at `end` can catch up with `log` only from a snapshot, because the records that it lacks are deleted. */
export function needsSnapshot(log: LogView, end: EpochEnd): boolean {
  const startsElsewhere = end.endOffset === log.startOffset && end.epoch !== log.epochBeforeStart;
  // Ask the log first. A log of Apache Kafka may start where no snapshot ends, and `epochBeforeStart` is then too high.
  const isEpochDeleted = log.endOffsetForEpoch(end.epoch).epoch > end.epoch;
  return log.startOffset > 0n && (end.endOffset < log.startOffset || isEpochDeleted || startsElsewhere);
}

/**
 * Read-only view of the metadata log and its snapshots. Take epochs from this view, and not from the log: a log that was replaced with a
 * snapshot is empty, and has no epoch.
 */
export class PartitionLogView implements LogView {
  readonly #log: Log;
  readonly #snapshots: SnapshotStore;

  constructor(log: Log, snapshots: SnapshotStore) {
    this.#log = log;
    this.#snapshots = snapshots;
  }

  get startOffset(): bigint {
    return this.#log.logStartOffset;
  }

  get endOffset(): bigint {
    return this.#log.logEndOffset;
  }

  get flushedOffset(): bigint {
    return this.#log.flushedOffset;
  }

  get lastEpoch(): number {
    return this.#log.lastEpoch ?? this.epochBeforeStart;
  }

  get epochBeforeStart(): number {
    if (this.startOffset === 0n) return 0;
    const snapshot = this.#snapshots.ids.findLast(({ endOffset }) => endOffset === this.startOffset);
    return snapshot?.epoch ?? this.latestSnapshot?.epoch ?? 0;
  }

  get latestSnapshot(): SnapshotId | undefined {
    return this.#snapshots.latest;
  }

  endOffsetForEpoch(epoch: number): EpochEnd {
    const entries = this.#log.epochs.entries;
    const index = entries.findLastIndex((entry) => entry.epoch <= epoch);
    const entry = entries[index];
    if (entry === undefined) return { epoch: this.epochBeforeStart, endOffset: this.startOffset };
    return { epoch: entry.epoch, endOffset: entries[index + 1]?.startOffset ?? this.endOffset };
  }

  partialSnapshotSize(id: SnapshotId): number {
    return this.#snapshots.downloadedBytes(id);
  }
}
