/**
 * Decides which batches from another replica or from the bucket may replace the damaged batches of a local log. This module does no I/O.
 */
import assert from 'node:assert/strict';
import { batchesIn, maxOffset, minOffset, RecordBatch, recordBatchHeaderSize } from '#protocol';
import { describeInvalidBatch } from '../format/batch-scan.ts';
import type { EpochCache } from '../format/epoch-cache.ts';
import { ascendWithin, type DamagedRange, type OffsetRange } from '../segment/damaged-ranges.ts';
import { buildFiller, isFiller } from './filler.ts';

/**
 * Committed batches for a range of offsets, read from another replica or from the bucket. Any offset gaps in the range are the result of
 * compaction.
 */
export interface Copy extends OffsetRange {
  readonly records: Buffer;
  /** The log cleaner may have removed tombstones and transaction markers below this offset, so these batches may lack them. */
  readonly purgedOffset: bigint;
}

/** The verified batches that will replace a damaged range, or a part of that range. */
export interface Patch extends OffsetRange {
  readonly batches: readonly RecordBatch[];
  /**
   * - `original`: the batches are identical to the lost ones.
   * - `equivalent`: the batches may differ from the lost ones. Their source log was compacted differently, or has given up the range.
   * - `given up`: the records are lost for good. The patch has only empty batches and transaction markers.
   */
  readonly kind: 'original' | 'equivalent' | 'given up';
}

type Wanted = OffsetRange & Pick<DamagedRange, 'head' | 'originalBytes'>;

export interface LocalLog {
  readonly epochs: EpochCache;
  readonly hasGaps: boolean;
  readonly purgedOffset: bigint;
}

/**
 * The reason why a {@link Copy} is unsafe for a repair, although it is intact and has the right leader epochs. The operator sees this text.
 */
export type Refusal =
  | 'tombstones or transaction markers were purged, so deleted keys or aborted records could return'
  | 'one of its batches reaches beyond these offsets';

/**
 * Returns the batches of `copy` that can replace a damaged range. Each batch must have a valid CRC and valid offsets.
 * It must also have the leader epoch that the local log has at that offset. This proves that both logs had the same batch (KIP-101).
 * @returns undefined if the copy lacks the range, is damaged, or has different leader epochs than the local log
 */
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
  // A deleted key comes back if the repaired log has its old value, but not its tombstone (S10). Reject the copy if that could happen:
  // - The copy has the old value, and the local cleaner has removed the tombstone.
  // - The local log has the old value, and the other replica's cleaner has removed the tombstone from the copy.
  const mayUndelete = purgedOffset > startOffset || (!hasAllRecords && copy.purgedOffset > startOffset);
  if (!mayUndelete || (batches.length > 0 && batches.every(isFiller))) return { ...patch, kind: 'equivalent' };
  return 'tombstones or transaction markers were purged, so deleted keys or aborted records could return';
}

/**
 * Whether `batch` is an intact copy of the damaged local batch. In a compacted log, a damaged range can also span the offsets of batches
 * that the cleaner has removed. Another replica may still have those batches. So it is not enough that `batch` lies within the range.
 */
function isDamagedBatch(batch: RecordBatch, { head, originalBytes }: Wanted): boolean {
  if (head === undefined || batch.sizeInBytes !== originalBytes || isFiller(batch)) return false;
  const { crc, baseOffset } = new RecordBatch(head);
  const hasSameStart = head.subarray(recordBatchHeaderSize).equals(batch.buffer.subarray(recordBatchHeaderSize, head.length));
  // Compare the CRC, the base offset and the first bytes of the records. Two matches are enough, because the damage may have changed one of
  // the three.
  return Number(crc === batch.crc) + Number(baseOffset === batch.baseOffset) + Number(hasSameStart) >= 2;
}

/**
 * Whether the batches of a patch leave gaps in the patch's offset range. Such a patch may be written only to a log that allows offset gaps.
 */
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

/** Returns the parts of a range that no patch covers, in ascending order. */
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
