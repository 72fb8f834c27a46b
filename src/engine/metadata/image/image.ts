import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { ConfigTexts } from '../configs/read.ts';
import { type AclImage, Acls } from './acls.ts';
import { type ClientQuotasImage, ClientQuotasMap } from './client-quotas.ts';
import { PersistentMap } from './persistent-map.ts';
import { ScramCredentials, type ScramCredentialsImage } from './scram-credentials.ts';

export interface PartitionImage {
  readonly partition: number;
  /** Ids of the brokers with a replica. The first broker is the preferred leader. */
  readonly replicas: readonly number[];
  /** Data directory ids of the replicas, in the same order as `replicas`. */
  readonly directories: readonly string[];
  readonly isr: readonly number[];
  /** Eligible leader replicas outside the ISR (KIP-966). */
  readonly elr: readonly number[];
  readonly lastKnownElr: readonly number[];
  readonly addingReplicas: readonly number[];
  readonly removingReplicas: readonly number[];
  /** Broker id of the leader; -1 if the partition has none. */
  readonly leader: number;
  /** The in-sync replica to which the leader should hand the partition over; -1 if no change of the leader is planned. */
  readonly successor: number;
  /** The replicas whose log has damaged records. Such a replica leads only if no intact replica can. */
  readonly damagedReplicas: readonly number[];
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  /** 1 if the leader is recovering after an unclean leader election, otherwise 0. */
  readonly leaderRecoveryState: number;
  /**
   * The leader epoch of the last unclean election that an operator has allowed. Followers may truncate committed records of earlier epochs.
   * -1 if there was no such election, or if all replicas have caught up since.
   */
  readonly uncleanLeaderEpoch: number;
  /**
   * The log start offset of a tiered partition, whose oldest records may exist only in the bucket. {@link notTiered} for all other
   * partitions.
   */
  readonly tieredLogStartOffset: bigint;
}

export const notTiered = -1n;

/** Replication factor of a partition. Does not count replicas that a reassignment is adding. */
export function replicationFactorOf({ replicas, addingReplicas }: Pick<PartitionImage, 'replicas' | 'addingReplicas'>): number {
  return replicas.length - addingReplicas.length;
}

/**
 * True if the ISR is smaller than the replication factor. As in Apache Kafka, replicas that a reassignment is still adding do not make a
 * partition under-replicated.
 */
export function isUnderReplicated(partition: Pick<PartitionImage, 'replicas' | 'addingReplicas' | 'isr'>): boolean {
  return partition.isr.length < replicationFactorOf(partition);
}

export interface TopicImage {
  readonly name: string;
  readonly id: string;
  /** All partitions of the topic, in order of their partition numbers. */
  readonly partitions: readonly PartitionImage[];
}

export interface EndpointImage {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly securityProtocol: number;
}

export interface FeatureRange {
  readonly name: string;
  readonly min: number;
  readonly max: number;
}

export interface BrokerImage {
  readonly id: number;
  /** Broker epoch, which increases with each registration. */
  readonly epoch: bigint;
  /** Id of the broker process, which changes with each restart. */
  readonly incarnationId: string;
  readonly endpoints: readonly EndpointImage[];
  readonly features: readonly FeatureRange[];
  readonly rack: string | null;
  /** True if the broker is fenced. A fenced broker leads no partitions, and clients do not see it. */
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly isMigratingZkBroker: boolean;
  /** Ids of the data directories that are online. */
  readonly directories: readonly string[];
  /** Ids of directories with a full or hung disk (KIP-1066); null if the broker does not report them. */
  readonly cordonedDirectories: readonly string[] | null;
  /**
   * True if the broker's disk is much slower than those of the other brokers. Such a broker is a leader or an ISR member only for
   * partitions that need it.
   */
  readonly hasSlowDisk: boolean;
}

/** True if the disks of all data directories are full or hung (cordoned). The broker still serves reads. */
export function areAllDirectoriesCordoned({ directories, cordonedDirectories }: BrokerImage): boolean {
  return cordonedDirectories !== null && directories.length > 0 && directories.every((id) => cordonedDirectories.includes(id));
}

export type ConfigResource = 'topic' | 'broker' | 'group' | 'client-metrics';

/** Kafka's codes of config resource types. */
export const configResourceCodes: Readonly<Record<ConfigResource, number>> = { topic: 2, broker: 4, 'client-metrics': 16, group: 32 };

/** Kafka's config resource type for broker loggers. Log levels are not stored in the metadata log. */
export const brokerLoggerCode = 8;

/** Converts the config resource type of a request. Returns undefined for an unknown code. */
export function toConfigResource(code: number): ConfigResource | undefined {
  return (Object.keys(configResourceCodes) as ConfigResource[]).find((resource) => configResourceCodes[resource] === code);
}

export interface TopicsImage {
  readonly size: number;
  byName(name: string): TopicImage | undefined;
  byId(id: string): TopicImage | undefined;
  /** Sorted by name. */
  all(): readonly TopicImage[];
}

export interface BrokersImage {
  get(id: number): BrokerImage | undefined;
  /** Sorted by id. */
  all(): readonly BrokerImage[];
}

export interface ConfigsImage {
  /** The configs that are set for a resource. Configs for all brokers are stored under the resource `broker` with an empty name. */
  of(resource: ConfigResource, name: string): ConfigTexts;
  /** Sorted names of all resources for which configs are set. */
  names(resource: ConfigResource): readonly string[];
}

/** The cluster metadata at one offset of the metadata log. Immutable: each batch of records creates a new image. */
export interface MetadataImage {
  /** Offset of the last applied record; -1 if there is none. */
  readonly offset: bigint;
  /** Leader epoch of the last applied record. */
  readonly leaderEpoch: number;
  /** When the last applied batch was appended, in milliseconds since 1970. */
  readonly timestamp: number;
  readonly topics: TopicsImage;
  readonly brokers: BrokersImage;
  readonly configs: ConfigsImage;
  /** Finalized level of each feature, sorted by name. */
  readonly features: ReadonlyMap<string, number>;
  /** First producer id of the next block to allocate. */
  readonly nextProducerId: bigint;
  readonly acls: AclImage;
  readonly scramCredentials: ScramCredentialsImage;
  readonly clientQuotas: ClientQuotasImage;
  /** Records that this version stores but does not use, such as delegation tokens and controller registrations. */
  readonly unusedRecords: PersistentMap<string, MetadataRecord>;
}

const noConfigs: ReadonlyMap<string, string> = new Map();

export class TopicsMap implements TopicsImage {
  static readonly empty = new TopicsMap(PersistentMap.empty(), PersistentMap.empty());
  readonly #byName: PersistentMap<string, TopicImage>;
  readonly #byId: PersistentMap<string, TopicImage>;

  private constructor(byName: PersistentMap<string, TopicImage>, byId: PersistentMap<string, TopicImage>) {
    this.#byName = byName;
    this.#byId = byId;
  }

  get size(): number {
    return this.#byId.size;
  }

  byName(name: string): TopicImage | undefined {
    return this.#byName.get(name);
  }

  byId(id: string): TopicImage | undefined {
    return this.#byId.get(id);
  }

  all(): readonly TopicImage[] {
    return this.#byName.values();
  }

  with(topic: TopicImage): TopicsMap {
    return new TopicsMap(this.#byName.set(topic.name, topic), this.#byId.set(topic.id, topic));
  }

  /** Adds or replaces many topics at once. This is faster than {@link with} for each of them. */
  withAll(topics: readonly TopicImage[]): TopicsMap {
    return new TopicsMap(
      this.#byName.with(topics.map((topic) => [topic.name, topic])),
      this.#byId.with(topics.map((topic) => [topic.id, topic])),
    );
  }

  without(topic: TopicImage): TopicsMap {
    const named = this.#byName.get(topic.name);
    return new TopicsMap(named?.id === topic.id ? this.#byName.delete(topic.name) : this.#byName, this.#byId.delete(topic.id));
  }
}

export class Brokers implements BrokersImage {
  static readonly empty = new Brokers(PersistentMap.empty());
  readonly #byId: PersistentMap<number, BrokerImage>;

  private constructor(byId: PersistentMap<number, BrokerImage>) {
    this.#byId = byId;
  }

  get(id: number): BrokerImage | undefined {
    return this.#byId.get(id);
  }

  all(): readonly BrokerImage[] {
    return this.#byId.values();
  }

  with(broker: BrokerImage): Brokers {
    return new Brokers(this.#byId.set(broker.id, broker));
  }

  without(id: number): Brokers {
    return new Brokers(this.#byId.delete(id));
  }
}

export class Configs implements ConfigsImage {
  static readonly empty = new Configs(new Map());
  readonly #byResource: ReadonlyMap<ConfigResource, PersistentMap<string, ReadonlyMap<string, string>>>;

  private constructor(byResource: ReadonlyMap<ConfigResource, PersistentMap<string, ReadonlyMap<string, string>>>) {
    this.#byResource = byResource;
  }

  of(resource: ConfigResource, name: string): ReadonlyMap<string, string> {
    return this.#byResource.get(resource)?.get(name) ?? noConfigs;
  }

  names(resource: ConfigResource): readonly string[] {
    return this.#byResource.get(resource)?.keys() ?? [];
  }

  /** Replaces all configs of a resource. An empty map deletes them. */
  with(resource: ConfigResource, name: string, values: ReadonlyMap<string, string>): Configs {
    const old = this.#byResource.get(resource) ?? PersistentMap.empty<string, ReadonlyMap<string, string>>();
    return new Configs(new Map(this.#byResource).set(resource, values.size === 0 ? old.delete(name) : old.set(name, values)));
  }
}

/** The metadata of a new cluster, before the first record. */
export const emptyImage: MetadataImage = {
  offset: -1n,
  leaderEpoch: 0,
  timestamp: 0,
  topics: TopicsMap.empty,
  brokers: Brokers.empty,
  configs: Configs.empty,
  features: new Map(),
  nextProducerId: 0n,
  acls: Acls.empty,
  scramCredentials: ScramCredentials.empty,
  clientQuotas: ClientQuotasMap.empty,
  unusedRecords: PersistentMap.empty(),
};
