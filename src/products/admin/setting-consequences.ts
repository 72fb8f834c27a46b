import {
  type Cluster,
  describeLogDirectories,
  findOffsets,
  ifAvailable,
  type KnownTopic,
  ownSourceOf,
  readTopicSettings,
  requestSettings,
  type SettingsOwner,
} from '#client';
import { isInternalTopic, parseTotalSize } from '#metadata';
import { explainSetting, formatBrokerIds, formatBytes, formatRecordBound, pluralize } from '#text';
import { resolveBrokerSetting } from './broker-defaults.ts';
import { countRecords, readPartitionTotals } from './topic-totals.ts';

/** The topic settings that delete records. Each has a broker setting with the prefix `log.` as its default. */
const deletingSettings = ['cleanup.policy', 'retention.ms', 'retention.bytes'];
const totalSizeSetting = 'log.retention.total.size';

type Changes = Readonly<Record<string, string | null>>;
type Lookup = (setting: string) => string | null | undefined;

/** What a change newly deletes in a topic. A limit is infinite unless the change lowers it. */
interface Limits {
  readonly compacts: boolean;
  /** Whether log.retention.total.size may shorten the topic after the change, but not before. */
  readonly endsProtection: boolean;
  readonly ms: number;
  readonly bytes: number;
}

/**
 * Lists the records that the brokers would delete after a change of settings. A broker setting affects the topics that inherit it.
 * @param changes valid new values by name; null resets a setting
 * @returns phrases that complete "This deletes", such as `up to 40 records of topic orders, if older than 30 ms`
 */
export async function findSettingLosses(cluster: Cluster, owner: SettingsOwner, changes: Changes): Promise<string[]> {
  const ofTotalSize = owner.kind === 'broker' && totalSizeSetting in changes ? await findTotalSizeLosses(cluster, owner, changes) : [];
  return [...ofTotalSize, ...(await findTopicLosses(cluster, owner, changes))];
}

/** Lists the brokers whose logs exceed a lower log.retention.total.size, and those whose size is unknown. */
async function findTotalSizeLosses(cluster: Cluster, owner: SettingsOwner, changes: Changes): Promise<string[]> {
  await cluster.refresh([]);
  const losses = affectedBrokers(cluster, owner).map(async (id) => {
    const excess = await findExcess(cluster, id, owner, changes);
    if (excess === undefined) return [];
    const records = `the oldest records of the largest topics on broker ${id}`;
    if (excess === 'unknown') return `${records}, if its logs exceed the limit`;
    const { usedBytes, limitBytes, isLowered } = excess;
    return isLowered ? `${records}, to shrink its logs from ${formatBytes(usedBytes)} to ${formatBytes(limitBytes)}` : [];
  });
  return (await Promise.all(losses)).flat();
}

/**
 * Compares the logs of a broker with the log.retention.total.size that it has after a change.
 * @returns undefined if the logs are within the limit, or there is no limit
 */
async function findExcess(
  cluster: Cluster,
  broker: number,
  owner: SettingsOwner,
  changes: Changes,
): Promise<{ usedBytes: number; limitBytes: number; isLowered: boolean } | 'unknown' | undefined> {
  const settings = await requestSettings(cluster, { kind: 'broker', name: String(broker) });
  const [before, after] = [{}, { [ownSourceOf(owner)]: changes }].map((replacements) =>
    parseTotalSize(resolveBrokerSetting(settings, totalSizeSetting, replacements)?.trim() ?? '-1'),
  );
  if (after === undefined) return undefined;
  const [directory] = (await ifAvailable(() => describeLogDirectories(cluster, broker))) ?? [];
  if (directory === undefined) return 'unknown';
  const bytesOf = (size: typeof after) => ('bytes' in size ? size.bytes : size.shareOfDisk * Number(directory.totalBytes));
  const usedBytes = directory.topics.flatMap(({ partitions }) => partitions).reduce((sum, each) => sum + Number(each.partitionSize), 0);
  const limitBytes = bytesOf(after);
  // A share of a disk whose size is unknown (-1) is no limit.
  if (limitBytes < 0 || usedBytes <= limitBytes) return undefined;
  return { usedBytes, limitBytes, isLowered: before === undefined || bytesOf(before) > limitBytes };
}

/** Lists the topics that lose their protection from log.retention.total.size on a broker whose logs exceed that limit. */
async function findUnprotectedLosses(
  cluster: Cluster,
  owner: SettingsOwner,
  changes: Changes,
  topics: readonly KnownTopic[],
): Promise<string[]> {
  const brokers = affectedBrokers(cluster, owner).filter((id) => topics.some((topic) => hasReplicaOn(topic, id)));
  const excesses = await Promise.all(brokers.map((id) => ifAvailable(() => findExcess(cluster, id, owner, changes))));
  const exceeding = brokers.filter((_, index) => typeof excesses[index] === 'object');
  return topics.flatMap((topic) => {
    const ids = exceeding.filter((id) => hasReplicaOn(topic, id));
    if (ids.length === 0) return [];
    return `the oldest records of topic ${topic.name}, if it is among the largest, because the logs of ${formatBrokerIds(ids)} exceed ${totalSizeSetting}`;
  });
}

function hasReplicaOn({ partitions }: KnownTopic, broker: number): boolean {
  return partitions.some(({ replicas }) => replicas.includes(broker));
}

function affectedBrokers(cluster: Cluster, owner: SettingsOwner): number[] {
  if (owner.kind === 'broker' && owner.name !== '') return [Number(owner.name)];
  return cluster.metadata.brokers.all().flatMap(({ id, fenced }) => (fenced ? [] : id));
}

async function findTopicLosses(cluster: Cluster, owner: SettingsOwner, changes: Changes): Promise<string[]> {
  if (owner.kind === 'group' || !Object.keys(changes).some((name) => deletingSettings.includes(name.replace(/^log\./, '')))) return [];
  await cluster.refresh(owner.kind === 'topic' ? [owner.name] : null);
  const topics = cluster.metadata.topics.all().filter(({ name }) => owner.kind === 'broker' || name === owner.name);
  const limitsOf = await (owner.kind === 'topic' ? compareTopic(cluster, owner, changes) : compareBrokers(cluster, owner, changes, topics));
  const affected = topics.flatMap((topic) => {
    const limits = limitsOf(topic);
    return limits && isStricter(limits) ? [{ name: topic.name, partitions: topic.partitions.length, ...limits }] : [];
  });
  const totals = await readPartitionTotals(cluster, affected);
  const now = cluster.clock.now();
  const places = affected
    .filter(({ ms }) => ms < now)
    .flatMap(({ name, ms }) =>
      totals.get(name)!.map((bounds, partition) => ({ topic: name, partition, timestamp: BigInt(now - ms), ...bounds })),
    )
    .filter((place) => countRecords(place));
  const firstKept = await findOffsets(cluster, places);
  const old = Map.groupBy(
    places.map(({ topic, earliest, latest }, index) => {
      const found = firstKept[index]!;
      return { topic, count: Number(('value' in found && found.value.offset >= 0n ? found.value.offset : latest!) - earliest!) };
    }),
    ({ topic }) => topic,
  );
  const losses = affected.flatMap(({ name, compacts, ms, bytes }) => {
    const partitions = totals.get(name)!.filter((partition) => countRecords(partition) !== 0n);
    const oldCount = (old.get(name) ?? []).reduce((sum, { count }) => sum + count, 0);
    const large = partitions.filter((partition) => bytes < Number(partition.bytes ?? Number.POSITIVE_INFINITY)).length;
    const isUnknown = ms < now && partitions.some((partition) => countRecords(partition) === null);
    const age = explainSetting('retention.ms', String(ms)) ?? `${ms} ms`;
    return [
      (isUnknown || oldCount > 0) && `${isUnknown ? 'all records' : formatRecordBound(oldCount)} of topic ${name}, if older than ${age}`,
      large > 0 && `the oldest records in ${pluralize(large, 'partition')} of topic ${name}, if larger than ${formatBytes(bytes)}`,
      compacts && `all but the latest record of each key in topic ${name}. New records without a key are rejected`,
    ].filter((loss) => loss !== false);
  });
  const hasRecords = ({ name }: KnownTopic) => totals.get(name)?.some((partition) => countRecords(partition) !== 0n);
  const unprotected = topics.filter((topic) => limitsOf(topic)?.endsProtection && !isInternalTopic(topic.name) && hasRecords(topic));
  losses.push(...(await findUnprotectedLosses(cluster, owner, changes, unprotected)));
  return topics.every(limitsOf) ? losses : [...losses, 'possibly records of topics whose settings you may not read'];
}

async function compareTopic(cluster: Cluster, owner: SettingsOwner, changes: Changes): Promise<() => Limits> {
  const settings = new Map((await requestSettings(cluster, owner)).map((setting) => [setting.name, setting]));
  const before: Lookup = (name) => settings.get(name)?.value;
  return () => compare(before, (name) => (name in changes ? (changes[name] ?? settings.get(name)?.defaultValue) : before(name)));
}

/** @returns the strictest limits on any broker of a topic; undefined if they may be stricter, but the client may not read its settings */
async function compareBrokers(
  cluster: Cluster,
  owner: SettingsOwner,
  changes: Changes,
  topics: readonly KnownTopic[],
): Promise<(topic: KnownTopic) => Limits | undefined> {
  const brokers = await Promise.all(
    affectedBrokers(cluster, owner).map(async (id) => {
      const settings = await requestSettings(cluster, { kind: 'broker', name: String(id) });
      const resolve = (replacements = {}) =>
        new Map(deletingSettings.map((name) => [name, resolveBrokerSetting(settings, `log.${name}`, replacements)]));
      return { id, before: resolve(), after: resolve({ [ownSourceOf(owner)]: changes }) };
    }),
  );
  const overrides = await readTopicSettings(
    cluster,
    topics.map(({ name }) => name),
    deletingSettings,
    'topic',
  );
  return (topic) => {
    const own = overrides.get(topic.name);
    const all = brokers
      .filter(({ id }) => owner.name === '' || hasReplicaOn(topic, id))
      .map(({ before, after }) =>
        compare(
          (each) => own?.get(each) ?? before.get(each),
          (each) => own?.get(each) ?? after.get(each),
        ),
      );
    const limits = {
      compacts: all.some(({ compacts }) => compacts),
      endsProtection: all.some(({ endsProtection }) => endsProtection),
      ms: Math.min(...all.map(({ ms }) => ms)),
      bytes: Math.min(...all.map(({ bytes }) => bytes)),
    };
    return own === undefined && isStricter(limits) ? undefined : limits;
  };
}

function compare(before: Lookup, after: Lookup): Limits {
  const has = (lookup: Lookup, policy: string) => lookup('cleanup.policy')?.includes(policy) === true;
  const limit = (lookup: Lookup, name: string) =>
    has(lookup, 'delete') && Number(lookup(name) ?? -1) >= 0 ? Number(lookup(name)) : Number.POSITIVE_INFINITY;
  const lowered = (name: string) => (limit(after, name) < limit(before, name) ? limit(after, name) : Number.POSITIVE_INFINITY);
  return {
    compacts: has(after, 'compact') && !has(before, 'compact'),
    endsProtection: Number.isFinite(limit(after, 'retention.ms')) && !Number.isFinite(limit(before, 'retention.ms')),
    ms: lowered('retention.ms'),
    bytes: lowered('retention.bytes'),
  };
}

function isStricter({ compacts, ms, bytes }: Limits): boolean {
  return compacts || Number.isFinite(ms) || Number.isFinite(bytes);
}
