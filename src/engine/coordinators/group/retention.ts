import { zeroUuid } from '#protocol';
import type { TopicsImage } from './decision-builder.ts';
import type { Group } from './group.ts';
import { type CommittedOffset, type GroupOffsetStore, offsetTombstone } from './offsets.ts';
import type { GroupRecord } from './records.ts';

/**
 * Creates tombstones for the expired offsets of a group. An offset expires when the retention time has passed and no member subscribes to
 * its topic. The retention time starts when the offset is committed, and restarts when the group becomes empty (G7).
 * @param now wall-clock time in milliseconds since 1970
 */
export function createExpiryTombstones(group: Group, offsets: GroupOffsetStore, retentionMs: number, now: number): GroupRecord[] {
  const records: GroupRecord[] = [];
  const { groupId } = group;
  let kept = 0;
  for (const { topic, partition } of offsets.keys(groupId)) {
    const committed = offsets.get(groupId, topic, partition);
    const isKept =
      committed === undefined || offsets.isUnstable(groupId, topic, partition) || !hasExpired(group, topic, committed, retentionMs, now);
    if (isKept) kept++;
    else records.push(offsetTombstone(groupId, topic, partition));
  }
  // Never expire a share group, although it has no committed offsets. Only an administrator can delete a share group.
  if (kept === 0 && group.isEmpty && group.hasNoPendingMembers && group.type !== 'share') records.push(...group.tombstones());
  return records;
}

/**
 * Creates tombstones for offsets of partitions that no longer exist. Keeps the offsets of a new topic that has the name of a deleted topic.
 * The two topics differ in their topic ids.
 * @param names checks only topics with these names
 */
export function createDeletedTopicTombstones(offsets: GroupOffsetStore, topics: TopicsImage, names?: ReadonlySet<string>): GroupRecord[] {
  const records: GroupRecord[] = [];
  for (const key of offsets.keys()) {
    const { group, topic, partition } = key;
    if (names !== undefined && !names.has(topic)) continue;
    const isDeleted = ({ topicId }: CommittedOffset) =>
      (topicId === zeroUuid ? topics.byName(topic) : topics.byId(topicId))?.partitions[partition] === undefined;
    // Write the tombstone only if the committed offset and all pending offsets belong to a deleted topic, because the tombstone deletes all
    // of them.
    if ([...offsets.allOffsets(key)].every(isDeleted)) records.push(offsetTombstone(group, topic, partition));
  }
  return records;
}

function hasExpired(group: Group, topic: string, committed: CommittedOffset, retentionMs: number, now: number): boolean {
  if (group.mayConsume(topic)) return false;
  const { expireTimestamp, commitTimestamp } = committed;
  if (expireTimestamp !== -1n) return BigInt(now) >= expireTimestamp;
  // An offset commit to an empty group, for example by an admin tool, restarts the retention time.
  const since = Math.max(Number(commitTimestamp), group.emptySince ?? 0);
  return now - since >= retentionMs;
}
