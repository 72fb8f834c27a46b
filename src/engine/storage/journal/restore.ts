import { type Clock, type Disk, DiskError, type Logger } from '#platform';
import { batchesIn } from '#protocol';
import { fsync, LogDirectoryError, NoSpaceError } from '../format/errors.ts';
import { temporarySuffix } from '../format/file-names.ts';
import { ownFiles } from '../format/own-files.ts';
import type { JournalEntry } from './frame.ts';
import { JoinedAppends } from './joined-appends.ts';
import { type FailedLog, hasKeptEntries, type JournaledPartition, keepEntriesOf, readKeptEntries } from './kept-entries.ts';
import { readJournal, removeJournal, shrinkJournal } from './read-journal.ts';

/** A log that the journal can restore. The log has been recovered from its own files, but the journal may contain more of its records. */
export interface RestorableLog {
  readonly name: string;
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly logEndOffset: bigint;
  /** Leader epoch of the last batch; undefined if the log has none. */
  readonly lastEpoch: number | undefined;
  /** Appends records from the journal. @throws NoSpaceError */
  restore(records: Buffer): void;
  /** Fsyncs the log's own files. @throws NoSpaceError */
  syncFiles(): Promise<void>;
}

export interface RestoreOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Path of the data directory. */
  readonly directory: string;
  /** Quarantines a journal file whose records can no longer be appended to the log `logName`. */
  readonly quarantineOutdated: (path: string, logName: string) => Promise<void>;
  /** Quarantines a file with the batches that the journal has above a gap at the end of `log`. */
  readonly quarantineAboveGap: (path: string, log: RestorableLog) => Promise<void>;
  /** Whether recovery has found that acknowledged records may be missing in the log `logName`. */
  readonly hasLostRecords: (logName: string) => boolean;
  /** All logs of the data directory, after their recovery. */
  readonly logs: readonly RestorableLog[];
  /** Logs that could not be read, for example because their directory is not accessible. Their entries are kept for a later start. */
  readonly failed: readonly FailedLog[];
}

/** Disk space for the other data that a broker writes at startup, besides the restored records: indexes, checkpoints and metadata. */
const extraBytes = 1024 * 1024;

/**
 * After a crash, appends the records that are in the journal but missing in the log files. Then deletes the journal. If another crash
 * interrupts this, the next start repeats it.
 * The broker reserved disk space for these records when it accepted them. So the disk can be full only if another program has used that
 * space.
 * @throws LogDirectoryError if the disk is full. The journal is then kept
 */
export async function restoreFromJournal(options: RestoreOptions): Promise<void> {
  const { disk, clock, directory, failed } = options;
  if (!hasKeptEntries(disk, directory) && !ownFiles.journal.some((name) => disk.stat(`${directory}/${name}`))) return;
  const recovered = new Set(options.logs.map(keyOf));
  let neededBytes: number | undefined;
  for (let isLastAttempt = false; ; isLastAttempt = true) {
    const { restorations, missingBytes } = await planRestoration(options);
    neededBytes ??= missingBytes + extraBytes;
    try {
      await restoreRecords(options, restorations);
      // Fsync every log that has records in the journal, even if nothing was restored. The records in its log files may be only in the page
      // cache.
      await clock.scheduler.forEach(restorations.values(), ({ log }) => log.syncFiles(), { parallel: 64 });
      for (const { log, aboveGap } of restorations.values()) {
        if (aboveGap === undefined) continue;
        const file = disk.open(aboveGap, 'write');
        await fsync(aboveGap, () => file.sync()).finally(() => file.close());
        await options.quarantineAboveGap(aboveGap, log);
      }
      await keepEntriesOf(failed, { disk, directory, entries: readEntries(options), isRestored: (entry) => recovered.has(keyOf(entry)) });
      const outdated = [...restorations.values()].find(({ isOutdated }) => isOutdated);
      if (outdated) for (const path of await shrinkJournal(disk, directory)) await options.quarantineOutdated(path, outdated.log.name);
      await removeJournal(disk, directory);
      return;
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      const advice = `Free ${neededBytes} bytes (${Math.ceil(neededBytes / 1e6)} MB) on this disk, and start again. Do not delete the journal.`;
      const message = `The disk of ${directory} is full, so acknowledged records cannot be restored from the journal. ${advice}`;
      if (isLastAttempt) throw new LogDirectoryError(directory, message, { cause: error });
    }
    // Shrink the journal files and retry. This often succeeds, because the ballast file, which reserves disk space, was also deleted after
    // the failed write.
    await shrinkJournal(disk, directory);
  }
}

function isDiskFull(error: unknown): boolean {
  if (error instanceof DiskError) return error.isDiskFull;
  return error instanceof NoSpaceError || (error instanceof LogDirectoryError && isDiskFull(error.cause));
}

/** Reads the journal entries that an earlier start has saved for unreadable logs, and then the entries of the journal itself. */
async function* readEntries({ clock, disk, directory }: RestoreOptions): AsyncGenerator<JournalEntry> {
  const { scheduler } = clock;
  for await (const entry of readKeptEntries(disk, directory)) {
    await scheduler.pause();
    yield entry;
  }
  for await (const entry of readJournal(disk, directory)) {
    await scheduler.pause();
    yield entry;
  }
}

/** Progress of restoring the records of one log. */
interface Restoration {
  readonly log: RestorableLog;
  /** Log end offset before the restoration. */
  readonly start: bigint;
  /**
   * The pending truncations of this log, which the second pass has not reached yet. Each element is the lowest target offset of one
   * truncation and all later truncations. Records at or above the first element are not restored.
   */
  readonly truncatedTo: bigint[];
  /** Whether the records in the journal no longer belong to the log. */
  isOutdated: boolean;
  /** Log end offset and last leader epoch, including the batches that wait in {@link JoinedAppends}. */
  end: bigint;
  lastEpoch: number;
  /** Path of a temporary file with the batches that cannot be appended, because the log has lost the records before them. */
  aboveGap?: string;
}

/**
 * First pass over the journal: finds the truncations, so that {@link restoreRecords} can skip records that were truncated later.
 * @returns the restoration state of each log, and the size of the records that are missing from the logs
 */
async function planRestoration(options: RestoreOptions): Promise<{ restorations: Map<string, Restoration>; missingBytes: number }> {
  const logOf = new Map(options.logs.map((log) => [keyOf(log), log]));
  const restorations = new Map<string, Restoration>();
  let missingBytes = 0;
  for await (const entry of readEntries(options)) {
    const key = keyOf(entry);
    const log = logOf.get(key);
    // Count the entries of unreadable logs too, because they are copied to another file.
    if (log ? entry.to > log.logEndOffset : options.failed.length > 0) missingBytes += entry.records.length;
    if (!log) continue;
    let restoration = restorations.get(key);
    if (!restoration) {
      const { logEndOffset: start, lastEpoch = -1 } = log;
      restorations.set(key, (restoration = { log, start, truncatedTo: [], isOutdated: false, end: start, lastEpoch }));
    }
    if (entry.records.length === 0) restoration.truncatedTo.push(entry.to);
  }
  for (const { truncatedTo } of restorations.values()) {
    for (let index = truncatedTo.length - 2; index >= 0; index--) {
      if (truncatedTo[index]! > truncatedTo[index + 1]!) truncatedTo[index] = truncatedTo[index + 1]!;
    }
  }
  return { restorations, missingBytes };
}

/** Second pass over the journal: appends the missing records to the logs. */
async function restoreRecords(options: RestoreOptions, restorations: ReadonlyMap<string, Restoration>): Promise<void> {
  const { clock, logger } = options;
  const appends = new JoinedAppends(clock);
  for await (const entry of readEntries(options)) {
    const restoration = restorations.get(keyOf(entry));
    if (!restoration) continue;
    if (entry.records.length === 0) restoration.truncatedTo.shift();
    else restoreEntry(options, restoration, entry, appends);
    if (appends.isFull) await appends.flush();
  }
  await appends.flush();
  for (const { log, start } of restorations.values()) {
    if (log.logEndOffset === start) continue;
    const offsets = { from: String(start), to: String(log.logEndOffset) };
    logger.info({ partition: log.name, ...offsets }, 'restored records from the journal that were missing in the log');
  }
}

function restoreEntry(
  options: RestoreOptions,
  restoration: Restoration,
  { from, to, records }: JournalEntry,
  appends: JoinedAppends,
): void {
  const { log, truncatedTo, isOutdated, end } = restoration;
  if (isOutdated || to <= end) return;
  const upTo = truncatedTo[0] ?? to;
  const missing = [...batchesIn(records)].filter(({ baseOffset }) => baseOffset >= end && baseOffset < upTo);
  const [first, last] = [missing[0], missing.at(-1)];
  if (!first || !last) return;
  const batches = records.subarray(first.position, last.position + last.sizeInBytes);
  if (from > end) {
    // Unless the log has lost them, the records of the gap never reached the disk. Then neither they nor later ones were acknowledged.
    if (options.hasLostRecords(log.name)) keepAboveGap(options, restoration, batches);
    return;
  }
  if (first.partitionLeaderEpoch < restoration.lastEpoch) {
    restoration.isOutdated = true;
    return;
  }
  appends.add(log, batches);
  restoration.end = last.lastOffset + 1n;
  restoration.lastEpoch = last.partitionLeaderEpoch;
}

function keepAboveGap({ disk, directory }: RestoreOptions, restoration: Restoration, batches: Buffer): void {
  const mode = restoration.aboveGap === undefined ? 'create' : 'write';
  restoration.aboveGap ??= `${directory}/${keyOf(restoration.log)}.log${temporarySuffix}`;
  const file = disk.open(restoration.aboveGap, mode);
  try {
    file.write([batches], file.size);
  } finally {
    file.close();
  }
}

function keyOf({ topicId, partition }: JournaledPartition): string {
  return `${topicId}-${partition}`;
}
