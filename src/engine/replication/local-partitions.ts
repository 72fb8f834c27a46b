import type { MetadataImage } from '#metadata';
import { KafkaError } from '#protocol';
import type { LogDirectory } from '#storage';
import type { Partition } from './partition.ts';
import type { TopicTraffic } from './topic-traffic.ts';

/** A replica whose log cannot be used. */
export interface OfflineReplica {
  readonly topicId: string;
  readonly index: number;
  /** The error for requests to this replica. */
  readonly failure: KafkaError;
}

export interface LocalPartitionsOptions {
  readonly nodeId: number;
  readonly logDirectory: Pick<LogDirectory, 'state'>;
  /** Returns the latest metadata image; undefined before the first one. */
  readonly image: () => MetadataImage | undefined;
}

/**
 * The replicas on this broker. Finds the replica for a request, or the error that tells the client why it is not available. The {@link
 * ReplicaManager} adds and removes replicas.
 */
export class LocalPartitions {
  /** Traffic counters by topic name. Deleted topics are not included. */
  readonly traffic = new Map<string, TopicTraffic>();
  /**
   * The offline replicas, by {@link replicaKey}. A replica is offline if its log is corrupt, could not be opened, or has committed records
   * that the leader lacks.
   */
  readonly offline = new Map<string, OfflineReplica>();
  readonly #options: LocalPartitionsOptions;
  readonly #byTopic = new Map<string, Map<number, Partition>>();

  constructor(options: LocalPartitionsOptions) {
    this.#options = options;
  }

  /**
   * Finds a partition that this broker leads.
   * @param topicId expected topic id, if known. It prevents access to another topic that now has the same name (M3).
   * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH
   */
  leader(topic: string, index: number, currentLeaderEpoch = -1, topicId?: string): Partition {
    const partition = this.#find(topic, index, topicId);
    partition.checkLeader(currentLeaderEpoch);
    return partition;
  }

  /**
   * Finds a partition that consumers can read on this broker. The broker may be its leader or a follower (KIP-392).
   * @throws KafkaError with the same codes as {@link leader}
   */
  readable(topic: string, index: number, currentLeaderEpoch = -1, topicId?: string): Partition {
    const partition = this.#find(topic, index, topicId);
    partition.checkReplica(currentLeaderEpoch);
    return partition;
  }

  /** Finds a replica, whether it is the leader or a follower. */
  replica(topic: string, index: number): Partition | undefined {
    return this.#byTopic.get(topic)?.get(index);
  }

  /** See {@link Partition.hasLostLease}. If true, Metadata and FindCoordinator responses should not name this broker as the leader. */
  hasLostLease(topic: string, index: number): boolean {
    return this.replica(topic, index)?.hasLostLease ?? false;
  }

  /** All replicas of a topic, in no particular order. */
  ofTopic(topic: string): Iterable<Partition> {
    return this.#byTopic.get(topic)?.values() ?? [];
  }

  /** All replicas, sorted by topic name and partition. */
  all(): Partition[] {
    const names = [...this.#byTopic.keys()].sort();
    return names.flatMap((name) => [...this.ofTopic(name)].sort((a, b) => a.index - b.index));
  }

  /** All replicas, in no particular order. Replicas can be added and removed during the iteration. */
  *[Symbol.iterator](): Iterator<Partition> {
    for (const partitions of this.#byTopic.values()) yield* partitions.values();
  }

  hasTopic(topic: string): boolean {
    return this.#byTopic.has(topic);
  }

  /** Names of the topics that have a replica on this broker. */
  get topics(): Iterable<string> {
    return this.#byTopic.keys();
  }

  add(partition: Partition): void {
    const { topic, index } = partition;
    let partitions = this.#byTopic.get(topic);
    if (partitions === undefined) this.#byTopic.set(topic, (partitions = new Map()));
    partitions.set(index, partition);
  }

  /** Removes a replica, unless a replica of a recreated topic has already replaced it. */
  remove(partition: Partition): void {
    const { topic, index } = partition;
    const partitions = this.#byTopic.get(topic);
    if (partitions?.get(index) !== partition) return;
    partitions.delete(index);
    if (partitions.size === 0) this.#byTopic.delete(topic);
  }

  #find(topic: string, index: number, topicId: string | undefined): Partition {
    const partition = this.replica(topic, index);
    if (partition === undefined || (topicId !== undefined && partition.topicId !== topicId)) throw this.#notFoundError(topic, index);
    return partition;
  }

  #notFoundError(topic: string, index: number): KafkaError {
    const { nodeId, logDirectory, image } = this.#options;
    const topicImage = image()?.topics.byName(topic);
    const partition = topicImage?.partitions[index];
    if (topicImage === undefined || partition === undefined)
      return new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `partition ${index} of topic ${topic} does not exist`);
    if (logDirectory.state === 'offline' && partition.replicas.includes(nodeId))
      return new KafkaError('KAFKA_STORAGE_ERROR', `${topic}-${index} is offline: the data directory of this broker has failed`);
    const offline = this.offline.get(replicaKey(topicImage.id, index));
    if (offline !== undefined) return offline.failure;
    const leader = partition.leader === -1 ? 'currently has no leader' : `is led by broker ${partition.leader}`;
    return new KafkaError('NOT_LEADER_OR_FOLLOWER', `this broker has no open replica of ${topic}-${index}; the partition ${leader}`);
  }
}

/** Identifies a replica on this broker, even if another topic has the same name. */
export function replicaKey(topicId: string, index: number): string {
  return `${topicId}/${index}`;
}
