/**
 * The stamp of a leader epoch checkpoint. It shows that the checkpoint was written for this topic, and not for a deleted topic with the
 * same name. The stamp has its own file, because Kafka's format has no room for it.
 */
import { type Disk, DiskError, readTextIfExists } from '#platform';
import { crc32c } from '#protocol';
import type { EpochEntry } from './checkpoint-files.ts';
import { ownFiles } from './own-files.ts';

interface StampedLog {
  readonly disk: Disk;
  /** Path of the partition directory. */
  readonly directory: string;
  readonly topicId: string;
}

/**
 * Stamps the saved leader epochs. Does not fsync, and ignores a full disk, because a missing stamp costs no records.
 * @throws DiskError
 */
export function writeEpochStamp({ disk, directory, topicId }: StampedLog, entries: readonly EpochEntry[]): void {
  // Skip a log that has only leader epoch 0, because no bit flip can lower that epoch. So a new topic needs no further file.
  if (entries.every(({ epoch }) => epoch === 0)) return;
  const path = `${directory}/${ownFiles.epochStamp}`;
  try {
    disk.remove(path);
    disk.append(path, Buffer.from(stampOf(topicId, entries)));
  } catch (error) {
    if (!(error instanceof DiskError && error.isDiskFull)) throw error;
  }
}

/** Whether the stamp was written for this topic and for exactly these leader epochs. @throws DiskError */
export function hasEpochStamp({ disk, directory, topicId }: StampedLog, entries: readonly EpochEntry[]): boolean {
  return readTextIfExists(disk, `${directory}/${ownFiles.epochStamp}`) === stampOf(topicId, entries);
}

function stampOf(topicId: string, entries: readonly EpochEntry[]): string {
  return `${topicId} ${crc32c(Buffer.from(entries.map(({ epoch, startOffset }) => `${epoch} ${startOffset}\n`).join('')))}\n`;
}
