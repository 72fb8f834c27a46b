/**
 * Partition logs in Kafka's file format: segments, indexes, leader epochs, producer states, retention, compaction and recovery. A
 * `LogDirectory` is one data directory (log.dirs) with the logs of its partitions.
 */

export type { CleanerSettings } from './cleaner/log-cleaner.ts';
export { LogDirectory } from './directory/log-directory.ts';
export type { LogDirectoryOptions } from './directory/log-directory-options.ts';
export { type ClosedLog, forgetLogStart, prependSegment } from './directory/prepend-segments.ts';
export { type AcceptedDamage, type LogSummary, summarizeLog } from './directory/salvage.ts';
export type { DiskMonitor } from './disk/disk-monitor.ts';
export { findFullVolume, spaceForRecords } from './disk/free-space.ts';
export type { FlushListener } from './durability/flusher.ts';
export { findValidBatchAfter } from './format/batch-scan.ts';
export { UnknownFormatError } from './format/data-format.ts';
export { EpochCache } from './format/epoch-cache.ts';
export {
  CorruptLogError,
  LogDirectoryError,
  LogStartWithinBatchError,
  NoSpaceError,
  OffsetGapError,
  PartitionNameError,
} from './format/errors.ts';
export { defaultLogConfig, type LogConfig } from './format/log-config.ts';
export { readCleanShutdownMarker } from './format/marker-files.ts';
export { checkMetaProperties, type MetaProperties, readMetaProperties, writeMetaProperties } from './format/meta-properties.ts';
export { ownFiles } from './format/own-files.ts';
export { readPartitionMetadata } from './format/partition-metadata.ts';
export { explainUnfinishedRestore } from './format/restore-marker.ts';
export { checkBatchSize } from './log/append-checks.ts';
export type { AppendInfo, AppendOptions, Log, ReplicaLog } from './log/log.ts';
export { assertOffsetsInOrder } from './log/log.ts';
export { PartitionLog } from './log/partition-log.ts';
export type { FileBatches } from './read/file-batches.ts';
export { findMaxTimestampInBatches, findTimestampInBatches, type RecordsFor, type TimestampedOffset } from './read/log-reader.ts';
export { checkDataFormat, checkFormatAndLock } from './recovery/check-format.ts';
export { type Finding as RecoveryFinding, findingRows } from './recovery/findings.ts';
export type { QuarantineItem } from './recovery/quarantine.ts';
export { verifyDirectory } from './recovery/verify-directory.ts';
export { type Copy, findUncovered, type Patch, verifyCopy } from './repair/copies.ts';
export { readCopy } from './repair/read-copy.ts';
export { type DamagedRange, describeOffsets, type OffsetRange } from './segment/damaged-ranges.ts';
