/** Decides which batches of another copy of a log may replace damaged ones. No I/O. */
import assert from 'node:assert/strict';
import { batchesIn, maxOffset, minOffset, RecordBatch, recordBatchHeaderSize } from '#protocol';
import { describeInvalidBatch } from '../format/batch-scan.ts';
import type { EpochCache } from '../format/epoch-cache.ts';
import { ascendWithin, type DamagedRange, type OffsetRange } from '../segment/damaged-ranges.ts';
import { buildFiller, isFiller } from './filler.ts';

/** All committed batches that a replica or the bucket has for these offsets. Only compaction may have left gaps. */
export interface Copy extends OffsetRange {
  readonly records: Buffer;
  /** Compaction may have removed tombstones and transaction markers of the source below this offset. */
  readonly purgedOffset: bigint;
}

/** Verified batches for a damaged range, or for a part of it. */
export interface Patch extends OffsetRange {
  readonly batches: readonly RecordBatch[];
  /** `original`: the batches that were here. `equivalent`: the source was compacted differently, or has given up offsets. */
  readonly kind: 'original' | 'equivalent' | 'given up';
}

type Wanted = OffsetRange & Pick<DamagedRange, 'head' | 'originalBytes'>;

export interface LocalLog {
  readonly epochs: EpochCache;
  readonly hasGaps: boolean;
  readonly purgedOffset: bigint;
}

/** Why a copy cannot be used, although it is intact and from the same history. */
export type Refusal =
  | 'tombstones or transaction markers were purged, so deleted keys or aborted records could return'
  | 'one of its batches reaches beyond these offsets';

/** @returns undefined if the copy lacks the range, is damaged, or is from another history */
export function verifyCopy(copy: Copy, range: Wanted, { epochs, hasGaps, purgedOffset }: LocalLog): Patch | Refusal | undefined {
  const startOffset = maxOffset(copy.startOffset, range.startOffset);
  const endOffset = minOffset(copy.endOffset, range.endOffset);
  const batches: RecordBatch[] = [];
  for (const batch of batchesIn(copy.records)) {
    if (batch.lastOffset < startOffset || batch.baseOffset >= endOffset) continue;
    const previousEnd = (batches.at(-1)?.lastOffset ?? -1n) + 1n;
    if (describeInvalidBatch(batch, previousEnd, { gaps: true, checkCrc: true })) return undefined;
    const within = { startOffset: maxOffset(batch.baseOffset, startOffset), endOffset: minOffset(batch.lastOffset + 1n, endOffset) };
    const fits = within.startOffset === batch.baseOffset && within.endOffset > batch.lastOffset;
    if (epochs.describeWrongEpoch({ baseOffset: within.startOffset, partitionLeaderEpoch: batch.partitionLeaderEpoch })) return undefined;
    if (!fits && batch.recordCount > 0) return 'one of its batches reaches beyond these offsets';
    batches.push(...(fits ? [batch] : buildFiller(within, epochs)));
  }
  const same = hasGaps ? batches.filter((batch) => isDamagedBatch(batch, range)) : [];
  if (same.length === 1) return { startOffset: range.startOffset, endOffset: range.endOffset, batches: same, kind: 'original' };
  if (startOffset >= endOffset) return undefined;
  const sum = (field: 'recordCount' | 'sizeInBytes') => batches.reduce((total, batch) => total + batch[field], 0);
  const hasAllRecords = BigInt(sum('recordCount')) === endOffset - startOffset;
  const hasSameSize = startOffset === range.startOffset && endOffset === range.endOffset && sum('sizeInBytes') === range.originalBytes;
  const patch = { startOffset, endOffset, batches };
  if (!batches.some(isFiller) && (hasSameSize || (hasAllRecords && !hasGaps))) return { ...patch, kind: 'original' };
  // The copy may have a value whose tombstone this log has purged, or lack the tombstone for a value that this log still has.
  const mayUndelete = purgedOffset > startOffset || (!hasAllRecords && copy.purgedOffset > startOffset);
  if (!mayUndelete || (batches.length > 0 && batches.every(isFiller))) return { ...patch, kind: 'equivalent' };
  return 'tombstones or transaction markers were purged, so deleted keys or aborted records could return';
}

/** Recognizes a single damaged batch among those that compaction has removed around it. Two of three fields must match. */
function isDamagedBatch(batch: RecordBatch, { head, originalBytes }: Wanted): boolean {
  if (head === undefined || batch.sizeInBytes !== originalBytes || isFiller(batch)) return false;
  const { crc, baseOffset } = new RecordBatch(head);
  const hasSameStart = head.subarray(recordBatchHeaderSize).equals(batch.buffer.subarray(recordBatchHeaderSize, head.length));
  return Number(crc === batch.crc) + Number(baseOffset === batch.baseOffset) + Number(hasSameStart) >= 2;
}

/** Whether the batches of a patch lack some of its offsets. Only a log that allows offset gaps may get such a patch. */
export function hasOffsetGaps({ startOffset, endOffset, batches }: Patch): boolean {
  return batches.reduce((sum, { lastOffsetDelta }) => sum + lastOffsetDelta + 1, 0) < endOffset - startOffset;
}

/** Asserts that a patch and its batches lie within one of these damaged ranges (S17). */
export function assertFits(patch: Patch, ranges: readonly OffsetRange[]): void {
  const isDamaged = ranges.some((range) => ascendWithin([patch], range));
  assert(isDamaged, 'a patch would replace intact offsets (S17)');
  const batches = patch.batches.map(({ baseOffset, lastOffset }) => ({ startOffset: baseOffset, endOffset: lastOffset + 1n }));
  assert(ascendWithin(batches, patch), 'the batches of a patch are out of order, or outside of it (S17)');
}

/** The parts of a range that no patch covers. */
export function findUncovered(range: OffsetRange, patches: readonly OffsetRange[]): OffsetRange[] {
  return patches.reduce<OffsetRange[]>(
    (rest, patch) =>
      rest
        .flatMap(({ startOffset, endOffset }) => [
          { startOffset, endOffset: minOffset(endOffset, patch.startOffset) },
          { startOffset: maxOffset(startOffset, patch.endOffset), endOffset },
        ])
        .filter(({ startOffset, endOffset }) => startOffset < endOffset),
    [{ startOffset: range.startOffset, endOffset: range.endOffset }],
  );
}
