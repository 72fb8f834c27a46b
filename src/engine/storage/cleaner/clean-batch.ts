import {
  buildRecordBatch,
  type DecompressionAccount,
  filterBatch,
  type MemoryLease,
  type RawRecord,
  type RecordBatch,
  withMemory,
} from '#protocol';
import type { Steps, Task } from '#util';
import type { AbortedTransaction } from '../format/transaction-index.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { OffsetMap } from './offset-map.ts';
import type { TransactionTracker } from './transaction-tracker.ts';

/** The data that a compaction needs to decide which records to keep. */
export interface CleaningRules {
  /** Wall clock time at which the compaction started, in milliseconds since 1970. */
  readonly now: number;
  readonly deleteRetentionMs: number;
  /** Latest offset of each key in the dirty section. Contains only records below `mappedUpTo`. */
  readonly keys: OffsetMap;
  readonly mappedUpTo: bigint;
  /**
   * Returns the state of an active producer at the end of the dirty section. Compaction keeps the last batch in this state, because
   * recovery reads the producer's epoch and sequence number from that batch.
   */
  readonly producer: (producerId: bigint) => ProducerState | undefined;
  /** compression.gzip.level or compression.zstd.level, if the topic sets one. */
  readonly compressionLevel: number | undefined;
  readonly memory: DecompressionAccount | undefined;
  /** Called for each record. Throws an error to abort the compaction, for example if the broker is stopping. */
  assertWanted(): void;
}

/** Result of compacting one batch. */
export interface CleanedBatch {
  /** The compacted batch; undefined if nothing remains of the batch. If compaction has removed no record, this is the original buffer. */
  readonly bytes: Buffer | undefined;
  /** The transaction that this batch aborts. Set only for an abort marker, and only while the log still has records of the transaction. */
  readonly aborted?: AbortedTransaction | undefined;
  /** Whether compaction has removed a tombstone or transaction marker from this batch, because its delete horizon has passed. */
  readonly purgesTombstones?: boolean;
}

/**
 * Compacts one batch. Keeps the latest record of each key, and tombstones for delete.retention.ms. Keeps a transaction marker while the log
 * has records of its transaction. Removes all records of aborted transactions. The remaining records keep their offsets and sequence
 * numbers.
 */
export function* cleanBatch(batch: RecordBatch, transactions: TransactionTracker, rules: CleaningRules): Task<CleanedBatch> {
  if (batch.isControl) return cleanMarker(batch, transactions, rules);
  if (transactions.isAborted(batch)) return { bytes: remainderOf(batch, rules) };
  // The offset map covers only records below `mappedUpTo`, so keep all later records until the next compaction.
  if (batch.baseOffset >= rules.mappedUpTo) return { bytes: batch.buffer };
  return yield* withMemory(rules.memory, (memory) => cleanRecords(batch, rules, memory));
}

/**
 * Returns the batch without its records. Compaction keeps the last batch of a segment even if it is empty, so that the segment's end offset
 * does not change.
 */
export function removeAllRecords(batch: RecordBatch): Buffer {
  return batch.isControl ? batch.buffer : withoutRecords(batch);
}

/**
 * Returns what remains of a batch when all its records are removed. The last batch of a producer remains as an empty batch. For any other
 * batch, the result is undefined.
 */
function remainderOf(batch: RecordBatch, rules: CleaningRules): Buffer | undefined {
  return isLastBatchOfProducer(batch, rules) ? withoutRecords(batch) : undefined;
}

/** Compacts the records of a batch, with one record in memory at a time. Reads the batch a second time if it must be copied. */
function* cleanRecords(batch: RecordBatch, rules: CleaningRules, memory: MemoryLease): Steps<CleanedBatch> {
  let keptCount = 0;
  let hasTombstones = false;
  let purges = false;
  const reader = batch.read(memory);
  while (yield* reader.next()) {
    const record = yield* reader.peek();
    const outcome = decideRecordOutcome(record, reader.offset, batch, rules);
    if (outcome === 'purged') purges = true;
    if (outcome !== 'kept') continue;
    keptCount++;
    if (!record.hasValue) hasTombstones = true;
  }
  reader.content.close();
  if (keptCount === 0) return { bytes: remainderOf(batch, rules), purgesTombstones: purges };
  // Start the delete.retention.ms period of the tombstones now, because this compaction removes all older records of the deleted keys.
  const setsHorizon = hasTombstones && batch.deleteHorizonMs === undefined && batch.lastOffset < rules.mappedUpTo;
  if (keptCount === batch.recordCount && !setsHorizon) return { bytes: batch.buffer };
  const deleteHorizonMs = setsHorizon ? newDeleteHorizon(rules) : batch.deleteHorizonMs;
  const header = { ...headerOf(batch), compressionLevel: rules.compressionLevel, deleteHorizonMs };
  const bytes = yield* filterBatch(batch, memory, header, (record, offset) => decideRecordOutcome(record, offset, batch, rules) === 'kept');
  return { bytes, purgesTombstones: purges };
}

function decideRecordOutcome(
  { key, hasValue }: RawRecord,
  offset: bigint,
  { deleteHorizonMs }: RecordBatch,
  { keys, mappedUpTo, now, assertWanted }: CleaningRules,
): 'kept' | 'replaced' | 'purged' {
  assertWanted();
  if (offset >= mappedUpTo) return 'kept';
  // Remove a record without a key. Otherwise it would stay in the log forever, because no later record can replace it.
  // Such a record was written before cleanup.policy was set to compact.
  if (key === null) return 'replaced';
  const newest = keys.offsetOf(key);
  if (newest !== undefined && newest > offset) return 'replaced';
  return hasValue || deleteHorizonMs === undefined || now < Number(deleteHorizonMs) ? 'kept' : 'purged';
}

function cleanMarker(batch: RecordBatch, transactions: TransactionTracker, rules: CleaningRules): CleanedBatch {
  const { isEmpty, aborted } = transactions.endTransaction(batch);
  if (!isEmpty) return { bytes: batch.buffer, aborted };
  // Kafka's log cleaner may have removed the marker and left an empty control batch.
  if (batch.recordCount === 0) return { bytes: undefined };
  const { deleteHorizonMs } = batch;
  if (deleteHorizonMs === undefined)
    return { bytes: buildRecordBatch({ ...headerOf(batch), records: [...batch.records()], deleteHorizonMs: newDeleteHorizon(rules) }) };
  // Keep the last marker of each producer, because recovery reads the producer epoch and coordinator epoch from it.
  const isKept = isLastBatchOfProducer(batch, rules) || rules.now < Number(deleteHorizonMs);
  return isKept ? { bytes: batch.buffer } : { bytes: undefined, purgesTombstones: true };
}

function isLastBatchOfProducer(batch: RecordBatch, { producer }: CleaningRules): boolean {
  const state = batch.producerId < 0n ? undefined : producer(batch.producerId);
  if (!state) return false;
  const last = state.batches.at(-1);
  return last ? batch.lastOffset === last.lastOffset : batch.isControl && batch.producerEpoch === state.producerEpoch;
}

function newDeleteHorizon({ now, deleteRetentionMs }: CleaningRules): bigint {
  return BigInt(now) + BigInt(deleteRetentionMs);
}

function withoutRecords(batch: RecordBatch): Buffer {
  return buildRecordBatch({ ...headerOf(batch), records: [] });
}

/** The header fields that compaction keeps. */
function headerOf(batch: RecordBatch) {
  const { baseOffset, lastOffsetDelta, producerId, producerEpoch, baseSequence, isTransactional, isControl, timestampType } = batch;
  const producer = { producerId, producerEpoch, baseSequence, isTransactional };
  return {
    baseOffset,
    lastOffsetDelta,
    leaderEpoch: batch.partitionLeaderEpoch,
    ...producer,
    isControl,
    timestampType,
    timestamp: batch.maxTimestamp,
  };
}
