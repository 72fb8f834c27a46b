import { KafkaError } from '#protocol';
import { electLeaders as api, type ElectLeadersRequest, type ElectLeadersResponseInput } from '#protocol/apis/elect-leaders.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { escapeUserInput } from '../configs/parse.ts';
import type { MetadataImage, PartitionImage, TopicImage } from '../image/image.ts';
import { applyPartitionChange } from '../image/image-builder.ts';
import { defineControllerApi, errorFields } from './controller-api.ts';
import { canLead, changePartition, directoryForNewReplicas, type MetadataView, type PartitionTarget } from './partition-change.ts';
import { type ControllerState, type Decision, isActive } from './state.ts';

type TopicResult = ElectLeadersResponseInput['replicaElectionResults'][number];
type Row = TopicResult['partitionResult'][number];

const [preferred, unclean] = [0, 1] as const;
/**
 * Maximum number of leader changes in one run of the leader balancer. With a higher limit, too many clients would refresh their metadata at
 * once.
 */
const maxRebalancedPartitions = 1000;

/**
 * ElectLeaders: runs a preferred or an unclean leader election. An unclean election gives a leaderless partition any live replica as
 * leader, which can lose records. A request without partitions applies to all partitions. Its response omits those that need no election. A
 * preferred election responds only after the handovers have completed or were cancelled.
 */
export function electLeaders(state: ControllerState, request: ElectLeadersRequest): Decision<ElectLeadersResponseInput> {
  const { electionType } = request;
  if (electionType !== preferred && electionType !== unclean) {
    throw new KafkaError('INVALID_REQUEST', `election type ${electionType} is unknown: 0 is preferred, 1 is unclean`);
  }
  const records: MetadataRecord[] = [];
  const seen = new Set<PartitionImage>();
  const electIn = (name: string, partitionId: number): Row => {
    const topic = state.image.topics.byName(name);
    const partition = topic?.partitions[partitionId];
    if (topic === undefined || partition === undefined) {
      return {
        partitionId,
        errorCode: 'UNKNOWN_TOPIC_OR_PARTITION',
        errorMessage: `partition ${escapeUserInput(name)}-${partitionId} does not exist`,
      };
    }
    const needed = electionType === preferred ? partition.leader !== partition.replicas[0] : partition.leader === -1;
    if (!needed || seen.has(partition)) return { partitionId, errorCode: 'ELECTION_NOT_NEEDED', errorMessage: null };
    seen.add(partition);
    const record = electionType === preferred ? electPreferredLeader(state, topic, partition) : electUncleanLeader(state, topic, partition);
    if (record !== undefined) records.push(record);
    else if (partition.successor !== partition.replicas[0]) return electionError(electionType, partition);
    return { partitionId, errorCode: 'NONE', errorMessage: null };
  };
  const requested = request.topicPartitions ?? listAllPartitions(state);
  const all = requested.map(({ topic, partitions }) => ({ topic, partitionResult: partitions.map((id) => electIn(topic, id)) }));
  const replicaElectionResults = request.topicPartitions === null ? omitUnneededElections(all) : all;
  const response = { throttleTimeMs: 0, errorCode: 'NONE', replicaElectionResults } as const;
  return electionType === preferred
    ? { records, response, finalResponse: (image) => afterHandovers(response, image) }
    : { records, response };
}

/**
 * Completes the response to a preferred election: adds an error for each leadership handover that was cancelled. @returns undefined while a
 * leader is still handing over to its preferred replica
 */
function afterHandovers(response: ElectLeadersResponseInput, image: MetadataImage): ElectLeadersResponseInput | undefined {
  const replicaElectionResults: TopicResult[] = [];
  for (const { topic, partitionResult } of response.replicaElectionResults) {
    const rows: Row[] = [];
    for (const row of partitionResult) {
      const partition = row.errorCode === 'NONE' ? image.topics.byName(topic)?.partitions[row.partitionId] : undefined;
      if (partition !== undefined && partition.successor === partition.replicas[0]) return undefined;
      rows.push(partition === undefined || partition.leader === partition.replicas[0] ? row : electionError(preferred, partition));
    }
    replicaElectionResults.push({ topic, partitionResult: rows });
  }
  return { ...response, replicaElectionResults };
}

/**
 * Makes preferred replicas the leaders again if they are in sync, for up to {@link maxRebalancedPartitions} partitions.
 * @param mayLead called before each election, with the id of the broker that would lead
 */
export function* balanceLeaders(state: ControllerState, mayLead: (brokerId: number) => boolean = () => true): Steps<MetadataRecord[]> {
  const records: MetadataRecord[] = [];
  for (const topic of state.image.topics.all()) {
    for (const partition of topic.partitions) {
      if (records.length >= maxRebalancedPartitions) return records;
      if (partition.leader === -1 || partition.leader === partition.replicas[0]) continue;
      yield;
      const record = electPreferredLeader(state, topic, partition);
      if (record !== undefined && mayLead(partition.replicas[0]!)) records.push(record);
    }
  }
  return records;
}

function electPreferredLeader(view: MetadataView, topic: TopicImage, partition: PartitionImage): MetadataRecord | undefined {
  const record = changePartition(view, topic, partition, { election: 'preferred' });
  if (record?.name !== 'PartitionChangeRecord') return undefined;
  const { leader, successor } = applyPartitionChange(partition, record.value);
  return [leader, successor].includes(partition.replicas[0]!) ? record : undefined;
}

/**
 * Elects a replica that may lack records. Prefers replicas that still have a log. If all live replicas have a lost or corrupt log, elects
 * one of them, which then starts with an empty log.
 */
function electUncleanLeader(view: MetadataView, topic: TopicImage, partition: PartitionImage): MetadataRecord | undefined {
  const targets: PartitionTarget[] = [{ election: 'unclean' }, { election: 'unclean', ...replaceLostDirectories(view, partition) }];
  return targets.map((target) => changePartition(view, topic, partition, target)).find((record) => electedLeader(record) !== -1);
}

function replaceLostDirectories({ image }: MetadataView, partition: PartitionImage): PartitionTarget {
  const emptyReplicas = partition.replicas.filter((id) => isActive(image.brokers.get(id)) && !canLead(image, partition, id));
  return { emptyReplicas, directories: new Map(emptyReplicas.map((id) => [id, directoryForNewReplicas(image.brokers.get(id))])) };
}

/** The leader that a partition change record elects; -1 if none. */
function electedLeader(record: MetadataRecord | undefined): number {
  return record?.name === 'PartitionChangeRecord' ? Math.max(record.value.leader, -1) : -1;
}

function electionError(electionType: number, { partition, replicas }: PartitionImage): Row {
  return electionType === preferred
    ? {
        partitionId: partition,
        errorCode: 'PREFERRED_LEADER_NOT_AVAILABLE',
        errorMessage: `broker ${replicas[0]} is fenced or lags behind the leader, its replica is damaged, or its disk is full or slow`,
      }
    : {
        partitionId: partition,
        errorCode: 'ELIGIBLE_LEADERS_NOT_AVAILABLE',
        errorMessage: `all replicas are on fenced brokers: ${replicas.join(', ')}`,
      };
}

function listAllPartitions(state: ControllerState) {
  return state.image.topics
    .all()
    .map(({ name, partitions }) => ({ topic: name, partitions: partitions.map(({ partition }) => partition) }));
}

function omitUnneededElections(results: readonly TopicResult[]): TopicResult[] {
  return results
    .map(({ topic, partitionResult }) => ({
      topic,
      partitionResult: partitionResult.filter(({ errorCode }) => errorCode !== 'ELECTION_NOT_NEEDED'),
    }))
    .filter(({ partitionResult }) => partitionResult.length > 0);
}

export const electLeadersApi = defineControllerApi({
  api,
  versions: '0-2',
  access: 'alter cluster',
  sender: 'client',
  decide: electLeaders,
  timeoutMs: ({ timeoutMs }) => timeoutMs,
  failed: ({ topicPartitions }, error, version) => {
    // Version 0 of the response has no top-level error. If the request names no partitions, the response cannot contain the error, so close
    // the connection.
    if (version === 0 && topicPartitions === null) return 'close';
    return {
      throttleTimeMs: 0,
      errorCode: version === 0 ? 'NONE' : error.errorName,
      replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
        topic,
        partitionResult: partitions.map((partitionId) => ({ partitionId, ...errorFields(error) })),
      })),
    };
  },
});
