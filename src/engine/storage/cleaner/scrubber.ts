import { AssertionError } from 'node:assert/strict';
import { type Clock, type Logger, sleep } from '#platform';
import { CorruptLogError } from '../format/errors.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { DamagedRangeError } from '../segment/damaged-ranges.ts';
import type { Segment } from '../segment/segment.ts';
import { createIoQuota, walkSegment } from './segment-walk.ts';

const ioBufferBytes = 256 * 1024;
/** Maximum read rate of the scrubber. Checking one terabyte at this rate takes three days. */
const maxBytesPerSecond = 4 * 1024 * 1024;
/**
 * Maximum delay of the first check after the broker starts. Without this limit, a broker that restarts every day would never check its
 * segments.
 */
const maxFirstDelayMs = 3_600_000;

export interface ScrubberOptions {
  /** Pause between two checks of all segments; 0 disables the checks. */
  readonly intervalMs: number;
}

/**
 * Reads all inactive segments in the background to find damage. Clients rarely fetch these segments, and damage must be found while other
 * copies of the records are still intact.
 */
export class Scrubber {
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
  async run(options: ScrubberOptions): Promise<void> {
    if (options.intervalMs === 0) return;
    const { signal } = this.#stop;
    await sleep(this.#clock, Math.min(options.intervalMs, maxFirstDelayMs), signal);
    while (!signal.aborted) {
      await this.#checkAllSegments();
      await sleep(this.#clock, options.intervalMs, signal);
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  async #checkAllSegments(): Promise<void> {
    for (const log of this.#logs()) {
      // Skip the active segment, because it still changes.
      for (const segment of log.segments.list.slice(0, -1)) {
        if (this.#stop.signal.aborted || log.failure !== undefined) break;
        await this.#checkSegment(log, segment);
      }
    }
  }

  async #checkSegment(log: PartitionLog, segment: Segment): Promise<void> {
    for (let offset = log.logStartOffset, isCounted = false; offset < segment.endOffset; isCounted = true) {
      try {
        return await this.#read(log, segment, offset);
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        // Ignore other errors, such as too many open files, because they are temporary. The next check reads the segment again.
        if (!(error instanceof DamagedRangeError || error instanceof CorruptLogError) || this.#stop.signal.aborted) return;
        if (!isCounted) this.corruptSegments++;
        if (error instanceof CorruptLogError) {
          this.#logger.error({ partition: log.name, file: error.path }, `${error.message}. The intact records can still be read`);
          return;
        }
        offset = error.endOffset;
      }
    }
  }

  async #read(log: PartitionLog, segment: Segment, offset: bigint): Promise<void> {
    const { segments } = log;
    if (!segments.contains(segment, 0) || !segments.isSynced(segment)) return;
    const start = { view: segments.view(segment.baseOffset), segment, offset };
    const walk = { log, clock: this.#clock, ioBufferBytes, ioQuota: this.#ioQuota, maxBytesPerSecond, signal: this.#stop.signal };
    await walkSegment(start, walk, ({ sizeInBytes }) => {
      this.checkedBytes += sizeInBytes;
      return true;
    });
  }
}
