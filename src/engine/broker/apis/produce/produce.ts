import { AssertionError } from 'node:assert/strict';
import { isInternalTopic } from '#metadata';
import type { Clock, Logger } from '#platform';
import {
  asKafkaError,
  expectedEndOffsetOf,
  InvalidRecordsError,
  KafkaError,
  maxListedRecords,
  type RecordBatch,
  type ResponseInput,
  toExpectedError,
} from '#protocol';
import { type ProduceRequest, produce } from '#protocol/apis/produce.ts';
import {
  type CommitWait,
  HandoverError,
  type LocalPartitions,
  type Partition,
  type TransactionVerification,
  type ValidatedBatch,
} from '#replication';
import { andThen, type MaybePromise, type Task } from '#util';
import { type Context, type HandlerResult, handler } from '../../requests/handler.ts';
import { type AdvertisedBrokers, currentLeaderOf, nodeEndpointsOf } from '../../requests/leader-hints.ts';
import { runInOrder } from '../../requests/run-in-order.ts';
import type { SchemaCheck, SchemaCheckSource, SchemaValidator } from '../../services/schemas/schema-validator.ts';
import { resolveTopic } from '../topics/topics.ts';
import type { TransactionVerifier } from '../transactions/transaction-verifier.ts';
import type { BatchSource, BatchValidator } from './batch-validator.ts';

/**
 * The Produce version of kafkajs, which is exempt from the rule for a partition's first batch. After any refusal, kafkajs reuses the
 * sequence numbers of the request's other partitions, and silently loses records. It needs no rule, because it has one request in flight.
 */
const kafkajsVersion = 7;

export interface ProduceDependencies extends AdvertisedBrokers {
  readonly clock: Clock;
  readonly log: Logger;
  readonly partitions: LocalPartitions;
  readonly batchValidator: BatchValidator;
  readonly schemaValidator: SchemaValidator;
  readonly transactionVerifier: TransactionVerifier;
}

type RequestedTopic = ProduceRequest['topicData'][number];
type ProduceResponseInput = ResponseInput<typeof produce>;
type PartitionInput = ProduceResponseInput['responses'][number]['partitionResponses'][number];
type PartitionResponse = { -readonly [Name in keyof PartitionInput]: PartitionInput[Name] };

/**
 * Produce: appends record batches. The handler appends all batches before it waits for an fsync or for followers, so that pipelined
 * requests keep their order. The exception is the first batch of a transaction in a partition. That batch is appended only after the
 * transaction coordinator has verified the partition, and later batches of the transaction wait for it.
 */
export const handleProduce = handler(
  produce,
  {
    versions: '3-13',
    access: 'per resource',
    mirrorsRequest: true,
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
    return new Appends(request, context, dependencies).run();
  },
);

/** The records for one partition, on their way to its log. Reports the end of each of its waits to the request. */
class Append implements CommitWait {
  readonly topic: RequestedTopic;
  readonly records: Buffer | null;
  readonly response: PartitionResponse;
  partition: Partition | undefined;
  readonly #request: Appends;

  constructor(request: Appends, topic: RequestedTopic, { index, records }: RequestedTopic['partitionData'][number]) {
    this.#request = request;
    this.topic = topic;
    this.records = records;
    this.response = { index, errorCode: 'NONE', baseOffset: -1n, logAppendTimeMs: -1n, logStartOffset: -1n };
  }

  get timeoutMs(): number {
    return this.#request.timeoutMs;
  }

  resolve(): void {
    this.#request.endWait();
  }

  reject(error: unknown): void {
    this.#request.failWait(this, error);
  }
}

type Response = HandlerResult<typeof produce>;

/** The appends of one request. Each append fills in its own part of the response. */
class Appends implements BatchSource, SchemaCheckSource {
  readonly #request: ProduceRequest;
  readonly #context: Context;
  readonly #dependencies: ProduceDependencies;
  readonly #responses: { name: string; topicId: string; partitionResponses: PartitionResponse[] }[];
  readonly #appends: Append[] = [];
  /** The response waits for this many commits, verifications of transactions and handovers. */
  #waitCount = 0;
  #waiting: PromiseWithResolvers<Response> | undefined;
  #hasFailure = false;
  #listedRecords = 0;
  #validationStartedAt: number | undefined;

  constructor(request: ProduceRequest, context: Context, dependencies: ProduceDependencies) {
    this.#request = request;
    this.#context = context;
    this.#dependencies = dependencies;
    this.#responses = request.topicData.map((topic) => ({
      name: topic.name,
      topicId: topic.topicId,
      partitionResponses: topic.partitionData.map((partition) => {
        const append = new Append(this, topic, partition);
        this.#appends.push(append);
        return append.response;
      }),
    }));
  }

  run(): Response | Promise<Response> {
    const { caller } = this.#context;
    // Fast path: most requests have one small batch, and need neither a generator nor the scheduler.
    const only = this.#appends.length === 1 && caller.connection?.pausedWork === undefined ? this.#appends[0] : undefined;
    const steps = only === undefined ? this.#startAll() : this.#start(only);
    if (steps === undefined) return this.#respondWhenCommitted();
    return andThen(runInOrder(steps, caller, this.#dependencies.clock.scheduler), () => this.#respondWhenCommitted());
  }

  *#startAll(): Task<void> {
    // Use an index loop, because for-of in a generator allocates an object for each element.
    for (let at = 0; at < this.#appends.length; at++) {
      if (at > 0) yield;
      const append = this.#appends[at]!;
      const steps = this.#start(append);
      if (steps !== undefined) yield* steps;
    }
  }

  /** Validates and appends a batch. @returns the remaining steps, if the batch needs any */
  #start(append: Append): Task<void> | undefined {
    const { batchValidator, schemaValidator } = this.#dependencies;
    try {
      const partition = (append.partition = this.#findLeader(append.topic, append.response.index));
      const schemaCheck = schemaValidator.start(partition);
      const validated = batchValidator.validate(append.records, partition.log.config, this, schemaCheck?.scan);
      if ('next' in validated || schemaCheck !== undefined) return this.#finishInSteps(append, validated, schemaCheck);
      this.#append(append, validated);
    } catch (error) {
      this.#fail(append, error);
    }
    return undefined;
  }

  *#finishInSteps(append: Append, validated: ValidatedBatch | Task<ValidatedBatch>, schemaCheck: SchemaCheck | undefined): Task<void> {
    try {
      const batch = 'next' in validated ? yield* validated : validated;
      if (schemaCheck !== undefined) yield* this.#dependencies.schemaValidator.finish(schemaCheck, batch, this);
      authorizeAgain(append.partition!.topic, this.#context);
      this.#append(append, batch);
    } catch (error) {
      this.#fail(append, error);
    }
  }

  #respondWhenCommitted(): Response | Promise<Response> {
    if (this.#waitCount === 0) return this.#respond();
    return this.#allCommitted().promise;
  }

  #allCommitted(): PromiseWithResolvers<Response> {
    return (this.#waiting ??= Promise.withResolvers());
  }

  #waitFor(append: Append, work: MaybePromise<void>): void {
    if (work === undefined) return;
    this.#waitCount++;
    work.then(
      () => this.endWait(),
      (error: unknown) => this.failWait(append, error),
    );
  }

  endWait(): void {
    if (--this.#waitCount === 0) this.#waiting?.resolve(this.#respond());
  }

  failWait(append: Append, error: unknown): void {
    if (error instanceof AssertionError) {
      this.#allCommitted().reject(error);
      return;
    }
    this.#fail(append, error);
    this.endWait();
  }

  get timeoutMs(): number {
    return Math.max(this.#request.timeoutMs, 1);
  }

  get apiVersion(): number {
    return this.#context.apiVersion;
  }

  get clientId(): string | null {
    return this.#context.caller.clientId;
  }

  get user(): string {
    return this.#context.caller.principal.name;
  }

  get validationStartedAt(): number {
    return (this.#validationStartedAt ??= this.#dependencies.clock.monotonic());
  }

  onLogAppendTime(): void {
    const { remote } = this.#context.caller;
    this.#dependencies.log.warn({ remote }, 'a producer has set the timestamp type LogAppendTime; the type of the topic applies instead');
  }

  #findLeader({ name: requestedName, topicId }: RequestedTopic, index: number): Partition {
    const { apiVersion, caller } = this.#context;
    const { name, id } = resolveTopic(
      'write',
      { name: requestedName, topicId, byId: apiVersion >= 13 },
      caller,
      this.#dependencies.image(),
    );
    // Only coordinators append to internal topics. Records of clients could corrupt the state of the coordinators.
    if (isInternalTopic(name)) throw new KafkaError('INVALID_TOPIC_EXCEPTION', `clients cannot write to the internal topic ${name}`);
    const partition = this.#dependencies.partitions.leader(name, index, -1, id);
    partition.traffic.produceRequests++;
    return partition;
  }

  #append(append: Append, batch: ValidatedBatch): void {
    const partition = append.partition!;
    checkLogin(this.#context);
    if (batch.isTransactional) {
      const verification = buildVerification(partition.topic, partition.index, batch, this.#request, this.#context, this.#dependencies);
      this.#waitFor(
        append,
        partition.appendTransactional(batch, verification, () => this.#write(append, batch)),
      );
      return;
    }
    if (batch.baseOffset !== 0n) checkCondition(partition, batch);
    this.#write(append, batch);
  }

  /** Appends a batch to its log, and puts its offsets into the response. */
  #write(append: Append, batch: ValidatedBatch): void {
    const partition = append.partition!;
    if (this.#context.apiVersion !== kafkajsVersion) {
      partition.checkLeader();
      partition.log.checkFirstBatch(batch);
    }
    // Treat acks=1 as acks=all, so that every acknowledgement means durable (P15).
    const { info, mustWait } = partition.append(batch, this.#request.acks === 0 ? undefined : append);
    if (mustWait) this.#waitCount++;
    append.response.baseOffset = info.firstOffset;
    if (info.logAppendTimeMs !== -1) append.response.logAppendTimeMs = BigInt(info.logAppendTimeMs);
    append.response.logStartOffset = info.logStartOffset;
  }

  /**
   * Puts an error into the response. Keeps the base offset in the response, as Kafka does, because an appended batch may still be committed
   * later.
   */
  #fail(append: Append, error: unknown): void {
    const { partition, response } = append;
    if (error instanceof AssertionError) throw error;
    if (error instanceof HandoverError) this.#waitFor(append, error.ended);
    if (partition !== undefined) partition.traffic.failedProduceRequests++;
    this.#hasFailure = true;
    Object.assign(response, { errorCode: 'UNKNOWN_SERVER_ERROR', logAppendTimeMs: -1n, logStartOffset: -1n });
    if (error instanceof KafkaError)
      Object.assign(response, { errorCode: toExpectedError(produce, this.apiVersion, error.errorName), errorMessage: error.message });
    else
      this.#dependencies.log.error(
        { error: String(error), stack: (error as Error)?.stack },
        'could not append a record batch of a produce request',
      );
    if (!(error instanceof InvalidRecordsError)) return;
    // The response lists the invalid records (KIP-467).
    const listed = error.recordErrors.slice(0, maxListedRecords - this.#listedRecords);
    this.#listedRecords += listed.length;
    response.recordErrors = listed.map(({ batchIndex, message }) => ({ batchIndex, batchIndexErrorMessage: message }));
  }

  #respond(): Response {
    const failure = this.#hasFailure ? this.#appends.find(({ response }) => response.errorCode !== 'NONE') : undefined;
    if (this.#request.acks !== 0) return { responses: this.#responses, nodeEndpoints: failure === undefined ? [] : this.#addLeaderHints() };
    if (failure === undefined) return null;
    // With acks=0 there is no response. As in Kafka, closing the connection tells the producer about the error.
    const { index: partition, errorCode: error } = failure.response;
    const fields = { topic: failure.topic.name, partition, error, remote: this.#context.caller.remote };
    this.#dependencies.log.debug(fields, 'a produce request with acks=0 failed, closing the connection');
    return 'close';
  }

  /**
   * Adds the current leader to the response for each partition that this broker does not lead (KIP-951). Returns the addresses of these
   * leaders.
   */
  #addLeaderHints() {
    const { apiVersion } = this.#context;
    const leaderIds: number[] = [];
    for (const { topic, response } of this.#appends) {
      if (response.errorCode !== 'NOT_LEADER_OR_FOLLOWER' || apiVersion < 10) continue;
      const image = this.#dependencies.image();
      const leader = currentLeaderOf(topic, response.index, apiVersion >= 13, image);
      const { name } = image.topics.byId(topic.topicId) ?? topic;
      // Omit the leader hint if this broker has lost its leader lease. The hint could point to this broker, and the client would then not
      // look for the new leader.
      if (leader === undefined || this.#dependencies.partitions.hasLostLease(name, response.index)) continue;
      response.currentLeader = leader;
      leaderIds.push(leader.leaderId);
    }
    return nodeEndpointsOf(leaderIds, this.#dependencies);
  }
}

/**
 * Checks the login and the ACLs again after a batch has waited. Pipelined batches can wait for seconds, and the client may lose its access
 * in that time.
 * @throws KafkaError TOPIC_AUTHORIZATION_FAILED, or as {@link checkLogin}
 */
export function authorizeAgain(topic: string, context: Context): void {
  checkLogin(context);
  context.caller.authorize('write', { topic });
}

/**
 * @throws KafkaError NOT_ENOUGH_REPLICAS if the login is no longer valid. All producers retry after this error, so a producer that
 * re-authenticates late (KIP-368) loses no records
 */
function checkLogin({ caller }: Context): void {
  if (!caller.hasValidLogin) throw new KafkaError('NOT_ENOUGH_REPLICAS', 'the login ended before the batch was appended; log in again');
}

/**
 * Checks that the log ends at the offset that a conditional append expects. Runs in the same turn of the event loop as the append. A retry
 * of an already appended batch succeeds, although the log has grown.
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
      return new KafkaError('INVALID_PRODUCER_EPOCH', 'the transaction coordinator has fenced the epoch of this producer');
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
  // Return NOT_ENOUGH_REPLICAS, because producers of all versions retry after this error without refreshing their metadata.
  return new KafkaError('NOT_ENOUGH_REPLICAS', `could not verify that the partition was added to the transaction; retry: ${message}`);
}
