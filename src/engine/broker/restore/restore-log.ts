/** Restores one partition from a backup, by writing the logs of its replicas. */
import type { RestoredPartition, RestorePoint } from '#bucket';
import { buildEmptyBatch, buildRecordBatch, minOffset, RecordBatch } from '#protocol';
import { OffsetGapError, type PartitionLog } from '#storage';

/** Maximum number of offsets that one empty batch covers, because the offset delta of a batch is an int32. */
const maxEmptyOffsets = 2n ** 30n;

export interface LogRestore {
  readonly point: RestorePoint;
  readonly partition: RestoredPartition;
  /** Extra records to append after the restored records. */
  readonly added: readonly { readonly key: Buffer; readonly value: Buffer | null }[];
  readonly signal: AbortSignal;
  onDownload(bytes: number): void;
}

/**
 * Whether an earlier restore run has completed this log. The high watermark shows this, because {@link restoreLogs} sets it only after the
 * fsync.
 */
export function isRestored(log: PartitionLog, { startOffset, endOffset }: RestoredPartition): boolean {
  return log.logStartOffset === startOffset && log.highWatermark >= endOffset && log.highWatermark === log.logEndOffset;
}

/** Downloads a partition once, and writes it to the log of each replica. Replaces the previous content of these logs. */
export async function restoreLogs(
  logs: readonly PartitionLog[],
  { point, partition, added, signal, onDownload }: LogRestore,
): Promise<void> {
  const { startOffset, endOffset } = partition;
  const eachLog = (act: (log: PartitionLog) => Promise<void>) => Promise.all(logs.map(act));
  let isEmpty = true;
  for await (const records of point.read(partition)) {
    signal.throwIfAborted();
    if (isEmpty) await eachLog((log) => startAt(log, minOffset(startOffset, new RecordBatch(records, 0).baseOffset)));
    isEmpty = false;
    await eachLog((log) => append(log, records));
    onDownload(records.length);
  }
  await eachLog(async (log) => {
    if (isEmpty) await startAt(log, startOffset);
    const leaderEpoch = log.lastEpoch ?? 0;
    // Advance the log to the original end offset. Compaction may have removed the last records, and their offsets must not be used again.
    while (log.logEndOffset < endOffset) {
      const baseOffset = log.logEndOffset;
      await append(
        log,
        buildEmptyBatch({ baseOffset, endOffset: minOffset(endOffset, baseOffset + maxEmptyOffsets), leaderEpoch, timestamp: -1n }),
      );
    }
    for (const record of added)
      await append(
        log,
        buildRecordBatch({ records: [record], baseOffset: log.logEndOffset, leaderEpoch, timestamp: Math.floor(point.timeMs) }),
      );
    await log.syncFiles();
    log.highWatermark = log.logEndOffset;
    if (log.logStartOffset < startOffset) await log.incrementLogStartOffset(startOffset);
  });
}

async function startAt(log: PartitionLog, offset: bigint): Promise<void> {
  if (offset > 0n || log.logEndOffset > 0n) await log.truncateFullyAndStartAt(offset);
}

async function append(log: PartitionLog, records: Buffer): Promise<void> {
  try {
    log.appendAsFollower(records);
  } catch (error) {
    // Allow gaps in the offsets. A topic that was compacted in the past still has gaps, even if it is no longer compacted.
    if (!(error instanceof OffsetGapError)) throw error;
    await log.compaction.allowOffsetGaps();
    log.appendAsFollower(records);
  }
}
