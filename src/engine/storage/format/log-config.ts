/**
 * Configuration of a partition's log. The names are Kafka's topic configs in camelCase, with the unit last. The defaults are Kafka's too.
 * Sizes are in bytes, times in milliseconds.
 */
export interface LogConfig {
  segmentBytes: number;
  segmentMs: number;
  segmentJitterMs: number;
  /** Maximum size of an offset index or time index. */
  segmentIndexBytes: number;
  /** Approximate number of bytes of record batches between two entries of an index. */
  indexIntervalBytes: number;
  /** Records older than this are deleted. -1: no limit. */
  retentionMs: number;
  /** Maximum size of the log. While it is larger, the oldest segments are deleted. -1: no limit. */
  retentionBytes: number;
  /**
   * For a tiered log, `localRetentionMs` and `localRetentionBytes` limit the local segments, in place of `retentionMs` and
   * `retentionBytes`.
   */
  localRetentionMs: number;
  localRetentionBytes: number;
  cleanupPolicy: readonly ('delete' | 'compact')[];
  /** How long compaction keeps tombstones, so that slow consumers still see them. */
  deleteRetentionMs: number;
  /** Minimum age of a record before it can be compacted. */
  minCompactionLagMs: number;
  /** Maximum age of a record before the log must be compacted. */
  maxCompactionLagMs: number;
  /** The log is compacted when at least this share of its bytes was not compacted yet. */
  minCleanableDirtyRatio: number;
  /** Maximum size of a record batch, after compression. */
  maxMessageBytes: number;
  /** Maximum decompressed size of a single record. */
  maxDecompressedMessageBytes: number;
  messageTimestampType: 'CreateTime' | 'LogAppendTime';
  /** Maximum time by which a record's timestamp may be before the broker's clock. Records with an earlier timestamp are rejected. */
  messageTimestampBeforeMaxMs: bigint;
  /** Maximum time by which a record's timestamp may be after the broker's clock. Records with a later timestamp are rejected. */
  messageTimestampAfterMaxMs: bigint;
  /** Codec for stored batches. 'producer' stores each batch as the producer has compressed it. */
  compressionType: 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
  /** Compression level for {@link compressionType}. Default: the default of the codec. */
  compressionLevel: number | undefined;
  /** Deleted segments and partitions are renamed to `.deleted` or `-delete` immediately, and removed from disk after this delay. */
  fileDeleteDelayMs: number;
  producerIdExpirationMs: number;
  /**
   * 'fsync': {@link PartitionLog.flush} waits until all records are on disk. 'os': it does not wait, and the operating system decides when
   * to write them.
   */
  flush: 'fsync' | 'os';
  /** Id of the restore that is filling the log. While it is set, only that restore may append. */
  restoreId?: string;
}

const dayMs = 24 * 60 * 60 * 1000;

export const defaultLogConfig: LogConfig = {
  segmentBytes: 1024 * 1024 * 1024,
  segmentMs: 7 * dayMs,
  segmentJitterMs: 0,
  segmentIndexBytes: 10 * 1024 * 1024,
  indexIntervalBytes: 4096,
  retentionMs: 7 * dayMs,
  retentionBytes: -1,
  localRetentionMs: 7 * dayMs,
  localRetentionBytes: -1,
  cleanupPolicy: ['delete'],
  deleteRetentionMs: dayMs,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  minCleanableDirtyRatio: 0.5,
  maxMessageBytes: 1048588,
  maxDecompressedMessageBytes: 2_147_483_639,
  messageTimestampType: 'CreateTime',
  messageTimestampBeforeMaxMs: 2n ** 63n - 1n,
  messageTimestampAfterMaxMs: 60n * 60n * 1000n,
  compressionType: 'producer',
  compressionLevel: undefined,
  fileDeleteDelayMs: 60_000,
  producerIdExpirationMs: dayMs,
  flush: 'fsync',
};

export function isCompacted({ cleanupPolicy }: LogConfig): boolean {
  return cleanupPolicy.includes('compact');
}

/**
 * Age at which the active segment is rolled. This is segment.ms, but at most max.compaction.lag.ms, because the active segment is never
 * compacted.
 */
export function segmentMsOf(config: LogConfig): number {
  return isCompacted(config) ? Math.min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs;
}
