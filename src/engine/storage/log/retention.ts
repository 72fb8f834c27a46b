import type { LogConfig } from '../format/log-config.ts';
import type { Segment } from '../segment/segment.ts';
import type { Segments } from '../segment/segments.ts';

/** The last date that JavaScript supports, in the year 275760. */
const maxDateMs = 8.64e15;

/** The broker config that limits all logs together. */
export const totalSizeConfig = 'log.retention.total.size';

/** The limits for the segments of a log. */
export interface Retention extends Pick<LogConfig, 'retentionMs' | 'retentionBytes'> {
  /** Names of the two settings, for log messages. */
  readonly names: readonly [time: string, size: string];
}

export function retentionOf(config: LogConfig, isTiered: boolean): Retention {
  if (isTiered)
    return {
      retentionMs: config.localRetentionMs,
      retentionBytes: config.localRetentionBytes,
      names: ['local.retention.ms', 'local.retention.bytes'],
    };
  return { retentionMs: config.retentionMs, retentionBytes: config.retentionBytes, names: ['retention.ms', 'retention.bytes'] };
}

/** Lowers the size limit to the cap that log.retention.total.size gives a partition. */
export function withCap(retention: Retention, capBytes: number | undefined): Retention {
  const isLower = capBytes !== undefined && (retention.retentionBytes < 0 || capBytes < retention.retentionBytes);
  return isLower ? { ...retention, retentionBytes: capBytes, names: [retention.names[0], totalSizeConfig] } : retention;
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

/** Returns the name of the setting that the last of the expired segments exceeds, and the fields of a log message about them. */
export function describeExpiredSegments(
  expired: readonly Segment[],
  retention: Retention,
  now: number,
): { details: object; reason: string } {
  const [time, size] = retention.names;
  const reason = isTooOld(expired.at(-1)!, retention, now) ? time : size;
  const limit =
    reason === totalSizeConfig
      ? { partitionCapBytes: retention.retentionBytes }
      : { [reason]: reason === time ? retention.retentionMs : retention.retentionBytes };
  const newestMs = expired.reduce((ms, segment) => Math.max(ms, segment.newestMs), Number.NEGATIVE_INFINITY);
  return { details: { ...limit, segments: expired.length, newestRecord: formatTimestamp(newestMs) }, reason };
}

/** Formats milliseconds since 1970 as a date. Prints the number if it is not a valid date, because producers can send any timestamp. */
export function formatTimestamp(ms: number): string {
  return Math.abs(ms) > maxDateMs ? String(ms) : new Date(ms).toISOString();
}

function isTooOld({ newestMs }: Segment, { retentionMs }: Retention, now: number): boolean {
  return retentionMs >= 0 && now - newestMs > retentionMs;
}
