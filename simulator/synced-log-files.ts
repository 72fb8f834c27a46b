import type { SimulatedDisk } from '#simulated';
import { dataDirectory, metadataPartition, readCheckpoint } from './data-files.ts';

/** The size of the base offset and length fields of a batch. The length field counts only the bytes after it. */
const batchPrefixBytes = 12;

/** A log file, and the number of bytes at its start that were certainly flushed. */
export interface SyncedLogFile {
  readonly partition: string;
  readonly path: string;
  readonly size: number;
}

/**
 * Finds the log files of all partitions except the metadata log, and how many bytes of each file are below the recovery point. A flipped
 * bit above the recovery point would look like a torn write, so faults flip bits only below it.
 */
export function findSyncedLogFiles(disk: SimulatedDisk): SyncedLogFile[] {
  const recoveryPoints = readCheckpoint(disk, 'recovery-point-offset-checkpoint');
  return disk.list(dataDirectory).flatMap((partition) => {
    const recoveryPoint = recoveryPoints.get(partition);
    if (recoveryPoint === undefined || partition === metadataPartition) return [];
    return disk
      .list(`${dataDirectory}/${partition}`)
      .filter((name) => name.endsWith('.log'))
      .map((name) => `${dataDirectory}/${partition}/${name}`)
      .map((path) => ({ partition, path, size: sizeBelowOffset(disk.contentOf(path), recoveryPoint) }))
      .filter(({ size }) => size > 0);
  });
}

/** Returns the size of the batches below an offset. */
function sizeBelowOffset(log: Buffer, offset: bigint): number {
  let position = 0;
  while (position + batchPrefixBytes <= log.length && log.readBigInt64BE(position) < offset) {
    const next = position + batchPrefixBytes + log.readUInt32BE(position + 8);
    // An earlier flip has hit this length.
    if (next > log.length) break;
    position = next;
  }
  return position;
}
