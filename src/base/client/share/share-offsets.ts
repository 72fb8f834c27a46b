import { errorSentence, KafkaError } from '#protocol';
import { alterShareGroupOffsets } from '#protocol/apis/alter-share-group-offsets.ts';
import { deleteShareGroupOffsets } from '#protocol/apis/delete-share-group-offsets.ts';
import { type DescribeShareGroupOffsetsResponse, describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import type { Cluster } from '../cluster.ts';
import { sendToCoordinator } from '../coordinator.ts';
import { nameOf, type TopicPartition } from '../metadata.ts';

/** The start offset of a share group in a partition. All records before it are complete. */
export interface ShareOffset extends TopicPartition {
  readonly offset: bigint;
  /** Number of records that are not complete; undefined if the broker does not count them (before Kafka 4.2). */
  readonly lag: bigint | undefined;
}

/** Fetches the start offsets of a share group. @throws KafkaError, NetworkError */
export async function shareGroupOffsets(cluster: Cluster, groupId: string): Promise<ShareOffset[]> {
  const request = { groups: [{ groupId, topics: null }] };
  const { response } = await sendToCoordinator(cluster, groupId, describeShareGroupOffsets, request, ({ groups }) => groups[0]!);
  const group = response.groups[0]!;
  const { errorCode, errorMessage } = group;
  if (errorCode !== 'NONE')
    throw new KafkaError(errorCode, errorMessage || `cannot fetch the offsets of group ${groupId}: ${errorSentence(errorCode)}`);
  return offsetsIn(group);
}

/** Fetches the start offsets of several share groups of one coordinator. Omits groups that the client may not describe. */
export async function startOffsetsOf(
  cluster: Cluster,
  coordinator: number,
  groupIds: readonly string[],
): Promise<{ readonly groupId: string; readonly offsets: readonly ShareOffset[] }[]> {
  const request = { groups: groupIds.map((groupId) => ({ groupId, topics: null })) };
  const { groups } = await cluster.send(coordinator, describeShareGroupOffsets, request);
  return groups.filter(({ errorCode }) => errorCode === 'NONE').map((group) => ({ groupId: group.groupId, offsets: offsetsIn(group) }));
}

function offsetsIn({ topics }: DescribeShareGroupOffsetsResponse['groups'][number]): ShareOffset[] {
  return topics.flatMap(({ topicName: topic, partitions }) =>
    partitions
      .filter(({ startOffset }) => startOffset >= 0n)
      .map(({ partitionIndex: partition, startOffset: offset, lag }) => ({ topic, partition, offset, lag: lag < 0n ? undefined : lag })),
  );
}

/** Changes the start offsets of a share group without members. @throws KafkaError the first error of a partition; NetworkError */
export async function alterShareOffsets(
  cluster: Cluster,
  groupId: string,
  offsets: readonly (TopicPartition & { readonly offset: bigint })[],
): Promise<void> {
  const topics = [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topicName, group]) => ({
    topicName,
    partitions: group.map(({ partition, offset }) => ({ partitionIndex: partition, startOffset: offset })),
  }));
  const { response } = await sendToCoordinator(cluster, groupId, alterShareGroupOffsets, { groupId, topics }, (each) => each, {
    effect: 'write',
  });
  throwIfFailed(response, groupId);
  for (const { topicName: topic, partitions } of response.responses)
    for (const { partitionIndex: partition, errorCode, errorMessage } of partitions)
      throwIfFailed({ errorCode, errorMessage }, `${groupId} for ${nameOf({ topic, partition })}`);
}

/**
 * Deletes all start offsets that a share group has in the given topics. The group must have no members.
 * @throws KafkaError if the group or any topic has an error
 * @throws NetworkError
 */
export async function deleteShareOffsets(cluster: Cluster, groupId: string, topics: readonly string[]): Promise<void> {
  const request = { groupId, topics: topics.map((topicName) => ({ topicName })) };
  const { response } = await sendToCoordinator(cluster, groupId, deleteShareGroupOffsets, request, (each) => each, { effect: 'write' });
  throwIfFailed(response, groupId);
  for (const topic of response.responses) throwIfFailed(topic, `${groupId} for ${topic.topicName}`);
}

function throwIfFailed(
  { errorCode, errorMessage }: { readonly errorCode: KafkaError['errorName']; readonly errorMessage: string | null },
  what: string,
): void {
  if (errorCode !== 'NONE')
    throw new KafkaError(errorCode, errorMessage || `cannot change the offsets of group ${what}: ${errorSentence(errorCode)}`);
}
