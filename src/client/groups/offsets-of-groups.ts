import { errorSentence, isRetriable, KafkaError } from '#protocol';
import { type OffsetFetchResponse, offsetFetch } from '#protocol/apis/offset-fetch.ts';
import type { Cluster } from '../cluster.ts';
import type { TopicPartition } from '../metadata.ts';
import { isRetriableFailure } from '../retry.ts';
import { startOffsetsOf } from '../share/share-offsets.ts';
import type { GroupState } from './list-groups.ts';
import { readTopicNames } from './offsets.ts';

const groupsPerRequest = 250;
const maxConcurrentRequests = 8;

/** Committed offset of a group in one partition; for share groups, the start offset. */
export interface CommittedGroupOffset extends TopicPartition {
  readonly groupId: string;
  readonly offset: bigint;
  /** The number of incomplete records of a share group. */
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
  const isShare = ({ type }: GroupState) => type === 'share';
  const [shareOffsets, committed] = await Promise.all([
    startOffsetsOfGroups(cluster, groups.filter(isShare)),
    committedOffsetsOf(
      cluster,
      groups.filter((group) => !isShare(group)),
    ),
  ]);
  return new Map([...committed, ...shareOffsets]);
}

/** Fetches the start offsets of share groups, with one request for each coordinator. */
async function startOffsetsOfGroups(
  cluster: Cluster,
  groups: readonly GroupState[],
): Promise<(readonly [groupId: string, offsets: readonly CommittedGroupOffset[]])[]> {
  const byCoordinator = [...Map.groupBy(groups, ({ coordinator }) => coordinator)];
  const found = await cluster.clock.scheduler.map(
    byCoordinator,
    async ([coordinator, all]) => {
      try {
        return await startOffsetsOf(
          cluster,
          coordinator,
          all.map(({ groupId }) => groupId),
        );
      } catch (error) {
        if (isRetriableFailure(error)) return [];
        throw error;
      }
    },
    { parallel: maxConcurrentRequests },
  );
  return found.flat().map(({ groupId, offsets }) => [groupId, offsets.map((offset) => ({ groupId, ...offset }))]);
}

async function committedOffsetsOf(
  cluster: Cluster,
  groups: readonly GroupState[],
): Promise<(readonly [groupId: string, offsets: readonly CommittedGroupOffset[]])[]> {
  const batches = [...Map.groupBy(groups, ({ coordinator }) => coordinator)].flatMap(([coordinator, all]) =>
    Array.from({ length: Math.ceil(all.length / groupsPerRequest) }, (_, index) => ({
      coordinator,
      groupIds: all.slice(index * groupsPerRequest, (index + 1) * groupsPerRequest).map(({ groupId }) => groupId),
    })),
  );
  const responses = await cluster.clock.scheduler.map(
    batches,
    async ({ coordinator, groupIds }) => {
      try {
        return await fetchOffsets(cluster, coordinator, groupIds);
      } catch (error) {
        if (isRetriableFailure(error)) return [];
        throw error;
      }
    },
    { parallel: maxConcurrentRequests },
  );
  const found = responses.flat();
  const names = await readTopicNames(
    cluster,
    found.flatMap(({ topics }) => topics),
  );
  return cluster.clock.scheduler.map(found, (group) => [group.groupId, offsetsIn(group, names)] as const);
}

/** @throws KafkaError with a retriable error, such as NOT_COORDINATOR; NetworkError */
async function fetchOffsets(cluster: Cluster, coordinator: number, groupIds: readonly string[]): Promise<OffsetFetchResponse['groups']> {
  const { groups } = await cluster.send(coordinator, offsetFetch, {
    groups: groupIds.map((groupId) => ({ groupId, topics: null })),
    requireStable: false,
  });
  const failed = groups.find(({ errorCode }) => isRetriable(errorCode));
  if (failed !== undefined)
    throw new KafkaError(failed.errorCode, `cannot fetch the offsets of group ${failed.groupId}: ${errorSentence(failed.errorCode)}`);
  return groups.filter(({ errorCode }) => errorCode === 'NONE');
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
