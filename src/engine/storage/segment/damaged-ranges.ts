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

/** Corrupt or missing bytes of a segment, with all offsets between the intact batches on both sides. */
export interface DamagedRange extends OffsetRange {
  /** File positions; `to` is exclusive. For offsets that are missing before the next segment, both equal the file size. */
  readonly from: number;
  readonly to: number;
  /** A message that names the file and the first fault in the range. */
  readonly fault: string;
  /** Size of the original batches in bytes; undefined if unknown. */
  readonly originalBytes: number | undefined;
  /** The first bytes of the damaged batch, if the range is a single batch. Any field of that header may be corrupt. */
  readonly head: Buffer | undefined;
  /**
   * Set if the range is *undecided*: the broker has rebuilt the indexes or the producer states without its batches. The range may hide
   * transaction markers. So the outcome of transactions is unknown from this offset up to the range.
   */
  undecidedFrom?: bigint | undefined;
}

export interface OpenTransaction {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly currentTxnFirstOffset: bigint;
}

/** A read has reached a damaged range. The rest of the log stays usable, and a retry succeeds after the repair. */
export class DamagedRangeError extends KafkaError {
  /** Reads succeed again from this offset on. */
  readonly endOffset: bigint;

  constructor(range: DamagedRange) {
    super('KAFKA_STORAGE_ERROR', `${describeOffsets(range)} are damaged: ${range.fault}`);
    this.name = 'DamagedRangeError';
    this.endOffset = range.endOffset;
  }
}

/** The known damaged ranges of one segment, by ascending file position and without overlaps (S16). They exist only in memory. */
export class DamagedRanges {
  #all: readonly DamagedRange[] = [];

  get all(): readonly DamagedRange[] {
    return this.#all;
  }

  /** Whether a range is undecided. The indexes and later producer snapshots may then be wrong, so the next start must rebuild them. */
  get hasUnreplayed(): boolean {
    return this.#all.some(({ undecidedFrom }) => undecidedFrom !== undefined);
  }

  /** The offsets that are missing between this segment and the next one. This range has no bytes. */
  get missing(): DamagedRange | undefined {
    return this.#all.find(({ from, to }) => from === to);
  }

  /** Adds a range. @returns false, and adds nothing, if another reader has already reported some of its bytes */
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

  /** Returns the nearest range before an offset, and the nearest one after it. @throws DamagedRangeError if the offset is damaged */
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

/**
 * Finds the open transactions whose marker (KIP-98) may be in a range. Returns all of them unless the damaged bytes rule some out.
 * @param producers the producer states at the start of the range
 */
export function findAffectedTransactions(range: DamagedRange, producers: readonly OpenTransaction[]): OpenTransaction[] {
  const { head, originalBytes = 0 } = range;
  const offsets = range.endOffset - range.startOffset;
  const open = producers.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0n);
  if (head === undefined) return open;
  if (originalBytes > maxMarkerBytes) return [];
  const batch = new RecordBatch(head);
  // Accept the header as that of a data batch if it has a sequence and no control flag. In a marker, both would have to be corrupt.
  // A plausible timestamp and record count rule out garbage.
  if (!batch.isControl && batch.baseSequence >= 0 && batch.maxTimestamp > 0n && batch.recordCount > 0 && batch.recordCount <= offsets)
    return [];
  const fitsCrc = ({ producerId }: OpenTransaction) => {
    const bytes = Buffer.from(head);
    bytes.writeBigInt64BE(producerId, producerIdPosition);
    return batch.sizeInBytes === bytes.length && new RecordBatch(bytes).isValidCrc();
  };
  // Trust the producer id only if the fields on both sides are not zero, because zeroed bytes look like producer id 0.
  const isTrusted = batch.maxTimestamp !== 0n && batch.baseSequence !== 0;
  const owner = open.find(fitsCrc) ?? open.find(({ producerId }) => producerId === batch.producerId && isTrusted);
  return owner === undefined ? open : [owner];
}

/**
 * Builds a placeholder: a batch header for offsets that stay damaged in a rewritten segment. Its CRC is wrong on purpose, so that every
 * reader finds the damage again.
 */
export function buildPlaceholder(header: Parameters<typeof buildEmptyBatch>[0]): Buffer {
  const bytes = buildEmptyBatch(header);
  bytes.writeInt32BE(placeholderRecordCount, recordCountPosition);
  return bytes;
}

export function isPlaceholder({ sizeInBytes, recordCount }: RecordBatch): boolean {
  return sizeInBytes === recordBatchHeaderSize && recordCount === placeholderRecordCount;
}
