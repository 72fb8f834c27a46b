import type { BoundedPartition, ScanRecords } from './scan.ts';

/**
 * Finds the offset at which the last `count` records of each partition start. Subtracting `count` from the end offset is not enough,
 * because transaction markers, aborted records and compacted records also use offsets. So this function reads backwards, in windows that
 * double in size.
 * @returns the offsets in the order of `partitions`; the log start offset if a partition has fewer records
 */
export async function findLastRecords(scan: ScanRecords, partitions: readonly BoundedPartition[], count: bigint): Promise<bigint[]> {
  const searches = partitions.map(({ topic, partition, start, end }) => ({
    topic,
    partition,
    start,
    from: end - start <= count ? start : end,
    missing: Number(count),
    /** Offsets of the last records in the current window. */
    found: [] as bigint[],
  }));
  for (let windowSize = count; ; windowSize *= 2n) {
    const open = searches.filter(({ start, from, missing }) => missing > 0 && from > start);
    if (open.length === 0) return searches.map(({ from }) => from);
    const ranges = open.map(({ topic, partition, start, from }) => ({
      topic,
      partition,
      from: from - windowSize > start ? from - windowSize : start,
      until: from,
    }));
    await scan(ranges, (index, { offset }) => {
      const { found, missing } = open[index]!;
      if (found.push(offset) > 2 * missing) found.splice(0, found.length - missing);
    });
    for (const [index, search] of open.entries()) {
      search.from = search.found.at(-search.missing) ?? ranges[index]!.from;
      search.missing -= search.found.splice(0).length;
    }
  }
}
