import type { Clock, Disk } from '#platform';
import { KafkaError } from '#protocol';
import type { BufferedFile } from '../disk/buffered-file.ts';
import { EpochCache } from '../format/epoch-cache.ts';
import type { LogConfig } from '../format/log-config.ts';
import { createPartitionMetadata } from '../format/partition-metadata.ts';
import { ProducerStates } from '../producers/producer-state.ts';
import type { RecoveredLog } from '../recovery/recovery.ts';
import { Segment } from '../segment/segment.ts';

/** The state of a new log without files; see {@link createFirstFiles}. */
export function newLog({
  disk,
  clock,
  directory,
  config,
}: {
  disk: Disk;
  clock: Clock;
  directory: string;
  config: LogConfig;
}): RecoveredLog {
  const segment = new Segment({ disk, directory, baseOffset: 0n, config, createdMs: clock.now() });
  segment.hasUnsavedIndexes = false;
  return {
    segments: [segment],
    epochs: new EpochCache(),
    producers: new ProducerStates(),
    snapshots: [],
    logStartOffset: 0n,
    logEndOffset: 0n,
    syncedOffset: 0n,
    truncatedBytes: 0,
    hasGaps: false,
    hasFiles: false,
    truncated: [],
  };
}

/**
 * Creates the directory of a partition, its topic id and the empty log file of its first segment, without an fsync. A new log gets them with
 * its first records, because creating files for thousands of unused partitions would take many seconds.
 * @returns the log file, which is open
 * @throws DiskError after removing the directory again
 * @throws KafkaError KAFKA_STORAGE_ERROR if the directory exists, because it may contain records
 */
export function createFirstFiles(disk: Disk, directory: string, topicId: string, segment: Segment): BufferedFile {
  if (disk.stat(directory)) throw new KafkaError('KAFKA_STORAGE_ERROR', `the partition directory ${directory} already exists`);
  try {
    disk.makeDirectory(directory);
    createPartitionMetadata(disk, directory, topicId);
    return segment.create();
  } catch (error) {
    disk.removeDirectory(directory);
    throw error;
  }
}
