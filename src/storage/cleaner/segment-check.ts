import { type Clock, type Logger, sleep } from '#platform';
import { CorruptLogError } from '../format/errors.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import type { Segment } from '../segment/segment.ts';
import { createIoQuota, walkSegment } from './segment-walk.ts';

const ioBufferBytes = 256 * 1024;
/** Maximum read rate of the check. Checking one terabyte at this rate takes three days. */
const maxBytesPerSecond = 4 * 1024 * 1024;
/**
 * Maximum time between the start of the broker and the start of the first check. Without this limit, the segments of a broker that restarts
 * every day would never be checked.
 */
const maxFirstDelayMs = 3_600_000;

export interface SegmentCheckOptions {
  /** Pause between two checks of all segments; 0 disables the checks. */
  readonly intervalMs: number;
  /**
   * Returns true if the broker can replace a corrupt replica: other replicas have the records, and the partition stays writable during the
   * copy.
   */
  readonly isReplaceable: (log: PartitionLog) => boolean;
}

/**
 * Reads all inactive segments in the background, to find corruption in records that clients rarely fetch. Marks a corrupt log as failed, so
 * that the broker copies it again from the leader. If no other replica can take over, the log stays online, because its intact records
 * can still be read.
 */
export class SegmentCheck {
  /** Number of corrupt segments that were found since the broker started. */
  corruptSegments = 0;
  /** Number of bytes that were checked since the broker started. */
  checkedBytes = 0;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #logs: () => readonly PartitionLog[];
  readonly #ioQuota = createIoQuota();
  readonly #stop = new AbortController();

  constructor(options: { clock: Clock; logger: Logger; logs: () => readonly PartitionLog[] }) {
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#logs = options.logs;
  }

  /** Checks segments until {@link stop}. */
  async run(options: SegmentCheckOptions): Promise<void> {
    if (options.intervalMs === 0) return;
    const { signal } = this.#stop;
    await sleep(this.#clock, Math.min(options.intervalMs, maxFirstDelayMs), signal);
    while (!signal.aborted) {
      await this.#checkAllSegments(options);
      await sleep(this.#clock, options.intervalMs, signal);
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  async #checkAllSegments(options: SegmentCheckOptions): Promise<void> {
    for (const log of this.#logs()) {
      // Skip the active segment, because it still changes.
      for (const segment of log.segments.list.slice(0, -1)) {
        if (this.#stop.signal.aborted || log.failure !== undefined) break;
        await this.#checkSegment(log, segment, options);
      }
    }
  }

  async #checkSegment(log: PartitionLog, segment: Segment, { isReplaceable }: SegmentCheckOptions): Promise<void> {
    try {
      await this.#read(log, segment);
    } catch (error) {
      // Ignore other errors, such as too many open files, because they are temporary. The next check reads the segment again.
      if (!(error instanceof CorruptLogError) || this.#stop.signal.aborted) return;
      this.corruptSegments++;
      if (isReplaceable(log)) log.markCorrupt(error);
      else
        this.#logger.error(
          { partition: log.name, file: error.path },
          `${error.message}. No other replica can take over now, so this replica stays online. Its intact records can still be read`,
        );
    }
  }

  async #read(log: PartitionLog, segment: Segment): Promise<void> {
    const { segments, logStartOffset } = log;
    if (!segments.contains(segment, 0) || !segments.isSynced(segment)) return;
    const start = { view: segments.view(segment.baseOffset), segment, offset: logStartOffset };
    const walk = { log, clock: this.#clock, ioBufferBytes, ioQuota: this.#ioQuota, maxBytesPerSecond, signal: this.#stop.signal };
    await walkSegment(start, walk, ({ sizeInBytes }) => {
      this.checkedBytes += sizeInBytes;
      return true;
    });
  }
}
