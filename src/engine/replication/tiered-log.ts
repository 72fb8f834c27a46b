import { ignoreError } from '#platform';
import { KafkaError, maxOffset, minOffset } from '#protocol';
import type { ReplicaLog, TimestampedOffset } from '#storage';
import type { ReadOptions, ReadResult } from './read-log.ts';

const noRecords = Buffer.alloc(0);

/** The offsets of a partition that a replica has to read from the bucket. */
export interface TieredRange {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly startOffset: bigint;
  /** The local log start offset. */
  readonly endOffset: bigint;
  /** Leader epoch of the record before `endOffset`; -1 if unknown. */
  readonly lastEpoch: number;
}

/** Reads records from the bucket. All methods throw KafkaError KAFKA_STORAGE_ERROR if it is unreachable or damaged. */
export interface TieredStorage {
  /**
   * Reads without waiting. If the records are not available yet, returns a promise that resolves when the caller should retry. Returns
   * undefined if the range has no more batches.
   */
  read(range: TieredRange, options: ReadOptions): Pick<ReadResult, 'records' | 'abortedTransactions'> | Promise<void> | undefined;
  offsetForTimestamp(range: TieredRange, timestamp: bigint): Promise<TimestampedOffset | undefined>;
  /** Returns the highest timestamp in the range, or -1 if that timestamp is below `atLeast`. */
  findMaxTimestamp(range: TieredRange, atLeast: bigint): Promise<bigint>;
}

/** The fields of `PartitionImage` that tiering needs. */
export interface TieringState {
  readonly partitionEpoch: number;
  readonly tieredLogStartOffset: bigint;
}

export interface TieredLogOptions {
  readonly topic: string;
  readonly partition: number;
  readonly log: ReplicaLog;
  readonly storage: TieredStorage;
  /** Called when a read that had to wait for the bucket can be repeated. */
  readonly onDownloaded: () => void;
}

/**
 * The log of a partition with remote.storage.enable: the local log, and the records before it in the bucket (KIP-405).
 * **Invariant: the bucket has all records from {@link logStartOffset} up to {@link localStartOffset}.** Only the controller advances
 * `logStartOffset`. Each replica advances its own `localStartOffset`, but only past uploaded records.
 */
export class TieredLog {
  readonly #options: TieredLogOptions;
  #state: TieringState = { partitionEpoch: -1, tieredLogStartOffset: -1n };

  constructor(options: TieredLogOptions) {
    this.#options = options;
  }

  /** False until the bucket has caught up with the partition. All records are local until then. */
  get isTiered(): boolean {
    return this.#state.tieredLogStartOffset >= 0n;
  }

  get partitionEpoch(): number {
    return this.#state.partitionEpoch;
  }

  get logStartOffset(): bigint {
    return this.isTiered ? this.#state.tieredLogStartOffset : this.#options.log.logStartOffset;
  }

  get localStartOffset(): bigint {
    return maxOffset(this.logStartOffset, this.#options.log.segments.localLogStartOffset);
  }

  /** The offset after the last record in the bucket, as far as this broker knows. */
  get uploadedOffset(): bigint {
    return maxOffset(this.localStartOffset, this.#options.log.uploaded?.endOffset ?? 0n);
  }

  /** The records that only the bucket has; undefined if there are none. */
  get range(): TieredRange | undefined {
    const { topic, partition, log } = this.#options;
    const { logStartOffset: startOffset, localStartOffset: endOffset } = this;
    if (!this.isTiered || startOffset === endOffset) return undefined;
    return { topic, topicId: log.topicId, partition, startOffset, endOffset, lastEpoch: log.epochBeforeStart };
  }

  /** Applies the tiering state from the metadata or from a controller response. The two can arrive in either order. */
  update({ partitionEpoch, tieredLogStartOffset }: TieringState): void {
    if (partitionEpoch >= this.#state.partitionEpoch) this.#state = { partitionEpoch, tieredLogStartOffset };
    this.#options.log.tiering = this.isTiered ? 'on' : 'starting';
  }

  /** Deletes the local records below the log start offset. Only a leader calls this; its followers learn the offset from their fetches. */
  deleteBelowStart(): void {
    const { log } = this.#options;
    const offset = minOffset(this.logStartOffset, log.highWatermark);
    // Ignore errors: the records are hidden anyway, and local retention deletes them.
    if (offset > log.logStartOffset) void log.incrementLogStartOffset(offset).catch(ignoreError);
  }

  /**
   * Prepares and flushes the log of a new leader. After an unclean election, the log may end below the log start offset. The log is then
   * restarted at that offset, because new records below it would count as deleted.
   */
  async prepareToLead(): Promise<void> {
    const { log } = this.#options;
    if (log.logEndOffset < this.logStartOffset) await log.truncateFullyAndStartAt(this.logStartOffset);
    await log.flush();
  }

  /**
   * Whether a follower must restart its log at this replica's local start offset. True if the follower needs records that only the bucket
   * has. Also true if the follower's records diverge from those in the bucket. The leader epochs of the local log cannot detect such a
   * divergence.
   */
  isMovedFor(fetchOffset: bigint, lastFetchedEpoch: number): boolean {
    const { range } = this;
    if (range === undefined || fetchOffset > range.endOffset || fetchOffset < range.startOffset) return false;
    return fetchOffset < range.endOffset || (lastFetchedEpoch >= 0 && range.lastEpoch >= 0 && lastFetchedEpoch !== range.lastEpoch);
  }

  /** Reads from the bucket if the offset is below the local log, and otherwise with `readLocal`. */
  async read<Options extends ReadOptions, Records>(
    options: Options,
    readLocal: (options: Options) => Promise<ReadResult<Records>>,
  ): Promise<ReadResult<Records | Buffer>> {
    const { log, storage, onDownloaded } = this.#options;
    for (;;) {
      const { range, logStartOffset } = this;
      let { fetchOffset } = options;
      if (fetchOffset < logStartOffset)
        throw new KafkaError(
          'OFFSET_OUT_OF_RANGE',
          `offset ${fetchOffset} is out of range: ${log.name} starts at offset ${logStartOffset}`,
        );
      if (range !== undefined && fetchOffset < range.endOffset) {
        if (options.isolationLevel === 'all') throw new KafkaError('OFFSET_MOVED_TO_TIERED_STORAGE');
        const offsets = { highWatermark: log.highWatermark, lastStableOffset: log.lastStableOffset, logStartOffset };
        const found = storage.read(range, options);
        if (found instanceof Promise) {
          const download = found.then(onDownloaded);
          return { ...offsets, records: noRecords, abortedTransactions: null, isLimited: false, download };
        }
        if (found !== undefined) return { ...offsets, ...found, isLimited: true };
        fetchOffset = range.endOffset;
      }
      try {
        return { ...(await readLocal({ ...options, fetchOffset })), logStartOffset: this.logStartOffset };
      } catch (error) {
        // Local retention may have deleted the records during the read.
        if (fetchOffset >= this.localStartOffset) throw error;
      }
    }
  }

  /**
   * Finds the offset for a timestamp. Searches the local log first and the bucket second. In this order, no record is missed if local
   * retention deletes it during the search.
   */
  async offsetForTimestamp(timestamp: bigint): Promise<TimestampedOffset | undefined> {
    const { log, storage } = this.#options;
    const local = await log.reader.offsetForTimestamp(timestamp);
    const { range } = this;
    return (range && (await storage.offsetForTimestamp(range, timestamp))) ?? local;
  }

  async offsetOfMaxTimestamp(): Promise<TimestampedOffset | undefined> {
    const { log, storage } = this.#options;
    const local = await log.reader.offsetOfMaxTimestamp();
    const { range } = this;
    const timestamp = range === undefined ? -1n : await storage.findMaxTimestamp(range, local?.timestamp ?? 0n);
    return (timestamp < 0n ? undefined : await storage.offsetForTimestamp(range!, timestamp)) ?? local;
  }
}
