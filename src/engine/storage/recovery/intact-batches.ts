import type { Disk, DiskFile } from '#platform';
import { RecordBatch, recordBatchHeaderSize } from '#protocol';
import { batchSizeAt, describeInvalidHeader, describeOverlap, findValidBatchAfter } from '../format/batch-scan.ts';
import { offsetOfFileName, segmentFileName } from '../format/file-names.ts';

const readBytes = 1024 * 1024;

export interface CorruptLogFiles {
  readonly disk: Disk;
  readonly directory: string;
  /** Records below this offset were deleted. */
  readonly logStartOffset: bigint;
  /** Whether compaction may have removed offsets. */
  readonly hasGaps: boolean;
  /** The current leader epoch of the partition. No intact batch has a higher one. */
  readonly leaderEpoch: number;
  /** Batches from the journal that may be missing at the end of the log files, in the order of their offsets. */
  readonly journaled: readonly RecordBatch[];
}

/** A batch that can be kept. */
export interface IntactBatch {
  readonly batch: RecordBatch;
  /**
   * First offset of the lost records directly before this batch; undefined if none are lost. The lost records reach up to the base offset
   * of this batch.
   */
  readonly damagedFrom: bigint | undefined;
}

/** A batch with a correct CRC. Its base offset and leader epoch may still be corrupt, because the CRC does not cover them. */
interface Candidate {
  readonly batch: RecordBatch;
  /** Base offset of the segment that contains the batch. */
  readonly segment: bigint;
  /** Base offset of the next segment. */
  readonly limit: bigint | undefined;
}

/** Finds the batches of a corrupt log that can be kept, before and after the damage. Changes nothing. */
export class IntactBatches {
  /** Offset at which the files start. */
  readonly baseOffset: bigint;
  /** Offset after the last batch that was returned. */
  endOffset: bigint;
  /** Whether unusable bytes follow the last batch that was returned. */
  isDamagedAtEnd = false;
  /** Base offsets of the segments in which no unusable bytes were found. */
  readonly intactSegments: Set<bigint>;
  readonly #log: CorruptLogFiles;
  readonly #bases: readonly bigint[];
  #epoch = -1;

  constructor(log: CorruptLogFiles) {
    this.#log = log;
    const bases = log.disk.list(log.directory).flatMap((name) => offsetOfFileName(name, '.log') ?? []);
    bases.sort((a, b) => Number(a - b));
    this.#bases = bases.filter((_, index) => (bases[index + 1] ?? log.logStartOffset + 1n) > log.logStartOffset);
    this.intactSegments = new Set(this.#bases);
    this.baseOffset = this.endOffset = this.#bases[0] ?? log.logStartOffset;
  }

  /** @throws DiskError */
  async *[Symbol.asyncIterator](): AsyncGenerator<IntactBatch> {
    let current: Candidate | undefined;
    let isDamageNext = false;
    for await (const next of this.#candidates()) {
      if (next === 'unusable bytes') {
        isDamageNext = true;
        continue;
      }
      if (current !== undefined) yield* this.#keepIfPlausible(current, next.batch);
      this.isDamagedAtEnd ||= isDamageNext;
      isDamageNext = false;
      current = next;
    }
    if (current !== undefined) yield* this.#keepIfPlausible(current, undefined);
    this.isDamagedAtEnd ||= isDamageNext;
    for (const batch of this.#log.journaled)
      if (batch.baseOffset >= this.endOffset && batch.partitionLeaderEpoch >= this.#epoch) yield this.#keep(batch);
  }

  *#keepIfPlausible(candidate: Candidate, next: RecordBatch | undefined): Generator<IntactBatch> {
    if (this.#isPlausible(candidate, next)) {
      // Treat an offset gap before this segment as a missing segment, because compaction leaves no gaps between segments.
      this.isDamagedAtEnd ||= this.endOffset < candidate.segment;
      yield this.#keep(candidate.batch);
      return;
    }
    this.isDamagedAtEnd = true;
    this.intactSegments.delete(candidate.segment);
  }

  /** Checks the base offset and the leader epoch of a batch against the batches before and after it. */
  #isPlausible({ batch, limit }: Candidate, next: RecordBatch | undefined): boolean {
    const { baseOffset, lastOffset, partitionLeaderEpoch: epoch } = batch;
    if (baseOffset < this.endOffset || lastOffset < baseOffset || (limit !== undefined && lastOffset >= limit)) return false;
    if (epoch < this.#epoch || epoch > this.#log.leaderEpoch) return false;
    if (next !== undefined && next.partitionLeaderEpoch < epoch && next.partitionLeaderEpoch >= this.#epoch) return false;
    if (baseOffset === this.endOffset) return true;
    if (next === undefined && limit === undefined) return this.#log.hasGaps || this.isDamagedAtEnd || this.#bases.includes(baseOffset);
    return describeOverlap(batch, this.endOffset, next?.baseOffset) === undefined;
  }

  #keep(batch: RecordBatch): IntactBatch {
    const isDamaged = batch.baseOffset > this.endOffset && (this.isDamagedAtEnd || !this.#log.hasGaps);
    const damagedFrom = isDamaged ? this.endOffset : undefined;
    this.endOffset = batch.lastOffset + 1n;
    this.#epoch = batch.partitionLeaderEpoch;
    this.isDamagedAtEnd = false;
    return { batch, damagedFrom };
  }

  async *#candidates(): AsyncGenerator<Candidate | 'unusable bytes'> {
    const { disk, directory } = this.#log;
    for (const [index, base] of this.#bases.entries()) {
      const file = disk.open(`${directory}/${segmentFileName(base, '.log')}`, 'read');
      try {
        for await (const batch of readBatches(file, base)) {
          if (batch === undefined) this.intactSegments.delete(base);
          yield batch === undefined ? 'unusable bytes' : { batch, segment: base, limit: this.#bases[index + 1] };
        }
      } finally {
        file.close();
      }
    }
  }
}

/** Yields each batch of a segment that has a correct CRC. Yields undefined for bytes that are not such a batch. */
async function* readBatches(file: DiskFile, baseOffset: bigint): AsyncGenerator<RecordBatch | undefined> {
  let window: Buffer = Buffer.alloc(0);
  let windowAt = 0;
  const load = async (position: number, bytes: number) => {
    if (position < windowAt || position + bytes > windowAt + window.length) {
      window = await file.read(position, Math.max(bytes, readBytes));
      windowAt = position;
    }
    return position - windowAt;
  };
  /** The batch at a position, even if its CRC is wrong; undefined if its header is not valid. */
  const batchAt = async (position: number) => {
    const at = await load(position, recordBatchHeaderSize);
    if (describeInvalidHeader(window, at, file.size - position) !== undefined) return undefined;
    const start = await load(position, batchSizeAt(window, at));
    return new RecordBatch(window, start);
  };
  for (let position = 0; position < file.size;) {
    const batch = await batchAt(position);
    const end = position + (batch?.sizeInBytes ?? 0);
    const isValid = batch?.isValidCrc() === true;
    yield isValid ? batch : undefined;
    // Skip a damaged batch by its length field if a batch with the next offset follows there. Search only otherwise, because a search could
    // mistake a record's value for a batch.
    const isLengthCorrect = isValid || (batch !== undefined && (await batchAt(end))?.baseOffset === batch.lastOffset + 1n);
    position = isLengthCorrect ? end : (findValidBatchAfter(file, position + 1, file.size, baseOffset) ?? file.size);
  }
}
