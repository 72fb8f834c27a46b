import { type CoordinatorLog, partitionForKey } from '#coordinators';
import type { BrokerImage, MetadataImage } from '#metadata';
import { KafkaError } from '#protocol';
import type { Partition, ReplicaManager } from '#replication';
import { getOrInsert } from '#util';
import { CoordinatorPartition } from './coordinator-partition.ts';
import type { InternalTopic } from './internal-topics.ts';

/** Called when this broker becomes the leader of a partition of a coordinator's internal topic, and when it loses the leadership. */
export interface LeadershipListener {
  becomeLeader(partition: number, leaderEpoch: number, log: CoordinatorLog): void;
  resign(partition: number): void;
}

/** Coordinator types, with their key types in FindCoordinator requests. */
const coordinatorKinds = {
  group: { keyType: 0, keys: 'groups' },
  transaction: { keyType: 1, keys: 'transactional ids' },
  share: { keyType: 2, keys: 'share groups' },
} as const;

/** Key type of FindCoordinator for partitions of share groups. */
export const shareKeyType = coordinatorKinds.share.keyType;

export type CoordinatorKind = keyof typeof coordinatorKinds;

interface RegisteredCoordinator {
  readonly topic: InternalTopic;
  readonly runtime: LeadershipListener;
}

/**
 * The group and transaction coordinators of this broker. A group or transactional id is managed here if this broker leads its partition of
 * __consumer_offsets or __transaction_state.
 */
export class Coordinators {
  readonly #image: () => MetadataImage;
  readonly #registered = new Map<CoordinatorKind, RegisteredCoordinator>();
  readonly #logs = new WeakMap<Partition, CoordinatorPartition>();

  readonly #partitions: ReplicaManager['partitions'];

  constructor(replicaManager: ReplicaManager, image: () => MetadataImage) {
    this.#image = image;
    this.#partitions = replicaManager.partitions;
    replicaManager.onLeadershipChange((partition, leaderEpoch) => this.#handleLeadershipChange(partition, leaderEpoch));
  }

  /** Registers a coordinator. Must be called before this broker leads any partition. */
  add(kind: CoordinatorKind, topic: InternalTopic, runtime: LeadershipListener): void {
    this.#registered.set(kind, { topic, runtime });
  }

  /**
   * Partition of the internal topic that stores this group or transactional id.
   * @throws KafkaError COORDINATOR_NOT_AVAILABLE
   */
  partitionOf(kind: CoordinatorKind, key: string): number {
    const served = this.#registered.get(kind);
    const found = served === undefined ? undefined : this.#image().topics.byName(served.topic.name);
    if (found === undefined)
      throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `the internal topic for ${coordinatorKinds[kind].keys} does not exist yet; retry`);
    return partitionForKey(key, found.partitions.length);
  }

  /**
   * Finds the broker that coordinates a group or transactional id.
   * @throws KafkaError COORDINATOR_NOT_AVAILABLE if its partition has no leader; INVALID_REQUEST for an unsupported key type
   */
  find(keyType: number, key: string): BrokerImage {
    const kind = coordinatorKindOf(keyType);
    if (kind === undefined)
      throw new KafkaError(
        'INVALID_REQUEST',
        `coordinator key type ${keyType} is not supported: use 0 for groups, 1 for transactional ids or 2 for partitions of share groups`,
      );
    const served = this.#registered.get(kind);
    if (served === undefined)
      throw new KafkaError(
        'COORDINATOR_NOT_AVAILABLE',
        `the coordinator for ${coordinatorKinds[kind].keys} has not started on this broker; retry`,
      );
    const topic = this.#image().topics.byName(served.topic.name);
    if (topic === undefined)
      throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `the internal topic ${served.topic.name} does not exist yet; retry`);
    const index = partitionForKey(key, topic.partitions.length);
    const { leader = -1 } = topic.partitions[index] ?? {};
    const broker = this.#partitions.hasLostLease(topic.name, index) ? undefined : this.#image().brokers.get(leader);
    if (broker === undefined || broker.fenced)
      throw new KafkaError('COORDINATOR_NOT_AVAILABLE', `no coordinator for ${key}: ${topic.name}-${index} has no leader; retry`);
    return broker;
  }

  /** The internal topic for a key type of FindCoordinator; undefined for an unsupported key type. */
  topicOf(keyType: number): InternalTopic | undefined {
    const kind = coordinatorKindOf(keyType);
    return kind === undefined ? undefined : this.#registered.get(kind)?.topic;
  }

  /** The internal topic with this name; undefined if no coordinator uses a topic with this name. */
  internalTopic(name: string): InternalTopic | undefined {
    return [...this.#registered.values()].find(({ topic }) => topic.name === name)?.topic;
  }

  #handleLeadershipChange(partition: Partition, leaderEpoch: number | undefined): void {
    for (const { topic, runtime } of this.#registered.values()) {
      if (topic.name !== partition.topic) continue;
      if (leaderEpoch === undefined) runtime.resign(partition.index);
      else runtime.becomeLeader(partition.index, leaderEpoch, this.#coordinatorLogOf(partition));
    }
  }

  #coordinatorLogOf(partition: Partition): CoordinatorPartition {
    return getOrInsert(this.#logs, partition, () => new CoordinatorPartition(partition));
  }
}

function coordinatorKindOf(keyType: number): CoordinatorKind | undefined {
  return (Object.keys(coordinatorKinds) as CoordinatorKind[]).find((kind) => coordinatorKinds[kind].keyType === keyType);
}
