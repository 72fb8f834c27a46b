import type { Clock, Logger } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import { type CoordinatorLog, CoordinatorRuntime, type DecisionContext, partitionForKey, type StateMemory } from '../runtime/index.ts';
import type { AddPartitionsRequest } from './add-partitions.ts';
import { type MarkersToWrite, needsProducerId, type ProducerResponse, type TransactionDecision } from './decision.ts';
import type { EndTxnOptions } from './end-txn.ts';
import type { InitProducerIdOptions } from './init-producer-id.ts';
import { MarkerSender, type MarkerSenderOptions } from './marker-sender.ts';
import { transactionRecordCodec } from './records.ts';
import type { ProducerIdAndEpoch, Transaction, TransactionRecord } from './transaction.ts';
import { TransactionCoordinator, type TransactionFilter, type TransactionSettings } from './transaction-coordinator.ts';

const transactionStateTopic = '__transaction_state';
const commitTimeoutMs = 5_000;

export interface TransactionServiceOptions extends Omit<MarkerSenderOptions, 'onMarkersWritten'> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: TransactionSettings;
  readonly memory?: StateMemory | undefined;
  /** transaction.max.timeout.ms of this broker. */
  readonly maxTimeoutMs: () => number;
  /** Number of partitions of `__transaction_state`. Undefined if the topic does not exist yet. */
  readonly partitions: () => number | undefined;
  /** Allocates a producer id that is unique in the cluster. */
  readonly nextProducerId: () => Promise<bigint>;
  readonly onFatalError: (error: unknown) => void;
}

/** Response to InitProducerId and EndTxn: the producer id and epoch for the next transaction, or an error. */
export interface ProducerResult {
  readonly errorCode: ErrorName;
  readonly producer?: ProducerIdAndEpoch;
}

/**
 * Processes transaction requests on this broker. Routes each request to the coordinator of its transactional id, and writes the transaction
 * markers.
 */
export class TransactionService {
  readonly #options: TransactionServiceOptions;
  readonly #runtime: CoordinatorRuntime<TransactionCoordinator, TransactionRecord, MarkersToWrite>;
  readonly #sender: MarkerSender;

  constructor(options: TransactionServiceOptions) {
    this.#options = options;
    const { clock, logger, settings, memory, onFatalError } = options;
    this.#sender = new MarkerSender({
      ...options,
      onMarkersWritten: (partition, markers) => this.#completeTransaction(partition, markers),
    });
    this.#runtime = new CoordinatorRuntime({
      topic: transactionStateTopic,
      clock,
      logger,
      codec: transactionRecordCodec,
      commitTimeoutMs,
      memory,
      createCore: () => new TransactionCoordinator(settings, memory),
      runEffects: (partition, effects, leaderEpoch) => this.#sender.write(partition, leaderEpoch, effects),
      onFatalError,
    });
  }

  /** Starts the transaction coordinator of a partition, or sets its new leader epoch if it is already running. */
  becomeLeader(partition: number, leaderEpoch: number, log: CoordinatorLog): void {
    this.#runtime.becomeLeader(partition, leaderEpoch, log);
  }

  /** Stops the transaction coordinator of a partition, because this broker no longer leads it. */
  resign(partition: number): void {
    this.#runtime.resign(partition);
    this.#sender.stopWriting(partition);
  }

  close(): void {
    this.#runtime.close();
    this.#sender.close();
  }

  /**
   * Assigns a producer id and epoch to a transactional id (InitProducerId). If a transaction is open, aborts it and returns the error code
   * CONCURRENT_TRANSACTIONS, so that the client retries.
   * @throws KafkaError INVALID_TRANSACTION_TIMEOUT, PRODUCER_FENCED, CONCURRENT_TRANSACTIONS, and errors of {@link
   * CoordinatorRuntime.request}
   */
  async initProducerId(request: Omit<InitProducerIdOptions, 'newProducerId'>): Promise<ProducerResult> {
    const max = this.#options.maxTimeoutMs();
    if (request.timeoutMs <= 0 || request.timeoutMs > max)
      throw new KafkaError('INVALID_TRANSACTION_TIMEOUT', `transaction.timeout.ms=${request.timeoutMs} is not between 1 and ${max}`);
    return this.#withProducerId(request.transactionalId, (core, scope, newProducerId) =>
      core.initProducerId({ ...request, newProducerId }, scope),
    );
  }

  /**
   * Adds partitions to a transaction (AddPartitionsToTxn).
   * @throws KafkaError INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED, CONCURRENT_TRANSACTIONS, and errors of {@link
   * CoordinatorRuntime.request}
   */
  async addPartitions(request: AddPartitionsRequest): Promise<void> {
    await this.#request(request.transactionalId, (core, scope) => core.addPartitions(request, scope));
  }

  /**
   * Verifies that partitions belong to a transaction (KIP-890).
   * @throws KafkaError like {@link addPartitions}, and TRANSACTION_ABORTABLE if a partition was not added
   */
  async verifyPartition(request: Omit<AddPartitionsRequest, 'clientVersion'>): Promise<void> {
    await this.#request(request.transactionalId, (core) => core.verifyPartition(request));
  }

  /**
   * Commits or aborts a transaction (EndTxn).
   * @throws KafkaError like {@link addPartitions}, and INVALID_TXN_STATE
   */
  endTxn(request: Omit<EndTxnOptions, 'newProducerId'>): Promise<ProducerResult> {
    return this.#withProducerId(request.transactionalId, (core, scope, newProducerId) => core.endTxn({ ...request, newProducerId }, scope));
  }

  /**
   * Returns the state of a transactional id (DescribeTransactions).
   * @throws KafkaError TRANSACTIONAL_ID_NOT_FOUND, and errors of {@link CoordinatorRuntime.request}
   */
  async describe(transactionalId: string): Promise<Transaction> {
    return this.#request(transactionalId, (core) => core.describe(transactionalId));
  }

  /**
   * Lists the transactions that this broker coordinates (ListTransactions).
   * @throws KafkaError COORDINATOR_LOAD_IN_PROGRESS
   */
  async list(filter: TransactionFilter): Promise<Transaction[]> {
    return (await this.#runtime.requestAll((core, scope) => core.list(filter, scope))).flat();
  }

  /** Aborts all open transactions that this broker coordinates. Their producers are not fenced and can start new transactions. */
  async abortOpenTransactions(): Promise<void> {
    const open = await this.list({ matches: ({ status }) => status === 'Ongoing' });
    const aborts = open.map(({ transactionalId, producerId, producerEpoch }) =>
      this.endTxn({ transactionalId, producerId, producerEpoch, committed: false, clientVersion: 0 }),
    );
    // Ignore errors: an abort fails if the producer has ended the transaction in the meantime.
    await Promise.allSettled(aborts);
  }

  /** Aborts timed-out transactions and removes expired transactional ids now, without waiting for the next check. */
  runTimeoutChecks(): void {
    this.#runtime.notifyAll((core, scope) => core.runTimeoutChecks(scope));
  }

  /** Runs a request that may need a new producer id. A producer id is allocated only if necessary, because ids are never reused. */
  async #withProducerId(
    transactionalId: string,
    decide: (
      core: TransactionCoordinator,
      scope: DecisionContext,
      newProducerId: bigint | undefined,
    ) => TransactionDecision<ProducerResponse>,
  ): Promise<ProducerResult> {
    const first = await this.#request(transactionalId, (core, scope) => decide(core, scope, undefined));
    if (first !== needsProducerId) return first;
    const newProducerId = await this.#options.nextProducerId();
    const second = await this.#request(transactionalId, (core, scope) => decide(core, scope, newProducerId));
    if (second === needsProducerId)
      throw new KafkaError(
        'UNKNOWN_SERVER_ERROR',
        `the request for transactional id ${transactionalId} needs a new producer id although one was just allocated`,
      );
    return second;
  }

  async #request<Response>(
    transactionalId: string,
    decide: (core: TransactionCoordinator, scope: DecisionContext) => TransactionDecision<Response>,
  ): Promise<Response> {
    if (transactionalId === '') throw new KafkaError('INVALID_REQUEST', 'the transactional id in the request is empty');
    const partitions = this.#options.partitions();
    if (partitions === undefined)
      throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `topic ${transactionStateTopic} does not exist; send FindCoordinator to create it`);
    return this.#runtime.request(partitionForKey(transactionalId, partitions), decide);
  }

  async #completeTransaction(partition: number, markers: MarkersToWrite): Promise<void> {
    await this.#runtime.request(partition, (core, scope) => core.markersWritten(markers, scope));
  }
}
