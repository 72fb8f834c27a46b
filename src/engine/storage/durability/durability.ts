/**
 * When is a record durable? This file decides it for one log, without I/O. flusher.ts reports the events, and carries out
 * {@link Durability.nextOperation}.
 *
 *     0            syncedOffset             durableOffset            logEndOffset
 *     |  fsynced in the   |  fsynced in the journal  |  only in memory or in   |
 *     |  log's own files  |                          |  the page cache         |
 *
 * **Invariant: after a power failure at any moment, recovery finds every record below `durableOffset`.** Recovery reads the log's own files
 * up to their first invalid byte. Then it appends those journal entries that continue the log without a hole. So a record counts if
 *
 * 1. an fsync of the log's own files has started after its append, and has succeeded, or
 * 2. a journal frame with the record is fsynced, and all earlier records count.
 *
 * The journal is not used during a truncation, because recovery could not continue the log from it. The journal keeps each record until
 * rule 1 applies to it. It also keeps the name of a new partition, whose directory becomes durable with the first fsync of its files.
 *
 * Replication and Raft see {@link Durability.flushedOffset}. That is `durableOffset`, except with flush.mode=os, which waives the invariant.
 */

import assert from 'node:assert/strict';
import { maxOffset, minOffset } from '#protocol';

/**
 * If more than this number of logs get large appends, the journal raises its size limit for appends. Otherwise, each of these logs would
 * bypass the journal and need its own fsync.
 */
const maxLogsWithSmallFsyncs = 16;
/** Appends larger than this multiple of `log.journal.max.append.bytes` bypass the journal, however many logs are busy. */
const maxSizeFactor = 3;
/** The same multiple for a log that was never fsynced. Its first sync also covers the new directory, and so takes several fsyncs. */
const newLogSizeFactor = 32;
/**
 * A log file is fsynced in the background when the journal holds this many bytes of that log. Otherwise, all these bytes would be fsynced
 * at once when the journal switches to its other file. New records would then wait for tens of milliseconds.
 */
const earlySyncBytes = 4 * 1024 * 1024;

export type DiskOperation = 'commit journal' | 'sync files';

export interface DurabilityOptions {
  /** All records below this offset were on disk when the log was opened. */
  readonly syncedOffset: bigint;
  readonly logEndOffset: bigint;
  /** Whether recovery has found a truncation that is not durable. */
  readonly isTruncating: boolean;
  /** `log.journal.max.append.bytes`; undefined if the log must not use the journal. */
  readonly maxJournalAppendBytes: number | undefined;
  /**
   * If true, records count as durable only once the saved recovery point covers them. Recovery can then always distinguish corruption from
   * a torn write.
   */
  readonly needsRecoveryPoint: boolean;
  readonly mode: 'fsync' | 'os';
}

export class Durability {
  /** `flush.mode` of the topic. */
  mode: 'fsync' | 'os';
  readonly #maxJournalAppendBytes: number | undefined;
  readonly #needsRecoveryPoint: boolean;
  #logEndOffset: bigint;
  #syncedOffset: bigint;
  #durableOffset: bigint;
  /** The running fsync covers the records below this offset. */
  #syncingOffset = 0n;
  /** The log offset up to which records were fsynced in the journal. */
  #journaledOffset = 0n;
  /** One offset range that covers all records missing from the journal. The range is ignored once `syncedOffset` reaches its end. */
  #holeStart: bigint;
  #holeEnd: bigint;
  /**
   * Records below this offset may have been buffered in memory instead of being written to their log file at once; see {@link
   * mayDeferWrites}.
   */
  #deferredOffset = 0n;
  #journaledBytesSinceSync = 0;
  #isTruncating: boolean;

  constructor(options: DurabilityOptions) {
    this.mode = options.mode;
    this.#maxJournalAppendBytes = options.maxJournalAppendBytes;
    this.#needsRecoveryPoint = options.needsRecoveryPoint;
    this.#logEndOffset = options.logEndOffset;
    this.#syncedOffset = options.syncedOffset;
    this.#durableOffset = options.syncedOffset;
    this.#holeStart = options.syncedOffset;
    this.#holeEnd = options.logEndOffset;
    this.#isTruncating = options.isTruncating;
  }

  /** All records below this offset may be acknowledged. With flush.mode=os, these are the records that survive the end of the process. */
  get flushedOffset(): bigint {
    return this.#trustsPageCache() ? this.#logEndOffset : this.#durableOffset;
  }

  get syncedOffset(): bigint {
    return this.#syncedOffset;
  }

  get logEndOffset(): bigint {
    return this.#logEndOffset;
  }

  /** Whether a flush of the records below `offset` is complete. A flush also waits for earlier truncations. */
  isFlushed(offset: bigint): boolean {
    return this.#trustsPageCache() || (this.#durableOffset >= offset && !this.#isTruncating);
  }

  /** The next disk operation that is needed to flush the whole log; undefined if the whole log is flushed. */
  get nextOperation(): DiskOperation | undefined {
    if (this.isFlushed(this.#logEndOffset)) return undefined;
    return this.#isTruncating || this.#hasHole() || this.#needsRecoveryPoint || this.mode === 'os' ? 'sync files' : 'commit journal';
  }

  /**
   * Whether the next records may stay in memory until a sync or a background write. This is allowed only if the journal can make them
   * durable.
   */
  get mayDeferWrites(): boolean {
    return this.#maxJournalAppendBytes !== undefined && this.mode === 'fsync' && !this.#isTruncating;
  }

  /**
   * Whether to make an append durable through the journal instead of an fsync of the log file. The journal needs only one fsync for all
   * logs, but writes the records a second time. Large appends bypass the journal, because writing some tens of kilobytes costs as much as
   * an fsync.
   * @param busyLogs number of logs that currently get large appends. With many busy logs, each fsync covers fewer appends, so the journal
   * accepts larger appends
   */
  belongsInJournal(bytes: number, busyLogs: number): boolean {
    const isNew = this.#syncedOffset === 0n;
    const factor = isNew ? newLogSizeFactor : Math.min(Math.max(busyLogs / maxLogsWithSmallFsyncs, 1), maxSizeFactor);
    return this.mayDeferWrites && bytes <= this.#maxJournalAppendBytes! * factor;
  }

  /** Whether the log's files should be fsynced before any flush needs it, because many bytes were journaled since their last fsync. */
  get wantsEarlySync(): boolean {
    return this.#journaledBytesSinceSync >= earlySyncBytes;
  }

  /**
   * Whether `offset` can be saved as the log start offset now. False if it may lie inside a batch that so far is durable only in the
   * journal. Recovery could then not restore the batch.
   */
  mayStartAt(offset: bigint): boolean {
    return this.#deferredOffset <= this.#syncedOffset || offset <= this.#syncedOffset || offset >= this.#logEndOffset;
  }

  /** Call this after records were appended. @param journaledBytes size of the records if they were added to the journal, otherwise 0 */
  appended(logEndOffset: bigint, journaledBytes: number): void {
    if (this.mayDeferWrites) this.#deferredOffset = logEndOffset;
    if (journaledBytes === 0) {
      if (!this.#hasHole()) this.#holeStart = this.#logEndOffset;
      this.#holeEnd = logEndOffset;
    }
    this.#journaledBytesSinceSync += journaledBytes;
    this.#logEndOffset = logEndOffset;
    this.#assertOrder();
  }

  /** Call this when the journal has fsynced all records below `offset` that were added to it. */
  journaled(offset: bigint): void {
    this.#journaledOffset = maxOffset(this.#journaledOffset, offset);
    this.#advance();
  }

  /** Call this when the journal could not write the records that were added to it, because the disk is full. */
  journalRefused(): void {
    this.#holeStart = this.#durableOffset;
    this.#holeEnd = this.#logEndOffset;
  }

  syncStarted(): void {
    this.#syncingOffset = this.#logEndOffset;
    this.#journaledBytesSinceSync = 0;
  }

  /**
   * Call this after the log's own files have been fsynced.
   * @param isTruncating true if a truncation started after this sync, and so is not durable yet
   */
  synced(isTruncating: boolean): void {
    this.#syncedOffset = maxOffset(this.#syncedOffset, this.#syncingOffset);
    this.#isTruncating = isTruncating;
    if (!this.#needsRecoveryPoint) this.#advance();
  }

  /** Call this when the recovery point was saved after the last sync. */
  recoveryPointSaved(): void {
    this.#advance();
  }

  /**
   * Call this when the log was truncated, or was emptied and now starts at a higher offset. Records that are appended afterwards count as
   * new, even if they reuse earlier offsets.
   */
  truncated(logEndOffset: bigint): void {
    this.#logEndOffset = logEndOffset;
    this.#syncedOffset = minOffset(this.#syncedOffset, logEndOffset);
    this.#durableOffset = minOffset(this.#durableOffset, logEndOffset);
    this.#syncingOffset = minOffset(this.#syncingOffset, logEndOffset);
    this.#journaledOffset = minOffset(this.#journaledOffset, logEndOffset);
    this.#deferredOffset = minOffset(this.#deferredOffset, logEndOffset);
    this.#holeStart = this.#syncedOffset;
    this.#holeEnd = logEndOffset;
    this.#isTruncating = true;
    this.#assertOrder();
  }

  /** Advances the durable offset according to the two rules at the top of this file. */
  #advance(): void {
    const journaled = this.#hasHole() ? minOffset(this.#journaledOffset, this.#holeStart) : this.#journaledOffset;
    this.#durableOffset = maxOffset(this.#durableOffset, maxOffset(this.#syncedOffset, journaled));
    this.#assertOrder();
  }

  #assertOrder(): void {
    // With `needsRecoveryPoint`, the synced offset may exceed the durable offset until the recovery point is saved.
    if ((this.#syncedOffset <= this.#durableOffset || this.#needsRecoveryPoint) && this.#durableOffset <= this.#logEndOffset) return;
    assert.fail(`offsets out of order: synced ${this.#syncedOffset}, durable ${this.#durableOffset}, end ${this.#logEndOffset}`);
  }

  #hasHole(): boolean {
    return this.#syncedOffset < this.#holeEnd;
  }

  /**
   * Whether records count as flushed as soon as they are in the page cache (flush.mode=os). Stays false for a while after a change to that
   * mode, because earlier records may still be buffered in memory.
   */
  #trustsPageCache(): boolean {
    return this.mode === 'os' && this.#deferredOffset <= this.#syncedOffset;
  }
}
