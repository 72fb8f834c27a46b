/** Brings one topic of a restore point back into a running cluster. */

import { chooseKeptTopics, type ExpiryChoice, type RestoredPartition, type RestorePoint } from '#bucket';
import { alterSettings, type Cluster, deleteRecordsBefore, readMetadata, readTopicSettings } from '#client';
import { managedByRegistry, replicationFactorOf, restoreInProgress, type TopicImage } from '#metadata';
import { KafkaError } from '#protocol';
import { restoreLimits } from '#protocol/extensions/restore-records.ts';
import { formatBytes, pluralize } from '#text';
import { commandLine } from '#util';
import { isSystemTopic } from '../list-topics.ts';
import { restorePartition } from './partition-restore.ts';
import { readFutureSettings, readRestoreId, reserveTopic, setRestoreId, type TopicLayout } from './reserve-topic.ts';
import { commitStoredOffsets, type RestoredGroups, readStoredOffsets } from './restored-offsets.ts';

/** How many partitions are restored at once. Each of them holds the data of several bucket reads in memory. */
const parallelPartitions = 4;
const tieredSetting = 'remote.storage.enable';

/** These settings are not restored, because they describe the old cluster, not the topic. */
const omittedSettings: ReadonlySet<string> = new Set([
  restoreInProgress,
  managedByRegistry,
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
]);

export interface TopicRestoreOptions extends ExpiryChoice {
  /** The name of the topic in the restore point. */
  readonly topic: string;
  /** Name of the restored topic in the cluster. Default: its name in the backup. */
  readonly as?: string | undefined;
  /** Whether to restore the committed offsets of groups. Default: true. */
  readonly restoresOffsets?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: (doneBytes: number) => void;
}

export interface TopicRestoreResult {
  readonly partitions: number;
  readonly bytes: number;
  readonly groups: RestoredGroups;
  /** Whether the topic got `retention.ms=-1`. */
  readonly keepsExpired: boolean;
  readonly warnings: readonly string[];
}

type Point = Pick<RestorePoint, 'sequence' | 'timeMs' | 'partitions' | 'read' | 'readTimeline' | 'readMetadata' | 'topicDefaults'>;

/** The source of the unfinished restore into a topic; undefined if there is none. */
export async function findUnfinishedRestore(cluster: Cluster, name: string): Promise<{ topic: string; sequence: number } | undefined> {
  const [, topic, sequence] = /^(\S+) from point (\d+) /.exec((await readRestoreId(cluster, name)) ?? '') ?? [];
  return topic === undefined ? undefined : { topic, sequence: Number(sequence) };
}

/**
 * Restores a topic with its offsets, timestamps and settings. After a failure, the topic stays closed to producers, and a call with the
 * same point continues the restore.
 * @throws TopicInUseError; ExpiredRecordsError; DamagedPointError; KafkaError; NetworkError; the reason of the signal
 */
export async function restoreTopic(cluster: Cluster, point: Point, options: TopicRestoreOptions): Promise<TopicRestoreResult> {
  const { topic: sourceName, as: name = sourceName, restoresOffsets = true, signal, onProgress } = options;
  const internal = [sourceName, name].find(isSystemTopic);
  if (internal !== undefined)
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `${internal} is an internal topic, which can only be restored with its cluster`);
  const { image } = await point.readMetadata();
  const source = image.topics.byName(sourceName);
  if (source === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `the restore point has no topic ${sourceName}`);
  const stored = point.partitions().filter(({ topicId }) => topicId === source.id);
  const offsets = restoresOffsets ? await readStoredOffsets(point, source) : [];
  const restoreId = `${sourceName} from point ${point.sequence} at ${new Date(point.timeMs).toISOString()}`;
  const layout = await planLayout(cluster, name, source, new Map([...point.topicDefaults, ...image.configs.of('topic', sourceName)]));
  const future = await readFutureSettings(cluster, layout);
  const kept = await chooseKeptTopics(
    point,
    ({ topicId }) => (topicId === source.id ? future : undefined),
    options,
    cluster.clock,
    restoreLimits.bytes,
  );
  const keepsExpired = kept.includes(sourceName);
  signal?.throwIfAborted();

  const warnings: string[] = [];
  const topic = await reserveTopic(cluster, layout, restoreId).catch((error: unknown) => {
    const { [tieredSetting]: isTiered, ...settings } = layout.settings;
    const isRefused = error instanceof KafkaError && error.errorName === 'INVALID_CONFIG' && error.message.includes(tieredSetting);
    if (isTiered === undefined || !isRefused) throw error;
    warnings.push(`${name} keeps all records on the disks, because this cluster does not accept ${tieredSetting}.`);
    return reserveTopic(cluster, { ...layout, settings }, restoreId);
  });
  if (keepsExpired) await alterSettings(cluster, { kind: 'topic', name }, { 'retention.ms': '-1' });
  let bytes = 0;
  const onBytes = (count: number) => {
    bytes += count;
    onProgress?.(bytes);
  };
  await cluster.clock.scheduler.forEach(
    stored,
    (range) => restorePartition({ cluster, topic, partition: range.partition, restoreId }, point, range, { signal, onBytes }),
    { parallel: parallelPartitions },
  );
  await raiseStartOffsets(cluster, name, stored);
  const groups = await commitStoredOffsets(cluster, name, offsets);
  warnings.push(...(await findRetentionWarnings(cluster, name, stored)));
  await setRestoreId(cluster, name, null);

  const [replicas, oldReplicas] = [topic.partitions[0]!.replicas.length, replicationFactorOf(source.partitions[0]!)];
  if (replicas < oldReplicas) warnings.push(`${name} has ${pluralize(replicas, 'replica')} instead of ${oldReplicas}.`);
  if (image.configs.of('topic', sourceName).has(restoreInProgress))
    warnings.push(`${sourceName} was itself being restored at that time, so it may lack records.`);
  return { partitions: layout.partitions, bytes, groups, keepsExpired, warnings };
}

async function planLayout(cluster: Cluster, name: string, source: TopicImage, configs: ReadonlyMap<string, string>): Promise<TopicLayout> {
  const { brokers } = await readMetadata(cluster, []);
  const replicationFactor = Math.min(replicationFactorOf(source.partitions[0]!), brokers.size);
  const settings = Object.fromEntries([...configs].filter(([setting]) => !omittedSettings.has(setting)));
  return { name, partitions: source.partitions.length, replicationFactor, settings };
}

/** Raises the log start offsets to those of the restore point. This removes the empty batches that pad each log up to its first record. */
async function raiseStartOffsets(cluster: Cluster, topic: string, stored: readonly RestoredPartition[]): Promise<void> {
  const starts = stored.flatMap(({ partition, startOffset: offset }) => (offset > 0n ? [{ topic, partition, offset }] : []));
  for (const result of await deleteRecordsBefore(cluster, starts)) if ('error' in result) throw result.error;
}

async function findRetentionWarnings(cluster: Cluster, name: string, stored: readonly RestoredPartition[]): Promise<string[]> {
  const settings = (await readTopicSettings(cluster, [name], ['cleanup.policy', 'retention.bytes'])).get(name);
  const limit = Number(settings?.get('retention.bytes'));
  if (!settings?.get('cleanup.policy')?.includes('delete') || limit < 0 || stored.every(({ bytes }) => bytes <= limit)) return [];
  return [
    `Retention will soon delete restored records, because they exceed retention.bytes=${formatBytes(limit)}. To keep them, run now: ${commandLine`config set topic ${name} retention.bytes=-1`}`,
  ];
}
