import type { Decision, DecisionContext } from './decision.ts';
import type { StateSize } from './state-size.ts';

/** Offset of a replayed record, and the transaction that the record belongs to. */
export interface RecordPosition {
  readonly offset: bigint;
  /** Producer id of the transaction, or -1 if the record is not transactional. */
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** A transaction marker that was read from the log, or has just been appended. */
export interface EndTransactionMarker {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly committed: boolean;
}

/**
 * State machine of a coordinator for one partition of `__consumer_offsets` or `__transaction_state`. Processing a request only returns the
 * records to append. {@link replay} then applies these records to the state, so that a new coordinator can restore the state from the log.
 * Pending requests and timers are not in the log, and are lost when the coordinator moves.
 */
export interface CoordinatorCore<CoordinatorRecord, Effect = never> {
  /** Estimated memory of the coordinator's state. It counts towards the broker's total while the coordinator runs. */
  readonly stateSize?: StateSize;
  /** Applies a record to the state. Called for all records while the log is loaded, and for each new record after it was appended. */
  replay(record: CoordinatorRecord, position: RecordPosition): void;
  replayEndTransactionMarker?(end: EndTransactionMarker): void;
  /** Called after the whole log was replayed and before the first request. */
  onLoaded(scope: DecisionContext): Decision<void, CoordinatorRecord, Effect>;
  /** Monotonic time at which {@link tick} must be called, for example because a session times out. Undefined if no timer is set. */
  readonly nextDeadline: number | undefined;
  tick(scope: DecisionContext): Decision<void, CoordinatorRecord, Effect>;
}

/** Converts the records of a coordinator from and to keys and values in the log. */
export interface RecordCodec<CoordinatorRecord> {
  encode(record: CoordinatorRecord): { readonly key: Buffer; readonly value: Buffer | null };
  /** Decodes a record. Returns undefined for an unknown record type, which the coordinator ignores, as Kafka does. */
  decode(key: Buffer, value: Buffer | null): CoordinatorRecord | undefined;
}

/** Log of one partition of `__consumer_offsets` or `__transaction_state`, on its leader. */
export interface CoordinatorLog {
  /** Whether clients must look for another coordinator, because this broker is cut off from the cluster. */
  readonly isCutOff?: boolean;
  /** The reason why this broker must not acknowledge records now, even if they are committed. Undefined if it may acknowledge them. */
  readonly acknowledgementRefusal?: string | undefined;
  readonly logStartOffset: bigint;
  readonly logEndOffset: bigint;
  readonly highWatermark: bigint;
  readonly maxBatchBytes: number;
  /** Reads whole record batches below the high watermark, starting with the batch that contains `fetchOffset`. */
  read(fetchOffset: bigint): Promise<Buffer>;
  /**
   * Appends a record batch. Throws if the batch was not appended.
   * @returns the offset of the last record in the batch
   */
  append(batch: Buffer, options?: { readonly transactionVersion?: number }): bigint;
  /**
   * Registers a callback for advances of the high watermark.
   * @returns a function that removes the callback
   */
  watchHighWatermark(callback: () => void): () => void;
}
