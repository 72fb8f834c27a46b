/** Decides whether a group is behind. This depends only on how long its records have waited, not on whether a rule finds a cause. */
import { awayAfterMs, type PartitionFacts, sampleIntervalMs, slowestUsualCommitMs } from '#protocol/extensions/group-history.ts';
import { hasWaitingRecords } from '../groups/lag.ts';
import { nameOf, type TopicPartition } from '../metadata.ts';
import type { GroupFacts, GroupPosition } from './facts.ts';

/**
 * A group is behind if a record is still not committed by the group after this time. For consumers that commit rarely, the limit is {@link
 * slowestUsualCommitMs} instead.
 */
export const behindAfterMs = 30_000;

/** A partition in which a record has waited for too long. */
export interface LatePartition extends TopicPartition {
  readonly offset: bigint;
  readonly unread: bigint;
  readonly waitedMs: number;
  readonly facts: PartitionFacts | undefined;
}

/** Returns the partitions in which a group is lagging. The partition whose records have waited longest comes first. */
export function findLatePartitions({ offsets, history, members }: GroupFacts): LatePartition[] {
  const { partitions = [], sampleAgeMs = 0 } = history ?? {};
  const known = new Map(partitions.map((facts) => [nameOf(facts), facts]));
  const committed = new Set(offsets.filter(({ currentOffset }) => currentOffset !== null).map(nameOf));
  const afterCommit = offsets.filter(hasWaitingRecords).map((position) => {
    const { topic, partition, currentOffset, lag, lagMs } = position;
    const facts = known.get(nameOf(position));
    // Ignore the record's age during the first sample interval. An old timestamp does not prove a backlog, because new records can have old
    // timestamps.
    const isNew = members !== 0 && history !== undefined && (facts?.inputs.length ?? 0) === 0;
    const ageMs = isNew ? null : lagMs;
    const waitedMs = facts === undefined ? (ageMs ?? 0) : waitOf(firstUnreadOf(position, facts), ageMs, facts, sampleAgeMs);
    return { topic, partition, offset: currentOffset!, unread: lag!, waitedMs, facts };
  });
  const withoutCommit = partitions.flatMap((facts) => {
    const { topic, partition, offset, endOffset, emptyUpTo } = facts;
    // If a partition has no committed offset, count its records as waiting only if a consumer is present or keeps restarting.
    const isExpected = members !== 0 || facts.owner?.isPresent || facts.restarts > 1;
    if (facts.isCommitted || committed.has(nameOf(facts)) || offset < 0n || endOffset < 0n || !isExpected) return [];
    return [{ topic, partition, offset, unread: endOffset - offset, waitedMs: waitOf(emptyUpTo, null, facts, sampleAgeMs), facts }];
  });
  return [...afterCommit, ...withoutCommit]
    .filter(({ waitedMs, facts }) => waitedMs >= (facts && mayCommitRarely(facts) ? slowestUsualCommitMs : behindAfterMs))
    .sort((a, b) => b.waitedMs - a.waitedMs);
}

/**
 * Returns the first unread offset, skipping transaction markers. For a share group, the result is the start offset plus the number of
 * completed records after it. The start offset alone would mislead, because a single slow record holds it back.
 */
function firstUnreadOf({ currentOffset, firstUnreadOffset, logEndOffset, lag }: GroupPosition, facts: PartitionFacts): bigint {
  const afterMarkers = firstUnreadOffset ?? (facts.offset === currentOffset ? facts.emptyUpTo : 0n);
  const afterComplete = logEndOffset! - lag!;
  return afterMarkers > afterComplete ? afterMarkers : afterComplete;
}

/**
 * Estimates how long a record has waited. The samples of the log end offset show in which interval the record arrived. The record's
 * timestamp is used only if it is within that interval, because producers can set any timestamp.
 */
function waitOf(offset: bigint, timestampAgeMs: number | null, facts: PartitionFacts, sampleAgeMs: number): number {
  const firstWithRecord = facts.ends.find((end) => end.offset > offset);
  const lastWithout = facts.ends.findLast((end) => end.offset <= offset);
  const restMs = offset <= facts.emptyUpTo ? facts.waitingMs : 0;
  const leastMs = firstWithRecord === undefined ? 0 : Math.max(firstWithRecord.ageMs, restMs) + sampleAgeMs;
  const mostMs = lastWithout === undefined ? Number.POSITIVE_INFINITY : lastWithout.ageMs + sampleAgeMs;
  return timestampAgeMs !== null && timestampAgeMs <= mostMs ? Math.max(leastMs, timestampAgeMs) : leastMs;
}

/**
 * Whether the lag may just mean that a healthy consumer commits rarely. True if the consumer recently caught up with a single commit after
 * a long interval. If no commit is known yet, true if the consumer is fetching beyond the group's offset.
 */
function mayCommitRarely({ commits, fetch, offset }: PartitionFacts): boolean {
  if (commits.length === 0) return fetch !== null && fetch.ageMs < awayAfterMs && fetch.offset > offset;
  return commits.some(({ busyMs, consumed, lag }) => busyMs > behindAfterMs - sampleIntervalMs / 2 && lag < consumed);
}
