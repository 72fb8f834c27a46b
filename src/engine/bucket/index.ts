/** Continuous backup to a bucket, and reading it back. See docs/internals/bucket.md. */
export { deleteAnnouncement, readAnnouncement, writeAnnouncement } from './announcement.ts';
export { Bucket, type BucketAccess, returnDamage } from './bucket.ts';
export { Catalog, extentIndexOf, findHole, partitionKey, type StoredLog } from './catalog.ts';
export { copyBackup } from './copy.ts';
export { BucketError, DamagedBackupError, TieredReadError } from './errors.ts';
export { chooseKeptTopics, ExpiredRecordsError, type ExpiryChoice } from './expired-topics.ts';
export type { EntryHead, Extent, PointReference } from './format.ts';
export { decodeBucketKey, minKeyBytes } from './key.ts';
export { type BucketLimits, defaultBucketLimits } from './limits.ts';
export { bytesOf } from './merging.ts';
export { type BackupOverview, readOverview } from './overview.ts';
export {
  describeWriter,
  explainOtherPrefix,
  isTakenOver,
  OwnerLease,
  type OwnerState,
  SuccessorWait,
  takeOverDelayMs,
  takeOverToken,
} from './ownership.ts';
export { RangeReader } from './range-reader.ts';
export {
  DamagedPointError,
  type PointChoice,
  type RestoredPartition,
  type RestoredTransaction,
  RestorePoint,
  RestoreSource,
} from './restore-source.ts';
export type {
  BackupSource,
  Cut,
  CutPartition,
  EntryIdentity,
  FetchedRecords,
  FetchPosition,
  MetadataBatch,
  Ownership,
  UploadedRange,
} from './source.ts';
export { emptyLeaseBase, renewSuccessorLease, writeSuccessorLease } from './successor-lease.ts';
export { TieredReader } from './tiered-reader.ts';
export { findTieredTopics, type PlannedStart, planTieredStarts, reachesLocalLog, type TieringRound } from './tiering.ts';
export { findIncarnations, type TopicIncarnation } from './topic-history.ts';
export { Uploader, type UploaderSettings, type UploaderStatus } from './uploader.ts';
export { Verification, type VerifyPosition, type VerifyReport } from './verify.ts';
