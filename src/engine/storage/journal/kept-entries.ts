import { type Disk, DiskError, ifExists } from '#platform';
import { LogDirectoryError } from '../format/errors.ts';
import { ownFiles } from '../format/own-files.ts';
import { entriesOf, FrameBuilder, type JournalEntry } from './frame.ts';
import { readFrames } from './read-journal.ts';

const firstSequence = 1;
const frameBytes = 1024 * 1024;

export type JournaledPartition = Pick<JournalEntry, 'topicId' | 'partition'>;

/** A log that could not be read at startup. */
export interface FailedLog {
  /** The log's topic id; undefined if the id is unreadable too. */
  readonly topicId: string | undefined;
  readonly partition: number;
}

export interface KeepOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** The entries of all logs. */
  readonly entries: AsyncIterable<JournalEntry>;
  /** Whether a journal entry belongs to a readable log. */
  readonly isRestored: (entry: JournalEntry) => boolean;
}

/** Whether an earlier start has saved the journal entries of unreadable logs, so that they can be restored later. */
export function hasKeptEntries(disk: Disk, directory: string): boolean {
  return disk.stat(`${directory}/${ownFiles.keptJournal}`) !== undefined;
}

/** Reads the entries that {@link keepEntriesOf} has written. */
export async function* readKeptEntries(disk: Disk, directory: string): AsyncGenerator<JournalEntry> {
  const file = ifExists(() => disk.open(`${directory}/${ownFiles.keptJournal}`, 'read'));
  if (!file) return;
  try {
    for await (const frame of readFrames(file, firstSequence)) yield* entriesOf(frame);
  } finally {
    file.close();
  }
}

/**
 * Saves the journal entries of unreadable logs in the file `journal.kept`, because the journal is deleted after each start. When the logs
 * can be read again, the next start restores their records. Replaces the entries that an earlier start has saved. Durable when the promise
 * resolves.
 * @throws LogDirectoryError if the disk is full or fails
 */
export async function keepEntriesOf(failed: readonly FailedLog[], options: KeepOptions): Promise<void> {
  const { disk, directory, entries, isRestored } = options;
  if (failed.length === 0 && !hasKeptEntries(disk, directory)) return;
  // If the topic id of an unreadable log is unknown, match entries by partition number alone. Any of these entries may belong to that log.
  const isNeeded = (entry: JournalEntry) =>
    !isRestored(entry) &&
    failed.some(({ topicId, partition }) => partition === entry.partition && (topicId ?? entry.topicId) === entry.topicId);
  try {
    await replaceKeptEntries(disk, directory, failed.length === 0 ? [] : entries, isNeeded);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const message = `Some partitions cannot be read, and saving their acknowledged records from the journal to ${ownFiles.keptJournal} failed: ${error.message}. Fix this disk error, then start the broker again.`;
    throw new LogDirectoryError(directory, message, { cause: error });
  }
}

/**
 * Removes the saved journal entries of unreadable logs that are being replaced by new logs. Otherwise, the next start would restore the old
 * records into the new logs. Durable when the promise resolves.
 * @throws DiskError
 */
export async function forgetKeptEntriesOf(replaced: readonly JournaledPartition[], disk: Disk, directory: string): Promise<void> {
  if (!hasKeptEntries(disk, directory)) return;
  const isNeeded = (entry: JournalEntry) =>
    !replaced.some(({ topicId, partition }) => topicId === entry.topicId && partition === entry.partition);
  await replaceKeptEntries(disk, directory, readKeptEntries(disk, directory), isNeeded);
}

async function replaceKeptEntries(
  disk: Disk,
  directory: string,
  entries: AsyncIterable<JournalEntry> | readonly JournalEntry[],
  isNeeded: (entry: JournalEntry) => boolean,
): Promise<void> {
  const path = `${directory}/${ownFiles.keptJournal}`;
  const temporary = `${path}.tmp`;
  const file = disk.open(temporary, 'create');
  const frame = new FrameBuilder();
  let sequence = firstSequence;
  try {
    for await (const entry of entries) {
      if (isNeeded(entry)) frame.add(entry);
      if (frame.length >= frameBytes) file.write([frame.finish(sequence++)], file.size);
    }
    if (!frame.isEmpty) file.write([frame.finish(sequence)], file.size);
    await file.sync();
  } finally {
    file.close();
  }
  if (file.size > 0) {
    disk.rename(temporary, path);
  } else {
    disk.remove(temporary);
    disk.remove(path);
  }
  await disk.syncDirectory(directory);
}
