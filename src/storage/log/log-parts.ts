import { LogCompaction } from '../cleaner/log-compaction.ts';
import { LogDurability } from '../durability/log-durability.ts';
import type { EpochCache } from '../format/epoch-cache.ts';
import { isCompacted } from '../format/log-config.ts';
import { encodeProducerSnapshot } from '../format/producer-snapshot.ts';
import type { ProducerStates } from '../producers/producer-state.ts';
import { IndexRepair } from '../read/index-repair.ts';
import { LogReader } from '../read/log-reader.ts';
import type { PartitionTail } from '../read/tail-cache.ts';
import type { RecoveredLog } from '../recovery/recovery.ts';
import { LogFiles } from '../segment/log-files.ts';
import { LogStartOffset } from '../segment/log-start.ts';
import { LogAppender } from './log-appender.ts';
import type { LogHost } from './log-host.ts';
import type { PartitionLog } from './partition-log.ts';
import type { PartitionLogOptions } from './partition-log-options.ts';

/** The objects that a log consists of. */
export interface LogParts {
  readonly files: LogFiles;
  readonly tail: PartitionTail;
  readonly reader: LogReader;
  readonly epochs: EpochCache;
  readonly producers: ProducerStates;
  readonly start: LogStartOffset;
  readonly appender: LogAppender;
  readonly durability: LogDurability;
  readonly compaction: LogCompaction;
}

/** State of a log that is stored in the checkpoint files of the data directory, not in the log's own files. */
export type SavedLogState = Pick<PartitionLogOptions, 'isDurable' | 'cleanedOffset' | 'purgedTombstonesBefore'>;

/** Callbacks and settings for the parts, in addition to the public properties of the log. */
export interface LogPartsOptions extends SavedLogState {
  readonly host: LogHost;
  readonly usesReserve: boolean;
  readonly isClosed: () => boolean;
  readonly assertUsable: () => void;
  /** Called when a new log has got its first files. */
  readonly created: () => void;
  /** Called after an append has rolled a new segment. */
  readonly rolled: () => void;
  /** Called after the log start offset was raised. */
  readonly startRaised: (offset: bigint) => void;
}

/** Creates the objects that a log consists of, and connects them. */
export function createLogParts(log: PartitionLog, recovered: RecoveredLog, options: LogPartsOptions): LogParts {
  const { epochs, producers, logStartOffset, logEndOffset, syncedOffset } = recovered;
  const { directory, name, partition, strict, topicId } = log;
  const { host, usesReserve } = options;
  const config = () => log.config;
  const tail = host.cache.tail();
  const files = new LogFiles(
    {
      host,
      directory,
      topicId,
      config,
      snapshot: () => encodeProducerSnapshot(producers.snapshot()),
      earlierSnapshot: () => {
        const { offset, entries } = producers.snapshotBeforeRecentBatches();
        return { offset, bytes: encodeProducerSnapshot(entries) };
      },
      usesJournal: () => durability.usesJournal,
      created: options.created,
      deleted: () => reader.invalidate(),
    },
    recovered,
  );
  const start = new LogStartOffset({
    files,
    offset: logStartOffset,
    save: () => host.saveLogStartOffsets(),
    hasRecoveryPoint: () => host.hasRecoveryPoint(log),
    raised: (offset) => {
      epochs.truncateFromStart(offset);
      options.startRaised(offset);
    },
    isUsable: () => log.failure === undefined,
  });
  const durability = new LogDurability({
    host,
    files,
    topicId,
    partition,
    directory,
    strict,
    isDurable: options.isDurable,
    syncedOffset,
    recoveredTo: logEndOffset,
    logEndOffset: () => log.logEndOffset,
    waitsForDisk: () => log.durability === 'fsync',
    isClosed: options.isClosed,
  });
  const indexRepair = new IndexRepair(host.clock, host.logger, (segment) => files.scheduleIndexWrite(segment));
  const reader = new LogReader({
    segments: () => files.segments,
    epochOf: (offset) => epochs.epochOf(offset),
    corrupted: (error) => log.markCorrupt(error),
    logStartOffset: () => log.logStartOffset,
    logEndOffset: () => log.logEndOffset,
    readAhead: host.readAhead,
    verifications: host.verifications,
    cachedFrom: () => tail.firstOffset ?? log.logEndOffset,
    rebuildIndexes: (segment, assertCurrent) => indexRepair.rebuild(segment, assertCurrent),
  });
  const compaction = new LogCompaction({
    host,
    files,
    cleanedOffset: options.cleanedOffset ?? (isCompacted(log.config) || recovered.hasGaps ? logStartOffset : undefined),
    purgedTombstonesBefore: options.purgedTombstonesBefore,
    logStartOffset: () => log.logStartOffset,
    assertUsable: options.assertUsable,
    replaced: (end) => {
      // Remove the compacted records from the tail cache, because it may still contain records of aborted transactions.
      // Consumers could not skip these records, because the new transaction index no longer lists all aborted transactions.
      reader.invalidate();
      if (end !== undefined) tail.removeBefore(end);
    },
  });
  const appender = new LogAppender({
    name,
    host,
    usesReserve,
    config,
    logStartOffset: () => log.logStartOffset,
    files,
    tail,
    epochs,
    producers,
    compaction,
    appended: (records, from) => durability.appended(records, from),
    rolled: options.rolled,
    logEndOffset,
  });
  return { files, tail, reader, epochs, producers, start, appender, durability, compaction };
}
