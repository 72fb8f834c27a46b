/**
 * Builds fillers: the empty batches and transaction markers that replace a damaged range after an operator has accepted the loss of its
 * records.
 */
import assert from 'node:assert/strict';
import { buildEmptyBatch, buildEndTransactionMarker, RecordBatch } from '#protocol';
import type { EpochCache } from '../format/epoch-cache.ts';
import type { OffsetRange } from '../segment/damaged-ranges.ts';

/**
 * A replacement for a transaction marker (KIP-98) that was lost in a damaged range. Without it, the transaction would stay open, and would
 * be committed or aborted together with the producer's next transaction.
 */
export interface LostMarker {
  readonly offset: bigint;
  readonly type: 'ABORT' | 'COMMIT';
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/**
 * Builds batches that fill a range of offsets: the given transaction markers, and empty batches for all other offsets. Ignores markers
 * outside the range.
 */
export function buildFiller(range: OffsetRange, epochs: EpochCache, markers: readonly LostMarker[] = []): RecordBatch[] {
  const cuts = markers.flatMap(({ offset }) => [offset, offset + 1n]);
  return splitByEpoch(range, epochs, cuts).map((part) => {
    const marker = markers.find(({ offset }) => offset === part.baseOffset);
    const batch = new RecordBatch(marker ? buildLostMarker(marker, part.leaderEpoch) : buildEmptyBatch({ ...part, timestamp: -1n }));
    assert(isFiller(batch) && batch.lastOffset + 1n === part.endOffset, 'a filler looks like records, or leaves a gap (S20)');
    return batch;
  });
}

export function buildLostMarker({ offset, type, producerId, producerEpoch }: LostMarker, leaderEpoch: number): Buffer {
  return buildEndTransactionMarker({
    baseOffset: offset,
    leaderEpoch,
    type,
    producerId,
    producerEpoch,
    coordinatorEpoch: 0,
    timestamp: -1n,
  });
}

/**
 * Whether a batch is a filler, which a repair writes in place of lost offsets. A filler is an empty batch or a transaction marker, and has
 * no timestamp.
 */
export function isFiller({ recordCount, isControl, maxTimestamp }: RecordBatch): boolean {
  return maxTimestamp === -1n && (recordCount === 0 || isControl);
}

/** Splits a range at the start of each leader epoch, because a batch has only one epoch. Also splits it at each offset in `cuts`. */
export function splitByEpoch({ startOffset, endOffset }: OffsetRange, epochs: EpochCache, cuts: readonly bigint[] = []) {
  const starts = [...new Set([startOffset, ...cuts, ...epochs.entries.map((entry) => entry.startOffset)])]
    .filter((offset) => offset >= startOffset && offset < endOffset)
    .sort((a, b) => Number(a - b));
  return starts.map((baseOffset, index) => ({
    baseOffset,
    endOffset: starts[index + 1] ?? endOffset,
    leaderEpoch: epochs.epochOf(baseOffset) ?? -1,
  }));
}
