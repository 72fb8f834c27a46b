import assert from 'node:assert/strict';
import type { Clock } from '#platform';
import {
  addToSequence,
  baseOffsetOfCondition,
  buildRecordBatch,
  type Codec,
  type ErrorName,
  errorSentence,
  KafkaError,
  RecordBatchBuilder,
  type RecordInput,
} from '#protocol';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import type { Cluster } from '../cluster.ts';
import {
  awaitLeaderResponse,
  createLeaderLink,
  isLeaderKnown,
  type LeaderAndEpoch,
  type LeaderLink,
  waitBeforeRetry,
} from '../leader-link.ts';
import type { KnownTopic } from '../metadata.ts';
import { isRetriableFailure, withRetry } from '../retry.ts';
import { UnknownOutcomeError } from '../unknown-outcome.ts';
import { additionalResponseTimeoutMs, type ProduceSettings } from './produce-requests.ts';
import { outcomeOfFailure, outcomeOfResponse, type WriteOutcome } from './write-outcome.ts';

/** Errors with which a leader rejects the producer id or the sequence number of a batch. They do not mean that the records are invalid. */
const producerErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'DUPLICATE_SEQUENCE_NUMBER',
  'INVALID_PRODUCER_EPOCH',
  'UNKNOWN_PRODUCER_ID',
]);

/** Producer id and epoch, with which a leader detects duplicate batches (KIP-98). */
export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** How long a write is retried. */
export interface WriteTimeouts {
  /** How long to keep retrying a batch that is known not to be in the log. */
  readonly leaderMs: number;
  /** How long to retry after an attempt that may or may not have appended the batch. */
  readonly outcomeMs: number;
}

export interface PartitionWriterOptions {
  readonly link: LeaderLink;
  readonly retryTimeouts: WriteTimeouts;
  readonly compression?: Codec | undefined;
  readonly isTransactional?: boolean | undefined;
  /** Producer id and epoch for the first batch. */
  readonly identity?: ProducerIdentity | undefined;
  /**
   * Allocates a new producer id, retrying until the monotonic time `until`. Undefined for transactional producers, whose producer id is
   * tied to the transactional id. If {@link identity} is also undefined, batches have no sequence number, and a write with an unknown
   * outcome is not retried.
   */
  readonly newIdentity?: ((until: number) => Promise<ProducerIdentity>) | undefined;
}

/** The records of one batch. A conditional append needs them as an array. */
type BatchRecords = readonly RecordInput[] | RecordBatchBuilder;

/** A producer id and epoch, and the next sequence number. */
interface ProducerSequence extends ProducerIdentity {
  readonly sequence: number;
}

/**
 * Idempotent producer (KIP-98) for one partition. It writes one batch at a time, each exactly once. All attempts for a batch have the same
 * producer id, epoch and sequence number, so every leader can detect duplicates (H2).
 *
 * Errors are handled as follows:
 * - If no attempt can have appended the batch ({@link WriteOutcome} `not written`), the next batch reuses the sequence number.
 * - If an attempt has an `unknown` outcome, the batch may be in the log, or the request may still arrive. Errors of later attempts do not
 * prove that the batch is missing from the log. So unless an attempt succeeds, the write fails with UnknownOutcomeError. The next batch gets
 * a new producer id, so that a leader cannot confuse it with the delayed request.
 * - OUT_OF_ORDER_SEQUENCE_NUMBER, UNKNOWN_PRODUCER_ID and INVALID_PRODUCER_EPOCH mean that the leader does not know the earlier batches.
 * Retention has deleted them, or an unclean leader election has lost them. If the first attempt fails with such an error, the batch is
 * retried with a new producer id.
 */
export class PartitionWriter {
  readonly #options: PartitionWriterOptions;
  /**
   * Producer id and sequence number for the next batch. Undefined while a batch is being written, and after a batch with an unknown
   * outcome.
   */
  #identity: ProducerSequence | undefined;

  constructor(options: PartitionWriterOptions) {
    this.#options = options;
    if (options.identity !== undefined) this.#identity = { ...options.identity, sequence: 0 };
  }

  /**
   * Writes one batch.
   * @returns the base offset of the batch, or -1 if the leader did not return it
   * @param waitUntil monotonic time until which to wait for a leader that accepts the batch
   * @param expectedEndOffset if given, the batch is written only if the log ends at this offset; otherwise OFFSET_OUT_OF_RANGE is thrown
   * @param authorize called before each attempt, and throws to cancel the write. Not called after an attempt with an unknown outcome,
   * because only a retry can find out that outcome
   * @throws UnknownOutcomeError if the batch may be in the log; any other error if it is not in the log
   */
  async write(
    records: BatchRecords,
    waitUntil = this.#clock.monotonic() + this.#options.retryTimeouts.leaderMs,
    expectedEndOffset?: bigint,
    authorize?: () => void,
  ): Promise<bigint> {
    const written = await this.writeWithProducerId(await this.#takeIdentity(waitUntil), records, waitUntil, expectedEndOffset, authorize);
    if (typeof written === 'bigint') return written;
    // Retry, because the leader has rejected the producer id. The first attempt has therefore not written the batch.
    const secondAttempt = await this.writeWithProducerId(
      await this.#takeIdentity(waitUntil),
      records,
      waitUntil,
      expectedEndOffset,
      authorize,
    );
    if (typeof secondAttempt === 'bigint') return secondAttempt;
    throw secondAttempt;
  }

  get #clock(): Clock {
    return this.#options.link.clock;
  }

  /**
   * Writes one batch with the given producer id.
   * @returns the base offset. If the batch may be sent again with a new producer id, returns the error instead of throwing it
   */
  async writeWithProducerId(
    identity: ProducerSequence | undefined,
    records: BatchRecords,
    waitUntil: number,
    expectedEndOffset?: bigint,
    authorize?: () => void,
  ): Promise<bigint | KafkaError> {
    const { link, retryTimeouts, compression, isTransactional, newIdentity } = this.#options;
    const { producerId, producerEpoch, sequence: baseSequence = -1 } = identity ?? {};
    const isEncoded = records instanceof RecordBatchBuilder;
    assert(!isEncoded || expectedEndOffset === undefined, 'a conditional append needs its records as an array');
    const header = { compression, isTransactional, producerId, producerEpoch, baseSequence };
    const baseOffset = expectedEndOffset === undefined ? undefined : baseOffsetOfCondition(expectedEndOffset);
    const batch = isEncoded ? records.finish(header) : buildRecordBatch({ records, timestamp: this.#clock.now(), baseOffset, ...header });
    const recordCount = isEncoded ? records.recordCount : records.length;
    const outcomeDeadline = this.#clock.monotonic() + retryTimeouts.outcomeMs;
    let unknownError: KafkaError | undefined;
    for (;;) {
      let seen: LeaderAndEpoch | KafkaError;
      let attempt: WriteOutcome;
      try {
        if (unknownError === undefined) authorize?.();
        seen = link.leader();
        attempt = isLeaderKnown(seen) ? await this.#sendOnce(seen, batch, outcomeDeadline) : { outcome: 'not written', error: seen };
      } catch (thrown) {
        if (unknownError !== undefined) throw new UnknownOutcomeError(unknownError, 'records');
        this.#identity = identity;
        throw thrown;
      }
      if (attempt.outcome === 'written' || (unknownError !== undefined && attempt.error.errorName === 'DUPLICATE_SEQUENCE_NUMBER')) {
        if (identity !== undefined) this.#identity = { ...identity, sequence: addToSequence(baseSequence, recordCount) };
        // DUPLICATE_SEQUENCE_NUMBER means that the batch is already in the log. The leader does not return the batch's offset in this case.
        return attempt.outcome === 'written' ? attempt.baseOffset : -1n;
      }
      const { error } = attempt;
      if (attempt.outcome === 'unknown') unknownError ??= error;
      // After an unknown outcome, retry only if the producer is idempotent. Otherwise the leader cannot detect duplicates, and a retry
      // could write the records twice.
      const isOver = !isRetriableFailure(error) || (unknownError !== undefined && identity === undefined);
      if (!isOver && (await waitBeforeRetry(link, seen, unknownError === undefined ? waitUntil : outcomeDeadline))) continue;
      if (unknownError !== undefined) throw new UnknownOutcomeError(unknownError, 'records');
      if (newIdentity !== undefined && producerErrors.has(error.errorName)) return error;
      this.#identity = identity;
      throw error;
    }
  }

  async #sendOnce(seen: LeaderAndEpoch, batch: Buffer, deadline: number): Promise<WriteOutcome> {
    const { link } = this.#options;
    const timeoutMs = Math.max(1, Math.ceil(deadline - this.#clock.monotonic()));
    try {
      const response = await awaitLeaderResponse(
        link,
        seen,
        link.produce(seen.leader, batch, timeoutMs),
        timeoutMs + additionalResponseTimeoutMs,
      );
      return outcomeOfResponse(response, link.name);
    } catch (thrown) {
      return outcomeOfFailure(thrown, link.name);
    }
  }

  /** Removes and returns the current producer id, so that no other batch can use it at the same time. */
  async #takeIdentity(waitUntil: number): Promise<ProducerSequence | undefined> {
    const { identity, newIdentity } = this.#options;
    const current = this.#identity;
    this.#identity = undefined;
    if (current !== undefined) return current;
    if (newIdentity !== undefined) return { ...(await newIdentity(waitUntil)), sequence: 0 };
    assert(identity === undefined, 'a transaction cannot continue after a write with an unknown outcome');
    return undefined;
  }
}

export interface WriterSettings extends ProduceSettings, Pick<PartitionWriterOptions, 'compression' | 'identity'> {
  /** How long a write is retried. By default, `leaderMs` and `outcomeMs` are both `cluster.retryTimeoutMs`. */
  readonly retryTimeouts?: WriteTimeouts;
  /**
   * Allocates new producer ids. Default: {@link newIdentity}. With `never`, the writer uses only the producer id in `identity`. If
   * `identity` is undefined too, it writes without a producer id.
   */
  readonly newIdentity?: PartitionWriterOptions['newIdentity'] | 'never';
}

/** Creates the writer for a partition. By default, it is an idempotent producer. */
export function createWriter(
  cluster: Cluster,
  topic: Pick<KnownTopic, 'name' | 'id'>,
  partition: number,
  settings: WriterSettings = {},
): PartitionWriter {
  const { compression, identity, newIdentity: allocate = () => newIdentity(cluster) } = settings;
  return new PartitionWriter({
    link: createLeaderLink(cluster, topic, partition, settings),
    retryTimeouts: settings.retryTimeouts ?? { leaderMs: cluster.retryTimeoutMs, outcomeMs: cluster.retryTimeoutMs },
    compression,
    isTransactional: settings.transactionalId !== undefined,
    identity,
    newIdentity: allocate === 'never' ? undefined : allocate,
  });
}

/** Allocates a producer id for an idempotent producer without transactions. */
export function newIdentity(cluster: Cluster, retryTimeoutMs = cluster.retryTimeoutMs): Promise<ProducerIdentity> {
  return withRetry({ clock: cluster.clock, retryTimeoutMs }, 'read', async () => {
    const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
    const { errorCode, producerId, producerEpoch } = await cluster.send('anyone', initProducerId, request);
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `cannot get a producer id: ${errorSentence(errorCode)}`);
    return { producerId, producerEpoch };
  });
}
