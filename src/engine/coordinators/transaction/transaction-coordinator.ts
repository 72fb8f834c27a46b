import { KafkaError } from '#protocol';
import { IdMap, IdSet } from '#util';
import { type CoordinatorCore, type DecisionContext, StateMemory, StateSize } from '../runtime/index.ts';
import { type AddPartitionsRequest, addPartitions, verifyPartition } from './add-partitions.ts';
import {
  createTransactionDecision,
  type MarkersToWrite,
  markersOf,
  type ProducerResponse,
  respondWithoutRecords,
  type TransactionDecision,
} from './decision.ts';
import { abortByCoordinator, completeTransaction, type EndTxnOptions, endTxn } from './end-txn.ts';
import { type InitProducerIdOptions, initProducerId } from './init-producer-id.ts';
import {
  bytesOfTransaction,
  epochPerTransactionVersion,
  isCompleting,
  isSameProducer,
  type ProducerIdAndEpoch,
  type Transaction,
  type TransactionRecord,
} from './transaction.ts';

export interface TransactionSettings {
  /** Interval of the check for timed-out transactions (transaction.abort.timed.out.transaction.cleanup.interval.ms). */
  readonly timeoutCheckMs: number;
  /** Interval of the check for expired transactional ids (transaction.remove.expired.transaction.cleanup.interval.ms). */
  readonly expiryCheckMs: number;
  readonly expirationMs: number;
}

/** Selects the transactions that ListTransactions returns. */
export interface TransactionFilter {
  matches(transaction: Transaction, nowMs: number): boolean;
}

/**
 * Transaction coordinator for one partition of `__transaction_state`. Every record contains the complete state of a transactional id, so
 * log compaction can delete all earlier records of that id.
 */
export class TransactionCoordinator implements CoordinatorCore<TransactionRecord, MarkersToWrite> {
  readonly stateSize = new StateSize();
  readonly #settings: TransactionSettings;
  readonly #memory: StateMemory;
  readonly #transactions = new IdMap<string, Transaction>();
  /** Transactional ids that have an open transaction. */
  readonly #ongoing = new IdSet<string>();
  /** For each transactional id, the id of the newest connection that has sent an EndTxn with transaction version 1. */
  readonly #newestConnections = new IdMap<string, number>();
  /**
   * Old connections on which an EndTxn has already been rejected with a retriable error. Each connection gets this error only once, because
   * a retry on it shows that the client uses several connections at once.
   */
  readonly #askedConnections = new WeakSet<object>();
  #nextTimeoutCheck: number | undefined;
  #nextExpiryCheck: number | undefined;

  constructor(settings: TransactionSettings, memory = new StateMemory()) {
    this.#settings = settings;
    this.#memory = memory;
  }

  get size(): number {
    return this.#transactions.size;
  }

  get(transactionalId: string): Transaction | undefined {
    return this.#transactions.get(transactionalId);
  }

  /**
   * Assigns a producer id and epoch.
   * @throws KafkaError see {@link initProducerId}
   */
  initProducerId(request: InitProducerIdOptions, { now }: DecisionContext): TransactionDecision<ProducerResponse> {
    return this.#checkRoom(initProducerId(this.#transactions.get(request.transactionalId), request, now.wall));
  }

  /**
   * Adds partitions to a transaction.
   * @throws KafkaError see {@link addPartitions}
   */
  addPartitions(request: AddPartitionsRequest, { now }: DecisionContext): TransactionDecision<true> {
    return this.#checkRoom(addPartitions(this.#transactions.get(request.transactionalId), request, now.wall));
  }

  /**
   * Verifies that a partition belongs to a transaction.
   * @throws KafkaError see {@link verifyPartition}
   */
  verifyPartition(request: Omit<AddPartitionsRequest, 'clientVersion'>): TransactionDecision<true> {
    return verifyPartition(this.#transactions.get(request.transactionalId), request);
  }

  /**
   * Commits or aborts a transaction. With transaction version 1, a delayed EndTxn could end the next transaction (KAFKA-17754, T5). A
   * delayed request arrives on an old connection, because the producer has since retried on a newer connection. So an EndTxn on an old
   * connection gets a retriable error. Only a client that still uses this connection will retry.
   * @throws KafkaError see {@link endTxn}; COORDINATOR_LOAD_IN_PROGRESS, at most once per connection
   */
  endTxn(request: EndTxnOptions, { now }: DecisionContext): TransactionDecision<ProducerResponse> {
    const { transactionalId, connection, clientVersion } = request;
    const decision = endTxn(this.#transactions.get(transactionalId), request, now.wall);
    if (connection === undefined || clientVersion >= epochPerTransactionVersion) return decision;
    if (connection.id >= (this.#newestConnections.get(transactionalId) ?? 0)) this.#newestConnections.set(transactionalId, connection.id);
    else if (!this.#askedConnections.has(connection)) {
      this.#askedConnections.add(connection);
      throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', `transactional id ${transactionalId} has moved to a newer connection; retry`);
    }
    return decision;
  }

  /** Completes a transaction after its markers were written to all partitions. Does nothing if the transaction is already complete. */
  markersWritten(
    { transactionalId, ...producer }: ProducerIdAndEpoch & { readonly transactionalId: string },
    { now }: DecisionContext,
  ): TransactionDecision<true> {
    const transaction = this.#transactions.get(transactionalId);
    if (transaction === undefined || !isCompleting(transaction) || !isSameProducer(transaction, producer))
      return respondWithoutRecords(true);
    return createTransactionDecision(completeTransaction(transaction, now.wall), true);
  }

  /**
   * Returns the state of a transactional id.
   * @throws KafkaError TRANSACTIONAL_ID_NOT_FOUND
   */
  describe(transactionalId: string): TransactionDecision<Transaction> {
    const transaction = this.#transactions.get(transactionalId);
    if (transaction === undefined) throw new KafkaError('TRANSACTIONAL_ID_NOT_FOUND', `transactional id ${transactionalId} does not exist`);
    return respondWithoutRecords(transaction);
  }

  /** Lists the transactions of this coordinator that match the filter. */
  list(filter: TransactionFilter, { now }: DecisionContext): TransactionDecision<readonly Transaction[]> {
    return respondWithoutRecords([...this.#transactions.values()].filter((transaction) => filter.matches(transaction, now.wall)));
  }

  /** Checks that there is memory for the state that a request adds. @throws KafkaError COORDINATOR_NOT_AVAILABLE */
  #checkRoom<Response>(decision: TransactionDecision<Response>): TransactionDecision<Response> {
    for (const { transactionalId, transaction } of decision.records) {
      const known = this.#transactions.get(transactionalId);
      this.#memory.checkRoom(bytesOfTransaction(transaction) - bytesOfTransaction(known), known === undefined);
    }
    return decision;
  }

  replay({ transactionalId, transaction }: TransactionRecord): void {
    this.stateSize.add(bytesOfTransaction(transaction) - bytesOfTransaction(this.#transactions.get(transactionalId)));
    if (transaction?.status === 'Ongoing') this.#ongoing.add(transactionalId);
    else this.#ongoing.delete(transactionalId);
    // Forget which connection sent the last EndTxn, because a new producer may use an older connection. Otherwise its EndTxn would get a
    // retriable error, which kafkajs does not retry.
    if (transaction === null || transaction.status === 'Empty') this.#newestConnections.delete(transactionalId);
    if (transaction === null) this.#transactions.delete(transactionalId);
    else this.#transactions.set(transactionalId, transaction);
  }

  /** After a failover, writes the markers of all transactions that the previous coordinator did not complete (KAFKA-16352). */
  onLoaded({ now }: DecisionContext): TransactionDecision<void> {
    this.#nextTimeoutCheck = now.monotonic + this.#settings.timeoutCheckMs;
    this.#nextExpiryCheck = now.monotonic + this.#settings.expiryCheckMs;
    return { records: [], effects: [...this.#transactions.values()].filter(isCompleting).map(markersOf) };
  }

  get nextDeadline(): number | undefined {
    if (this.#nextTimeoutCheck === undefined || this.#nextExpiryCheck === undefined) return undefined;
    return Math.min(this.#nextTimeoutCheck, this.#nextExpiryCheck);
  }

  tick({ now }: DecisionContext): TransactionDecision<void> {
    const { timeoutCheckMs, expiryCheckMs } = this.#settings;
    const isTimeoutCheckDue = now.monotonic >= (this.#nextTimeoutCheck ?? Number.POSITIVE_INFINITY);
    const isExpiryCheckDue = now.monotonic >= (this.#nextExpiryCheck ?? Number.POSITIVE_INFINITY);
    if (isTimeoutCheckDue) this.#nextTimeoutCheck = now.monotonic + timeoutCheckMs;
    if (isExpiryCheckDue) this.#nextExpiryCheck = now.monotonic + expiryCheckMs;
    return this.createCheckDecision(
      isTimeoutCheckDue ? this.abortTimedOutTransactions(now.wall) : [],
      isExpiryCheckDue ? this.createExpiryTombstones(now.wall) : [],
    );
  }

  /** Checks for timed-out transactions and expired transactional ids now, without waiting for the next interval. */
  runTimeoutChecks({ now }: DecisionContext): TransactionDecision<void> {
    return this.createCheckDecision(this.abortTimedOutTransactions(now.wall), this.createExpiryTombstones(now.wall));
  }

  createCheckDecision(timedOut: readonly Transaction[], expired: readonly TransactionRecord[]): TransactionDecision<void> {
    const records = timedOut.map((transaction): TransactionRecord => ({ transactionalId: transaction.transactionalId, transaction }));
    return { records: [...records, ...expired], effects: timedOut.map(markersOf), maySplit: true };
  }

  /** Aborts open transactions that exceed their timeout. Their producers can continue with the next transaction. */
  abortTimedOutTransactions(nowMs: number): Transaction[] {
    const timedOut: Transaction[] = [];
    for (const transactionalId of this.#ongoing) {
      const transaction = this.#transactions.get(transactionalId)!;
      if (transaction.startMs + transaction.timeoutMs < nowMs) timedOut.push(abortByCoordinator(transaction, nowMs));
    }
    return timedOut;
  }

  /** Creates tombstones for transactional ids that were not used for a long time and have no open transaction. */
  createExpiryTombstones(nowMs: number): TransactionRecord[] {
    const expired: TransactionRecord[] = [];
    for (const [transactionalId, transaction] of this.#transactions) {
      const mayExpire = transaction.status !== 'Ongoing' && !isCompleting(transaction);
      if (mayExpire && transaction.updatedMs + this.#settings.expirationMs <= nowMs) expired.push({ transactionalId, transaction: null });
    }
    return expired;
  }
}
