import { type RecordBatch, readEndTransactionMarker } from '#protocol';
import type { Extent, LogHeader } from './format.ts';

type OpenTransaction = LogHeader['openTransactions'][number];

/** Tracks the open transactions while the batches of one log are read. */
export class OpenTransactions {
  readonly #byProducer: Map<bigint, OpenTransaction>;

  constructor(open: readonly OpenTransaction[] = []) {
    this.#byProducer = new Map(open.map((transaction) => [transaction.producerId, transaction]));
  }

  list(): OpenTransaction[] {
    return [...this.#byProducer.values()];
  }

  /** @returns the transaction that this batch aborts */
  apply(batch: RecordBatch): Extent['abortedTransactions'][number] | undefined {
    if (!batch.isTransactional) return undefined;
    const { producerId, producerEpoch, baseOffset } = batch;
    const open = this.#byProducer.get(producerId);
    if (!batch.isControl) {
      if (open?.producerEpoch !== producerEpoch)
        this.#byProducer.set(producerId, { producerId, producerEpoch, firstOffset: open?.firstOffset ?? baseOffset });
      return undefined;
    }
    this.#byProducer.delete(producerId);
    // Do not treat a marker batch without a record as an abort. Compaction removes the marker's record only after it has removed all
    // records of the transaction.
    const [record] = batch.records();
    const isAbort = record !== undefined && readEndTransactionMarker(record)?.type === 'ABORT';
    return isAbort && open !== undefined ? { producerId, firstOffset: open.firstOffset, lastOffset: baseOffset } : undefined;
  }
}
