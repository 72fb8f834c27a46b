import {
  addPartitions,
  alterSettings,
  type Cluster,
  createTopic,
  findOffsetsOrThrow,
  type KnownTopic,
  latestTimestamp,
  lookUpTopic,
  readTopicSettings,
  withRetry,
} from '#client';
import { restoreInProgress } from '#metadata';
import { KafkaError } from '#protocol';
import { describeSettings } from '../describe-settings.ts';
import { sendRestoredRecords } from './partition-restore.ts';

/**
 * A temporary restore id for an existing topic. It blocks producers until all leaders have confirmed that the topic is empty. The restore
 * writes no records while this id is set.
 */
const checkingId = 'checking';

/** Thrown if a restore cannot use a topic. The restore has not changed the topic. */
export class TopicInUseError extends Error {
  override readonly name = 'TopicInUseError';
}

export interface TopicLayout {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly settings: Readonly<Record<string, string>>;
}

/** The id of the unfinished restore of a topic; undefined if there is none. */
export async function readRestoreId(cluster: Cluster, name: string): Promise<string | undefined> {
  const id = (await readTopicSettings(cluster, [name], [restoreInProgress])).get(name)?.get(restoreInProgress);
  return id && id !== checkingId ? id : undefined;
}

/** Sets the id of the running restore. With null, opens the topic for producers, retention and compaction. */
export function setRestoreId(cluster: Cluster, name: string, restoreId: string | null, settings: TopicLayout['settings'] = {}) {
  return alterSettings(cluster, { kind: 'topic', name }, { ...settings, [restoreInProgress]: restoreId });
}

/**
 * Reserves a topic for this restore, so that producers cannot write to it. Also accepts an existing topic that has never had records,
 * because clients often recreate a deleted topic at once. Such a topic keeps its replicas and its own settings.
 * @throws TopicInUseError; KafkaError; NetworkError
 */
export async function reserveTopic(cluster: Cluster, layout: TopicLayout, restoreId: string): Promise<KnownTopic> {
  const { name, partitions, settings } = layout;
  const isNew =
    (await lookUpTopic(cluster, name)) === undefined &&
    (await createTopic(cluster, { ...layout, settings: { ...settings, [restoreInProgress]: restoreId } }).then(Boolean, falseIfItExists));
  const topic = await awaitTopic(cluster, name, 1);
  const runningId = isNew ? restoreId : await readRestoreId(cluster, name);
  if (runningId === undefined) await reserveEmptyTopic(cluster, topic, layout, restoreId);
  else if (runningId !== restoreId) throw new TopicInUseError(`topic ${name} has an unfinished restore of ${runningId}`);
  if (topic.partitions.length < partitions) await addPartitions(cluster, name, partitions);
  return awaitTopic(cluster, name, partitions);
}

/** Returns the effective settings that a topic will have after {@link reserveTopic}. Changes nothing. */
export async function readFutureSettings(
  cluster: Cluster,
  { name, settings }: Pick<TopicLayout, 'name' | 'settings'>,
): Promise<Map<string, string | null>> {
  const current = (await lookUpTopic(cluster, name)) && (await describeSettings(cluster, { kind: 'topic', name }));
  const created = current ? undefined : await createTopic(cluster, { name, partitions: 1 }, { isDryRun: true }).catch(falseIfItExists);
  const pairs = (list: readonly { name: string; value: string | null }[] = []) => list.map((each) => [each.name, each.value] as const);
  const own = current?.filter(({ source }) => source === 'topic');
  return new Map([...pairs(current ?? (created || undefined)?.configs ?? []), ...Object.entries(settings), ...pairs(own)]);
}

async function reserveEmptyTopic(cluster: Cluster, topic: KnownTopic, layout: TopicLayout, restoreId: string): Promise<void> {
  const { name } = topic;
  const current = await describeSettings(cluster, { kind: 'topic', name });
  const places = topic.partitions.map(({ partition }) => ({ topic: name, partition }));
  const hasRecords = new TopicInUseError(`topic ${name} exists and has had records`);
  const refuse = async (error: TopicInUseError, isReserved: boolean): Promise<never> => {
    if (isReserved) await setRestoreId(cluster, name, null);
    throw error;
  };
  const wasChecking = current.some((setting) => setting.name === restoreInProgress && setting.value === checkingId);
  if ((await findOffsetsOrThrow(cluster, places, latestTimestamp)).some(({ offset }) => offset > 0n)) await refuse(hasRecords, wasChecking);
  if (places.length > layout.partitions)
    await refuse(new TopicInUseError(`topic ${name} exists with ${places.length} partitions instead of ${layout.partitions}`), wasChecking);
  const own = new Set(current.filter(({ source }) => source === 'topic').map((setting) => setting.name));
  const added = Object.fromEntries(Object.entries(layout.settings).filter(([setting]) => !own.has(setting)));
  await setRestoreId(cluster, name, checkingId);
  try {
    await cluster.clock.scheduler.forEach(places, async ({ partition }) => {
      if ((await sendRestoredRecords({ cluster, topic, partition, restoreId: checkingId }, null)).endOffset > 0n) throw hasRecords;
    });
    await setRestoreId(cluster, name, restoreId, added);
  } catch (error) {
    await setRestoreId(cluster, name, null);
    throw error;
  }
}

/** Waits until the metadata of the responding broker contains the partitions of the topic. */
function awaitTopic(cluster: Cluster, name: string, partitions: number): Promise<KnownTopic> {
  return withRetry(cluster, 'read', async () => {
    const topic = await lookUpTopic(cluster, name);
    if (topic !== undefined && topic.partitions.length >= partitions) return topic;
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} was deleted during the restore`);
  });
}

function falseIfItExists(error: unknown): false {
  if (error instanceof KafkaError && error.errorName === 'TOPIC_ALREADY_EXISTS') return false;
  throw error;
}
