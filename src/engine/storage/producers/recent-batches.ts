import { scanBatches } from '../format/batch-scan.ts';
import type { Segment } from '../segment/segment.ts';
import { type ProducerBatch, type ProducerStates, toProducerBatch } from './producer-state.ts';

/** Number of bytes at the end of the log that are searched for recent batches of each producer. */
const searchedTailBytes = 1024 * 1024;

/**
 * Restores the recent batches of each producer from the end of the log, so that retries of these batches are detected as duplicates. A
 * producer snapshot is not enough, because it contains only the last batch of each producer.
 */
export function restoreRecentBatches(producers: ProducerStates, segments: readonly Segment[]): void {
  if (producers.count === 0) return;
  const earlier = new Map<bigint, (ProducerBatch & { producerEpoch: number })[]>();
  let first = segments.length;
  for (let bytes = 0; first > 0 && bytes < searchedTailBytes; bytes += segments[first]!.size) first--;
  for (const segment of segments.slice(first)) {
    if (segment.size === 0) continue;
    const from = segment.offsetIndex.entryAt(segment.size - searchedTailBytes).position;
    const scan = { from, to: segment.size, expectedOffset: segment.baseOffset, checkCrc: true, gaps: true };
    scanBatches(segment.open(), scan, (batch) => {
      if (batch.producerId < 0n || batch.isControl) return undefined;
      const recent = earlier.get(batch.producerId) ?? [];
      recent.push({ ...toProducerBatch(batch), producerEpoch: batch.producerEpoch });
      earlier.set(batch.producerId, recent);
      return undefined;
    });
    segment.release();
  }
  producers.addEarlierBatches(earlier);
}
