import type { KafkaError } from '#protocol';
import type { MaybeSteps } from '#util';

/**
 * Current time for a request or timer. The coordinator gets the time as an argument instead of reading the clock, so that tests can
 * simulate time.
 */
export interface CurrentTime {
  /** Wall time in milliseconds since 1970, for timestamps in the log. */
  readonly wall: number;
  /** Monotonic time in milliseconds, for timeouts. */
  readonly monotonic: number;
}

/** The current time, request id and leader epoch for a request or timer that a coordinator processes. */
export interface DecisionContext {
  readonly now: CurrentTime;
  /** Id of the current request. If the request stays pending, the coordinator uses this id to respond to the request later. */
  readonly requestId: RequestId;
  /** Leader epoch of the coordinator's partition, which is also the coordinator epoch. The epoch never decreases (KAFKA-9144). */
  readonly leaderEpoch: number;
}

/** Identifies a request, so that the coordinator can respond to it later. */
export type RequestId = number;

/** Response to an earlier request that was pending, for example a JoinGroup that waited for other members. */
export interface DeferredResponse {
  readonly requestId: RequestId;
  readonly response: unknown;
}

/** Producer id and epoch of the transaction in which records are appended. The records take effect when the transaction commits. */
export interface TransactionProducer {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/**
 * Result of processing a request or timer: records to append, responses to send, and other actions (effects). The responses and effects
 * wait until these records and all earlier records are committed. So a client never sees a change that a power failure or leader election
 * could undo (G3).
 */
export interface Decision<Response, CoordinatorRecord, Effect = never> {
  readonly records: readonly CoordinatorRecord[];
  /** Response to the current request. Undefined if the request stays pending until a later request or timer completes it. */
  readonly response?: Response | undefined;
  readonly deferredResponses?: readonly DeferredResponse[] | undefined;
  /**
   * Actions outside the log, such as writing transaction markers. The actions run in the order of this list, after the records are
   * committed.
   */
  readonly effects?: readonly Effect[] | undefined;
  readonly transaction?: TransactionProducer | undefined;
  /**
   * Whether the records may be appended in several batches. Used for large numbers of tombstones, which can exceed the maximum batch size
   * (KAFKA-13099).
   */
  readonly maySplit?: boolean | undefined;
  /**
   * Called after the records are applied, and before the next request or timer is processed. Use it to add in-memory state to objects that
   * the records have just created.
   */
  readonly onApplied?: (() => void) | undefined;
  /**
   * Called if the records cannot be appended. Restores state that is not in the log, such as timers. Returns responses to pending requests.
   * The current request fails with the append error.
   */
  readonly onAppendFailure?: ((error: KafkaError, scope: DecisionContext) => readonly DeferredResponse[]) | undefined;
}

/**
 * Processes a request or event on the coordinator. Work on thousands of records is split into steps that yield to the event loop. Other
 * requests to this coordinator wait until the result is applied.
 */
export type Decide<Core, Response, CoordinatorRecord, Effect = never> = (
  core: Core,
  scope: DecisionContext,
) => MaybeSteps<Decision<Response, CoordinatorRecord, Effect>>;
