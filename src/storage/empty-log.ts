import type { Clock, Disk } from '#platform';
import { KafkaError } from '#protocol';
import type { BufferedFile } from './buffered-file.ts';
import { EpochCache } from './epoch-cache.ts';
import { segmentFileName } from './file-names.ts';
import type { LogConfig } from './log-config.ts';
import { createPartitionMetadata } from './partition-metadata.ts';
import { ProducerStates } from './producer-state.ts';
import type { RecoveredLog, RecoveryOptions } from './recovery.ts';
import { Segment } from './segment.ts';

const firstLogFile = segmentFileName(0n, '.log');
const firstIndexFiles = [segmentFileName(0n, '.index'), segmentFileName(0n, '.timeindex')];
const filesOfEmptyLog = new Set(['partition.metadata', firstLogFile, ...firstIndexFiles]);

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
  return { ...emptyLog(new Segment({ disk, directory, baseOffset: 0n, config, createdMs: clock.now() })), hasFiles: false };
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

/**
 * Opens a log that never had any records. Skips recovery, because older versions have created files for thousands of unused partitions.
 * Returns undefined for any other log, including a log that has lost its records.
 */
export function openEmptyLog(options: RecoveryOptions): RecoveredLog | undefined {
  const { disk, directory, names, config, logStartOffset = 0n, recoveryPoint } = options;
  if (logStartOffset !== 0n || recoveryPoint !== 0n) return undefined;
  if (names.length !== filesOfEmptyLog.size || !names.every((name) => filesOfEmptyLog.has(name))) return undefined;
  if (firstIndexFiles.some((name) => disk.stat(`${directory}/${name}`)?.size !== 0)) return undefined;
  const log = disk.stat(`${directory}/${firstLogFile}`);
  if (log?.size !== 0) return undefined;
  return emptyLog(new Segment({ disk, directory, baseOffset: 0n, config, createdMs: log.modifiedMs }));
}

function emptyLog(segment: Segment): RecoveredLog {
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
    isNew: true,
    hasFiles: true,
    truncated: [],
  };
}
