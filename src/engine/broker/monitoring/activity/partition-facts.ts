import type { Lag } from '#client/groups/lag.ts';
import { awayAfterMs, type PartitionFacts, sampleIntervalMs, slowestUsualCommitMs } from '#protocol/extensions/group-history.ts';

const keptCommits = 3;
const keptInputs = 12;
const keptLags = 30;
/** Number of sampled log end offsets to keep. The samples span the longest commit interval that still counts as normal. */
const keptEnds = slowestUsualCommitMs / sampleIntervalMs + 2;

export type Owner = Omit<NonNullable<PartitionFacts['owner']>, 'isPresent'>;

/** The last fetch that may have come from the partition's owner: its connection has the client id and address of that group member. */
export interface MatchingFetch {
  readonly firstOffset: bigint;
  readonly offset: bigint;
  /** The consumer has received no record at or above this offset. */
  readonly limit: bigint;
  readonly ageMs: number;
  /** The time by which this connection's next fetch is overdue. A fetch of any partition resets it. */
  readonly idleMs: number;
}

/** The state of one group in one partition at the time of a sample. */
export interface PartitionSample {
  /** The measured lag. It includes the first unread record only if the group's offset has not changed since the previous sample. */
  readonly measured: Lag;
  readonly committedOffset: bigint | null;
  /** For a share group, the number of records whose delivery is not complete yet. */
  readonly shareLag?: bigint | undefined;
  readonly owner: Owner | undefined;
  /** Whether the member that owned the partition in the previous sample has left the group. */
  readonly hasOwnerLeft?: boolean;
  /** Whether a member subscribes to the topic. Undefined if the group has no members, or is rebalancing. */
  readonly isSubscribed: boolean | undefined;
  /** Whether a stable group has a subscriber for the partition, but no owner. */
  readonly isUnassigned?: boolean | undefined;
  readonly leaderEpoch: number;
  /** The fetches that may come from the partition's owner. Undefined if the partition leader was not asked, or has not responded. */
  readonly fetches: readonly MatchingFetch[] | undefined;
}

/** What has happened to the whole group since the previous sample. */
export interface Interval {
  readonly elapsedMs: number;
  readonly rebalances: number;
  /** Number of rebalances in which a new consumer has replaced an earlier consumer. */
  readonly restarts: number;
}

/** Whether the group has committed nothing new, or nothing at all, since `previous`. */
export function isUnchanged(previous: PartitionFacts | undefined, committedOffset: bigint | null): previous is PartitionFacts {
  return previous !== undefined && (previous.isCommitted ? previous.offset === committedOffset : committedOffset === null);
}

/** Returns the tracked lag state of a group in one partition, updated with a new sample. */
export function nextFacts(previous: PartitionFacts | undefined, sample: PartitionSample, interval: Interval): PartitionFacts {
  const { topic, partition, logEndOffset } = sample.measured;
  // For a group without a committed offset, estimate the start offset again when the partition gets its first owner.
  const hasFirstOwner = previous?.isCommitted === false && previous.unassignedMs >= 0 && sample.owner !== undefined;
  const same = isUnchanged(previous, sample.committedOffset) && !hasFirstOwner ? previous : undefined;
  const offset = sample.committedOffset ?? startOffsetOf(same, sample);
  const unread = countUnread(sample, offset, same?.offset === offset);
  const lag = sample.committedOffset === null ? Number.NaN : unread;
  const { fetch, ambiguousLeaderEpoch } = same === undefined ? noFetch : lastFetchOf(same, sample, offset, interval);
  const owner = ownerOf(previous, sample, offset, fetch);
  const input = previous && logEndOffset !== null && previous.endOffset >= 0n ? Number(logEndOffset - previous.endOffset) : undefined;
  const inputs = previous?.inputs ?? [];
  return {
    topic,
    partition,
    offset,
    isCommitted: sample.committedOffset !== null,
    endOffset: logEndOffset ?? -1n,
    ends: endsOf(previous, logEndOffset, offset, interval),
    unchangedMs: same === undefined ? 0 : same.unchangedMs + interval.elapsedMs,
    unassignedMs: unassignedTimeOf(same, sample, interval),
    ...firstUnreadOf(same?.offset === offset ? same : undefined, sample.measured, offset),
    isSubscribed: sample.isSubscribed ?? previous?.isSubscribed ?? true,
    owner,
    ...waitOf(same, unread > 0 && !sample.measured.waitsForTransaction, Number.isNaN(unread), owner, sample, interval),
    fetch,
    ambiguousLeaderEpoch,
    commits: previous === undefined ? [] : commitsOf(previous, sample, { lag, input, owner }, interval),
    inputs: input === undefined ? inputs : [...inputs, (Math.max(0, input) * 1000) / Math.max(1, interval.elapsedMs)].slice(-keptInputs),
    lags: [...(previous?.lags ?? []), lag].slice(-keptLags),
  };
}

/** Updates the list of sampled log end offsets. Of the offsets that the group has already reached, only the newest is kept. */
function endsOf(previous: PartitionFacts | undefined, logEndOffset: bigint | null, offset: bigint, { elapsedMs }: Interval) {
  const earlier = (previous?.ends ?? []).map((end) => ({ offset: end.offset, ageMs: end.ageMs + elapsedMs }));
  if (logEndOffset === null) return earlier;
  const ends = [...earlier.filter((end) => end.offset <= logEndOffset), { offset: logEndOffset, ageMs: 0 }];
  return ends.slice(
    Math.max(
      0,
      ends.length - keptEnds,
      ends.findLastIndex((end) => end.offset <= offset),
    ),
  );
}

/** How long the partition has been unassigned. A rebalance neither increases nor resets this time. */
function unassignedTimeOf(same: PartitionFacts | undefined, { isUnassigned, owner }: PartitionSample, { elapsedMs }: Interval): number {
  const earlierMs = same?.unassignedMs ?? -1;
  if (isUnassigned) return earlierMs < 0 ? 0 : earlierMs + elapsedMs;
  return owner === undefined ? earlierMs : -1;
}

/**
 * Estimates where a consumer without a committed offset started to read. Uses the offset of the consumer's first fetch. If no fetch is
 * known, uses the log end offset at the first sample, so that later records count as unread.
 */
function startOffsetOf(same: PartitionFacts | undefined, { fetches, measured, isUnassigned }: PartitionSample): bigint {
  if (same !== undefined && same.waitingMs > 0) return same.offset;
  if (isUnassigned && !same?.owner) return measured.logStartOffset ?? -1n;
  if (fetches?.length) return fetches.reduce((highest, { firstOffset }) => (firstOffset > highest ? firstOffset : highest), -1n);
  return same !== undefined && same.offset >= 0n ? same.offset : (measured.logEndOffset ?? -1n);
}

/** @returns NaN if the leader has not responded */
function countUnread({ measured, shareLag }: PartitionSample, offset: bigint, isMeasured: boolean): number {
  if (measured.logEndOffset === null) return Number.NaN;
  return Math.max(0, Number((isMeasured ? measured.lag : null) ?? shareLag ?? measured.logEndOffset - offset));
}

/**
 * Tracks whether the log has had an unread record after the group's offset. Later samples keep a positive result, because retention may
 * delete that record.
 */
function firstUnreadOf(same: PartitionFacts | undefined, { firstUnreadOffset, lastStableOffset, logStartOffset }: Lag, offset: bigint) {
  if (same === undefined) return { emptyUpTo: offset, hasSeenRecord: false };
  const { emptyUpTo, hasSeenRecord } = same;
  if (hasSeenRecord || firstUnreadOffset === null || logStartOffset! > emptyUpTo) return { emptyUpTo, hasSeenRecord };
  return { emptyUpTo: firstUnreadOffset, hasSeenRecord: firstUnreadOffset < lastStableOffset! };
}

type LastFetch = Pick<PartitionFacts, 'fetch' | 'ambiguousLeaderEpoch'>;
const noFetch: LastFetch = { fetch: null, ambiguousLeaderEpoch: -1 };

/**
 * Finds the last fetch of the member that owns the partition. Several connections can match that member, because other groups can use the
 * same client id. The fetch is null if these connections disagree, for example if only some are still fetching.
 */
function lastFetchOf(same: PartitionFacts, sample: PartitionSample, offset: bigint, { elapsedMs }: Interval): LastFetch {
  const { fetches, owner, measured, leaderEpoch } = sample;
  const isSameOwner = owner === undefined || owner.memberId === same.owner?.memberId;
  if (fetches === undefined) return isSameOwner ? same : noFetch;
  // A consumer that hangs never asks a new leader. So the fetches there only seem to agree, and may all come from other groups.
  if (isSameOwner && same.ambiguousLeaderEpoch >= 0 && same.ambiguousLeaderEpoch !== leaderEpoch) return same;
  const candidates = fetches
    .filter(({ limit }) => limit >= offset)
    .map((each) => ({
      offset: each.offset,
      hadRecords: each.limit > each.offset,
      leaderEpoch,
      // A fetch session does not read a partition again until it has new records.
      ageMs: Math.min(each.ageMs, each.limit === each.offset && each.offset >= (measured.logEndOffset ?? 0n) ? each.idleMs : each.ageMs),
    }));
  // Keep a fetch that an earlier leader has reported, because a new leader does not know about it. If the same leader no longer reports a
  // fetch, its connection has closed. The consumer may then have crashed, so the old fetch is no evidence that it hangs.
  const inherited = owner && isSameOwner && same.fetch?.leaderEpoch !== leaderEpoch ? same.fetch : null;
  if (candidates.length === 0) return { ...noFetch, fetch: inherited && { ...inherited, ageMs: inherited.ageMs + elapsedMs } };
  // If the partition has no owner, prefer the connections that have stopped fetching. A consumer that was removed from its group no longer
  // fetches.
  const away = candidates.filter(({ ageMs }) => ageMs >= awayAfterMs);
  const likely = owner === undefined && away.length > 0 ? away : candidates;
  const stories = new Set(likely.map((each) => (each.ageMs >= awayAfterMs ? 'away' : each.offset > offset)));
  if (stories.size > 1) return { fetch: null, ambiguousLeaderEpoch: leaderEpoch };
  return { ...noFetch, fetch: likely.reduce((newest, each) => (each.ageMs < newest.ageMs ? each : newest)) };
}

/**
 * Finds the member that owns a partition. A hung consumer still counts as the owner after it was removed from its group, because it still
 * holds the records and its connection.
 */
function ownerOf(
  previous: PartitionFacts | undefined,
  { owner, isUnassigned }: PartitionSample,
  offset: bigint,
  fetch: PartitionFacts['fetch'],
) {
  if (owner !== undefined) return { ...owner, isPresent: true };
  if (!previous?.owner) return null;
  const holdsRecords = !!fetch && fetch.ageMs >= awayAfterMs && (fetch.hadRecords || fetch.offset > offset);
  // A librdkafka consumer keeps fetching until it is removed from its group. So only a sample after the removal shows that the consumer has
  // stopped.
  const hasStoppedAtRemoval = (fetch?.ageMs ?? 0) >= previous.waitingMs - previous.ownedMs;
  return { ...previous.owner, isPresent: (previous.owner.isPresent || hasStoppedAtRemoval) && holdsRecords && !isUnassigned };
}

function waitOf(
  same: PartitionFacts | undefined,
  isWaiting: boolean,
  isUnknown: boolean,
  owner: PartitionFacts['owner'],
  { hasOwnerLeft = false }: PartitionSample,
  interval: Interval,
) {
  if (same === undefined || same.waitingMs < 0 || !(isWaiting || isUnknown))
    return { waitingMs: isWaiting ? 0 : -1, ownedMs: 0, restarts: 0, lastRestartAgeMs: 0 };
  // Do not count the time without a leader as waiting time, because no consumer can read the partition then.
  const elapsedMs = isUnknown ? 0 : interval.elapsedMs;
  const isNewOwner = owner?.memberId !== same.owner?.memberId;
  // Count a new owner as a restart if the old owner has left the group, or if there was no rebalance. The second case is a restarted static
  // member, which gets a new member id without a rebalance. A new owner alone proves nothing, because a consumer can join long before a
  // crashed consumer's session expires.
  const isReplaced = isNewOwner && same.owner?.isPresent === true && (hasOwnerLeft || interval.rebalances === 0);
  // Also use the group's restart count, because a consumer can join and crash between two samples.
  const restarts = Math.max(isReplaced ? 1 : 0, isNewOwner || !owner?.isPresent ? interval.restarts : 0);
  return {
    waitingMs: same.waitingMs + elapsedMs,
    ownedMs: isNewOwner ? 0 : same.ownedMs + (owner?.isPresent ? elapsedMs : 0),
    restarts: same.restarts + restarts,
    lastRestartAgeMs: restarts > 0 ? 0 : same.lastRestartAgeMs + elapsedMs,
  };
}

function commitsOf(
  previous: PartitionFacts,
  { committedOffset, shareLag, measured }: PartitionSample,
  { lag, input, owner }: { readonly lag: number; readonly input: number | undefined; readonly owner: PartitionFacts['owner'] },
  { elapsedMs }: Interval,
): PartitionFacts['commits'] {
  if (committedOffset === null || previous.offset < 0n) return [];
  // Do not count the offsets that have been deleted since, because the group may have skipped them.
  const moved = Number(committedOffset - previous.offset);
  const deleted = Math.max(0, Math.min(moved, Number((measured.logStartOffset ?? 0n) - previous.offset)));
  // For a share group, do not measure progress by the start offset. One slow record holds that offset back while all other records are
  // processed.
  const consumed = shareLag === undefined ? moved - deleted : input! + previous.lags.at(-1)! - lag;
  if (consumed < 0 && shareLag === undefined) return [];
  // Skip the first commit of a new owner, because it is unknown how long the owner took to process these records.
  if (!(consumed > 0) || Number.isNaN(lag) || owner?.memberId !== previous.owner?.memberId) return previous.commits;
  const waitedMs = shareLag !== undefined ? 0 : owner?.isPresent ? previous.ownedMs : Math.max(0, previous.waitingMs);
  return [...previous.commits, { consumed, busyMs: waitedMs + elapsedMs, lag }].slice(-keptCommits);
}
