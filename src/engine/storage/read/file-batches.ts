import { DiskError, type FileRange, type Scheduler } from '#platform';
import { RecordBatch, recordBatchHeaderSize } from '#protocol';
import { batchSizeAt, describeInvalidHeader } from '../format/batch-scan.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentView } from '../segment/segment-view.ts';
import type { Segments } from '../segment/segments.ts';

/** Minimum size for sending from the page cache. Smaller results are read into memory, so that the response needs only one write. */
const minFileBatchesBytes = 64 * 1024;
/** How much to read at once when searching for the first batch. */
const searchedBytes = 8 * 1024;

/** The log that contains some {@link FileBatches}. */
export interface FileBatchesOwner {
  /**
   * Whether the log is open and still contains the segment up to `endPosition`. If not, the segment's file name may now refer to a
   * different file. That file can be a newer compacted copy, or belong to a new topic with the same name.
   */
  contains(segment: Segment, endPosition: number): boolean;
  /**
   * Reads and verifies a part of a log file that is no longer in the page cache. @throws if this part is corrupt, or no longer belongs to
   * the log
   */
  readAgain(segment: Segment, position: number, length: number): Promise<Buffer>;
}

/** Whole batches in the log file of a segment, which a connection can send directly from the page cache. */
export class FileBatches implements FileRange {
  readonly length: number;
  /** All records of the batches are below this offset. */
  readonly endOffset: bigint;
  readonly #segment: Segment;
  readonly #position: number;
  readonly #owner: FileBatchesOwner;

  constructor(segment: Segment, part: { from: number; to: number; endOffset: bigint }, owner: FileBatchesOwner) {
    this.#segment = segment;
    this.#owner = owner;
    this.#position = part.from;
    this.length = part.to - part.from;
    this.endOffset = part.endOffset;
  }

  open(): void {
    // It is enough to check that the log still contains these file positions. The bytes at a position never change, because batches are
    // never appended to a truncated segment.
    if (!this.#owner.contains(this.#segment, this.#position + this.length))
      throw new Error(`${this.#segment.path('.log')} was truncated or deleted`);
    this.#segment.open();
  }

  isInPageCache(start: number, length: number): boolean {
    return this.#segment.openFile!.isVerifiedInPageCache(this.#position + start, length);
  }

  sendTo(socketDescriptor: number, start: number, length: number): number {
    return this.#segment.openFile!.sendTo(socketDescriptor, this.#position + start, length);
  }

  readNow(start: number, length: number): Buffer {
    return this.#segment.openFile!.readNow(this.#position + start, length);
  }

  read(start: number, length: number): Promise<Buffer> {
    return this.#owner.readAgain(this.#segment, this.#position + start, length);
  }

  close(): void {
    this.#segment.release();
  }
}

/**
 * Finds batches from `fetchOffset` on that can be sent directly from the page cache. Their checksums must already be verified, because
 * sending does not verify them.
 * @param upTo only batches that end before this offset are returned
 * @returns undefined if the batches must be read into memory instead
 */
export function findFileBatches(
  view: SegmentView<Segment>,
  { fetchOffset, maxBytes, upTo }: { fetchOffset: bigint; maxBytes: number; upTo: bigint },
  owner: FileBatchesOwner,
): FileBatches | undefined {
  const segment = view.segments[0]!;
  if (maxBytes < minFileBatchesBytes || !segment.verifiedParts.overlaps(0, segment.size)) return undefined;
  const position = segment.positionBefore(fetchOffset);
  const end = findEnd(segment, view.segments[1]?.baseOffset, { upTo, maxPosition: position + maxBytes });
  if (end.position - position < minFileBatchesBytes) return undefined;
  const file = segment.open();
  try {
    if (!file.isVerifiedInPageCache(position, end.position - position)) return undefined;
    const from = findBatch(file, { from: position, to: end.position, fetchOffset });
    if (from === undefined || end.position - from < minFileBatchesBytes) return undefined;
    return new FileBatches(segment, { from, to: end.position, endOffset: end.offset }, owner);
  } finally {
    segment.release();
  }
}

/**
 * Uses the offset index to find the end of the batches to send. The result is a batch boundary at or before `maxPosition`. All batches
 * before this boundary end below `upTo`.
 */
function findEnd(
  segment: Segment,
  nextBaseOffset: bigint | undefined,
  { upTo, maxPosition }: { upTo: bigint; maxPosition: number },
): { position: number; offset: bigint } {
  if (nextBaseOffset !== undefined && nextBaseOffset <= upTo && segment.size <= maxPosition)
    return { position: segment.size, offset: nextBaseOffset };
  const { position, lastOffset } = segment.offsetIndex.lookup(segment.relative(upTo), maxPosition);
  return { position, offset: segment.baseOffset + BigInt(lastOffset) };
}

/**
 * Marks records as unverified if the operating system has evicted them from the page cache. They must be verified again before they are
 * sent, even if another program has since read them back into the cache.
 */
export async function forgetEvictedRecords(segments: Segments, scheduler: Scheduler): Promise<void> {
  for (const segment of segments.list) {
    if (segment.size < minFileBatchesBytes || !segment.verifiedParts.overlaps(0, segment.size) || !segments.contains(segment, 0)) continue;
    try {
      const file = segment.open();
      try {
        await scheduler.run(file.forgetAllEvicted());
      } finally {
        segment.release();
      }
    } catch (error) {
      // Ignore a disk error, which may only mean that too many files are open.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}

/** Returns the position of the first batch that ends at or after `fetchOffset`; undefined if it is not found, or if the log is corrupt. */
function findBatch(
  file: { readNow(position: number, length: number): Buffer },
  { from, to, fetchOffset }: { from: number; to: number; fetchOffset: bigint },
): number | undefined {
  for (let position = from; position < to;) {
    const bytes = file.readNow(position, Math.min(searchedBytes, to - position));
    let at = 0;
    for (; bytes.length - at >= recordBatchHeaderSize; at += batchSizeAt(bytes, at)) {
      if (describeInvalidHeader(bytes, at, to - position - at) !== undefined) return undefined;
      const batch = new RecordBatch(bytes, at);
      if (batch.lastOffset >= fetchOffset) return position + at;
    }
    if (at === 0) return undefined;
    position += at;
  }
  return undefined;
}
