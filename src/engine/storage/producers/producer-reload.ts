import { RecordBatch } from '#protocol';
import { decodeProducerSnapshot } from '../format/producer-snapshot.ts';
import { DamageScan, type DamageScanOptions } from '../segment/damage-scan.ts';
import type { Segments } from '../segment/segments.ts';
import type { ProducerStates } from './producer-state.ts';
import { restoreRecentBatches } from './recent-batches.ts';

/** Rebuilds the producer states after a truncation, from the newest remaining producer snapshot and the batches after it. */
export function reloadProducers(producers: ProducerStates, segments: Segments, now: number, scan: DamageScanOptions): void {
  const { list, logEndOffset } = segments;
  if (producers.count === 0) {
    producers.reset(logEndOffset, now);
    return;
  }
  loadSnapshot(producers, segments, now);
  const from = producers.endOffset;
  for (const segment of segments.view(from).segments) {
    for (const part of new DamageScan(segment, scan).parts(segment.positionBefore(from))) {
      if (part instanceof RecordBatch) {
        if (part.baseOffset >= from) producers.apply(part, now);
      } else if (part !== undefined && part.endOffset > from) {
        part.undecidedFrom = producers.skip(part);
      }
    }
  }
  producers.endOffset = logEndOffset;
  restoreRecentBatches(producers, list);
}

/**
 * Resets the producer states to the newest intact snapshot at or below `upTo`. Without such a snapshot, they start empty at the first
 * segment.
 */
export function loadSnapshot(producers: ProducerStates, segments: Segments, now: number, upTo?: bigint): void {
  producers.reset(segments.list[0]!.baseOffset, now);
  for (const { offset, bytes } of segments.snapshotsNewestFirst(upTo)) {
    const entries = decodeProducerSnapshot(bytes);
    if (!entries) continue;
    producers.reset(offset, now, entries);
    break;
  }
}
