import { awayAfterMs, type PartitionFacts, sampleIntervalMs } from '#protocol/extensions/group-history.ts';
import { hasWaitingRecords } from '../groups/lag.ts';
import { nameOf } from '../metadata.ts';
import type { GroupFacts, GroupPosition, LagCause } from './facts.ts';
import type { LatePartition } from './late-partitions.ts';

/** A lag below this time is normal, because consumers commit only every 5 s by default. */
export const normalLagMs = 10_000;
/**
 * A partition counts as stalled after this time without an offset commit. If twice its usual commit interval is longer, that time applies
 * instead.
 */
export const minStallMs = 30_000;
/**
 * Stall threshold for a partition whose consumer is busy with a backlog in another partition. It is longer than the normal threshold,
 * because a consumer reads its partitions one after another.
 */
const minSingleStallMs = 120_000;
const minRestarts = 3;
/**
 * A consumer counts as restarting only if its last restart was within this time. Kubernetes waits up to five minutes between restarts of a
 * container.
 */
const maxRestartGapMs = 6 * 60_000;
/** The speed of a consumer is measured over at least this time. */
const minTrendMs = 20_000;
/**
 * Minimum size of a backlog, measured as the time needed to consume the unread records. A consumer has a backlog only if it is this far
 * behind at every commit. A healthy consumer is behind by at most one sample interval.
 */
const minBacklogMs = 15_000;
const equalSpeedRatio = 0.9;

/** The cause of the lag of a group in one partition. */
export interface PartitionState {
  readonly cause: LagCause['cause'];
  readonly facts: PartitionFacts;
  /** Number of offsets between `facts.offset` and the end of the log. */
  readonly unread: bigint;
  /** Consume rate in records per second. Set only if the cause of the lag concerns the consumer's speed. */
  readonly consumed?: number;
  readonly produced?: number;
  /** This partition's fraction of all records produced to the topic. Set only if the partition gets most of these records. */
  readonly hotShare: number | undefined;
}

/**
 * Determines the cause of the lag for each partition with unread records. The partition whose records have waited longest comes first.
 * Omits partitions that are healthy or have no data for a diagnosis.
 */
export function classifyPartitions(group: GroupFacts, late: readonly LatePartition[]): PartitionState[] {
  const lateNames = new Set(late.map(nameOf));
  const all = group.history?.partitions ?? [];
  const positions = new Map(group.offsets.map((position) => [nameOf(position), position]));
  const byTopic = Map.groupBy(all, ({ topic }) => topic);
  const inputs = new Map([...byTopic].map(([topic, each]) => [topic, sum(each.map(inputOf))]));
  const busy = new Set(all.flatMap((facts) => (keepsOwnerBusy(facts) ? [facts.owner?.memberId] : [])));
  const active = new Set(
    all.flatMap(({ commits, unchangedMs, owner }) => (commits.length > 0 && unchangedMs < awayAfterMs ? [owner?.memberId] : [])),
  );
  const states = all.flatMap((facts): PartitionState[] => {
    const position = positions.get(nameOf(facts));
    const unread = facts.isCommitted ? position?.lag : facts.endOffset - facts.offset;
    const isWaiting = facts.isCommitted ? position && hasWaitingRecords(position) : (position?.currentOffset ?? null) === null;
    if (!isWaiting || position?.waitsForTransaction || facts.waitingMs < 0 || facts.endOffset < 0n) return [];
    const others = byTopic.get(facts.topic)!.length - 1;
    const share = inputOf(facts) / inputs.get(facts.topic)!;
    const hotShare = others > 0 && share > 0.5 && share >= (3 * (1 - share)) / others ? share : undefined;
    const found = classify(group, facts, position, busy.has(facts.owner?.memberId));
    if (found === undefined || (hasEqualSpeeds(found) && !lateNames.has(nameOf(facts)))) return [];
    const isLeftOut = found.cause === 'slow-or-hung' && active.has(facts.owner?.memberId);
    const isHot = found.cause === 'slow' && hotShare !== undefined && group.type !== 'share';
    const cause = isHot ? 'hot-partition' : isLeftOut ? 'not-fetched' : found.cause;
    return [{ ...found, cause, facts, unread: unread!, hotShare }];
  });
  return states.sort((a, b) => b.facts.waitingMs - a.facts.waitingMs || Number(b.unread - a.unread));
}

type Class = Pick<PartitionState, 'cause' | 'consumed' | 'produced'>;

function classify(group: GroupFacts, facts: PartitionFacts, position: GroupPosition | undefined, isOwnerBusy: boolean): Class | undefined {
  if (!facts.isSubscribed) return group.members === 0 ? undefined : { cause: 'not-subscribed' };
  if (facts.unassignedMs >= 0) return undefined;
  // `facts` comes from the last sample, so check that the committed offset has not moved since then. Exclude share groups, because a single
  // slow record can hold back their start offset.
  const isAtRest = group.type !== 'share' && (!facts.isCommitted || facts.offset === position?.currentOffset);
  if (isAtRest && keepsRestarting(facts)) return { cause: 'stuck' };
  const limitMs = Math.max(isOwnerBusy ? minSingleStallMs : minStallMs, ...facts.commits.map(({ busyMs }) => 2 * busyMs));
  if (isAtRest && facts.owner?.isPresent && facts.ownedMs >= limitMs - sampleIntervalMs / 2) return { cause: causeOfStall(facts) };
  const isRead = group.members !== 0 || group.history?.readsWithoutMembers;
  if (!isRead || (position?.lagMs ?? normalLagMs) < normalLagMs) return undefined;
  if (group.type === 'share' || facts.waitingMs < limitMs - sampleIntervalMs / 2) return compareSpeeds(facts);
  // The consumer was stalled at the last sample, but has committed since then. Use the new commit right away, so that the partition has a
  // diagnosis before the next sample.
  const consumed = Number((position?.currentOffset ?? facts.offset) - facts.offset);
  if (consumed <= 0 || !facts.owner?.isPresent) return undefined;
  return compareSpeeds({ ...facts, commits: [{ consumed, busyMs: facts.ownedMs + sampleIntervalMs / 2, lag: Number(position!.lag) }] });
}

function keepsRestarting({ restarts, lastRestartAgeMs, waitingMs, ownedMs }: PartitionFacts): boolean {
  // If the current consumer has run much longer than the earlier consumers did, assume that the restarts have ended.
  const hasSurvived = ownedMs > Math.max(2 * minStallMs, (2 * (waitingMs - ownedMs)) / restarts);
  return restarts >= minRestarts && lastRestartAgeMs < maxRestartGapMs && !hasSurvived;
}

function causeOfStall({ isCommitted, fetch, offset }: PartitionFacts): LagCause['cause'] {
  if (!isCommitted) return 'never-committed';
  if (fetch === null) return 'no-progress';
  if (fetch.ageMs >= awayAfterMs) return 'slow-or-hung';
  return fetch.offset > offset ? 'no-commits' : 'no-progress';
}

function compareSpeeds(facts: PartitionFacts): Class | undefined {
  let [records, busyMs, leastLag] = [0, 0, Number.POSITIVE_INFINITY];
  for (const commit of facts.commits.toReversed()) {
    if (busyMs >= minTrendMs) break;
    [records, busyMs, leastLag] = [records + commit.consumed, busyMs + commit.busyMs, Math.min(leastLag, commit.lag)];
  }
  const speeds = { consumed: (records / busyMs) * 1000, produced: inputOf(facts) };
  if (busyMs < minTrendMs || leastLag < (speeds.consumed * minBacklogMs) / 1000) return undefined;
  // Also require a backlog that is large relative to the produce rate. The rates alone can mislead, because a short interruption lowers the
  // measured consume rate.
  if (facts.commits.at(-1)!.lag < (speeds.produced * minBacklogMs) / 1000) return undefined;
  return { cause: speeds.produced < equalSpeedRatio * speeds.consumed ? 'catching-up' : 'slow', ...speeds };
}

/** Whether the consume rate equals the produce rate within the measurement noise, so that the backlog stays the same. */
export function hasEqualSpeeds({ cause, consumed, produced }: Class): boolean {
  return cause === 'slow' && consumed! >= equalSpeedRatio * produced!;
}

/**
 * Returns the produce rate in records per second: the average of the samples. The largest sample is left out, because it may be a single
 * burst. If the last two samples both exceed the average, returns the lower of those two samples instead.
 */
function inputOf({ inputs }: PartitionFacts): number {
  if (inputs.length < 2) return inputs[0] ?? 0;
  const [previous, last] = inputs.slice(-2);
  return Math.max((sum(inputs) - Math.max(...inputs)) / (inputs.length - 1), Math.min(previous!, last!));
}

/** Whether the committed offset has moved within the last {@link minStallMs}, and unread records remain. */
export function hasJustCommitted({ commits, waitingMs }: PartitionFacts): boolean {
  return commits.length > 0 && waitingMs >= 0 && waitingMs < minStallMs - sampleIntervalMs;
}

/**
 * Whether the consumer of this partition is working through a backlog in the partition. Records that arrived after the previous sample do
 * not count as backlog, because they may still be in flight.
 */
function keepsOwnerBusy(facts: PartitionFacts): boolean {
  return hasJustCommitted(facts) && facts.ends.some(({ offset, ageMs }) => ageMs > 0 && offset > facts.offset);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
