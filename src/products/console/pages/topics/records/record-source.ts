import type { KafkaRecord } from '#http/client/index.ts';

/** Takes the records of a source in the order of the list. The source waits for the result. */
export type RecordSink = (record: KafkaRecord) => Promise<void>;

/**
 * Finds the records of a query, page by page. A source that was created with a {@link RecordSink} passes on all records instead of keeping
 * them, and cannot continue after an error.
 */
export interface RecordSource {
  /** The records that were found, in the order in which they are shown. */
  readonly records: readonly KafkaRecord[];
  /** How many of the first records were removed to limit the memory of the page. */
  readonly removed: number;
  /** True if the search has ended early to limit the memory of the page. */
  readonly isFull?: boolean;
  /** How many records were compared with the filter. */
  readonly progress: { readonly scanned: number; readonly total: number };
  /**
   * Finds about 100 more records. After an error or an abort, the next call continues. Calls must not overlap.
   * @returns true if there are no more records
   */
  readMore(signal: AbortSignal, onChange: () => void): Promise<boolean>;
}
