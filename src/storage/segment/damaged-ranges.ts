import assert from 'node:assert/strict';
import { buildEmptyBatch, KafkaError, RecordBatch, recordBatchHeaderSize } from '#protocol';

const producerIdPosition = 43;
const recordCountPosition = 57;
/** "DAMG" in ASCII. */
const placeholderRecordCount = 0x44414d47;
/** A transaction marker has 78 bytes, and a few more with a delete horizon. */
export const maxMarkerBytes = 90;

/** `endOffset` is exclusive. */
export interface OffsetRange {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
}

/** Unusable bytes of a segment, and all offsets between the intact batches around them. */
export interface DamagedRange extends OffsetRange {
  /** File positions; `to` is exclusive. Both are the size of the file if the offsets are missing before the next segment. */
  readonly from: number;
  readonly to: number;
  /** A sentence with the file and the first fault. */
  readonly fault: string;
  /** Size of the batches that were here; undefined if unknown. */
  readonly originalBytes: number | undefined;
  /** The first damaged bytes, if the range is a single batch. Any field may be wrong. */
  readonly head: Buffer | undefined;
  /**
   * Set if the indexes or the producer states were rebuilt without these batches. The outcome of transactions is then unknown from this offset
   * up to the range, because their markers may be in it.
   */
  undecidedFrom?: bigint | undefined;
}

export interface OpenTransaction {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly currentTxnFirstOffset: bigint;
}

/** A read needs damaged records. The rest of the log is usable, and a retry succeeds after the repair. */
export class DamagedRangeError extends KafkaError {
  /** Reads succeed again from this offset on. */
  readonly endOffset: bigint;

  constructor(range: DamagedRange) {
    super('KAFKA_STORAGE_ERROR', `${describeOffsets(range)} are damaged: ${range.fault}`);
    this.name = 'DamagedRangeError';
    this.endOffset = range.endOffset;
  }
}

/** The known damage of one segment, in ascending order and without overlaps. It leaves the log together with the segment. */
export class DamagedRanges {
  #all: readonly DamagedRange[] = [];

  get all(): readonly DamagedRange[] {
    return this.#all;
  }

  /** Whether the indexes and later producer snapshots may be wrong. The next start must then read the segment again. */
  get hasUnreplayed(): boolean {
    return this.#all.some(({ undecidedFrom }) => undecidedFrom !== undefined);
  }

  /** The range without bytes between this segment and the next one. */
  get missing(): DamagedRange | undefined {
    return this.#all.find(({ from, to }) => from === to);
  }

  /** @returns false if another reader has already reported some of these bytes */
  add(range: DamagedRange): boolean {
    assert(range.startOffset < range.endOffset, `a damaged range has no offsets: ${range.fault} (S16)`);
    assert(range.from < range.to || this.missing === undefined, `a segment has two ranges without bytes: ${range.fault} (S16)`);
    if (this.#all.some(({ from, to }) => from < range.to && range.from < to)) return false;
    this.#all = [...this.#all, range].sort((a, b) => a.from - b.from);
    return true;
  }

  remove(matches: (range: DamagedRange) => boolean): void {
    this.#all = this.#all.filter((range) => !matches(range));
  }

  /** The first range that ends after a file position. */
  nextFrom(position: number): DamagedRange | undefined {
    return this.#all.find(({ to }) => to > position);
  }

  /** The ranges on both sides of an offset. @throws DamagedRangeError if the offset is damaged */
  around(offset: bigint): { before: DamagedRange | undefined; after: DamagedRange | undefined } {
    const after = this.#all.find(({ endOffset }) => endOffset > offset);
    if (after !== undefined && (after.startOffset <= offset || after.from === 0)) throw new DamagedRangeError(after);
    return { before: this.#all.findLast(({ endOffset }) => endOffset <= offset), after };
  }
}

/** Whether each part has offsets, lies within `bounds`, and starts at or after the end of the previous part. */
export function ascendWithin(parts: readonly OffsetRange[], bounds: OffsetRange): boolean {
  return parts.every(
    ({ startOffset, endOffset }, index) =>
      (parts[index - 1]?.endOffset ?? bounds.startOffset) <= startOffset && startOffset < endOffset && endOffset <= bounds.endOffset,
  );
}

export function describeOffsets({ startOffset, endOffset }: OffsetRange): string {
  return `offsets ${startOffset} to ${endOffset - 1n}`;
}

/** Finds the transactions whose marker may be in a range. @param producers their states at the start of the range */
export function findAffectedTransactions(range: DamagedRange, producers: readonly OpenTransaction[]): OpenTransaction[] {
  const { head, originalBytes = 0 } = range;
  const offsets = range.endOffset - range.startOffset;
  const open = producers.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0n);
  if (head === undefined) return open;
  if (originalBytes > maxMarkerBytes) return [];
  const batch = new RecordBatch(head);
  // A control batch has no sequence, so two fields would have to be wrong. The record count rules out garbage.
  if (!batch.isControl && batch.baseSequence >= 0 && batch.maxTimestamp > 0n && batch.recordCount > 0 && batch.recordCount <= offsets)
    return [];
  const fitsCrc = ({ producerId }: OpenTransaction) => {
    const bytes = Buffer.from(head);
    bytes.writeBigInt64BE(producerId, producerIdPosition);
    return batch.sizeInBytes === bytes.length && new RecordBatch(bytes).isValidCrc();
  };
  // Zeros look like producer id 0, so trust the field only if the timestamp before it and the sequence after it have none.
  const isTrusted = batch.maxTimestamp !== 0n && batch.baseSequence !== 0;
  const owner = open.find(fitsCrc) ?? open.find(({ producerId }) => producerId === batch.producerId && isTrusted);
  return owner === undefined ? open : [owner];
}

/** Builds the header that stands for offsets which are still damaged in a rewritten segment. Its CRC is wrong, so no reader accepts it. */
export function buildPlaceholder(header: Parameters<typeof buildEmptyBatch>[0]): Buffer {
  const bytes = buildEmptyBatch(header);
  bytes.writeInt32BE(placeholderRecordCount, recordCountPosition);
  return bytes;
}

export function isPlaceholder({ sizeInBytes, recordCount }: RecordBatch): boolean {
  return sizeInBytes === recordBatchHeaderSize && recordCount === placeholderRecordCount;
}
