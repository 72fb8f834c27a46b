import type { Cluster } from '../cluster.ts';
import { earliestTimestamp, findOffsets, type Isolation, latestTimestamp } from '../list-offsets.ts';
import { nameOf, type TopicPartition } from '../metadata.ts';
import { findFirstCommittedRecords, type OffsetRange } from '../reader/first-committed.ts';

/** Consumer lag of a group in one partition. A value is null if it is unknown, for example while the partition has no leader. */
export interface Lag extends TopicPartition {
  /** High watermark of the partition, which Kafka's tools show as LOG-END-OFFSET. */
  readonly logEndOffset: bigint | null;
  /** Number of offsets between the committed offset and the log end offset. */
  readonly lag: bigint | null;
  /**
   * Age of the first unread record in milliseconds, or 0 if there is none. Transaction markers and records of aborted or open transactions
   * do not count.
   */
  readonly lagMs: number | null;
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

/**
 * Computes the consumer lag for committed offsets.
 * @param committed committed offset of each group and partition, or null if there is none. A partition may occur several times, for
 * different groups.
 * @returns the lags in the order of `committed`
 */
export async function lagOf(
  cluster: Cluster,
  committed: readonly (TopicPartition & { readonly offset: bigint | null })[],
  { cache = new UnreadRecordCache(), timeLimitMs }: LagOptions = {},
): Promise<Lag[]> {
  const ends = await fetchLogEndOffsets(cluster, committed);
  let next = 0;
  const places = await cluster.clock.scheduler.map(committed, ({ topic, partition, offset }) => {
    const { start, logEnd, stableEnd } = ends[next++]!;
    const lag = offset === null || logEnd === null ? null : logEnd - offset;
    const range =
      offset === null || start === null || stableEnd === null
        ? undefined
        : { topic, partition, from: offset < start ? start : offset, to: stableEnd };
    return { topic, partition, logEndOffset: logEnd, lag, range };
  });
  const behind = places.flatMap(({ range }) => (range !== undefined && range.from < range.to ? [range] : []));
  const firstUnread = await cache.firstRecords(cluster, behind, timeLimitMs);
  const now = cluster.clock.now();
  return cluster.clock.scheduler.map(places, ({ range, ...place }) => {
    if (range === undefined) return { ...place, lagMs: null };
    if (range.from >= range.to) return { ...place, lagMs: 0 };
    const first = firstUnread(range);
    if (first === 'none') return { ...place, lagMs: 0 };
    // The age is unknown if the record was not read or has no timestamp. It is 0 if the producer's clock is ahead.
    if (first === undefined || first.timestamp < 0n) return { ...place, lagMs: null };
    return { ...place, lagMs: Math.max(0, now - Number(first.timestamp)) };
  });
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
    let index = indexes.get(name);
    if (index === undefined) indexes.set(name, (index = distinct.push(place) - 1));
    return index;
  });
  const find = async (timestamp: bigint, isolation?: Isolation) => {
    const requests = await clock.scheduler.map(distinct, ({ topic, partition }) => ({ topic, partition, timestamp }));
    const results = await findOffsets(cluster, requests, isolation);
    return (index: number) => {
      const result = results[index]!;
      return 'value' in result ? result.value.offset : null;
    };
  };
  const [logEnd, stableEnd, start] = await Promise.all([
    find(latestTimestamp),
    find(latestTimestamp, 'read_committed'),
    find(earliestTimestamp),
  ]);
  return clock.scheduler.map(indexOfPlace, (index) => ({ start: start(index), logEnd: logEnd(index), stableEnd: stableEnd(index) }));
}

/** Timestamp of the first unread record, or `none` if the group has consumed all committed records. */
type FirstUnreadRecord = { readonly timestamp: bigint } | 'none';

/**
 * Caches the first unread record of each group and partition between calls of {@link lagOf}. Each call removes all entries that it did not
 * use.
 */
export class UnreadRecordCache {
  #known = new Map<string, FirstUnreadRecord>();

  /**
   * Finds the timestamp of the first unread record in each offset range.
   * @param timeLimitMs after this time the remaining ranges are skipped
   */
  async firstRecords(
    cluster: Cluster,
    ranges: readonly OffsetRange[],
    timeLimitMs = Number.POSITIVE_INFINITY,
  ): Promise<(range: OffsetRange) => FirstUnreadRecord | undefined> {
    const { clock } = cluster;
    const deadline = clock.monotonic() + timeLimitMs;
    const known = new Map<string, FirstUnreadRecord>();
    const unknown = new Map<string, OffsetRange>();
    for (const range of ranges) {
      const key = keyOf(range);
      const found = this.#known.get(key);
      // If a range had no committed record, read it again, because records may have been committed since then.
      if (found === undefined || found === 'none') unknown.set(key, range);
      else known.set(key, found);
    }
    const pending = [...unknown];
    while (pending.length > 0 && clock.monotonic() < deadline) {
      const batch = pending.splice(0, partitionsPerBatch);
      const results = await findFirstCommittedRecords(
        cluster,
        batch.map(([, range]) => range),
      );
      for (const [index, result] of results.entries())
        if ('value' in result) known.set(batch[index]![0], result.value === undefined ? 'none' : { timestamp: result.value.timestamp });
    }
    this.#known = known;
    return (range) => known.get(keyOf(range));
  }
}

function keyOf({ topic, partition, from }: OffsetRange): string {
  return `${topic}/${partition}/${from}`;
}
