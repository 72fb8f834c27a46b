import assert from 'node:assert/strict';
import { DiskError } from '#platform';
import { KafkaError, maxOffset, RecordBatch } from '#protocol';
import type { Steps } from '#util';
import { SegmentCopy } from '../cleaner/segment-copy.ts';
import { EpochCache } from '../format/epoch-cache.ts';
import { NoSpaceError } from '../format/errors.ts';
import { encodeProducerSnapshot } from '../format/producer-snapshot.ts';
import type { AbortedTransaction } from '../format/transaction-index.ts';
import type { LogHost } from '../log/log-host.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { loadSnapshot } from '../producers/producer-reload.ts';
import { ProducerStates, readMarker } from '../producers/producer-state.ts';
import { restoreRecentBatches } from '../producers/recent-batches.ts';
import { DamageScan, type SegmentPart } from '../segment/damage-scan.ts';
import {
  ascendWithin,
  buildPlaceholder,
  type DamagedRange,
  describeOffsets,
  findAffectedTransactions,
  type OffsetRange,
  type OpenTransaction,
} from '../segment/damaged-ranges.ts';
import type { Segment } from '../segment/segment.ts';
import { SegmentView, StaleViewError } from '../segment/segment-view.ts';
import { findUncovered, hasOffsetGaps, type Patch } from './copies.ts';
import { buildFiller, type LostMarker, splitByEpoch } from './filler.ts';

/**
 * The maximum size of a repaired segment, because an index entry has only 31 bits for a file position. A repair can exceed this size if it
 * puts the records of several missing segments into one segment.
 */
const maxSegmentBytes = 0x7fffffff;

/**
 * Repairs the damaged ranges of one segment (S17 to S20). The repair writes a copy of the segment, and swaps the copy in as the log cleaner
 * does. So a crash leaves either the damaged or the repaired segment.
 */
export class SegmentRepair {
  readonly #host: LogHost;
  readonly #log: PartitionLog;
  readonly #segment: Segment;
  /**
   * A view of all segments of the log, not just the damaged segment. Rebuilding the producer states may require a replay from an earlier
   * segment.
   */
  readonly #view: SegmentView<Segment>;

  /** @throws StaleViewError if `ranges` is out of date: no segment lists all of these ranges as damaged */
  constructor(host: LogHost, log: PartitionLog, ranges: readonly DamagedRange[], signal: AbortSignal) {
    assert(ranges.length > 0, `a repair of ${log.name} has no damaged range (S17)`);
    const view = log.segments.view(0n);
    const segment = view.segments.find(({ damage }) => ranges.every((range) => damage.all.includes(range)));
    if (segment === undefined) throw new StaleViewError('the damage has changed');
    this.#host = host;
    this.#log = log;
    this.#segment = segment;
    const isCurrent = () => view.isCurrent && !signal.aborted && log.failure === undefined;
    this.#view = new SegmentView(view.segments, { isCurrent, logEndOffset: () => log.logEndOffset });
  }

  /**
   * Accepts the loss of a damaged range. Replaces the range with empty batches, and with new markers for the transactions that may have
   * ended in the range.
   * @throws KafkaError INVALID_REQUEST if an earlier damaged range must be handled first, or if the range has too few offsets to hold the
   * abort markers
   * @throws the errors of {@link replace}
   */
  async giveUp(range: DamagedRange): Promise<void> {
    const { startOffset, endOffset } = range;
    const { open, epochBefore } = await this.#run(this.#readUpTo(range));
    const markers = await this.#run(this.#findLostMarkers(range, open));
    const batches = buildFiller(range, this.#epochsAfter(epochBefore), markers);
    const patch: Patch = { startOffset, endOffset, batches, kind: 'given up' };
    this.#assert(!hasOffsetGaps(patch), 'gives up only a part of a range (S20)');
    await this.replace([patch]);
  }

  /**
   * Rewrites the segment, replacing damaged offsets with the batches in `patches`. Damaged offsets that no patch covers stay damaged. The
   * result is durable when the promise resolves.
   * @throws StaleViewError if the log or its damaged ranges have changed meanwhile
   * @throws KafkaError KAFKA_STORAGE_ERROR if the result exceeds 2 GiB, or the disk is full or has failed
   */
  async replace(patches: readonly Patch[]): Promise<void> {
    const [host, log, segment, view] = [this.#host, this.#log, this.#segment, this.#view];
    view.assertCurrent();
    const size = patches.flatMap(({ batches }) => batches).reduce((sum, { sizeInBytes }) => sum + sizeInBytes, segment.size);
    if (size - segment.damage.all.reduce((sum, { from, to }) => sum + to - from, 0) > maxSegmentBytes)
      throw new KafkaError('KAFKA_STORAGE_ERROR', `the missing records do not fit into ${segment.location}. Restore the partition`);
    // Check the free space before writing. Otherwise each attempt could fill the disk, and block the producers.
    if (!host.monitor.hasSpaceFor(size))
      throw new KafkaError(
        'KAFKA_STORAGE_ERROR',
        `the disk needs ${Math.ceil(size / 1e6)} MB of free space to rewrite ${segment.location}`,
      );
    if (segment === log.segments.active) log.roll();
    await view.wait(() => log.syncFiles());
    // Save a recovery point that is past this segment. Otherwise the next start could mistake any remaining damage for a torn write, and
    // truncate the log there.
    await view.wait(() => host.checkpoints.recoveryPoints.save());
    await view.wait(() => this.#prepareCompaction(patches));
    const copy = host.health.runNow(log.directory, () => new SegmentCopy(host, log.directory, log.config, segment));
    let synced: Promise<void> | undefined;
    try {
      await this.#run(this.#write(copy, patches));
      const replays = segment.damage.hasUnreplayed || patches.some(({ kind }) => kind === 'equivalent');
      if (replays) {
        await this.#run(this.#replay(copy.segment));
        // The replay has rebuilt the indexes and producer snapshots. Once the repaired segment is in place, a restarted broker trusts
        // these files. So flush them first.
        await view.wait(() => log.syncFiles());
        if (log.segments.firstUnsyncedOffset !== undefined) throw new StaleViewError('the new indexes are not on disk');
      } else {
        const isGone = ({ firstOffset, lastOffset }: AbortedTransaction) =>
          patches.some((patch) => patch.kind === 'given up' && includes(patch, firstOffset) && includes(patch, lastOffset));
        copy.segment.abortedTransactions = segment.abortedTransactions.filter((transaction) => !isGone(transaction));
      }
      await view.wait(() => copy.finish(segment.createdMs));
      await view.wait(() => this.#quarantine(patches));
      view.assertCurrent();
      this.#assertReadyToSwap(copy.segment, patches, replays);
      ({ synced } = log.replaceSegments(log.segments.view(segment.baseOffset), 1, copy.segment));
    } finally {
      if (synced === undefined) host.health.runNow(log.directory, () => copy.discard());
    }
    await synced;
    log.segments.confirmIndexes();
    await log.syncFiles();
  }

  /**
   * Asserts the invariants that must hold before the repaired segment replaces the damaged segment. These assertions can fail if the
   * log was truncated during the repair. So the caller must first check that `#view` is still current.
   */
  #assertReadyToSwap(copy: Segment, patches: readonly Patch[], wasReplayed: boolean): void {
    const { compaction, logStartOffset } = this.#log;
    this.#assert(wasReplayed || !this.#segment.damage.hasUnreplayed, 'keeps producer states that lack damaged batches (S19)');
    const isMarked = copy.damage.all.every(({ undecidedFrom }) => undecidedFrom !== undefined);
    this.#assert(!wasReplayed || isMarked, 'has replayed across damage without marking it as undecided (S19)');
    this.#assert(compaction.hasGaps || !patches.some(hasOffsetGaps), 'adds an offset gap that the log does not allow (S18)');
    for (const { startOffset } of patches.filter(({ kind }) => kind === 'equivalent'))
      this.#assert((compaction.cleanedOffset ?? 0n) <= maxOffset(startOffset, logStartOffset), 'hides old values from the cleaner (S10)');
  }

  /** Updates the compaction state of the log before the patches are written. */
  async #prepareCompaction(patches: readonly Patch[]): Promise<void> {
    const { compaction } = this.#log;
    for (const patch of patches) {
      const { kind, startOffset } = patch;
      if (!compaction.hasGaps && hasOffsetGaps(patch)) await compaction.allowOffsetGaps();
      // A patch of kind `equivalent` may bring back old values that the local cleaner has already removed. The cleaner must remove them
      // again before it purges their tombstones (S10). So move the cleaner's checkpoint back to the start of the patch.
      if (kind === 'equivalent' && (compaction.cleanedOffset ?? 0n) > startOffset) await compaction.saveCleanedOffset(startOffset);
    }
  }

  /**
   * Writes the repaired segment to `copy`. Copies the intact batches, and replaces the damaged ranges with the batches in `patches`.
   * Damaged offsets without a patch are filled with placeholder batches, and remain damaged.
   */
  *#write(copy: SegmentCopy, patches: readonly Patch[]): Steps<void> {
    const target = copy.segment;
    const unwritten = new Set(patches);
    const add = (bytes: Buffer) => {
      this.#assert(new RecordBatch(bytes).baseOffset >= target.endOffset, 'writes a batch out of order (S18)');
      this.#host.health.runNow(this.#log.directory, () => copy.add(bytes));
    };
    // The new segment may skip offsets at its end, or just before a range that stays damaged. After a restart, the broker would mistake
    // the skipped offsets for damage. So fill them with empty batches.
    const fillUpTo = (endOffset: bigint) => {
      for (const { buffer } of buildFiller({ startOffset: target.endOffset, endOffset }, this.#epochsAfter(target.lastEpoch))) add(buffer);
    };
    for (const part of this.#partsOf(this.#segment)) {
      yield;
      if (part instanceof RecordBatch) add(part.buffer);
      if (part instanceof RecordBatch || part === undefined) continue;
      // Abort the repair if this loop would write some offsets twice. That can happen in two cases:
      // - A concurrent read has found new damage in batches that this loop has already copied.
      // - Two damaged ranges overlap, because base offsets are corrupt.
      const { baseOffset, endOffset: segmentEnd, damage } = this.#segment;
      if (part.startOffset < target.endOffset || !ascendWithin(damage.all, { startOffset: baseOffset, endOffset: segmentEnd }))
        throw new StaleViewError('the damage has changed');
      const own = patches.filter(({ startOffset }) => includes(part, startOffset));
      const pieces = [...own, ...findUncovered(part, own).map((rest) => ({ ...rest, batches: undefined }))];
      pieces.sort((a, b) => Number(a.startOffset - b.startOffset));
      this.#assert(ascendWithin(pieces, part), 'has patches that overlap, or that exceed their range (S17)');
      for (const patch of own) unwritten.delete(patch);
      for (const { startOffset, endOffset, batches } of pieces) {
        for (const { buffer } of batches ?? []) {
          add(buffer);
          yield;
        }
        if (batches !== undefined) continue;
        fillUpTo(startOffset);
        const from = target.size;
        for (const header of splitByEpoch({ startOffset, endOffset }, this.#epochsAfter(target.lastEpoch)))
          add(buildPlaceholder({ ...header, timestamp: this.#segment.maxTimestamp }));
        const evidence = own.length > 0 && { head: undefined, originalBytes: undefined };
        const isAdded = target.damage.add({ ...part, ...evidence, startOffset, endOffset, from, to: target.size });
        this.#assert(isAdded && target.endOffset === endOffset, 'loses track of offsets that stay damaged (S18)');
        target.verifiedParts.remove(from, target.size);
      }
    }
    fillUpTo(this.#segment.endOffset);
    this.#assert(unwritten.size === 0, 'has skipped a patch (S18)');
    this.#assert(target.endOffset === this.#segment.endOffset, 'changes the end offset of the segment (S18)');
    this.#host.health.runNow(this.#log.directory, () => copy.write());
  }

  /**
   * Replays the log with the repaired segment, to rebuild the producer states, the producer snapshots and the transaction indexes.
   * Producers can append whenever this generator yields. To miss no append, it must not yield again once it has reached the log end.
   */
  *#replay(copy: Segment): Steps<void> {
    const { segments } = this.#log;
    const now = this.#host.clock.now();
    const producers = new ProducerStates();
    loadSnapshot(producers, segments, now, copy.baseOffset);
    const from = producers.endOffset;
    const replayed: { segment: Segment; snapshot: Buffer; aborted: AbortedTransaction[] }[] = [];
    const undecided = new Map<DamagedRange, bigint>();
    for (const segment of this.#segmentsFrom(from)) {
      const aborted = segment.abortedTransactions.filter(({ lastOffset }) => lastOffset < from);
      replayed.push({ segment, aborted, snapshot: encodeProducerSnapshot(producers.snapshot()) });
      for (const part of this.#partsOf(segment === this.#segment ? copy : segment, from)) {
        const transaction = part instanceof RecordBatch && producers.apply(part, now);
        if (transaction) aborted.push(transaction);
        if (part !== undefined && !(part instanceof RecordBatch)) undecided.set(part, producers.skip(part));
        yield;
      }
    }
    this.#assert(from <= copy.baseOffset, 'replays from a snapshot that may lack the repaired batches (S19)');
    const tail = segments.list.slice(-replayed.length);
    const isComplete = tail.includes(this.#segment) && tail.every((segment, index) => segment === replayed[index]!.segment);
    this.#assert(isComplete, 'has not replayed every segment up to the log end (S19)');
    for (const [range, offset] of undecided) range.undecidedFrom = offset;
    // Reads use the old segment until the repaired copy replaces it. The replacement may also fail. So record in the old segment too which
    // transaction outcomes are unknown.
    for (const range of this.#segment.damage.all)
      range.undecidedFrom ??= copy.damage.all.find(({ startOffset }) => includes(range, startOffset))?.undecidedFrom ?? range.startOffset;
    producers.endOffset = segments.logEndOffset;
    this.#host.health.runNow(this.#log.directory, () => restoreRecentBatches(producers, segments.list));
    segments.replaceTransactionState(replayed);
    this.#log.producers.replaceWith(producers);
    copy.abortedTransactions = this.#segment.abortedTransactions;
  }

  /**
   * Replays the log up to the start of a damaged range. Returns the transactions that are open at that offset, and the leader epoch of the
   * last batch before the range.
   */
  *#readUpTo(range: DamagedRange): Steps<{ open: OpenTransaction[]; epochBefore: number }> {
    const producers = new ProducerStates();
    loadSnapshot(producers, this.#log.segments, 0, this.#segment.baseOffset);
    let epochBefore = -1;
    for (const part of this.#partsFrom(producers.endOffset)) {
      if (part === range) break;
      if (part instanceof RecordBatch) {
        producers.apply(part, 0);
        epochBefore = part.partitionLeaderEpoch;
      } else if (part !== undefined) {
        throw new KafkaError('INVALID_REQUEST', `${describeOffsets(part)} are damaged too, and come first. Run the command again`);
      }
      yield;
    }
    return { open: producers.all.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0n), epochBefore };
  }

  /**
   * Chooses replacement markers for the transactions that may have ended inside a damaged range. The transaction index normally tells
   * whether each transaction was committed or aborted. If the index was rebuilt without the damaged batches, the outcomes are unknown, so
   * the transactions get abort markers (S15).
   */
  *#findLostMarkers(range: DamagedRange, open: readonly OpenTransaction[]): Steps<LostMarker[]> {
    const { segments, logStartOffset } = this.#log;
    const producers = this.#lastReliableStates();
    const isKnown = range.undecidedFrom === undefined;
    const aborted = isKnown ? segments.abortedTransactions(range.startOffset, range.startOffset) : [];
    const affected = findAffectedTransactions(range, open);
    const type = isKnown ? 'COMMIT' : 'ABORT';
    const markers: LostMarker[] = [];
    const ended: OpenTransaction[] = [];
    for (const transaction of open) {
      const abort = aborted.find(({ producerId }) => producerId === transaction.producerId);
      const openFrom = producers.get(transaction.producerId)?.currentTxnFirstOffset ?? -1n;
      const isStillOpen = isKnown && openFrom >= 0n && openFrom < range.startOffset;
      if (abort !== undefined && includes(range, abort.lastOffset))
        markers.push({ ...transaction, type: 'ABORT', offset: abort.lastOffset });
      if (abort === undefined && !isStillOpen && affected.includes(transaction)) ended.push(transaction);
    }
    const next = yield* this.#findNextMarkers(range.endOffset, ended);
    let offset = range.startOffset;
    for (const transaction of ended.filter(({ producerId }) => next.get(producerId) !== type)) {
      while (markers.some((marker) => marker.offset === offset)) offset++;
      markers.push({ ...transaction, type, offset });
    }
    const isAborted = ({ producerId }: OpenTransaction) =>
      (markers.find((marker) => marker.producerId === producerId)?.type ?? next.get(producerId)) === 'ABORT';
    this.#assert(isKnown || affected.every(isAborted), 'lets a transaction commit whose marker may be lost (S20)');
    if (isKnown || offset < range.endOffset || range.endOffset <= logStartOffset) return markers;
    const problem = `${describeOffsets(range)} have no room to abort the ${markers.length} transactions that may have ended there`;
    throw new KafkaError('INVALID_REQUEST', `${problem}. Restore the topic, or delete the records before offset ${range.endOffset}`);
  }

  /**
   * Returns the latest producer states that can be trusted. Normally these are the current states.
   *
   * When the broker rebuilt the states from the log, it may have skipped damaged ranges, and so missed an abort marker.
   * In that case, this method returns a producer snapshot from before the first skipped range.
   */
  #lastReliableStates(): ProducerStates {
    const { segments, producers } = this.#log;
    const unreplayed = segments.damagedRanges.find(({ undecidedFrom }) => undecidedFrom !== undefined);
    if (unreplayed === undefined) return producers;
    const earlier = new ProducerStates();
    loadSnapshot(earlier, segments, 0, unreplayed.startOffset);
    return earlier;
  }

  /**
   * Finds the next transaction marker of each producer in `transactions`. Searches from the offset `from` up to the next damaged range.
   * @returns the type of each marker (commit or abort), by producer id
   */
  *#findNextMarkers(from: bigint, transactions: readonly OpenTransaction[]): Steps<Map<bigint, LostMarker['type']>> {
    const wanted = new Set(transactions.map(({ producerId }) => producerId));
    const types = new Map<bigint, LostMarker['type']>();
    for (const part of this.#partsFrom(from)) {
      if (wanted.size === 0 || (part !== undefined && !(part instanceof RecordBatch))) break;
      const marker = part?.isControl && readMarker(part);
      if (marker && wanted.delete(part.producerId)) types.set(part.producerId, marker.commit ? 'COMMIT' : 'ABORT');
      yield;
    }
    return types;
  }

  /** Saves the damaged bytes in a quarantine directory. Skips a damaged range if `patches` contains exact copies of all its batches. */
  async #quarantine(patches: readonly Patch[]): Promise<void> {
    const { location: path, damage } = this.#segment;
    const originals = patches.filter(({ kind }) => kind === 'original');
    const lost = damage.all.filter((range) => range.originalBytes === range.to - range.from && findUncovered(range, originals).length > 0);
    if (lost.length === 0) return;
    const reason = `${lost.map(describeOffsets).join(', ')} were damaged: ${lost[0]!.fault}`;
    try {
      const item = await this.#host.quarantine.add(this.#log, reason, { ranges: lost.map(({ from, to }) => ({ path, from, to })) });
      if (item === undefined) throw new NoSpaceError(path);
    } catch (error) {
      // If the disk cannot read the damaged bytes, continue without a quarantine copy. Unreadable bytes must not prevent the repair.
      if (error instanceof DiskError && error.path === path && !error.isTransient) return;
      throw error instanceof KafkaError ? error : this.#host.health.handleDiskError(error, path);
    }
  }

  /**
   * Returns the leader epochs for the batches that a repair creates. Offsets below the log start offset get `previousEpoch`, because the
   * log's epoch cache does not cover them.
   */
  #epochsAfter(previousEpoch: number): EpochCache {
    const { epochs } = this.#log;
    const isComplete = epochs.epochOf(this.#segment.baseOffset) !== undefined;
    return isComplete ? epochs : new EpochCache([{ epoch: Math.max(previousEpoch, 0), startOffset: 0n }, ...epochs.entries]);
  }

  /**
   * Yields the segment that contains `offset` and all later segments. This includes new segments that the log rolls during the iteration.
   */
  *#segmentsFrom(offset: bigint): Generator<Segment> {
    const { segments } = this.#log;
    for (let index = segments.list.indexOf(segments.view(offset).segments[0]!); index < segments.count; index++)
      yield segments.list[index]!;
  }

  *#partsFrom(offset: bigint): Generator<SegmentPart> {
    for (const segment of this.#segmentsFrom(offset)) yield* this.#partsOf(segment, offset);
  }

  *#partsOf(segment: Segment, from = segment.baseOffset): Generator<SegmentPart> {
    for (const part of new DamageScan(segment, this.#log.damageScan).parts(segment.positionBefore(from)))
      if (part === undefined || (part instanceof RecordBatch ? part.lastOffset >= from : part.endOffset > from)) yield part;
  }

  /** @param violation the text that follows "the repair of FILE" in the error message */
  #assert(condition: boolean, violation: string): void {
    if (!condition) assert.fail(`the repair of ${this.#segment.location} ${violation}`);
  }

  #run<Result>(steps: Steps<Result>): Promise<Result> {
    return this.#view.wait(async () => this.#host.clock.scheduler.run(this.#view.guard(steps)));
  }
}

function includes({ startOffset, endOffset }: OffsetRange, offset: bigint): boolean {
  return startOffset <= offset && offset < endOffset;
}
