import { asKafkaError, KafkaError } from '#protocol';
import {
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponseInput,
  alterPartitionReassignments as api,
} from '#protocol/apis/alter-partition-reassignments.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { type PartitionImage, replicationFactorOf, type TopicImage } from '../image/image.ts';
import { defineControllerApi } from './controller-api.ts';
import { checkAssignment } from './new-topic.ts';
import { changePartition, type Election, type MetadataView } from './partition-change.ts';
import type { ControllerState, Decision } from './state.ts';

/**
 * Starts, changes or cancels partition reassignments (KIP-455). During a reassignment, the partition has both its old and its new replicas.
 * {@link changePartition} removes the old replicas when all new replicas are in sync.
 */
export function alterPartitionReassignments(
  state: ControllerState,
  request: AlterPartitionReassignmentsRequest,
): Decision<AlterPartitionReassignmentsResponseInput> {
  const records: MetadataRecord[] = [];
  const seen = new Set<PartitionImage>();
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, replicas }) => {
      try {
        const topic = state.image.topics.byName(name);
        const partition = topic?.partitions[partitionIndex];
        if (topic === undefined || partition === undefined) {
          throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `partition ${escapeUserInput(name)}-${partitionIndex} does not exist`);
        }
        if (seen.has(partition))
          throw new KafkaError('INVALID_REQUEST', `the request contains partition ${name}-${partitionIndex} more than once`);
        const record =
          replicas === null
            ? cancelReassignment(state, topic, partition)
            : startReassignment(state, topic, partition, replicas, request.allowReplicationFactorChange);
        seen.add(partition);
        if (record !== undefined) records.push(record);
        return { partitionIndex, errorCode: 'NONE' as const, errorMessage: null };
      } catch (thrown) {
        const error = asKafkaError(thrown);
        return { partitionIndex, errorCode: error.errorName, errorMessage: error.message };
      }
    }),
  }));
  const { allowReplicationFactorChange } = request;
  return { records, response: { throttleTimeMs: 0, allowReplicationFactorChange, errorCode: 'NONE', errorMessage: null, responses } };
}

/** True while replicas are being added to the partition or removed from it. */
export function isReassigning({ addingReplicas, removingReplicas }: PartitionImage): boolean {
  return addingReplicas.length + removingReplicas.length > 0;
}

function startReassignment(
  state: ControllerState,
  topic: TopicImage,
  partition: PartitionImage,
  target: readonly number[],
  allowReplicationFactorChange: boolean,
): MetadataRecord | undefined {
  checkAssignment(state, partition.partition, target, target.length);
  const replicationFactor = replicationFactorOf(partition);
  if (!allowReplicationFactorChange && target.length !== replicationFactor) {
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `partition ${partition.partition} has ${replicationFactor} replicas, and the request does not allow a change to ${target.length} replicas`,
    );
  }
  return setTargetReplicas(state, topic, partition, target);
}

function cancelReassignment(state: ControllerState, topic: TopicImage, partition: PartitionImage): MetadataRecord | undefined {
  if (!isReassigning(partition))
    throw new KafkaError('NO_REASSIGNMENT_IN_PROGRESS', `partition ${topic.name}-${partition.partition} is not being reassigned`);
  return setTargetReplicas(state, topic, partition, originalReplicas(partition));
}

/** The replicas that a partition has when its reassignment is complete. */
export function targetReplicas({ replicas, removingReplicas }: PartitionImage): readonly number[] {
  return removingReplicas.length === 0 ? replicas : replicas.filter((id) => !removingReplicas.includes(id));
}

/** The replicas that a partition had before its reassignment. */
export function originalReplicas({ replicas, addingReplicas }: PartitionImage): number[] {
  return replicas.filter((id) => !addingReplicas.includes(id));
}

/**
 * Sets the target replicas of a partition. If an earlier reassignment is still adding replicas, removes those that are not in the new
 * target. If one of them is the leader, it must first hand over the leadership. The caller must check that the target has an in-sync
 * replica.
 */
export function reassignmentRecord(
  view: MetadataView,
  topic: TopicImage,
  partition: PartitionImage,
  target: readonly number[],
  election: Election = 'online',
): MetadataRecord | undefined {
  const original = originalReplicas(partition);
  const removingReplicas = partition.replicas.filter((id) => !target.includes(id) && (original.includes(id) || id === partition.leader));
  const replicas = [...target, ...removingReplicas];
  return changePartition(view, topic, partition, {
    replicas,
    addingReplicas: replicas.filter((id) => !original.includes(id)),
    removingReplicas,
    isr: partition.isr.filter((id) => replicas.includes(id)),
    election,
  });
}

/**
 * Creates the record that reassigns a partition to the replicas in `target`.
 * @throws KafkaError INVALID_REPLICA_ASSIGNMENT if the partition would keep no in-sync replica
 */
function setTargetReplicas(state: ControllerState, topic: TopicImage, partition: PartitionImage, target: readonly number[]) {
  const kept = [...target, ...originalReplicas(partition)];
  if (partition.leader !== -1 && !partition.isr.some((id) => kept.includes(id))) {
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      `partition ${partition.partition} would keep no in-sync replica; wait until the current reassignment is complete`,
    );
  }
  return reassignmentRecord(state, topic, partition, target);
}

export const alterPartitionReassignmentsApi = defineControllerApi({
  api,
  versions: '0-1',
  access: 'alter cluster',
  sender: 'client',
  decide: alterPartitionReassignments,
  timeoutMs: ({ timeoutMs }) => timeoutMs,
});
