import type { LogConfig } from '../format/log-config.ts';
import type { Segment } from '../segment/segment.ts';
import type { Segments } from '../segment/segments.ts';

/** The last date that JavaScript supports, in the year 275760. */
const maxDateMs = 8.64e15;

/** The limits for the segments of a log. */
export interface Retention extends Pick<LogConfig, 'retentionMs' | 'retentionBytes'> {
  /** Prefix of the names of the retention settings, as in `local.retention.ms`. */
  readonly prefix: '' | 'local.';
}

export function retentionOf(config: LogConfig, isTiered: boolean): Retention {
  if (isTiered) return { retentionMs: config.localRetentionMs, retentionBytes: config.localRetentionBytes, prefix: 'local.' };
  return { retentionMs: config.retentionMs, retentionBytes: config.retentionBytes, prefix: '' };
}

/** Finds the oldest segments that exceed the retention, and end at or below `upTo`. May include the active one. */
export function findExpiredSegments(segments: Segments, retention: Retention, { now, upTo }: { now: number; upTo: bigint }): Segment[] {
  const { list, config, logEndOffset } = segments;
  if (!config.cleanupPolicy.includes('delete')) return [];
  let excessBytes = retention.retentionBytes < 0 ? -1 : segments.size - retention.retentionBytes;
  const expired: Segment[] = [];
  for (const [index, segment] of list.entries()) {
    if ((list[index + 1]?.baseOffset ?? logEndOffset) > upTo || (segment.size === 0 && segment === segments.active)) break;
    if (!isTooOld(segment, retention, now) && excessBytes < segment.size) break;
    excessBytes -= segment.size;
    expired.push(segment);
  }
  return expired;
}

/**
 * Returns text for a log message about the segments that retention deletes. The text includes the setting that the oldest segment exceeds.
 */
export function describeExpiredSegments(
  expired: readonly Segment[],
  retention: Retention,
  now: number,
): { details: object; message: string } {
  const [reason, setting] = isTooOld(expired[0]!, retention, now)
    ? [`${retention.prefix}retention.ms`, retention.retentionMs]
    : [`${retention.prefix}retention.bytes`, retention.retentionBytes];
  const newestMs = expired.reduce((ms, segment) => Math.max(ms, segment.newestMs), Number.NEGATIVE_INFINITY);
  // Print the raw number if the timestamp is not a valid date, because producers can send any timestamp.
  const newestRecord = Math.abs(newestMs) > maxDateMs ? String(newestMs) : new Date(newestMs).toISOString();
  return { details: { [reason]: setting, segments: expired.length, newestRecord }, message: `deleting segments that exceed ${reason}` };
}

function isTooOld({ newestMs }: Segment, { retentionMs }: Retention, now: number): boolean {
  return retentionMs >= 0 && now - newestMs > retentionMs;
}
