/**
 * Adds older records to the logs of a closed data directory, which the caller has locked. The log is intact after each added segment, so
 * the directory can be opened after a crash at any point. The next start reads the whole log, and builds its indexes and leader epochs.
 */
import type { Disk } from '#platform';
import { batchesIn, buildEmptyBatch, minOffset } from '#protocol';
import { logStartOffsetFile, readOffsetCheckpoint, writeOffsetCheckpoint } from '../format/checkpoint-files.ts';
import { offsetsOfFiles, partitionDirectoryName, segmentFileName, temporarySuffix } from '../format/file-names.ts';

/** The log of a partition in a data directory. */
export interface ClosedLog {
  readonly dataDirectory: string;
  readonly topic: string;
  readonly partition: number;
}

/**
 * Discards the saved log start offset, so that the log starts at its first segment. Otherwise, recovery would delete the segments below the
 * saved offset.
 * @returns the base offset of the first segment
 * @throws DiskError
 */
export async function forgetLogStart(disk: Disk, log: ClosedLog): Promise<bigint> {
  const path = `${log.dataDirectory}/${logStartOffsetFile}`;
  const others = readOffsetCheckpoint(disk, path)?.filter(({ topic, partition }) => topic !== log.topic || partition !== log.partition);
  if (others !== undefined) await writeOffsetCheckpoint(disk, path, others);
  return offsetsOfFiles(disk.list(directoryOfLog(log)), '.log')[0]!;
}

/**
 * Prepends the same segment to several logs. The current first segment of each log must start at `endOffset`. Call {@link forgetLogStart}
 * first.
 * @param records consecutive batches; the first batch may start below `startOffset`
 * @throws DiskError, and the errors of `records`
 */
export async function prependSegment(
  disk: Disk,
  logs: readonly ClosedLog[],
  { startOffset, endOffset }: { readonly startOffset: bigint; readonly endOffset: bigint },
  records: AsyncIterable<Buffer>,
): Promise<void> {
  const directories = logs.map(directoryOfLog);
  const temporaryName = segmentFileName(startOffset, '.log') + temporarySuffix;
  const files = directories.map((directory) => disk.open(`${directory}/${temporaryName}`, 'create'));
  const append = (bytes: Buffer) => {
    for (const file of files) file.write([bytes], file.size);
  };
  let [baseOffset, nextOffset, leaderEpoch] = [startOffset, startOffset, 0];
  try {
    try {
      for await (const batches of records) {
        for (const batch of batchesIn(batches))
          [baseOffset, nextOffset, leaderEpoch] = [
            minOffset(baseOffset, batch.baseOffset),
            batch.lastOffset + 1n,
            batch.partitionLeaderEpoch,
          ];
        append(batches);
      }
      // If compaction has removed the last offsets of the segment, cover them with an empty batch. Otherwise recovery would mistake the gap
      // between two segments for lost records.
      if (nextOffset < endOffset) append(buildEmptyBatch({ baseOffset: nextOffset, endOffset, leaderEpoch, timestamp: -1n }));
      await Promise.all(files.map((file) => file.sync()));
    } finally {
      for (const file of files) file.close();
    }
    for (const directory of directories) {
      disk.rename(`${directory}/${temporaryName}`, `${directory}/${segmentFileName(baseOffset, '.log')}`);
      await disk.syncDirectory(directory);
    }
  } finally {
    for (const directory of directories) disk.remove(`${directory}/${temporaryName}`);
  }
}

function directoryOfLog({ dataDirectory, topic, partition }: ClosedLog): string {
  return `${dataDirectory}/${partitionDirectoryName(topic, partition)}`;
}
