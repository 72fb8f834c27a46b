import { type Disk, DiskError, type DiskLock } from '#platform';
import { LogDirectoryError } from '../format/errors.ts';
import { readMetaProperties } from '../format/meta-properties.ts';
import { checkFormatAndLock } from '../recovery/check-format.ts';

/** Locks a data directory for this process. @throws UnknownFormatError; LogDirectoryError if another process has locked it */
export function lockDataDirectory(disk: Disk, path: string): DiskLock {
  try {
    return checkFormatAndLock(disk, path);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'ELOCKED') throw error;
    throw new LogDirectoryError(
      path,
      `The data directory ${error.message}${describeBroker(disk, path)}. Stop the other broker, or use another directory.`,
      { cause: error },
    );
  }
}

function describeBroker(disk: Disk, path: string): string {
  try {
    const properties = readMetaProperties(disk, path);
    return properties ? ` as broker ${properties.nodeId}` : '';
  } catch {
    return '';
  }
}
