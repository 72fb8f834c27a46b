import type { LogRecord } from '#protocol';
import type { KnownTopic } from '../metadata.ts';
import { TopicReader, type TopicReaderOptions } from './topic-reader.ts';

export interface SelectedPartition {
  readonly topic: KnownTopic;
  readonly partition: number;
}

/** A partition with its offsets, from its log start offset to its end (exclusive). */
export interface BoundedPartition extends SelectedPartition {
  readonly start: bigint;
  readonly end: bigint;
}

/**
 * Reads the records in ranges of offsets. The HTTP server has its own version, which stays within its memory budget.
 * @param visit gets the index of the range, and its records in order
 */
export type ScanRecords = (
  ranges: readonly (SelectedPartition & { readonly from: bigint; readonly until: bigint })[],
  visit: (index: number, record: LogRecord) => void,
) => Promise<void>;

/** Scans partitions of one topic with a {@link TopicReader}. */
export function scanTopic(options: Omit<TopicReaderOptions, 'ranges' | 'deliver'>): ScanRecords {
  return (ranges, visit) => {
    const indexes = new Map(ranges.map(({ partition }, index) => [partition, index]));
    const deliver: TopicReaderOptions['deliver'] = (partition, { records }) => {
      for (const record of records) visit(indexes.get(partition)!, record);
    };
    return new TopicReader({ ...options, ranges, deliver }).run();
  };
}
