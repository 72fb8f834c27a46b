import type { Clock, Disk } from '#platform';
import { SingleFlight } from '#util';
import {
  cleanedOffsetFile,
  highWatermarkFile,
  logStartOffsetFile,
  type PartitionOffset,
  recoveryPointFile,
} from '../format/checkpoint-files.ts';
import { ownFiles } from '../format/own-files.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { OffsetCheckpoint } from './offset-checkpoint.ts';

export interface DirectoryCheckpointsOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** Path of the data directory. */
  readonly path: string;
  /** Returns all logs of the data directory, except those of corrupt partitions. */
  readonly logs: () => readonly PartitionLog[];
  /** Runs a disk operation. If it fails, takes the data directory offline. */
  readonly runDiskOperation: (act: () => Promise<void>) => Promise<void>;
}

interface DirectoryCheckpointOptions extends Pick<DirectoryCheckpointsOptions, 'clock' | 'logs' | 'runDiskOperation'> {
  readonly file: OffsetCheckpoint;
  /** Returns the offset to save for a log; undefined if the checkpoint file needs no entry for the log. */
  readonly offsetOf: (log: PartitionLog) => bigint | undefined;
  /**
   * Whether each entry gets a {@link Stamp}, which identifies the log that the entry belongs to. Without a stamp, a stale entry could hide
   * records, or make followers delete their records.
   */
  readonly isStamped?: boolean;
}

/** One checkpoint file of a data directory. If {@link save} is called several times during a write, a single further write follows. */
class DirectoryCheckpoint {
  readonly file: OffsetCheckpoint;
  readonly #options: DirectoryCheckpointOptions;
  readonly #save = new SingleFlight(() => this.#write());
  /**
   * The latest checkpoint entry of each log. An entry object is reused until its offset changes, so that unchanged entries are cheap to
   * compare.
   */
  readonly #entries = new WeakMap<PartitionLog, PartitionOffset>();

  constructor(options: DirectoryCheckpointOptions) {
    this.file = options.file;
    this.#options = options;
  }

  /** The offset of a partition in the checkpoint file when the data directory was opened. */
  find(topic: string, partition: number): bigint | undefined {
    return this.file.find(topic, partition)?.offset;
  }

  /** Writes and fsyncs the checkpoint with the current offsets of all logs. */
  save(): Promise<void> {
    return this.#save.run();
  }

  async #write(): Promise<void> {
    const { clock, logs, offsetOf, runDiskOperation: guarded } = this.#options;
    const collected = await clock.scheduler.map(logs(), (log) => {
      const offset = offsetOf(log);
      return offset === undefined ? undefined : { log, entry: this.#entryOf(log, offset) };
    });
    await guarded(() => {
      // Skip logs that were deleted in the meantime, because a new partition with the same name may already exist.
      const existing = new Set(logs());
      return this.file.write(collected.flatMap((each) => (each && existing.has(each.log) ? each.entry : [])));
    });
  }

  #entryOf(log: PartitionLog, offset: bigint): PartitionOffset {
    let entry = this.#entries.get(log);
    if (entry?.offset === offset) return entry;
    const { topic, partition, topicId, segments } = log;
    entry = { topic, partition, offset, ...(this.#options.isStamped && { stamp: { topicId, epoch: segments.logStartEpoch } }) };
    this.#entries.set(log, entry);
    return entry;
  }
}

/** All checkpoint files of a data directory. Each file contains one offset per partition. */
export class DirectoryCheckpoints {
  readonly recoveryPoints: DirectoryCheckpoint;
  readonly logStartOffsets: DirectoryCheckpoint;
  readonly highWatermarks: DirectoryCheckpoint;
  readonly cleanedOffsets: DirectoryCheckpoint;
  readonly purgedTombstones: DirectoryCheckpoint;

  constructor({ disk, clock, path, logs, runDiskOperation: guarded }: DirectoryCheckpointsOptions) {
    const saved = (name: string, offsetOf: DirectoryCheckpointOptions['offsetOf'], more?: Pick<DirectoryCheckpointOptions, 'isStamped'>) =>
      new DirectoryCheckpoint({
        file: new OffsetCheckpoint(disk, `${path}/${name}`),
        clock,
        logs,
        runDiskOperation: guarded,
        offsetOf,
        ...more,
      });
    this.recoveryPoints = saved(recoveryPointFile, (log) => (log.segments.hasFiles ? log.recoveryPoint : undefined));
    this.logStartOffsets = saved(logStartOffsetFile, (log) => undefinedIfZero(log.segments.logStartOffsetToSave), { isStamped: true });
    this.highWatermarks = saved(highWatermarkFile, (log) => (log.segments.hasFiles ? log.highWatermark : undefined));
    this.cleanedOffsets = saved(cleanedOffsetFile, (log) => log.compaction.cleanedOffset);
    this.purgedTombstones = saved(ownFiles.purgedTombstones, (log) => undefinedIfZero(log.purgedTombstones.endOffset), { isStamped: true });
  }

  /** Writes all checkpoint files except the one for removed tombstones, which is written whenever compaction removes tombstones. */
  async save(): Promise<void> {
    await Promise.all([this.recoveryPoints.save(), this.logStartOffsets.save(), this.highWatermarks.save(), this.cleanedOffsets.save()]);
  }

  /** Writes the checkpoints that a truncation may have lowered. */
  async saveBeforeTruncation(): Promise<void> {
    for (const checkpoint of [this.cleanedOffsets, this.logStartOffsets, this.recoveryPoints, this.highWatermarks]) await checkpoint.save();
  }

  /**
   * Removes the entries of a deleted partition from all checkpoints. Otherwise recovery would report lost records in a new partition with
   * the same name, because the new log ends below the old recovery point.
   */
  async removePartition(topic: string, partition: number): Promise<void> {
    for (const checkpoint of this.#all) if (checkpoint.file.has(topic, partition)) await checkpoint.save();
  }

  /** Keeps the entries of a corrupt partition as they were at startup; see {@link OffsetCheckpoint.preserveEntry}. */
  preserveEntries(topic: string, partition: number): void {
    for (const { file } of this.#all) file.preserveEntry(topic, partition);
  }

  /** Stops keeping the old entries of a corrupt partition, because its log was deleted or renamed. */
  stopPreservingEntries(topic: string, partition: number): void {
    for (const { file } of this.#all) file.stopPreservingEntry(topic, partition);
  }

  get #all(): DirectoryCheckpoint[] {
    return [this.recoveryPoints, this.logStartOffsets, this.highWatermarks, this.cleanedOffsets, this.purgedTombstones];
  }
}

function undefinedIfZero(offset: bigint): bigint | undefined {
  return offset > 0n ? offset : undefined;
}
