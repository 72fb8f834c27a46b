import { type Disk, readTextIfExists } from '#platform';
import { formatRunMarker, parseRunMarker, type RunMarker } from './run-marker.ts';

const markerFileName = '.kafka_cleanshutdown';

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
  const text = readTextIfExists(disk, `${directory}/${markerFileName}`);
  return text === undefined ? undefined : parseCleanShutdown(text);
}

/**
 * Deletes the clean shutdown marker. The caller must fsync the directory before it changes any other file. Otherwise the next start could
 * mistake a crash for a clean shutdown.
 */
export function removeCleanShutdownMarker(disk: Disk, directory: string): void {
  disk.remove(`${directory}/${markerFileName}`);
}

/**
 * Writes the clean shutdown marker. Call this only after all other files were fsynced, because the start after a clean shutdown does not
 * check every batch.
 */
export async function writeCleanShutdownMarker(disk: Disk, directory: string, { brokerEpoch, runMarker }: CleanShutdown): Promise<void> {
  const ownField = runMarker === undefined ? '' : `,"runMarker":"${formatRunMarker(runMarker)}"`;
  const content = `{"version":0,"brokerEpoch":${brokerEpoch}${ownField}}`;
  await disk.replace(`${directory}/${markerFileName}`, Buffer.from(content));
}

function parseCleanShutdown(text: string): CleanShutdown {
  try {
    const { brokerEpoch = -1, runMarker } = JSON.parse(text) as { brokerEpoch?: string | number; runMarker?: string };
    return { brokerEpoch: BigInt(brokerEpoch), runMarker: runMarker === undefined ? undefined : parseRunMarker(runMarker) };
  } catch {
    return { brokerEpoch: -1n };
  }
}
