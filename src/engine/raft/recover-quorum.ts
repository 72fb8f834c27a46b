import type { Platform } from '#platform';
import { buildRecordBatch, KafkaError } from '#protocol';
import { checkDataFormat, defaultLogConfig, LogDirectory, readMetaProperties } from '#storage';
import type { RaftListener } from './commit-feed.ts';
import { buildRaftBatch, encodeControlRecord } from './control-records.ts';
import { deliverLog } from './deliver-log.ts';
import { metadataLogConfig, metadataTopicName } from './metadata-log.ts';
import { readElection, writeElection } from './quorum-state.ts';
import { recoverRaftState } from './recovery.ts';
import { readRepair } from './repair-file.ts';
import type { Voter } from './types.ts';

/**
 * Number of epochs that quorum recovery skips. The lost voters may have used epochs that this broker does not know, and no epoch may be
 * used twice.
 */
const skippedEpochs = 1000;
/**
 * Placeholder address for a broker that was never a voter. When the broker becomes the leader, it appends a VotersRecord with its real
 * address immediately.
 */
const placeholderAddress = { host: 'localhost', port: 9092 };

export interface QuorumRecoveryOptions {
  readonly platform: Pick<Platform, 'disk' | 'clock' | 'log' | 'random'>;
  /** Data directory of a stopped broker. */
  readonly directory: string;
  /** False for a dry run. */
  readonly execute: boolean;
  /** Receives the whole metadata log before {@link recordsToAdd} is called. */
  readonly listener: RaftListener;
  /** Returns the metadata records that turn the cluster into a valid cluster with only this broker. */
  recordsToAdd(survivor: number): readonly Buffer[];
}

/**
 * Last epoch and end offset of a surviving broker's metadata log. The log with the highest last epoch is the most complete. If several logs
 * have the same last epoch, the highest end offset decides.
 */
export interface SurvivingLog {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly lastEpoch: number;
  readonly endOffset: bigint;
  /** Broker ids of the voters in the log. */
  readonly voters: readonly number[];
}

/**
 * Makes a stopped broker the only voter of a cluster that has permanently lost the majority of its voters. All records in this broker's
 * metadata log count as committed. Records that existed only on the lost voters are gone. The former voters can no longer vote, but the
 * VotersRecord still lists them. When a former voter restarts, with its old disk or an empty disk, the leader makes it a voter again.
 * @throws KafkaError, LogDirectoryError if the directory is in use, or its metadata log is missing or corrupt
 */
export async function recoverQuorum(options: QuorumRecoveryOptions): Promise<SurvivingLog> {
  const { directory: root, execute, platform } = options;
  const { clock, disk, log: logger } = platform;
  checkDataFormat(disk, root);
  const { clusterId, directoryId, nodeId } = readMetaProperties(disk, root) ?? {};
  if (clusterId === undefined || directoryId === undefined || nodeId === undefined)
    throw new KafkaError('INVALID_REQUEST', 'the directory is not the data directory of a broker that belongs to a cluster');
  const logDirectory = await LogDirectory.open({
    platform,
    path: root,
    configFor: (topic) => (topic === metadataTopicName ? metadataLogConfig : defaultLogConfig),
  });
  try {
    const failed = logDirectory.failedPartition(metadataTopicName, 0);
    if (failed !== undefined) throw failed.failure;
    const log = logDirectory.partition(metadataTopicName, 0);
    if (log === undefined || readRepair(disk, root) !== undefined)
      throw new KafkaError('INVALID_REQUEST', 'the metadata log of this broker is not complete. Recover the quorum from another broker');
    const directory = `${root}/${metadataTopicName}-0`;
    const recovered = await recoverRaftState(disk, directory, log, logger);
    const { voters } = recovered;
    if (voters.latest.length === 0)
      throw new KafkaError('INVALID_REQUEST', 'the metadata log of this broker is empty. Recover the quorum from another broker');
    const survivingLog = {
      nodeId,
      clusterId,
      lastEpoch: recovered.view.lastEpoch,
      endOffset: log.logEndOffset,
      voters: voters.latest.map(({ id }) => id),
    };
    if (!execute) return survivingLog;
    await deliverLog(log, recovered, options.listener, platform);

    const place = { disk, root, directory };
    const epoch = Math.max(readElection(place).election?.epoch ?? 0, survivingLog.lastEpoch) + skippedEpochs;
    const self: Voter = {
      id: nodeId,
      directoryId,
      address: voters.recorded.find(({ id }) => id === nodeId)?.address ?? placeholderAddress,
    };
    const awaited = voters.recorded.filter(({ id }) => id !== nodeId).map((voter) => ({ ...voter, awaited: true as const }));
    const record = encodeControlRecord({ type: 'voters', voters: [self, ...awaited] });
    // Write the epoch first, because the log must never have a higher epoch than quorum-state, even after a crash between the two writes.
    await writeElection(place, { epoch, leaderId: -1, votedFor: self });
    log.append(buildRaftBatch([record], clock.now(), epoch), { leaderEpoch: epoch, origin: 'raft-leader' });
    const records = options.recordsToAdd(nodeId).map((value) => ({ value }));
    if (records.length > 0)
      log.append(buildRecordBatch({ records, timestamp: clock.now() }), { leaderEpoch: epoch, origin: 'raft-leader' });
    await log.flush();
    return survivingLog;
  } finally {
    await logDirectory.close();
  }
}
