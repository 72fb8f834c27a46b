import {
  type Cluster,
  ClusterWithTimeouts,
  decodeBatches,
  type FetchedPartition,
  findOffsetsOrThrow,
  isRetriableFailure,
  type KnownTopic,
  latestTimestamp,
  readPartition,
  storedBatchesOf,
  TopicDeletedError,
} from '#client';
import { backoffMs, backoffs, sleep } from '#platform';
import { KafkaError, type RecordBatch } from '#protocol';
import { hasTooManyEscapes } from '#text';
import { HttpProblem } from '../errors/problem.ts';
import { httpProblemOfPartition } from '../errors/unavailable.ts';
import { notReadyError, type RouteContext } from '../route/context.ts';

/** A limit of one byte fetches exactly one batch, because Kafka always returns the first batch whole. */
const oneBatch = { maxBytes: 1, partitionBytes: 1 };
const requestTimeoutMs = 10_000;

/** Result of reading one offset: a message (null for a tombstone), or `past-the-end` if no record has this offset yet. */
export type ReadResult = { message: string | null } | 'past-the-end';

export type MessageContext = Pick<RouteContext, 'cluster' | 'broker' | 'server' | 'hasSession' | 'caller' | 'clock' | 'retryTimeouts'>;

/**
 * Reads the committed message at an offset, for GET /consume. Bytes that are not UTF-8 become U+FFFD.
 * @throws HttpProblem 404 OFFSET_OUT_OF_RANGE with `nextOffset` if the message was deleted by retention, removed by compaction or aborted,
 * or if the offset holds a transaction marker; 503 if no leader knows the high watermark
 */
export async function readMessage(context: MessageContext, topic: KnownTopic, partition: number, offset: bigint): Promise<ReadResult> {
  const { server, clock, retryTimeouts } = context;
  const deadline = clock.monotonic() + retryTimeouts.leaderMs;
  // Disable the retries of single requests. This function does all retries itself, so that they share one deadline.
  const cluster = new ClusterWithTimeouts(context.cluster, 0, requestTimeoutMs);
  for (;;) {
    const result = await readOnce(context, cluster, topic, partition, offset);
    if (!(result instanceof HttpProblem)) return result;
    if (clock.monotonic() + backoffMs(backoffs.request) > deadline) throw result;
    if (!(await server.whenReady(deadline - clock.monotonic()))) throw notReadyError(server.readiness().why);
    await sleep(clock, backoffMs(backoffs.request));
  }
}

/** Makes one attempt to read the message. Returns a problem if another attempt may succeed. */
async function readOnce(
  context: MessageContext,
  cluster: Cluster,
  { name: topic, id: topicId }: KnownTopic,
  partition: number,
  offset: bigint,
): Promise<ReadResult | HttpProblem> {
  try {
    const outcome = await readPartition(cluster, { topic, topicId, partition, offset, leaderEpoch: -1 }, oneBatch);
    context.caller.authorize('read', { topic });
    if (outcome.type === 'batches') {
      const batch = storedBatchesOf(outcome.fetched).find(({ lastOffset }) => lastOffset >= offset);
      if (batch !== undefined) return await extractMessage(cluster, batch, offset, outcome.fetched);
    } else if (outcome.gap.reason === 'deleted')
      throw noMessageError(offset, outcome.gap.to, `The log starts at offset ${outcome.gap.to}. Earlier records were deleted.`);
    // Confirm the end offset with ListOffsets, because a new leader may not know the latest high watermark yet. ListOffsets then returns
    // OFFSET_NOT_AVAILABLE (KIP-207).
    const [end] = await findOffsetsOrThrow(cluster, [{ topic, partition }], latestTimestamp, 'read_committed');
    if (offset < end!.offset) return readTimeoutError(offset);
    // Report the end of the log only if this broker has contact with the controller. Otherwise it may have asked a former leader, which
    // lacks the latest records.
    return context.hasSession() ? 'past-the-end' : lostControllerError();
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    if (error instanceof TopicDeletedError) throw new HttpProblem(404, error.errorName, 'The topic was deleted during the request.');
    const problem = httpProblemOfPartition(context, { topicId, partition }, error, 'read');
    if (isRetriableFailure(error)) return problem;
    throw problem;
  }
}

async function extractMessage(cluster: Cluster, batch: RecordBatch, offset: bigint, fetched: FetchedPartition): Promise<ReadResult> {
  const afterBatch = batch.lastOffset + 1n;
  if (batch.isControl) throw noMessageError(offset, afterBatch, `Offset ${offset} is a transaction marker, not a message.`);
  if (isAborted(batch, fetched))
    throw noMessageError(offset, afterBatch, `The message at offset ${offset} belongs to an aborted transaction.`);
  const [read] = await decodeBatches(cluster, { records: batch.buffer }, offset, { maxRecords: 1 });
  if (read!.isTooLarge) throw tooLargeError();
  await cluster.clock.scheduler.pause();
  for (const record of read!.records) {
    if (record.offset > offset) throw noMessageError(offset, record.offset, `The message at offset ${offset} was removed by compaction.`);
    const message = record.value?.toString('utf8') ?? null;
    if (hasTooManyEscapes(message ?? '')) throw tooLargeError();
    return { message };
  }
  throw noMessageError(offset, afterBatch, `The message at offset ${offset} was removed by compaction.`);
}

function tooLargeError(): HttpProblem {
  return new HttpProblem(413, 'MESSAGE_TOO_LARGE', 'The message or its batch is too large for HTTP. Read it with a Kafka client.');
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
