import type { Disk, DiskLock } from '#platform';
import { checkFormatNumber, UnknownFormatError } from '../format/data-format.ts';
import { findOtherJournalFormat } from '../journal/read-journal.ts';

/**
 * Refuses a data directory that this version cannot read, because recovery would take its files for damage. Needs no lock, and changes
 * nothing. Call it before any other use of a data directory. The directory need not exist.
 * @throws UnknownFormatError, DiskError
 */
export function checkDataFormat(disk: Disk, directory: string): void {
  checkFormatNumber(disk, directory);
  // Check the format of the journal too, not only the format number of the directory. The journal may have the only copy of acknowledged
  // records.
  const journal = findOtherJournalFormat(disk, directory);
  if (journal !== undefined)
    throw new UnknownFormatError(
      `${journal.path} has journal format ${journal.found}, but this version reads only format ${journal.own}. Nothing was changed. Start the version that wrote it, and stop it with SIGTERM. If no other version has used this directory, the file is corrupt: move the directory away, and see docs/operating/lost-disks.md.`,
    );
}

/** Locks a data directory that this version can read. Use it instead of `Disk.lock`. @throws UnknownFormatError, DiskError ELOCKED */
export function checkFormatAndLock(disk: Disk, directory: string): DiskLock {
  // Check the format before locking, because taking the lock writes files.
  checkDataFormat(disk, directory);
  const lock = disk.lock(directory);
  try {
    // Check again, because a newer broker version may have held the lock during the first check and changed the format.
    checkDataFormat(disk, directory);
    return lock;
  } catch (error) {
    lock.release();
    throw error;
  }
}
