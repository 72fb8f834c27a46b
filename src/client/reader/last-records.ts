import { TopicReader, type TopicReaderOptions } from './topic-reader.ts';

/** The offsets of a partition, from its log start offset to its end (exclusive). */
export interface PartitionOffsets {
  readonly partition: number;
  readonly start: bigint;
  readonly end: bigint;
}

/**
 * Finds where the last `count` records of each partition start. Subtracting from the end is not enough: transaction markers, aborted
 * records and compacted records also use offsets. Reads backwards in windows that double in size.
 * @returns the offsets in the order of `partitions`; the log start offset if a partition has fewer records
 * @throws as {@link TopicReader.run}
 */
export async function findLastRecords(
  options: Omit<TopicReaderOptions, 'ranges' | 'deliver'>,
  partitions: readonly PartitionOffsets[],
  count: bigint,
): Promise<bigint[]> {
  const searches = partitions.map(({ partition, start, end }) => ({
    partition,
    start,
    from: end - start <= count ? start : end,
    missing: Number(count),
    /** Offsets of the last records in the current window. */
    found: [] as bigint[],
  }));
  for (let windowSize = count; ; windowSize *= 2n) {
    const open = new Map(searches.filter(({ start, from, missing }) => missing > 0 && from > start).map((each) => [each.partition, each]));
    if (open.size === 0) return searches.map(({ from }) => from);
    const ranges = Array.from(open.values(), ({ partition, start, from }) => ({
      partition,
      from: from - windowSize > start ? from - windowSize : start,
      until: from,
    }));
    const deliver: TopicReaderOptions['deliver'] = (partition, { records }) => {
      const { found, missing } = open.get(partition)!;
      for (const { offset } of records) found.push(offset);
      if (found.length > 2 * missing) found.splice(0, found.length - missing);
      return undefined;
    };
    await new TopicReader({ ...options, ranges, deliver }).run();
    for (const { partition, from } of ranges) {
      const search = open.get(partition)!;
      search.from = search.found.at(-search.missing) ?? from;
      search.missing -= search.found.splice(0).length;
    }
  }
}
