import type { DiskFile } from '#platform';
import { RecordBatch, recordBatchHeaderSize } from '#protocol';

/**
 * Size of the first two fields of a batch: base offset (8 bytes) and length (4 bytes). The length field counts only the bytes after these
 * two fields.
 */
const logOverheadBytes = 12;
const lengthFieldPosition = 8;
const magicBytePosition = 16;
const readBufferBytes = 1024 * 1024;

export interface ScanOptions {
  from: number;
  to: number;
  /** The first batch must have this base offset, or a higher one if `gaps` is true. */
  expectedOffset: bigint;
  checkCrc: boolean;
  /** Whether offsets may be missing between batches, as in a compacted log. */
  gaps: boolean;
  /** Checks a batch that follows an offset gap, if `gaps` is true. Returns what is wrong with the batch; undefined if it is valid. */
  checkGap?: (batch: RecordBatch, gap: { startOffset: bigint; position: number }) => string | undefined;
  /** An additional check of each batch. Returns what is wrong with the batch; undefined if it is valid. */
  check?: (batch: RecordBatch, position: number) => string | undefined;
  /**
   * Highest offset that the file may contain. A batch with a higher offset is corrupt, even if its CRC is correct, because the CRC does not
   * cover the base offset.
   */
  lastOffset?: bigint;
  /** Size of each read. Lower it if `visit` stops after a few batches. Default: 1 MiB. */
  readBytes?: number;
}

export interface ScanResult {
  /** File position after the last valid batch. */
  position: number;
  /** Offset after the last record of the last valid batch. */
  nextOffset: bigint;
  /** Describes what is wrong with the batch at {@link position}; undefined if all scanned batches are valid. */
  fault: string | undefined;
  /** True if the file ends in the middle of the invalid batch, for example after a crash during a write. */
  isIncompleteBatch: boolean;
}

/** Scans the batches of a log file synchronously. Stops at the first invalid batch, or when `visit` returns false. */
export function scanBatches(
  file: DiskFile,
  options: ScanOptions,
  visit: (batch: RecordBatch, position: number) => boolean | undefined,
): ScanResult {
  let { from: position, expectedOffset: nextOffset } = options;
  let window: Buffer = Buffer.alloc(0);
  let windowAt = position;
  let epoch = -1;
  const ensure = (bytes: number) => {
    if (position + bytes > windowAt + window.length) {
      window = file.readNow(position, Math.min(Math.max(bytes, options.readBytes ?? readBufferBytes), options.to - position));
      windowAt = position;
    }
    return position - windowAt;
  };
  while (position < options.to) {
    const remaining = options.to - position;
    const at = ensure(Math.min(remaining, recordBatchHeaderSize));
    const sizeFault = describeInvalidHeader(window, at, remaining);
    if (sizeFault) {
      const isShort = remaining < recordBatchHeaderSize || (window[at + magicBytePosition] === 2 && batchSizeAt(window, at) > remaining);
      return { position, nextOffset, fault: sizeFault, isIncompleteBatch: isShort };
    }
    const start = ensure(batchSizeAt(window, at));
    const batch = new RecordBatch(window, start);
    // Leader epochs never decrease within a log, so a batch with a lower leader epoch than the previous batch is corrupt.
    // The CRC of a batch cannot detect a wrong leader epoch, because it does not cover this field.
    const fault =
      describeInvalidBatch(batch, nextOffset, options) ??
      options.check?.(batch, position) ??
      (batch.baseOffset > nextOffset ? options.checkGap?.(batch, { startOffset: nextOffset, position }) : undefined) ??
      (batch.partitionLeaderEpoch < epoch ? describeDecreasedEpoch(batch, epoch) : undefined) ??
      (options.lastOffset !== undefined && batch.lastOffset > options.lastOffset
        ? describeOffsetTooHigh(batch, options.lastOffset)
        : undefined);
    epoch = batch.partitionLeaderEpoch;
    if (fault) return { position, nextOffset, fault, isIncompleteBatch: false };
    if (visit(batch, position) === false) break;
    position += batch.sizeInBytes;
    nextOffset = batch.lastOffset + 1n;
  }
  return { position, nextOffset, fault: undefined, isIncompleteBatch: false };
}

/** Size of the batch that starts at byte `at`, including its header, according to its length field. */
export function batchSizeAt(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at + lengthFieldPosition) + logOverheadBytes;
}

/** Returns a copy of the bytes as a batch, with the length field set to their actual size. */
export function withOwnLength(bytes: Buffer): RecordBatch {
  const copy = Buffer.from(bytes);
  copy.writeInt32BE(bytes.length - logOverheadBytes, lengthFieldPosition);
  return new RecordBatch(copy);
}

/** The offset after the last record of one or more complete batches. */
export function endOffsetOf(batches: Buffer): bigint {
  let last = 0;
  for (let at = 0; at < batches.length; at += batchSizeAt(batches, at)) last = at;
  return new RecordBatch(batches, last).lastOffset + 1n;
}

/** Base offset of the batch that starts at byte `at`; undefined if its header is not valid. */
export function baseOffsetAt(bytes: Buffer, at: number): bigint | undefined {
  return describeInvalidHeader(bytes, at, Number.POSITIVE_INFINITY) === undefined ? bytes.readBigInt64BE(at) : undefined;
}

/**
 * Detects a corrupt base offset in a batch that follows an offset gap. The CRC does not cover the base offset, so the gap may come from
 * corruption instead of compaction. A base offset that is too high makes the batch overlap with the later records. Returns a description of
 * this overlap; undefined if there is none.
 * @param gapStart offset after the previous batch
 * @param nextOffset base offset of the next batch or segment, or the log end offset. A value at or below `gapStart` is itself corrupt, and
 * is ignored
 */
export function describeOverlap(batch: RecordBatch, gapStart: bigint, nextOffset: bigint | undefined): string | undefined {
  if (nextOffset === undefined || nextOffset <= gapStart || nextOffset > batch.lastOffset) return undefined;
  return `a batch with base offset ${batch.baseOffset}, which overlaps with the records from offset ${nextOffset} on`;
}

/**
 * Describes what is wrong with the header or length of the batch at byte `at`; undefined if both are valid.
 * @param remaining number of bytes from `at` to the end of the file
 */
export function describeInvalidHeader(bytes: Buffer, at: number, remaining: number): string | undefined {
  if (remaining < recordBatchHeaderSize || bytes.length - at < recordBatchHeaderSize) return 'an incomplete batch header';
  if (bytes[at + magicBytePosition] !== 2) return `a batch with the unsupported magic ${bytes[at + magicBytePosition]}`;
  const size = batchSizeAt(bytes, at);
  if (size < recordBatchHeaderSize) return `a batch that is too short (${size} bytes)`;
  if (size > remaining) return `a batch of ${size} bytes, but only ${remaining} bytes remain`;
  return undefined;
}

/** Describes what is wrong with the offsets or the CRC of a complete batch; undefined if the batch is valid. */
export function describeInvalidBatch(
  batch: RecordBatch,
  expectedOffset: bigint,
  { gaps, checkCrc }: { gaps: boolean; checkCrc: boolean },
): string | undefined {
  const { baseOffset } = batch;
  if (baseOffset < expectedOffset || (!gaps && baseOffset !== expectedOffset)) {
    return `a batch with base offset ${baseOffset}, expected ${expectedOffset}`;
  }
  if (batch.lastOffsetDelta < 0) return `a batch with the negative last offset delta ${batch.lastOffsetDelta}`;
  if (checkCrc && !batch.isValidCrc()) return `a batch at offset ${baseOffset} whose CRC does not match its content`;
  return undefined;
}

function describeDecreasedEpoch(batch: RecordBatch, epoch: number): string {
  return `a batch at offset ${batch.baseOffset} with leader epoch ${batch.partitionLeaderEpoch} after the higher leader epoch ${epoch}`;
}

function describeOffsetTooHigh(batch: RecordBatch, lastOffset: bigint): string {
  return `a batch at offset ${batch.baseOffset}, above the maximum offset ${lastOffset} of the file`;
}

/**
 * Returns the file position of the next valid batch after corrupt bytes; undefined if there is none. Checks every byte position, because
 * the length of the corrupt part is unknown.
 */
export function findValidBatchAfter(file: Pick<DiskFile, 'readNow'>, from: number, to: number, minimumOffset: bigint): number | undefined {
  const maximumOffset = minimumOffset + 0x7fffffffn;
  for (let windowAt = from; windowAt + recordBatchHeaderSize <= to;) {
    const window = file.readNow(windowAt, Math.min(readBufferBytes, to - windowAt));
    const last = window.length - recordBatchHeaderSize;
    for (let at = window.indexOf(2, magicBytePosition) - magicBytePosition; at >= 0 && at <= last; at = nextBatchCandidate(window, at)) {
      if (describeInvalidHeader(window, at, to - windowAt - at)) continue;
      const baseOffset = window.readBigInt64BE(at);
      if (baseOffset < minimumOffset || baseOffset > maximumOffset) continue;
      const batch = file.readNow(windowAt + at, batchSizeAt(window, at));
      if (new RecordBatch(batch, 0).isValidCrc()) return windowAt + at;
    }
    // Also stop if the read has returned less than a batch header. This happens if the file was shortened in the meantime.
    if (last < 0 || windowAt + window.length >= to) return undefined;
    windowAt += last + 1;
  }
  return undefined;
}

/** The next position after `at` with the magic byte of a batch; -1 if there is none. */
export function nextBatchCandidate(window: Buffer, at: number): number {
  const index = window.indexOf(2, at + 1 + magicBytePosition);
  return index < 0 ? -1 : index - magicBytePosition;
}
