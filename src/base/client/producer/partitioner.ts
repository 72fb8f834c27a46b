import { partitionForRecordKey } from '../partitioner.ts';

/**
 * Kafka's default partitioner. The hash of the record key selects the partition. Records without a key go to the same partition until a
 * batch is full.
 */
export class Partitioner {
  readonly #count: number;
  #sticky: number;

  /**
   * Creates a partitioner.
   * @param first first partition for records without a key
   */
  constructor(count: number, first = 0) {
    this.#count = count;
    this.#sticky = first % count;
  }

  /** Selects the partition for a record key. Records without a key use one partition until {@link selectNextPartition} is called. */
  partitionOf(key: Uint8Array | null): number {
    return key === null ? this.#sticky : partitionForRecordKey(key, this.#count);
  }

  /** Selects the next partition for records without a key. Call this after each full batch. */
  selectNextPartition(): void {
    this.#sticky = (this.#sticky + 1) % this.#count;
  }
}
