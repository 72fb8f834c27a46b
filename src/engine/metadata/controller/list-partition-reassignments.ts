import {
  listPartitionReassignments as api,
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponseInput,
} from '#protocol/apis/list-partition-reassignments.ts';
import { isReassigning } from './alter-partition-reassignments.ts';
import { defineControllerApi } from './controller-api.ts';
import type { ControllerState, Decision } from './state.ts';

/** ListPartitionReassignments: returns the ongoing reassignments of the requested partitions, or of all partitions. */
export function listPartitionReassignments(
  state: ControllerState,
  request: ListPartitionReassignmentsRequest,
): Decision<ListPartitionReassignmentsResponseInput> {
  const requested =
    request.topics === null ? undefined : new Map(request.topics.map(({ name, partitionIndexes }) => [name, partitionIndexes]));
  const topics = state.image.topics
    .all()
    .map(({ name, partitions }) => ({
      name,
      partitions: partitions
        .filter((partition) => isReassigning(partition) && (requested === undefined || requested.get(name)?.includes(partition.partition)))
        .map((partition) => ({
          partitionIndex: partition.partition,
          replicas: [...partition.replicas],
          addingReplicas: [...partition.addingReplicas],
          removingReplicas: [...partition.removingReplicas],
        })),
    }))
    .filter(({ partitions }) => partitions.length > 0);
  return { records: [], response: { throttleTimeMs: 0, errorCode: 'NONE', errorMessage: null, topics } };
}

export const listPartitionReassignmentsApi = defineControllerApi({
  api,
  versions: '0',
  access: 'describe cluster',
  sender: 'client',
  decide: listPartitionReassignments,
  timeoutMs: ({ timeoutMs }) => timeoutMs,
});
