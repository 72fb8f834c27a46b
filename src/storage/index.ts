/**
 * Partition logs in Kafka's file format: segments, indexes, leader epochs, producer states, retention, compaction and recovery. A
 * `LogDirectory` is one data directory (log.dirs) with the logs of its partitions.
 */
export type { AppendInfo, AppendOptions } from './append.ts';
export type { CleanerSettings } from './cleaner/log-cleaner.ts';
export type { DiskMonitor } from './disk-monitor.ts';
export {
  CorruptLogError,
  InvalidRecordsError,
  LogDirectoryError,
  LogStartWithinBatchError,
  NoSpaceError,
  OffsetGapError,
} from './errors.ts';
export type { FileBatches } from './file-batches.ts';
export { assertLastEpochAtMost } from './last-epoch.ts';
export { defaultLogConfig, type LogConfig } from './log-config.ts';
export { LogDirectory } from './log-directory.ts';
export type { LogDirectoryOptions } from './log-directory-options.ts';
export { checkMetaProperties, type MetaProperties, readMetaProperties, writeMetaProperties } from './meta-properties.ts';
export { PartitionLog } from './partition-log.ts';
