import type { Clock, Logger, Timer } from '#platform';
import { CorruptLogError } from '../format/errors.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import type { Segment } from '../segment/segment.ts';
import { walkSegment } from '../segment/segment-walk.ts';
import { Throttler } from '../segment/throttler.ts';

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

/** The log was truncated, compacted or closed while one of its segments was checked. */
class LogChangedError extends Error {}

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
  #timer: Timer | undefined;
  #stopped = false;

  constructor(options: { clock: Clock; logger: Logger; logs: () => readonly PartitionLog[] }) {
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#logs = options.logs;
  }

  start(options: SegmentCheckOptions): void {
    if (options.intervalMs === 0) return;
    const plan = (delayMs: number) => {
      this.#timer = this.#clock.after(delayMs, async () => {
        await this.#checkAllSegments(options);
        if (!this.#stopped) plan(options.intervalMs);
      });
    };
    plan(Math.min(options.intervalMs, maxFirstDelayMs));
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  async #checkAllSegments(options: SegmentCheckOptions): Promise<void> {
    const throttler = new Throttler(this.#clock, maxBytesPerSecond);
    for (const log of this.#logs()) {
      // Skip the active segment, because it still changes.
      for (const segment of log.compaction.segments.slice(0, -1)) {
        if (this.#stopped || log.failure !== undefined) break;
        await this.#checkSegment(log, segment, throttler, options);
      }
    }
  }

  async #checkSegment(log: PartitionLog, segment: Segment, throttler: Throttler, { isReplaceable }: SegmentCheckOptions): Promise<void> {
    try {
      await this.#read(log, segment, throttler);
    } catch (error) {
      // Ignore other errors, such as too many open files, because they are temporary. The next check reads the segment again.
      if (!(error instanceof CorruptLogError) || this.#stopped || !log.hasSyncedSegments([segment])) return;
      this.corruptSegments++;
      if (isReplaceable(log)) log.markCorrupt(error);
      else
        this.#logger.error(
          { partition: log.name, file: error.path },
          `${error.message}. No other replica can take over now, so this replica stays online. Its intact records can still be read`,
        );
    }
  }

  async #read(log: PartitionLog, segment: Segment, throttler: Throttler): Promise<void> {
    const { compaction } = log;
    const { truncationCount: truncations, replacementCount: replacements } = compaction;
    const assertCurrent = () => {
      const isCurrent = compaction.truncationCount === truncations && compaction.replacementCount === replacements;
      if (this.#stopped || !isCurrent || !log.hasSyncedSegments([segment])) throw new LogChangedError();
    };
    assertCurrent();
    const path = segment.path('.log');
    let expectedOffset = segment.baseOffset;
    const endOffset = compaction.segments[compaction.segments.indexOf(segment) + 1]!.baseOffset;
    await walkSegment(
      segment,
      0,
      { throttler, ioBufferBytes, assertCurrent },
      ({ baseOffset, lastOffset, partitionLeaderEpoch, sizeInBytes }) => {
        // Check the base offset and leader epoch separately, because the CRC of a batch does not cover them.
        if (baseOffset < expectedOffset || lastOffset >= endOffset)
          throw new CorruptLogError(
            path,
            `${path} is corrupt: found a batch with base offset ${baseOffset} where the offsets ${expectedOffset} to ${endOffset - 1n} belong`,
          );
        const epoch = log.epochOf(baseOffset);
        if (epoch !== undefined && partitionLeaderEpoch >= 0 && partitionLeaderEpoch !== epoch)
          throw new CorruptLogError(
            path,
            `${path} is corrupt: the batch at offset ${baseOffset} has leader epoch ${partitionLeaderEpoch} instead of ${epoch}`,
          );
        expectedOffset = lastOffset + 1n;
        this.checkedBytes += sizeInBytes;
        return true;
      },
    );
  }
}
