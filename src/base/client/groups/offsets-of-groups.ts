import { type ErrorName, errorSentence, isRetriable, KafkaError } from '#protocol';
import { type OffsetFetchResponse, offsetFetch } from '#protocol/apis/offset-fetch.ts';
import type { Cluster } from '../cluster.ts';
import type { TopicPartition } from '../metadata.ts';
import { emptyIfRetriable } from '../retry.ts';
import { startOffsetsOf } from '../share/share-offsets.ts';
import { askCoordinators, type GroupState } from './list-groups.ts';
import { readTopicNames } from './offsets.ts';

const groupsPerRequest = 250;

/** Committed offset of a group in one partition; for share groups, the start offset. */
export interface CommittedGroupOffset extends TopicPartition {
  readonly groupId: string;
  readonly offset: bigint;
  /** For a share group, the number of records whose processing is not complete. */
  readonly lag?: bigint | undefined;
}

/**
 * Fetches the committed offsets of many groups, and the start offsets of share groups, with few requests. Omits groups that the client may
 * not describe, and groups whose coordinator does not respond or has changed.
 */
export async function committedOffsetsOfGroups(
  cluster: Cluster,
  groups: readonly GroupState[],
): Promise<ReadonlyMap<string, readonly CommittedGroupOffset[]>> {
  const { share = [], others = [] } = Object.groupBy(groups, ({ type }) => (type === 'share' ? 'share' : 'others'));
  const idsOf = (batch: readonly GroupState[]) => batch.map(({ groupId }) => groupId);
  const [started, found] = await Promise.all([
    askCoordinators(cluster, share, share.length, (coordinator, batch) =>
      startOffsetsOf(cluster, coordinator, idsOf(batch)).catch(emptyIfRetriable),
    ),
    askCoordinators(cluster, others, groupsPerRequest, (coordinator, batch) =>
      fetchOffsets(cluster, coordinator, idsOf(batch)).catch(emptyIfRetriable),
    ),
  ]);
  const topics = found.flatMap((group) => group.topics);
  const names = await readTopicNames(cluster, topics);
  return new Map([
    ...(await cluster.clock.scheduler.map(found, (group) => [group.groupId, offsetsIn(group, names)] as const)),
    ...started.map(({ groupId, offsets }) => [groupId, offsets.map((offset) => ({ groupId, ...offset }))] as const),
  ]);
}

/**
 * Fetches the committed offsets of several groups from their coordinator.
 * @throws KafkaError for a retriable error such as NOT_COORDINATOR; NetworkError
 */
async function fetchOffsets(cluster: Cluster, coordinator: number, groupIds: readonly string[]): Promise<OffsetFetchResponse['groups']> {
  const { groups } = await cluster.send(coordinator, offsetFetch, {
    groups: groupIds.map((groupId) => ({ groupId, topics: null })),
    requireStable: false,
  });
  throwIfRetriable(groups);
  return groups.filter(({ errorCode }) => errorCode === 'NONE');
}

/** Throws if a response with the offsets of several groups contains a retriable error. */
export function throwIfRetriable(groups: readonly { readonly groupId: string; readonly errorCode: ErrorName }[]): void {
  const failed = groups.find(({ errorCode }) => isRetriable(errorCode));
  if (failed !== undefined)
    throw new KafkaError(failed.errorCode, `cannot fetch the offsets of group ${failed.groupId}: ${errorSentence(failed.errorCode)}`);
}

/** @param names topic names by id, if the response contains only ids */
function offsetsIn({ groupId, topics }: OffsetFetchResponse['groups'][number], names: ReadonlyMap<string, string>): CommittedGroupOffset[] {
  return topics.flatMap(({ name, topicId, partitions }) => {
    const topic = name || names.get(topicId);
    if (topic === undefined) return [];
    return partitions
      .filter(({ committedOffset }) => committedOffset >= 0n)
      .map(({ partitionIndex, committedOffset }) => ({ groupId, topic, partition: partitionIndex, offset: committedOffset }));
  });
}
