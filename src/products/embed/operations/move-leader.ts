import { readMetadata } from '#client';
import { KafkaError } from '#protocol';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import type { DirectCluster } from '../brokers/direct-cluster.ts';
import type { LeaderWaitOptions } from './waits/wait-until.ts';
import { waitUntil } from './waits/wait-until.ts';

const timeoutMs = 10_000;

/**
 * Makes a broker the leader and the preferred replica of a partition. If the broker has no replica of the partition, the previous leader's
 * replica is moved to this broker.
 */
export async function moveLeader(
  cluster: DirectCluster,
  waitFor: { leader(topic: string, options: LeaderWaitOptions): Promise<unknown> },
  topic: string,
  partition: number,
  broker: number,
): Promise<void> {
  const current = (await readMetadata(cluster, [topic])).topics.get(topic)?.partitions.find((known) => known.partition === partition);
  if (current === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `partition ${topic}-${partition} does not exist`);
  const others = current.replicas.filter((replica) => replica !== broker);
  const replicas = current.replicas.includes(broker)
    ? [broker, ...others]
    : [broker, ...current.replicas.filter((replica) => replica !== current.leader)];
  if (String(replicas) !== String(current.replicas)) await reassignReplicas(cluster, topic, partition, replicas);
  await waitUntil(cluster.clock, `replicas ${replicas} of ${topic}-${partition}`, () => {
    const partitionImage = cluster.image.topics.byName(topic)?.partitions[partition];
    const isDone =
      partitionImage !== undefined && String(partitionImage.replicas) === String(replicas) && partitionImage.isr.includes(broker);
    return isDone ? { found: true } : `replicas ${partitionImage?.replicas}, in sync ${partitionImage?.isr}`;
  });
  const response = await cluster.send('controller', electLeaders, {
    electionType: 0,
    topicPartitions: [{ topic, partitions: [partition] }],
    timeoutMs,
  });
  const result = response.replicaElectionResults[0]?.partitionResult[0];
  const errorCode = response.errorCode === 'NONE' ? (result?.errorCode ?? 'NONE') : response.errorCode;
  if (errorCode !== 'NONE' && errorCode !== 'ELECTION_NOT_NEEDED')
    throw new KafkaError(
      errorCode,
      `cannot make broker ${broker} the leader of ${topic}-${partition}: ${result?.errorMessage ?? errorCode}`,
    );
  await waitFor.leader(topic, { partition, broker });
}

async function reassignReplicas(cluster: DirectCluster, topic: string, partition: number, replicas: readonly number[]): Promise<void> {
  const response = await cluster.send('controller', alterPartitionReassignments, {
    timeoutMs,
    topics: [{ name: topic, partitions: [{ partitionIndex: partition, replicas: [...replicas] }] }],
  });
  const result = response.responses[0]?.partitions[0];
  const errorCode = response.errorCode === 'NONE' ? (result?.errorCode ?? 'NONE') : response.errorCode;
  if (errorCode !== 'NONE')
    throw new KafkaError(
      errorCode,
      `cannot move the replicas of ${topic}-${partition} to ${replicas}: ${result?.errorMessage ?? response.errorMessage ?? errorCode}`,
    );
}
