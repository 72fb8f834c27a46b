import { DiskError } from '#platform';
import { rewriteFile } from '../disk/rewrite-file.ts';
import type { EpochCache } from '../format/epoch-cache.ts';
import { fsync } from '../format/errors.ts';
import { guessedStartSuffix, logStartSuffix, offsetsOfFiles, segmentFileName } from '../format/file-names.ts';
import { writeLogStartMarker } from '../format/log-start-marker.ts';
import type { ProducerStates } from '../producers/producer-state.ts';
import { restoreRecentBatches } from '../producers/recent-batches.ts';
import { Segment } from '../segment/segment.ts';
import type { RecoveredSegments } from '../segment/segments.ts';
import type { Finding } from './findings.ts';
import { inspectInterruptedChanges } from './inspect-files.ts';
import { type InspectedLog, inspectLog, type LogEvidence } from './inspect-log.ts';
import { rewriteRecords } from './rewrite.ts';

export interface RecoveryOptions {
  /** Performs the repairs that the findings of an inspection require; see Repairs. */
  readonly carryOut: (findings: readonly Finding[]) => Promise<void>;
  /** Whether the last run ended after a disk error, so that files must be replaced with copies. */
  readonly hadFailure: boolean;
  /**
   * Whether recovery may rewrite this many bytes of records that may be only in the page cache. The amount is limited, because rewriting
   * delays the start. If `hadFailure` is true, recovery rewrites the records without asking.
   */
  readonly mayRewrite: (bytes: number) => boolean;
}

export interface RecoveredLog extends RecoveredSegments {
  readonly epochs: EpochCache;
  readonly producers: ProducerStates;
  /** Whether recovery has found offset gaps. It does not read all batches, so there may be others. */
  readonly hasGaps: boolean;
  /** Whether this or an earlier start has only guessed the log start offset. */
  readonly isStartGuessed: boolean;
  readonly findings: readonly Finding[];
}

/**
 * Recovers the log of a partition at startup: inspects it, and carries out the findings.
 * @throws CorruptLogError with file and offset. In this case, recovery has not changed any records
 * @throws DiskError, FailedWriteError
 */
export async function recoverLog(evidence: LogEvidence, options: RecoveryOptions): Promise<RecoveredLog> {
  const { disk, directory, ending, now, recoveryPoint = 0n } = evidence;
  const log = await inspectAndRepair(evidence, options);
  const { logStartOffset, logEndOffset } = log;
  const segments = [...log.segments];
  if (segments.length === 0) {
    // After a kill, the renaming of the old segments may not be durable. A power failure could then keep the new segment and undo the
    // renaming, so that the empty file would replace the first old segment.
    if (evidence.names.some((name) => name.includes('.log'))) await fsync(directory, () => disk.syncDirectory(directory));
    const segment = new Segment({ ...evidence, baseOffset: logStartOffset, createdMs: now });
    segment.create();
    segment.release();
    segments.push(segment);
  }
  restoreRecentBatches(log.producers, segments);
  // Do not trust a recovery point above the log end offset. It may be stale, so it does not prove that the segments just read are on disk.
  const syncedOffset =
    recoveryPoint <= logEndOffset ? recoveryPoint : (segments.find((each) => each.hasUnsavedIndexes)?.baseOffset ?? logEndOffset);
  const recovered = { ...log, segments, syncedOffset, isStartGuessed: await rememberGuess(log, evidence) };
  if (ending !== 'clean' || log.segments.length === 0) {
    await rewriteUnsynced(recovered, evidence, options);
    // Fsync the directory too, because the file names may be only in the page cache.
    await fsync(directory, () => disk.syncDirectory(directory));
  }
  return recovered;
}

/**
 * Saves that the log start offset is only a guess. Otherwise the next checkpoint would make it look certain, and followers would delete
 * their earlier records (C3).
 */
async function rememberGuess({ findings, logStartOffset }: InspectedLog, { disk, directory, names }: LogEvidence): Promise<boolean> {
  const name = segmentFileName(logStartOffset, guessedStartSuffix);
  if (!findings.some(({ kind }) => kind === 'unknownLogStart')) return names.includes(name);
  await disk.replace(`${directory}/${name}`, Buffer.alloc(0));
  return true;
}

async function inspectAndRepair(evidence: LogEvidence, { carryOut }: RecoveryOptions): Promise<InspectedLog> {
  const { disk, directory } = evidence;
  let { names } = evidence;
  for (let first = inspectInterruptedChanges(evidence); ;) {
    if (first.length > 0) {
      await carryOut(first);
      names = disk.list(directory);
    }
    const log = inspectLog({ ...evidence, names });
    // If a repair renames or creates a segment, inspect the log again afterwards, because the indexes must be rebuilt.
    first = log.findings.filter(({ rename, create }) => rename ?? create);
    if (first.length > 0) continue;
    if (log.findings.some(({ kind }) => kind === 'deletedRecords')) raiseLogStartMarker(log.logStartOffset, evidence);
    await carryOut(log.findings);
    return log;
  }
}

/**
 * Raises the `.log-start` marker before recovery finishes a deletion, because a power failure may have undone the marker's last change.
 * Otherwise only the checkpoint, which is a hint, would tell the deleted segments from lost ones.
 */
function raiseLogStartMarker(offset: bigint, { disk, directory, names }: LogEvidence): void {
  if (offsetsOfFiles(names, logStartSuffix).some((marked) => marked >= offset)) return;
  try {
    writeLogStartMarker(disk, directory, offset);
  } catch (error) {
    // Continue on a full disk, because the deletion frees space.
    if (!(error instanceof DiskError && error.code === 'ENOSPC')) throw error;
  }
}

/**
 * Rewrites the records and producer snapshots that may be only in the page cache. The records are fsynced later. The snapshots need a
 * rewrite too, because they cannot be rebuilt once retention has deleted the segments that they were built from.
 */
async function rewriteUnsynced(
  log: RecoveredLog,
  { disk, directory }: LogEvidence,
  { hadFailure, mayRewrite }: RecoveryOptions,
): Promise<void> {
  const { segments, snapshots, syncedOffset: from, logEndOffset } = log;
  const options = { disk, copy: hadFailure };
  const endOf = (index: number) => segments[index + 1]?.baseOffset ?? logEndOffset;
  // Fsync these files now. A truncation or a failed write may have shortened a file that has no unsynced records, and no later sync would
  // include it.
  for (const segment of segments.filter((_, index) => endOf(index) === from)) {
    const file = segment.open();
    await fsync(file.path, () => file.sync()).finally(() => segment.release());
  }
  const unsynced = segments.filter((_, index) => endOf(index) > from);
  const bytes = unsynced.reduce((sum, segment) => sum + segment.size - segment.positionBefore(from), 0);
  if (hadFailure || mayRewrite(bytes)) for (const segment of unsynced) await rewriteRecords(segment, from, options);
  for (const offset of snapshots) if (offset >= from) await rewriteFile(`${directory}/${segmentFileName(offset, '.snapshot')}`, options);
}
