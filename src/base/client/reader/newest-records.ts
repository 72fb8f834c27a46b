import type { BoundedPartition, ScanRecords } from './scan.ts';

/** The records at the end of a partition that were read so far. */
interface PartitionEnd extends BoundedPartition {
  /** Lowest offset that has been read so far. */
  from: bigint;
  records: ReadTimestamp[];
  /** How many of the selected newest records come from this partition. */
  selected: number;
}

interface ReadTimestamp {
  readonly owner: PartitionEnd;
  readonly offset: bigint;
  /**
   * The lowest timestamp among this record and all later records of its partition. These adjusted timestamps never decrease within a
   * partition.
   */
  timestamp: number;
}

/**
 * Finds the newest records across all partitions, by timestamp. Reads each partition backwards, only as far as necessary, and keeps only
 * offsets and timestamps.
 * @returns for each partition, the offset of its first selected record, or its end offset if none of its records was selected
 */
export async function findNewestRecords(scan: ScanRecords, partitions: readonly BoundedPartition[], count: number): Promise<bigint[]> {
  const ends = partitions.map((each): PartitionEnd => ({ ...each, from: each.end, records: [], selected: 0 }));
  // Read at least two records, because an older record is the only proof that a partition needs no second read.
  const firstStep = BigInt(Math.max(2, Math.ceil((2 * count) / partitions.length)));
  for (;;) {
    const oldest = selectNewest(ends, count);
    // Read further back in a partition only if its earlier records could be newer than the oldest selected record.
    const incomplete = ends.filter(
      ({ from, start, records, selected }) =>
        from > start && selected === records.length && (records.length === 0 || records[0]!.timestamp > oldest),
    );
    if (incomplete.length === 0) break;
    for (const each of incomplete) {
      const from = each.end - (each.from === each.end ? firstStep : 2n * (each.end - each.from));
      each.from = from > each.start ? from : each.start;
    }
    await readTimestamps(scan, incomplete, count);
  }
  return ends.map(({ end, records, selected }) => (selected === 0 ? end : records.at(-selected)!.offset));
}

/** Selects the newest `count` records. Returns the oldest timestamp among them, or -Infinity if there are fewer than `count` records. */
function selectNewest(ends: readonly PartitionEnd[], count: number): number {
  const newest = ends
    .flatMap(({ records }) => records)
    .sort((a, b) => b.timestamp - a.timestamp || Number(b.offset - a.offset))
    .slice(0, count);
  for (const end of ends) end.selected = 0;
  for (const { owner } of newest) owner.selected++;
  return newest.length < count ? Number.NEGATIVE_INFINITY : newest.at(-1)!.timestamp;
}

/** Reads the timestamps of the last records in each partition. Keeps at most `2 * count` timestamps per partition. */
async function readTimestamps(scan: ScanRecords, ends: readonly PartitionEnd[], count: number): Promise<void> {
  for (const end of ends) end.records = [];
  await scan(
    ends.map(({ topic, partition, from, end }) => ({ topic, partition, from, until: end })),
    (index, { offset, timestamp }) => {
      const owner = ends[index]!;
      owner.records.push({ owner, offset, timestamp: Number(timestamp) });
      if (owner.records.length >= 2 * count) owner.records.splice(0, count);
    },
  );
  for (const { records } of ends) {
    let lowest = Number.POSITIVE_INFINITY;
    for (const record of records.toReversed()) record.timestamp = lowest = Math.min(lowest, record.timestamp);
  }
}
