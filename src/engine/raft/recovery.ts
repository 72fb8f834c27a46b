import type { Clock, Disk, Logger } from '#platform';
import { batchesIn } from '#protocol';
import type { Log } from '#storage';
import { readBatchInfos } from './control-records.ts';
import { type SnapshotContent, SnapshotStore } from './snapshot-store.ts';
import { VoterHistory } from './voters.ts';

const maxReadBytes = 4 * 1024 * 1024;

/** Snapshots and voter sets that a node has on disk at startup. */
export interface RecoveredRaftState {
  readonly snapshots: SnapshotStore;
  readonly voters: VoterHistory;
  /** The latest intact snapshot. Listeners receive it before the records of the log. */
  readonly loaded: SnapshotContent | undefined;
}

/**
 * Reads the snapshots and voter sets of a metadata log. If the log ends before the end offset of the latest snapshot, or diverges from the
 * snapshot, deletes all records and restarts the log at the end offset of the snapshot.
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
  return { snapshots, voters, loaded };
}

/**
 * Whether the log diverges from the snapshot. This happens if the broker crashes after it has fetched a snapshot, but before it has
 * replaced its log with the snapshot. The new log may already exist and be empty, while its leader epochs are still those of the old log.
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
