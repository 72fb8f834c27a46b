/** The note in which a stopping broker keeps the end of the records that it has acknowledged with acks=1. Losing it costs only a warning. */
import { type Disk, DiskError, readTextIfExists } from '#platform';
import { ownFiles } from './own-files.ts';

/** @param directory path of the partition directory */
export function writeAcknowledgedOffset(disk: Disk, directory: string, offset: bigint): void {
  const path = `${directory}/${ownFiles.acknowledgedOffset}`;
  try {
    disk.remove(path);
    disk.append(path, Buffer.from(`${offset}\n`));
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}

/** Reads the note, and removes it, because a truncation would make it wrong. Returns 0 if it is missing or unreadable. */
export function takeAcknowledgedOffset(disk: Disk, directory: string): bigint {
  const path = `${directory}/${ownFiles.acknowledgedOffset}`;
  try {
    const text = readTextIfExists(disk, path);
    if (text === undefined) return 0n;
    disk.remove(path);
    return /^\d+\n$/.test(text) ? BigInt(text.trim()) : 0n;
  } catch (error) {
    if (error instanceof DiskError) return 0n;
    throw error;
  }
}
