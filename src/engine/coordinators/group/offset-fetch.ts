import { type ErrorName, zeroUuid } from '#protocol';
import { getOrInsert, type Steps } from '#util';
import type { CommittedOffset, GroupOffsetStore } from './offsets.ts';

export interface TopicToFetch {
  readonly name: string;
  /** Id of the topic that currently has this name. All zeros if no such topic exists. */
  readonly topicId: string;
  readonly partitionIndexes: readonly number[];
}

export interface FetchedOffset {
  readonly partitionIndex: number;
  readonly committedOffset: bigint;
  readonly committedLeaderEpoch: number;
  readonly metadata: string;
  readonly errorCode: ErrorName;
}

export interface FetchedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly FetchedOffset[];
}

/**
 * Returns the committed offsets of a group for the requested partitions.
 * @param requireStable whether to return UNSTABLE_OFFSET_COMMIT if an open transaction has a pending offset for the partition (KIP-447)
 */
export function* fetchOffsets(
  offsets: GroupOffsetStore,
  group: string,
  topics: readonly TopicToFetch[],
  requireStable: boolean,
): Steps<FetchedTopic[]> {
  const fetched: FetchedTopic[] = [];
  for (const { name, topicId, partitionIndexes } of topics) {
    const partitions: FetchedOffset[] = [];
    for (const index of partitionIndexes) {
      const found = offsets.get(group, name, index);
      if (requireStable && offsets.isUnstable(group, name, index)) partitions.push(missingOffset(index, 'UNSTABLE_OFFSET_COMMIT'));
      else if (found === undefined || !belongsToTopic(found, topicId)) partitions.push(missingOffset(index));
      else partitions.push(toFetchedOffset(index, found));
      yield;
    }
    fetched.push({ name, topicId, partitions });
  }
  return fetched;
}

/**
 * Returns all committed offsets of a group. Omits deleted topics, because tools would fail when they request the log end offsets of those
 * topics.
 * @param idOf returns the id of the topic that currently has this name; all zeros if there is none
 */
export function* fetchAllOffsets(
  offsets: GroupOffsetStore,
  group: string,
  idOf: (topic: string) => string,
  requireStable: boolean,
): Steps<FetchedTopic[]> {
  const byTopic = new Map<string, { name: string; topicId: string; partitions: FetchedOffset[] }>();
  for (const key of offsets.keys(group)) {
    yield;
    const { topic: name, partition } = key;
    const topic = getOrInsert(byTopic, name, () => ({ name, topicId: idOf(name), partitions: [] }));
    const { topicId } = topic;
    const isOfTopic = (offset: CommittedOffset) => offset.topicId === zeroUuid || offset.topicId === topicId;
    if (requireStable && offsets.isUnstable(group, name, partition)) {
      if ([...offsets.allOffsets(key)].some(isOfTopic)) topic.partitions.push(missingOffset(partition, 'UNSTABLE_OFFSET_COMMIT'));
      continue;
    }
    const committed = offsets.get(group, name, partition);
    if (committed !== undefined && isOfTopic(committed)) topic.partitions.push(toFetchedOffset(partition, committed));
  }
  for (const { partitions } of byTopic.values()) partitions.sort((a, b) => a.partitionIndex - b.partitionIndex);
  return [...byTopic.values()].filter(({ partitions }) => partitions.length > 0);
}

/** Whether the offset was committed for this topic, and not for a deleted topic with the same name (M3). */
function belongsToTopic({ topicId }: CommittedOffset, expectedTopicId: string): boolean {
  return topicId === zeroUuid || expectedTopicId === zeroUuid || topicId === expectedTopicId;
}

function missingOffset(partitionIndex: number, errorCode: ErrorName = 'NONE'): FetchedOffset {
  return { partitionIndex, committedOffset: -1n, committedLeaderEpoch: -1, metadata: '', errorCode };
}

function toFetchedOffset(partitionIndex: number, { offset, leaderEpoch, metadata }: CommittedOffset): FetchedOffset {
  return { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata, errorCode: 'NONE' };
}
