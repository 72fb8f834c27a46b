import { DiskError, type DiskFile } from '#platform';
import { KafkaError, RecordBatch, recordBatchHeaderSize } from '#protocol';
import { batchSizeAt, describeInvalidBatch, describeInvalidHeader } from '../format/batch-scan.ts';
import { CorruptLogError } from '../format/errors.ts';
import type { Segment } from './segment.ts';
import type { Throttler } from './throttler.ts';

export interface WalkOptions {
  readonly throttler: Throttler;
  /** Number of bytes per read from the log file. */
  readonly ioBufferBytes: number;
  /** Called after each asynchronous wait. Throws an error to stop reading, for example if the log was truncated. */
  assertCurrent(): void;
}

/**
 * Reads an inactive segment in the background, verifies its batches, and calls `visit` for each batch. Pauses regularly, so that the broker
 * can process requests. `visit` may keep a batch without copying it, because the buffer is not reused.
 * @param visit returns false to stop; `end` is the file position after the batch
 * @throws CorruptLogError
 */
export async function walkSegment(
  segment: Segment,
  from: number,
  { throttler, ioBufferBytes, assertCurrent }: WalkOptions,
  visit: (batch: RecordBatch, end: number) => boolean,
): Promise<void> {
  const file = segment.open();
  try {
    let expectedOffset = segment.baseOffset;
    let readBytes = ioBufferBytes;
    for (let position = from; position < segment.size; ) {
      const bytes = await read(file, position, Math.min(readBytes, segment.size - position));
      assertCurrent();
      throttler.startSlice();
      let at = 0;
      for (let size = completeBatchSize(segment, bytes, at, position); size > 0; size = completeBatchSize(segment, bytes, at, position)) {
        const batch = new RecordBatch(bytes.subarray(at, at + size));
        const fault = describeInvalidBatch(batch, expectedOffset, { gaps: true, checkCrc: true });
        if (fault) throw corruptLogError(segment, position + at, fault);
        expectedOffset = batch.lastOffset + 1n;
        at += size;
        if (!visit(batch, position + at)) return;
        throttler.addBytes(size);
        while (throttler.mustPause) {
          await throttler.pause();
          assertCurrent();
        }
      }
      position += at;
      readBytes = at > 0 ? ioBufferBytes : Math.max(recordBatchHeaderSize, batchSizeAt(bytes, 0));
    }
  } finally {
    segment.release();
  }
}

/** Size of the batch at byte `at`; 0 if the buffer ends within the batch, so that more bytes must be read. */
function completeBatchSize(segment: Segment, bytes: Buffer, at: number, position: number): number {
  const remaining = segment.size - position - at;
  const available = bytes.length - at;
  if (available < remaining && available < recordBatchHeaderSize) return 0;
  if (remaining === 0) return 0;
  const fault = describeInvalidHeader(bytes, at, remaining);
  if (fault) throw corruptLogError(segment, position + at, fault);
  const size = batchSizeAt(bytes, at);
  return size > available ? 0 : size;
}

async function read(file: DiskFile, position: number, length: number): Promise<Buffer> {
  try {
    return await file.read(position, length);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const message = `${error.path} cannot be read: ${error.message}`;
    // Too many open files (EMFILE) is a temporary error, not corruption.
    if (error.isTooManyFiles) throw new KafkaError('KAFKA_STORAGE_ERROR', message, { cause: error });
    throw new CorruptLogError(error.path, message);
  }
}

function corruptLogError(segment: Segment, position: number, fault: string): CorruptLogError {
  const path = segment.path('.log');
  return new CorruptLogError(path, `${path} is corrupt: ${fault} at byte ${position}`);
}
