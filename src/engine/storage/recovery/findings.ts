/**
 * The table of all findings, which are the problems and leftovers that recovery can find. Each row has an action. The `inspect` functions
 * only read files and return findings. `Repairs` applies the action of each finding, and is the only code in recovery that removes or
 * shortens files with records. docs/internals/storage.md shows the same rows.
 */
import type { ByteRange } from './quarantine.ts';

export interface Row {
  readonly found: string;
  readonly means: string;
  /** What recovery does with the affected files. `fail` leaves all files of the partition unchanged, and takes its replica offline. */
  readonly action: 'keep' | 'delete' | 'quarantine' | 'fail';
  /** What recovery does in addition to `action`. */
  readonly besides?: string;
  /** Whether acknowledged records may be missing. The replica then leaves the ISR and the ELR. */
  readonly mayLoseRecords?: true;
  /** Whether this is a normal result of a crash, or of a run of Apache Kafka. Other findings are logged as warnings. */
  readonly isNormal?: true;
}

const rows = {
  // The data directory
  copiedDirectory: {
    found: 'the lock file is from another directory',
    means: 'this is a copy, whose files may be from different times',
    action: 'keep',
  },
  staleCleanShutdown: {
    found: 'a clean shutdown marker next to a journal or `.broker-epoch`',
    means: 'the marker may be from an earlier run',
    action: 'keep',
    besides: 'recover as after a crash',
  },
  missingRecoveryPoints: {
    found: 'the recovery point checkpoint is missing or corrupt',
    means: 'lost records cannot be detected',
    action: 'keep',
    besides: 'check every batch after a crash',
  },
  missingPartition: {
    found: 'a partition has a recovery point, but no directory',
    means: 'the directory was removed, or the checkpoint is stale',
    action: 'keep',
    mayLoseRecords: true,
  },

  // The journal
  tornJournal: {
    found: 'an invalid frame at the end of the journal',
    means: 'a crash has interrupted a write',
    action: 'quarantine',
    isNormal: true,
  },
  corruptJournal: {
    found: 'frames are missing or invalid, and more follow than a crash explains',
    means: 'the journal is corrupt',
    action: 'quarantine',
    besides: 'restore the earlier frames',
    mayLoseRecords: true,
  },
  outdatedJournal: {
    found: 'a log has a higher leader epoch than its missing records in the journal',
    means: 'Apache Kafka has appended to the log since the crash',
    action: 'quarantine',
    mayLoseRecords: true,
  },
  journalAboveGap: {
    found: 'the journal has records above the end of a log that may have lost records',
    means: 'they may have been acknowledged, but the records before them are missing',
    action: 'quarantine',
    mayLoseRecords: true,
  },

  // Interrupted changes
  interruptedCreation: {
    found: 'a partition without topic id, records and recovery point',
    means: 'a crash has interrupted its creation',
    action: 'delete',
    isNormal: true,
  },
  unflushedPartition: {
    found: 'records without topic id and recovery point, after a crash',
    means: 'the partition was never flushed',
    action: 'quarantine',
    isNormal: true,
  },
  incompleteCopy: {
    found: '`.cleaned` or `.tmp` files',
    means: 'a crash has interrupted a copy, whose original still exists',
    action: 'delete',
    isNormal: true,
  },
  interruptedCompaction: {
    found: 'a `.swap` file',
    means: 'a complete compacted copy was about to replace its originals',
    action: 'delete',
    besides: 'give the copy its final name',
    isNormal: true,
  },
  unconfirmedCompaction: {
    found: 'a `.swap` file that does not end where a later segment starts',
    means: 'Apache Kafka has written this copy, or it is incomplete',
    action: 'quarantine',
    besides: 'give the copy the name of its originals',
  },
  interruptedTruncation: {
    found: '`.fresh` files, records after a `.truncated` file, or a segment that overlaps with the next one',
    means: 'a crash has interrupted a truncation',
    action: 'quarantine',
    isNormal: true,
  },
  deletedSegments: {
    found: '`.deleted` or `.truncated` files',
    means: 'retention, compaction or a truncation has removed these segments',
    action: 'delete',
    isNormal: true,
  },

  // Records
  tornWrite: {
    found: 'an incomplete batch or zeroed sectors at the end of the log, above the recovery point',
    means: 'a crash has interrupted a write',
    action: 'quarantine',
    isNormal: true,
  },
  damagedEnd: {
    found: 'other invalid bytes there, which the journal cannot replace',
    means: 'the last batch may have become corrupt after its fsync',
    action: 'quarantine',
    mayLoseRecords: true,
  },
  lostWrite: {
    found: 'zeroed sectors or missing offsets before other records, above the recovery point or covered by the journal',
    means: 'a crash has lost an earlier write, and kept a later one',
    action: 'quarantine',
    isNormal: true,
  },
  shortenedLog: {
    found: 'the log ends below its recovery point, or with an incomplete batch after a clean shutdown',
    means: 'flushed records are missing, or the hint is stale',
    action: 'quarantine',
    mayLoseRecords: true,
  },
  compactionGap: {
    found: 'offsets are missing between segments of a compacted log, at the first start after Apache Kafka',
    means: 'compaction has removed the records',
    action: 'keep',
    besides: 'rename the later segment to the start of the gap',
    isNormal: true,
  },
  missingOffsets: {
    found: 'any other gap between segments, before the first segment, or before the last batch',
    means: 'a segment was removed or shortened, or a base offset is corrupt',
    action: 'keep',
    besides: 'repair the offsets as a damaged range, or copy the log from the leader',
    mayLoseRecords: true,
  },
  unknownLogStart: {
    found: 'the first segment starts above offset 0, and no file says why, or only those of Apache Kafka disagree',
    means: 'retention has deleted the earlier segments, or they were removed',
    action: 'keep',
    besides: 'copy the log from the leader, if its log starts earlier',
    mayLoseRecords: true,
  },
  damagedRange: {
    found: 'other invalid bytes, whose offsets and leader epochs are known',
    means: 'only these offsets are damaged',
    action: 'keep',
    besides: 'repair them from a replica or the bucket',
  },
  corruptLog: {
    found: 'any other invalid bytes, or no segment despite a recovery point above the log start offset',
    means: 'the log is corrupt',
    action: 'fail',
  },
  incompleteMetadataLog: {
    found: 'the metadata log has a gap, or lacks flushed records',
    means: 'committed metadata may be missing',
    action: 'fail',
  },
  unknownTopicId: {
    found: 'flushed records without a valid `partition.metadata`',
    means: 'the records may belong to a deleted topic',
    action: 'fail',
  },
  foreignDirectory: {
    found: 'a directory without a valid `partition.metadata` has files that a new partition does not have',
    means: 'it may not be a partition; if so, move it out of the data directory',
    action: 'fail',
  },
  unreadableLog: {
    found: 'a file cannot be read',
    means: 'the disk or the permissions are wrong',
    action: 'fail',
  },

  // Hints
  deletedRecords: {
    found: 'segments below a log start offset whose stamp matches the log',
    means: 'a crash has interrupted retention or DeleteRecords',
    action: 'delete',
    isNormal: true,
  },
  hiddenRecords: {
    found: 'segments below a log start offset without a stamp, which the leader epochs confirm',
    means: 'Apache Kafka has probably deleted the records',
    action: 'quarantine',
    isNormal: true,
  },
  staleLogStart: {
    found: 'any other log start offset above the first segment',
    means: 'the checkpoint may belong to an earlier log',
    action: 'keep',
    besides: 'start the log at its first segment',
  },
  uncheckedIndexes: {
    found: 'indexes without a `.checksum` file',
    means: 'Apache Kafka has written them, or they were removed',
    action: 'keep',
    besides: 'rebuild the indexes',
    isNormal: true,
  },
  staleIndexes: {
    found: 'indexes or records that do not match the `.checksum` file',
    means: 'the indexes are missing, stale or corrupt',
    action: 'keep',
    besides: 'rebuild the indexes',
  },
  staleLeaderEpochs: {
    found: 'leader epochs that do not match the batches',
    means: 'the checkpoint is missing, stale or corrupt',
    action: 'keep',
    besides: 'rebuild the leader epochs',
  },
  unusableHints: {
    found: 'producer snapshots that the log does not confirm, or indexes without a segment',
    means: 'such files are stale or corrupt, or from Apache Kafka',
    action: 'delete',
    besides: 'rebuild the producer states from the log',
    isNormal: true,
  },
} satisfies Record<string, Row>;

export type FindingKind = keyof typeof rows;
export const findingRows: Readonly<Record<FindingKind, Row>> = rows;

/** Something that recovery has found in a file or directory. Its kind selects a row in the table of findings. */
export interface Finding {
  readonly kind: FindingKind;
  /** The file or directory that the finding is about. */
  readonly path: string;
  /** A sentence with the paths and offsets, without a final period. */
  readonly detail: string;
  /** The directory names of the affected partitions, if the finding is about the data directory. Default: all. */
  readonly partitions?: readonly string[];
  /** The files to which the action of this finding applies, in this order. */
  readonly files?: readonly string[];
  /** A byte range at the end of a file. The action of this finding applies first to the {@link files}, and then to this range. */
  readonly tail?: ByteRange;
  /** A partition directory to which the action applies. */
  readonly directory?: string;
  /** The topic id, if the files have intact records that may exist on no other disk. The limit of the quarantine then spares them. */
  readonly keptFor?: string;
  /** Whether the missing offsets are now tracked as a damaged range. Repairing that range resolves the finding. */
  readonly isDamagedRange?: boolean;
  /** A log file to rename after the action of this finding was applied. */
  readonly rename?: { readonly from: string; readonly to: string };
  /** A log file to create as a placeholder for missing offsets. */
  readonly create?: { readonly path: string; readonly bytes: Buffer };
}
