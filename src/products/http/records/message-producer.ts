import {
  type BatchOutcome,
  createExpiryCheck,
  createWriter,
  type ExpiryCheck,
  estimateRecordSize,
  isRetriableFailure,
  type KnownTopic,
  newIdentity,
  type ProducerIdentity,
  SharedWriter,
  UnknownOutcomeError,
  type WriteSeries,
} from '#client';
import type { Clock } from '#platform';
import { InvalidRecordsError, KafkaError, type RecordInput } from '#protocol';
import type { ClusterView } from '../backend.ts';
import { HttpProblem, httpProblemOfException } from '../errors/problem.ts';
import { httpProblemOfPartition } from '../errors/unavailable.ts';
import type { LiveCaller } from '../security/live-caller.ts';
import type { RetryTimeouts } from '../server/retry-timeouts.ts';
import { StickyPartitions } from './sticky-partitions.ts';

/** Maximum total size of messages that wait to be written. If it is exceeded, produce requests get status 503. */
const maxWaitingBytes = 64 * 1024 * 1024;

/** Records to write to one partition. */
export interface PartitionRecords {
  /** The client for which the records are written. */
  readonly caller: LiveCaller;
  readonly topic: KnownTopic;
  readonly partition: number;
  readonly records: readonly RecordInput[];
  /** Estimated size of the records. */
  readonly bytes: number;
  readonly series?: WriteSeries;
  /** The records are written only if the partition ends at this offset. Otherwise, the error is OFFSET_OUT_OF_RANGE. */
  readonly expectedEndOffset?: bigint | undefined;
  /**
   * Lets the leader detect a repeated request, so that its records are written only once. Without it, a repeated request writes the records
   * again.
   */
  readonly identity?: RecordsIdentity | undefined;
  /**
   * True if the caller itself limits how many of its records are queued for writing. If false, the write fails when too many records are
   * queued.
   */
  readonly isPaced?: boolean;
}

/** Producer id and first sequence number of the records in a request. With them, the leader detects a repeated request. */
export interface RecordsIdentity {
  readonly producerId: bigint;
  readonly baseSequence: number;
}

/** What has become of the next `count` records of a write. They have consecutive offsets, unless there is a problem. */
export interface WrittenBatch {
  readonly count: number;
  readonly baseOffset: bigint;
  /** 504 OUTCOME_UNKNOWN if the records may or may not have been written; another status if they were not written. */
  readonly problem: HttpProblem | undefined;
}

/** The leader has rejected some records of a write. The error message is the reason for the first rejected record. */
export class RejectedRecordsProblem extends HttpProblem {
  /** Why each record was rejected, by its index in its batch. */
  readonly reasons: ReadonlyMap<number, string>;

  constructor({ errorName, recordErrors }: InvalidRecordsError) {
    super(400, errorName, recordErrors[0]!.message);
    this.reasons = new Map(recordErrors.map(({ batchIndex, message }) => [batchIndex, message]));
  }
}

/**
 * Idempotent producer for the records of HTTP clients. Clients share batches, so the producer authorizes each client right before it sends
 * a batch.
 */
export class MessageProducer {
  readonly #view: ClusterView;
  readonly #clock: Clock;
  readonly #retryTimeouts: RetryTimeouts;
  readonly #writer: SharedWriter<KnownTopic>;
  /** Chooses the partitions for records without a key. */
  readonly keylessPartitions: StickyPartitions;
  #waitingBytes = 0;

  constructor({ cluster, broker, retryTimeouts }: ClusterView & { retryTimeouts: RetryTimeouts }) {
    const { clock } = cluster;
    this.#view = { cluster, broker };
    this.#clock = clock;
    this.#retryTimeouts = retryTimeouts;
    this.keylessPartitions = new StickyPartitions(broker?.id ?? -1);
    const newWriter = (topic: KnownTopic, partition: number) =>
      createWriter(cluster, topic, partition, { retryTimeouts, newIdentity: (until) => this.#allocateProducerId(until) });
    this.#writer = new SharedWriter({ clock, leaderMs: retryTimeouts.leaderMs, newWriter });
  }

  /** The check uses the server's rights, because a writer need not have the right to read the topic's settings. */
  createExpiryCheck(topic: string): ExpiryCheck {
    return createExpiryCheck(this.#view.cluster, topic);
  }

  /** Writes one message, and returns its offset. @throws HttpProblem as {@link WrittenBatch.problem} */
  async produce(caller: LiveCaller, topic: KnownTopic, partition: number, message: string): Promise<bigint> {
    const record = { value: Buffer.from(message, 'utf8'), timestamp: this.#clock.now() };
    const { baseOffset, problem } = (
      await this.write({ caller, topic, partition, records: [record], bytes: estimateRecordSize(record) })
    )[0]!;
    if (problem !== undefined) throw problem;
    return baseOffset;
  }

  /** True if {@link write} would reject more records, because too many wait to be written. */
  isFull(bytes = 0): boolean {
    return this.#waitingBytes + bytes > maxWaitingBytes;
  }

  /**
   * Writes records with acks=all, in batches that the topic accepts. With an identity or an expected end offset, they are one batch.
   * @returns the batches, in the order of the records
   */
  async write(write: PartitionRecords): Promise<WrittenBatch[]> {
    const { records, bytes } = write;
    if (!write.isPaced && this.isFull(bytes)) {
      const problem = new HttpProblem(503, 'THROTTLING_QUOTA_EXCEEDED', 'Too many messages are waiting to be written. Retry later.');
      return [{ count: records.length, baseOffset: -1n, problem }];
    }
    const { caller, topic, partition, series, expectedEndOffset, identity } = write;
    const authorize = () => caller.authorize('write', { topic: topic.name });
    const count = records.length;
    let outcomes: readonly BatchOutcome[];
    this.#waitingBytes += bytes;
    try {
      if (identity !== undefined) outcomes = [{ count, baseOffset: await this.#writeOnce(write, identity, authorize) }];
      else if (count > 1 && expectedEndOffset === undefined)
        outcomes = await this.#writer.writeInBatches(topic, partition, records, { series, authorize });
      else {
        const baseOffset = await this.#writer.write(topic, partition, records, { bytes, series, expectedEndOffset, authorize });
        outcomes = [{ count, baseOffset }];
      }
    } catch (error) {
      outcomes = [{ count, error }];
    }
    this.#waitingBytes -= bytes;
    return outcomes.map((outcome) =>
      'error' in outcome
        ? { count: outcome.count, baseOffset: -1n, problem: this.#problemOf(outcome.error, write) }
        : { count: outcome.count, baseOffset: outcome.baseOffset, problem: undefined },
    );
  }

  /** @throws `error` itself if it is unexpected */
  #problemOf(error: unknown, { topic, partition }: PartitionRecords): HttpProblem {
    if (error instanceof HttpProblem) return error;
    if (error instanceof UnknownOutcomeError) return new HttpProblem(504, 'OUTCOME_UNKNOWN', error.message);
    if (error instanceof InvalidRecordsError) return new RejectedRecordsProblem(error);
    if (error instanceof KafkaError) return httpProblemOfPartition(this.#view, { topicId: topic.id, partition }, error, 'write');
    throw error;
  }

  /**
   * Writes records under the producer id of their request, instead of the shared producer id. The leader detects a repeated request by the
   * producer id and the sequence number, and returns the offset of the original request.
   */
  async #writeOnce(
    { topic, partition, records, expectedEndOffset }: PartitionRecords,
    identity: RecordsIdentity,
    authorize: () => void,
  ): Promise<bigint> {
    const writer = createWriter(this.#view.cluster, topic, partition, { retryTimeouts: this.#retryTimeouts, newIdentity: 'never' });
    const { producerId, baseSequence: sequence } = identity;
    const waitUntil = this.#clock.monotonic() + this.#retryTimeouts.leaderMs;
    const written = await writer.writeWithProducerId(
      { producerId, producerEpoch: 0, sequence },
      records,
      waitUntil,
      expectedEndOffset,
      authorize,
    );
    if (typeof written !== 'bigint') throw written;
    return written;
  }

  /**
   * Allocates a producer id from the block that the controller assigned to this broker.
   * @throws HttpProblem 503 if there is no controller to assign a new block
   */
  async #allocateProducerId(until: number): Promise<ProducerIdentity> {
    try {
      return await newIdentity(this.#view.cluster, until - this.#clock.monotonic());
    } catch (error) {
      throw isRetriableFailure(error) ? noProducerIdError() : httpProblemOfException(error, 'read', 'the cluster');
    }
  }
}

function noProducerIdError(): HttpProblem {
  return new HttpProblem(
    503,
    'COORDINATOR_LOAD_IN_PROGRESS',
    'Cannot allocate a producer id, because the cluster has no controller: a majority of its voters must be up. Nothing was changed; retry later.',
  );
}
