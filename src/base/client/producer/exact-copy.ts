import type { RecordInput } from '#protocol';
import type { Cluster } from '../cluster.ts';
import { committedOffsets, type OffsetToCommit } from '../groups/offsets.ts';
import { findOffsetsOrThrow, latestTimestamp } from '../list-offsets.ts';
import type { KnownTopic } from '../metadata.ts';
import { Producer, type ProducerOptions } from './producer.ts';
import { Transactions } from './transactions.ts';

export interface ExactCopyOptions extends Pick<ProducerOptions, 'compression' | 'batchBytes'> {
  readonly cluster: Cluster;
  /** Transactional id in the target cluster, and also the id of the consumer group that stores the progress of the copy. */
  readonly name: string;
  readonly target: KnownTopic;
  /**
   * Identifies the source of the records, such as a file or a topic. An interrupted copy can only be resumed with the same source.
   * Undefined until the first record is read.
   */
  readonly source: string | undefined;
  /** Whether a copy may start although the target topic already has records. Not checked when an interrupted copy is resumed. */
  readonly mayAppend: boolean;
}

/** Thrown if the copy cannot start, for example because the target topic already has records. */
export class CopyRejected extends Error {}

/**
 * Copies records to a topic exactly once, even if the copy is interrupted and restarted. The progress is committed in the same transaction
 * as the records, as offsets of a consumer group in the target cluster. The committed offset for partition p is the next offset to copy
 * from partition p of the source.
 */
export class ExactCopy {
  readonly producer: Producer;
  /** Offset of the next record to copy, by source partition. */
  readonly positions: Map<number, bigint>;
  /** True if this run continues a copy that an earlier run has started. */
  readonly isResumed: boolean;
  readonly #transactions: Transactions;
  readonly #options: ExactCopyOptions;
  #source: string | undefined;
  #hasUncommittedChanges = false;

  private constructor(options: ExactCopyOptions, transactions: Transactions, positions: Map<number, bigint>, isResumed: boolean) {
    this.#options = options;
    this.#source = options.source;
    this.#transactions = transactions;
    this.positions = positions;
    this.isResumed = isResumed;
    const { cluster, target, compression, batchBytes } = options;
    this.producer = new Producer({
      cluster,
      topic: target,
      ...(compression === undefined ? {} : { compression }),
      ...(batchBytes === undefined ? {} : { batchBytes }),
      identity: transactions.identity,
      transactionalId: transactions.transactionalId,
      before: (partition) => transactions.addPartition(target.name, partition),
    });
  }

  /**
   * Starts or resumes a copy. Fences an earlier run that may still be active, and reads the committed progress.
   * @throws CopyRejected, KafkaError, NetworkError
   */
  static async start(options: ExactCopyOptions): Promise<ExactCopy> {
    const { cluster, name, target, source, mayAppend } = options;
    // Fence an earlier run before reading the progress. Otherwise the earlier run could still commit records, and this run would copy them
    // again.
    const transactions = await Transactions.start(cluster, name);
    const committed = (await committedOffsets(cluster, name, { requireStable: true })).filter(({ topic }) => topic === target.name);
    const conflicting = committed.find(({ metadata }) => source !== undefined && metadata !== '' && metadata !== source);
    if (conflicting !== undefined)
      throw new CopyRejected(
        `Copy "${name}" to ${target.name} has source ${conflicting.metadata}, not ${source}. Use another name for this copy.`,
      );
    if (committed.length === 0 && !mayAppend && (await hasRecords(cluster, target)))
      throw new CopyRejected(
        `${target.name} has records already, and no copy "${name}" was started before. ` +
          'Copy to a new topic, use the name with which the copy was started, or add --append to keep the existing records and append.',
      );
    const positions = new Map(committed.map(({ partition, offset }) => [partition, offset]));
    const storedSource = committed.find(({ metadata }) => metadata !== '')?.metadata;
    const copy = new ExactCopy({ ...options, source: source ?? storedSource }, transactions, positions, committed.length > 0);
    if (committed.length === 0) {
      // Commit offset 0 as progress. It tells the next run that the records in the target topic were written by this copy.
      for (const { partition } of target.partitions) positions.set(partition, 0n);
      copy.#hasUncommittedChanges = true;
      await copy.commit();
    }
    return copy;
  }

  /**
   * Sets the source of the copy, which may be known only after the first record is read.
   * @throws CopyRejected if the copy was started with another source
   */
  setSource(source: string): void {
    if (this.#source === source) return;
    if (this.#source !== undefined)
      throw new CopyRejected(
        `Copy "${this.#options.name}" was started with records of ${this.#source}, not of ${source}. Use another name for these records.`,
      );
    this.#source = source;
  }

  /** True if the record at this source offset was not copied yet. */
  needsCopy(sourcePartition: number, offset: bigint): boolean {
    return offset >= (this.positions.get(sourcePartition) ?? 0n);
  }

  /**
   * Adds a record to the current transaction. Afterwards call {@link advance}.
   * @returns whether the record batch is now full
   */
  add(partition: number, record: RecordInput): boolean {
    return this.producer.add(partition, record);
  }

  /** Updates the progress of a source partition: all records before `nextOffset` were added. */
  advance(sourcePartition: number, nextOffset: bigint): void {
    if (nextOffset <= (this.positions.get(sourcePartition) ?? -1n)) return;
    this.positions.set(sourcePartition, nextOffset);
    this.#hasUncommittedChanges = true;
  }

  /** Commits the added records and the progress in one transaction. Do not add records until the promise resolves. */
  async commit(): Promise<void> {
    if (!this.#hasUncommittedChanges) return;
    this.#hasUncommittedChanges = false;
    await this.producer.flush();
    const { name, target } = this.#options;
    const offsets: OffsetToCommit[] = [...this.positions].map(([partition, offset]) => ({
      topic: target.name,
      partition,
      offset,
      metadata: this.#source ?? '',
    }));
    await this.#transactions.commitOffsets(name, offsets);
    await this.#transactions.end('commit');
  }

  /** Aborts the current transaction, which discards all records added since the last commit. */
  async abort(): Promise<void> {
    await this.#transactions.end('abort');
  }
}

/** True if records were ever written to the topic, even if they were deleted later. */
async function hasRecords(cluster: Cluster, { name, partitions }: KnownTopic): Promise<boolean> {
  const requested = partitions.map(({ partition }) => ({ topic: name, partition }));
  return (await findOffsetsOrThrow(cluster, requested, latestTimestamp)).some(({ offset }) => offset > 0n);
}
