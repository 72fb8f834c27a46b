import { type Cluster, ifAvailable, type KnownPartition, nameOf } from '#client';
import { isUnderReplicated } from '#metadata';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';

/** Timeout for the controller's response. If there is no controller, a listing waits this long. */
const controllerTimeoutMs = 1_000;

type Replicas = Pick<KnownPartition, 'partition' | 'replicas' | 'isr'>;

/**
 * The running reassignments of a cluster. They are needed to tell a newly added replica from a lagging replica, because both look the same
 * in a Metadata response.
 */
export interface Moves {
  /** The brokers to which a move copies the partition. */
  addingReplicas(topic: string, partition: number): readonly number[];
  /**
   * True if fewer replicas are in sync than the replication factor. Replicas that a move is still adding do not make a partition
   * under-replicated.
   */
  isUnderReplicated(topic: string, partition: Replicas): boolean;
}

/** True if a replica is outside the ISR. Only such a partition needs {@link readMoves}. */
export function hasReplicaOutsideIsr({ replicas, isr }: Pick<Replicas, 'replicas' | 'isr'>): boolean {
  return isr.length < replicas.length;
}

/**
 * Finds the running moves. The result is empty if there is no controller, or if the client lacks DESCRIBE on the cluster.
 * @param isNeeded false to skip the request
 */
export async function readMoves(cluster: Cluster, isNeeded: boolean): Promise<Moves> {
  const requested = isNeeded && !cluster.hasLiveMetadata ? await ifAvailable(() => requestAddingReplicas(cluster)) : undefined;
  const addingReplicas = (topic: string, partition: number) =>
    requested?.get(nameOf({ topic, partition })) ?? cluster.metadata.topics.byName(topic)?.partitions[partition]?.addingReplicas ?? [];
  return {
    addingReplicas,
    isUnderReplicated: (topic, { partition, replicas, isr }) =>
      isr.length < replicas.length && isUnderReplicated({ replicas, isr, addingReplicas: addingReplicas(topic, partition) }),
  };
}

async function requestAddingReplicas(cluster: Cluster): Promise<ReadonlyMap<string, readonly number[]>> {
  const limit = { timeoutMs: controllerTimeoutMs };
  const { topics } = await cluster.send('controller', listPartitionReassignments, limit, limit);
  return new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, addingReplicas }) => [nameOf({ topic: name, partition: partitionIndex }), addingReplicas]),
    ),
  );
}
