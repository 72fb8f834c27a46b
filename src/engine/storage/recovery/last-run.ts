import { type Disk, DiskError, readTextIfExists } from '#platform';
import { type PartitionOffset, recoveryPointFile } from '../format/checkpoint-files.ts';
import { parsePartitionDirectoryName, partitionDirectoryName } from '../format/file-names.ts';
import {
  type CleanShutdown,
  markRunning,
  outdatedBrokerEpoch,
  type RunMarker,
  readCleanShutdownMarker,
  readRunMarker,
  toRunMarker,
  writeRunMarker,
} from '../format/marker-files.ts';
import { ownFiles } from '../format/own-files.ts';
import type { Finding } from './findings.ts';

/**
 * How the last run has ended.
 * - `clean`: a clean shutdown, of this program or of Apache Kafka.
 * - `crash`: this program has crashed. Each of its segments started where the previous one ended.
 * - `unknown`: Apache Kafka may have crashed.
 */
export type Ending = 'clean' | 'crash' | 'unknown';

export interface LastRunOptions {
  readonly disk: Disk;
  /** Path of the data directory. */
  readonly path: string;
  /** The entries of the checkpoint file; undefined if it is missing or corrupt. */
  readonly recoveryPoints: readonly PartitionOffset[] | undefined;
  readonly isStrict: (topic: string) => boolean;
  /** Whether the directory is a copy of a data directory that was locked by a broker. */
  readonly isCopy: boolean;
  readonly incarnationId?: string | undefined;
  /** See LogDirectoryOptions.isMigration. */
  readonly isMigration?: boolean | undefined;
}

/**
 * Determines how the broker's last run in a data directory ended, and what to report to the controller. The constructor changes no files.
 */
export class LastRun {
  readonly ending: Ending;
  /**
   * Whether the files show that Apache Kafka has used the directory since the last complete recovery. The mere absence of one of our own
   * files is no proof, because the file may have been lost.
   */
  readonly followsKafka: boolean;
  readonly findings: Finding[] = [];
  readonly #options: LastRunOptions;
  #marker: RunMarker;
  /** The latest write of the run marker. */
  #write: { readonly marker: RunMarker; hasFailed: boolean } | undefined;
  /** The epoch in the clean shutdown marker; -1n if the last run did not end cleanly. */
  readonly #cleanEpoch: bigint;
  readonly #lost: Set<string>;

  constructor(options: LastRunOptions) {
    const { disk, path, recoveryPoints, isStrict, isCopy } = options;
    this.#options = options;
    const names = disk.list(path);
    this.#lost = new Set(readTextIfExists(disk, `${path}/${ownFiles.lostPartitions}`)?.split('\n'));
    const partitions = names.flatMap((name) => parsePartitionDirectoryName(name) ?? []);
    const shutdown = readCleanShutdownMarker(disk, path);
    const running = readRunMarker(disk, path);
    // A run marker or a journal file indicates a crash, because a clean shutdown deletes these files.
    const hasCrashed = running !== undefined || ownFiles.journal.some((name) => names.includes(name));
    // This program saves the recovery point of the metadata log with each flush. So a checkpoint file without an entry for the metadata log
    // was either emptied, or written by Apache Kafka.
    const isForeign = partitions.some(({ topic }) => isStrict(topic) && recoveryPoints?.every((entry) => entry.topic !== topic));
    if (hasCrashed) this.ending = isForeign || running?.isRecovering ? 'unknown' : 'crash';
    else this.ending = shutdown ? 'clean' : 'unknown';
    const isUsedByOther = isForeign || !names.includes(ownFiles.format) || (options.isMigration === true && this.ending === 'unknown');
    this.followsKafka = isUsedByOther || running?.isRecovering === true;
    this.#cleanEpoch = this.ending === 'clean' ? shutdown!.brokerEpoch : -1n;
    // A crash can leave a new run marker empty. The clean shutdown marker is then still there.
    const stored = shutdown === undefined || (running !== undefined && running.brokerEpoch >= 0n) ? running : toRunMarker(shutdown);
    this.#marker = {
      // Treat a directory without partitions or markers as outdated, instead of giving it an unknown broker epoch (-1). The directory may
      // be a copy from before the broker's first registration.
      brokerEpoch: stored?.brokerEpoch ?? (partitions.length === 0 && !hasCrashed ? outdatedBrokerEpoch : -1n),
      laterIncarnationIds: [...(stored?.laterIncarnationIds ?? []), ...this.#ownIds],
      // Store that recovery is running. If this recovery is interrupted, the next start must be just as cautious.
      isRecovering: this.ending === 'unknown' || this.followsKafka || recoveryPoints === undefined,
    };

    const add = (kind: Finding['kind'], detail: string) => this.findings.push({ kind, path, detail });
    if (isCopy) add('copiedDirectory', `${path} was copied while its broker was running, or after a crash`);
    if (shutdown && hasCrashed) add('staleCleanShutdown', `${path} has a clean shutdown marker, and files of a running broker`);
    if (!recoveryPoints && partitions.length > 0) add('missingRecoveryPoints', `${path}/${recoveryPointFile} is missing or corrupt`);
    // Count a `-delete` directory as present, because the broker itself has renamed it.
    const present = new Set(names.map((name) => name.replace(/\.[^.]+-delete$/, '')));
    const missing = (recoveryPoints ?? [])
      .flatMap(({ topic, partition, offset }) => (offset > 0n ? partitionDirectoryName(topic, partition) : []))
      .filter((name) => !present.has(name));
    const detail = `${missing.length} partition directories have disappeared, such as ${missing[0]}`;
    if (missing.length > 0) this.findings.push({ kind: 'missingPartition', path, detail, partitions: missing });
  }

  /** The broker epoch and incarnation ids to send in this broker's next registration. */
  get marker(): RunMarker {
    return this.#marker;
  }

  /** The partitions that the next registration reports, because they may have lost acknowledged records. */
  get lostPartitions(): { topic: string; partition: number }[] {
    return [...this.#lost].flatMap((name) => parsePartitionDirectoryName(name) ?? []);
  }

  /**
   * The broker epoch up to which this directory has had no unclean shutdown (KIP-966). It is -1 if there was one, and stays so until a
   * registration has reported it. An outdated directory stays marked as outdated.
   */
  get cleanEpoch(): bigint {
    return this.#marker.brokerEpoch === outdatedBrokerEpoch ? outdatedBrokerEpoch : this.#cleanEpoch;
  }

  /** The clean shutdown marker for a run that never registered. It passes on everything that this run should have reported. */
  get shutdownWithoutRegistration(): CleanShutdown {
    return { brokerEpoch: this.cleanEpoch, runMarker: { ...this.#marker, isRecovering: false } };
  }

  /** Durably replaces the clean shutdown marker with the run marker. Call this before any other file changes. */
  async startRecovery(): Promise<void> {
    // This always syncs the directory. That is needed after a broker crash too, when the checkpoint files may be only in the page cache. The
    // checkpoints must be on disk before recovery removes the files of deleted segments.
    await this.#store(this.#marker, markRunning);
  }

  /** Whether {@link markLost} has noted this partition directory since the last registration. */
  isLost(name: string): boolean {
    return this.#lost.has(name);
  }

  /** Durably notes that partitions may lack acknowledged records. At the next registration, these replicas leave the ISR and the ELR. */
  async markLost(names: readonly string[]): Promise<void> {
    const { disk, path } = this.#options;
    if (names.every((name) => this.#lost.has(name))) return;
    for (const name of names) this.#lost.add(name);
    try {
      await disk.replace(`${path}/${ownFiles.lostPartitions}`, Buffer.from([...this.#lost].join('\n')));
    } catch (error) {
      if (!(error instanceof DiskError && error.isDiskFull)) throw error;
      await this.markOutdated();
    }
  }

  /** Durably stores the epoch of a registration that the controller has accepted, and forgets the {@link lostPartitions} that it reported. */
  saveRegistration(brokerEpoch: bigint): Promise<void> {
    if (this.#lost.size > 0) this.#options.disk.remove(`${this.#options.path}/${ownFiles.lostPartitions}`);
    this.#lost.clear();
    return this.#store({ brokerEpoch, laterIncarnationIds: [] });
  }

  /** Whether the disk was too full for the latest run marker. With the older marker, a healthy directory would look stale after a crash. */
  get hasUnsavedMarker(): boolean {
    return this.#write?.hasFailed === true;
  }

  /** Writes the latest run marker again. See {@link hasUnsavedMarker}. */
  saveMarkerAgain(): Promise<void> {
    return this.#store(this.#write!.marker);
  }

  /**
   * Like {@link markLost}, but for all partitions: the controller then treats the whole data directory as stale. This works on a full disk,
   * too.
   */
  async markOutdated(): Promise<void> {
    const { brokerEpoch, laterIncarnationIds } = this.#marker;
    if (brokerEpoch === outdatedBrokerEpoch && laterIncarnationIds.length === this.#ownIds.length) return;
    await this.#save({ ...this.#marker, brokerEpoch: outdatedBrokerEpoch, laterIncarnationIds: this.#ownIds });
  }

  /** Call this when the checkpoints on disk match the recovered logs. */
  async finishRecovery(): Promise<void> {
    if (this.#marker.isRecovering) await this.#save({ ...this.#marker, isRecovering: false });
  }

  get #ownIds(): string[] {
    return this.#options.incarnationId === undefined ? [] : [this.#options.incarnationId];
  }

  #save(marker: RunMarker): Promise<void> {
    this.#marker = marker;
    return this.#store(marker);
  }

  async #store(marker: RunMarker, writeFile = writeRunMarker): Promise<void> {
    const write = { marker, hasFailed: false };
    this.#write = write;
    write.hasFailed = !(await writeFile(this.#options.disk, this.#options.path, marker));
  }
}
