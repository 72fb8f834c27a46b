import { type Disk, DiskError, readTextIfExists } from '#platform';
import { ownFiles } from './own-files.ts';

/** The file always has this size, so that it can be overwritten on a full disk. */
const fileBytes = 256;
const maxIncarnations = 10;
const recoveringWord = '?';

/**
 * A special broker epoch that is lower than the epoch of any registration. A data directory stores this epoch if it is known to have lost
 * records.
 */
export const outdatedBrokerEpoch = 0n;

/** The last broker registration that a data directory has stored. */
export interface RunMarker {
  /** -1n if it is unknown. */
  readonly brokerEpoch: bigint;
  /**
   * Ids of the broker's incarnations since `brokerEpoch` was stored, oldest first. One of these incarnations may have registered, and then
   * crashed before it stored its new epoch.
   */
  readonly laterIncarnationIds: readonly string[];
  /** True if Apache Kafka may have written this directory, and this broker has not finished recovering it. */
  readonly isRecovering?: boolean;
}

/**
 * Reads the run marker, a file that a running broker keeps in its data directory. A clean shutdown deletes the marker, and Apache Kafka
 * never writes one. So a marker at startup means that this broker has crashed. The marker contains the broker epoch, which lets the
 * controller detect a stale directory.
 * @returns undefined if there is no marker
 */
export function readRunMarker(disk: Disk, directory: string): RunMarker | undefined {
  const text = readTextIfExists(disk, `${directory}/${ownFiles.runMarker}`);
  return text === undefined ? undefined : parseRunMarker(text);
}

/** Parses the result of {@link formatRunMarker}. Ignores damaged words. */
export function parseRunMarker(text: string): RunMarker {
  const [epoch = '', ...ids] = text.trim().split(' ');
  return {
    brokerEpoch: /^\d{1,19}$/.test(epoch) ? BigInt(epoch) : -1n,
    laterIncarnationIds: ids.filter((id) => /^[\w-]{21}[AQgw]$/.test(id)),
    isRecovering: ids.includes(recoveringWord),
  };
}

/** Formats a marker as one line of words. It keeps only the latest incarnations. */
export function formatRunMarker({ brokerEpoch, laterIncarnationIds, isRecovering }: RunMarker): string {
  return [brokerEpoch, ...laterIncarnationIds.slice(-maxIncarnations), ...(isRecovering ? [recoveringWord] : [])].join(' ');
}

/** Writes the file of {@link readRunMarker}, unless the disk is full. Durable when the promise resolves. */
export async function writeRunMarker(disk: Disk, directory: string, marker: RunMarker): Promise<void> {
  const text = formatRunMarker(marker);
  const path = `${directory}/${ownFiles.runMarker}`;
  const isNew = disk.stat(path) === undefined;
  try {
    const file = disk.open(path, isNew ? 'create' : 'write');
    try {
      file.write([Buffer.from(`${text.padEnd(fileBytes - 1)}\n`)], 0);
      await file.sync();
    } finally {
      file.close();
    }
    if (isNew) await disk.syncDirectory(directory);
  } catch (error) {
    if (!(error instanceof DiskError && error.isDiskFull)) throw error;
  }
}

/** Deletes the file of {@link readRunMarker}, without an fsync. */
export function removeRunMarker(disk: Disk, directory: string): void {
  disk.remove(`${directory}/${ownFiles.runMarker}`);
}
