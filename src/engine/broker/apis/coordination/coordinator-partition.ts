import type { CoordinatorLog } from '#coordinators';
import type { Partition } from '#replication';
import { transactionsTopic } from './internal-topics.ts';

const maxReadBytes = 1024 * 1024;

/** Lets a coordinator read and append to a partition of its internal topic. This broker must be the leader of that partition. */
export class CoordinatorPartition implements CoordinatorLog {
  readonly #partition: Partition;

  constructor(partition: Partition) {
    this.#partition = partition;
  }

  /**
   * Whether this is a transaction coordinator that has lost its lease as partition leader. Such a coordinator must send clients to another
   * coordinator, or producers would keep retrying here after CONCURRENT_TRANSACTIONS. Group coordinators need no such check, because
   * members leave when a commit fails.
   */
  get isCutOff(): boolean {
    return this.#partition.topic === transactionsTopic.name && this.#partition.hasLostLease;
  }

  get acknowledgementRefusal(): string | undefined {
    return this.#partition.acknowledgementRefusal;
  }

  get logStartOffset(): bigint {
    return this.#partition.log.logStartOffset;
  }

  get logEndOffset(): bigint {
    return this.#partition.log.logEndOffset;
  }

  get highWatermark(): bigint {
    return this.#partition.highWatermark;
  }

  get maxBatchBytes(): number {
    return this.#partition.log.config.maxMessageBytes;
  }

  async read(fetchOffset: bigint): Promise<Buffer> {
    const wanted = { fetchOffset, maxBytes: maxReadBytes, atLeastOne: true, isolationLevel: 'read_uncommitted' } as const;
    return (await this.#partition.read(wanted)).records;
  }

  append(batch: Buffer, options: { transactionVersion?: number } = {}): bigint {
    return this.#partition.appendAsCoordinator(batch, options).info.lastOffset;
  }

  watchHighWatermark(callback: () => void): () => void {
    return this.#partition.changes.watch(callback);
  }
}
