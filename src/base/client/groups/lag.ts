import { getOrInsert } from '#util';
import { type Cluster, ClusterWithTimeouts } from '../cluster.ts';
import { earliestTimestamp, findOffsets, type Isolation, latestTimestamp } from '../list-offsets.ts';
import { nameOf, type TopicPartition } from '../metadata.ts';
import { findFirstRecords, type OffsetRange } from '../reader/first-records.ts';

/** Consumer lag of a group in one partition. A value is null if it is unknown, for example while the partition has no leader. */
export interface Lag extends TopicPartition {
  /** High watermark of the partition, which Kafka's tools show as LOG-END-OFFSET. */
  readonly logEndOffset: bigint | null;
  /**
   * Number of offsets between the committed offset and the log end offset. The lag is 0 if that range contains no record to read, so a
   * positive lag always means that records are waiting. Null without a committed offset.
   */
  readonly lag: bigint | null;
  /**
   * Age of the first unread record in milliseconds. The age is 0 only if there is no unread record. Transaction markers and records of
   * aborted transactions do not count as unread. Records behind an open transaction do count.
   */
  readonly lagMs: number | null;
  /**
   * Offset of the first committed record that the group has not read. If there is no such record, the end of the range that was checked.
   */
  readonly firstUnreadOffset: bigint | null;
  readonly logStartOffset: bigint | null;
  /** The first offset of the oldest open transaction, or the log end offset. */
  readonly lastStableOffset: bigint | null;
  /**
   * Whether the group's next record belongs to an open transaction. For a group without a committed offset, true only if the partition
   * starts with that transaction.
   */
  readonly waitsForTransaction: boolean;
}

/** Options for callers that request the consumer lag repeatedly, such as metrics. */
export interface LagOptions {
  /**
   * Cache of the first record that each group has not consumed. While the committed offset of a group does not change, this record is
   * fetched only once.
   */
  readonly cache?: UnreadRecordCache;
  /**
   * Time limit for reading the first unread records, whose timestamps determine `lagMs`. `lagMs` is null for partitions that were not read
   * in time.
   */
  readonly timeLimitMs?: number;
}

const partitionsPerBatch = 64;
const maxClockSkewMs = 5_000;
/**
 * Time limit for finding partition leaders. It is long enough for a leader election, but short, so that an offline partition does not hold
 * up the lag of the other partitions.
 */
const findLeadersMs = 1_500;

/**
 * Computes the consumer lag for committed offsets.
 * @param committed committed offset of each group and partition, or null if there is none. A partition may occur several times, for
 * different groups. A share group has its own `lag`, because it completes records in any order.
 * @returns the lags in the order of `committed`
 */
export async function lagOf(
  cluster: Cluster,
  committed: readonly (TopicPartition & { readonly offset: bigint | null; readonly lag?: bigint | undefined })[],
  { cache = new UnreadRecordCache(), timeLimitMs = Number.POSITIVE_INFINITY }: LagOptions = {},
): Promise<Lag[]> {
  const { clock } = cluster;
  const ends = await fetchLogEndOffsets(cluster, committed);
  const deadline = clock.monotonic() + timeLimitMs;
  let next = 0;
  const places = await clock.scheduler.map(committed, ({ topic, partition, offset, lag: shareLag }) => {
    const { start, logEnd, stableEnd } = ends[next++]!;
    const lag = offset === null || logEnd === null ? null : (shareLag ?? (offset > logEnd ? 0n : logEnd - offset));
    const place = { topic, partition, logStartOffset: start, lastStableOffset: stableEnd, logEndOffset: logEnd, lag };
    if (offset === null || start === null || stableEnd === null || logEnd === null) return { place };
    const from = offset < start ? start : offset;
    const ranges = {
      stable: { topic, partition, from, to: stableEnd },
      unstable: { topic, partition, from: from < stableEnd ? stableEnd : from, to: logEnd },
    };
    return { place, ranges };
  });
  const known = places.flatMap(({ ranges }) => ranges ?? []);
  const firstStable = await cache.firstRecords(
    cluster,
    known.map(({ stable }) => stable),
    'read_committed',
    deadline,
  );
  // Do not cache records beyond the last stable offset, because their transaction may still be aborted.
  const unstable = known.filter(({ stable }) => firstStable(stable) === 'none').map((ranges) => ranges.unstable);
  const firstUnstable = await new UnreadRecordCache().firstRecords(cluster, unstable, 'read_uncommitted', deadline);
  const now = clock.now();
  return clock.scheduler.map(places, ({ place, ranges }) => {
    if (ranges === undefined) {
      const { logStartOffset: start, lastStableOffset, logEndOffset } = place;
      const waitsForTransaction = start !== null && start === lastStableOffset && start < (logEndOffset ?? 0n);
      return { ...place, lagMs: null, firstUnreadOffset: null, waitsForTransaction };
    }
    const first = firstStable(ranges.stable);
    if (first !== 'none')
      return { ...place, lagMs: ageOf(first, now), firstUnreadOffset: first?.offset ?? null, waitsForTransaction: false };
    const { from, to } = ranges.unstable;
    const lagMs = ageOf(firstUnstable(ranges.unstable), now);
    const waitsForTransaction = from === place.lastStableOffset && from < to;
    return { ...place, lag: lagMs === 0 ? 0n : place.lag, lagMs, firstUnreadOffset: from, waitsForTransaction };
  });
}

/** Whether a group has records to read. Diagnoses, lists, metrics and `waitFor.lag` all use this definition. */
export function hasWaitingRecords({ lag }: Pick<Lag, 'lag'>): boolean {
  return lag !== null && lag > 0n;
}

/**
 * Returns the age of the first unread record. The age is unknown if the record could not be fetched, or if its timestamp is missing or in
 * the future.
 */
function ageOf(first: FirstUnreadRecord | undefined, now: number): number | null {
  if (first === 'none') return 0;
  if (first === undefined || first.timestamp < 0n || first.timestamp > now + maxClockSkewMs) return null;
  return Math.max(1, now - Number(first.timestamp));
}

interface Ends {
  readonly start: bigint | null;
  readonly logEnd: bigint | null;
  readonly stableEnd: bigint | null;
}

/**
 * Requests the log end offset of each partition once, even if several groups consume the partition.
 * @returns the offsets in the order of `places`
 */
async function fetchLogEndOffsets(cluster: Cluster, places: readonly TopicPartition[]): Promise<Ends[]> {
  const { clock } = cluster;
  const indexes = new Map<string, number>();
  const distinct: TopicPartition[] = [];
  const indexOfPlace = await clock.scheduler.map(places, (place) => {
    const name = nameOf(place);
    return getOrInsert(indexes, name, () => distinct.push(place) - 1);
  });
  const impatient = new ClusterWithTimeouts(cluster, Math.min(cluster.retryTimeoutMs, findLeadersMs), 'unchanged');
  const find = async (timestamp: bigint, isolation?: Isolation, isWanted = (_index: number) => true) => {
    const wanted = [...distinct.keys()].filter(isWanted);
    const requests = await clock.scheduler.map(wanted, (index) => ({
      topic: distinct[index]!.topic,
      partition: distinct[index]!.partition,
      timestamp,
    }));
    const results = await findOffsets(impatient, requests, isolation);
    const offsets: (bigint | undefined)[] = new Array(distinct.length);
    for (const [at, result] of results.entries()) if ('value' in result) offsets[wanted[at]!] = result.value.offset;
    return (index: number) => offsets[index] ?? null;
  };
  // Request the log end offset before the last stable offset. Otherwise, a record that arrives in between would look like an open
  // transaction.
  const [logEnd, start] = await Promise.all([find(latestTimestamp), find(earliestTimestamp)]);
  const stableEnd = await find(latestTimestamp, 'read_committed', (index) => logEnd(index) !== null);
  return clock.scheduler.map(indexOfPlace, (index) => {
    const [end, stable] = [logEnd(index), stableEnd(index)];
    return { start: start(index), logEnd: end, stableEnd: end !== null && stable !== null && stable > end ? end : stable };
  });
}

/** The first unread record, or `none` if the group has consumed all committed records. */
type FirstUnreadRecord = { readonly offset: bigint; readonly timestamp: bigint } | 'none';

/**
 * Caches the first unread record of each group and partition between calls of {@link lagOf}. Each call removes all entries that it did not
 * use.
 */
export class UnreadRecordCache {
  #known = new Map<string, FirstUnreadRecord>();

  /**
   * Finds the timestamp of the first unread record in each offset range.
   * @param deadline monotonic time after which the remaining ranges are skipped
   */
  async firstRecords(
    cluster: Cluster,
    ranges: readonly OffsetRange[],
    isolation: Isolation,
    deadline: number,
  ): Promise<(range: OffsetRange) => FirstUnreadRecord | undefined> {
    const { clock } = cluster;
    const known = new Map<string, FirstUnreadRecord>();
    const unknown = new Map<string, OffsetRange>();
    for (const range of ranges) {
      if (range.from >= range.to) continue;
      const key = keyOf(range);
      const found = this.#known.get(key);
      // If a range had no committed record, read it again, because records may have been committed since then.
      if (found === undefined || found === 'none') unknown.set(key, range);
      else known.set(key, found);
    }
    const pending = [...unknown];
    while (pending.length > 0 && clock.monotonic() < deadline) {
      const batch = pending.splice(0, partitionsPerBatch);
      const results = await findFirstRecords(
        cluster,
        batch.map(([, range]) => range),
        isolation,
      );
      for (const [index, result] of results.entries())
        if ('value' in result)
          known.set(
            batch[index]![0],
            result.value === undefined ? 'none' : { offset: result.value.offset, timestamp: result.value.timestamp },
          );
    }
    this.#known = known;
    return (range) => (range.from >= range.to ? 'none' : known.get(keyOf(range)));
  }
}

function keyOf({ topic, partition, from }: OffsetRange): string {
  return `${topic}/${partition}/${from}`;
}
