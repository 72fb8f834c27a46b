import { addToSequence, buildRecordBatch, type ErrorName } from '#protocol';
import { addOffsetsToTxn } from '#protocol/apis/add-offsets-to-txn.ts';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { produce } from '#protocol/apis/produce.ts';
import { txnOffsetCommit } from '#protocol/apis/txn-offset-commit.ts';
import type { ProducerIncarnation } from '../checkers/producer-incarnations.ts';
import type { Transaction } from '../checkers/transaction.ts';
import { partitionKeyOf, type TransactionHistory } from '../checkers/transaction-history.ts';
import { Violation } from '../violation.ts';
import { CoordinatorClient, groupKeyType, transactionKeyType } from './coordinator-link.ts';
import type { SimulatedClient, TopicMetadata } from './simulated-client.ts';

/**
 * Thrown if another producer with the same transactional id, or the coordinator, has fenced this producer. The producer must send
 * InitProducerId again.
 */
export class FencedError extends Error {}
/** Thrown if the producer can only abort its current transaction. */
export class TransactionAbortableError extends Error {}

/** The consumer group member that commits offsets in a transaction (KIP-447). */
export interface MemberIdentity {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generationIdOrMemberEpoch: number;
}

export interface TransactionOffsets {
  readonly group: string;
  readonly topic: string;
  readonly offsets: ReadonlyMap<number, bigint>;
  readonly membership?: MemberIdentity;
}

const fencedErrors = new Set<ErrorName>(['PRODUCER_FENCED', 'INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_ID_MAPPING']);
const groupMemberErrors = new Set<ErrorName>([
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
  'FENCED_INSTANCE_ID',
  'STALE_MEMBER_EPOCH',
  'REBALANCE_IN_PROGRESS',
  'GROUP_ID_NOT_FOUND',
]);
/** Results after which the request may or may not have taken effect. */
const unknownOutcomeErrors = new Set<ErrorName | 'no response'>([
  'no response',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'UNKNOWN_SERVER_ERROR',
]);
/** The highest API versions that a producer with transaction version 1 may use. */
const maxVersionsForTransactionV1 = { produce: 11, addPartitions: 3, addOffsets: 3, endTxn: 4, txnOffsetCommit: 4 };

/**
 * A transactional producer like Kafka's, for transaction version 1 or 2 (KIP-890). It retries each request until it succeeds or fails with
 * an error that a retry cannot solve.
 */
export class TransactionalProducer {
  readonly transactionalId: string;
  readonly #client: SimulatedClient;
  readonly #history: TransactionHistory;
  readonly #version: 1 | 2;
  readonly #timeoutMs: number;
  readonly #coordinator: CoordinatorClient;
  readonly #groups = new Map<string, CoordinatorClient>();
  readonly #topics = new Map<string, TopicMetadata>();
  readonly #sequences = new Map<string, number>();
  readonly #addedPartitionsAndGroups = new Set<string>();
  #producer = { producerId: -1n, producerEpoch: -1 };
  #incarnation: ProducerIncarnation | undefined;
  #incarnations = 0;
  #transaction: Transaction | undefined;
  #hasSentOffsets = false;
  /**
   * True if requests of the last transaction may still be in flight. With transaction version 1, a late request could change the next
   * transaction.
   */
  #hasRequestsInFlight = false;

  constructor(options: {
    client: SimulatedClient;
    history: TransactionHistory;
    transactionalId: string;
    version: 1 | 2;
    timeoutMs: number;
  }) {
    this.#client = options.client;
    this.#history = options.history;
    this.#version = options.version;
    this.#timeoutMs = options.timeoutMs;
    this.transactionalId = options.transactionalId;
    this.#coordinator = new CoordinatorClient(options.client, transactionKeyType, options.transactionalId);
  }

  get isInitialized(): boolean {
    return this.#incarnation !== undefined;
  }

  /** Sends InitProducerId like a restarted program, which fences the previous producer with this transactional id. */
  async initialize(): Promise<void> {
    this.abandon();
    const incarnation = this.#history.incarnations.addIncarnation(this.transactionalId, `${this.#client.name}.${this.#incarnations++}`);
    await this.#initProducerId(incarnation);
    this.#incarnation = incarnation;
  }

  /** Stops using the producer without ending its transaction, like a crashed program. */
  abandon(): void {
    if (this.#transaction !== undefined) this.#history.recordAbortRequest(this.#transaction);
    this.#transaction = undefined;
    this.#incarnation = undefined;
  }

  beginTransaction(): Transaction {
    this.#transaction = this.#history.beginTransaction(this.#incarnation!);
    this.#addedPartitionsAndGroups.clear();
    this.#hasSentOffsets = false;
    return this.#transaction;
  }

  /**
   * Sends one batch of records to a partition and retries until it is acknowledged.
   * @throws FencedError, TransactionAbortableError
   */
  async send(topic: string, partition: number, values: readonly string[]): Promise<void> {
    const transaction = this.#transaction!;
    const { topicId } = await this.#find(topic);
    const partitionKey = partitionKeyOf(topicId, partition);
    if (this.#version === 1) await this.#addPartition(topic, partition);
    for (const value of values) this.#history.recordSend(transaction, partitionKey, value);
    const baseSequence = this.#sequences.get(partitionKey) ?? 0;
    const records = buildRecordBatch({
      records: values.map((value) => ({ value: Buffer.from(value), timestamp: BigInt(this.#client.clock.now()) })),
      ...this.#producer,
      baseSequence,
      isTransactional: true,
    });
    const baseOffset = await this.#produce(topic, topicId, partition, records);
    this.#sequences.set(partitionKey, addToSequence(baseSequence, values.length));
    for (const [index, value] of values.entries()) this.#history.recordAcknowledgement(partitionKey, baseOffset + BigInt(index), value);
  }

  /**
   * Commits a consumer group's offsets in the transaction.
   * @throws FencedError, TransactionAbortableError
   */
  async sendOffsets({ group, topic, offsets, membership }: TransactionOffsets): Promise<void> {
    const transaction = this.#transaction!;
    const { topicId } = await this.#find(topic);
    if (this.#version === 1) await this.#addOffsets(group);
    this.#hasSentOffsets = true;
    const link = this.#groups.get(group) ?? new CoordinatorClient(this.#client, groupKeyType, group);
    this.#groups.set(group, link);
    const commits = Array.from(offsets, ([partition, offset]) => ({
      partition,
      commit: this.#history.offsets.recordCommitRequest(group, partitionKeyOf(topicId, partition), offset, transaction.id, { transaction }),
    }));
    const partitions = commits.map(({ partition, commit: { offset, id } }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedMetadata: id,
    }));
    const request = {
      transactionalId: this.transactionalId,
      groupId: group,
      ...this.#producer,
      ...membership,
      topics: [{ name: topic, topicId, partitions }],
    };
    const errorOf = (response: { topics: { partitions: { errorCode: ErrorName }[] }[] }) => response.topics[0]?.partitions[0]?.errorCode;
    await this.#retryUntilFinal('TxnOffsetCommit', async () => {
      const response = await link.send(txnOffsetCommit, request, errorOf, this.#maxVersionOf('txnOffsetCommit'));
      return this.#errorOfResponse(response, errorOf);
    });
    for (const { commit } of commits) this.#history.offsets.recordAcknowledgement(commit);
  }

  /**
   * Commits or aborts the transaction, and retries until the outcome is known.
   * @throws FencedError, TransactionAbortableError
   */
  async endTransaction(committed: boolean): Promise<'committed' | 'aborted'> {
    const transaction = this.#transaction!;
    // Like Kafka's producer, do not send EndTxn for an empty transaction.
    if (transaction.values.size === 0 && this.#addedPartitionsAndGroups.size === 0 && !this.#hasSentOffsets) {
      this.clearTransaction();
      return 'aborted';
    }
    const sentAt = this.#history.clock.tick();
    if (committed) this.#history.recordCommitRequest(transaction);
    else this.#history.recordAbortRequest(transaction);
    let mayHaveHappened = false;
    let answered: { producerId: bigint; producerEpoch: number } | undefined;
    try {
      await this.#retryUntilFinal('EndTxn', async () => {
        const request = { transactionalId: this.transactionalId, ...this.#producer, committed };
        const response = await this.#coordinator.send(endTxn, request, ({ errorCode }) => errorCode, this.#maxVersionOf('endTxn'));
        const error = this.#errorOfResponse(response, ({ errorCode }) => errorCode);
        if (response !== 'not-sent' && unknownOutcomeErrors.has(error)) mayHaveHappened = true;
        if (error === 'NONE' && response !== undefined && response !== 'not-sent') answered = response;
        return error;
      });
    } catch (error) {
      // No EndTxn request has taken effect, so the coordinator will abort the transaction.
      if (committed && !mayHaveHappened) this.#history.recordOutcome(transaction, 'aborted', sentAt);
      throw error;
    }
    this.#history.recordOutcome(transaction, committed ? 'committed' : 'aborted', sentAt);
    this.#adoptNextEpoch(answered!);
    await this.#fenceRequestsInFlight();
    this.clearTransaction();
    return committed ? 'committed' : 'aborted';
  }

  clearTransaction(): void {
    this.#transaction = undefined;
    this.#addedPartitionsAndGroups.clear();
  }

  #adoptNextEpoch({ producerId, producerEpoch }: { producerId: bigint; producerEpoch: number }): void {
    if (this.#version === 1) return;
    this.#producer = { producerId, producerEpoch };
    this.#history.incarnations.recordNextEpoch(this.#incarnation!, this.#producer);
    this.#sequences.clear();
  }

  /**
   * Requests a new producer epoch if a request with transaction version 1 may still be in flight. The broker then rejects the late request
   * instead of applying it to the next transaction (KAFKA-17754).
   */
  async #fenceRequestsInFlight(): Promise<void> {
    if (!this.#hasRequestsInFlight || this.#version === 2) return;
    await this.#initProducerId(this.#incarnation!, this.#producer);
  }

  async #initProducerId(incarnation: ProducerIncarnation, known?: { producerId: bigint; producerEpoch: number }): Promise<void> {
    let sentAt = 0;
    let answered: { producerId: bigint; producerEpoch: number } | undefined;
    await this.#retryUntilFinal('InitProducerId', async () => {
      sentAt = this.#history.clock.tick();
      const request = { transactionalId: this.transactionalId, transactionTimeoutMs: this.#timeoutMs, ...known };
      const response = await this.#coordinator.send(initProducerId, request, ({ errorCode }) => errorCode);
      const error = this.#errorOfResponse(response, ({ errorCode }) => errorCode);
      if (error === 'NONE') answered = response as typeof answered;
      return error;
    });
    const { producerId, producerEpoch } = answered!;
    this.#producer = { producerId, producerEpoch };
    if (known === undefined) this.#history.incarnations.recordInitProducerId(incarnation, this.#producer, sentAt);
    else this.#history.incarnations.recordNextEpoch(incarnation, this.#producer);
    this.#sequences.clear();
    this.#hasRequestsInFlight = false;
  }

  async #addPartition(topic: string, partition: number): Promise<void> {
    const key = `${topic}-${partition}`;
    if (this.#addedPartitionsAndGroups.has(key)) return;
    this.#addedPartitionsAndGroups.add(key);
    const { producerId, producerEpoch } = this.#producer;
    await this.#retryUntilFinal('AddPartitionsToTxn', async () => {
      const request = {
        v3AndBelowTransactionalId: this.transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
      };
      const errorOf = (response: { resultsByTopicV3AndBelow: { resultsByPartition: { partitionErrorCode: ErrorName }[] }[] }) =>
        response.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode;
      const response = await this.#coordinator.send(addPartitionsToTxn, request, errorOf, this.#maxVersionOf('addPartitions'));
      return this.#errorOfResponse(response, errorOf);
    });
  }

  async #addOffsets(groupId: string): Promise<void> {
    if (this.#addedPartitionsAndGroups.has(groupId)) return;
    this.#addedPartitionsAndGroups.add(groupId);
    await this.#retryUntilFinal('AddOffsetsToTxn', async () => {
      const request = { transactionalId: this.transactionalId, groupId, ...this.#producer };
      const response = await this.#coordinator.send(
        addOffsetsToTxn,
        request,
        ({ errorCode }) => errorCode,
        this.#maxVersionOf('addOffsets'),
      );
      return this.#errorOfResponse(response, ({ errorCode }) => errorCode);
    });
  }

  async #produce(topic: string, topicId: string, partition: number, records: Buffer): Promise<bigint> {
    let baseOffset = -1n;
    await this.#retryUntilFinal('Produce', async () => {
      const leader = (await this.#find(topic)).partitions[partition]?.leader;
      const request = {
        transactionalId: this.transactionalId,
        acks: -1,
        timeoutMs: 2000,
        topicData: [{ name: topic, topicId, partitionData: [{ index: partition, records }] }],
      };
      const response = leader === undefined ? undefined : await this.#client.send(leader, produce, request, this.#maxVersionOf('produce'));
      const result = response?.responses[0]?.partitionResponses[0];
      if (result?.errorCode !== 'NONE') this.#topics.delete(topic);
      if (result?.errorCode === 'NONE') baseOffset = result.baseOffset;
      return result?.errorCode ?? 'no response';
    });
    return baseOffset;
  }

  /**
   * Repeats a request until it succeeds or fails with an error that a retry cannot solve.
   * @throws FencedError, TransactionAbortableError
   */
  async #retryUntilFinal(what: string, attempt: () => Promise<ErrorName | 'no response'>): Promise<void> {
    for (;;) {
      const error = await attempt();
      if (error === 'NONE') return;
      if (error === 'no response') this.#hasRequestsInFlight = true;
      if (fencedErrors.has(error as ErrorName))
        throw new FencedError(`${what} for transactional id ${this.transactionalId} failed with ${error}`);
      if (error === 'TRANSACTION_ABORTABLE' || groupMemberErrors.has(error as ErrorName))
        throw new TransactionAbortableError(`${what} for transactional id ${this.transactionalId} failed with ${error}`);
      // With transaction version 1, the coordinator has aborted the transaction because of its timeout.
      if (error === 'INVALID_TXN_STATE') throw new FencedError(`${what} for transactional id ${this.transactionalId} failed with ${error}`);
      if (error === 'OUT_OF_ORDER_SEQUENCE_NUMBER' || error === 'UNKNOWN_PRODUCER_ID' || error === 'DUPLICATE_SEQUENCE_NUMBER')
        throw new Violation('I6', `${this.#client.name}: ${what} for transactional id ${this.transactionalId} failed with ${error}`);
      await this.#client.pauseRandomly();
    }
  }

  #errorOfResponse<R>(response: R | undefined | 'not-sent', errorOf: (response: R) => ErrorName | undefined): ErrorName | 'no response' {
    return response === undefined || response === 'not-sent' ? 'no response' : (errorOf(response as R) ?? 'no response');
  }

  async #find(topic: string): Promise<TopicMetadata> {
    for (;;) {
      const known = this.#topics.get(topic) ?? (await this.#client.findTopic(topic));
      if (known !== undefined) {
        this.#topics.set(topic, known);
        return known;
      }
      await this.#client.pauseRandomly();
    }
  }

  #maxVersionOf(request: keyof typeof maxVersionsForTransactionV1): { maxVersion?: number } {
    return this.#version === 1 ? { maxVersion: maxVersionsForTransactionV1[request] } : {};
  }
}
