import type { MetadataDelta, MetadataImage, PartitionImage, TopicImage } from '#metadata';
import { type Clock, ignoreError, type Logger } from '#platform';
import { KafkaError } from '#protocol';
import {
  type AcceptedDamage,
  CorruptLogError,
  type LogConfig,
  type LogDirectory,
  type LogSummary,
  PartitionNameError,
  type ReplicaLog,
  summarizeLog,
} from '#storage';
import { InFlight } from '#util';
import { CommittedRecordsMissingError } from './follower.ts';
import { replicaKey } from './local-partitions.ts';

/** Name of the metadata log. Its directory is in the same data directory as those of the topic partitions. */
const metadataTopic = '__cluster_metadata';

export interface LocalLogsOptions {
  readonly nodeId: number;
  readonly logDirectory: LogDirectory;
  readonly logger: Logger;
  readonly clock: Clock;
  /** Returns the log settings of a topic. */
  readonly logConfigOf: (topic: string, image: MetadataImage) => LogConfig;
}

/**
 * Creates, opens and deletes the logs of this broker's replicas. Topic ids distinguish topics with the same name. A log is deleted only if
 * the metadata listed it earlier and no longer does. Other unknown logs are quarantined, because the metadata may be older than the log.
 * That can happen after a restore or `quorum recover`.
 */
export class LocalLogs {
  readonly #options: LocalLogsOptions;
  /**
   * Topic name of each replica that the metadata has ever assigned to this broker, by replica key. Becomes undefined after {@link
   * deleteStrays} has checked the logs from earlier runs.
   */
  #assigned: Map<string, string> | undefined = new Map();
  /** The replicas whose topic id was found in the directory of another topic. Such a directory may have files of both topics. */
  readonly #misplaced = new Set<string>();
  /**
   * The running salvage operations, by lowercase partition name. A salvage replaces a corrupt log with its intact records. The log is
   * incomplete in the meantime, so every other use of the log waits.
   */
  readonly #salvages = new InFlight<void>();

  constructor(options: LocalLogsOptions) {
    this.#options = options;
  }

  /** Call this with every metadata change, including those that the broker replays at startup. */
  noteAssignments({ topics }: MetadataDelta): void {
    if (this.#assigned === undefined) return;
    for (const { topic, partition } of topics.changedPartitions)
      if (partition.replicas.includes(this.#options.nodeId)) this.#assigned.set(replicaKey(topic.id, partition.partition), topic.name);
  }

  /**
   * Opens the log of a replica, or creates it.
   * @param mayReplaceCorrupt whether to replace a corrupt log with an empty log. Only allowed after the controller has stored the directory
   * id LOST for this replica.
   * @throws KafkaError KAFKA_STORAGE_ERROR if the log is corrupt or the disk is full; PartitionNameError
   */
  async open(topic: TopicImage, image: PartitionImage, metadata: MetadataImage, mayReplaceCorrupt: () => boolean): Promise<ReplicaLog> {
    const { logDirectory, logConfigOf } = this.#options;
    if (this.#salvages.size > 0) await this.#waitForSalvage(topic.name, image.partition);
    if (logDirectory.offlineReason !== undefined) throw logDirectory.offlineReason;
    const config = logConfigOf(topic.name, metadata);
    const log = logDirectory.partition(topic.name, image.partition);
    if (log !== undefined && log.topicId === topic.id && log.failure === undefined) {
      log.updateConfig(config);
      return log;
    }
    this.#assertNotMisplaced(topic.name, image.partition, metadata);
    await this.#removeUnassignedCollision(topic.name, image.partition, metadata);
    // If the existing log is corrupt, keep it for manual repair, provided that it belongs to this topic or its topic is unknown. Otherwise,
    // an existing log belongs to another topic, and must be removed.
    const corruption = this.findCorruption(topic, image.partition);
    if (corruption !== undefined && !mayReplaceCorrupt()) throw corruption;
    if (corruption !== undefined) await logDirectory.renameToStray(topic.name, image.partition);
    else await this.#removeUnassigned(topic.name, image.partition);
    return logDirectory.createPartition(topic.name, image.partition, topic.id, config);
  }

  /**
   * Throws if the directory of a partition has the topic id of another topic. A copy from Linux to a case-insensitive disk causes this,
   * because it merges `orders-0` and `Orders-0`. The merged directory has the name of one topic and the id of the other.
   */
  #assertNotMisplaced(topic: string, partition: number, metadata: MetadataImage): void {
    const topicId = this.#topicIdOf(topic, partition);
    const owner = topicId === undefined ? undefined : metadata.topics.byId(topicId);
    if (owner === undefined || owner.name === topic) return;
    this.#misplaced.add(replicaKey(owner.id, partition));
    throw new PartitionNameError(
      `${this.#options.logDirectory.path}/${topic}-${partition} has the topic id of ${owner.name}, so it may contain files of both topics. Copy the data directory again, to a disk that does not ignore case`,
    );
  }

  /**
   * Removes an unassigned log whose directory name collides with a new log on a case-insensitive disk. For example, `Orders-0` may have
   * been deleted or moved while this broker was down, and now blocks the name `orders-0`.
   */
  async #removeUnassignedCollision(topic: string, partition: number, metadata: MetadataImage): Promise<void> {
    const other = this.#options.logDirectory.collidingPartition(topic, partition);
    if (other !== undefined && this.#isUnassigned(other, metadata)) await this.#removeUnassigned(other.topic, partition);
  }

  /** A log without a topic id counts as assigned, because it is unknown which topic the log belongs to. */
  #isUnassigned(
    { topic, partition, topicId }: { topic: string; partition: number; topicId: string | undefined },
    image: MetadataImage,
  ): boolean {
    if (topic === metadataTopic || topicId === undefined) return false;
    return !image.topics.byId(topicId)?.partitions[partition]?.replicas.includes(this.#options.nodeId);
  }

  #topicIdOf(topic: string, partition: number): string | undefined {
    const { logDirectory } = this.#options;
    return (logDirectory.partition(topic, partition) ?? logDirectory.failedPartition(topic, partition))?.topicId;
  }

  /**
   * Marks a log with missing offsets as corrupt, so that this replica copies the leader's log. Does so only if another broker is the
   * leader. Otherwise, this log may have the only copy of its records. Skips gaps that are known as damaged ranges, because `RangeRepairs`
   * repairs them.
   */
  repairMissingOffsets(topic: TopicImage, { partition, leader }: PartitionImage): void {
    const { logDirectory, nodeId } = this.#options;
    const log = leader === nodeId || leader === -1 ? undefined : logDirectory.partition(topic.name, partition);
    const missing = log?.topicId === topic.id && log.failure === undefined && logDirectory.findMissingOffsets(log);
    if (missing && !log.segments.list.some(({ damage }) => damage.missing))
      log.markCorrupt(new CorruptLogError(log.directory, `${missing}: copying the log from broker ${leader}`));
  }

  hasMissingOffsets(topic: string, partition: number): boolean {
    const { logDirectory } = this.#options;
    const log = logDirectory.partition(topic, partition);
    return log !== undefined && logDirectory.findMissingOffsets(log) !== undefined;
  }

  /** The error of a corrupt log. Undefined if the log is intact or missing, or if it belongs to another topic. */
  findCorruption(topic: { readonly name: string; readonly id: string }, index: number) {
    const { logDirectory } = this.#options;
    const open = logDirectory.partition(topic.name, index);
    if (open !== undefined) return open.topicId === topic.id ? open.failure : undefined;
    const failed = logDirectory.failedPartition(topic.name, index);
    return failed !== undefined && (failed.topicId ?? topic.id) === topic.id ? failed.failure : undefined;
  }

  /**
   * Describes the records of a log. For a corrupt log, reads all its files, and describes the records that {@link salvage} would keep.
   * @throws KafkaError KAFKA_STORAGE_ERROR if the log cannot be read; REPLICA_NOT_AVAILABLE if it is not open yet
   */
  async summarize(topic: TopicImage, { partition, leaderEpoch }: PartitionImage): Promise<LogSummary & { corruption: string | null }> {
    const { logDirectory } = this.#options;
    await this.#waitForSalvage(topic.name, partition);
    if (logDirectory.offlineReason !== undefined) throw logDirectory.offlineReason;
    const failure = this.findCorruption(topic, partition);
    if (failure instanceof CorruptLogError) {
      const summary = await logDirectory.scanCorruptPartition({ topic: topic.name, topicId: topic.id, partition, leaderEpoch });
      return { ...summary, corruption: failure.message };
    }
    const log = logDirectory.partition(topic.name, partition);
    if (failure !== undefined || log?.topicId !== topic.id)
      throw failure ?? new KafkaError('REPLICA_NOT_AVAILABLE', 'the log is not open yet');
    return { ...summarizeLog(log), corruption: null };
  }

  /**
   * Replaces a corrupt log with its intact records; see {@link LogDirectory.salvagePartition}.
   * @throws KafkaError INVALID_REQUEST if the log is not corrupt, or if its damage differs from the damage that the caller has accepted;
   * KAFKA_STORAGE_ERROR
   */
  async salvage(
    topic: TopicImage,
    { partition, leaderEpoch }: PartitionImage,
    metadata: MetadataImage,
    accepted: AcceptedDamage,
  ): Promise<void> {
    const { logDirectory, logConfigOf } = this.#options;
    const name = `${topic.name}-${partition}`.toLowerCase();
    if (this.#salvages.get(name) !== undefined) throw new KafkaError('INVALID_REQUEST', 'the log is already being salvaged');
    if (!(this.findCorruption(topic, partition) instanceof CorruptLogError))
      throw new KafkaError('INVALID_REQUEST', 'the log is not corrupt');
    const replica = { topic: topic.name, topicId: topic.id, partition, leaderEpoch };
    await this.#salvages.join(() => logDirectory.salvagePartition(replica, logConfigOf(topic.name, metadata), accepted), name);
  }

  #waitForSalvage(topic: string, index: number): Promise<void> | undefined {
    return this.#salvages.get(`${topic}-${index}`.toLowerCase())?.catch(ignoreError);
  }

  /**
   * Deletes the log of an offline replica, for example a corrupt or a salvaged log. @param reasonToKeep if set, the log is quarantined
   * instead of deleted
   */
  async deleteOffline(topic: TopicImage, index: number, reasonToKeep?: KafkaError): Promise<void> {
    const { logDirectory } = this.#options;
    if (this.#salvages.size > 0) await this.#waitForSalvage(topic.name, index);
    const log = logDirectory.partition(topic.name, index) ?? logDirectory.failedPartition(topic.name, index);
    if (log?.topicId !== topic.id) return;
    if (reasonToKeep === undefined) return logDirectory.deletePartition(topic.name, index);
    await logDirectory.renameToStray(topic.name, index, reasonToKeep, { isLoss: reasonToKeep instanceof CommittedRecordsMissingError });
  }

  /** Removes the quarantined bytes of a partition of a deleted topic. */
  deleteQuarantined(topic: TopicImage, index: number): void {
    this.#options.logDirectory.quarantine.removeItemsOf(`${topic.name}-${index}`, topic.id);
  }

  delete(topic: string, index: number): Promise<void> {
    return this.#options.logDirectory.deletePartition(topic, index);
  }

  /** Removes the logs of topics and replicas that were deleted or moved to other brokers while this broker was down. */
  async deleteStrays(image: MetadataImage): Promise<void> {
    const { logDirectory, clock } = this.#options;
    const logs = [...logDirectory.partitions(), ...logDirectory.failedPartitions()];
    await clock.scheduler.forEach(logs, async (log) => {
      if (this.#isUnassigned(log, image)) await this.#removeUnassigned(log.topic, log.partition);
    });
    this.#assigned = undefined;
  }

  /** Deletes or quarantines the log in a partition's directory, because the current metadata does not assign the log to this broker. */
  async #removeUnassigned(topic: string, partition: number): Promise<void> {
    const { logDirectory, logger } = this.#options;
    const topicId = this.#topicIdOf(topic, partition);
    if (topicId === undefined) return logDirectory.deletePartition(topic, partition);
    const key = replicaKey(topicId, partition);
    const isMisplaced = this.#misplaced.has(key) || (this.#assigned?.get(key) ?? topic) !== topic;
    if (!isMisplaced && this.#assigned === undefined) return logDirectory.deletePartition(topic, partition);
    if (isMisplaced || !this.#assigned?.has(key)) {
      const reason = isMisplaced
        ? `topic id ${topicId} belonged to another topic, so the directory may contain files of both topics`
        : `the metadata has no replica of topic id ${topicId} on this broker. It was deleted or moved long ago, or metadata was lost`;
      await logDirectory.renameToStray(topic, partition, new KafkaError('UNKNOWN_TOPIC_ID', reason));
      return;
    }
    logger.info(
      { partition: `${topic}-${partition}`, topicId },
      'deleting a partition that was deleted or moved while this broker was down',
    );
    await logDirectory.deletePartition(topic, partition);
  }
}
