import type { Logger } from '#platform';
import type { DecompressionAccount } from '#protocol';
import type { Flusher } from '../durability/flusher.ts';
import type { FirstBatches } from '../producers/first-batches.ts';
import type { ReadAhead } from '../read/read-ahead.ts';
import type { TailCache } from '../read/tail-cache.ts';
import type { Quarantine } from '../recovery/quarantine.ts';
import type { SegmentsHost } from '../segment/segments.ts';
import type { RetentionClock } from './retention-clock.ts';

/** A checkpoint file with one offset per log. */
interface Checkpoint {
  /** Writes the current offsets of all logs, and fsyncs the file. */
  save(): Promise<void>;
}

/** The checkpoint files that a log can write directly. The log must control when they reach the disk, relative to its other changes. */
export interface LogCheckpoints {
  readonly recoveryPoints: Checkpoint;
  readonly logStartOffsets: Checkpoint;
  readonly cleanedOffsets: Checkpoint;
  readonly purgedTombstones: Checkpoint;
}

/** What a log needs to know about the size limits of its data directory. */
export interface SizeLimits {
  /** log.retention.total.size in bytes; undefined if there is no limit. */
  readonly totalBytes: number | undefined;
  /** The number of logs that are in use. */
  readonly logCount: number;
  /** Applies the size limits of all logs soon. */
  requestCheck(): void;
}

/** The objects that all logs of a data directory share. */
export interface LogHost extends SegmentsHost {
  /** Path of the data directory. */
  readonly path: string;
  readonly logger: Logger;
  /** Clock for retention.ms. If the wall clock jumps ahead, this clock does not jump. */
  readonly retentionClock: RetentionClock;
  readonly sizeLimits: SizeLimits;
  readonly flusher: Flusher;
  readonly cache: TailCache;
  readonly readAhead: ReadAhead;
  readonly decompression: DecompressionAccount | undefined;
  readonly checkpoints: LogCheckpoints;
  /** Collects the logs in which a damaged range is found. */
  readonly damagedLogs: { add(log: { readonly name: string }): void };
  readonly quarantine: Pick<Quarantine, 'add'>;
  /**
   * Whether the last producer snapshot of a log is taken before the producers' recent batches, instead of at the log end. A snapshot
   * contains only the last batch of each producer. An earlier snapshot makes Apache Kafka replay all recent batches, so that it can detect
   * their duplicates.
   */
  readonly savesRecentBatches: boolean;
  /** See LogDirectoryOptions.hasBucket. */
  readonly hasBucket: boolean;
  readonly firstBatches: FirstBatches;
}
