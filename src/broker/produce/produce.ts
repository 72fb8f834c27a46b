import { AssertionError } from 'node:assert/strict';
import { isInternalTopic } from '#metadata';
import type { Clock, Logger } from '#platform';
import { awaitLater } from '#platform';
import { asKafkaError, type ErrorName, expectedEndOffsetOf, KafkaError, RecordBatch, type ResponseInput } from '#protocol';
import { type ProduceRequest, produce } from '#protocol/apis/produce.ts';
import type { AppendResult, LocalPartitions, Partition, TopicTraffic, TransactionVerification } from '#replication';
import type { ClientConnection } from '#transport';
import type { Context } from '../requests/handler.ts';
import { type HandlerResult, handler } from '../requests/handler.ts';
import type { AdvertisedBrokers } from '../requests/leader-hints.ts';
import { currentLeaderOf, nodeEndpointsOf } from '../requests/leader-hints.ts';
import { resolveTopic } from '../topics/topics.ts';
import type { TransactionVerifier } from '../transactions/transaction-verifier.ts';
import { runBeforeLaterAppends, validateAndAppend } from './append-order.ts';
import type { BatchValidator } from './batch-validator.ts';
import { listInvalidRecords } from './record-errors.ts';

export interface ProduceDependencies extends AdvertisedBrokers {
  readonly clock: Clock;
  readonly log: Logger;
  readonly partitions: LocalPartitions;
  readonly batchValidator: BatchValidator;
  readonly transactionVerifier: TransactionVerifier;
}

type RequestedTopic = ProduceRequest['topicData'][number];
type RequestedPartition = RequestedTopic['partitionData'][number];
type ProduceResponseInput = ResponseInput<typeof produce>;
type PartitionResponse = ProduceResponseInput['responses'][number]['partitionResponses'][number];

/**
 * Produce: appends record batches. The handler appends all batches before it waits for an fsync or for followers, so that pipelined
 * requests keep their order. Two kinds of batches are appended later. The first batch of a transaction in a partition waits until the
 * transaction coordinator has verified the partition. Later batches of the transaction wait for it. A large compressed batch waits until it
 * was validated in the background. Later batches of the connection wait for it.
 */
export const handleProduce = handler(
  produce,
  {
    versions: '3-13',
    access: 'per resource',
    advertisedMin: 0,
    failed: (request, error) =>
      request.acks === 0
        ? 'close'
        : {
            responses: request.topicData.map((topic) => ({
              name: topic.name,
              topicId: topic.topicId,
              partitionResponses: topic.partitionData.map(({ index }) => ({
                index,
                errorCode: error.errorName,
                baseOffset: -1n,
                errorMessage: error.message,
              })),
            })),
          },
  },
  (request, context, dependencies: ProduceDependencies) => {
    if (request.acks < -1 || request.acks > 1) {
      throw new KafkaError('INVALID_REQUIRED_ACKS', `acks must be -1 (all), 0 or 1, not ${request.acks}`);
    }
    const { connection } = context.caller;
    const partitionCount = request.topicData.reduce((sum, { partitionData }) => sum + partitionData.length, 0);
    if (partitionCount > maxPartitionsAtOnce)
      return runBeforeLaterAppends(connection, () => appendInTimeSlices(request, context, dependencies));
    const started = request.topicData.map((topic) => ({
      topic,
      partitions: topic.partitionData.map((requested) => appendToPartition(topic, requested, request, context, dependencies, connection)),
    }));
    return respondWhenCommitted(started, request, context, dependencies);
  },
);

/** Maximum number of partitions in a request that is processed in a single turn of the event loop. */
const maxPartitionsAtOnce = 500;

async function appendInTimeSlices(
  request: ProduceRequest,
  context: Context,
  dependencies: ProduceDependencies,
): Promise<HandlerResult<typeof produce>> {
  const { scheduler } = dependencies.clock;
  const started: TopicAppends[] = [];
  for (const topic of request.topicData) {
    const partitions: PartitionAppend[] = [];
    for (const requested of topic.partitionData) {
      // Pass no connection. Otherwise, the batches would wait for the end of their own request.
      const partition = appendToPartition(topic, requested, request, context, dependencies, undefined);
      partitions.push(partition);
      if (partition.committed !== undefined) awaitLater(watchCommit(partition, request, dependencies));
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
    started.push({ topic, partitions });
  }
  return respondWhenCommitted(started, request, context, dependencies);
}

function respondWhenCommitted(
  started: readonly TopicAppends[],
  request: ProduceRequest,
  context: Context,
  dependencies: ProduceDependencies,
): HandlerResult<typeof produce> | Promise<HandlerResult<typeof produce>> {
  const respond = () =>
    request.acks === 0 ? respondWithoutAcks(started, context, dependencies) : buildResponse(started, context, dependencies);
  const waiting: PartitionAppend[] = [];
  for (const { partitions } of started) for (const partition of partitions) if (partition.committed !== undefined) waiting.push(partition);
  if (waiting.length === 0) return respond();
  const commits = waiting.map((partition) => watchCommit(partition, request, dependencies));
  return (commits.length === 1 ? commits[0]! : Promise.all(commits)).then(respond);
}

interface TopicAppends {
  readonly topic: RequestedTopic;
  readonly partitions: readonly PartitionAppend[];
}

interface PartitionAppend {
  readonly index: number;
  /** Traffic counters of the topic; undefined if this broker does not lead the partition. */
  readonly traffic: TopicTraffic | undefined;
  committed: Promise<void> | undefined;
  response: PartitionResponse;
}

function appendToPartition(
  topic: RequestedTopic,
  requested: RequestedPartition,
  request: ProduceRequest,
  context: Context,
  dependencies: ProduceDependencies,
  connection: ClientConnection | undefined,
): PartitionAppend {
  const { index } = requested;
  let traffic: TopicTraffic | undefined;
  try {
    const { name, id } = resolveTopic(
      'write',
      { name: topic.name, topicId: topic.topicId, byId: context.apiVersion >= 13 },
      context.caller,
      dependencies.image(),
    );
    // Only coordinators append to internal topics. Records of clients could corrupt the state of the coordinators.
    if (isInternalTopic(name)) throw new KafkaError('INVALID_TOPIC_EXCEPTION', `clients cannot write to the internal topic ${name}`);
    const partition = dependencies.partitions.leader(name, index, -1, id);
    traffic = partition.traffic;
    traffic.produceRequests++;
    const timeoutMs = Math.max(request.timeoutMs, 1);
    const source = { apiVersion: context.apiVersion, onLogAppendTime: () => warnAboutTimestampType(context, dependencies) };
    const appended = validateAndAppend(
      connection,
      () => dependencies.clock.scheduler.run(dependencies.batchValidator.validate(requested.records, partition.log.config, source)),
      (records) => {
        authorizeAgain(name, context);
        const batch = new RecordBatch(records);
        if (batch.isTransactional)
          return partition.appendTransactional(
            records,
            request.acks,
            timeoutMs,
            buildVerification(name, index, batch, request, context, dependencies),
          );
        if (batch.baseOffset !== 0n) checkCondition(partition, batch);
        return partition.append(records, request.acks, timeoutMs);
      },
    );
    if (appended instanceof Promise) return appendLater(index, traffic, appended);
    return { index, traffic, committed: appended.committed, response: successResponse(index, appended.info) };
  } catch (error) {
    if (traffic !== undefined) traffic.failedProduceRequests++;
    return { index, traffic, committed: undefined, response: partitionErrorResponse(index, error, request, dependencies) };
  }
}

/**
 * Checks the login and the ACLs after a batch has waited. A client can pipeline batches that wait for seconds.
 * @throws KafkaError TOPIC_AUTHORIZATION_FAILED; NOT_ENOUGH_REPLICAS if the login has ended. All producers retry after this error, so a
 * session that is renewed late (KIP-368) loses no records
 */
function authorizeAgain(topic: string, { caller }: Context): void {
  if (!caller.hasValidLogin) throw new KafkaError('NOT_ENOUGH_REPLICAS', 'the login ended before the batch was appended; log in again');
  caller.authorize('write', { topic });
}

function warnAboutTimestampType({ caller }: Context, { log }: ProduceDependencies): void {
  log.warn({ remote: caller.remote }, 'a producer has set the timestamp type LogAppendTime; the type of the topic applies instead');
}

/**
 * Checks the condition of a compare-and-append in the same turn of the event loop as the append. The retry of a batch that was appended
 * succeeds, although the log has grown.
 * @throws KafkaError OFFSET_OUT_OF_RANGE if the log does not end at the expected offset
 */
function checkCondition(partition: Partition, batch: RecordBatch): void {
  partition.checkLeader();
  const { name, log } = partition;
  const expected = expectedEndOffsetOf(batch.baseOffset);
  if (log.logEndOffset === expected || log.producers.duplicateOf(batch)) return;
  throw new KafkaError('OFFSET_OUT_OF_RANGE', `${name} ends at offset ${log.logEndOffset}, not at the expected offset ${expected}`);
}

/**
 * Builds the request to verify a transactional batch with the coordinator. For Produce version 12 and later, the coordinator also adds the
 * partition to the transaction (KIP-890). Older producers send AddPartitionsToTxn themselves.
 */
function buildVerification(
  topic: string,
  partition: number,
  batch: RecordBatch,
  request: ProduceRequest,
  context: Context,
  { transactionVerifier }: ProduceDependencies,
): TransactionVerification {
  const { apiVersion } = context;
  const { transactionalId } = request;
  if (transactionalId === null || transactionalId === '')
    throw new KafkaError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', 'the request contains a transactional batch but no transactional id');
  context.caller.authorize('write', { transactionalId });
  const { producerId, producerEpoch } = batch;
  const adds = apiVersion >= 12;
  const verify = async () => {
    await transactionVerifier.verify({ transactionalId, producerId, producerEpoch, topic, partition, adds }).catch((thrown: unknown) => {
      throw convertVerificationError(asKafkaError(thrown), apiVersion);
    });
    authorizeAgain(topic, context);
  };
  return { adds, verify };
}

/** Converts an error of the transaction coordinator to an error that producers of this request version know. */
function convertVerificationError(error: KafkaError, apiVersion: number): KafkaError {
  const { errorName, message } = error;
  switch (errorName) {
    case 'PRODUCER_FENCED':
      return new KafkaError('INVALID_PRODUCER_EPOCH', message);
    case 'TRANSACTION_ABORTABLE':
      return apiVersion >= 11
        ? error
        : new KafkaError('INVALID_TXN_STATE', 'the partition was not added to the transaction: send AddPartitionsToTxn first');
    case 'CONCURRENT_TRANSACTIONS':
      if (apiVersion >= 12) return error;
      break;
    case 'NETWORK_EXCEPTION':
    case 'REQUEST_TIMED_OUT':
    case 'COORDINATOR_LOAD_IN_PROGRESS':
    case 'COORDINATOR_NOT_AVAILABLE':
    case 'NOT_COORDINATOR':
      break;
    default:
      return error;
  }
  // Producers of all versions retry after NOT_ENOUGH_REPLICAS, without refreshing their metadata.
  return new KafkaError('NOT_ENOUGH_REPLICAS', `could not verify that the partition was added to the transaction; retry: ${message}`);
}

/** Response for a batch that is appended later: a large batch, or one that the transaction coordinator must verify first. */
function appendLater(index: number, traffic: TopicTraffic, appended: Promise<AppendResult>): PartitionAppend {
  const started: PartitionAppend = { index, traffic, committed: undefined, response: { index, errorCode: 'NONE', baseOffset: -1n } };
  started.committed = appended.then(({ info, committed }) => {
    started.response = successResponse(index, info);
    return committed;
  });
  return started;
}

function successResponse(index: number, info: AppendResult['info']): PartitionResponse {
  return {
    index,
    errorCode: 'NONE',
    baseOffset: info.firstOffset,
    logAppendTimeMs: BigInt(info.logAppendTimeMs),
    logStartOffset: info.logStartOffset,
    recordErrors: [],
    errorMessage: null,
  };
}

function partitionErrorResponse(index: number, error: unknown, request: ProduceRequest, { log }: ProduceDependencies): PartitionResponse {
  let errorName: ErrorName = 'UNKNOWN_SERVER_ERROR';
  if (error instanceof AssertionError) throw error;
  if (error instanceof KafkaError) errorName = error.errorName;
  else log.error({ error: String(error), stack: (error as Error)?.stack }, 'could not append a record batch of a produce request');
  return {
    index,
    errorCode: errorName,
    baseOffset: -1n,
    logAppendTimeMs: -1n,
    logStartOffset: -1n,
    recordErrors: listInvalidRecords(error, request),
    errorMessage: error instanceof KafkaError ? error.message : null,
  };
}

/**
 * Returns no response, because the producer uses acks=0. If an append failed, closes the connection, as in Kafka, to tell the producer
 * about the error.
 */
function respondWithoutAcks(started: readonly TopicAppends[], { caller }: Context, { log }: ProduceDependencies): null | 'close' {
  for (const { topic, partitions } of started) {
    for (const { response } of partitions) {
      if (response.errorCode === 'NONE') continue;
      const { errorCode: error, index: partition } = response;
      log.debug(
        { topic: topic.name, partition, error, remote: caller.remote },
        'a produce request with acks=0 failed, closing the connection',
      );
      return 'close';
    }
  }
  return null;
}

/**
 * Starts {@link waitUntilCommitted}, and forgets the original promise. If the append fails, that promise would keep the error with its list
 * of invalid records in memory until all batches of the request are complete.
 */
function watchCommit(started: PartitionAppend, request: ProduceRequest, dependencies: ProduceDependencies): Promise<void> {
  started.committed = waitUntilCommitted(started, request, dependencies);
  return started.committed;
}

/**
 * Waits until the batch is committed. If this fails, the response contains the error and the base offset, as in Kafka, because the appended
 * batch may still be committed later.
 */
async function waitUntilCommitted(started: PartitionAppend, request: ProduceRequest, dependencies: ProduceDependencies): Promise<void> {
  try {
    await started.committed;
  } catch (error) {
    if (started.traffic !== undefined) started.traffic.failedProduceRequests++;
    started.response = { ...partitionErrorResponse(started.index, error, request, dependencies), baseOffset: started.response.baseOffset };
  }
}

/** Builds the response. For partitions that this broker does not lead, it contains the current leader. */
function buildResponse(started: readonly TopicAppends[], { apiVersion }: Context, dependencies: ProduceDependencies): ProduceResponseInput {
  const leaders = new Set<number>();
  const hinted = (topic: RequestedTopic, response: PartitionResponse): PartitionResponse => {
    if (response.errorCode !== 'NOT_LEADER_OR_FOLLOWER' || apiVersion < 10) return response;
    const currentLeader = currentLeaderOf(topic, response.index, apiVersion >= 13, dependencies.image());
    if (currentLeader === undefined) return response;
    leaders.add(currentLeader.leaderId);
    return { ...response, currentLeader };
  };
  const responses = started.map(({ topic, partitions }) => ({
    name: topic.name,
    topicId: topic.topicId,
    partitionResponses: partitions.map(({ response }) => hinted(topic, response)),
  }));
  return { responses, throttleTimeMs: 0, ...(leaders.size === 0 ? {} : { nodeEndpoints: nodeEndpointsOf(leaders, dependencies) }) };
}
