import type { KnownPartition, KnownTopic } from '#client';
import { NetworkError } from '#platform';
import { asSentence, type KafkaError } from '#protocol';
import { isValidationPostponed } from '#schemas/model/errors.ts';
import { formatBrokerIds } from '#text';
import { brokerAddress, type ClusterView } from '../backend.ts';
import { HttpProblem, httpProblemOfErrorCode, type RequestEffect } from './problem.ts';

const retryAdvice = 'Nothing was changed; retry later.';
const recoverAdvice = '`kafka-lite-cluster topic recover` shows how to bring the partition back.';

/** Identifies a partition by topic id, so that a recreated topic is not confused with the deleted one. */
export interface PartitionKey {
  readonly topicId: string;
  readonly partition: number;
}

/**
 * Converts an error from a partition's leader, or a missing leader, to an HTTP error. If the partition is unavailable, the message explains
 * why.
 */
export function httpProblemOfPartition(view: ClusterView, key: PartitionKey, error: KafkaError, effect: RequestEffect): HttpProblem {
  const topic = view.cluster.metadata.topics.byId(key.topicId);
  if (topic === undefined && (error.errorName === 'UNKNOWN_TOPIC_ID' || error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION'))
    return new HttpProblem(404, 'UNKNOWN_TOPIC_OR_PARTITION', 'The topic was deleted during the request.');
  if (isValidationPostponed(error)) return new HttpProblem(503, 'SCHEMA_REGISTRY_FAILED', error.message);
  const partition = topic?.partitions[key.partition];
  // If the partition has enough replicas, pass on the leader's own error message. NOT_ENOUGH_REPLICAS then has another temporary cause,
  // such as a restore in progress.
  if (error.errorName === 'NOT_ENOUGH_REPLICAS' && partition !== undefined && hasEnoughReplicas(view, topic!, partition))
    return new HttpProblem(503, error.errorName, `${asSentence(error.message)} ${retryAdvice}`);
  const reason = partition && explainUnavailability(view, `${topic!.name}-${key.partition}`, partition.leader, error);
  if (reason === undefined) return httpProblemOfErrorCode(error.errorName, effect, error.message);
  // Without a controller, the metadata is out of date, so do not say which replicas are down.
  const details =
    view.broker?.hasController() === false
      ? `the cluster has no controller to elect a new leader, because a majority of its voters is down. ${retryAdvice}`
      : `${describeMissingReplicas(view, topic!, partition!)}. ${retryAdvice}${partition!.leader < 0 ? ` ${recoverAdvice}` : ''}`;
  return new HttpProblem(503, error.errorName, `${reason}: ${details}`);
}

/**
 * Explains why the partition is unavailable. The text has no final period. Returns undefined if the leader is available and has itself
 * rejected the request.
 */
function explainUnavailability(view: ClusterView, name: string, leaderId: number, { errorName, cause }: KafkaError): string | undefined {
  const leader = `Broker ${leaderId} at ${brokerAddress(view, leaderId) || 'an unknown address'}`;
  switch (errorName) {
    case 'LEADER_NOT_AVAILABLE':
      return `Partition ${name} has no leader`;
    case 'NOT_ENOUGH_REPLICAS':
      return `Partition ${name} has too few replicas in sync`;
    case 'OFFSET_NOT_AVAILABLE':
      return `${leader} has just become leader of ${name} and does not know the high watermark yet`;
    case 'BROKER_NOT_AVAILABLE':
    case 'NETWORK_EXCEPTION':
      return `${leader} does not respond${cause instanceof NetworkError ? ` (${cause.code})` : ''}`;
    case 'NOT_LEADER_OR_FOLLOWER':
    case 'FENCED_LEADER_EPOCH':
    case 'UNKNOWN_LEADER_EPOCH':
    case 'UNKNOWN_TOPIC_OR_PARTITION':
    case 'UNKNOWN_TOPIC_ID':
    case 'REPLICA_NOT_AVAILABLE':
      return `${leader} does not lead ${name} at the moment`;
    default:
      return undefined;
  }
}

function hasEnoughReplicas({ broker }: ClusterView, { name }: KnownTopic, { partition, replicas, isr }: KnownPartition): boolean {
  return isr.length >= (broker?.replicaStatus(name, partition).minInsyncReplicas ?? replicas.length);
}

function describeMissingReplicas(
  { cluster, broker }: ClusterView,
  topic: KnownTopic,
  { partition, replicas, isr }: KnownPartition,
): string {
  const down = replicas.filter((id) => cluster.metadata.brokers.get(id)?.fenced ?? true);
  const { minInsyncReplicas: needed, replaced = [], corrupt = [] } = broker?.replicaStatus(topic.name, partition) ?? {};
  if (replicas.length === 1)
    return `${formatBrokerIds(replicas)}, which holds its only replica, ${describeSingleReplica(down.length, replaced.length, corrupt.length)}`;
  const requirement = needed === undefined ? '' : `, and ${needed} ${needed === 1 ? 'is' : 'are'} needed to write`;
  const state = `${isr.length} of its ${replicas.length} replicas ${isr.length === 1 ? 'is' : 'are'} in sync${requirement}`;
  const missing = [
    ...(down.length === 0 ? [] : [`${formatBrokerIds(down)} ${down.length === 1 ? 'is' : 'are'} down`]),
    ...(replaced.length === 0 ? [] : [`${formatBrokerIds(replaced)} restarted without the data directory that contains it`]),
    ...(corrupt.length === 0 ? [] : [`the log on ${formatBrokerIds(corrupt)} is corrupt`]),
  ];
  return [...missing, state].join('; ');
}

function describeSingleReplica(down: number, replaced: number, corrupt: number): string {
  if (down > 0) return 'is down';
  if (corrupt > 0) return 'has a corrupt log';
  return replaced > 0 ? 'restarted without the data directory that contains it' : 'is up';
}
