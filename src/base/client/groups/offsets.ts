import { type ErrorName, errorSentence, isRetriable, KafkaError } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetDelete } from '#protocol/apis/offset-delete.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import type { Cluster } from '../cluster.ts';
import { sendToCoordinator } from '../coordinator.ts';
import type { TopicPartition } from '../metadata.ts';
import { readMetadata } from '../read-metadata.ts';
import { errorOfRetriedRequest } from '../unknown-outcome.ts';

/** Committed offset of a group in one partition: the offset of the next record to consume. */
export interface CommittedOffset extends TopicPartition {
  readonly offset: bigint;
  /** Leader epoch of the last consumed record, or -1 if the client did not send it. */
  readonly leaderEpoch: number;
  readonly metadata: string;
}

export interface OffsetToCommit extends TopicPartition {
  readonly offset: bigint;
  readonly leaderEpoch?: number;
  readonly metadata?: string;
}

/** The group member that commits offsets. Without a member id, the coordinator accepts offset commits only if the group has no members. */
export interface Committer {
  readonly memberId: string;
  readonly memberEpoch: number;
}

const nonMember: Committer = { memberId: '', memberEpoch: -1 };

/**
 * Fetches all committed offsets of a group, sorted by partition. Returns an empty list if the group does not exist.
 * @param options.requireStable whether to wait for open transactions that may change the offsets (KIP-447)
 * @throws KafkaError, NetworkError
 */
export async function committedOffsets(cluster: Cluster, groupId: string, { requireStable = false } = {}): Promise<CommittedOffset[]> {
  const { response } = await sendToCoordinator(
    cluster,
    groupId,
    offsetFetch,
    { groups: [{ groupId, topics: null }], requireStable },
    ({ groups }) => ({ errorCode: groups[0]!.errorCode !== 'NONE' ? groups[0]!.errorCode : retriableErrorIn(groups[0]!.topics) }),
  );
  const { errorCode, topics } = response.groups[0]!;
  if (errorCode === 'GROUP_ID_NOT_FOUND') return [];
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, `cannot fetch the offsets of group ${groupId}: ${errorSentence(errorCode)}`);
  const names = await readTopicNames(cluster, topics);
  const { scheduler } = cluster.clock;
  const offsets: CommittedOffset[] = [];
  for (const { name, topicId, partitions } of topics) {
    const topic = name || names.get(topicId);
    if (topic === undefined) continue;
    for (const { partitionIndex, committedOffset, committedLeaderEpoch, metadata } of partitions) {
      if (committedOffset >= 0n)
        offsets.push({
          topic,
          partition: partitionIndex,
          offset: committedOffset,
          leaderEpoch: committedLeaderEpoch,
          metadata: metadata ?? '',
        });
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
  }
  return offsets.sort(compareTopicPartitions);
}

/** Result of an offset commit for one partition. */
export interface CommittedPartition extends TopicPartition {
  readonly errorCode: ErrorName;
}

/**
 * Commits offsets for a group, with retries.
 * @returns an error code for each partition
 * @throws KafkaError if the whole commit fails, for example with STALE_MEMBER_EPOCH. The error is UNKNOWN_MEMBER_ID if the group has
 * members but the commit has no member id
 * @throws UnknownOutcomeError, NetworkError
 */
export async function commitOffsets(
  cluster: Cluster,
  groupId: string,
  offsets: readonly OffsetToCommit[],
  { memberId, memberEpoch }: Committer = nonMember,
): Promise<CommittedPartition[]> {
  const { topics: known } = await readMetadata(
    cluster,
    offsets.map(({ topic }) => topic),
  );
  const existing = offsets.filter(({ topic, partition }) => known.get(topic)?.partitions[partition] !== undefined);
  const errors = new Map<string, ErrorName>();
  if (existing.length > 0) {
    const topics = [...Map.groupBy(existing, ({ topic }) => topic)].map(([name, group]) => ({
      name,
      topicId: known.get(name)!.id,
      partitions: group.map(({ partition, offset, leaderEpoch = -1, metadata = '' }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedLeaderEpoch: leaderEpoch,
        committedMetadata: metadata,
      })),
    }));
    const result = await sendToCoordinator(
      cluster,
      groupId,
      offsetCommit,
      { groupId, memberId, generationIdOrMemberEpoch: memberEpoch, topics },
      (response) => ({ errorCode: retriableErrorIn(response.topics) }),
      { effect: 'write' },
    );
    const names = new Map([...known.values()].map(({ id, name }) => [id, name]));
    for (const { name, topicId, partitions } of result.response.topics)
      for (const { partitionIndex, errorCode } of partitions) {
        if (errorsOfWholeGroup.has(errorCode))
          throw errorOfRetriedRequest(
            new KafkaError(errorCode, `group ${groupId} rejected the commit: ${errorSentence(errorCode)}`),
            result,
          );
        errors.set(`${name || names.get(topicId)}-${partitionIndex}`, errorCode);
      }
  }
  return offsets.map(({ topic, partition }) => ({
    topic,
    partition,
    errorCode: errors.get(`${topic}-${partition}`) ?? 'UNKNOWN_TOPIC_OR_PARTITION',
  }));
}

/**
 * Deletes committed offsets of a group. Succeeds for a partition without a committed offset.
 * @throws KafkaError GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP; UnknownOutcomeError; NetworkError
 */
export async function deleteOffsets(cluster: Cluster, groupId: string, places: readonly TopicPartition[]): Promise<CommittedPartition[]> {
  const topics = [...Map.groupBy(places, ({ topic }) => topic)].map(([name, group]) => ({
    name,
    partitions: group.map(({ partition }) => ({ partitionIndex: partition })),
  }));
  const result = await sendToCoordinator(cluster, groupId, offsetDelete, { groupId, topics }, (response) => response, { effect: 'write' });
  const { response } = result;
  // Deleting the last committed offset of an empty group also deletes the group. So GROUP_ID_NOT_FOUND may mean that an earlier attempt has
  // succeeded.
  if (response.errorCode === 'GROUP_ID_NOT_FOUND' && result.mayHaveTakenEffect)
    return places.map((place) => ({ ...place, errorCode: 'NONE' }));
  if (response.errorCode !== 'NONE')
    throw errorOfRetriedRequest(
      new KafkaError(response.errorCode, `cannot delete offsets of group ${groupId}: ${errorSentence(response.errorCode)}`),
      result,
    );
  return places.map(({ topic, partition }) => {
    const partitionResult = response.topics
      .find(({ name }) => name === topic)
      ?.partitions.find(({ partitionIndex }) => partitionIndex === partition);
    return { topic, partition, errorCode: partitionResult?.errorCode ?? 'UNKNOWN_SERVER_ERROR' };
  });
}

/** Errors of the whole group or member, which OffsetCommit responses repeat for each partition. */
const errorsOfWholeGroup: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'STALE_MEMBER_EPOCH',
  'FENCED_MEMBER_EPOCH',
  'REBALANCE_IN_PROGRESS',
  'GROUP_ID_NOT_FOUND',
  'INVALID_GROUP_ID',
  'GROUP_AUTHORIZATION_FAILED',
  'UNSUPPORTED_VERSION',
]);

/** Returns the first retriable error of the partitions in a response, or NONE. */
function retriableErrorIn(topics: readonly { readonly partitions: readonly { readonly errorCode: ErrorName }[] }[]): ErrorName {
  for (const { partitions } of topics)
    for (const { errorCode } of partitions)
      if (errorCode !== 'NONE' && errorCode !== 'UNKNOWN_TOPIC_OR_PARTITION' && isRetriable(errorCode)) return errorCode;
  return 'NONE';
}

/**
 * Maps the topic ids in OffsetFetch responses to topic names. From version 10 on, these responses contain only ids. Omits deleted topics.
 */
export async function readTopicNames(
  cluster: Cluster,
  topics: Iterable<{ readonly name: string; readonly topicId: string }>,
): Promise<ReadonlyMap<string, string>> {
  const ids = new Set<string>();
  for (const { name, topicId } of topics) if (name === '') ids.add(topicId);
  if (ids.size === 0) return new Map();
  const requested = [...ids].map((topicId) => ({ topicId, name: null }));
  const response = await cluster.send('anyone', metadata, { topics: requested, allowAutoTopicCreation: false });
  return new Map(response.topics.flatMap(({ topicId, name }) => (name ? [[topicId, name]] : [])));
}

export function compareTopicPartitions(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}
