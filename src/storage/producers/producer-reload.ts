import { decodeProducerSnapshot } from '../format/producer-snapshot.ts';
import type { Segments } from '../segment/segments.ts';
import type { ProducerStates } from './producer-state.ts';
import { restoreRecentBatches } from './recent-batches.ts';

/** Rebuilds the producer states after a truncation, from the newest remaining producer snapshot and the batches after it. */
export function reloadProducers(producers: ProducerStates, segments: Segments, now: number): void {
  const { list, logEndOffset } = segments;
  if (producers.count === 0) {
    producers.reset(logEndOffset, now);
    return;
  }
  producers.reset(list[0]!.baseOffset, now);
  for (const { offset, bytes } of segments.snapshotsNewestFirst()) {
    const entries = decodeProducerSnapshot(bytes);
    if (!entries) continue;
    producers.reset(offset, now, entries);
    break;
  }
  for (const segment of segments.view(producers.endOffset).segments) {
    segment.scan(segment.positionBefore(producers.endOffset), (batch) => {
      if (batch.baseOffset >= producers.endOffset) producers.apply(batch, now);
      return true;
    });
  }
  producers.endOffset = logEndOffset;
  restoreRecentBatches(producers, list);
}
