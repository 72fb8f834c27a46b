import { type Disk, readTextIfExists } from '#platform';

/**
 * An entry of one of Kafka's checkpoint files. A checkpoint file is a text file with a version, the number of entries, and one entry per
 * line. The functions that read a checkpoint file return undefined if the file is missing or any part of it is corrupt.
 */
export interface PartitionOffset {
  topic: string;
  partition: number;
  offset: bigint;
  stamp?: Stamp;
}

/**
 * The topic id and leader epoch that are saved with a checkpoint entry or a producer snapshot. Together with an offset, they identify a
 * record. Recovery uses this stamp to detect saved data of a deleted topic or of truncated records.
 */
export interface Stamp {
  readonly topicId: string;
  /** No batch below the saved offset has a higher leader epoch than this. The value is -1 if there are no batches below that offset. */
  readonly epoch: number;
}

/** Recovery point of each partition. All records below this offset were fsynced, so recovery after a crash checks only later records. */
export const recoveryPointFile = 'recovery-point-offset-checkpoint';
/** Log start offset of each partition, after DeleteRecords or retention has deleted records. */
export const logStartOffsetFile = 'log-start-offset-checkpoint';
/**
 * Offset up to which each log was compacted. A log that may have offset gaps always has an entry, even if this broker has not compacted the
 * log itself.
 */
export const cleanedOffsetFile = 'cleaner-offset-checkpoint';
/** High watermark of each partition. */
export const highWatermarkFile = 'replication-offset-checkpoint';

/** The leader epochs of a log. This file is in the partition directory. */
export const epochCheckpointFile = 'leader-epoch-checkpoint';

export interface EpochEntry {
  epoch: number;
  /** Offset of the first record that was appended in this leader epoch. */
  startOffset: bigint;
}

export function readOffsetCheckpoint(disk: Disk, path: string): PartitionOffset[] | undefined {
  const lines = readCheckpoint<PartitionOffset>(disk, path, (line) => {
    const match = /^([^\s@]+)(?:@([\w-]+)@(-?\d{1,10}))? (\d{1,10}) (\d{1,19})$/.exec(line);
    if (!match) return undefined;
    const entry = { topic: match[1]!, partition: Number(match[4]), offset: BigInt(match[5]!) };
    return match[2] === undefined ? entry : { ...entry, stamp: { topicId: match[2], epoch: Number(match[3]) } };
  });
  const keyOf = ({ topic, partition, offset }: PartitionOffset) => `${topic} ${partition} ${offset}`;
  const stamped = new Map(lines?.filter(({ stamp }) => stamp).map((entry) => [keyOf(entry), entry]));
  return lines?.filter(({ stamp }) => !stamp).map((entry) => stamped.get(keyOf(entry)) ?? entry);
}

/**
 * Writes a checkpoint file with one offset per partition. The {@link Stamp} of an entry is written as a second line, such as
 * `orders@<topicId>@<epoch> 3 42`. Apache Kafka treats that line as an unknown partition, and omits it when it writes the file.
 */
export function writeOffsetCheckpoint(disk: Disk, path: string, entries: readonly PartitionOffset[]): Promise<void> {
  return writeCheckpoint(
    disk,
    path,
    entries.flatMap(({ topic, partition, offset, stamp }) => {
      const line = `${topic} ${partition} ${offset}`;
      return stamp ? [line, `${topic}@${stamp.topicId}@${stamp.epoch} ${partition} ${offset}`] : line;
    }),
  );
}

export function readEpochCheckpoint(disk: Disk, path: string): EpochEntry[] | undefined {
  return readCheckpoint(disk, path, (line) => {
    const match = /^(\d{1,10}) (\d{1,19})$/.exec(line);
    return match ? { epoch: Number(match[1]), startOffset: BigInt(match[2]!) } : undefined;
  });
}

export function writeEpochCheckpoint(disk: Disk, path: string, entries: readonly EpochEntry[]): Promise<void> {
  return writeCheckpoint(
    disk,
    path,
    entries.map(({ epoch, startOffset }) => `${epoch} ${startOffset}`),
  );
}

function writeCheckpoint(disk: Disk, path: string, lines: readonly string[]): Promise<void> {
  return disk.replace(path, Buffer.from(`0\n${lines.length}\n${lines.map((line) => `${line}\n`).join('')}`));
}

function readCheckpoint<Entry>(disk: Disk, path: string, parse: (line: string) => Entry | undefined): Entry[] | undefined {
  const text = readTextIfExists(disk, path);
  if (text === undefined) return undefined;
  const [version, count, ...rest] = text.split('\n');
  const lines = rest.filter((line) => line !== '');
  if (version !== '0' || count !== String(lines.length) || !text.endsWith('\n')) return undefined;
  const entries: Entry[] = [];
  for (const line of lines) {
    const entry = parse(line);
    if (entry === undefined) return undefined;
    entries.push(entry);
  }
  return entries;
}
