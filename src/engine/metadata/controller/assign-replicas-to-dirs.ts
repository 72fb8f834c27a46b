import type { ErrorName } from '#protocol';
import {
  type AssignReplicasToDirsRequest,
  type AssignReplicasToDirsResponseInput,
  assignReplicasToDirs as api,
} from '#protocol/apis/assign-replicas-to-dirs.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { isReservedDirectory, lostDirectory } from '../image/directory-ids.ts';
import type { BrokerImage, PartitionImage } from '../image/image.ts';
import { defineControllerApi } from './controller-api.ts';
import { isLastEligibleReplica } from './new-incarnation.ts';
import { changePartition, hasReplicaDirectory, type PartitionTarget } from './partition-change.ts';
import type { ControllerState, Decision } from './state.ts';

/**
 * AssignReplicasToDirs: stores the data directory of each replica in the metadata (KIP-858).
 * For a corrupt log, the broker reports Kafka's reserved id for lost directories. The replica then leaves the ISR and the ELR, and cannot
 * become leader. If the broker later reports a healthy directory, the replica has restarted with an empty log.
 * The last eligible leader replica of a partition is an exception. It stays in the ELR, and its broker never empties its log. For this
 * replica, a healthy directory means that the original log is intact, so the replica can lead again.
 */
export function assignReplicasToDirs(
  state: ControllerState,
  request: AssignReplicasToDirsRequest,
): Decision<AssignReplicasToDirsResponseInput> {
  const broker = state.image.brokers.get(request.brokerId);
  if (broker === undefined || broker.epoch !== request.brokerEpoch) {
    return { records: [], response: { throttleTimeMs: 0, errorCode: 'STALE_BROKER_EPOCH', directories: [] } };
  }
  const records: MetadataRecord[] = [];
  const seen = new Set<PartitionImage>();
  const directories = request.directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => {
        const errorCode = assign(topicId, partitionIndex, id);
        return { partitionIndex, errorCode };
      }),
    })),
  }));
  return { records, response: { throttleTimeMs: 0, errorCode: 'NONE', directories } };

  function assign(topicId: string, partitionIndex: number, directory: string): ErrorName {
    const topic = state.image.topics.byId(topicId);
    if (topic === undefined) return 'UNKNOWN_TOPIC_ID';
    const partition = topic.partitions[partitionIndex];
    if (partition === undefined) return 'UNKNOWN_TOPIC_OR_PARTITION';
    if (!partition.replicas.includes(broker!.id)) return 'NOT_LEADER_OR_FOLLOWER';
    if (seen.has(partition) || (isReservedDirectory(directory) && directory !== lostDirectory)) return 'INVALID_REQUEST';
    const target = findPartitionTarget(broker!, partition, directory);
    if (target === undefined) return 'ELIGIBLE_LEADERS_NOT_AVAILABLE';
    seen.add(partition);
    const record = changePartition(state, topic, partition, target);
    if (record !== undefined) records.push(record);
    return 'NONE';
  }
}

/**
 * Returns the partition changes to make when a broker reports the data directory of its replica. Returns undefined if the last eligible
 * leader replica now has an empty log in a different directory. The metadata then keeps the old directory. An operator can restore that
 * directory, or accept data loss with an unclean election.
 */
function findPartitionTarget(broker: BrokerImage, partition: PartitionImage, directory: string): PartitionTarget | undefined {
  const directories = new Map([[broker.id, directory]]);
  const isOnline = broker.directories.includes(directory);
  if (isOnline && hasReplicaDirectory(broker, partition)) return { directories };
  const isLast = isLastEligibleReplica(partition, broker.id);
  if (isOnline && isLast)
    return partition.directories[partition.replicas.indexOf(broker.id)] === lostDirectory ? { directories } : undefined;
  return {
    directories,
    isr: partition.isr.filter((id) => id !== broker.id),
    emptyReplicas: isLast ? [] : [broker.id],
  };
}

export const assignReplicasToDirsApi = defineControllerApi({
  api,
  versions: '0',
  access: 'broker',
  sender: ({ brokerId }) => brokerId,
  decide: assignReplicasToDirs,
});
