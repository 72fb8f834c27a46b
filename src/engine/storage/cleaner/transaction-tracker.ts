import { type RecordBatch, readEndTransactionMarker } from '#protocol';
import type { AbortedTransaction } from '../format/transaction-index.ts';

/** A transaction whose transaction marker was found in the log. */
export interface EndedTransaction {
  /** True if the log has no more batches of the transaction, so that consumers do not need the transaction marker. */
  isEmpty: boolean;
  /** The aborted transaction, if the marker is an abort marker and the log still has some batches of the transaction. */
  aborted: AbortedTransaction | undefined;
}

/**
 * Determines which batches of a log belong to aborted transactions, and which transaction markers compaction can remove. Compaction must
 * pass all batches to this class, in log order. A transaction marker must stay while the log has records of its transaction. Without the
 * marker, consumers would treat these records as part of the next transaction of the producer.
 */
export class TransactionTracker {
  /**
   * Aborted transactions, sorted by first offset. {@link #next} is the index of the first transaction that the scan has not reached yet.
   */
  readonly #aborted: AbortedTransaction[];
  #next = 0;
  /** Aborted transactions whose marker the scan has not reached yet, by producer id. */
  readonly #aborting = new Map<bigint, { transaction: AbortedTransaction; hasBatches: boolean }>();
  readonly #committing = new Set<bigint>();

  /** @param aborted all aborted transactions that have records in the scanned part of the log */
  constructor(aborted: readonly AbortedTransaction[]) {
    this.#aborted = aborted.toSorted((a, b) => (a.firstOffset < b.firstOffset ? -1 : a.firstOffset > b.firstOffset ? 1 : 0));
  }

  /** Whether the records of a batch belong to an aborted transaction. */
  isAborted(batch: RecordBatch): boolean {
    this.#advanceTo(batch.lastOffset);
    if (!batch.isTransactional) return false;
    const aborting = this.#aborting.get(batch.producerId);
    if (!aborting) {
      this.#committing.add(batch.producerId);
      return false;
    }
    aborting.hasBatches = true;
    return true;
  }

  /** Ends the transaction whose marker is in the given control batch. */
  endTransaction(batch: RecordBatch): EndedTransaction {
    this.#advanceTo(batch.lastOffset);
    const { producerId } = batch;
    const [record] = batch.records();
    // An earlier compaction has removed the content of this marker, because the log had no more records of its transaction.
    if (!record) return { isEmpty: true, aborted: undefined };
    const marker = readEndTransactionMarker(record);
    if (marker?.type === 'ABORT') {
      const aborting = this.#aborting.get(producerId);
      this.#aborting.delete(producerId);
      return aborting?.hasBatches ? { isEmpty: false, aborted: aborting.transaction } : { isEmpty: true, aborted: undefined };
    }
    if (marker?.type === 'COMMIT') return { isEmpty: !this.#committing.delete(producerId), aborted: undefined };
    return { isEmpty: false, aborted: undefined };
  }

  #advanceTo(offset: bigint): void {
    for (let next = this.#aborted[this.#next]; next && next.firstOffset <= offset; next = this.#aborted[++this.#next]) {
      if (!this.#aborting.has(next.producerId)) this.#aborting.set(next.producerId, { transaction: next, hasBatches: false });
    }
  }
}
