import { controlRecordType } from './control.ts';
import type { RecordBatch } from './record-batch.ts';

/** An aborted transaction in a Fetch response. Its records start at `firstOffset` and end at the producer's abort marker. */
export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

/** Identifies the batches that belong to aborted transactions. The caller must pass the batches of a partition in offset order. */
export class AbortedBatches {
  readonly #pending: AbortedTransaction[];
  readonly #producers = new Set<bigint>();

  constructor(aborted: readonly AbortedTransaction[]) {
    this.#pending = aborted.toSorted((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1));
  }

  /** Whether the batch contains records of an aborted transaction. */
  includes(batch: RecordBatch): boolean {
    while (this.#pending.length > 0 && this.#pending[0]!.firstOffset <= batch.lastOffset)
      this.#producers.add(this.#pending.shift()!.producerId);
    if (!batch.isControl) return batch.isTransactional && this.#producers.has(batch.producerId);
    if (isAbortMarker(batch)) this.#producers.delete(batch.producerId);
    return false;
  }
}

function isAbortMarker(batch: RecordBatch): boolean {
  for (const record of batch.records()) return controlRecordType(record.key) === 'ABORT';
  return false;
}

/** A batch in a Fetch response, and whether a read_committed consumer may read its records. */
export interface FetchedBatch {
  readonly batch: RecordBatch;
  /** False for transaction markers and for batches of aborted transactions. */
  readonly isReadable: boolean;
}

/**
 * Finds out which batches a read_committed consumer may read, without decompressing them.
 * @param aborted the field `abortedTransactions` of the Fetch response
 */
export function* committedBatches(
  batches: Iterable<RecordBatch>,
  aborted: readonly AbortedTransaction[],
): Generator<FetchedBatch, void, undefined> {
  const abortedBatches = new AbortedBatches(aborted);
  for (const batch of batches) {
    // Pass markers to `includes` too, because it needs them to detect the end of an aborted transaction.
    const isAborted = abortedBatches.includes(batch);
    yield { batch, isReadable: !isAborted && !batch.isControl };
  }
}
