import type { Clock, Logger } from '#platform';
import type { Segment } from '../segment/segment.ts';
import { walkSegment } from '../segment/segment-walk.ts';
import { Throttler } from '../segment/throttler.ts';

const ioBufferBytes = 1024 * 1024;

/** Rebuilds wrong indexes of segments from their `.log` files while the broker runs. */
export class IndexRepair {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #repaired: (segment: Segment) => void;
  readonly #running = new Map<Segment, Promise<void>>();

  /** @param repaired called after the indexes of a segment were rebuilt, to write them to disk */
  constructor(clock: Clock, logger: Logger, repaired: (segment: Segment) => void) {
    this.#clock = clock;
    this.#logger = logger;
    this.#repaired = repaired;
  }

  /**
   * Rebuilds the offset index and time index of a segment from its `.log` file. Concurrent callers for the same segment share one scan.
   * @param assertCurrent throws if the log was truncated since the scan began
   * @throws CorruptLogError if the log itself is corrupt; errors of `assertCurrent`
   */
  rebuild(segment: Segment, assertCurrent: () => void): Promise<void> {
    let running = this.#running.get(segment);
    if (running === undefined) {
      running = this.#rebuild(segment, assertCurrent).finally(() => this.#running.delete(segment));
      this.#running.set(segment, running);
    }
    return running;
  }

  async #rebuild(segment: Segment, assertCurrent: () => void): Promise<void> {
    this.#logger.warn({ file: segment.path('.index') }, 'an index does not match its log: rebuilding it from the log');
    const scanned = segment.emptyCopy();
    const throttler = new Throttler(this.#clock, Number.POSITIVE_INFINITY);
    // Repeat, because batches may be appended during the scan.
    while (scanned.size < segment.size) {
      await walkSegment(segment, scanned.size, { throttler, ioBufferBytes, assertCurrent }, (batch) => {
        scanned.addToIndexes(batch);
        return true;
      });
      assertCurrent();
    }
    segment.replaceIndexesWith(scanned);
    this.#repaired(segment);
  }
}
