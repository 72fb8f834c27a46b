import type { DiskFile } from '#platform';
import { buildEmptyBatch, maxOffset, RecordBatch, recordBatchHeaderSize } from '#protocol';
import { finishSteps } from '#util';
import {
  baseOffsetAt,
  batchSizeAt,
  describeOverlap,
  findValidBatchAfter,
  type ScanOptions,
  type ScanResult,
  scanBatches,
  withOwnLength,
} from '../format/batch-scan.ts';
import { type EpochEntry, epochCheckpointFile, type PartitionOffset, readEpochCheckpoint } from '../format/checkpoint-files.ts';
import { EpochCache } from '../format/epoch-cache.ts';
import { hasEpochStamp } from '../format/epoch-stamp.ts';
import {
  derivedSuffixes,
  logStartSuffix,
  offsetOfFileName,
  offsetsOfFiles,
  segmentFileName,
  truncatedSuffix,
} from '../format/file-names.ts';
import { isCompacted } from '../format/log-config.ts';
import { isUnflushedPartition } from '../format/partition-metadata.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot, readSnapshotStamp } from '../format/producer-snapshot.ts';
import { ProducerStates } from '../producers/producer-state.ts';
import { DamageScan } from '../segment/damage-scan.ts';
import { type DamagedRange, describeOffsets } from '../segment/damaged-ranges.ts';
import { maxRelativeOffset, Segment, type SegmentOptions } from '../segment/segment.ts';
import { type Finding, type FindingKind, findingRows } from './findings.ts';
import { confirmsEpochs, confirmsLogStart, confirmsSnapshot } from './hints.ts';
import type { PartitionFiles } from './inspect-files.ts';
import type { Ending } from './last-run.ts';

const sectorBytes = 512;
/**
 * Number of consecutive zero bytes that indicate a lost write. Lower thresholds apply at the end of a sector, and at the end of the last
 * write.
 */
const minLostZeros = 20;
const minLostZerosAtSectorEnd = 1;
const minLostZerosAtWriteEnd = 2;
/**
 * Recovery searches the invalid end of a log file for zeros, which indicate a lost write. This is the maximum number of bytes that it
 * searches.
 */
const maxTornBytes = 16 * 1024 * 1024;

/** The input for inspecting a log: its partition directory, and what the data directory has recorded about the log. */
export interface LogEvidence extends PartitionFiles, Pick<SegmentOptions, 'indexCache'> {
  readonly topicId: string;
  readonly config: SegmentOptions['config'] & Parameters<typeof isCompacted>[0];
  /** True for the metadata log. */
  readonly isStrict: boolean;
  readonly now: number;
  readonly ending: Ending;
  /** See LastRun.followsKafka. */
  readonly followsKafka: boolean;
  /** 0n if the checkpoint has no entry for the log; undefined if the checkpoint is missing. */
  readonly recoveryPoint: bigint | undefined;
  readonly logStart: PartitionOffset | undefined;
  /** Whether the checkpoint of the log cleaner has an entry for the log. */
  readonly hasCleanedOffset: boolean;
  /**
   * Whether the journal has all records of the log from `offset` up to `upTo`. If so, the journal can extend a log that ends at `offset`.
   */
  readonly isInJournal: (offset: bigint, upTo?: bigint) => boolean;
  /** See JournalContent.epochBefore. */
  readonly journalEpochBefore: (offset: bigint) => number | undefined;
  /** If set, every batch is checked, and this function is called with the size of each checked segment. */
  readonly verified?: (bytes: number) => void;
}

/**
 * The state that a log will have after recovery has applied its findings. If a finding makes the log unusable, or renames or creates a
 * segment, only the field `findings` is valid.
 */
export interface InspectedLog {
  readonly findings: readonly Finding[];
  /** Empty if the log needs a new segment at its log start offset. */
  readonly segments: readonly Segment[];
  readonly epochs: EpochCache;
  readonly producers: ProducerStates;
  /** Offsets of the usable producer snapshots. */
  readonly snapshots: readonly bigint[];
  /**
   * A new producer snapshot for the base offset of the last segment, if no snapshot exists for that offset. With this snapshot, the next
   * start does not read the whole log again.
   */
  readonly newSnapshot: Buffer | undefined;
  readonly logStartOffset: bigint;
  readonly logEndOffset: bigint;
  /** Whether the inspection has seen offset gaps. It does not read all batches, so there may be others. */
  readonly hasGaps: boolean;
}

/**
 * Reads a log and classifies the problems that it finds; see findings.ts. Changes no files, except for the indexes that it rebuilds. Reads
 * every batch from the first untrusted segment on. After a crash, segments above the recovery point are untrusted. A segment is also
 * untrusted if its saved indexes, leader epochs or producer snapshot do not match the log.
 * @throws DiskError
 */
export function inspectLog(evidence: LogEvidence): InspectedLog {
  return new Inspection(evidence).run();
}

class Inspection {
  readonly #evidence: LogEvidence;
  readonly #findings: Finding[] = [];
  readonly #producers = new ProducerStates();
  readonly #savedEpochs: readonly EpochEntry[];
  readonly #savedEpochsByStart: ReadonlyMap<bigint, number>;
  readonly #epochs: EpochCache;
  /** Base offsets of the segments that an interrupted truncation has renamed. */
  readonly #truncated: readonly bigint[];
  /** The segments that stay in the log. */
  readonly #segments: Segment[];
  /** The end offsets of the segments whose indexes match their checksum. */
  readonly #indexed = new Map<Segment, bigint>();
  /**
   * Offset gaps in the log. They are valid only if the log was compacted. `segment` is the segment after the gap, and is undefined if the
   * gap precedes the last batch.
   */
  readonly #gaps: { from: bigint; to: bigint; previous: Segment; segment?: Segment }[] = [];
  /** The offsets of the snapshots that do not match their CRC. */
  readonly #corruptSnapshots = new Set<bigint>();
  readonly #firstProvisionalOffset: bigint | undefined;
  /** Whether the batches show that the log was compacted. */
  #isSparse = false;
  #newSnapshot: Buffer | undefined;

  constructor(evidence: LogEvidence) {
    const { disk, directory, names } = evidence;
    this.#evidence = evidence;
    this.#savedEpochs = (names.includes(epochCheckpointFile) && readEpochCheckpoint(disk, `${directory}/${epochCheckpointFile}`)) || [];
    this.#savedEpochsByStart = new Map(this.#savedEpochs.map(({ startOffset, epoch }) => [startOffset, epoch]));
    this.#epochs = new EpochCache(this.#savedEpochs);
    this.#truncated = offsetsOfFiles(names, `.log${truncatedSuffix}`);
    const nameSet = new Set(names);
    this.#segments = offsetsOfFiles(names, '.log').map((baseOffset) => {
      const { size, modifiedMs } = disk.stat(`${directory}/${segmentFileName(baseOffset, '.log')}`)!;
      const segment = new Segment({ ...evidence, baseOffset, createdMs: modifiedMs });
      segment.size = size;
      if (segment.loadIndexes(nameSet)) this.#indexed.set(segment, segment.endOffset);
      return segment;
    });
    this.#firstProvisionalOffset = this.#segments.find((segment) => segment.hasProvisionalIndexes)?.baseOffset;
  }

  run(): InspectedLog {
    const { directory, recoveryPoint = 0n, now } = this.#evidence;
    const segments = this.#segments;
    const hasSegments = segments.length + this.#truncated.length > 0;
    const logStartOffset = this.#findLogStart();
    // Report missing records only if the recovery point is above the log start offset. Records below the log start offset are not needed,
    // and an interrupted recovery may already have removed their last segment.
    if (!hasSegments && recoveryPoint > logStartOffset)
      this.#add('corruptLog', directory, `${directory} has no segments, but all records below offset ${recoveryPoint} were on disk`);
    let logEndOffset = this.#readSegments(this.#useHints(logStartOffset), logStartOffset);
    this.#classifyGaps();
    if (logEndOffset < recoveryPoint && this.#truncated.length === 0 && !this.#has('shortenedLog')) {
      const path = segments.at(-1)?.location ?? directory;
      this.#add('shortenedLog', path, `${path} ends at offset ${logEndOffset}, but all records below offset ${recoveryPoint} were on disk`);
    }
    if (logEndOffset < logStartOffset) {
      // The log ends below its start offset, because a truncation was interrupted or the page cache was lost.
      this.#removeBelowLogStart(segments.length, logStartOffset);
      logEndOffset = logStartOffset;
      // Clear the leader epochs, because the lost records may have had higher epochs. If this replica kept a stale epoch and became leader,
      // it would keep reporting that its followers diverge.
      this.#epochs.clear();
    }
    if (segments.length === 0) this.#producers.reset(logEndOffset, now);
    this.#producers.endOffset = logEndOffset;
    this.#epochs.truncateFromEnd(logEndOffset);
    this.#epochs.truncateFromStart(logStartOffset);
    const snapshots = this.#findUsableHints();
    const isDamaged = segments.some(({ damage }) => damage.hasUnreplayed);
    const newSnapshot = segments.length < 2 || isDamaged || snapshots.includes(segments.at(-1)!.baseOffset) ? undefined : this.#newSnapshot;
    const hasGaps = this.#isSparse || this.#gaps.some(({ previous }) => !previous.damage.missing);
    const failure = this.#failure;
    const findings = failure ? [failure] : this.#findings;
    return {
      findings,
      segments,
      epochs: this.#epochs,
      producers: this.#producers,
      snapshots,
      newSnapshot,
      logStartOffset,
      logEndOffset,
      hasGaps,
    };
  }

  /** Finds the log start offset, and removes the segments below it from the list. */
  #findLogStart(): bigint {
    const { disk, directory, names, topicId, logStart, isStrict, recoveryPoint = 0n, journalEpochBefore, isInJournal } = this.#evidence;
    const segments = this.#segments;
    const firstEpochStart = this.#savedEpochs[0]?.startOffset;
    const journalEpoch = logStart && journalEpochBefore(logStart.offset);
    const saved =
      logStart && confirmsLogStart(segments, logStart, { topicId, firstEpochStart, journalEpoch }) ? logStart.offset : undefined;
    if (logStart && saved === undefined)
      this.#add('staleLogStart', directory, `${directory} does not confirm the log start offset ${logStart.offset}`);
    const first = segments[0]?.baseOffset;
    const [truncated] = this.#truncated;
    if (first === undefined) return saved ?? truncated ?? 0n;
    if (saved !== undefined && saved >= first) {
      this.#removeBelowLogStart(
        segments.findLastIndex(({ baseOffset }) => baseOffset <= saved),
        saved,
      );
      return saved;
    }
    if (truncated !== undefined && truncated < first) {
      this.#removeFrom(0, 'interruptedTruncation', `${directory} has segments after the truncated offset ${truncated}`);
      return saved ?? truncated;
    }
    // Ask the journal too, because a torn write may have kept the topic id of a new partition, but not the line after it.
    const hasNoStart = saved === undefined && firstEpochStart === undefined && offsetsOfFiles(names, logStartSuffix).length === 0;
    if (first > 0n && (isUnflushedPartition(disk, directory) || (recoveryPoint === 0n && hasNoStart && isInJournal(0n, first)))) {
      this.#removeFrom(0, 'lostWrite', `offsets 0 to ${first - 1n} are missing in ${directory}, which was never flushed`);
      return 0n;
    }
    // Use the highest saved log start offset. Any of the saved offsets may be stale, if segments were deleted after it was saved.
    const starts = [saved, firstEpochStart, ...offsetsOfFiles(names, logStartSuffix)].filter((offset) => offset !== undefined);
    const expected = starts.reduce(maxOffset, 0n);
    // Accept any first segment of the metadata log (`isStrict`), because Raft itself compares the start of that log with its snapshots.
    if (expected >= first || isStrict) return first;
    if (starts.length === 0 || this.#followsKafka) {
      this.#add('unknownLogStart', segments[0]!.location, `${directory} starts at offset ${first}`);
      return first;
    }
    // Create an empty segment for the missing offsets, so that they become a damaged range. Skip this above the recovery point, where an
    // empty segment would look like a lost write. Take the base offset from the lost segment's index file, if that file still exists. The
    // log start offset is less reliable, because it may be inside a batch.
    const base = offsetsOfFiles(names, '.index').findLast((offset) => offset <= expected) ?? expected;
    const isRange = first <= recoveryPoint && truncated === undefined && first - base <= maxRelativeOffset;
    const create = { path: `${directory}/${segmentFileName(base, '.log')}`, bytes: Buffer.alloc(0) };
    const { location } = segments[0]!;
    this.#add('missingOffsets', location, `offsets ${expected} to ${first - 1n} are missing before ${location}`, isRange ? { create } : {});
    // Do not raise the log start offset past the missing records. If this replica became the leader, its followers would delete their
    // copies.
    return expected;
  }

  /**
   * Loads the leader epochs and producer states as they were before the first segment that recovery must scan.
   * @returns the index of that segment
   */
  #useHints(logStartOffset: bigint): number {
    const { directory, names, ending, recoveryPoint = 0n, now, verified } = this.#evidence;
    const segments = this.#segments;
    const last = segments.at(-1);
    const startOf = (index: number) => segments[index]?.baseOffset ?? (last && this.#indexed.get(last)) ?? logStartOffset;
    const isFlushed = (index: number) => ending === 'clean' || (index < segments.length - 1 && startOf(index + 1) <= recoveryPoint);
    const unindexed = segments.find((segment, index) => segment.size > 0 && isFlushed(index) && !this.#indexed.has(segment));
    if (unindexed && !unindexed.hasProvisionalIndexes) {
      const kind = names.includes(segmentFileName(unindexed.baseOffset, '.checksum')) ? 'staleIndexes' : 'uncheckedIndexes';
      this.#add(kind, unindexed.location, `rebuilding the indexes from ${unindexed.location} on`);
    }
    let count = 0;
    while (count < segments.length && isFlushed(count) && this.#indexed.get(segments[count]!) === startOf(count + 1)) count++;
    if (count > 0 && !confirmsEpochs(segments.slice(0, count), this.#epochs.entries, logStartOffset, startOf(count))) {
      this.#add('staleLeaderEpochs', `${directory}/${epochCheckpointFile}`, `rebuilding the leader epochs of ${directory}`);
      count = 0;
    }
    if (verified) count = 0;
    let entries = this.#readSnapshot(startOf(count));
    while (!entries && count > 0) entries = this.#readSnapshot(startOf(--count));
    this.#producers.reset(startOf(count), now, entries);
    if (count === 0) this.#epochs.clear();
    else this.#epochs.truncateFromEnd(startOf(count));
    return count;
  }

  /** Reads the segments, starting at index `from`. Stops at the first lost or invalid bytes. @returns the log end offset */
  #readSegments(from: number, logStartOffset: bigint): bigint {
    const segments = this.#segments;
    let end = from > 0 ? this.#indexed.get(segments[from - 1]!)! : (segments[0]?.baseOffset ?? logStartOffset);
    for (let index = from; index < segments.length; index++) {
      const segment = segments[index]!;
      if (end < segment.baseOffset && !this.#continuesAfterGap(index, end)) break;
      end = segments[index - 1]?.damage.missing?.endOffset ?? end;
      const { size } = segment;
      const next = segments[index + 1]?.baseOffset;
      this.#newSnapshot = next === undefined ? encodeProducerSnapshot(this.#producers.snapshot()) : undefined;
      const file = segment.open();
      try {
        segment.reset();
        if (index === 0 && logStartOffset < end) end = logStartOffset;
        for (let skipped = 0; skipped === segment.damage.all.length; skipped++) {
          const result = this.#scan(index, file, end);
          if (result.position < size) this.#classifyRest(index, file, result);
          end = segment.endOffset;
        }
      } finally {
        segment.release();
      }
      this.#evidence.verified?.(size);
      if (this.#failure) break;
    }
    return end;
  }

  /**
   * Scans the next batches of a segment. Verifies each batch, and adds it to the segment's indexes, the leader epochs and the producer
   * states.
   * @param previousEnd offset after the previous batch
   */
  #scan(index: number, file: DiskFile, previousEnd: bigint): ScanResult {
    const { isStrict, recoveryPoint = 0n, now, ending, isInJournal } = this.#evidence;
    const segment = this.#segments[index]!;
    const next = this.#segments[index + 1]?.baseOffset;
    const to = file.size;
    // Check the base offset of a batch that follows an offset gap, because the CRC does not cover the base offset. The next batch, the next
    // segment or the recovery point must confirm it. The last batch is wrong if the recovery point or the journal has the offsets before it.
    const checkGap: ScanOptions['checkGap'] = (batch, { startOffset, position }) => {
      const end = position + batch.sizeInBytes;
      const nextBatch = end < to ? baseOffsetAt(file.readNow(end, Math.min(recordBatchHeaderSize, to - end)), 0) : undefined;
      const overlap = describeOverlap(batch, startOffset, nextBatch ?? next);
      if (overlap !== undefined) return overlap;
      const endsElsewhere = next === undefined && end === to && batch.recordCount > batch.lastOffsetDelta && !this.#wasCompacted;
      const isJournaled =
        (nextBatch ?? next) === undefined && ending === 'crash' && startOffset >= recoveryPoint && isInJournal(startOffset);
      if (isJournaled || (endsElsewhere && this.#isLastFlushedBatch(file, position, startOffset)))
        return `a batch with base offset ${batch.baseOffset}, expected ${startOffset}`;
      if ((nextBatch ?? next ?? recoveryPoint) > batch.lastOffset) this.#isSparse = true;
      else this.#gaps.push({ from: startOffset, to: batch.baseOffset, previous: segment });
      return undefined;
    };
    const options = {
      from: segment.size,
      to,
      expectedOffset: segment.endOffset,
      checkCrc: true,
      gaps: !isStrict,
      lastOffset: segment.baseOffset + maxRelativeOffset,
      checkGap,
      check: (batch: RecordBatch, position: number) => {
        // An interrupted truncation may have left this batch. Its leader epoch then has nothing to do with those of the next segment.
        if (next !== undefined && batch.baseOffset >= next) return undefined;
        return this.#describeRaisedEpoch(batch, index, position) ?? this.#describeLoweredEpoch(batch, index, position);
      },
    };
    let end = previousEnd;
    return scanBatches(file, options, (batch: RecordBatch) => {
      if (next !== undefined && batch.lastOffset >= next) return false;
      segment.addToIndexes(batch);
      // If there is an offset gap before this batch, start the batch's leader epoch at the beginning of the gap. An append does the same.
      this.#epochs.assign(batch.partitionLeaderEpoch, end);
      end = batch.lastOffset + 1n;
      this.#isSparse ||= batch.recordCount <= batch.lastOffsetDelta;
      const aborted = this.#producers.apply(batch, now);
      if (aborted) segment.abortedTransactions.push(aborted);
      return undefined;
    });
  }

  /** Classifies the gap of missing offsets before a segment. @returns false if the log ends before the gap */
  #continuesAfterGap(index: number, from: bigint): boolean {
    const { ending, recoveryPoint, isInJournal } = this.#evidence;
    const later = this.#segments.slice(index);
    const segment = later[0]!;
    const detail = `offsets ${from} to ${segment.baseOffset - 1n} are missing before ${segment.location}`;
    const isUnflushed = (recoveryPoint !== undefined && from >= recoveryPoint) || later.every(({ size }) => size === 0);
    if (this.#truncated.some((offset) => offset >= from && offset < segment.baseOffset)) {
      this.#removeFrom(index, 'interruptedTruncation', detail);
      return false;
    }
    // Accept a gap that is too large for an index's relative offsets. This is the only case in which an append leaves a gap between
    // segments.
    const isTooLarge = (this.#indexed.get(segment) ?? segment.baseOffset) - from > maxRelativeOffset;
    if (isTooLarge) return true;
    // End the log at the gap by removing the later segments. If those segments contain flushed records, remove them only if the journal can
    // restore all of these records.
    const isFlushed = this.#endsBelowRecoveryPoint(index - 1);
    if (isFlushed ? isInJournal(from, recoveryPoint) : (ending === 'crash' && isUnflushed) || isInJournal(from)) {
      this.#removeFrom(index, this.#kindOfLostWrite(later), detail);
      return false;
    }
    const previous = this.#segments[index - 1]!;
    const { baseOffset: to } = segment;
    this.#gaps.push({ from, to, previous, segment });
    if (!this.#mayEndWithGap(previous) && previous.canIndex(to - 1n)) {
      const bytes = { from: previous.size, to: previous.size, originalBytes: undefined, head: undefined };
      const range = { ...bytes, startOffset: from, endOffset: to, fault: detail };
      this.#addDamage(previous, range, this.#findEpochsOf(range, index - 1) ?? []);
    }
    return true;
  }

  /**
   * Whether an offset gap after this segment can be legitimate. Only Apache Kafka's compaction leaves such gaps. This broker closes them
   * when it first starts with that directory.
   */
  #mayEndWithGap(segment: Segment): boolean {
    return this.#wasCompacted && !segment.hasProvisionalIndexes && this.#followsKafka;
  }

  /**
   * Whether Apache Kafka was the last writer of this log. This broker may have run since then without being able to read the log. So also
   * check the newest producer snapshot: if it has no stamp (topic id and leader epoch), Kafka wrote it.
   */
  get #followsKafka(): boolean {
    const { disk, directory, names, followsKafka } = this.#evidence;
    const newest = offsetsOfFiles(names, '.snapshot').at(-1);
    if (followsKafka || newest === undefined) return followsKafka;
    const path = `${directory}/${segmentFileName(newest, '.snapshot')}`;
    return readSnapshotStamp(disk, path) === undefined && decodeProducerSnapshot(disk.readFile(path)) !== undefined;
  }

  #addDamage(segment: Segment, range: DamagedRange, epochs: readonly EpochEntry[]): void {
    for (const { epoch, startOffset } of epochs) this.#epochs.assign(epoch, startOffset);
    segment.addDamage({ ...range, undecidedFrom: this.#producers.skip(range) }, this.#epochs.latestEpoch ?? -1);
  }

  /** Classifies the bytes after the last valid batch of a segment. */
  #classifyRest(index: number, file: DiskFile, { position, nextOffset, fault, isIncompleteBatch }: ScanResult): void {
    const { ending, recoveryPoint, isInJournal } = this.#evidence;
    const { path } = file;
    const tail = { path, from: position, to: file.size };
    const later = this.#segments.slice(index + 1);
    const corrupt = (reason: string) => {
      if (fault === undefined || !this.#skipDamage(index, file, fault))
        this.#add('corruptLog', path, `${path} is corrupt at offset ${nextOffset}: ${reason}`);
    };
    if (fault === undefined) {
      const overlap = `its batches continue beyond offset ${later[0]!.baseOffset}, where the next segment starts`;
      if (ending === 'clean' || nextOffset !== later[0]!.baseOffset) corrupt(overlap);
      else this.#findings.push({ kind: 'interruptedTruncation', path, detail: `${path} was not shortened: ${overlap}`, tail });
      return;
    }
    const at = `${fault} at byte ${position}`;
    const endWith = (kind: FindingKind) => this.#removeFrom(index + 1, kind, `${path} ends at offset ${nextOffset} with ${at}`, tail);
    const isBelowRecoveryPoint = nextOffset < (recoveryPoint ?? 0n) && !this.#truncated.some((offset) => offset <= nextOffset);
    const isFlushed = ending === 'clean' || isBelowRecoveryPoint;
    const flushed = ending === 'clean' ? 'although the last shutdown was clean' : `below the recovery point ${recoveryPoint}`;
    const nextValid = findValidBatchAfter(file, position + 1, tail.to, nextOffset);
    const isCutOff = nextValid === undefined && isIncompleteBatch;
    if (nextValid === undefined && later.every(({ size }) => size === 0)) {
      if (this.#endsBelowRecoveryPoint(index) && !isInJournal(nextOffset) && this.#skipDamage(index, file, fault)) return;
      // Treat the bytes as a torn write only if the batch is cut off or has zeroed sectors, as after a crash. Any other damage may affect a
      // batch that was acknowledged after the last checkpoint.
      const isTorn = isCutOff || hasZeroedSectors(file.readNow(position, Math.min(tail.to - position, maxTornBytes)), position);
      if (!isFlushed) endWith(isTorn || this.#evidence.isStrict || isInJournal(nextOffset) ? 'tornWrite' : 'damagedEnd');
      else if ((isCutOff && !this.#isLastFlushedBatch(file, position, nextOffset)) || isZeroHeader(file, position)) endWith('shortenedLog');
      else corrupt(`${at}, ${flushed}`);
    } else if (!isCutOff && !hasZeroedSectors(file.readNow(position, (nextValid ?? tail.to) - position), position)) {
      corrupt(`${at}, ${isFlushed ? flushed : 'followed by valid batches'}`);
    } else if ((!isFlushed && recoveryPoint !== undefined) || (isInJournal(nextOffset) && (isCutOff || !isFlushed))) {
      endWith(isInJournal(nextOffset) ? 'lostWrite' : this.#kindOfLostWrite(later));
    } else {
      corrupt(`${at}, ${isFlushed ? flushed : 'followed by valid batches'}`);
    }
  }

  /**
   * Skips invalid bytes that are not a torn write, so that the scan of the segment can continue after them. @returns false if the offsets
   * or leader epochs of the skipped bytes are unknown
   */
  #skipDamage(index: number, file: DiskFile, fault: string): boolean {
    const { isStrict, recoveryPoint } = this.#evidence;
    if (isStrict) return false;
    const segment = this.#segments[index]!;
    const next = this.#segments[index + 1]?.baseOffset;
    const { latestEpoch = -1 } = this.#epochs;
    const describeWrongEpoch = (batch: RecordBatch) => (batch.partitionLeaderEpoch < latestEpoch ? 'an earlier leader epoch' : undefined);
    const start = { position: segment.size, offset: segment.endOffset };
    const measure = (offset: bigint) =>
      finishSteps(new DamageScan(segment, { describeWrongEpoch }).measure(start, { position: file.size, offset }, fault));
    let range = measure(next ?? segment.baseOffset + maxRelativeOffset);
    if (range?.to === file.size && next === undefined) {
      range = this.#isLastFlushedBatch(file, start.position, start.offset) ? measure(recoveryPoint!) : undefined;
      segment.closed = true;
    }
    const epochs = range && this.#findEpochsOf(range, index);
    if (range === undefined || epochs === undefined || !segment.canIndex(range.endOffset - 1n)) return false;
    this.#addDamage(segment, range, epochs);
    this.#add('damagedRange', file.path, `${range.fault}, so ${describeOffsets(range)} cannot be read`);
    return true;
  }

  /**
   * Whether the rest of a file is one whole batch that ends at the recovery point. The check tolerates one corrupt field in the batch
   * header.
   */
  #isLastFlushedBatch(file: DiskFile, position: number, startOffset: bigint): boolean {
    const size = file.size - position;
    if (size < recordBatchHeaderSize || size > maxTornBytes) return false;
    const bytes = file.readNow(position, size);
    const { sizeInBytes, lastOffsetDelta, recordCount } = new RecordBatch(bytes);
    const isWhole = sizeInBytes === size || withOwnLength(bytes).isValidCrc();
    return isWhole && [lastOffsetDelta + 1, recordCount].some((count) => startOffset + BigInt(count) === this.#evidence.recoveryPoint);
  }

  /**
   * Determines the leader epochs of a damaged range. There are three sources: the batches around the range, the leader epoch checkpoint,
   * and the batch header in the range. Returns undefined unless two of them agree.
   */
  #findEpochsOf({ startOffset, endOffset, from, to, head }: DamagedRange, index: number): readonly EpochEntry[] | undefined {
    const { latestEpoch: before = 0 } = this.#epochs;
    const after = this.#epochAt(index, to);
    const own = head ? new RecordBatch(head).partitionLeaderEpoch : this.#epochAt(index, from);
    if (after === before) return [{ epoch: before, startOffset }];
    const saved = new EpochCache(this.#savedEpochs);
    saved.truncateFromStart(startOffset);
    const last = saved.epochOf(endOffset) ?? -1;
    const fitsOwn = own !== undefined && (own <= last || hasFlippedHighBit(own, last));
    // Trust the leader epoch checkpoint below the recovery point, because the epochs are saved before the recovery point advances.
    const isConfirmed = after === undefined ? fitsOwn || this.#endsBelowRecoveryPoint(index) : after === last;
    if ((saved.entries[0]?.epoch ?? -1) >= before && isConfirmed) return saved.entries.filter((entry) => entry.startOffset < endOffset);
    return own !== undefined && own >= before && (own === after || (head && own === before)) ? [{ epoch: own, startOffset }] : undefined;
  }

  /**
   * Whether a segment is known to be completely flushed. That is the case if the next segment starts at or below the recovery point. Always
   * false after an interrupted truncation.
   */
  #endsBelowRecoveryPoint(index: number): boolean {
    const next = this.#segments[index + 1];
    return next !== undefined && next.baseOffset <= (this.#evidence.recoveryPoint ?? 0n) && this.#truncated.length === 0;
  }

  /**
   * Detects a batch whose leader epoch is too high because of corruption. The usual sign is a lower epoch in the next batch. Call this
   * before the epoch is added to the log's epochs.
   */
  #describeRaisedEpoch(
    { baseOffset, sizeInBytes, partitionLeaderEpoch: epoch }: RecordBatch,
    index: number,
    position: number,
  ): string | undefined {
    const { latestEpoch = -1 } = this.#epochs;
    if (epoch <= latestEpoch || this.#evidence.isStrict) return undefined;
    const saved = this.#savedEpochs.findLast(({ startOffset }) => startOffset <= baseOffset)?.epoch;
    if (saved === epoch) return undefined;
    const next = this.#epochAt(index, position + sizeInBytes, { checkCrc: true });
    if (next === undefined) {
      // Trust the leader epoch checkpoint below the recovery point, because the epochs are saved before the recovery point advances.
      const isFlipped = baseOffset < (this.#evidence.recoveryPoint ?? 0n) && saved !== undefined && hasFlippedHighBit(epoch, saved);
      return isFlipped ? `a batch with leader epoch ${epoch}, expected ${saved}` : undefined;
    }
    return next < epoch && next >= latestEpoch ? `a batch with leader epoch ${epoch} before the lower leader epoch ${next}` : undefined;
  }

  /**
   * Detects a bit flip that has lowered the leader epoch in the first batch of an epoch. Takes the expected epoch from the leader epoch
   * checkpoint. The checkpoint may be stale, so the next batch must have the expected epoch too. The checkpoint must also have this
   * topic's stamp, because the same epoch can start one batch earlier in a deleted topic.
   */
  #describeLoweredEpoch(batch: RecordBatch, index: number, position: number): string | undefined {
    const { baseOffset, partitionLeaderEpoch: epoch } = batch;
    const saved = this.#savedEpochsByStart.get(baseOffset);
    if (saved === undefined || epoch >= saved || !isOneBit(epoch ^ saved) || batch.recordCount === 0 || this.#evidence.isStrict)
      return undefined;
    const next = this.#epochAt(index, position + batch.sizeInBytes, { checkCrc: true });
    const isConfirmed = next === (this.#savedEpochsByStart.get(batch.lastOffset + 1n) ?? saved);
    if (!isConfirmed || !hasEpochStamp(this.#evidence, this.#savedEpochs)) return undefined;
    return `a batch with leader epoch ${epoch}, expected ${saved}`;
  }

  /**
   * The leader epoch of the batch at a file position. At the end of the file, returns the epoch of the first batch of the next segment.
   * Returns undefined if there is no valid batch.
   */
  #epochAt(index: number, from: number, { checkCrc = false } = {}): number | undefined {
    const segment = this.#segments[index];
    if (segment === undefined) return undefined;
    const file = segment.open();
    try {
      if (from >= file.size) return this.#epochAt(index + 1, 0, { checkCrc });
      let epoch: number | undefined;
      scanBatches(
        file,
        { from, to: file.size, expectedOffset: segment.baseOffset, checkCrc, gaps: true, readBytes: sectorBytes },
        (batch) => {
          epoch = batch.partitionLeaderEpoch;
          return false;
        },
      );
      return epoch;
    } finally {
      segment.release();
    }
  }

  /**
   * Classifies a lost write as `shortenedLog` or `lostWrite`. Only a flush writes indexes. So if a later segment has indexes, the lost
   * records had been flushed. This check works even if the recovery point is stale.
   */
  #kindOfLostWrite(later: readonly Segment[]): FindingKind {
    return !this.#evidence.isStrict && later.some((each) => each.size > 0 && this.#indexed.has(each)) ? 'shortenedLog' : 'lostWrite';
  }

  get #wasCompacted(): boolean {
    const { config, hasCleanedOffset, isStrict } = this.#evidence;
    return !isStrict && (this.#isSparse || hasCleanedOffset || isCompacted(config));
  }

  /**
   * Decides which offset gaps were caused by compaction. Call this after all batches were read, because any batch can show that the log was
   * compacted.
   */
  #classifyGaps(): void {
    const { directory } = this.#evidence;
    for (const { from, to, previous, segment } of this.#gaps) {
      const path = (segment ?? previous).location;
      const detail = `offsets ${from} to ${to - 1n} are missing before ${segment ? path : `the last batch of ${path}`}`;
      if (!(segment ? this.#mayEndWithGap(previous) : this.#wasCompacted)) {
        this.#add('missingOffsets', path, detail, { isDamagedRange: segment !== undefined && previous.damage.missing !== undefined });
      } else if (segment) {
        previous.damage.remove((range) => range === previous.damage.missing);
        // Close the offset gap, because the next start would mistake it for damage. Never close the gap by renaming an empty last segment,
        // because its base offset is stored only in its file name.
        const canRename = (segment.size > 0 || segment !== this.#segments.at(-1)) && segment.endOffset - from <= maxRelativeOffset;
        const start = `${directory}/${segmentFileName(from, '.log')}`;
        const bytes = buildEmptyBatch({
          baseOffset: from,
          endOffset: to,
          leaderEpoch: this.#epochs.epochOf(from - 1n) ?? 0,
          timestamp: -1n,
        });
        this.#add('compactionGap', path, detail, canRename ? { rename: { from: path, to: start } } : { create: { path: start, bytes } });
      }
    }
  }

  /**
   * Finds the indexes and producer snapshots that do not belong to the remaining segments. @returns the offsets of the snapshots that are
   * still usable
   */
  #findUsableHints(): bigint[] {
    const { directory, names } = this.#evidence;
    const bases = new Set(this.#segments.map(({ baseOffset }) => baseOffset));
    const snapshots = offsetsOfFiles(names, '.snapshot').filter((offset) => this.#confirmsSnapshot(offset));
    const isUnusable = (name: string) => {
      const suffix = [...derivedSuffixes, '.snapshot'].find((each) => name.endsWith(each));
      const offset = suffix === undefined ? undefined : offsetOfFileName(name, suffix);
      if (offset === undefined) return false;
      return suffix === '.snapshot' ? !snapshots.includes(offset) : !bases.has(offset);
    };
    const files = names.filter(isUnusable).map((name) => `${directory}/${name}`);
    if (files.length > 0) this.#findings.push({ kind: 'unusableHints', path: files[0]!, detail: `cannot use ${files[0]}`, files });
    return snapshots;
  }

  #confirmsSnapshot(offset: bigint): boolean {
    const { disk, directory, topicId } = this.#evidence;
    if (this.#segments.length === 0 || this.#corruptSnapshots.has(offset)) return false;
    // Drop a snapshot that was built while some batches were damaged. The snapshot may lack these batches, and an operator may have
    // restored them since. Always keep the snapshot of the first segment, because it cannot be rebuilt.
    const provisional = this.#firstProvisionalOffset;
    if (provisional !== undefined && offset >= provisional && offset > this.#segments[0]!.baseOffset) return false;
    return confirmsSnapshot(
      this.#segments,
      offset,
      readSnapshotStamp(disk, `${directory}/${segmentFileName(offset, '.snapshot')}`),
      topicId,
    );
  }

  /** Returns undefined unless there is a usable snapshot for this offset. */
  #readSnapshot(offset: bigint): ReturnType<typeof decodeProducerSnapshot> {
    const { disk, directory, names } = this.#evidence;
    const name = segmentFileName(offset, '.snapshot');
    if (!names.includes(name) || !this.#confirmsSnapshot(offset)) return undefined;
    const entries = decodeProducerSnapshot(disk.readFile(`${directory}/${name}`));
    if (!entries) this.#corruptSnapshots.add(offset);
    return entries;
  }

  #removeBelowLogStart(count: number, logStartOffset: bigint): void {
    const files = this.#segments.splice(0, count).map(({ location }) => location);
    const kind = this.#evidence.logStart?.stamp ? 'deletedRecords' : 'hiddenRecords';
    if (count > 0) this.#findings.push({ kind, path: files[0]!, detail: `${files[0]} is below offset ${logStartOffset}`, files });
  }

  /**
   * Removes the segment at `index` and all later segments from the log. The files are removed newest first, so that an interrupted repair
   * leaves no new gap.
   */
  #removeFrom(index: number, kind: FindingKind, detail: string, tail?: Finding['tail']): void {
    const files = this.#segments.splice(index).map(({ location }) => location);
    this.#add(kind, tail?.path ?? files[0]!, detail, { files: files.reverse(), ...(tail && { tail }) });
  }

  #add(kind: FindingKind, path: string, detail: string, rest: Partial<Finding> = {}): void {
    const isFatal = this.#evidence.isStrict && findingRows[kind].mayLoseRecords;
    this.#findings.push({ kind: isFatal ? 'incompleteMetadataLog' : kind, path, detail, ...rest });
  }

  /** The first finding that makes the log unusable. Later findings may be only consequences of the first. */
  get #failure(): Finding | undefined {
    return this.#findings.find(({ kind }) => findingRows[kind].action === 'fail');
  }

  #has(kind: FindingKind): boolean {
    return this.#findings.some((finding) => finding.kind === kind);
  }
}

/**
 * Whether two leader epochs differ in exactly one high bit. Low bits do not count, because a stale checkpoint could explain a small
 * difference.
 */
function hasFlippedHighBit(epoch: number, savedEpoch: number): boolean {
  const bits = epoch ^ savedEpoch;
  return bits >= 256 && isOneBit(bits);
}

function isOneBit(bits: number): boolean {
  return bits > 0 && (bits & (bits - 1)) === 0;
}

function isZeroHeader(file: DiskFile, position: number): boolean {
  return file.readNow(position, recordBatchHeaderSize).every((byte) => byte === 0);
}

/**
 * Whether the bytes contain a run of zeros that suggests a lost write. A crash leaves such zeros in disk sectors that were never written.
 * @param bytes the file content from the start of an invalid batch. A write may have ended at the end of this batch
 * @param position file position of the first byte
 */
function hasZeroedSectors(bytes: Buffer, position: number): boolean {
  const batchEnd = bytes.length < recordBatchHeaderSize ? bytes.length : batchSizeAt(bytes, 0);
  let run = 0;
  for (let i = 0; i < bytes.length; i++) {
    run = bytes[i] === 0 ? run + 1 : 0;
    const isSectorEnd = (position + i + 1) % sectorBytes === 0;
    const isWriteEnd = i + 1 === bytes.length || (i + 1 === batchEnd && batchEnd >= recordBatchHeaderSize);
    if (run >= (isSectorEnd ? minLostZerosAtSectorEnd : isWriteEnd ? minLostZerosAtWriteEnd : minLostZeros)) return true;
  }
  return false;
}
