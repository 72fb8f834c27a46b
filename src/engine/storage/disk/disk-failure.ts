import type { Disk } from '#platform';
import { ownFiles } from '../format/own-files.ts';

/**
 * Writes a marker file into a data directory that went offline after a disk error. The next start then replaces all files that may not be
 * on disk; see rewrite.ts. The marker needs no fsync: after a power failure the page cache is lost too, and recovery sees what is really on
 * disk.
 */
export function markDiskFailure(disk: Disk, directory: string): void {
  try {
    disk.open(`${directory}/${ownFiles.diskFailure}`, 'create').close();
  } catch {
    // Ignore the error, because the disk may be unable to create files. If the marker is missing, recovery rewrites the records in place
    // instead of replacing the files.
  }
}

/** Whether the last run ended after a disk error. */
export function hasDiskFailureMarker(disk: Disk, directory: string): boolean {
  return disk.stat(`${directory}/${ownFiles.diskFailure}`) !== undefined;
}

/** Removes the disk failure marker. Call this when the recovered logs are on disk. */
export function removeDiskFailureMarker(disk: Disk, directory: string): void {
  disk.remove(`${directory}/${ownFiles.diskFailure}`);
}
