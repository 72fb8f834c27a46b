import { type Clock, ignoreError } from '#platform';
import { endOffsetOf } from '../format/batch-scan.ts';
import type { SegmentView } from '../segment/segment-view.ts';

/** Minimum size of a read result that triggers a read-ahead. Smaller results usually come from readers that need only a few records. */
const minSequentialBytes = 64 * 1024;
const maxUnusedMs = 5000;
/**
 * Number of event loop iterations before a read-ahead starts. A large response is sent in pieces, one piece per iteration. Reading and
 * verifying the next records during that time would delay the response. After the delay, the read-ahead runs while the consumer processes
 * the response.
 */
const delayTurns = 16;

/** Start offset and limits of a read from one segment; see ReadRequest. */
export interface FileRead {
  readonly fetchOffset: bigint;
  readonly maxBytes: number;
  readonly upTo: bigint;
  readonly atLeastOne: boolean;
}

interface Entry extends FileRead {
  readonly log: object;
  readonly view: SegmentView;
  readonly startedAt: number;
  /** Starts the read, unless it was started before. Returns undefined after an error. */
  readonly read: () => Promise<Buffer | undefined>;
}

/**
 * Prefetches the records that a consumer will probably request next. Otherwise, a consumer of old records would wait for the disk in each
 * fetch. All logs of a data directory share the memory for read-aheads. A read-ahead is dropped if it fails or if the log changes. The
 * consumer's own read then reports any error.
 */
export class ReadAhead {
  readonly #clock: Clock;
  readonly #maxBytes: number;
  /** The oldest entries first. */
  #entries: Entry[] = [];

  constructor(clock: Clock, maxBytes: number) {
    this.#clock = clock;
    this.#maxBytes = maxBytes;
  }

  /**
   * Predicts the next read of a consumer from its previous read (`read`) and the result of that read (`bytes`). Returns undefined if the
   * consumer does not seem to read sequentially.
   */
  predict(read: FileRead, bytes: Buffer): FileRead | undefined {
    if (bytes.length < minSequentialBytes || bytes.length < read.maxBytes / 2 || read.maxBytes > this.#maxBytes) return undefined;
    const fetchOffset = endOffsetOf(bytes);
    return fetchOffset < read.upTo ? { ...read, fetchOffset, atLeastOne: false } : undefined;
  }

  /** Calls `read` soon, and keeps its result for {@link take}. */
  start(log: object, next: FileRead, view: SegmentView, read: () => Promise<Buffer>): void {
    let bytes = this.#entries.reduce((sum, { maxBytes }) => sum + maxBytes, next.maxBytes);
    while (bytes > this.#maxBytes) bytes -= this.#entries.shift()!.maxBytes;
    let result: Promise<Buffer | undefined> | undefined;
    const entry = { ...next, log, view, startedAt: this.#clock.monotonic(), read: () => (result ??= read().catch(ignoreError)) };
    this.#entries.push(entry);
    void this.#readLater(entry);
  }

  /** Returns batches that were read ahead and are still current; undefined if there are none. */
  async take(log: object, { fetchOffset, maxBytes, upTo }: FileRead): Promise<Buffer | undefined> {
    const index = this.#entries.findIndex(
      (entry) => entry.log === log && entry.fetchOffset === fetchOffset && entry.maxBytes <= maxBytes && entry.upTo <= upTo,
    );
    if (index < 0) return undefined;
    const { read, view } = this.#entries.splice(index, 1)[0]!;
    const bytes = await read();
    // The result is empty if the first batch exceeds `maxBytes`.
    return view.isCurrent && bytes?.length ? bytes : undefined;
  }

  /** Whether the records from `fetchOffset` on were read ahead, or are being read. */
  includes(log: object, fetchOffset: bigint): boolean {
    return this.#entries.some((entry) => entry.log === log && entry.fetchOffset === fetchOffset);
  }

  /** Frees the memory of records that were not requested in time. Call this regularly. */
  expire(): void {
    const oldest = this.#clock.monotonic() - maxUnusedMs;
    if (this.#entries.length > 0) this.#entries = this.#entries.filter(({ startedAt, view }) => startedAt > oldest && view.isCurrent);
  }

  async #readLater(entry: Entry): Promise<void> {
    for (let turn = 0; turn < delayTurns; turn++) await this.#clock.nextTurn();
    if (this.#entries.includes(entry)) void entry.read();
  }
}
