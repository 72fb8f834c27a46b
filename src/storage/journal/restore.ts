import { type Clock, type Disk, DiskError, forEachInTimeSlices, type Logger, TimeSlice } from '#platform';
import { batchesIn } from '#protocol';
import type { BackgroundWrites } from '../disk/background-writes.ts';
import { LogDirectoryError, NoSpaceError } from '../format/errors.ts';
import type { JournalEntry } from './frame.ts';
import { type FailedLog, hasKeptEntries, type JournaledPartition, keepEntriesOf, readKeptEntries } from './kept-entries.ts';
import { journalFileNames, readJournal, removeJournal, rewriteJournal, shrinkJournal } from './read-journal.ts';

/** A log that was recovered from its own files, and may lack records that only the journal contains. */
export interface RestorableLog {
  readonly name: string;
  readonly topicId: string;
  readonly partition: number;
  readonly logEndOffset: bigint;
  /** Leader epoch of the last batch; undefined if the log has none. */
  readonly lastEpoch: number | undefined;
  /** Appends records from the journal. They may stay in memory until {@link writeNow}. @throws NoSpaceError */
  restore(records: Buffer): void;
  /** Writes the restored records to the page cache. @throws NoSpaceError */
  writeNow(): void;
  /** Fsyncs everything that was written to the log files, but not their indexes. */
  syncRecords(): Promise<void>;
  /** Call this if the journal keeps the restored records, because the disk has no space for them in the log files. */
  restoredInMemory(): void;
}

/** The journal of the last run, if the disk is too full to write all of its records to the log files. They are in memory instead. */
export interface UnfinishedRestoration {
  /** Whether the journal has records of this partition, and could restore them into a new log. */
  contains(partition: JournaledPartition): boolean;
  /** Writes the records to the log files, and deletes the journal. @throws KafkaError a {@link NoSpaceError} if the disk is still full */
  finish(): Promise<void>;
}

export interface RestoreOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Path of the data directory. */
  readonly directory: string;
  /** Whether the last shutdown was clean. If so, the logs have all records of the journal. */
  readonly clean: boolean;
  /** All logs of the data directory, after their recovery. */
  readonly logs: readonly RestorableLog[];
  /** Logs that could not be read, for example because their directory is not accessible. Their entries are kept for a later start. */
  readonly failed: readonly FailedLog[];
  /** Writes the restored records to the log files. */
  readonly writes: Pick<BackgroundWrites, 'catchUp'>;
  /** Whether the data directory is still open and online. After a failed fsync, the journal must not be deleted. */
  readonly isOpen: () => boolean;
}

/** Whether the data directory has the journal of an earlier run, so that records may have to be restored. */
export function hasJournal(disk: Disk, directory: string): boolean {
  return hasKeptEntries(disk, directory) || journalFileNames.some((name) => disk.stat(`${directory}/${name}`) !== undefined);
}

/**
 * After a crash, appends the records that are in the journal but missing in the log files. Then deletes the journal. If another crash
 * interrupts this, the next start repeats it.
 * @returns undefined if the journal was deleted. On a full disk, returns what remains to be done when there is space
 * @throws LogDirectoryError if the journal is corrupt
 */
export async function restoreFromJournal(options: RestoreOptions): Promise<UnfinishedRestoration | undefined> {
  const { disk, clock, directory, failed, isOpen, logger } = options;
  if (!hasJournal(disk, directory)) return undefined;
  const { restorations, partitions } = await findTruncations(options);
  const logs = Array.from(restorations.values(), ({ log }) => log);
  await restoreRecords(options, restorations);
  // Fsync all records of these logs, because some may be only in the page cache.
  const syncRecords = () => forEachInTimeSlices(clock, logs, (log) => log.syncRecords());
  const recovered = new Set(options.logs.map(keyOf));
  const finish = async () => {
    try {
      for (const log of logs) log.writeNow();
      await syncRecords();
      if (!isOpen()) return;
      await keepEntriesOf(failed, { disk, directory, entries: readEntries(options), isRestored: (entry) => recovered.has(keyOf(entry)) });
      await removeJournal(disk, directory, isOpen);
    } catch (error) {
      throw isDiskFull(error) ? new NoSpaceError(directory, { cause: error }) : error;
    }
  };
  if (await succeedsOnDisk(finish)) return undefined;
  // This is often enough. Otherwise, the broker at least has some space for metadata, without which it cannot serve reads.
  await shrinkJournal(disk, directory);
  if (await succeedsOnDisk(finish)) return undefined;
  logger.warn({}, 'the disk is full: records that only the journal contains stay in memory until there is space in the log files');
  await syncRecords();
  await rewriteJournal(disk, directory);
  for (const log of logs) log.restoredInMemory();
  return { contains: (partition) => partitions.has(keyOf(partition)), finish };
}

/** @returns false if the disk is full */
async function succeedsOnDisk(act: () => Promise<void>): Promise<boolean> {
  try {
    await act();
    return true;
  } catch (error) {
    if (error instanceof NoSpaceError) return false;
    throw error;
  }
}

function isDiskFull(error: unknown): boolean {
  if (error instanceof DiskError) return error.isDiskFull;
  return error instanceof NoSpaceError || (error instanceof LogDirectoryError && isDiskFull(error.cause));
}

/** Reads the entries that an earlier start has kept, then the journal. */
async function* readEntries({ clean, clock, disk, directory }: RestoreOptions): AsyncGenerator<JournalEntry> {
  const slice = new TimeSlice(clock);
  for await (const entry of readKeptEntries(disk, directory)) {
    await slice.pause();
    yield entry;
  }
  if (clean) return;
  for await (const entry of readJournal(disk, directory)) {
    await slice.pause();
    yield entry;
  }
}

/** Progress of restoring the records of one log. */
interface Restoration {
  readonly log: RestorableLog;
  /** Log end offset before the restoration. */
  readonly start: bigint;
  /** For each truncation that follows in the journal: the lowest log end offset after this truncation or a later one. */
  readonly truncatedTo: bigint[];
  /** Whether the records in the journal no longer belong to the log. */
  isOutdated: boolean;
}

/**
 * First pass over the journal: finds the truncations, so that {@link restoreRecords} can skip records that were truncated later.
 * @returns also the keys of all partitions in the journal
 */
async function findTruncations(options: RestoreOptions): Promise<{ restorations: Map<string, Restoration>; partitions: Set<string> }> {
  const logOf = new Map(options.logs.map((log) => [keyOf(log), log]));
  const restorations = new Map<string, Restoration>();
  const partitions = new Set<string>();
  for await (const entry of readEntries(options)) {
    const key = keyOf(entry);
    partitions.add(key);
    const log = logOf.get(key);
    if (!log) continue;
    let restoration = restorations.get(key);
    if (!restoration) restorations.set(key, (restoration = { log, start: log.logEndOffset, truncatedTo: [], isOutdated: false }));
    if (entry.records.length === 0) restoration.truncatedTo.push(entry.to);
  }
  for (const { truncatedTo } of restorations.values()) {
    for (let index = truncatedTo.length - 2; index >= 0; index--) {
      if (truncatedTo[index]! > truncatedTo[index + 1]!) truncatedTo[index] = truncatedTo[index + 1]!;
    }
  }
  return { restorations, partitions };
}

/** Second pass over the journal: appends the missing records to the logs. */
async function restoreRecords(options: RestoreOptions, restorations: ReadonlyMap<string, Restoration>): Promise<void> {
  const { directory, logger, writes } = options;
  for await (const entry of readEntries(options)) {
    const restoration = restorations.get(keyOf(entry));
    if (!restoration) continue;
    if (entry.records.length === 0) restoration.truncatedTo.shift();
    else restoreEntry(restoration, entry, { directory, logger });
    // Otherwise, most of the journal would be in memory if reads are faster than writes.
    await writes.catchUp();
  }
  for (const { log, start } of restorations.values()) {
    if (log.logEndOffset === start) continue;
    const offsets = { from: String(start), to: String(log.logEndOffset) };
    logger.info({ partition: log.name, ...offsets }, 'restored records from the journal that were missing in the log');
  }
}

function restoreEntry(
  restoration: Restoration,
  { from, to, records }: JournalEntry,
  { directory, logger }: Pick<RestoreOptions, 'directory' | 'logger'>,
): void {
  const { log, truncatedTo, isOutdated } = restoration;
  // If records before this entry are missing, they are not in the journal either, so they were never acknowledged.
  if (isOutdated || to <= log.logEndOffset || from > log.logEndOffset) return;
  const missing = selectBatches(records, log.logEndOffset, truncatedTo[0] ?? to);
  const first = batchesIn(missing).next().value;
  if (!first) return;
  if (first.partitionLeaderEpoch < (log.lastEpoch ?? -1)) {
    restoration.isOutdated = true;
    logger.warn(
      { partition: log.name },
      'ignoring the journal for this log, because another program, such as Apache Kafka, has appended to the log since the crash',
    );
    return;
  }
  try {
    log.restore(missing);
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error;
    throw new LogDirectoryError(
      directory,
      `The disk of ${directory} is full, so acknowledged records of ${log.name} cannot be restored from the journal. Free some space and start the broker again.`,
      { cause: error },
    );
  }
}

/** Returns the consecutive batches whose base offsets are at least `from` and below `upTo`. */
function selectBatches(records: Buffer, from: bigint, upTo: bigint): Buffer {
  const batches = [...batchesIn(records)];
  const first = batches.find((batch) => batch.baseOffset >= from);
  if (!first) return Buffer.alloc(0);
  const end = batches.find((batch) => batch.baseOffset >= upTo)?.position ?? records.length;
  return records.subarray(first.position, Math.max(first.position, end));
}

function keyOf({ topicId, partition }: JournaledPartition): string {
  return `${topicId}-${partition}`;
}
