/** Makes the decisions about tiered partitions that need the catalog. These functions do no I/O. See docs/internals/bucket.md. */
import { hasRemoteStorage, type MetadataImage, notTiered, type TieredStart } from '#metadata';
import { EpochCache, type LogConfig } from '#storage';
import type { Steps } from '#util';
import { type Catalog, extentIndexOf, type StoredLog } from './catalog.ts';
import type { LogHeader } from './format.ts';
import { isOtherHistory } from './log-upload.ts';
import { bytesOf } from './merging.ts';
import type { Cut, CutPartition, RemoteEnd } from './source.ts';

/** A new log start offset, and the reason that the broker logs for the change. */
export interface PlannedStart extends TieredStart {
  readonly name: string;
  readonly reason: 'tiered' | 'retention.ms' | 'retention.bytes' | 'unclean election';
}

export interface TieringRound {
  readonly catalog: Catalog;
  readonly cut: Cut;
  /** Whether a log has no hole and no damaged pack, as far as known. */
  isIntact(log: StoredLog): boolean;
}

export interface TieringRules {
  configOf(topic: string): Pick<LogConfig, 'cleanupPolicy' | 'retentionMs' | 'retentionBytes'>;
  /** The current wall-clock time, as used for retention; undefined if no retention check is due. */
  readonly nowMs: number | undefined;
}

/** The topics whose oldest records may be only in the bucket. */
export function findTieredTopics({ topics }: MetadataImage): string[] {
  const isTiered = ({ tieredLogStartOffset }: { readonly tieredLogStartOffset: bigint }) => tieredLogStartOffset !== notTiered;
  return topics.all().flatMap(({ name, partitions }) => (partitions.some(isTiered) ? [name] : []));
}

/** Whether a log in the bucket extends at least to the start of a replica's local log, and has not diverged from it. */
export function reachesLocalLog(log: LogHeader | undefined, { endOffset, lastEpoch }: RemoteEnd): boolean {
  if (log === undefined || log.endOffset < endOffset) return false;
  return lastEpoch < 0 || (new EpochCache(log.epochs).epochOf(endOffset - 1n) ?? lastEpoch) === lastEpoch;
}

/** Finds the partitions that become tiered, and those whose log start offset rises. */
export function* planTieredStarts(round: TieringRound, rules: TieringRules): Steps<PlannedStart[]> {
  const starts: PlannedStart[] = [];
  for (const reported of round.cut.partitions) {
    const { topicId, topic, partition, tiering } = reported;
    if (tiering === undefined) continue;
    const found = findStart(reported, round, rules);
    const { leaderEpoch, tieredLogStartOffset } = round.cut.image.topics.byId(topicId)!.partitions[partition]!;
    if (found !== undefined && found.offset > tieredLogStartOffset)
      starts.push({ topicId, partition, name: `${topic}-${partition}`, leaderEpoch, partitionEpoch: tiering.partitionEpoch, ...found });
    yield;
  }
  return starts;
}

type Start = Pick<PlannedStart, 'offset' | 'reason'>;

function findStart(reported: CutPartition, { catalog, cut, isIntact }: TieringRound, { configOf, nowMs }: TieringRules): Start | undefined {
  const { topicId, topic, partition } = reported;
  const { tieredLogStartOffset, uncleanLeaderEpoch } = cut.image.topics.byId(topicId)!.partitions[partition]!;
  const log = catalog.openLog(reported);
  const { remote } = reported.tiering!;
  if (remote !== undefined && !reachesLocalLog(log, remote)) {
    // There is a gap or mismatch between the bucket and the local log. Raise the log start offset only if an unclean election explains it.
    // A wrong or incomplete bucket must not cause any deletion.
    const isCatalogComplete = catalog.unknownSequence === 0;
    const isExplained = isCatalogComplete && showsUncleanElection(log, remote, uncleanLeaderEpoch);
    return isExplained ? { offset: remote.endOffset, reason: 'unclean election' } : undefined;
  }
  if (!endsLikeLeader(log, reported)) return undefined;

  const config = configOf(topic);
  const isTiered = tieredLogStartOffset !== notTiered;
  if (isTiered) {
    const isRetentionDue = nowMs !== undefined;
    return isRetentionDue && log !== undefined ? findRetainedStart(log, config, nowMs) : undefined;
  }

  const mayBecomeTiered = hasRemoteStorage(cut.image, topic) && !config.cleanupPolicy.includes('compact');
  if (!mayBecomeTiered) return undefined;
  const isDamaged = log !== undefined && !isIntact(log);
  return isDamaged ? undefined : { offset: log?.startOffset ?? 0n, reason: 'tiered' };
}

/** Whether an unclean election explains why a log in the bucket ends before the local log starts, or has diverged from it. */
function showsUncleanElection(log: StoredLog | undefined, remote: RemoteEnd, uncleanLeaderEpoch: number): boolean {
  if (log === undefined) return false;
  const isElectionRecorded = uncleanLeaderEpoch >= 0;
  // If the log in the bucket is long enough but does not match the local log, the two logs have diverged.
  const hasDiverged = log.endOffset >= remote.endOffset;
  return isElectionRecorded || hasDiverged;
}

/**
 * Whether a log in the bucket ends with the same record as the leader's log. After a failed upload, the log in the bucket may have records
 * that the leader lacks.
 */
function endsLikeLeader(log: StoredLog | undefined, { endOffset, lastEpoch }: CutPartition): boolean {
  if (log === undefined) return endOffset === 0n;
  return log.endOffset === endOffset && !isOtherHistory(log, lastEpoch);
}

/**
 * Finds the new log start offset according to retention.ms and retention.bytes. The size includes only records whose upload is committed,
 * and counts each record once.
 */
function findRetainedStart(log: StoredLog, config: ReturnType<TieringRules['configOf']>, nowMs: number): Start | undefined {
  const { cleanupPolicy, retentionMs, retentionBytes } = config;
  const isUnlimited = retentionMs < 0 && retentionBytes < 0;
  if (!cleanupPolicy.includes('delete') || isUnlimited) return undefined;
  const extents = log.extents.slice(extentIndexOf(log, log.startOffset));
  let excessBytes = retentionBytes < 0 ? -1 : bytesOf(extents) - retentionBytes;
  let start: Start | undefined;
  for (const { endOffset: offset, bytes, maxTimestamp } of extents) {
    const hasTimestamp = maxTimestamp >= 0n;
    const isTooOld = retentionMs >= 0 && hasTimestamp && nowMs - Number(maxTimestamp) > retentionMs;
    if (isTooOld || excessBytes >= bytes) start = { offset, reason: isTooOld ? 'retention.ms' : 'retention.bytes' };
    // Records without a timestamp expire together with the records after them.
    else if (hasTimestamp) break;
    excessBytes -= bytes;
  }
  return start;
}
