import { Violation } from '../violation.ts';
import { HistoryClock } from './history-clock.ts';
import { OffsetHistory } from './offset-history.ts';
import { type ProducerIncarnation, ProducerIncarnations } from './producer-incarnations.ts';
import type { Transaction, TransactionOutcome } from './transaction.ts';

interface WrittenRecord {
  readonly transaction: Transaction;
  readonly partitionKey: string;
  readonly sentAt: number;
  /** True if the producer was already fenced when it sent the record. */
  readonly isLate: boolean;
  offset: bigint | undefined;
}

/**
 * Checks that transactions are atomic. Consumers with read_committed receive all records of committed transactions, and no records of
 * aborted or open transactions. Fenced producers cannot write or commit (T1, T2, T4, T7).
 */
export class TransactionHistory {
  readonly clock = new HistoryClock();
  readonly incarnations = new ProducerIncarnations(this.clock);
  /** Checks the offsets that transactions commit. */
  readonly offsets = new OffsetHistory(this.clock, { onFetched: (transaction, how) => this.#recordFetchedOffsets(transaction, how) });
  readonly #transactions: Transaction[] = [];
  readonly #written = new Map<string, WrittenRecord>();
  /** The value of each record, by partition and offset. */
  readonly #byOffset = new Map<string, Map<bigint, string>>();
  /** The first offset of each open transaction, by partition. */
  readonly #open = new Map<string, Map<Transaction, bigint>>();
  acknowledgedCount = 0;
  readCount = 0;
  endedCount = 0;

  get transactions(): readonly Transaction[] {
    return this.#transactions;
  }

  /** Finds the transaction that a record with this value belongs to. */
  findTransactionOf(value: string): Transaction | undefined {
    return this.#written.get(value)?.transaction;
  }

  beginTransaction(incarnation: ProducerIncarnation): Transaction {
    return this.#begin(`${incarnation.name}.${this.#transactions.length}`, incarnation, 'open');
  }

  /** Call this before a value is sent for the first time. Values are unique. */
  recordSend(transaction: Transaction, partitionKey: string, value: string): void {
    const isLate = transaction.incarnation !== undefined && this.incarnations.isFenced(transaction.incarnation);
    transaction.values.add(value);
    this.#written.set(value, { transaction, partitionKey, sentAt: this.clock.tick(), isLate, offset: undefined });
  }

  recordAcknowledgement(partitionKey: string, offset: bigint, value: string): void {
    this.acknowledgedCount++;
    const written = this.#written.get(value)!;
    const { transaction, isLate } = written;
    if (isLate)
      throw new Violation('T4', `${partitionKey}@${offset}: "${value}" is acknowledged, but its producer was fenced before it was sent`);
    this.#recordOffset(partitionKey, offset, value, 'acknowledged');
    if (transaction.incarnation === undefined) this.#setOutcome(transaction, 'committed');
    else if (transaction.outcome === 'open') {
      let open = this.#open.get(partitionKey);
      if (open === undefined) this.#open.set(partitionKey, (open = new Map()));
      if (!open.has(transaction)) open.set(transaction, offset);
    }
  }

  /** Call this when a producer is about to request the commit of the transaction. */
  recordCommitRequest(transaction: Transaction): void {
    if (transaction.outcome === 'open') transaction.outcome = 'commit-requested';
    this.#removeFromOpen(transaction);
  }

  /**
   * Call this before a producer aborts the transaction, or when it stops without ending the transaction. It is a violation if the
   * transaction is committed after this call.
   */
  recordAbortRequest(transaction: Transaction): void {
    if (transaction.outcome === 'open') transaction.outcome = 'aborted';
    this.#removeFromOpen(transaction);
  }

  /**
   * Stores the final outcome of a transaction.
   * @param sentAt the logical time at which the client sent the first request to end it
   */
  recordOutcome(transaction: Transaction, outcome: 'committed' | 'aborted', sentAt: number): void {
    this.endedCount++;
    if (
      outcome === 'committed' &&
      transaction.incarnation !== undefined &&
      this.incarnations.wasFencedBefore(transaction.incarnation, sentAt)
    )
      throw new Violation('T4', `${transaction.id} is committed by a fenced producer`);
    this.#setOutcome(transaction, outcome);
  }

  /** Call this when a read_committed consumer has received a value. */
  recordCommittedRead(partitionKey: string, offset: bigint, value: string): void {
    this.readCount++;
    const { transaction } = this.#findWrittenRecord(partitionKey, offset, value);
    const how = `"${value}" is read at ${partitionKey}@${offset}`;
    if (transaction.outcome === 'open' || transaction.outcome === 'aborted')
      throw new Violation('T2', `${how}, but ${transaction.id} is ${transaction.outcome}`);
    this.#recordEvidence(transaction, 'committed', how);
  }

  /** Call this when a read_committed consumer has skipped a value, which proves that the transaction of the value was aborted. */
  recordSkippedRecord(partitionKey: string, offset: bigint, value: string): void {
    const { transaction } = this.#findWrittenRecord(partitionKey, offset, value);
    this.#recordEvidence(transaction, 'aborted', `"${value}" is skipped at ${partitionKey}@${offset}`);
  }

  /** Call this when a read_uncommitted consumer has received a value. */
  recordUncommittedRead(partitionKey: string, offset: bigint, value: string): void {
    this.readCount++;
    this.#findWrittenRecord(partitionKey, offset, value);
  }

  /**
   * Call this when a client has received the last stable offset of a partition. If a transaction started below this offset and its producer
   * has not requested a commit, the transaction must have been aborted.
   */
  recordLastStableOffset(partitionKey: string, lastStableOffset: bigint): void {
    for (const [transaction, first] of this.#open.get(partitionKey) ?? [])
      if (first < lastStableOffset)
        this.#recordEvidence(transaction, 'aborted', `the last stable offset of ${partitionKey} is ${lastStableOffset}`);
  }

  /** Compares the outcome of each transaction with the records that read_committed consumers see at the end of the run. */
  checkFinal(visible: ReadonlySet<string>): void {
    for (const transaction of this.#transactions) {
      const { id, outcome, values, observed } = transaction;
      const acknowledged = [...values].filter((value) => this.#written.get(value)!.offset !== undefined);
      const missing = acknowledged.filter((value) => !visible.has(value));
      const found = [...values].filter((value) => visible.has(value));
      const isCommitted = outcome === 'committed' || observed?.outcome === 'committed' || found.length > 0;
      if (outcome === 'open' || outcome === 'aborted') {
        if (found.length > 0) throw new Violation('T1', `${id} is ${outcome}, but "${found[0]}" is visible`);
      } else if (isCommitted && missing.length > 0) {
        const why = outcome === 'committed' ? 'was committed' : `shows "${found[0] ?? observed?.how}"`;
        throw new Violation('T1', `${id} ${why}, but "${missing[0]}" of its ${acknowledged.length} acknowledged records is not visible`);
      }
      if (outcome === 'commit-requested') this.#setOutcome(transaction, isCommitted ? 'committed' : 'aborted');
    }
  }

  /**
   * Checks the records of a partition in log order. No record is duplicated (I2). If a record was sent after a producer had been fenced,
   * the log must not contain records of the fenced producer at higher offsets (T4).
   */
  checkOrder(partitionKey: string, values: readonly { readonly offset: bigint; readonly value: string }[]): void {
    const seen = new Set<string>();
    let lastSentAt = 0;
    let lastSent = '';
    for (const { offset, value } of values) {
      const { transaction, isLate, sentAt } = this.#findWrittenRecord(partitionKey, offset, value);
      if (seen.has(value)) throw new Violation('I2', `${partitionKey}@${offset}: "${value}" is a duplicate`);
      seen.add(value);
      if (isLate) throw new Violation('T4', `${partitionKey}@${offset}: "${value}" was sent by a fenced producer`);
      if (transaction.incarnation !== undefined && this.incarnations.wasFencedBefore(transaction.incarnation, lastSentAt))
        throw new Violation(
          'T4',
          `${partitionKey}@${offset}: "${value}" follows "${lastSent}", which was sent after its producer was fenced`,
        );
      if (sentAt > lastSentAt) {
        lastSentAt = sentAt;
        lastSent = value;
      }
    }
  }

  /**
   * Checks that a read_committed consumer received exactly the records that are committed according to the transaction markers in the log
   * (T1, T2).
   */
  checkReadCommittedResult(partitionKey: string, expected: ReadonlySet<string>, returned: ReadonlySet<string>): void {
    const extra = [...returned].find((value) => !expected.has(value));
    if (extra !== undefined)
      throw new Violation('T2', `${partitionKey} returns "${extra}" to a read_committed consumer, but a marker aborts its transaction`);
    const missing = [...expected].find((value) => !returned.has(value));
    if (missing !== undefined)
      throw new Violation(
        'T1',
        `${partitionKey} does not return "${missing}" to a read_committed consumer, but a marker commits its transaction`,
      );
  }

  /** Methods for producers without transactions, whose records are committed as soon as they are acknowledged. */
  get nonTransactionalWrites() {
    return {
      recordSend: (topicId: string, partition: number, value: string): bigint => {
        this.recordSend(this.#begin(value, undefined, 'commit-requested'), partitionKeyOf(topicId, partition), value);
        return -1n;
      },
      recordAcknowledgement: (topicId: string, partition: number, offset: bigint, value: string): void =>
        this.recordAcknowledgement(partitionKeyOf(topicId, partition), offset, value),
    };
  }

  #begin(id: string, incarnation: ProducerIncarnation | undefined, outcome: TransactionOutcome): Transaction {
    const transaction: Transaction = {
      id,
      incarnation,
      begunAt: this.clock.tick(),
      outcome,
      endedAt: undefined,
      values: new Set(),
      observed: undefined,
    };
    this.#transactions.push(transaction);
    return transaction;
  }

  #removeFromOpen(transaction: Transaction): void {
    for (const open of this.#open.values()) open.delete(transaction);
  }

  #setOutcome(transaction: Transaction, outcome: 'committed' | 'aborted'): void {
    const { id, observed } = transaction;
    if (transaction.outcome === outcome) return;
    if (transaction.outcome === 'committed' || (observed !== undefined && observed.outcome !== outcome))
      throw new Violation('T1', `${id} is ${outcome} now, but earlier ${observed?.how ?? 'it was not'}`);
    transaction.outcome = outcome;
    transaction.endedAt ??= this.clock.tick();
  }

  /** Stores a transaction's outcome, which a client has learned from a broker's response. All responses must show the same outcome. */
  #recordEvidence(transaction: Transaction, outcome: 'committed' | 'aborted', how: string): void {
    const { id, observed } = transaction;
    if (transaction.outcome === 'committed' && outcome === 'aborted') throw new Violation('T1', `${id} was committed, but ${how}`);
    if (observed !== undefined && observed.outcome !== outcome) throw new Violation('T1', `${id}: ${observed.how}, but ${how}`);
    transaction.observed ??= { outcome, how };
    if (outcome === 'committed') transaction.endedAt ??= this.clock.tick();
  }

  /**
   * Call this when an offset fetch has returned an offset that this transaction committed. The transaction must not be open or aborted
   * (T6).
   */
  #recordFetchedOffsets(transaction: Transaction, how: string): void {
    if (transaction.outcome === 'open' || transaction.outcome === 'aborted')
      throw new Violation('T6', `${how}, but its transaction ${transaction.id} is ${transaction.outcome}`);
    this.#recordEvidence(transaction, 'committed', how);
  }

  #findWrittenRecord(partitionKey: string, offset: bigint, value: string): WrittenRecord {
    const written = this.#written.get(value);
    if (written === undefined) throw new Violation('P13', `${partitionKey}@${offset} holds "${value}", which no client wrote`);
    if (written.partitionKey !== partitionKey)
      throw new Violation('P13', `${partitionKey}@${offset} holds "${value}", which was sent to ${written.partitionKey}`);
    this.#recordOffset(partitionKey, offset, value, 'read');
    return written;
  }

  #recordOffset(partitionKey: string, offset: bigint, value: string, how: string): void {
    let byOffset = this.#byOffset.get(partitionKey);
    if (byOffset === undefined) this.#byOffset.set(partitionKey, (byOffset = new Map()));
    const known = byOffset.get(offset);
    if (known !== undefined && known !== value)
      throw new Violation('P13', `${partitionKey}@${offset} is ${how} as "${value}" but was "${known}" before`);
    byOffset.set(offset, value);
    const written = this.#written.get(value)!;
    if (written.offset !== undefined && written.offset !== offset)
      throw new Violation('I2', `${partitionKey}: "${value}" has two offsets, ${written.offset} and ${offset}`);
    written.offset = offset;
  }
}

/** Combines a topic id and a partition number into the key that the checkers use for the partition. */
export function partitionKeyOf(topicId: string, partition: number): string {
  return `${topicId}/${partition}`;
}
