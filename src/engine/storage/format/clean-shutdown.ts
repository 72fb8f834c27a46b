import { type Disk, readTextIfExists } from '#platform';

const markerFileName = '.kafka_cleanshutdown';

/** Content of `.kafka_cleanshutdown`, the file that marks a clean shutdown. */
export interface CleanShutdown {
  /** Broker epoch before the shutdown (KIP-966); -1n if the marker does not contain it. */
  brokerEpoch: bigint;
}

/** Reads the clean shutdown marker. Returns undefined after an unclean shutdown. */
export function readCleanShutdownMarker(disk: Disk, directory: string): CleanShutdown | undefined {
  const text = readTextIfExists(disk, `${directory}/${markerFileName}`);
  return text === undefined ? undefined : { brokerEpoch: parseBrokerEpoch(text) };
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
export async function writeCleanShutdownMarker(disk: Disk, directory: string, brokerEpoch: bigint): Promise<void> {
  const content = `{"version":0,"brokerEpoch":${brokerEpoch}}`;
  await disk.replace(`${directory}/${markerFileName}`, Buffer.from(content));
}

function parseBrokerEpoch(text: string): bigint {
  try {
    const { brokerEpoch: epoch } = JSON.parse(text) as { brokerEpoch?: string | number };
    return epoch === undefined ? -1n : BigInt(epoch);
  } catch {
    return -1n;
  }
}
