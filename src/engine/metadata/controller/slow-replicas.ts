import { readGoals } from '../configs/goals.ts';
import type { MetadataImage, PartitionImage } from '../image/image.ts';

/** A replica with a slow disk is never removed from an ISR that would then be smaller than this, even with min.insync.replicas=1. */
const minCopies = 2;

export interface SlowReplica {
  readonly brokerId: number;
  readonly topicId: string;
  readonly partition: PartitionImage;
  /** Number of other in-sync replicas that the partition can rely on. */
  readonly othersInSync: number;
  readonly minInsyncReplicas: number;
}

/**
 * Whether a replica belongs in the ISR although its disk is slow. The controller and the leader both follow this rule. While a partition is
 * being moved, every replica that it will keep is needed, because the move may wait until these replicas are in sync (O1).
 */
export function isSlowReplicaNeeded(image: MetadataImage, replica: SlowReplica): boolean {
  const { brokerId, topicId, partition, othersInSync, minInsyncReplicas } = replica;
  if (othersInSync < Math.max(minInsyncReplicas, minCopies) || partition.addingReplicas.includes(brokerId)) return true;
  const { retiring, replicationFactors } = readGoals(image);
  const isLeaving = (id: number) => partition.removingReplicas.includes(id) || retiring.includes(id);
  return !isLeaving(brokerId) && (partition.replicas.some(isLeaving) || replicationFactors.has(topicId));
}
