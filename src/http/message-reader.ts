import type { KnownTopic } from '#client';
import { type Clock, sleep } from '#platform';
import { batchesIn, type ErrorName, type RecordBatch } from '#protocol';
import { type FetchResponse, fetch } from '#protocol/apis/fetch.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { type PartitionResponse, readFromLeader } from './leader-request.ts';
import type { LiveCaller } from './live-caller.ts';
import { HttpProblem } from './problem.ts';
import { maxDecompressedBytes } from './records/search-batches.ts';
import type { RetryTimeouts } from './retry-timeouts.ts';
import type { RouteContext } from './routes/context.ts';

type ReaderContext = Pick<RouteContext, 'cluster' | 'broker' | 'server' | 'hasSession' | 'caller' | 'clock' | 'retryTimeouts'>;

const readCommittedIsolation = 1;
const earliestTimestamp = -2n;
const latestTimestamp = -1n;
const readTimeoutMs = 10_000;
const retryIntervalMs = 20;

type FetchedPartition = FetchResponse['responses'][number]['partitions'][number];

/** Result of reading one offset: a message (null for a tombstone), or `past-the-end` if no record has this offset yet. */
export type ReadResult = { message: string | null } | 'past-the-end';

/** Reads single committed messages for GET /consume, with the rights of one client. */
export class MessageReader {
  readonly #context: ReaderContext;
  readonly #caller: LiveCaller;
  readonly #clock: Clock;
  readonly #retryTimeouts: RetryTimeouts;

  constructor(options: ReaderContext) {
    this.#context = options;
    this.#caller = options.caller;
    this.#clock = options.clock;
    this.#retryTimeouts = options.retryTimeouts;
  }

  /**
   * Reads the message at an offset. Bytes that are not UTF-8 become U+FFFD.
   * @throws HttpProblem 404 OFFSET_OUT_OF_RANGE with `nextOffset` if the message was deleted by retention, removed by compaction or
   * aborted, or if the offset holds a transaction marker; 503 if no leader knows the high watermark
   */
  async read(topic: KnownTopic, partition: number, offset: bigint): Promise<ReadResult> {
    const deadline = this.#clock.monotonic() + this.#retryTimeouts.leaderMs;
    for (;;) {
      const fetched = await this.#fetch(topic, partition, offset, deadline);
      this.#caller.authorize('read', { topic: topic.name });
      for (const batch of batchesIn(fetched.records ?? Buffer.alloc(0))) {
        if (batch.lastOffset >= offset) return extractMessage(batch, offset, fetched);
      }
      if (fetched.errorCode === 'OFFSET_OUT_OF_RANGE') {
        const logStartOffset = await this.#findOffset(earliestTimestamp, topic, partition, deadline);
        if (offset < logStartOffset)
          throw noMessageError(offset, logStartOffset, `The log starts at offset ${logStartOffset}. Earlier records were deleted.`);
      }
      // A new leader may not know the latest high watermark yet. ListOffsets then returns OFFSET_NOT_AVAILABLE (KIP-207), which is retried.
      const isPastTheEnd = offset >= (await this.#findOffset(latestTimestamp, topic, partition, deadline));
      // Without contact with the controller, this broker may have sent the request to a former leader, which lacks the latest records.
      if (isPastTheEnd && this.#context.hasSession()) return 'past-the-end';
      if (this.#clock.monotonic() >= deadline) throw isPastTheEnd ? lostControllerError() : readTimeoutError(offset);
      if (!(await this.#context.server.whenReady(deadline - this.#clock.monotonic())))
        throw new HttpProblem(503, 'NOT_READY', this.#context.server.readiness().why);
      await sleep(this.#clock, retryIntervalMs);
    }
  }

  /**
   * Fetches the batch that contains the offset. If no batch contains it, fetches the next batch. A limit of one byte fetches exactly one
   * batch, because Kafka always returns the first batch whole.
   */
  #fetch(topic: KnownTopic, partition: number, fetchOffset: bigint, deadline: number): Promise<FetchedPartition> {
    return this.#readFromLeader(topic, partition, deadline, ['OFFSET_OUT_OF_RANGE'], async (to, leaderEpoch) => {
      const partitions = [{ partition, currentLeaderEpoch: leaderEpoch, fetchOffset, partitionMaxBytes: 1 }];
      const request = {
        maxWaitMs: 0,
        minBytes: 0,
        maxBytes: 1,
        isolationLevel: readCommittedIsolation,
        topics: [{ topic: topic.name, topicId: topic.id, partitions }],
        forgottenTopicsData: [],
      };
      const response = await this.#context.cluster.send(to, fetch, request, { timeoutMs: readTimeoutMs });
      return response.responses[0]?.partitions[0];
    });
  }

  async #findOffset(timestamp: bigint, topic: KnownTopic, partition: number, deadline: number): Promise<bigint> {
    const { offset } = await this.#readFromLeader(topic, partition, deadline, [], async (to, leaderEpoch) => {
      const partitions = [{ partitionIndex: partition, currentLeaderEpoch: leaderEpoch, timestamp }];
      const request = { replicaId: -1, isolationLevel: readCommittedIsolation, topics: [{ name: topic.name, partitions }] };
      const response = await this.#context.cluster.send(to, listOffsets, request, { timeoutMs: readTimeoutMs });
      return response.topics[0]?.partitions[0];
    });
    return offset;
  }

  /**
   * Sends a read request with the latest leader epoch that this broker knows. A leader in a different epoch rejects the request (KIP-320).
   */
  #readFromLeader<T extends PartitionResponse>(
    topic: KnownTopic,
    partition: number,
    deadline: number,
    expected: readonly ErrorName[],
    send: (to: number, leaderEpoch: number) => Promise<T | undefined>,
  ): Promise<T> {
    return readFromLeader(this.#context, topic, partition, deadline, send, expected);
  }
}

function extractMessage(batch: RecordBatch, offset: bigint, fetched: FetchedPartition): ReadResult {
  const afterBatch = batch.lastOffset + 1n;
  if (batch.isControl) throw noMessageError(offset, afterBatch, `Offset ${offset} is a transaction marker, not a message.`);
  if (isAborted(batch, fetched))
    throw noMessageError(offset, afterBatch, `The message at offset ${offset} belongs to an aborted transaction.`);
  for (const record of batch.records(batch.content(maxDecompressedBytes))) {
    if (record.offset === offset) return { message: record.value === null ? null : record.value.toString('utf8') };
    if (record.offset > offset) throw noMessageError(offset, record.offset, `The message at offset ${offset} was removed by compaction.`);
  }
  throw noMessageError(offset, afterBatch, `The message at offset ${offset} was removed by compaction.`);
}

/**
 * True if the first batch of a Fetch response belongs to an aborted transaction. The response lists only aborted transactions that end
 * after the fetch offset. So the batch was aborted if a listed transaction has the same producer id and starts at or before the batch.
 */
function isAborted(batch: RecordBatch, { abortedTransactions }: FetchedPartition): boolean {
  if (!batch.isTransactional || abortedTransactions === null) return false;
  return abortedTransactions.some(({ producerId, firstOffset }) => producerId === batch.producerId && firstOffset <= batch.baseOffset);
}

function lostControllerError(): HttpProblem {
  return new HttpProblem(
    503,
    'OFFSET_NOT_AVAILABLE',
    'This broker has lost contact with the controller, so it may not know the current leader and its latest records. Retry later.',
  );
}

function readTimeoutError(offset: bigint): HttpProblem {
  return new HttpProblem(503, 'OFFSET_NOT_AVAILABLE', `Offset ${offset} exists but could not be read in time. Retry later.`);
}

function noMessageError(offset: bigint, nextOffset: bigint, sentence: string): HttpProblem {
  const details = { offset: Number(offset), nextOffset: Number(nextOffset) };
  return new HttpProblem(404, 'OFFSET_OUT_OF_RANGE', `${sentence} Continue at offset ${nextOffset}.`, { details });
}
