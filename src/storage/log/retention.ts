import type { LogConfig } from '../format/log-config.ts';
import type { Segment } from '../segment/segment.ts';
import type { Segments } from '../segment/segments.ts';

/** The last date that JavaScript supports, in the year 275760. */
const maxDateMs = 8.64e15;

/** Finds the oldest segments that exceed retention.ms or retention.bytes, and end at or below the high watermark. May include the active one. */
export function findExpiredSegments(segments: Segments, { now, highWatermark }: { now: number; highWatermark: bigint }): Segment[] {
  const { list, config, logEndOffset } = segments;
  if (!config.cleanupPolicy.includes('delete')) return [];
  let excessBytes = config.retentionBytes < 0 ? -1 : segments.size - config.retentionBytes;
  const expired: Segment[] = [];
  for (const [index, segment] of list.entries()) {
    if ((list[index + 1]?.baseOffset ?? logEndOffset) > highWatermark || segment.size === 0) break;
    if (!isTooOld(segment, config, now) && excessBytes < segment.size) break;
    excessBytes -= segment.size;
    expired.push(segment);
  }
  return expired;
}

/** Describes the segments that retention deletes, and the setting that the oldest one exceeds, for a log message. */
export function describeExpiredSegments(expired: readonly Segment[], config: LogConfig, now: number): { details: object; message: string } {
  const [reason, setting] = isTooOld(expired[0]!, config, now)
    ? ['retention.ms', config.retentionMs]
    : ['retention.bytes', config.retentionBytes];
  const newestMs = expired.reduce((ms, segment) => Math.max(ms, segment.newestMs), Number.NEGATIVE_INFINITY);
  // Producers can send any timestamp, even one that is not a valid date.
  const newestRecord = Math.abs(newestMs) > maxDateMs ? String(newestMs) : new Date(newestMs).toISOString();
  return { details: { [reason]: setting, segments: expired.length, newestRecord }, message: `deleting segments that exceed ${reason}` };
}

function isTooOld({ newestMs }: Segment, { retentionMs }: LogConfig, now: number): boolean {
  return retentionMs >= 0 && now - newestMs > retentionMs;
}
