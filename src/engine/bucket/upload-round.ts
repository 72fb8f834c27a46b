import { NetworkError } from '#platform';
import { KafkaError, minOffset } from '#protocol';
import { type Bucket, batchesBelow } from './bucket.ts';
import { type Catalog, findHole, partitionKey, type StoredLog } from './catalog.ts';
import type { EntryWriter } from './entry-writer.ts';
import type { LogHeader, LogRange } from './format.ts';
import type { BucketLimits } from './limits.ts';
import { appendBatches, divergenceOffset, emptyLog, forkLog, isOtherHistory, lastEpochOf, withStartOffset } from './log-upload.ts';
import { encodeSnapshot, metadataPartition } from './metadata-log.ts';
import type { BackupSource, Cut, CutPartition, FetchedRecords, PartitionId } from './source.ts';
import { reachesLocalLog } from './tiering.ts';

const maxFetchedPartitions = 1000;

export interface UploadRoundOptions {
  readonly bucket: Bucket;
  readonly source: BackupSource;
  readonly catalog: Catalog;
  readonly limits: BucketLimits;
  /**
   * For each log id, the leader epoch in which the upload of that log began. Contains only logs of partitions in which compaction has
   * removed tombstones. The upload round adds the logs that it creates.
   */
  readonly copiedInEpoch: Map<number, number>;
  /** Whether the metadata in the bucket differs from that of the cut. */
  readonly hasNewMetadata: boolean;
  /**
   * The offset ranges of the restore point from which this cluster was restored. Applies only until the cluster has written its first
   * entry.
   */
  readonly restoredRanges: readonly LogRange[];
  /** Whether the bucket has the only copy of some records of a log. */
  isTiered(log: StoredLog): boolean;
  /**
   * Whether a new log can share this log's extents below an offset. Sharing is unsafe if an unreadable entry may list further extents in
   * that range. The new log would never get those extents.
   */
  mayShare(log: StoredLog, endOffset: bigint): boolean;
  /** The entry that collects the changes. */
  entry(): EntryWriter;
  /** Writes the current entry without a restore point, and starts the next entry. */
  commit(): Promise<void>;
  /**
   * Whether an entry must be written now to renew the owner lease. During a long upload without entries, a successor could conclude that
   * this cluster has stopped.
   */
  isRenewalDue(): boolean;
  pause(): Promise<void> | undefined;
}

/**
 * Uploads records until the logs in the bucket reach the offsets of one cut. It reads the partitions from their leaders, like a consumer.
 */
export class UploadRound {
  readonly #cut: Cut;
  readonly #options: UploadRoundOptions;
  readonly #problems: string[];
  #isComplete = true;

  constructor(cut: Cut, options: UploadRoundOptions) {
    this.#cut = cut;
    this.#options = options;
    this.#problems = [...cut.problems];
  }

  /** Whether {@link run} has uploaded all partitions of the cut. The cut itself can lack partitions. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** @returns why the last entry is not a restore point; empty if it is */
  async run(): Promise<string[]> {
    const { catalog, source, entry, pause } = this.#options;
    const { image, partitions } = this.#cut;
    for (const log of catalog.openLogs()) {
      const exists = log.topicId === metadataPartition.topicId || image.topics.byId(log.topicId) !== undefined;
      if (!exists || log.clusterId !== source.clusterId) entry().close(log);
    }
    for (const range of this.#options.restoredRanges) await this.#inherit(range);
    const behind: CutPartition[] = [];
    for (const partition of partitions) {
      if (await this.#start(partition)) behind.push(partition);
      await pause();
    }
    for (const [leaderId, led] of Map.groupBy(behind, ({ leaderId }) => leaderId)) await this.#copyFrom(leaderId, led);
    await this.#copyMetadata();
    return this.#problems;
  }

  /** A restored cluster shares the extents of its restore point, so that its first upload is small. */
  async #inherit({ logId, startOffset, endOffset }: LogRange): Promise<void> {
    const { bucket, catalog, source, entry, mayShare } = this.#options;
    const old = catalog.log(logId);
    if (old?.closedAt !== 0 || old.startOffset !== startOffset || this.#cut.image.topics.byId(old.topicId) === undefined) return;
    if (!mayShare(old, endOffset)) return;
    const { log, extents } = await forkLog({ ...old, clusterId: source.clusterId }, entry().newLogId(), endOffset, bucket);
    entry().set(log, extents);
  }

  /**
   * Opens a partition's log in the bucket, and raises the log's start offset.
   * @returns whether that log differs from the partition
   */
  async #start(partition: CutPartition): Promise<boolean> {
    const entry = this.#options.entry();
    this.#closeIfTombstonesAreMissing(partition);
    await this.#reopenTieredLog(partition);
    const known = entry.openLog(partition);
    if (known === undefined && partition.endOffset === 0n) return false;
    const remote = partition.tiering?.remote;
    if (remote !== undefined && !reachesLocalLog(known, remote)) {
      const advice = 'Use the bucket that has them, or delete the records before that offset';
      return !this.#fail(partition, `has tiered records before offset ${remote.endOffset} that this bucket lacks. ${advice}`);
    }
    const log = withStartOffset(known ?? this.#newLog(partition, partition.startOffset), partition.startOffset);
    // Leave the log unchanged if some of its tiered records are missing from the catalog. The bucket entry that lists these records may
    // become readable again, and must then still apply to the log.
    const stored = this.#options.catalog.log(log.id);
    const hole = stored !== undefined && this.#options.isTiered(stored) ? findHole(stored, log) : undefined;
    if (hole !== undefined) {
      const advice = 'Put the missing objects back, or delete the records before the next readable offset';
      return !this.#fail(partition, `has tiered records at offset ${hole} that the catalog lacks. ${advice}`);
    }
    entry.set(log);
    if (partition.purge !== undefined && log.startOffset === log.endOffset)
      this.#options.copiedInEpoch.set(log.id, partition.purge.leaderEpoch);
    return log.endOffset !== partition.endOffset || isOtherHistory(log, partition.lastEpoch);
  }

  /**
   * Starts a new log in the bucket that shares the records of a closed log. After a take-over or an unclean election, the closed log may
   * hold the only copy of tiered records, because the leader may have deleted them from its disk.
   */
  async #reopenTieredLog(partition: CutPartition): Promise<void> {
    const { bucket, catalog, source, entry, mayShare } = this.#options;
    const remote = partition.tiering?.remote;
    const open = entry().openLog(partition);
    if (remote === undefined || reachesLocalLog(open, remote)) return;
    const old = [...catalog.logs()].findLast(
      (log) =>
        log.topicId === partition.topicId &&
        log.partition === partition.partition &&
        log.clusterId === source.clusterId &&
        reachesLocalLog(log, remote),
    );
    if (old === undefined || !mayShare(old, remote.endOffset)) return;
    if (open !== undefined) entry().close(open);
    const { log, extents } = await forkLog({ ...old, closedAt: 0 }, entry().newLogId(), remote.endOffset, bucket);
    entry().set(log, extents);
  }

  /**
   * Closes a log in the bucket if compaction on the leader has removed tombstones before they were uploaded. The log in the bucket may then
   * still contain the deleted values. Tombstones can be missed if an election interrupts a re-upload, or if the cluster has run without the
   * bucket.
   */
  #closeIfTombstonesAreMissing({ purge, ...partition }: CutPartition): void {
    const { entry, copiedInEpoch } = this.#options;
    const log = purge && entry().openLog(partition);
    if (purge === undefined || log === undefined || log.startOffset === log.endOffset || log.endOffset >= purge.endOffset) return;
    if (copiedInEpoch.get(log.id) !== purge.leaderEpoch) entry().close(log);
  }

  #newLog({ topicId, topic, partition }: PartitionId & { readonly topic: string }, offset: bigint): LogHeader {
    const { source, entry } = this.#options;
    return emptyLog({ id: entry().newLogId(), clusterId: source.clusterId, topicId, topic, partition }, offset);
  }

  async #copyFrom(leaderId: number, partitions: readonly CutPartition[]): Promise<void> {
    const { source, limits, entry, commit } = this.#options;
    const pending = new Map(partitions.map((partition) => [partitionKey(partition), partition]));
    // A partition whose records did not fit into the last response. It is fetched alone until it is complete. Otherwise, the leader would
    // read all other partitions just to fill the last few bytes of each response.
    let unfinished: CutPartition | undefined;
    while (pending.size > 0) {
      const requested = unfinished === undefined ? pending.values().take(maxFetchedPartitions) : [unfinished];
      unfinished = undefined;
      const positions = Array.from(requested, ({ topicId, partition }) => {
        const log = entry().openLog({ topicId, partition })!;
        return {
          topicId,
          partition,
          fetchOffset: log.endOffset,
          lastFetchedEpoch: log.startOffset < log.endOffset ? lastEpochOf(log) : -1,
        };
      });
      let responses: FetchedRecords[];
      try {
        responses = await source.fetch(leaderId, positions, limits.extentBytes);
        if (responses.length !== positions.length) throw new KafkaError('UNKNOWN_SERVER_ERROR', 'the response lacks partitions');
      } catch (error) {
        if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
        this.#isComplete = false;
        this.#problems.push(`could not read from broker ${leaderId}: ${error.message}`);
        return;
      }
      let isFirst = true;
      for (const fetched of responses) {
        const key = partitionKey(fetched);
        const partition = pending.get(key)!;
        if (await this.#apply(partition, fetched, isFirst)) pending.delete(key);
        else if (isFirst) unfinished = partition;
        isFirst &&= fetched.records.length === 0;
      }
      if (entry().packs.bytes >= limits.entryBytes || (pending.size > 0 && this.#options.isRenewalDue())) await commit();
    }
  }

  /**
   * @param isFirst whether this partition is first in the response, so that the size limit cannot have cut off its first batch
   * @returns true if the round is done with this partition
   */
  async #apply(partition: CutPartition, fetched: FetchedRecords, isFirst: boolean): Promise<boolean> {
    const entry = this.#options.entry();
    const log = entry.openLog(partition)!;
    const { errorCode, divergingEpoch, logStartOffset, highWatermark } = fetched;
    if (divergingEpoch !== undefined) return this.#fork(partition, divergenceOffset(log, divergingEpoch));
    // Treat this OFFSET_OUT_OF_RANGE as a truncation. The leader has no record of the last uploaded epoch, so it must have lost its log.
    if (errorCode === 'OFFSET_OUT_OF_RANGE' && highWatermark >= 0n && logStartOffset <= log.endOffset)
      return this.#fork(partition, minOffset(highWatermark, log.endOffset - 1n));
    // Any other error fails the partition's upload. This includes the case that records were deleted after the cut, because a committed
    // offset in the cut may still point to them.
    if (errorCode !== 'NONE') return this.#fail(partition, `could not be read: ${errorCode}`);
    if (log.endOffset > partition.endOffset) return this.#fail(partition, 'has a leader that has not caught up yet');
    if (log.endOffset === partition.endOffset) return true;
    if (fetched.records.length === 0) return isFirst && this.#fail(partition, `has no records at offset ${log.endOffset}`);
    const records = batchesBelow(fetched.records, partition.endOffset);
    const appended = appendBatches(log, records, records.length === 0 ? partition.endOffset : undefined);
    const isDone = appended.log.endOffset === partition.endOffset;
    // This partition got only the remaining space in the response, so fetch it again. The next fetch has room for a whole extent.
    if (!isDone && !isFirst) return false;
    if (isDone && records.length > 0 && partition.lastEpoch >= 0 && lastEpochOf(appended.log) > partition.lastEpoch)
      this.#fail(partition, 'was truncated during the upload');
    entry.set(appended.log);
    await entry.packs.add(appended.extent, records);
    return isDone;
  }

  async #fork(partition: CutPartition, offset: bigint): Promise<boolean> {
    const { bucket, catalog, entry, commit, mayShare } = this.#options;
    if (offset >= entry().openLog(partition)!.endOffset) return this.#fail(partition, 'has a leader that has not caught up yet');
    // Commit first, so that the catalog contains the extents of the old log. The new log will share these extents.
    if (entry().openLog(partition) !== catalog.openLog(partition)) await commit();
    const old = catalog.openLog(partition)!;
    if (!mayShare(old, offset)) return this.#fail(partition, `was truncated, and waits for a missing object: ${catalog.damage[0]}`);
    const { log, extents } = await forkLog(old, entry().newLogId(), offset, bucket);
    entry().close(old);
    entry().set(log, extents);
    // Report the partition as failed in this round, because it may have been truncated after the cut was taken.
    return this.#fail(partition, `was truncated to offset ${offset}`);
  }

  #fail({ topic, partition }: CutPartition, problem: string): true {
    this.#isComplete = false;
    this.#problems.push(`${topic}-${partition} ${problem}`);
    return true;
  }

  async #copyMetadata(): Promise<void> {
    const entry = this.#options.entry();
    const known = entry.openLog(metadataPartition);
    if (known !== undefined && !this.#options.hasNewMetadata) return;
    let log = known === undefined ? this.#newLog(metadataPartition, 0n) : withStartOffset(known, known.endOffset);
    for (const batch of encodeSnapshot(this.#cut.image, log.endOffset)) {
      const appended = appendBatches(log, batch);
      log = appended.log;
      await entry.packs.add(appended.extent, batch);
    }
    entry.set(log);
  }
}
