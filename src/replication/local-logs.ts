import type { MetadataDelta, MetadataImage, PartitionImage, TopicImage } from '#metadata';
import { type Clock, InFlight, ignoreError, type Logger } from '#platform';
import { KafkaError } from '#protocol';
import {
  type AcceptedDamage,
  CorruptLogError,
  type LogConfig,
  type LogDirectory,
  type LogSummary,
  type ReplicaLog,
  summarizeLog,
} from '#storage';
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
 * Creates, opens and deletes the logs of this broker's replicas. Uses the topic id to recognize the log of a deleted topic with the same
 * name.
 *
 * A log that is missing in the metadata is deleted only if earlier metadata had it. Otherwise the metadata may be older than the log, for
 * example after a restore or `quorum recover`. Such a log is set aside.
 */
export class LocalLogs {
  readonly #options: LocalLogsOptions;
  /** The replicas that any metadata image has assigned to this broker. Undefined when all logs of earlier runs are accounted for. */
  #assigned: Set<string> | undefined = new Set();
  /** The running salvages by partition name. Their logs are incomplete, so every other use of such a log waits. */
  readonly #salvages = new InFlight<void>();

  constructor(options: LocalLogsOptions) {
    this.#options = options;
  }

  /** Call this with every metadata change, including those that the broker replays at startup. */
  noteAssignments({ topics }: MetadataDelta): void {
    if (this.#assigned === undefined) return;
    for (const { topic, partition } of topics.changedPartitions)
      if (partition.replicas.includes(this.#options.nodeId)) this.#assigned.add(replicaKey(topic.id, partition.partition));
  }

  /**
   * Opens the log of a replica, or creates it.
   * @param mayReplaceCorrupt whether to replace a corrupt log with an empty log. Only allowed after the controller has stored the directory
   * id LOST for this replica.
   * @throws KafkaError KAFKA_STORAGE_ERROR if the log is corrupt or the disk is full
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
    // Keep a corrupt log of this topic, or of an unknown topic, for manual repair. Any other log in the directory is of another topic.
    const corruption = this.findCorruption(topic, image.partition);
    if (corruption !== undefined && !mayReplaceCorrupt()) throw corruption;
    if (corruption !== undefined) await logDirectory.renameToStray(topic.name, image.partition);
    else await this.#removeUnassigned(topic.name, image.partition);
    return logDirectory.createPartition(topic.name, image.partition, topic.id, config);
  }

  /**
   * Marks a log with missing offsets as corrupt if another broker leads the partition, so that this replica copies the leader's log. Until
   * then, the log stays usable, because it may be the only copy of its other records.
   */
  repairMissingOffsets(topic: TopicImage, { partition, leader }: PartitionImage): void {
    const { logDirectory, nodeId } = this.#options;
    const log = leader === nodeId || leader === -1 ? undefined : logDirectory.partition(topic.name, partition);
    const missing = log?.topicId === topic.id && log.failure === undefined && logDirectory.findMissingOffsets(log);
    if (missing) log.markCorrupt(new CorruptLogError(log.directory, `${missing}: copying the log from broker ${leader}`));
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
   * @throws KafkaError INVALID_REQUEST if the log is not corrupt, or has other damage than the accepted one; KAFKA_STORAGE_ERROR
   */
  async salvage(
    topic: TopicImage,
    { partition, leaderEpoch }: PartitionImage,
    metadata: MetadataImage,
    accepted: AcceptedDamage,
  ): Promise<void> {
    const { logDirectory, logConfigOf } = this.#options;
    const name = `${topic.name}-${partition}`;
    if (this.#salvages.get(name) !== undefined) throw new KafkaError('INVALID_REQUEST', 'the log is already being salvaged');
    if (!(this.findCorruption(topic, partition) instanceof CorruptLogError))
      throw new KafkaError('INVALID_REQUEST', 'the log is not corrupt');
    const replica = { topic: topic.name, topicId: topic.id, partition, leaderEpoch };
    await this.#salvages.join(() => logDirectory.salvagePartition(replica, logConfigOf(topic.name, metadata), accepted), name);
  }

  #waitForSalvage(topic: string, index: number): Promise<void> | undefined {
    return this.#salvages.get(`${topic}-${index}`)?.catch(ignoreError);
  }

  /** Deletes the log of an offline replica, for example a corrupt or a salvaged one. */
  async deleteOffline(topic: TopicImage, index: number): Promise<void> {
    const { logDirectory } = this.#options;
    if (this.#salvages.size > 0) await this.#waitForSalvage(topic.name, index);
    const log = logDirectory.partition(topic.name, index) ?? logDirectory.failedPartition(topic.name, index);
    if (log?.topicId === topic.id) await logDirectory.deletePartition(topic.name, index);
  }

  delete(topic: string, index: number): Promise<void> {
    return this.#options.logDirectory.deletePartition(topic, index);
  }

  /** Removes the logs of topics and replicas that were deleted or moved to other brokers while this broker was down. */
  async deleteStrays(image: MetadataImage): Promise<void> {
    const { logDirectory, nodeId, clock } = this.#options;
    const logs = [...logDirectory.partitions(), ...logDirectory.failedPartitions()];
    await clock.scheduler.forEach(logs, async ({ topic, partition, topicId }) => {
      // Keep a log without a topic id, because it is unknown which topic the log belongs to.
      if (topic === metadataTopic || topicId === undefined) return;
      const partitionImage = image.topics.byId(topicId)?.partitions[partition];
      if (partitionImage?.replicas.includes(nodeId)) return;
      await this.#removeUnassigned(topic, partition);
    });
    this.#assigned = undefined;
  }

  /** Deletes or sets aside the log in a partition's directory, because the current metadata does not assign the log to this broker. */
  async #removeUnassigned(topic: string, partition: number): Promise<void> {
    const { logDirectory, logger } = this.#options;
    const topicId = (logDirectory.partition(topic, partition) ?? logDirectory.failedPartition(topic, partition))?.topicId;
    if (topicId === undefined || this.#assigned === undefined) return logDirectory.deletePartition(topic, partition);
    if (!this.#assigned.has(replicaKey(topicId, partition))) {
      const reason = `the metadata has no replica of topic id ${topicId} on this broker. It was deleted or moved long ago, or metadata was lost`;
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
