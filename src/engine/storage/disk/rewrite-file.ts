import { type Disk, DiskError, type DiskFile } from '#platform';
import { FailedWriteError, fsync } from '../format/errors.ts';
import { isUnflushedPartition, partitionMetadataFileName, unflushedLine } from '../format/partition-metadata.ts';

export interface RewriteOptions {
  readonly disk: Disk;
  /**
   * Whether to replace the file with a copy, because the last run ended after a disk error. After a failed write, ext4 may keep the blocks of
   * a file marked as unwritten. Even if the same bytes are written again and fsynced, they then read as zeros after a power failure. A new
   * file gets new blocks.
   */
  readonly copy: boolean;
}

/** Writes the content of a small file again, and fsyncs it. After an earlier failed fsync, an fsync alone would write nothing. */
export async function rewriteFile(path: string, { disk, copy }: RewriteOptions): Promise<void> {
  const file = disk.open(path, 'write');
  try {
    const bytes = file.readNow(0, file.size);
    if (copy && (await succeedsUnlessFull(path, () => disk.replace(path, bytes)))) return;
    overwrite(file, bytes, 0);
    await fsync(path, () => file.sync());
  } finally {
    file.close();
  }
}

/** Overwrites bytes of a file with the same bytes. @throws FailedWriteError */
export function overwrite(file: DiskFile, bytes: Buffer, position: number): void {
  try {
    file.write([bytes], position);
  } catch (error) {
    // Ignore a full disk, and rely on the fsync alone. Some file systems need free space even to overwrite bytes, but the broker must still
    // start.
    if (!(error instanceof DiskError && error.isDiskFull)) throw new FailedWriteError(file.path, error);
  }
}

/** @returns false if the disk is full @throws FailedWriteError for any other error of the disk */
export async function succeedsUnlessFull(path: string, write: () => Promise<void>): Promise<boolean> {
  try {
    await write();
    return true;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (error.isDiskFull) return false;
    throw new FailedWriteError(path, error);
  }
}

/**
 * Marks a partition as flushed, and fsyncs its `partition.metadata`. Rewrites the file first, because an earlier fsync may have failed. The
 * caller must fsync the partition directory before this call.
 * @throws DiskError if the file cannot be opened
 */
export async function syncPartitionMetadata(directory: string, options: RewriteOptions): Promise<void> {
  const path = `${directory}/${partitionMetadataFileName}`;
  if (isUnflushedPartition(options.disk, directory)) {
    const file = options.disk.open(path, 'write');
    try {
      file.truncate(file.size - unflushedLine.length);
    } finally {
      file.close();
    }
  }
  await rewriteFile(path, options);
}
