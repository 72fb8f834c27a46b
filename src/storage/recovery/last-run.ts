import type { Disk, Logger } from '#platform';
import type { PartitionOffset } from '../format/checkpoint-files.ts';
import { readCleanShutdownMarker, removeCleanShutdownMarker } from '../format/clean-shutdown.ts';
import { parsePartitionDirectoryName, partitionDirectoryName } from '../format/file-names.ts';
import { outdatedBrokerEpoch, type RunMarker, readRunMarker, removeRunMarker, writeRunMarker } from '../format/run-marker.ts';

export interface LastRunOptions {
  readonly disk: Disk;
  readonly logger: Logger;
  /** Path of the data directory. */
  readonly path: string;
  /** The entries of the checkpoint file; undefined if it is missing or corrupt. */
  readonly recoveryPoints: readonly PartitionOffset[] | undefined;
  readonly isStrict: (topic: string) => boolean;
  readonly incarnationId: string | undefined;
}

/** How the last run in a data directory has ended, and what the controller must know about it. */
export class LastRun {
  readonly clean: boolean;
  readonly trustsCheckpoints: boolean;
  readonly marker: RunMarker;
  readonly #options: LastRunOptions;

  constructor(options: LastRunOptions) {
    const { disk, logger, path, recoveryPoints, isStrict, incarnationId } = options;
    this.#options = options;
    const names = disk.list(path);
    const shutdown = readCleanShutdownMarker(disk, path);
    const crash = readRunMarker(disk, path);
    // The broker itself renames a directory to `-delete` first.
    const present = new Set(names.map((name) => name.replace(/\.[^.]+-delete$/, '')));
    const missing = (recoveryPoints ?? [])
      .flatMap(({ topic, partition, offset }) => (offset > 0n ? partitionDirectoryName(topic, partition) : []))
      .filter((name) => !present.has(name));
    if (missing.length > 0)
      logger.warn(
        { partitions: missing.length, first: missing[0] },
        'partition directories have disappeared: unless their topics were deleted, the records are copied from other replicas',
      );
    const lastRun = shutdown ?? crash;
    // Without the recovery points, missing partitions cannot be detected.
    const mayLackRecords = missing.length > 0 || (lastRun !== undefined && recoveryPoints === undefined);
    const brokerEpoch = mayLackRecords ? outdatedBrokerEpoch : (lastRun?.brokerEpoch ?? -1n);
    const earlierIds = mayLackRecords || shutdown !== undefined ? [] : (crash?.laterIncarnationIds ?? []);
    this.marker = { brokerEpoch, laterIncarnationIds: incarnationId === undefined ? earlierIds : [...earlierIds, incarnationId] };
    // This program saves the recovery point of the metadata log with each flush. A file without it was emptied, or written by Kafka.
    const lacksStrictLog = names
      .flatMap((name) => parsePartitionDirectoryName(name) ?? [])
      .some(({ topic }) => isStrict(topic) && !recoveryPoints?.some((entry) => entry.topic === topic));
    this.clean = shutdown !== undefined;
    this.trustsCheckpoints = lastRun !== undefined && recoveryPoints !== undefined && !lacksStrictLog;
  }

  /** Durably replaces the clean shutdown marker with the run marker. Call this before any other file changes. */
  async startRecovery(): Promise<void> {
    const { disk, path } = this.#options;
    // If recovery is interrupted, the next start must not trust the checkpoints either.
    if (this.trustsCheckpoints) await writeRunMarker(disk, path, this.marker);
    else removeRunMarker(disk, path);
    removeCleanShutdownMarker(disk, path);
    // After a crash of the broker, the checkpoint files may be only in the page cache, too.
    // They must be on disk before recovery removes the files of deleted segments.
    await disk.syncDirectory(path);
  }

  /** Call this when the checkpoints on disk match the recovered logs. */
  async finishRecovery(): Promise<void> {
    if (!this.trustsCheckpoints) await writeRunMarker(this.#options.disk, this.#options.path, this.marker);
  }
}
