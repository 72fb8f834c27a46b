import type { Disk } from '#platform';
import { readOffsetCheckpoint, recoveryPointFile, writeOffsetCheckpoint } from '../format/checkpoint-files.ts';
import { offsetOfFileName, partitionDirectoryName } from '../format/file-names.ts';
import { removeUnconnectedJournalFile } from '../journal/read-journal.ts';

/**
 * Prepares a copy of a data directory whose broker was running during the copy (`cp -r`). Its files are from different times. So a log may
 * end below its recovery point, and frames may be missing between the two journal files. Recovery would report both as corruption.
 *
 * Lowers each recovery point to the start of the last segment, so that recovery accepts a log that ends earlier. This keeps all records that
 * were acknowledged before the copy began, unless the journal was overwritten after the log file was copied.
 * @param isStrict returns true for the metadata log, whose records must never be lost. Its recovery point stays as it is
 */
export async function prepareCopiedDirectory(disk: Disk, path: string, isStrict: (topic: string) => boolean): Promise<void> {
  await removeUnconnectedJournalFile(disk, path);
  const recoveryPoints = readOffsetCheckpoint(disk, `${path}/${recoveryPointFile}`) ?? [];
  const lowered = recoveryPoints.map((entry) => {
    const directory = `${path}/${partitionDirectoryName(entry.topic, entry.partition)}`;
    if (isStrict(entry.topic) || !disk.stat(directory)) return entry;
    const lastSegment =
      disk
        .list(directory)
        .flatMap((name) => offsetOfFileName(name, '.log') ?? [])
        .at(-1) ?? 0n;
    return lastSegment < entry.offset ? { ...entry, offset: lastSegment } : entry;
  });
  await writeOffsetCheckpoint(disk, `${path}/${recoveryPointFile}`, lowered);
}
