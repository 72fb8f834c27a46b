import { KafkaError, type RecordBatch } from '#protocol';
import type { ReplicaLog } from '#storage';
import { awaitLater } from '#util';

/** Asks the transaction coordinator whether a partition was added to a transaction (KIP-890). */
export interface TransactionVerification {
  /**
   * Whether the verification also adds the partition to the transaction (transaction.version 2). With version 1, the client must have added
   * the partition before.
   */
  readonly adds: boolean;
  /** Resolves when the coordinator has confirmed that the partition is in the transaction. Rejects with the error for the producer. */
  verify(): Promise<void>;
}

/** Producer id, epoch and sequence of a batch. The sequence is -1 for transactional offset commits. */
export type TransactionalProducer = Pick<RecordBatch, 'producerId' | 'producerEpoch' | 'baseSequence'>;

/**
 * The verification state of a producer. It exists while the first batch of a transaction is being verified, and after that batch was
 * rejected.
 */
interface ProducerVerification {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  /**
   * Lowest sequence number that was rejected. After a rejection, the producer must retry from this sequence on, so that its batches keep
   * their order.
   */
  readonly lowestSequence: number;
  readonly since: number;
  /** Set if the transaction has ended or the leadership was lost during the verification. The first batch then fails with this error. */
  invalidatedBy: KafkaError | undefined;
  /** Promise that settles when the first batch was appended or rejected; undefined after that. */
  first: Promise<void> | undefined;
}

/**
 * Verifies the first batch of each transaction with the transaction coordinator. Without this check, a late batch could open a transaction
 * that never ends, because the coordinator does not know it (KAFKA-14884, T7).
 */
export class TransactionalAppends {
  readonly #log: ReplicaLog;
  readonly #guards = new Map<string, ProducerVerification>();
  /** Number of transactions that have ended in this partition since it was opened. */
  endedTransactions = 0;

  constructor(log: ReplicaLog) {
    this.#log = log;
  }

  /**
   * Calls `append` to append a transactional batch. If the batch is the first of its transaction in this partition, first verifies with the
   * transaction coordinator that the partition was added to the transaction. Batches of the same producer keep their order. If a batch is
   * rejected, the batches waiting behind it are rejected too.
   * @param now monotonic time
   * @throws KafkaError OUT_OF_ORDER_SEQUENCE_NUMBER, and all errors of `append`
   */
  append<T>(batch: RecordBatch, verification: TransactionVerification, now: number, append: () => T): T | Promise<T> {
    return this.#log.producers.duplicateOf(batch) ? append() : this.appendWhenVerified(batch, verification, now, append);
  }

  /**
   * Calls `append`. If the producer has no open transaction in this partition, first verifies the transaction with the transaction
   * coordinator. Also works for transactional offset commits, which have no sequence number.
   * @throws KafkaError as {@link append}
   */
  appendWhenVerified<T>(
    producer: TransactionalProducer,
    verification: TransactionVerification,
    now: number,
    append: () => T,
  ): T | Promise<T> {
    const { producerId, producerEpoch, baseSequence } = producer;
    if (this.#log.producers.hasOpenTransaction(producerId, producerEpoch)) return append();
    const key = `${producerId}/${producerEpoch}`;
    const existing = this.#guards.get(key);
    if (existing?.first !== undefined) return existing.first.then(() => this.appendWhenVerified(producer, verification, now, append));
    this.#checkSequence(producer, verification, existing);
    const lowestSequence = Math.min(baseSequence, existing?.lowestSequence ?? baseSequence);
    const guard: ProducerVerification = {
      producerId,
      producerEpoch,
      lowestSequence,
      since: now,
      invalidatedBy: undefined,
      first: undefined,
    };
    this.#guards.set(key, guard);
    const appended = verification.verify().then(() => {
      if (guard.invalidatedBy !== undefined) throw guard.invalidatedBy;
      const result = append();
      this.#guards.delete(key);
      return result;
    });
    guard.first = appended.then(
      () => {},
      (error: unknown) => {
        guard.first = undefined;
        throw error;
      },
    );
    awaitLater(guard.first);
    return appended;
  }

  /**
   * Called when a transaction has ended in this partition. Cancels verifications of that transaction, because they do not apply to the next
   * transaction (KAFKA-12671).
   */
  handleTransactionEnd({ producerId, producerEpoch }: RecordBatch, transactionVersion: number): void {
    this.endedTransactions++;
    for (const [key, guard] of this.#guards) {
      if (guard.producerId !== producerId) continue;
      // With transaction.version 2, the marker already has the producer epoch of the next transaction.
      if (transactionVersion >= 2 ? guard.producerEpoch >= producerEpoch : guard.producerEpoch > producerEpoch) continue;
      this.#invalidate(
        key,
        new KafkaError('INVALID_TXN_STATE', `the transaction of producer ${producerId} ended before the coordinator had verified it`),
      );
    }
  }

  get isEmpty(): boolean {
    return this.#guards.size === 0;
  }

  /** Cancels all verifications, because this broker is no longer the leader. */
  clear(error: KafkaError): void {
    for (const key of [...this.#guards.keys()]) this.#invalidate(key, error);
  }

  /** Removes producers whose batch was rejected and that have not retried for producer.id.expiration.ms. */
  expire(now: number): void {
    const { producerIdExpirationMs } = this.#log.config;
    for (const [key, { first, since }] of this.#guards) {
      if (first === undefined && now - since >= producerIdExpirationMs) this.#guards.delete(key);
    }
  }

  #invalidate(key: string, error: KafkaError): void {
    this.#guards.get(key)!.invalidatedBy = error;
    this.#guards.delete(key);
  }

  #checkSequence(
    { producerId, baseSequence }: TransactionalProducer,
    { adds }: TransactionVerification,
    existing: ProducerVerification | undefined,
  ): void {
    // Skip the check if the log already knows this producer, because the log then checks the sequence itself. The check could also be
    // wrong: the lowest rejected sequence may belong to a late batch that the producer never retries.
    if (this.#log.producers.get(producerId) !== undefined) return;
    // With transaction.version 2, each transaction has its own producer epoch, so its first batch in a partition has sequence 0.
    const expectedSequence = adds ? 0 : existing?.lowestSequence;
    if (expectedSequence !== undefined && baseSequence > expectedSequence) {
      throw new KafkaError(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        `Producer ${producerId} sent sequence ${baseSequence}, expected ${expectedSequence}`,
      );
    }
  }
}
