import type { RequestRouter } from '#broker';
import { isDiskReplaced, lostDirectory, type PartitionImage, type TopicImage } from '#metadata';
import { NetworkError } from '#platform';
import type { KafkaError } from '#protocol';
import { brokerAddress } from './partitions.ts';
import { HttpProblem, httpProblemOfErrorCode, type RequestEffect } from './problem.ts';
import type { PartitionKey } from './router-link.ts';

/**
 * Converts an error of a partition's leader, or the lack of a leader, to an HTTP error. If the partition is unavailable, the message
 * explains why.
 */
export function httpProblemOfPartition(router: RequestRouter, key: PartitionKey, error: KafkaError, effect: RequestEffect): HttpProblem {
  const topic = router.image.topics.byId(key.topicId);
  const partition = topic?.partitions[key.partition];
  if (topic === undefined || partition === undefined) return httpProblemOfErrorCode(error.errorName, effect, error.message);
  const reason = explainUnavailability(router, `${topic.name}-${key.partition}`, partition.leader, error);
  return reason === undefined
    ? httpProblemOfErrorCode(error.errorName, effect, error.message)
    : partitionUnavailableError(router, topic, partition, error.errorName, reason);
}

/** Explains why the partition is unavailable. Returns undefined if the partition has an available leader, which rejected the request. */
function explainUnavailability(
  router: RequestRouter,
  name: string,
  leaderId: number,
  { errorName, cause }: KafkaError,
): string | undefined {
  const leader = `Broker ${leaderId} at ${brokerAddress(router, leaderId) || 'an unknown address'}`;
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

/**
 * Creates the 503 error for an unavailable partition.
 * @param reason start of the message, without a full stop, such as "Partition orders-0 has no leader"
 */
function partitionUnavailableError(
  router: RequestRouter,
  topic: TopicImage,
  partition: PartitionImage,
  code: string,
  reason: string,
): HttpProblem {
  return new HttpProblem(503, code, `${reason}: ${describeMissingReplicas(router, topic, partition)}. ${retryAdvice(router, partition)}`);
}

function describeMissingReplicas(router: RequestRouter, topic: TopicImage, partition: PartitionImage): string {
  // Without a controller, the metadata is out of date, so do not say which replicas are down.
  if (!router.hasController) return 'the cluster has no controller to elect a new leader, because a majority of its voters is down';
  const { replicas, isr } = partition;
  const down = replicas.filter((id) => router.image.brokers.get(id)?.fenced ?? true);
  const replaced = replicasWithoutDirectory(router, partition);
  const corrupt = replicas.filter((id, index) => !down.includes(id) && partition.directories[index] === lostDirectory);
  if (replicas.length === 1)
    return `${formatBrokerIds(replicas)}, which holds its only replica, ${describeSingleReplica(down.length, replaced.length, corrupt.length)}`;
  const needed = router.minInsyncReplicas(topic.name, partition.partition);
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

function retryAdvice(router: RequestRouter, partition: PartitionImage): string {
  if (partition.leader >= 0 || !router.hasController) return 'Nothing was changed; retry later.';
  return 'Nothing was changed; retry later. `kafka-lite-cluster topic recover` shows how to bring the partition back.';
}

/** Finds replicas whose broker restarted with a different data directory, for example an empty one. These replicas cannot become leader. */
function replicasWithoutDirectory({ image }: RequestRouter, partition: PartitionImage): number[] {
  if (partition.leader >= 0) return [];
  return partition.replicas.filter((id) => image.brokers.get(id)?.fenced === false && isDiskReplaced(image, partition, id));
}

/** Lists broker ids in words: "broker 1", "brokers 1 and 2", "brokers 1, 2 and 3". */
function formatBrokerIds(brokerIds: readonly number[]): string {
  if (brokerIds.length === 1) return `broker ${brokerIds[0]}`;
  return `brokers ${brokerIds.slice(0, -1).join(', ')} and ${brokerIds.at(-1)}`;
}
