import type { Cluster, KnownTopic, PartitionPosition } from '#client';
import type { MemoryAccount } from '#transport';
import type { LiveCaller } from '../live-caller.ts';
import { HttpProblem } from '../problem.ts';
import { RecordReader } from './record-reader.ts';
import type { TopicTails } from './topic-tail.ts';

/** A partition in which to search, between the first offset and the end. */
export interface SearchedPartition {
  readonly topic: KnownTopic;
  readonly start: bigint;
  readonly end: PartitionPosition;
}

export interface SearchServices {
  readonly cluster: Cluster;
  readonly caller: LiveCaller;
  readonly tails: TopicTails;
  readonly memory: MemoryAccount;
  /** Whether the client has disconnected, or the server stops. */
  isCancelled(): boolean;
}

/** The records at the end of a partition that were read so far. */
interface PartitionEnd extends SearchedPartition {
  /** Offset from which the records were read. */
  from: bigint;
  records: ReadTimestamp[];
  /** How many of them are among the newest of all partitions. */
  selected: number;
}

interface ReadTimestamp {
  readonly owner: PartitionEnd;
  readonly offset: bigint;
  /** The lowest timestamp from this record on, so that a record is never newer than a later one in its partition. */
  timestamp: number;
}

/**
 * Finds the newest records of all partitions together, by their timestamps. Reads each partition backwards, but only as far as necessary,
 * and keeps only offsets and timestamps.
 * @returns the position of the first of these records in each partition, or the end
 */
export async function findNewestRecords(
  services: SearchServices,
  partitions: readonly SearchedPartition[],
  count: number,
): Promise<PartitionPosition[]> {
  const ends = partitions.map((each): PartitionEnd => ({ ...each, from: each.end.offset, records: [], selected: 0 }));
  const firstStep = BigInt(Math.ceil((2 * count) / partitions.length));
  for (;;) {
    const oldest = selectNewest(ends, count);
    // Earlier records of a partition matter only if they can be newer than the oldest selected record.
    const incomplete = ends.filter(
      ({ from, start, records, selected }) =>
        from > start && selected === records.length && (records.length === 0 || records[0]!.timestamp > oldest),
    );
    if (incomplete.length === 0) break;
    for (const each of incomplete) {
      const { offset } = each.end;
      const from = offset - (each.from === offset ? firstStep : 2n * (offset - each.from));
      each.from = from > each.start ? from : each.start;
    }
    await readTimestamps(services, incomplete, count);
  }
  return ends.map(({ end, records, selected }) =>
    selected === 0 ? end : { partition: end.partition, offset: records.at(-selected)!.offset, leaderEpoch: -1 },
  );
}

/** Selects the newest records. Returns the timestamp of the oldest one, or -Infinity if there are fewer than `count`. */
function selectNewest(ends: readonly PartitionEnd[], count: number): number {
  const newest = ends
    .flatMap(({ records }) => records)
    .sort((a, b) => b.timestamp - a.timestamp || Number(b.offset - a.offset))
    .slice(0, count);
  for (const end of ends) end.selected = 0;
  for (const { owner } of newest) owner.selected++;
  return newest.length < count ? Number.NEGATIVE_INFINITY : newest.at(-1)!.timestamp;
}

/** Reads the timestamps of the last records in each partition, at most `2 * count`. */
async function readTimestamps(services: SearchServices, ends: readonly PartitionEnd[], count: number): Promise<void> {
  const { cluster, caller, tails, memory } = services;
  const topics = [...Map.groupBy(ends, ({ topic }) => topic)].map(([known, group]) => ({
    name: known.name,
    id: known.id,
    known,
    partitions: group.map(({ end: { partition }, from }) => ({ partition, offset: from, leaderEpoch: -1 })),
  }));
  const reader = new RecordReader({ cluster, caller, tails, memory, topics, includesNewPartitions: false });
  const positions = reader.topics.flatMap(({ partitions }) => partitions);
  const owners = new Map([...Map.groupBy(ends, ({ topic }) => topic).values()].flat().map((end, index) => [positions[index]!, end]));
  for (const end of ends) end.records = [];
  const retryUntil = cluster.clock.monotonic() + cluster.retryTimeoutMs;
  try {
    while (!services.isCancelled()) {
      const item = reader.take();
      if (item === undefined) {
        if ([...owners].every(([{ offset }, { end }]) => offset >= end.offset)) break;
        if (await reader.load(0, retryUntil)) continue;
        if (reader.failure !== undefined) throw reader.failure;
        if (await reader.confirmEnd()) break;
        continue;
      }
      const owner = owners.get(item.position)!;
      if ('record' in item && item.record.offset < owner.end.offset) {
        owner.records.push({ owner, offset: item.record.offset, timestamp: Number(item.record.timestamp) });
        if (owner.records.length >= 2 * count) owner.records.splice(0, count);
      }
      const pause = tails.scheduler.pause();
      if (pause !== undefined) await pause;
    }
  } finally {
    reader.close();
  }
  if (services.isCancelled()) throw new HttpProblem(503, 'BROKER_NOT_AVAILABLE', 'This broker is stopping. Retry later.');
  for (const { records } of ends) {
    let lowest = Number.POSITIVE_INFINITY;
    for (const record of records.toReversed()) record.timestamp = lowest = Math.min(lowest, record.timestamp);
  }
}
