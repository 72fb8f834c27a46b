import { RecordBatch } from '#protocol';
import { batchSizeAt } from '../format/batch-scan.ts';
import type { LogReader } from '../read/log-reader.ts';
import type { ReadableSegment, SegmentView } from '../segment/segment-view.ts';
import type { Throttler } from './throttler.ts';

export interface WalkOptions {
  readonly reader: LogReader;
  readonly throttler: Throttler;
  /** Number of bytes per read from the log file. */
  readonly ioBufferBytes: number;
  /** Called after each wait. Throws an error to stop reading, for example if the broker is stopping. */
  assertWanted(): void;
}

/**
 * Reads an inactive segment in the background from the batch that contains `offset`, and calls `visit` for each verified batch. Pauses
 * regularly, so that the broker can process requests. `visit` may keep a batch without copying it.
 * @param visit returns false to stop; `isLast` is true for the last batch of the segment
 * @throws CorruptLogError, StaleViewError
 */
export async function walkSegment(
  { view, segment, offset }: { view: SegmentView; segment: ReadableSegment; offset: bigint },
  { reader, throttler, ioBufferBytes, assertWanted }: WalkOptions,
  visit: (batch: RecordBatch, isLast: boolean) => boolean,
): Promise<void> {
  for await (const { bytes, position } of reader.walk(view, segment, offset, ioBufferBytes)) {
    view.assertCurrent();
    assertWanted();
    throttler.startSlice();
    for (let at = 0; at < bytes.length; ) {
      const batch = new RecordBatch(bytes.subarray(at, (at += batchSizeAt(bytes, at))));
      if (!visit(batch, position + at === segment.size)) return;
      throttler.addBytes(batch.sizeInBytes);
      while (throttler.mustPause) {
        await view.wait(() => throttler.pause());
        assertWanted();
      }
    }
  }
}
