import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import type { RecordHistory } from '../checkers/record-history.ts';
import type { AdminAction } from '../plan/plan.ts';
import { fetchRecords } from './fetching.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** A topic that an administrator changes. The actions update the expected number of partitions, which is checked at the end of the run. */
export interface AdministeredTopic {
  readonly name: string;
  readonly replicationFactor: number;
  /** The highest number of partitions that a broker has confirmed. The topic must have at least as many. */
  minPartitions: number;
  /** The highest number of partitions that was requested. The topic must not have more. */
  maxPartitions: number;
}

export interface ActionContext {
  readonly client: SimulatedClient;
  readonly history: RecordHistory;
  readonly brokers: number;
}

type TopicAction = (topic: AdministeredTopic, context: ActionContext) => Promise<void>;

const requestTimeoutMs = 3000;
const topicResourceType = 2;
const setOperation = 0;

/**
 * Administrative actions on one topic, without retries. If an action gets no response, the final checks accept the topic with and without
 * the change.
 */
export const topicActions: Readonly<
  Record<Exclude<AdminAction, 'delete-topic' | 'create-anew' | 'create-again' | 'alter-total-size'>, TopicAction>
> = {
  async 'delete-records'({ name }, { client, history }) {
    const found = await client.findTopic(name);
    const partition = client.random.below(found?.partitions.length ?? 1);
    const leader = found?.partitions[partition]?.leader;
    if (found === undefined || leader === undefined) return;
    const { topicId } = found;
    const seen = await fetchRecords(client, history, leader, { topicId, partition, fetchOffset: 0n });
    if (seen === undefined || seen.highWatermark <= 0n) return;
    const offset = BigInt(client.random.below(Number(seen.highWatermark) + 1));
    history.recordDeletion(topicId, partition, offset);
    const partitions = [{ partitionIndex: partition, offset }];
    await client.send(leader, deleteRecords, { topics: [{ name, partitions }], timeoutMs: requestTimeoutMs });
  },

  async 'add-partitions'(topic, { client }) {
    const count = topic.maxPartitions + 1;
    if (count > 6) return;
    topic.maxPartitions = count;
    const response = await client.send(client.chooseBroker(), createPartitions, {
      topics: [{ name: topic.name, count, assignments: null }],
      timeoutMs: requestTimeoutMs,
      validateOnly: false,
    });
    if (response?.results[0]?.errorCode === 'NONE') topic.minPartitions = count;
  },

  async 'alter-min-isr'({ name, replicationFactor }, { client }) {
    await alterConfig(client, name, 'min.insync.replicas', String(1 + client.random.below(replicationFactor)));
  },

  async 'alter-retention'({ name }, { client, history }) {
    const found = await client.findTopic(name);
    if (found === undefined) return;
    history.allowRetention(found.topicId);
    await alterConfig(client, name, 'retention.bytes', String(1000 + client.random.below(20_000)));
  },

  async 'alter-cleanup-policy'({ name }, { client, history }) {
    const found = await client.findTopic(name);
    if (found === undefined) return;
    const policy = client.chooseOne(['delete', 'delete', 'compact', 'compact,delete']);
    if (policy.includes('compact')) history.allowCompaction(found.topicId);
    await alterConfig(client, name, 'cleanup.policy', policy);
  },

  reassign: (topic, { client, brokers }) => reassignPartition(client, topic, brokers),
  'elect-preferred': ({ name }, { client }) => electPartitionLeaders(client, name, 0),
  'elect-unclean': ({ name }, { client }) => electPartitionLeaders(client, name, 1),
};

/** Moves a random partition to random brokers, or sometimes cancels its move. */
export async function reassignPartition(
  client: SimulatedClient,
  { name, replicationFactor }: Pick<AdministeredTopic, 'name' | 'replicationFactor'>,
  brokers: number,
): Promise<void> {
  const found = await client.findTopic(name);
  if (found === undefined) return;
  const partitionIndex = client.random.below(found.partitions.length);
  const ids = Array.from({ length: brokers }, (_, index) => index + 1);
  const replicas = Array.from({ length: replicationFactor }, () => ids.splice(client.random.below(ids.length), 1)[0]!);
  await client.send(client.chooseBroker(), alterPartitionReassignments, {
    timeoutMs: requestTimeoutMs,
    topics: [{ name, partitions: [{ partitionIndex, replicas: client.random.below(5) === 0 ? null : replicas }] }],
  });
}

/** Sets a config of a topic, without retries. */
export async function alterConfig(client: SimulatedClient, topic: string, name: string, value: string): Promise<void> {
  await client.send(client.chooseBroker(), incrementalAlterConfigs, {
    resources: [{ resourceType: topicResourceType, resourceName: topic, configs: [{ name, configOperation: setOperation, value }] }],
    validateOnly: false,
  });
}

/** @param electionType 0 for the preferred replicas, 1 for an unclean election */
export async function electPartitionLeaders(client: SimulatedClient, topic: string, electionType: number): Promise<void> {
  const found = await client.findTopic(topic);
  if (found === undefined) return;
  const partitions = found.partitions.map((_, index) => index);
  await client.send(client.chooseBroker(), electLeaders, {
    electionType,
    topicPartitions: [{ topic, partitions }],
    timeoutMs: requestTimeoutMs,
  });
}
