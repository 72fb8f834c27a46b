import {
  askCoordinators,
  type Cluster,
  describeGroupsOf,
  type GroupState,
  listGroupStates,
  type TopicPartition,
  throwIfRetriable,
  withRetry,
} from '#client';
import { describeShareGroupOffsets } from '#protocol/apis/describe-share-group-offsets.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';

/** A group that reads a topic. */
export interface TopicGroup extends GroupState {
  /** Number of members. */
  readonly members: number;
  /** Committed offsets of the group for the topic. */
  readonly offsets: readonly (TopicPartition & { readonly offset: bigint })[];
}

const groupsPerRequest = 100;

/**
 * Finds the groups that have committed offsets for a topic, or whose members are assigned partitions of the topic. Sorted by group id.
 * @throws KafkaError, NetworkError if a broker does not return its groups
 */
export async function findTopicGroups(
  cluster: Cluster,
  topic: { readonly name: string; readonly id: string; readonly partitions: number },
): Promise<TopicGroup[]> {
  return withRetry(cluster, 'read', async () => {
    const found = await askCoordinators(cluster, await listGroupStates(cluster), groupsPerRequest, async (coordinator, groups) => {
      const active = groups.filter(({ state }) => state !== 'Empty');
      const [offsets, described] = await Promise.all([
        readOffsets(cluster, coordinator, groups, topic),
        describeGroupsOf(cluster, coordinator, active),
      ]);
      const members = new Map(described.map((group) => [group.groupId, group.members]));
      return groups.flatMap((group): TopicGroup[] => {
        const committed = offsets.get(group.groupId) ?? [];
        const current = members.get(group.groupId) ?? [];
        const isAssigned = current.some(({ partitions }) => partitions?.some((each) => each.topic === topic.name));
        return committed.length > 0 || isAssigned ? [{ ...group, members: current.length, offsets: committed }] : [];
      });
    });
    return found.sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
  });
}

type Topic = Parameters<typeof findTopicGroups>[1];

/** Requests the offsets from which several groups will continue to read one topic. Omits groups that the client may not describe. */
async function readOffsets(
  cluster: Cluster,
  coordinator: number,
  groups: readonly GroupState[],
  topic: Topic,
): Promise<Map<string, TopicGroup['offsets']>> {
  const { share = [], others = [] } = Object.groupBy(groups, ({ type }) => (type === 'share' ? 'share' : 'others'));
  const offsets = await Promise.all([
    others.length === 0 ? [] : readCommittedOffsets(cluster, coordinator, others, topic),
    share.length === 0 ? [] : readStartOffsets(cluster, coordinator, share, topic),
  ]);
  return new Map(offsets.flat());
}

/** Share groups have no committed offsets, but a start offset for each partition. */
async function readStartOffsets(
  cluster: Cluster,
  coordinator: number,
  groups: readonly GroupState[],
  { name, partitions }: Topic,
): Promise<[groupId: string, offsets: TopicGroup['offsets']][]> {
  const topics = [{ topicName: name, partitions: Array.from({ length: partitions }, (_, partition) => partition) }];
  const response = await cluster.send(coordinator, describeShareGroupOffsets, {
    groups: groups.map(({ groupId }) => ({ groupId, topics })),
  });
  throwIfRetriable(response.groups);
  return response.groups.map((group) => [
    group.groupId,
    group.topics
      .flatMap((topic) => topic.partitions)
      .filter(({ startOffset }) => startOffset >= 0n)
      .map(({ partitionIndex, startOffset }) => ({ topic: name, partition: partitionIndex, offset: startOffset })),
  ]);
}

async function readCommittedOffsets(
  cluster: Cluster,
  coordinator: number,
  groups: readonly GroupState[],
  { name, id, partitions }: Topic,
): Promise<[groupId: string, offsets: TopicGroup['offsets']][]> {
  const topics = [{ name, topicId: id, partitionIndexes: Array.from({ length: partitions }, (_, partition) => partition) }];
  const response = await cluster.send(coordinator, offsetFetch, {
    groups: groups.map(({ groupId }) => ({ groupId, topics })),
    requireStable: false,
  });
  throwIfRetriable(response.groups);
  return response.groups.map((group) => [
    group.groupId,
    group.topics
      .flatMap((topic) => topic.partitions)
      .filter(({ committedOffset }) => committedOffset >= 0n)
      .map(({ partitionIndex, committedOffset }) => ({ topic: name, partition: partitionIndex, offset: committedOffset })),
  ]);
}
