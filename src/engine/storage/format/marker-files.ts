/**
 * The two files that show how a broker's run has ended: the run marker, and the clean shutdown marker. Each contains the broker epoch, and
 * one is deleted only after the other is on disk. Without the epoch, the controller could not detect a stale copy of the directory.
 */

import { type Disk, DiskError, readTextIfExists } from '#platform';
import { ownFiles } from './own-files.ts';

const cleanShutdownFile = '.kafka_cleanshutdown';
/** The run marker always has this size, so that it can be overwritten on a full disk. */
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
 * never writes one. So a marker at startup means that this broker has crashed.
 * @returns undefined if there is no marker
 */
export function readRunMarker(disk: Disk, directory: string): RunMarker | undefined {
  const text = readTextIfExists(disk, `${directory}/${ownFiles.runMarker}`);
  if (text === undefined) return undefined;
  // On a full disk, `markRunning` renames the clean shutdown marker, and may fail to overwrite it.
  return text.startsWith('{') ? toRunMarker(parseCleanShutdown(text)) : parseRunMarker(text);
}

/** Parses the result of {@link formatRunMarker}. Ignores damaged words. */
function parseRunMarker(text: string): RunMarker {
  const [epoch = '', ...ids] = text.trim().split(' ');
  return {
    brokerEpoch: /^\d{1,19}$/.test(epoch) ? BigInt(epoch) : -1n,
    laterIncarnationIds: ids.filter((id) => /^[\w-]{21}[AQgw]$/.test(id)),
    isRecovering: ids.includes(recoveringWord),
  };
}

/** Formats a marker as one line of words. It keeps only the latest incarnations. */
function formatRunMarker({ brokerEpoch, laterIncarnationIds, isRecovering }: RunMarker): string {
  return [brokerEpoch, ...laterIncarnationIds.slice(-maxIncarnations), ...(isRecovering ? [recoveringWord] : [])].join(' ');
}

/**
 * Writes the file of {@link readRunMarker}.
 * @returns true if the marker is durable, false if the disk is full
 */
export function writeRunMarker(disk: Disk, directory: string, marker: RunMarker): Promise<boolean> {
  const path = `${directory}/${ownFiles.runMarker}`;
  return unlessDiskFull(async () => {
    const size = disk.stat(path)?.size;
    const file = disk.open(path, size === undefined ? 'create' : 'write');
    try {
      file.write([Buffer.from(`${formatRunMarker(marker).padEnd(fileBytes - 1)}\n`)], 0);
      await file.sync();
    } finally {
      file.close();
    }
    // A shorter file is from an attempt that failed before it synced the directory.
    if (size !== fileBytes) await disk.syncDirectory(directory);
  });
}

/** Returns false if `change` has failed because the disk is full. */
async function unlessDiskFull(change: () => Promise<void> | void): Promise<boolean> {
  try {
    await change();
    return true;
  } catch (error) {
    if (error instanceof DiskError && error.isDiskFull) return false;
    throw error;
  }
}

/** Content of `.kafka_cleanshutdown`, the file that marks a clean shutdown. */
export interface CleanShutdown {
  /** Broker epoch before the shutdown (KIP-966); -1n if the marker does not contain it. */
  brokerEpoch: bigint;
  /**
   * The run marker of a broker that stopped before it had registered. Without it, a crash before that run would erase the last epoch, and
   * the controller could not detect a stale copy of the directory. This field is not part of Apache Kafka's format.
   */
  runMarker?: RunMarker | undefined;
}

/** Reads the clean shutdown marker. Returns undefined after an unclean shutdown. */
export function readCleanShutdownMarker(disk: Disk, directory: string): CleanShutdown | undefined {
  const text = readTextIfExists(disk, `${directory}/${cleanShutdownFile}`);
  return text === undefined ? undefined : parseCleanShutdown(text);
}

/**
 * Durably replaces the clean shutdown marker, if there is one, with a run marker. Call this before any other file changes. Otherwise the next
 * start could mistake a crash for a clean shutdown.
 * @returns false if the disk is too full to store all of `marker`. The broker must start even then, because it has to free space
 */
export async function markRunning(disk: Disk, directory: string, marker: RunMarker): Promise<boolean> {
  const cleanPath = `${directory}/${cleanShutdownFile}`;
  const isWritten = await writeRunMarker(disk, directory, marker);
  const shutdown = isWritten ? undefined : readCleanShutdownMarker(disk, directory);
  // If the disk had no room for a new file, reuse the old one, which may have the only copy of the broker epoch.
  if (shutdown !== undefined && toRunMarker(shutdown).brokerEpoch === marker.brokerEpoch) {
    await unlessDiskFull(() => disk.rename(cleanPath, `${directory}/${ownFiles.runMarker}`));
  }
  // If even the rename has failed, this makes room for the second attempt.
  disk.remove(cleanPath);
  await disk.syncDirectory(directory);
  return isWritten || writeRunMarker(disk, directory, marker);
}

/**
 * Durably replaces the run marker with the clean shutdown marker. Call this only after all other files were fsynced, because the start after
 * a clean shutdown does not check every batch.
 */
export async function markCleanShutdown(disk: Disk, directory: string, { brokerEpoch, runMarker }: CleanShutdown): Promise<void> {
  const ownField = runMarker === undefined ? '' : `,"runMarker":"${formatRunMarker(runMarker)}"`;
  const content = `{"version":0,"brokerEpoch":${brokerEpoch}${ownField}}`;
  await disk.replace(`${directory}/${cleanShutdownFile}`, Buffer.from(content));
  disk.remove(`${directory}/${ownFiles.runMarker}`);
  await disk.syncDirectory(directory);
}

/** Returns what a clean shutdown marker says about the last registration. */
export function toRunMarker({ brokerEpoch, runMarker }: CleanShutdown): RunMarker {
  return runMarker ?? { brokerEpoch, laterIncarnationIds: [] };
}

function parseCleanShutdown(text: string): CleanShutdown {
  try {
    const { brokerEpoch = -1, runMarker } = JSON.parse(text) as { brokerEpoch?: string | number; runMarker?: string };
    return { brokerEpoch: BigInt(brokerEpoch), runMarker: runMarker === undefined ? undefined : parseRunMarker(runMarker) };
  } catch {
    return { brokerEpoch: -1n };
  }
}
