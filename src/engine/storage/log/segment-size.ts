import type { LogConfig } from '../format/log-config.ts';

const kibibyte = 1024;
/** Each roll costs several fsyncs, so no size limit makes segments smaller than this. */
export const minSegmentBytes = 256 * kibibyte;
/** A log with a size limit gets about this many segments. It exceeds the limit by less than one of them. */
const segmentsPerLimit = 32;
/** A full disk has at least this many segments, and on average this many in each log, unless they would be smaller than 1 MiB. */
const segmentsOnFullDisk = { total: 128, perLog: 4, minBytes: 1024 * kibibyte };

export interface SegmentSizeFacts {
  /** The size at which retention will hold the log; infinite if it has no size limit. */
  readonly expectedBytes: number;
  /** Size of the volume; undefined if it is unknown. */
  readonly diskBytes: number | undefined;
  /** The number of logs that are in use on the volume. */
  readonly logCount: number;
}

/**
 * The size at which a log rolls its active segment. Retention deletes only whole segments, so they must be small compared with the log's
 * size limit. They must also be small compared with the disk, so that a limit can still free space if it is set when the disk is full.
 */
export function chooseSegmentBytes({ segmentBytes }: LogConfig, { expectedBytes, diskBytes, logCount }: SegmentSizeFacts): number {
  const { total, perLog, minBytes } = segmentsOnFullDisk;
  const forDisk = Math.max(minBytes, (diskBytes ?? Number.POSITIVE_INFINITY) / Math.max(total, perLog * logCount));
  return Math.min(segmentBytes, forDisk, Math.max(minSegmentBytes, expectedBytes / segmentsPerLimit));
}
