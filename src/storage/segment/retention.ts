import type { Logger } from '#platform';
import { NoSpaceError } from '../format/errors.ts';
import type { LogConfig } from '../format/log-config.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import type { Segment } from './segment.ts';

/** The oldest segments of a log, which retention deletes. */
interface ExpiredSegments {
  readonly count: number;
  /** The setting that the oldest segment exceeds. */
  readonly reason: 'retention.ms' | 'retention.bytes';
  /** Maximum timestamp of the deleted records, in milliseconds since 1970. */
  readonly newestMs: number;
}

/** The last date that JavaScript supports, in the year 275760. */
const maxDateMs = 8.64e15;

/**
 * Finds the oldest segments that exceed retention.ms or retention.bytes; undefined if there are none. Skips segments with records above
 * `limit`, the high watermark. The result may include the active segment.
 */
function segmentsBeyondRetention(
  segments: readonly Segment[],
  { config, now, limit, logEndOffset }: { config: LogConfig; now: number; limit: bigint; logEndOffset: bigint },
): ExpiredSegments | undefined {
  if (!config.cleanupPolicy.includes('delete')) return undefined;
  let excess = config.retentionBytes < 0 ? -1 : segments.reduce((bytes, segment) => bytes + segment.size, 0) - config.retentionBytes;
  let expired: ExpiredSegments | undefined;
  for (const [index, segment] of segments.entries()) {
    const end = segments[index + 1]?.baseOffset ?? logEndOffset;
    if (end > limit || segment.size === 0) break;
    const newest = segment.maxTimestamp >= 0n ? Number(segment.maxTimestamp) : segment.createdMs;
    const isExpired = config.retentionMs >= 0 && now - newest > config.retentionMs;
    const exceedsSize = excess >= segment.size;
    if (!isExpired && !exceedsSize) break;
    excess -= segment.size;
    const reason = expired?.reason ?? (isExpired ? 'retention.ms' : 'retention.bytes');
    expired = { count: index + 1, reason, newestMs: Math.max(expired?.newestMs ?? newest, newest) };
  }
  return expired;
}

interface RetentionActions {
  readonly logger: Logger;
  /** Rolls the active segment. */
  readonly roll: () => void;
  readonly raiseLogStart: (offset: bigint) => Promise<void>;
  /** Deletes segments below the log start offset that could not be deleted earlier. */
  readonly deleteUnused: () => void;
}

type RetainedLog = Pick<PartitionLog, 'name' | 'config' | 'compaction' | 'highWatermark' | 'logStartOffset' | 'logEndOffset'>;

/** Deletes the segments of a log that exceed retention.ms or retention.bytes. @returns the number of deleted segments */
export async function deleteExpiredSegments(log: RetainedLog, now: number, actions: RetentionActions): Promise<number> {
  const { config, highWatermark: limit, logEndOffset } = log;
  const expired = segmentsBeyondRetention(log.compaction.segments, { config, now, limit, logEndOffset });
  let count = expired?.count ?? 0;
  if (count === log.compaction.segments.length && !rollActiveSegment(actions)) count--;
  const newLogStartOffset = log.compaction.segments[count]!.baseOffset;
  if (expired && count > 0 && newLogStartOffset > log.logStartOffset) {
    logExpiredSegments(actions.logger, log, { ...expired, count }, newLogStartOffset);
    await actions.raiseLogStart(newLogStartOffset);
  } else {
    actions.deleteUnused();
  }
  return count;
}

/**
 * Rolls the active segment, so that it can be deleted too.
 * @returns false if the disk is full, so that only older segments can be deleted
 */
function rollActiveSegment({ roll }: RetentionActions): boolean {
  try {
    roll();
    return true;
  } catch (error) {
    if (error instanceof NoSpaceError) return false;
    throw error;
  }
}

/** Writes a log message with the segments that retention deletes, and the setting that they exceed. */
function logExpiredSegments(
  logger: Logger,
  log: RetainedLog,
  { reason, count, newestMs }: ExpiredSegments,
  newLogStartOffset: bigint,
): void {
  const setting = reason === 'retention.ms' ? log.config.retentionMs : log.config.retentionBytes;
  const offsets = { from: String(log.logStartOffset), to: String(newLogStartOffset) };
  logger.info(
    { partition: log.name, [reason]: setting, segments: count, ...offsets, newestRecord: formatTimestamp(newestMs) },
    `deleting segments that exceed ${reason}`,
  );
}

/** Formats the timestamp of a record. Producers can send any timestamp, even one that is not a valid date. */
function formatTimestamp(ms: number): string {
  return Math.abs(ms) > maxDateMs ? String(ms) : new Date(ms).toISOString();
}
