import assert from 'node:assert/strict';
import { buildEmptyBatch, KafkaError, RecordBatch, recordBatchHeaderSize } from '#protocol';

const producerIdPosition = 43;
const recordCountPosition = 57;
/** "DAMG" in ASCII. */
const placeholderRecordCount = 0x44414d47;
/**
 * An upper bound for the size of a transaction marker. A marker has 78 bytes, or a few more if compaction has set a delete horizon in it.
 */
export const maxMarkerBytes = 90;

/** `endOffset` is exclusive. */
export interface OffsetRange {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
}

/**
 * A stretch of corrupt or missing bytes in a segment. Its offset range covers all offsets between the intact batch before the damage and
 * the intact batch after it.
 */
export interface DamagedRange extends OffsetRange {
  /**
   * The damage covers the file positions `from` (inclusive) to `to` (exclusive). For an offset gap between this segment and the next, both
   * positions equal the file size.
   */
  readonly from: number;
  readonly to: number;
  /** A message that names the file and the first fault in the range. */
  readonly fault: string;
  /** The size in bytes that the batches in this range had before the damage; undefined if unknown. */
  readonly originalBytes: number | undefined;
  /** The first bytes of the damaged batch, if the range is a single batch. Any field of that header may be corrupt. */
  readonly head: Buffer | undefined;
  /**
   * Set if the broker skipped this range while it rebuilt the indexes or producer states. The range is then called *undecided*, because
   * the broker may have missed transaction markers in it.
   * The value is the first offset whose transaction outcome is unknown. It is at most `startOffset`.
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
  /** The first offset after the damaged range. Reads can continue from there. */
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

  /**
   * Whether the broker skipped a damaged range of this segment while rebuilding the indexes or the producer states. If so, the indexes and
   * the later producer snapshots may be wrong, and the next start must rebuild them.
   */
  get hasUnreplayed(): boolean {
    return this.#all.some(({ undecidedFrom }) => undecidedFrom !== undefined);
  }

  /**
   * Offsets can be missing between the end of this segment and the start of the next segment. Returns the damaged range for that gap, if
   * there is one. The range has offsets but no bytes, so `from` equals `to`.
   */
  get missing(): DamagedRange | undefined {
    return this.#all.find(({ from, to }) => from === to);
  }

  /**
   * Adds a damaged range, unless its bytes overlap a known range. That happens if another reader has reported the same damage first.
   * @returns whether the range was added
   */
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

  /**
   * Returns the nearest damaged range before an offset, and the nearest damaged range after that offset.
   * @throws DamagedRangeError if the offset itself is damaged
   */
  around(offset: bigint): { before: DamagedRange | undefined; after: DamagedRange | undefined } {
    const after = this.#all.find(({ endOffset }) => endOffset > offset);
    if (after !== undefined && (after.startOffset <= offset || after.from === 0)) throw new DamagedRangeError(after);
    return { before: this.#all.findLast(({ endOffset }) => endOffset <= offset), after };
  }
}

/** Whether the offset ranges in `parts` are non-empty, in ascending order, free of overlaps, and all within `bounds`. */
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
 * Returns the open transactions whose commit or abort marker (KIP-98) may have been in a damaged range:
 * - None, if the damaged bytes show that the range had no marker.
 * - One, if the damaged bytes identify the marker's producer.
 * - Otherwise, all open transactions.
 * @param producers the producer states at the start of the range
 */
export function findAffectedTransactions(range: DamagedRange, producers: readonly OpenTransaction[]): OpenTransaction[] {
  const { head, originalBytes = 0 } = range;
  const offsets = range.endOffset - range.startOffset;
  const open = producers.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0n);
  if (head === undefined) return open;
  if (originalBytes > maxMarkerBytes) return [];
  const batch = new RecordBatch(head);
  // The range had no marker if its damaged header still looks like the header of a data batch:
  // - It has a sequence number and no control flag. A marker differs in both fields, and damage is unlikely to change both.
  // - Its timestamp and record count are plausible, so the bytes are not random.
  if (!batch.isControl && batch.baseSequence >= 0 && batch.maxTimestamp > 0n && batch.recordCount > 0 && batch.recordCount <= offsets)
    return [];
  const fitsCrc = ({ producerId }: OpenTransaction) => {
    const bytes = Buffer.from(head);
    bytes.writeBigInt64BE(producerId, producerIdPosition);
    return batch.sizeInBytes === bytes.length && new RecordBatch(bytes).isValidCrc();
  };
  // Trust the producer id in the damaged header only if the nearby fields `maxTimestamp` and `baseSequence` are not zero. Otherwise the
  // bytes may have been zeroed, which would look like producer id 0.
  const isTrusted = batch.maxTimestamp !== 0n && batch.baseSequence !== 0;
  const owner = open.find(fitsCrc) ?? open.find(({ producerId }) => producerId === batch.producerId && isTrusted);
  return owner === undefined ? open : [owner];
}

/**
 * Builds a placeholder batch, which consists only of a header. When a repair rewrites a segment, placeholders stand in for the offsets that
 * could not be repaired. The CRC is wrong on purpose, so that every reader detects the damage again.
 */
export function buildPlaceholder(header: Parameters<typeof buildEmptyBatch>[0]): Buffer {
  const bytes = buildEmptyBatch(header);
  bytes.writeInt32BE(placeholderRecordCount, recordCountPosition);
  return bytes;
}

export function isPlaceholder({ sizeInBytes, recordCount }: RecordBatch): boolean {
  return sizeInBytes === recordBatchHeaderSize && recordCount === placeholderRecordCount;
}
