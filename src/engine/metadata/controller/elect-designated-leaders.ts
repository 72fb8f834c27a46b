import { KafkaError, type RequestOf, type ResponseInput } from '#protocol';
import { electDesignatedLeaders as api } from '#protocol/extensions/offline-partitions.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { MetadataImage, PartitionImage, TopicImage } from '../image/image.ts';
import { defineControllerApi, errorFields, withErrorIfSuccessful } from './controller-api.ts';
import { canLead, changePartition, directoryForNewReplicas } from './partition-change.ts';
import { type ControllerState, type Decision, isActive } from './state.ts';

type Designation = RequestOf<typeof api>['partitions'][number];

/**
 * ElectDesignatedLeaders: elects the replicas that an operator has chosen, even if they lack records. The choice must be based on current
 * metadata. An election fails if the partition has had a leader since the operator read the metadata, or if the chosen broker has restarted
 * since then.
 */
export function electDesignatedLeaders(state: ControllerState, request: RequestOf<typeof api>): Decision<ResponseInput<typeof api>> {
  const records = new Map<PartitionImage, MetadataRecord>();
  const partitions = request.partitions.map((designation) => {
    try {
      const { topic, partition } = findOfflinePartition(state.image, designation);
      if (records.has(partition)) throw new KafkaError('INVALID_REQUEST', 'the request names the partition twice');
      records.set(partition, elect(state, topic, partition, designation));
      return { errorCode: 'NONE' as const };
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      return errorFields(error);
    }
  });
  return { records: [...records.values()], response: { errorCode: 'NONE', partitions } };
}

/**
 * Finds a partition, and checks that it has had no leader since the client read its metadata.
 * @throws KafkaError UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_LEADER_EPOCH, ELECTION_NOT_NEEDED, FENCED_LEADER_EPOCH
 */
export function findOfflinePartition(
  image: MetadataImage,
  { topicId, partition: index, leaderEpoch }: Pick<Designation, 'topicId' | 'partition' | 'leaderEpoch'>,
): { topic: TopicImage; partition: PartitionImage } {
  const topic = image.topics.byId(topicId);
  if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID');
  const partition = topic.partitions[index];
  if (partition === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
  if (leaderEpoch > partition.leaderEpoch) throw new KafkaError('UNKNOWN_LEADER_EPOCH');
  if (partition.leader !== -1) throw new KafkaError('ELECTION_NOT_NEEDED', `broker ${partition.leader} leads the partition now`);
  if (leaderEpoch < partition.leaderEpoch) throw new KafkaError('FENCED_LEADER_EPOCH', 'the partition has had a leader in the meantime');
  return { topic, partition };
}

function elect(
  state: ControllerState,
  topic: TopicImage,
  partition: PartitionImage,
  { leaderId, brokerEpoch }: Designation,
): MetadataRecord {
  const broker = state.image.brokers.get(leaderId);
  if (!partition.replicas.includes(leaderId)) throw new KafkaError('INVALID_REQUEST', `broker ${leaderId} has no replica of the partition`);
  if (!isActive(broker)) throw new KafkaError('ELIGIBLE_LEADERS_NOT_AVAILABLE', `broker ${leaderId} is fenced or shutting down`);
  if (broker.epoch !== brokerEpoch) throw new KafkaError('STALE_BROKER_EPOCH', `broker ${leaderId} has restarted in the meantime`);
  if (broker.directories.length === 0) throw new KafkaError('KAFKA_STORAGE_ERROR', `the data directory of broker ${leaderId} has failed`);
  // Assign a new directory to the replica if its disk was replaced or its log was corrupt. In these cases, the metadata still has the id of
  // a lost directory.
  const directories = new Map(canLead(state.image, partition, leaderId) ? [] : [[leaderId, directoryForNewReplicas(broker)]]);
  return changePartition(state, topic, partition, { designatedLeader: leaderId, directories })!;
}

export const electDesignatedLeadersApi = defineControllerApi({
  api,
  versions: '0',
  access: 'alter cluster',
  sender: 'client',
  decide: electDesignatedLeaders,
  allBrokers: {
    withError: (response, error) => ({ ...response, partitions: response.partitions.map((row) => withErrorIfSuccessful(row, error)) }),
  },
});
