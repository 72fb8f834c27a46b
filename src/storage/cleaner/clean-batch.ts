import { buildRecordBatch, type LogRecord, type RecordBatch } from '#protocol';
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
   * Returns the state of an active producer. Compaction keeps the last batch of each active producer, because recovery reads the producer's
   * epoch and sequence number from that batch.
   */
  readonly producer: (producerId: bigint) => ProducerState | undefined;
  /** compression.gzip.level or compression.zstd.level, if the topic sets one. */
  readonly compressionLevel: number | undefined;
}

/** Result of compacting one batch. */
export interface CleanedBatch {
  /** The compacted batch; undefined if nothing remains of the batch. If compaction has removed no record, this is the original buffer. */
  readonly bytes: Buffer | undefined;
  /** The aborted transaction. Set only if this batch is its abort marker and the log still has records of the transaction. */
  readonly aborted?: AbortedTransaction | undefined;
  /** Whether compaction has removed a tombstone or transaction marker from this batch, because its delete horizon has passed. */
  readonly purgesTombstones?: boolean;
}

/**
 * Compacts one batch. Keeps the latest record of each key, and tombstones for delete.retention.ms. Keeps a transaction marker while the log
 * has records of its transaction. Removes all records of aborted transactions. The remaining records keep their offsets and sequence
 * numbers.
 */
export function cleanBatch(batch: RecordBatch, transactions: TransactionTracker, rules: CleaningRules): CleanedBatch {
  return batch.isControl ? cleanMarker(batch, transactions, rules) : cleanDataBatch(batch, transactions, rules);
}

/**
 * Returns the batch without its records. Compaction keeps the last batch of a segment even if no record remains in the batch, so that the
 * end offset of the segment does not change.
 */
export function removeAllRecords(batch: RecordBatch): Buffer {
  return batch.isControl ? batch.buffer : rebuildBatch(batch, []);
}

function cleanDataBatch(batch: RecordBatch, transactions: TransactionTracker, rules: CleaningRules): CleanedBatch {
  const mustKeep = isLastBatchOfProducer(batch, rules);
  if (transactions.isAborted(batch)) return { bytes: mustKeep ? rebuildBatch(batch, []) : undefined };
  // The offset map covers only records below `mappedUpTo`, so keep all later records until the next compaction.
  if (batch.baseOffset >= rules.mappedUpTo) return { bytes: batch.buffer };
  const kept: LogRecord[] = [];
  let hasTombstones = false;
  let purges = false;
  for (const record of batch.records()) {
    const outcome = decideRecordOutcome(record, batch, rules);
    if (outcome === 'purged') purges = true;
    if (outcome !== 'kept') continue;
    kept.push(record);
    if (record.value === null) hasTombstones = true;
  }
  if (kept.length === 0) return { bytes: mustKeep ? rebuildBatch(batch, []) : undefined, purgesTombstones: purges };
  // The tombstones are kept for delete.retention.ms from now on, because this compaction removes all older records of the deleted keys.
  const setsHorizon = hasTombstones && batch.deleteHorizonMs === undefined && batch.lastOffset < rules.mappedUpTo;
  if (kept.length === batch.recordCount && !setsHorizon) return { bytes: batch.buffer };
  return {
    bytes: rebuildBatch(batch, kept, rules.compressionLevel, setsHorizon ? newDeleteHorizon(rules) : batch.deleteHorizonMs),
    purgesTombstones: purges,
  };
}

function decideRecordOutcome(
  { key, value, offset }: LogRecord,
  { deleteHorizonMs }: RecordBatch,
  { keys, mappedUpTo, now }: CleaningRules,
): 'kept' | 'replaced' | 'purged' {
  if (offset >= mappedUpTo) return 'kept';
  // Remove a record without a key. Otherwise it would stay in the log forever, because no later record can replace it.
  // Such a record was written before cleanup.policy was set to compact.
  if (key === null) return 'replaced';
  const newest = keys.offsetOf(key);
  if (newest !== undefined && newest > offset) return 'replaced';
  return value !== null || deleteHorizonMs === undefined || now < Number(deleteHorizonMs) ? 'kept' : 'purged';
}

function cleanMarker(batch: RecordBatch, transactions: TransactionTracker, rules: CleaningRules): CleanedBatch {
  const { isEmpty, aborted } = transactions.endTransaction(batch);
  if (!isEmpty) return { bytes: batch.buffer, aborted };
  // Kafka's log cleaner may have removed the marker and left an empty control batch.
  if (batch.recordCount === 0) return { bytes: undefined };
  const { deleteHorizonMs } = batch;
  if (deleteHorizonMs === undefined) return { bytes: rebuildBatch(batch, [...batch.records()], undefined, newDeleteHorizon(rules)) };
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

function rebuildBatch(batch: RecordBatch, records: readonly LogRecord[], compressionLevel?: number, deleteHorizonMs?: bigint): Buffer {
  const isEmpty = records.length === 0;
  const { timestampType } = batch;
  return buildRecordBatch({
    records,
    baseOffset: batch.baseOffset,
    lastOffsetDelta: batch.lastOffsetDelta,
    leaderEpoch: batch.partitionLeaderEpoch,
    compression: isEmpty ? 'none' : batch.compression,
    compressionLevel,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
    timestampType,
    timestamp: isEmpty || timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined,
    deleteHorizonMs,
  });
}
