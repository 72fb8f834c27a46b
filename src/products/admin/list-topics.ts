import { type Cluster, ClusterWithTimeouts, createRequestError, earliestTimestamp, findOffsets, latestTimestamp, topicIdOf } from '#client';
import { isInternalTopic } from '#metadata';
import { KafkaError } from '#protocol';
import { type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import { schemasTopic } from '#schemas/model/subjects.ts';
import { ascending } from '#text';
import { type Moves, readMoves } from './moves.ts';

/** A topic without the details of its partitions. */
export interface ListedTopic {
  readonly name: string;
  readonly id: string;
  /** See {@link isSystemTopic}. */
  readonly isInternal: boolean;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly partitionsWithoutLeader: number;
  readonly partitionsUnderReplicated: number;
}

/**
 * Time limit for finding the leaders of partitions. It is short, so that a single partition without a leader does not delay the whole topic
 * list.
 */
const findLeadersMs = 500;

/**
 * Whether our tools treat a topic as internal, and hide it by default. This applies to Kafka's internal topics and to the schema registry's
 * topic `_schemas`, although the Kafka protocol does not mark `_schemas` as internal.
 */
export function isSystemTopic(name: string): boolean {
  return isInternalTopic(name) || name === schemasTopic;
}

/** Lists all topics that the client may describe, sorted by name. */
export async function listTopics(cluster: Cluster): Promise<ListedTopic[]> {
  const { topics } = await cluster.send('anyone', metadata, { topics: null, allowAutoTopicCreation: false });
  return (await toListedTopics(cluster, topics)).sort((a, b) => ascending(a.name, b.name));
}

/** Finds topics by name, in the order of `names`. Omits topics that do not exist, or that the client may not describe. */
export async function findTopics(cluster: Cluster, names: readonly string[]): Promise<ListedTopic[]> {
  if (names.length === 0) return [];
  const request = { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false };
  const { topics } = await cluster.send('anyone', metadata, request);
  const found = await toListedTopics(cluster, topics);
  const byName = new Map(found.map((topic) => [topic.name, topic]));
  return names.flatMap((name) => {
    const topic = byName.get(name);
    return topic === undefined || topic.partitions === 0 ? [] : [topic];
  });
}

/**
 * Finds a topic by name.
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED
 */
export async function findTopic(cluster: Cluster, name: string): Promise<ListedTopic> {
  const { topics } = await cluster.send('anyone', metadata, { topics: [{ name }], allowAutoTopicCreation: false });
  const { errorCode = 'UNKNOWN_TOPIC_OR_PARTITION' } = topics[0] ?? {};
  if (errorCode === 'UNKNOWN_TOPIC_OR_PARTITION' || errorCode === 'INVALID_TOPIC_EXCEPTION')
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${JSON.stringify(name)} does not exist`);
  if (errorCode !== 'NONE') throw createRequestError(`topic ${name}`, errorCode);
  return (await toListedTopics(cluster, topics))[0]!;
}

async function toListedTopics(cluster: Cluster, rows: MetadataResponse['topics']): Promise<ListedTopic[]> {
  const mayMove = rows.some(({ partitions }) => partitions.some(({ isrNodes, replicaNodes }) => isrNodes.length < replicaNodes.length));
  const moves = await readMoves(cluster, mayMove);
  return cluster.clock.scheduler.map(rows, (row) => toListedTopic(row, moves));
}

function toListedTopic(row: MetadataResponse['topics'][number], moves: Moves): ListedTopic {
  const { partitions } = row;
  const name = row.name ?? '';
  let replicationFactor = 0;
  let partitionsWithoutLeader = 0;
  let partitionsUnderReplicated = 0;
  for (const { partitionIndex: partition, leaderId, replicaNodes: replicas, isrNodes: isr } of partitions) {
    replicationFactor = Math.max(replicationFactor, replicas.length - moves.addingReplicas(name, partition).length);
    if (leaderId < 0) partitionsWithoutLeader++;
    if (moves.isUnderReplicated(name, { partition, replicas, isr })) partitionsUnderReplicated++;
  }
  return {
    name,
    id: topicIdOf(row),
    isInternal: isSystemTopic(name),
    partitions: partitions.length,
    replicationFactor,
    partitionsWithoutLeader,
    partitionsUnderReplicated,
  };
}

/** The first offset and the end offset of a partition. A value is null if it is unknown, for example while the partition has no leader. */
export interface OffsetBounds {
  readonly earliest: bigint | null;
  readonly latest: bigint | null;
}

/** Requests the offsets of all partitions of topics, by topic and partition. */
export async function readOffsetBounds(
  cluster: Cluster,
  topics: readonly { readonly name: string; readonly partitions: number }[],
): Promise<Map<string, OffsetBounds[]>> {
  const impatient = new ClusterWithTimeouts(cluster, findLeadersMs, cluster.retryTimeoutMs);
  const places = topics.flatMap(({ name, partitions }) =>
    Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition })),
  );
  const find = (timestamp: bigint) =>
    findOffsets(
      impatient,
      places.map((place) => ({ ...place, timestamp })),
    );
  const [starts, ends] = await Promise.all([find(earliestTimestamp), find(latestTimestamp)]);
  const offsetOf = (result: (typeof ends)[number]) => ('value' in result ? result.value.offset : null);
  const bounds = new Map<string, OffsetBounds[]>(topics.map(({ name }) => [name, []]));
  for (const [index, { topic }] of places.entries())
    bounds.get(topic)!.push({ earliest: offsetOf(starts[index]!), latest: offsetOf(ends[index]!) });
  return bounds;
}

/**
 * Requests the last stable offset of each partition; null if it is unknown. It is below the end offset only if a transaction is open.
 * @param bounds must have been read before this call. Otherwise, each new record would look like an open transaction
 */
export async function readLastStableOffsets(cluster: Cluster, topic: string, bounds: readonly OffsetBounds[]): Promise<(bigint | null)[]> {
  const places = bounds.flatMap(({ latest }, partition) => (latest === null ? [] : [{ topic, partition, timestamp: latestTimestamp }]));
  const found = await findOffsets(new ClusterWithTimeouts(cluster, findLeadersMs, cluster.retryTimeoutMs), places, 'read_committed');
  let index = 0;
  return bounds.map(({ latest }) => {
    if (latest === null) return null;
    const result = found[index++]!;
    return 'error' in result ? null : result.value.offset < latest ? result.value.offset : latest;
  });
}
