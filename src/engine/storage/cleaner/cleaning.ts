import { type MemoryLease, type RecordBatch, withMemory } from '#protocol';
import type { Steps, Task } from '#util';
import type { LogHost } from '../log/log-host.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { loadSnapshot } from '../producers/producer-reload.ts';
import { type ProducerState, ProducerStates } from '../producers/producer-state.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentView } from '../segment/segment-view.ts';
import { type CleaningRules, cleanBatch, removeAllRecords } from './clean-batch.ts';
import { canMergeInto, type DirtySection } from './dirty-section.ts';
import { bytesPerKey, OffsetMap } from './offset-map.ts';
import { SegmentCopy } from './segment-copy.ts';
import { assertWanted, createIoQuota, type WalkOptions, walkSegment } from './segment-walk.ts';
import { TransactionTracker } from './transaction-tracker.ts';

export interface CleanerSettings {
  readonly isEnabled: boolean;
  /** log.cleaner.backoff.ms: how long the cleaner sleeps when no log needs compaction. */
  readonly backoffMs: number;
  /**
   * log.cleaner.dedupe.buffer.size: memory for the offset map. If the keys of a log do not all fit, the log is compacted in several passes.
   */
  readonly dedupeBufferBytes: number;
  /** log.cleaner.io.buffer.load.factor: how full the offset map may get. */
  readonly loadFactor: number;
  /** log.cleaner.io.buffer.size: number of bytes per read from a log file. */
  readonly ioBufferBytes: number;
  /** log.cleaner.io.max.bytes.per.second: limit for the sum of reads and writes. */
  readonly maxBytesPerSecond: number;
}

export interface CleaningResult {
  /** Offset up to which the log is now compacted. */
  readonly cleanedTo: bigint;
  readonly bytesBefore: number;
  readonly bytesAfter: number;
}

/**
 * One compaction of one log. First finds the latest offset of each key in the dirty section, the part of the log that was not compacted
 * yet. Then rewrites all segments up to the end of that section, oldest first. Each rewritten segment is made durable before the next is
 * rewritten. So a deleted record always disappears before its tombstone.
 */
export class Cleaning {
  readonly #host: LogHost;
  readonly #log: PartitionLog;
  readonly #section: DirtySection;
  readonly #settings: CleanerSettings;
  readonly #walk: WalkOptions;
  /** The segments that this compaction must still rewrite, and all later ones. */
  #view: SegmentView<Segment>;

  constructor(host: LogHost, log: PartitionLog, section: DirtySection, settings: CleanerSettings, signal: AbortSignal) {
    this.#host = host;
    this.#log = log;
    this.#section = section;
    this.#settings = settings;
    this.#view = log.segments.view(0n);
    const { ioBufferBytes, maxBytesPerSecond } = settings;
    this.#walk = { log, clock: host.clock, ioBufferBytes, ioQuota: createIoQuota(), maxBytesPerSecond, signal };
  }

  /**
   * Compacts the log.
   * @throws StaleViewError if the log has changed or the cleaner is stopping. The next compaction starts from the beginning
   * @throws CorruptLogError if the log is corrupt; KafkaError KAFKA_STORAGE_ERROR
   */
  async run(): Promise<CleaningResult> {
    const log = this.#log;
    const { config } = log;
    const firstOffset = this.#view.segments[0]!.baseOffset;
    // Save on disk that this log may have offset gaps, before compaction creates the first gap. Otherwise recovery would report the gaps as
    // lost records.
    await this.#wait(() => log.compaction.allowOffsetGaps());
    const { keys, mappedUpTo } = await this.#wait(() => this.#buildOffsetMap());
    const transactions = new TransactionTracker(log.segments.abortedTransactions(firstOffset, this.#section.to));
    const producers = await this.#wait(() => this.#findCommittedProducers());
    const rules: CleaningRules = {
      now: this.#host.retentionClock.now(),
      deleteRetentionMs: config.deleteRetentionMs,
      keys,
      mappedUpTo,
      producer: (producerId) => producers.get(producerId),
      compressionLevel: config.compressionLevel,
      memory: this.#host.decompression,
      assertWanted: () => assertWanted(this.#walk),
    };
    let bytesBefore = 0;
    let bytesAfter = 0;
    while (this.#view.segments[0]!.baseOffset < mappedUpTo) {
      const { originals, size } = await this.#rewriteSegments(transactions, rules);
      for (const original of originals) bytesBefore += original.size;
      bytesAfter += size;
    }
    await this.#wait(() => log.compaction.saveCleanedOffset(mappedUpTo));
    return { cleanedTo: mappedUpTo, bytesBefore, bytesAfter };
  }

  /**
   * Returns the states of the active producers at the end of the dirty section. Their current states may depend on uncommitted batches.
   * After a truncation of those, the log would lack a producer's last sequence number, and would reject its next batch.
   */
  async #findCommittedProducers(): Promise<Map<bigint, ProducerState>> {
    if (this.#log.producers.count === 0) return new Map();
    const { to } = this.#section;
    const now = this.#host.clock.now();
    const view = this.#view;
    const states = new ProducerStates();
    loadSnapshot(states, this.#log.segments, now, to);
    // Replay the batches after the snapshot. Usually there are none, because each segment roll writes a snapshot.
    const from = states.endOffset;
    for (const segment of view.segments) {
      if (segment.baseOffset >= to || view.endOffsetOf(segment) <= from) continue;
      await walkSegment({ view, segment, offset: from }, this.#walk, (batch) => {
        if (batch.baseOffset >= from) states.apply(batch, now);
        states.forgetStableTransactions(to);
        return true;
      });
    }
    return new Map(states.all.filter(({ producerId }) => this.#log.producers.get(producerId)).map((state) => [state.producerId, state]));
  }

  /** Maps each key of the dirty section to its latest offset. Stops when the map is full. */
  async #buildOffsetMap(): Promise<{ keys: OffsetMap; mappedUpTo: bigint }> {
    const { from, to } = this.#section;
    const { dedupeBufferBytes, loadFactor } = this.#settings;
    // Limit the size of the map to the number of offsets in the dirty section, because each offset has at most one key.
    const slots = Math.min(Math.floor(dedupeBufferBytes / bytesPerKey), Math.ceil(Number(to - from) / loadFactor) + 2);
    const keys = new OffsetMap({ base: from, slots, loadFactor });
    const transactions = new TransactionTracker(this.#log.segments.abortedTransactions(from, to));
    let firstUnmapped: bigint | undefined;
    const view = this.#view;
    for (const segment of view.segments) {
      if (segment.baseOffset >= to || view.endOffsetOf(segment) <= from) continue;
      await walkSegment({ view, segment, offset: from }, this.#walk, async (batch) => {
        if (batch.isControl) transactions.endTransaction(batch);
        else if (!transactions.isAborted(batch))
          firstUnmapped = await this.#run(withMemory(this.#host.decompression, (memory) => this.#addKeysToOffsetMap(batch, keys, memory)));
        return firstUnmapped === undefined;
      });
      if (firstUnmapped !== undefined) break;
    }
    return { keys, mappedUpTo: firstUnmapped ?? to };
  }

  /** Adds the keys of a batch to the offset map. @returns the offset of the first record that did not fit; undefined if all records fit */
  *#addKeysToOffsetMap(batch: RecordBatch, keys: OffsetMap, memory: MemoryLease): Steps<bigint | undefined> {
    const { from } = this.#section;
    if (batch.lastOffset < from) return undefined;
    const reader = batch.read(memory);
    while (yield* reader.next()) {
      assertWanted(this.#walk);
      const { offset } = reader;
      const { key } = yield* reader.peek();
      if (key !== null && offset >= from && !keys.put(key, offset)) return offset;
    }
    return undefined;
  }

  /**
   * Compacts as many segments as fit into one new segment, and replaces the original segments with the new one.
   * @returns the original segments and the size of the new segment
   */
  async #rewriteSegments(transactions: TransactionTracker, rules: CleaningRules): Promise<{ originals: Segment[]; size: number }> {
    const log = this.#log;
    const view = this.#view;
    // The partition may have been deleted, which renames its directory.
    view.assertCurrent();
    const copy = this.#runDiskOperation(() => new SegmentCopy(this.#host, log.directory, log.config, view.segments[0]!));
    let isChanged = false;
    let isInUse = false;
    let purgedBefore = 0n;
    try {
      let count = 0;
      for (let takesNext = true; takesNext; count++) {
        const original = view.segments[count]!;
        takesNext = original.size === 0 && this.#canMergeSegment(copy.segment, undefined, count + 1, rules);
        await walkSegment({ view, segment: original, offset: original.baseOffset }, this.#walk, async (batch, isLast) => {
          let { bytes, aborted, purgesTombstones: purges = false } = await this.#run(cleanBatch(batch, transactions, rules));
          if (purges) purgedBefore = batch.lastOffset + 1n;
          if (isLast) {
            takesNext = this.#canMergeSegment(copy.segment, bytes, count + 1, rules);
            if (!takesNext) bytes ??= removeAllRecords(batch);
          }
          if (aborted) copy.segment.abortedTransactions.push(aborted);
          isChanged ||= bytes !== batch.buffer;
          if (bytes) this.#runDiskOperation(() => copy.add(bytes));
          this.#walk.ioQuota.take(bytes?.length ?? 0, this.#settings.maxBytesPerSecond, this.#host.clock.monotonic());
          return true;
        });
      }
      const originals = view.segments.slice(0, count);
      const { size } = copy.segment;
      if (!isChanged && count === 1) {
        view.assertCurrent();
        this.#view = log.segments.view(view.endOffsetOf(originals[0]!));
        return { originals, size };
      }
      await this.#wait(() => copy.finish(originals.at(-1)!.createdMs));
      // Save the offset below which tombstones were removed. Do this before followers can read the new segments, because a follower that
      // never received these tombstones must copy the log again.
      if (purgedBefore > 0n) await this.#wait(() => log.compaction.saveTombstonePurge(purgedBefore));
      const { rest, synced } = log.replaceSegments(view, count, copy.segment);
      isInUse = true;
      this.#view = rest;
      await synced;
      return { originals, size };
    } finally {
      if (!isInUse) copy.discard();
    }
  }

  #canMergeSegment(copy: Segment, bytes: Buffer | undefined, index: number, { mappedUpTo }: CleaningRules): boolean {
    const next = this.#view.segments[index]!;
    return next.baseOffset < mappedUpTo && canMergeInto(copy, bytes?.length ?? 0, next, this.#view.endOffsetOf(next), this.#log);
  }

  async #wait<Result>(operation: () => Promise<Result>): Promise<Result> {
    const result = await this.#view.wait(operation);
    assertWanted(this.#walk);
    return result;
  }

  #run<Result>(task: Task<Result>): Promise<Result> {
    return this.#wait(async () => this.#host.clock.scheduler.run(task));
  }

  #runDiskOperation<Result>(act: () => Result): Result {
    return this.#host.health.runNow(this.#log.directory, act);
  }
}
