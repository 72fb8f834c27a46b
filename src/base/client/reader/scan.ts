import type { LogRecord } from '#protocol';
import type { KnownTopic } from '../metadata.ts';
import { TopicReader, type TopicReaderOptions } from './topic-reader.ts';

export interface SelectedPartition {
  readonly topic: KnownTopic;
  readonly partition: number;
}

/** A partition with its offset range, from the log start offset to the end offset (exclusive). */
export interface BoundedPartition extends SelectedPartition {
  readonly start: bigint;
  readonly end: bigint;
}

/**
 * A function that reads the records in offset ranges. The HTTP server has its own implementation, which stays within the server's memory
 * budget.
 * @param visit called for each record in order, with the index of the record's range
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
