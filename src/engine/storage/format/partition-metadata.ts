import { type Disk, readTextIfExists } from '#platform';
import { parseProperties } from '#text';

export const partitionMetadataFileName = 'partition.metadata';
/**
 * A new partition has this extra line at the end of `partition.metadata`, until its first sync. Apache Kafka reads only the first two
 * lines of the file.
 */
export const unflushedLine = '\nflushed: no';

/** Reads the topic id from `partition.metadata`; undefined if the file is missing or invalid. */
export function readPartitionMetadata(disk: Disk, directory: string): string | undefined {
  const lines = readTextIfExists(disk, `${directory}/${partitionMetadataFileName}`) ?? '';
  const properties = parseProperties(lines);
  const topicId = properties.get('topic_id');
  return properties.get('version') === '0' && topicId !== undefined && /^[A-Za-z0-9_-]{22}$/.test(topicId) ? topicId : undefined;
}

/** Whether the partition was never synced, so that a power failure may have removed any of its files. */
export function isUnflushedPartition(disk: Disk, directory: string): boolean {
  return disk.readFile(`${directory}/${partitionMetadataFileName}`).toString('utf8').endsWith(unflushedLine);
}

/** Creates `partition.metadata` for a new partition, without an fsync. */
export function createPartitionMetadata(disk: Disk, directory: string, topicId: string): void {
  const file = disk.open(`${directory}/${partitionMetadataFileName}`, 'create');
  try {
    file.write([Buffer.from(`version: 0\ntopic_id: ${topicId}${unflushedLine}`)], 0);
  } finally {
    file.close();
  }
}
