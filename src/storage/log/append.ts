import type { AppendOrigin } from '../producers/producer-state.ts';

export interface AppendOptions {
  /** Current leader epoch of the partition, which is written into the header of each batch. */
  leaderEpoch: number;
  origin: Exclude<AppendOrigin, 'replication'>;
  /**
   * Finalized feature level of transaction.version. Needed only to append a transaction marker: since version 2 (KIP-890), the marker must
   * have a higher producer epoch than the records of its transaction.
   */
  transactionVersion?: number;
  /** True if the batches already have their final offsets. In this case, the first batch must start at the log end offset. */
  hasAssignedOffsets?: boolean;
}

export interface AppendInfo {
  firstOffset: bigint;
  lastOffset: bigint;
  /** Append time if message.timestamp.type is LogAppendTime, otherwise -1. */
  logAppendTimeMs: number;
  logStartOffset: bigint;
  /**
   * True if the batch is a retry of an idempotent producer and the log already contains it. Nothing was appended, and the returned offsets
   * are those of the existing batch. The caller must still flush the log, because the existing batch may not be on disk yet.
   */
  duplicate: boolean;
}
