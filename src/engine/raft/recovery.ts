import type { Clock, Disk, Logger } from '#platform';
import { batchesIn } from '#protocol';
import type { Log } from '#storage';
import { readBatchInfos } from './control-records.ts';
import { PartitionLogView } from './log-view.ts';
import { type SnapshotContent, SnapshotStore } from './snapshot-store.ts';
import type { LogView } from './types.ts';
import { VoterHistory } from './voters.ts';

const maxReadBytes = 4 * 1024 * 1024;

/** Snapshots and voter sets that a node has on disk at startup. */
export interface RecoveredRaftState {
  readonly snapshots: SnapshotStore;
  readonly view: LogView;
  readonly voters: VoterHistory;
  /** The latest intact snapshot. Listeners receive it before the records of the log. */
  readonly loaded: SnapshotContent | undefined;
}

/**
 * Reads the snapshots and voter sets of a metadata log. If the log ends before the latest snapshot or diverges from it, all records are
 * deleted. The log then restarts at the snapshot's end offset.
 */
export async function recoverRaftState(
  disk: Disk,
  directory: string,
  log: Log,
  logger: Logger,
  clock?: Clock,
): Promise<RecoveredRaftState> {
  const snapshots = new SnapshotStore(disk, directory, logger, clock);
  snapshots.deleteIncomplete();
  const loaded = await snapshots.loadLatest();
  if (loaded !== undefined && (log.logEndOffset < loaded.id.endOffset || hasDiverged(log, loaded))) {
    await log.truncateFullyAndStartAt(loaded.id.endOffset);
  }
  const voters = new VoterHistory();
  if (loaded !== undefined && loaded.voters.length > 0) voters.reset(loaded.voters);
  await readVoters(log, voters, loaded?.id.endOffset ?? 0n);
  return { snapshots, view: new PartitionLogView(log, snapshots), voters, loaded };
}

/**
 * Whether the log diverges from the snapshot. This happens after a crash between fetching a snapshot and replacing the log with it. Such a
 * crash can also leave a new, empty log with the leader epochs of the old log.
 */
function hasDiverged(log: Log, { id }: SnapshotContent): boolean {
  if (log.logEndOffset === id.endOffset) return (log.lastEpoch ?? id.epoch) !== id.epoch;
  return log.logStartOffset < id.endOffset && log.epochs.epochOf(id.endOffset - 1n) !== id.epoch;
}

/**
 * Reads the voter sets that were appended after the snapshot. Also reads the part of the log before the snapshot, because corruption in any
 * part of the log must be detected (R13).
 */
async function readVoters(log: Log, voters: VoterHistory, from: bigint): Promise<void> {
  let position = log.logStartOffset;
  while (position < log.logEndOffset) {
    const { records } = await log.read({ fetchOffset: position, maxBytes: maxReadBytes, upTo: log.logEndOffset });
    const infos = readBatchInfos(batchesIn(records));
    for (const info of infos) {
      if (info.voters !== undefined && info.baseOffset >= from) voters.append(info.voters.offset, info.voters.voters);
      position = info.lastOffset + 1n;
    }
  }
}
