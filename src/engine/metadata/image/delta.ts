import { ascending, isSameList } from '#text';
import { IdMap, type Steps } from '#util';
import type { BrokerImage, ConfigResource, MetadataImage, PartitionImage, TopicImage } from './image.ts';

export interface PartitionChange {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
  /** The partition before the change; undefined for a new partition. */
  readonly before: PartitionImage | undefined;
}

export interface BrokerChange {
  readonly id: number;
  readonly before: BrokerImage | undefined;
  readonly after: BrokerImage | undefined;
}

export interface ConfigChange {
  readonly resource: ConfigResource;
  readonly name: string;
}

/**
 * The difference between two consecutive metadata images. A topic that was deleted and recreated is in both lists: in `created` with its
 * new id, and in `deleted` with its old id.
 */
export interface MetadataDelta {
  readonly topics: {
    readonly created: readonly TopicImage[];
    readonly deleted: readonly TopicImage[];
    /** New and changed partitions, including those of created topics. Sorted by topic name and partition number. */
    readonly changedPartitions: readonly PartitionChange[];
  };
  readonly brokers: readonly BrokerChange[];
  readonly configs: readonly ConfigChange[];
}

/**
 * Ids of the topics, brokers and configs that records have changed. Only these topics, brokers and configs are compared, so the cost does
 * not depend on the cluster size.
 */
export interface ChangedIds {
  readonly topicIds: ReadonlySet<string>;
  readonly brokerIds: ReadonlySet<number>;
  /** Config resources by {@link configKey}. */
  readonly configs: ReadonlyMap<string, ConfigChange>;
}

export function configKey(resource: ConfigResource, name: string): string {
  return `${resource} ${name}`;
}

/** Lists all topics, brokers and configs of both images, in order to compare the images completely. */
export function idsInEitherImage(a: ComparedParts, b: ComparedParts): ChangedIds {
  const configs = new IdMap<string, ConfigChange>();
  for (const image of [a, b]) {
    for (const resource of ['topic', 'broker', 'group', 'client-metrics'] as const) {
      for (const name of image.configs.names(resource)) configs.set(configKey(resource, name), { resource, name });
    }
  }
  return {
    topicIds: new Set([a, b].flatMap((image) => image.topics.all().map((topic) => topic.id))),
    brokerIds: new Set([a, b].flatMap((image) => image.brokers.all().map((broker) => broker.id))),
    configs,
  };
}

/** The parts of an image that are compared. No listener needs to know about changes to the other parts. */
type ComparedParts = Pick<MetadataImage, 'topics' | 'brokers' | 'configs'>;

/** Compares two images. @param touched ids of the topics, brokers and configs to compare */
export function* compareImages(before: ComparedParts, after: ComparedParts, touched: ChangedIds): Steps<MetadataDelta> {
  const created: TopicImage[] = [];
  const deleted: TopicImage[] = [];
  const changedPartitions: PartitionChange[] = [];
  for (const { old, topic } of findTopicVersions(before, after, touched.topicIds)) {
    yield;
    if (topic === undefined) {
      if (old !== undefined) deleted.push(old);
      continue;
    }
    if (old === undefined) created.push(topic);
    for (const partition of topic.partitions) {
      yield;
      const previous = old?.partitions[partition.partition];
      if (previous === undefined || !isSamePartition(previous, partition)) changedPartitions.push({ topic, partition, before: previous });
    }
  }
  return {
    topics: { created, deleted, changedPartitions },
    brokers: findChangedBrokers(before, after, touched.brokerIds),
    configs: [...touched.configs.values()]
      .filter(({ resource, name }) => !isSameMap(before.configs.of(resource, name), after.configs.of(resource, name)))
      .sort((a, b) => ascending(configKey(a.resource, a.name), configKey(b.resource, b.name))),
  };
}

function findTopicVersions(before: ComparedParts, after: ComparedParts, ids: ReadonlySet<string>) {
  return [...ids]
    .map((id) => ({ id, old: before.topics.byId(id), topic: after.topics.byId(id) }))
    .map((pair) => ({ ...pair, name: (pair.topic ?? pair.old)?.name ?? '' }))
    .sort((a, b) => ascending(a.name, b.name) || ascending(a.id, b.id));
}

function findChangedBrokers(before: ComparedParts, after: ComparedParts, ids: ReadonlySet<number>): BrokerChange[] {
  const changes: BrokerChange[] = [];
  for (const id of [...ids].sort((a, b) => a - b)) {
    const change = { id, before: before.brokers.get(id), after: after.brokers.get(id) };
    if (change.before !== change.after && JSON.stringify(change.before, bigintToString) !== JSON.stringify(change.after, bigintToString))
      changes.push(change);
  }
  return changes;
}

function bigintToString(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}

function isSamePartition(a: PartitionImage, b: PartitionImage): boolean {
  return (
    a === b ||
    (a.leader === b.leader &&
      a.successor === b.successor &&
      a.leaderEpoch === b.leaderEpoch &&
      a.partitionEpoch === b.partitionEpoch &&
      a.leaderRecoveryState === b.leaderRecoveryState &&
      a.uncleanLeaderEpoch === b.uncleanLeaderEpoch &&
      a.tieredLogStartOffset === b.tieredLogStartOffset &&
      isSameList(a.replicas, b.replicas) &&
      isSameList(a.directories, b.directories) &&
      isSameList(a.isr, b.isr) &&
      isSameList(a.elr, b.elr) &&
      isSameList(a.damagedReplicas, b.damagedReplicas) &&
      isSameList(a.lastKnownElr, b.lastKnownElr) &&
      isSameList(a.addingReplicas, b.addingReplicas) &&
      isSameList(a.removingReplicas, b.removingReplicas))
  );
}

function isSameMap<V>(a: ReadonlyMap<string, V>, b: ReadonlyMap<string, V>): boolean {
  return a === b || (a.size === b.size && [...a].every(([key, value]) => b.get(key) === value));
}
