import {
  BucketError,
  type ExpiryChoice,
  type PointChoice,
  type RestoredPartition,
  type RestorePoint,
  type RestoreSource,
  takeOverToken,
} from '#bucket';
import { EffectiveConfigs, encodeRecord, imageToRecords, type MetadataImage, metadataVersionOf } from '#metadata';
import { background, type Platform } from '#platform';
import { metadataLogConfig, metadataTopicName, writeNewQuorum } from '#raft';
import { checkDataFormat, LogDirectory, type PartitionLog, readCleanShutdownMarker, writeMetaProperties } from '#storage';
import { transactionsTopic } from '../apis/coordination/internal-topics.ts';
import { clusterIdOf, newOrigin, originOf, randomOf } from './cluster-id.ts';
import { fenceProducers } from './fence-producers.ts';
import { keepExpiredRecords } from './keep-expired.ts';
import { type ClusterShape, createMetadata, initialBrokerEpoch } from './new-metadata.ts';
import { RestoreError } from './restore-error.ts';
import { isRestored, type LogRestore, restoreLogs } from './restore-log.ts';
import {
  checkEmpty,
  checkRoom,
  isFinished,
  markFinished,
  markUnfinished,
  type RestoreMarker,
  type RestoreTarget,
  readMarker,
} from './targets.ts';

const mib = 1024 * 1024;
/**
 * Number of partitions restored in parallel. A large partition needs up to 24 MiB of memory while it is read. Small partitions mostly wait
 * for requests and fsyncs.
 */
const parallelPartitions = { large: 4, small: 32 };
const smallPartitionBytes = mib;
/** Size of the cache for the latest record batches. It is small, because nothing reads the logs during a restore. */
const tailCacheBytes = 8 * mib;
/** Interval between checkpoints. If a restore crashes, the next run repeats the partitions that were finished after the last checkpoint. */
const checkpointIntervalMs = 2000;

export interface RestoreOptions extends ClusterShape, ExpiryChoice {
  readonly platform: Pick<Platform, 'clock' | 'log' | 'random'>;
  /** The backup to restore from. The caller must close it. */
  readonly source: RestoreSource;
  /** The restore point to use. Default: the latest point. */
  readonly choice?: PointChoice | undefined;
  /** The data directories to write: either those of all brokers, or only those of the brokers on this server. */
  readonly targets: readonly RestoreTarget[];
  /**
   * The cluster id that the restore of another broker in this cluster has printed. Both restores must use the same restore point and
   * options.
   */
  readonly clusterId?: string | undefined;
  /** Interrupts the restore. The next call with the same options continues it. */
  readonly signal?: AbortSignal | undefined;
  /** Called before the first write. */
  onPlan?(plan: RestorePlan): void | Promise<void>;
  /** @param bytes the completed part of {@link RestorePlan.bytes}, including the bytes of an earlier run */
  onProgress?(bytes: number): void;
}

export interface RestorePlan {
  readonly point: RestorePoint;
  readonly clusterId: string;
  /** The metadata of the new cluster. */
  readonly image: MetadataImage;
  /** The topics that got `retention.ms=-1`. The restores of the other brokers need this list. */
  readonly keptTopics: readonly string[];
  /** Approximate size of the download. */
  readonly bytes: number;
  /** Notes about the restore to show to the user, as full sentences. */
  readonly notes: readonly string[];
}

/** Everything that a restore writes. The content is the same on all servers. */
interface Content extends Omit<RestorePlan, 'bytes'> {
  readonly records: readonly Buffer[];
  readonly transactionRecords: ReadonlyMap<number, LogRestore['added']>;
}

/**
 * Writes the data directories of a new cluster with the content of a restore point. The directories look as if the cluster was shut down
 * cleanly. The brokers can start at any addresses. No broker can start until all directories are complete.
 * @throws RestoreError, ExpiredRecordsError, BucketError, DamagedPointError, ObjectStoreError, DiskError, LogDirectoryError, KafkaError KAFKA_STORAGE_ERROR; the
 * reason of the signal
 */
export async function restoreDirectories(options: RestoreOptions): Promise<RestorePlan> {
  for (const { disk, path } of options.targets) checkDataFormat(disk, path);
  const marker = options.targets.map(readMarker).find((found) => found !== undefined);
  if (marker === undefined) for (const target of options.targets) checkEmpty(target);
  const choice = JSON.stringify(options.choice ?? {});
  const content = await chooseContent(options, marker, choice);
  const { point, clusterId, image, keptTopics } = content;
  const isResumed = marker?.clusterId === clusterId;
  const targets = options.targets.filter((target) => !(isResumed && isFinished(target, marker)));
  for (const target of targets) checkEmpty(target);

  const partitions = point.partitions().filter((partition) => targets.some(({ id }) => replicasOf(image, partition).includes(id)));
  checkRoom(targets, (id) => sumBytes(partitions.filter((partition) => replicasOf(image, partition).includes(id))));
  const resumeNote = isResumed
    ? 'Continuing the interrupted restore.'
    : 'Starting again, because the interrupted restore had another point or other options.';
  const plan = {
    point,
    clusterId,
    image,
    keptTopics,
    bytes: sumBytes(partitions),
    notes: [...(marker === undefined ? [] : [resumeNote]), ...content.notes],
  };
  await options.onPlan?.(plan);

  for (const target of targets) await markUnfinished(target, { choice, sequence: point.sequence, clusterId });
  await writeDirectories(content, partitions, { ...options, targets });
  for (const target of targets) await markFinished(target, point.isSecure);
  return plan;
}

/** Chooses what to restore. If an earlier restore was interrupted, prefers its restore point and its cluster id. */
async function chooseContent(options: RestoreOptions, marker: RestoreMarker | undefined, choice: string): Promise<Content> {
  const { source } = options;
  const earlier =
    marker?.choice === choice
      ? await source.findPoint({ ...options.choice, sequence: marker.sequence }).catch(ignoreBucketError)
      : undefined;
  const point = earlier !== undefined && earlier.sequence === marker?.sequence ? earlier : await source.findPoint(options.choice);
  if (options.clusterId !== undefined) {
    const content = await createContent(point, options.clusterId, options);
    if (content.clusterId === options.clusterId) return content;
    throw new RestoreError(
      `the cluster ${options.clusterId} was restored from another point, with other options or by another version. Use the command that the first restore printed`,
    );
  }
  const resumed = marker?.sequence === point.sequence ? await createContent(point, marker.clusterId, options) : undefined;
  return resumed !== undefined && resumed.clusterId === marker?.clusterId ? resumed : createContent(point, undefined, options);
}

async function createContent(point: RestorePoint, earlierId: string | undefined, options: RestoreOptions): Promise<Content> {
  const { source, platform } = options;
  const { catalog, bucket } = source;
  const origin = earlierId === undefined ? newOrigin(platform.random, catalog.sequence) : originOf(earlierId, catalog.sequence);
  const head = origin.headSequence === catalog.sequence ? catalog.head! : await bucket.readEntry(origin.headSequence);
  const { image: old } = await point.readMetadata();
  const transactions = await point.readTransactions();
  const input = {
    random: randomOf(origin),
    takeOver: takeOverToken(head),
    retentionMs: head.retentionMs,
    transactionCount: transactions.length,
    topicDefaults: point.topicDefaults,
    offsetsRetentionMinutes: point.offsetsRetentionMinutes,
  };
  const { firstProducerId, notes, ...created } = await platform.clock.scheduler.run(createMetadata(old, options, input));
  const { image, keptTopics } = await keepExpiredRecords(point, created.image, options, platform.clock);
  const records = await platform.clock.scheduler.map(imageToRecords(image), (record) => encodeRecord(record, metadataVersionOf(image)));
  const partitions = old.topics.byName(transactionsTopic.name)?.partitions.length ?? 1;
  const transactionRecords = fenceProducers(transactions, { partitions, firstProducerId, timeMs: point.timeMs });
  return { point, clusterId: clusterIdOf(origin, point.sequence, records), image, keptTopics, notes, records, transactionRecords };
}

async function writeDirectories(content: Content, partitions: readonly RestoredPartition[], options: RestoreOptions): Promise<void> {
  const { platform, targets } = options;
  const { point, clusterId, image, records } = content;
  const configs = new EffectiveConfigs({ nodeId: -1 });
  const directories = new Map<number, LogDirectory>();
  const checkpoints = platform.clock.every(checkpointIntervalMs, () => {
    for (const directory of directories.values()) background(directory.checkpoint(), platform.log, 'save the checkpoints', 'debug');
  });
  try {
    for (const { id, disk, path } of targets) {
      const configFor = (topic: string) => (topic === metadataTopicName ? metadataLogConfig : configs.logConfig(image, topic));
      // Let the restore use the reserved disk space, because the free space was already checked. This also keeps a slow fsync from marking
      // the disk as hung.
      directories.set(
        id,
        await LogDirectory.open({ platform: { ...platform, disk }, path, configFor, tailCacheBytes, usesReserve: () => true }),
      );
    }
    await writePartitions(content, partitions, directories, options);
    const voters = image.brokers.all().map(({ id, directories }) => ({ id, directoryId: directories[0]! }));
    const quorum = { voters, records, endOffset: initialBrokerEpoch + BigInt(records.length), timestamp: Math.floor(point.timeMs) };
    for (const { id: nodeId, disk, path } of targets) {
      await writeNewQuorum(directories.get(nodeId)!, quorum, { ...platform, disk });
      await writeMetaProperties(disk, path, { clusterId, nodeId, directoryId: image.brokers.get(nodeId)!.directories[0] });
    }
  } finally {
    checkpoints.cancel();
    await platform.clock.scheduler.forEach(directories.values(), (directory) => directory.close({ brokerEpoch: initialBrokerEpoch }));
  }
  // Check for the clean shutdown marker, because closing a log directory reports no error if the disk is full.
  const unclean = targets.find(({ disk, path }) => readCleanShutdownMarker(disk, path) === undefined);
  if (unclean !== undefined) throw new RestoreError(`could not save ${unclean.path}. Free some space on its disk, and restore again`);
}

async function writePartitions(
  { point, image, transactionRecords }: Content,
  partitions: readonly RestoredPartition[],
  directories: ReadonlyMap<number, LogDirectory>,
  options: RestoreOptions,
): Promise<void> {
  const failed = new AbortController();
  const signal = options.signal === undefined ? failed.signal : AbortSignal.any([options.signal, failed.signal]);
  let doneBytes = 0;
  const onDownload = (bytes: number) => options.onProgress?.((doneBytes += bytes));
  const write = async (partition: RestoredPartition) => {
    signal.throwIfAborted();
    const own = replicasOf(image, partition).flatMap((id) => directories.get(id) ?? []);
    const logs = (await Promise.all(own.map((directory) => openLog(directory, partition)))).filter((log) => !isRestored(log, partition));
    if (logs.length === 0) return onDownload(partition.bytes);
    const added = (partition.topic === transactionsTopic.name && transactionRecords.get(partition.partition)) || [];
    await restoreLogs(logs, { point, partition, added, signal, onDownload });
  };
  const writeOrStopAll = (partition: RestoredPartition) => write(partition).catch((error: unknown) => failed.abort(error));
  const { small = [], large = [] } = Object.groupBy(partitions, ({ bytes }) => (bytes < smallPartitionBytes ? 'small' : 'large'));
  const { scheduler } = options.platform.clock;
  await scheduler.forEach(small, writeOrStopAll, { parallel: parallelPartitions.small });
  await scheduler.forEach(
    large.sort((a, b) => b.bytes - a.bytes),
    writeOrStopAll,
    { parallel: parallelPartitions.large },
  );
  failed.signal.throwIfAborted();
}

async function openLog(directory: LogDirectory, { topic, partition, topicId }: RestoredPartition): Promise<PartitionLog> {
  if (directory.failedPartition(topic, partition) !== undefined) await directory.deletePartition(topic, partition);
  return directory.partition(topic, partition) ?? directory.createPartition(topic, partition, topicId);
}

/** Returns the broker ids of a partition's replicas. The list is empty if the topic is excluded from the restore. */
function replicasOf({ topics }: MetadataImage, { topicId, partition }: RestoredPartition): readonly number[] {
  return topics.byId(topicId)?.partitions[partition]?.replicas ?? [];
}

function sumBytes(partitions: readonly RestoredPartition[]): number {
  return partitions.reduce((sum, { bytes }) => sum + bytes, 0);
}

function ignoreBucketError(error: unknown): undefined {
  if (!(error instanceof BucketError)) throw error;
}
