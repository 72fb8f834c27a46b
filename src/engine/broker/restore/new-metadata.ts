/** Converts the metadata of a restore point into the metadata of a new, cleanly shut down cluster. */
import {
  applyRecords,
  applyToView,
  type BrokerImage,
  brokerRecord,
  clusterConfigRecords,
  configResourceCodes,
  EffectiveConfigs,
  explainNewerVersion,
  fencingRecords,
  imageToRecords,
  initialPartitionState,
  internalReplicationFactor,
  isControllerConfig,
  isInternalTopic,
  type MetadataImage,
  type MetadataView,
  placeReplicas,
  ReplicaCounts,
  replicationFactorOf,
  supportedFeatures,
  type TopicImage,
  topicConfigs,
} from '#metadata';
import type { Random } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { unknownAddress } from '#raft';
import { pluralize } from '#text';
import type { Steps } from '#util';
import { RestoreError } from './restore-error.ts';

/** The broker epoch that all restored brokers start with. Each broker gets a higher epoch when it first registers. */
export const initialBrokerEpoch = 1n;

/**
 * Number of leader epochs to skip. Clients of the lost cluster may know epochs from after the restore point, and would ignore lower epochs.
 */
const skippedLeaderEpochs = 1000;
/**
 * Number of producer ids to skip, because the lost cluster may have assigned more ids after the restore point. A random number of id blocks
 * is skipped too. Otherwise, two restores of the same point would assign the same ids.
 */
const skippedProducerIds = 1_000_000_000n;
const producerIdBlocks = { count: 1_000_000, size: 1_000_000n };

const offsetsRetention = 'offsets.retention.minutes';

/** The size of the new cluster, and its topics. */
export interface ClusterShape {
  /** Number of brokers. */
  readonly count: number;
  /** The id of the first broker. The others get the next ids. Default: 1. */
  readonly firstId?: number | undefined;
  /** The replication factor for all topics except the internal ones. Default: each topic's own replication factor, at most `count`. */
  readonly replicationFactor?: number | undefined;
  readonly excludedTopics?: readonly string[] | undefined;
  /** The configs with which the new brokers start, if they are known. */
  readonly properties?: ReadonlyMap<string, string> | undefined;
}

export interface NewMetadata {
  readonly image: MetadataImage;
  /** First producer id of the range that is reserved for transactional ids. */
  readonly firstProducerId: bigint;
  /** Notes for the user about topics that are restored with unexpected replication or configs. */
  readonly notes: readonly string[];
}

interface RestoreInput {
  readonly random: Random;
  readonly takeOver: string;
  /** The last value of bucket.retention.ms. */
  readonly retentionMs: number;
  readonly transactionCount: number;
  /** See `RestorePoint.topicDefaults`. */
  readonly topicDefaults: ReadonlyMap<string, string>;
  readonly offsetsRetentionMinutes: number;
}

/** Creates the metadata of the new cluster. The result depends only on the arguments. @throws RestoreError */
export function* createMetadata(
  old: MetadataImage,
  shape: ClusterShape,
  { random, takeOver, retentionMs, transactionCount, topicDefaults, offsetsRetentionMinutes }: RestoreInput,
): Steps<NewMetadata> {
  const { count, firstId = 1, replicationFactor = 1, excludedTopics = [] } = shape;
  const newer = explainNewerVersion(old);
  if (newer !== undefined) throw new RestoreError(newer);
  if (replicationFactor > count)
    throw new RestoreError(
      `a replication factor of ${replicationFactor} needs ${replicationFactor} brokers, but the cluster gets only ${count}`,
    );
  const unknown = excludedTopics.find((name) => old.topics.byName(name) === undefined);
  if (unknown !== undefined) throw new RestoreError(`cannot exclude the topic ${unknown}, because the restore point has no such topic`);

  const firstProducerId = old.nextProducerId + skippedProducerIds + BigInt(random.below(producerIdBlocks.count)) * producerIdBlocks.size;
  const nextProducerId = firstProducerId + BigInt(transactionCount);
  const brokers = Array.from({ length: count }, (_, index) => newBroker(firstId + index, random));
  const configs = new EffectiveConfigs({ nodeId: -1 });
  const topics = old.topics.all().filter(({ name }) => !excludedTopics.includes(name));
  const kept = findMissingDefaults(topicDefaults, old, shape);
  const keepsOffsetsLonger = !shape.properties?.has(offsetsRetention) && offsetsRetentionMinutes > configs.broker(old, offsetsRetention);
  const image = applyRecords([
    ...imageToRecords(old).filter((record) => isKept(record, excludedTopics)),
    ...topics.flatMap(({ name }) => topicDefaultRecords(name, kept, old)),
    ...brokers.map(brokerRecord),
    { name: 'ProducerIdsRecord', value: { brokerId: -1, brokerEpoch: -1n, nextProducerId } },
    ...clusterConfigRecords(old, 'bucket.take.over', takeOver),
    // Store bucket.retention.ms as a cluster config, because the old cluster may have set it only as a command-line flag. With a shorter
    // retention, the new cluster would delete restore points.
    ...(retentionMs > configs.broker(old, 'bucket.retention.ms')
      ? clusterConfigRecords(old, 'bucket.retention.ms', String(retentionMs))
      : []),
    ...(keepsOffsetsLonger ? clusterConfigRecords(old, offsetsRetention, String(offsetsRetentionMinutes)) : []),
  ]);
  const empty = { image, configs };
  const factorOf = (topic: TopicImage) => chooseReplicationFactor(topic, old, empty, shape);
  const running = applyToView(empty, yield* placeTopics(topics, factorOf, image));
  const stopped = applyToView(running, yield* fencingRecords(running, brokers, { inControlledShutdown: 1 }));
  const notes = describeReplication(topics, factorOf, old, shape);
  if (kept.length > 0)
    notes.push(
      `The old brokers had set ${kept.map(([name, value]) => `${name}=${value}`).join(' and ')} for all topics. The restored topics keep that as their own config. New topics get the defaults of the new brokers.`,
    );
  if (keepsOffsetsLonger)
    notes.push(
      `The old brokers had set ${offsetsRetention}=${offsetsRetentionMinutes}. The cluster keeps that as its own config, which overrides --config.`,
    );
  return { image: stopped.image, firstProducerId, notes };
}

/**
 * Finds the topic defaults of the old cluster that the new brokers would lack. A value that the operator has set on the new brokers takes
 * precedence.
 */
function findMissingDefaults(defaults: ReadonlyMap<string, string>, old: MetadataImage, { properties }: ClusterShape): [string, string][] {
  const configs = new EffectiveConfigs({ nodeId: -1, ...(properties && { properties }) });
  return [...defaults].filter(([name, value]) => {
    const fallback = configs.configFallbacks(old, topicConfigs.get(name)!)[0]!;
    return fallback.source !== 'static' && fallback.value !== value;
  });
}

function topicDefaultRecords(topic: string, defaults: readonly [string, string][], old: MetadataImage): MetadataRecord[] {
  const missing = isInternalTopic(topic) ? [] : defaults.filter(([name]) => !old.configs.of('topic', topic).has(name));
  return missing.map(([name, value]) => ({
    name: 'ConfigRecord',
    value: { resourceType: configResourceCodes.topic, resourceName: topic, name, value },
  }));
}

/**
 * Creates the registration of a new broker. Without a registration, the controller would assume an unclean shutdown at the broker's first
 * start, and would add replicas to the broker.
 */
function newBroker(id: number, random: Random): BrokerImage {
  return {
    id,
    epoch: initialBrokerEpoch,
    incarnationId: random.uuid(),
    endpoints: [{ name: 'PLAINTEXT', securityProtocol: 0, ...unknownAddress }],
    features: supportedFeatures.map(({ name, minVersion: min, maxVersion: max }) => ({ name, min, max })),
    rack: null,
    fenced: false,
    inControlledShutdown: false,
    isMigratingZkBroker: false,
    directories: [random.uuid()],
    cordonedDirectories: null,
    hasSlowDisk: false,
  };
}

/** Whether a metadata record is copied to the new cluster. False for every record that refers to the old brokers. */
function isKept({ name, value }: MetadataRecord, excludedTopics: readonly string[]): boolean {
  if (name === 'RegisterBrokerRecord' || name === 'RegisterControllerRecord' || name === 'TopicRecord' || name === 'PartitionRecord')
    return false;
  if (name !== 'ConfigRecord') return true;
  if (isControllerConfig(value.name) || value.name.includes('.replication.throttled.')) return false;
  if (value.resourceType === configResourceCodes.broker) return value.resourceName === '';
  return value.resourceType !== configResourceCodes.topic || !excludedTopics.includes(value.resourceName);
}

function chooseReplicationFactor(topic: TopicImage, old: MetadataImage, view: MetadataView, shape: ClusterShape): number {
  const before = oldReplicationFactor(topic);
  const internal = internalReplicationFactor(view, topic.name);
  if (internal === undefined) return shape.replicationFactor ?? Math.min(before, shape.count);
  const wasLimitedByBrokers = before === old.brokers.all().length;
  return Math.min(wasLimitedByBrokers ? Math.max(before, internal) : before, shape.count);
}

function oldReplicationFactor({ partitions }: TopicImage): number {
  return partitions.reduce((max, partition) => Math.max(max, replicationFactorOf(partition)), 1);
}

function* placeTopics(
  topics: readonly TopicImage[],
  factorOf: (topic: TopicImage) => number,
  image: MetadataImage,
): Steps<MetadataRecord[]> {
  const brokers = image.brokers.all().map(({ id, rack }) => ({ id, rack, live: true }));
  const counts = new ReplicaCounts();
  const records: MetadataRecord[] = [];
  for (const topic of topics) {
    const { id: topicId, name, partitions } = topic;
    const placed = placeReplicas({ count: partitions.length, replicationFactor: factorOf(topic) }, brokers, counts);
    records.push({ name: 'TopicRecord', value: { name, topicId } });
    for (const { partition: partitionId, leaderEpoch } of partitions) {
      const replicas: number[] = placed.next().value;
      counts.add(replicas);
      const state = { ...initialPartitionState(replicas, replicas, image), leaderEpoch: leaderEpoch + skippedLeaderEpochs };
      records.push({ name: 'PartitionRecord', value: { ...state, topicId, partitionId } });
      yield;
    }
  }
  return records;
}

function describeReplication(
  topics: readonly TopicImage[],
  factorOf: (topic: TopicImage) => number,
  old: MetadataImage,
  { count, replicationFactor }: ClusterShape,
): string[] {
  if (replicationFactor !== undefined) return [];
  const lowered = topics.filter((topic) => factorOf(topic) < oldReplicationFactor(topic)).length;
  if (lowered > 0)
    return [
      `The replication factor of ${pluralize(lowered, 'topic')} is lowered to ${count}, the number of brokers. A higher min.insync.replicas counts as ${count}.`,
    ];
  const single = topics.filter((topic) => factorOf(topic) === 1).length;
  if (single === 0 || count === 1 || old.brokers.all().length > 1) return [];
  return [
    `The backup is of one broker, so the replication factor of ${pluralize(single, 'topic')} stays 1. Use --replication-factor for more.`,
  ];
}
