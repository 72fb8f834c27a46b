import { readGoals } from '../configs/goals.ts';
import type { MetadataImage, PartitionImage } from '../image/image.ts';

/**
 * A replica with a slow disk is removed from the ISR only if at least this many replicas remain. This applies even with
 * min.insync.replicas=1.
 */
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
 * Whether a replica must be in the ISR although its disk is slow. The controller and the leader both apply this rule. During a
 * reassignment, every target replica is needed, because the reassignment may wait until they are in sync (O1).
 */
export function isSlowReplicaNeeded(image: MetadataImage, replica: SlowReplica): boolean {
  const { brokerId, topicId, partition, othersInSync, minInsyncReplicas } = replica;
  if (othersInSync < Math.max(minInsyncReplicas, minCopies) || partition.addingReplicas.includes(brokerId)) return true;
  const { retiring, replicationFactors } = readGoals(image);
  const isLeaving = (id: number) => partition.removingReplicas.includes(id) || retiring.includes(id);
  return !isLeaving(brokerId) && (partition.replicas.some(isLeaving) || replicationFactors.has(topicId));
}
