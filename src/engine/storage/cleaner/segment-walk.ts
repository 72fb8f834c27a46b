import { type Clock, sleep } from '#platform';
import { RecordBatch } from '#protocol';
import { TokenBucket } from '#util';
import { batchSizeAt } from '../format/batch-scan.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { type ReadableSegment, type SegmentView, StaleViewError } from '../segment/segment-view.ts';

export interface WalkOptions {
  readonly log: Pick<PartitionLog, 'reader' | 'failure'>;
  readonly clock: Clock;
  /** Number of bytes per read from the log file. */
  readonly ioBufferBytes: number;
  /** Limits the read rate. Reading a segment takes one token per byte, and waits while the token balance is negative. */
  readonly ioQuota: TokenBucket;
  readonly maxBytesPerSecond: number;
  readonly signal: AbortSignal;
}

/** Creates a {@link WalkOptions.ioQuota}. The token bucket allows only a short burst, to make up for timers that fire late. */
export function createIoQuota(): TokenBucket {
  return new TokenBucket(0.05);
}

/** Checks that background work on a log may continue. @throws StaleViewError if the work must stop */
export function assertWanted({ log, signal }: WalkOptions): void {
  if (signal.aborted || log.failure !== undefined) throw new StaleViewError('the log has failed, or the broker is stopping');
}

/**
 * Reads an inactive segment in the background from the batch that contains `offset`, and calls `visit` for each verified batch. Pauses
 * regularly, so that the broker can process requests. `visit` may keep a batch without copying it.
 * @param visit returns false to stop; `isLast` is true for the last batch of the segment
 * @throws CorruptLogError, StaleViewError
 */
export async function walkSegment(
  { view, segment, offset }: { view: SegmentView; segment: ReadableSegment; offset: bigint },
  options: WalkOptions,
  visit: (batch: RecordBatch, isLast: boolean) => boolean | Promise<boolean>,
): Promise<void> {
  const { log, clock, ioBufferBytes, ioQuota, maxBytesPerSecond, signal } = options;
  const waitFor = async (pause: Promise<void> | undefined) => {
    await pause;
    view.assertCurrent();
    assertWanted(options);
  };
  for await (const { bytes, position } of log.reader.walk(view, segment, offset, ioBufferBytes)) {
    ioQuota.take(bytes.length, maxBytesPerSecond, clock.monotonic());
    const throttleMs = ioQuota.throttleMs(maxBytesPerSecond, clock.monotonic());
    await waitFor(throttleMs > 0 ? sleep(clock, throttleMs, signal) : undefined);
    for (let at = 0; at < bytes.length;) {
      const batch = new RecordBatch(bytes.subarray(at, (at += batchSizeAt(bytes, at))));
      if (!(await visit(batch, position + at === segment.size))) return;
      const pause = clock.scheduler.pause();
      if (pause !== undefined) await waitFor(pause);
    }
  }
}
