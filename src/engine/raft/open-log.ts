import type { Address, Clock, Disk, Logger } from '#platform';
import { KafkaError } from '#protocol';
import { CorruptLogError, type Log, type LogDirectory } from '#storage';
import { readFormation, writeFormation } from './formation-file.ts';
import { metadataTopicName, openMetadataLog } from './metadata-log.ts';
import { type ElectionFiles, readElection, writeElection } from './quorum-state.ts';
import { findReadableVoters } from './readable-voters.ts';
import { type RecoveredRaftState, recoverRaftState } from './recovery.ts';
import { readRepair, writeRepair } from './repair-file.ts';
import { newDirectoryAdvice } from './small-files.ts';
import type { ElectionState, EpochEnd, FormationState, ReplicaKey } from './types.ts';
import { isSameReplica } from './voters.ts';

export interface OpenLogOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logDirectory: LogDirectory;
  /** Directory of the metadata log: `.../__cluster_metadata-0` */
  readonly directory: string;
  readonly self: ReplicaKey;
  /** Cluster id in meta.properties; undefined before this broker has joined a cluster. */
  readonly clusterId: string | undefined;
  readonly peers: readonly Address[];
  readonly logger: Logger;
}

/** The durable Raft state of a broker, read at startup. */
export interface OpenedLog extends RecoveredRaftState {
  readonly log: Log;
  readonly election: ElectionState;
  readonly formation: FormationState | undefined;
  /**
   * Epoch and end offset that the log had before it became corrupt. This broker does not vote until it has copied the leader's log up to
   * that offset. Undefined if the log is intact.
   */
  readonly repairTarget: EpochEnd | undefined;
}

interface IntactLog {
  readonly log: Log;
  readonly recovered: RecoveredRaftState;
}

const initialElection: ElectionState = { epoch: 0, leaderId: -1, votedFor: undefined };
/** Used as the end offset of a metadata log that was deleted, because its real end offset is unknown. Higher than any real offset. */
const unknownEndOffset = 2n ** 63n - 1n;

/**
 * Opens or creates the metadata log, and reads the epoch and vote of this node. If the log is corrupt, renames its directory and starts
 * with an empty log. This node then copies the log from the leader, and does not vote until the copy is complete (R13).
 * @throws KafkaError or Error that names the file, if the corrupt data cannot be restored from another broker
 */
export function openLog(options: OpenLogOptions): Promise<OpenedLog> {
  return new MetadataLogOpener(options).run();
}

class MetadataLogOpener {
  readonly #options: OpenLogOptions;
  readonly #electionFiles: ElectionFiles;

  constructor(options: OpenLogOptions) {
    const { disk, directory, logDirectory } = options;
    this.#options = options;
    this.#electionFiles = { disk, directory, root: logDirectory.path };
  }

  async run(): Promise<OpenedLog> {
    const { directory, disk, logDirectory, logger } = this.#options;
    const { corruption, election: known, isMissing } = readElection(this.#electionFiles);
    const election = known ?? initialElection;
    const repair = readRepair(disk, logDirectory.path);
    if (repair?.settingAside === true) return this.#startWithEmptyLog(election, repair.repairTarget, repair.formation);
    if (isMissing && repair === undefined && this.#isLogEmpty) {
      const failure = new Error(`The metadata log files in ${directory} are missing.`);
      return this.#replaceCorruptLog(failure, election, { epoch: election.epoch, endOffset: unknownEndOffset }, undefined);
    }
    if (corruption !== undefined)
      logger.error({ corruption }, 'quorum-state or its copy metadata-election.json is corrupt; using the other file');
    if (corruption !== undefined || isMissing) await writeElection(this.#electionFiles, election);
    const formation = readFormation(disk, directory);
    const inspected = await this.#inspect();
    if ('failure' in inspected) {
      if (known === undefined) throw this.#unknownVotesError(`the metadata log is corrupt (${inspected.failure.message})`);
      const { endOffset } = repair?.repairTarget ?? { endOffset: 0n };
      const repairTarget = { epoch: election.epoch, endOffset: inspected.flushedOffset > endOffset ? inspected.flushedOffset : endOffset };
      return this.#replaceCorruptLog(inspected.failure, election, repairTarget, formation);
    }
    this.#checkEpoch(inspected.recovered, election);
    if (known === undefined && formation === undefined && this.#belongsToCluster(inspected)) {
      throw this.#unknownVotesError('the metadata log is empty, although meta.properties contains a cluster id');
    }
    return { log: inspected.log, election, formation, repairTarget: repair?.repairTarget, ...inspected.recovered };
  }

  get #isLogEmpty(): boolean {
    return this.#failedLog === undefined && (this.#options.logDirectory.partition(metadataTopicName, 0)?.logEndOffset ?? 0n) === 0n;
  }

  get #failedLog() {
    return this.#options.logDirectory.failedPartitions().find(({ topic, partition }) => topic === metadataTopicName && partition === 0);
  }

  /**
   * Whether this broker has ever belonged to a cluster. A cluster id alone does not prove this, because Apache Kafka already writes one
   * when it formats a new data directory.
   */
  #belongsToCluster({ recovered }: IntactLog): boolean {
    const { clusterId, disk, logDirectory } = this.#options;
    return (
      clusterId !== undefined && recovered.loaded === undefined && disk.stat(`${logDirectory.path}/bootstrap.checkpoint`) === undefined
    );
  }

  /**
   * Creates the startup error for a broker that has lost the record of its votes. This broker must not start with its old directory id,
   * because it could vote twice in an epoch (R2).
   */
  #unknownVotesError(problem: string): Error {
    return new Error(
      `${this.#electionFiles.directory}: ${problem}, and quorum-state, which contains the votes of this broker, is missing. Restore quorum-state. ${newDirectoryAdvice}`,
    );
  }

  #checkEpoch({ view }: RecoveredRaftState, { epoch }: ElectionState): void {
    if (epoch >= view.lastEpoch) return;
    throw new Error(
      `${this.#electionFiles.directory}/quorum-state is missing or corrupt: it has epoch ${epoch}, but the log has records of epoch ${view.lastEpoch}. Nothing was changed. Restore quorum-state. ${newDirectoryAdvice}`,
    );
  }

  /**
   * Opens the log and reads all of it to find corruption. For a corrupt log, returns the error and the offset up to which the log is known
   * to have been flushed.
   * @throws KafkaError KAFKA_STORAGE_ERROR if the log cannot be opened now, but may be intact
   */
  async #inspect(): Promise<IntactLog | { readonly failure: KafkaError; readonly flushedOffset: bigint }> {
    const failed = this.#failedLog;
    if (failed !== undefined) {
      // Rethrow any failure other than corruption. After such a failure, for example too many open files, the log may still be intact.
      if (!(failed.failure instanceof CorruptLogError)) throw failed.failure;
      return { failure: failed.failure, flushedOffset: failed.recoveryPoint };
    }
    const { clock, directory, disk, logDirectory, logger } = this.#options;
    const log = await openMetadataLog(logDirectory);
    const corrupt = (failure: KafkaError) => ({ failure, flushedOffset: log.logEndOffset });
    try {
      const recovered = await recoverRaftState(disk, directory, log, logger, clock);
      const gap = this.#findGap(log, recovered);
      return gap === undefined ? { log, recovered } : corrupt(gap);
    } catch (error) {
      // A read that finds corruption sets `log.failure`. All other errors are unexpected.
      if (log.failure === undefined) throw error;
      return corrupt(log.failure);
    }
  }

  /** Detects missing records between the latest snapshot and the log start offset. */
  #findGap(log: Log, { loaded }: RecoveredRaftState): KafkaError | undefined {
    const end = loaded?.id.endOffset ?? 0n;
    if (log.logStartOffset <= end) return undefined;
    const has = loaded === undefined ? 'there is no readable snapshot' : `the latest readable snapshot ends at offset ${end}`;
    return new KafkaError(
      'KAFKA_STORAGE_ERROR',
      `${this.#electionFiles.directory} is corrupt: its log starts at offset ${log.logStartOffset}, but ${has}. Corrupt snapshots were renamed to *.damaged. Restore them from a backup.`,
    );
  }

  /** Replaces a corrupt log with an empty log. First persists that this node must not vote. */
  async #replaceCorruptLog(
    failure: Error,
    election: ElectionState,
    repairTarget: EpochEnd,
    formation: FormationState | undefined,
  ): Promise<OpenedLog> {
    const { directory, disk, logDirectory, logger, peers, self } = this.#options;
    const voters = await findReadableVoters(disk, directory);
    if (peers.length === 0 || (voters.length === 1 && isSameReplica(voters[0]!, self))) {
      throw new KafkaError(
        'KAFKA_STORAGE_ERROR',
        `${failure.message.replace(/\.$/, '')}. This broker is the only voter, so the log cannot be copied from another broker. Restore the data directory from a backup.`,
        {
          cause: failure,
        },
      );
    }
    logger.error(
      { error: failure.message, epoch: repairTarget.epoch },
      'the metadata log is corrupt; copying it from the leader. Until the copy is complete, this broker does not vote, so the other voters must elect a leader without it',
    );
    // Save the epoch and vote in metadata-election.json first, because the next step renames the directory that contains quorum-state.
    if (election.epoch > 0 && disk.stat(directory) !== undefined) await writeElection(this.#electionFiles, election);
    await writeRepair(disk, logDirectory.path, { repairTarget, settingAside: true, formation });
    return this.#startWithEmptyLog(election, repairTarget, formation);
  }

  /** Renames the corrupt log and creates an empty log. If the broker crashes before both steps are done, the next start completes them. */
  async #startWithEmptyLog(election: ElectionState, repairTarget: EpochEnd, formation: FormationState | undefined): Promise<OpenedLog> {
    const { clock, directory, disk, logDirectory, logger } = this.#options;
    const found = await this.#inspect();
    if ('failure' in found) await logDirectory.renameToStray(metadataTopicName, 0, found.failure);
    const log = await openMetadataLog(logDirectory);
    if (election.epoch > 0) await writeElection(this.#electionFiles, election);
    if (formation !== undefined) await writeFormation(disk, directory, formation);
    const recovered = 'failure' in found ? await recoverRaftState(disk, directory, log, logger, clock) : found.recovered;
    await writeRepair(disk, logDirectory.path, { repairTarget, settingAside: false, formation: undefined });
    return { log, election, formation, repairTarget, ...recovered };
  }
}
