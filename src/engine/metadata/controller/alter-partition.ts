import type { ErrorName } from '#protocol';
import { type AlterPartitionRequest, type AlterPartitionResponseInput, alterPartition as api } from '#protocol/apis/alter-partition.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { PartitionImage, TopicImage } from '../image/image.ts';
import { applyPartitionChange, noLeaderChange } from '../image/image-builder.ts';
import { isReassigning } from './alter-partition-reassignments.ts';
import { defineControllerApi } from './controller-api.ts';
import { changePartition, hasReplicaDirectory, partitionChange } from './partition-change.ts';
import { type ControllerState, canWriteTo, type Decision, isActive } from './state.ts';

type RequestedPartition = AlterPartitionRequest['topics'][number]['partitions'][number];
type Row = AlterPartitionResponseInput['topics'][number]['partitions'][number];
type IsrMember = { readonly brokerId: number; readonly brokerEpoch: bigint };

/**
 * AlterPartition: changes the ISR of partitions at the request of their leader (KIP-497). Rejects requests with an old leader epoch or
 * partition epoch. A replica can join the ISR only if its broker is unfenced, and has not restarted since the replica caught up (KIP-841,
 * KIP-903; P6). Unlike in Kafka, a leader can step down by omitting itself from the new ISR. A leader also uses this request to end a
 * leadership handover.
 * @param version request version; since version 3 the ISR contains broker epochs
 */
export function alterPartition(
  state: ControllerState,
  request: AlterPartitionRequest,
  version: number,
): Decision<AlterPartitionResponseInput> {
  if (state.image.brokers.get(request.brokerId)?.epoch !== request.brokerEpoch) {
    return { records: [], response: { throttleTimeMs: 0, errorCode: 'STALE_BROKER_EPOCH', topics: [] } };
  }
  const records: MetadataRecord[] = [];
  const decided = new Set<PartitionImage>();
  const topics = request.topics.map(({ topicId, partitions }) => {
    const topic = state.image.topics.byId(topicId);
    const rows = partitions.map((requested): Row => {
      if (topic === undefined) return rejectedPartition(requested, 'UNKNOWN_TOPIC_ID');
      const partition = topic.partitions[requested.partitionIndex];
      if (partition === undefined) return rejectedPartition(requested, 'UNKNOWN_TOPIC_OR_PARTITION');
      const isr = version >= 3 ? requested.newIsrWithEpochs : requested.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1n }));
      const error = decided.has(partition)
        ? 'INVALID_UPDATE_VERSION'
        : findIsrChangeError(state, request.brokerId, topic.name, partition, requested, isr);
      if (error !== undefined) return rejectedPartition(requested, error);
      decided.add(partition);
      return changeIsr(state, topic, partition, requested, isr, records);
    });
    return { topicId, partitions: rows };
  });
  if (records.length === 0 && topics.some(({ partitions }) => partitions.some(confirmsIsr)))
    records.push({ name: 'NoOpRecord', value: {} });
  return { records, response: { throttleTimeMs: 0, errorCode: 'NONE', topics } };
}

/**
 * True if the response confirms an ISR to the partition leader. Before sending such a response, the controller must commit a record to
 * prove that it is still active. Otherwise, a deposed controller could confirm an ISR that the next controller has already changed (R14,
 * P4).
 */
function confirmsIsr({ errorCode }: Row): boolean {
  return errorCode === 'NONE' || errorCode === 'INELIGIBLE_REPLICA' || errorCode === 'INVALID_REQUEST';
}

function rejectedPartition({ partitionIndex }: RequestedPartition, errorCode: ErrorName): Row {
  return { partitionIndex, errorCode, leaderId: 0, leaderEpoch: 0, isr: [], partitionEpoch: 0 };
}

function endsHandover({ successor }: RequestedPartition): boolean {
  return successor !== noLeaderChange;
}

function changeIsr(
  state: ControllerState,
  topic: TopicImage,
  partition: PartitionImage,
  requested: RequestedPartition,
  isr: readonly IsrMember[],
  records: MetadataRecord[],
): Row {
  const target = { isr: isr.map(({ brokerId }) => brokerId), leaderRecoveryState: requested.leaderRecoveryState };
  // Treat all ISR and ELR members as unclean if the leader hands over to a replica outside both sets. That replica has records that the
  // members lack.
  const eligible = [...partition.isr, ...partition.elr];
  const shorter = requested.lacksRecords ? partition.isr : [];
  const uncleanReplicas = target.isr.some((id) => eligible.includes(id)) ? shorter : eligible;
  // Always increment the partition epoch when a leadership handover ends, even if nothing else changes. Otherwise, a delayed duplicate of
  // the request could elect a successor that has fallen behind.
  const record = endsHandover(requested)
    ? (changePartition(state, topic, partition, { handedOverTo: requested.successor }) ??
      partitionChange(topic.id, partition.partition, {}))
    : changePartition(state, topic, partition, { ...target, uncleanReplicas });
  let after = partition;
  if (record?.name === 'PartitionChangeRecord') {
    records.push(record);
    after = applyPartitionChange(partition, record.value);
  }
  // If the ISR change completed a reassignment, the leader must read the new replicas and the new leader from the metadata log.
  if (after.leader !== partition.leader || isReassigning(partition) !== isReassigning(after))
    return rejectedPartition(requested, 'NEW_LEADER_ELECTED');
  return {
    partitionIndex: partition.partition,
    errorCode: 'NONE',
    leaderId: after.leader,
    leaderEpoch: after.leaderEpoch,
    isr: [...after.isr],
    leaderRecoveryState: after.leaderRecoveryState,
    partitionEpoch: after.partitionEpoch,
  };
}

/**
 * Validates an ISR change. Returns the error, or undefined if the change is valid. The error is NOT_CONTROLLER if the request has a higher
 * leader epoch or partition epoch than this node's metadata.
 */
function findIsrChangeError(
  state: ControllerState,
  brokerId: number,
  topic: string,
  partition: PartitionImage,
  requested: RequestedPartition,
  isr: readonly IsrMember[],
): ErrorName | undefined {
  if (requested.leaderEpoch > partition.leaderEpoch || requested.partitionEpoch > partition.partitionEpoch) return 'NOT_CONTROLLER';
  if (requested.leaderEpoch < partition.leaderEpoch) return 'FENCED_LEADER_EPOCH';
  if (brokerId !== partition.leader) return 'INVALID_REQUEST';
  if (requested.partitionEpoch < partition.partitionEpoch) return 'INVALID_UPDATE_VERSION';
  if (endsHandover(requested)) return undefined;
  const ids = isr.map((member) => member.brokerId);
  if (new Set(ids).size !== ids.length || !ids.every((id) => partition.replicas.includes(id))) return 'INVALID_REQUEST';
  if (ids.length === 0) return 'INVALID_REQUEST';
  if (requested.leaderRecoveryState !== 0 && requested.leaderRecoveryState !== 1) return 'INVALID_REQUEST';
  if (requested.leaderRecoveryState === 1 && (ids.some((id) => id !== brokerId) || partition.leaderRecoveryState === 0))
    return 'INVALID_REQUEST';
  return isr.every((member) => mayBeInIsr(state, topic, partition, member)) ? undefined : 'INELIGIBLE_REPLICA';
}

/**
 * True if a replica may be in the new ISR. A replica with a full disk may stay in the ISR, but must not join it. If a replica has lost its
 * log, its broker must first report the directory of the new log. Otherwise, the ISR would contain a replica that cannot become leader.
 */
function mayBeInIsr(state: ControllerState, topic: string, partition: PartitionImage, { brokerId, brokerEpoch }: IsrMember): boolean {
  const broker = state.image.brokers.get(brokerId);
  if (!isActive(broker) || (brokerEpoch !== -1n && brokerEpoch !== broker.epoch)) return false;
  return partition.isr.includes(brokerId) || (canWriteTo(topic, broker) && hasReplicaDirectory(broker, partition));
}

export const alterPartitionApi = defineControllerApi({
  api,
  versions: '2-3',
  access: 'broker',
  sender: ({ brokerId }) => brokerId,
  decide: (state, request, { version }) => alterPartition(state, request, version),
});
