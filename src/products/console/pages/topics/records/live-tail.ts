import type { KafkaRecord, StreamOptions } from '#http/client/index.ts';
import { api } from '../../../api.ts';
import { RecordBuffer } from './record-buffer.ts';
import { type RecordQuery, toApiFilter } from './record-query.ts';
import { inSlices } from './time-slices.ts';

/** Period for which the rate is calculated. */
const rateMs = 2_000;

/**
 * Reads the new records of a topic as they are written, and skips none. If the page is slower than the producers, the broker waits, and the
 * page falls behind. Disconnects while the browser tab is hidden and resumes afterwards, because browsers allow only six connections to a
 * broker.
 */
export class LiveTail {
  readonly buffer = new RecordBuffer();
  /** Number of records since the start. */
  received = 0;
  /** Number of offsets that were deleted before they were read. */
  deleted = 0;
  /** How many offsets followed the latest record when it arrived. Counts only offsets that already existed one poll earlier. */
  behind: { readonly partition: number; readonly offsets: number } | undefined;
  error: Error | undefined;
  #transactions = new OpenTransactions();
  readonly #topic: string;
  readonly #query: RecordQuery;
  readonly #onChange: () => void;
  #controller: AbortController | undefined;
  #cursor: string | undefined;
  #receivedAtPause = 0;
  /** The last two results of {@link setEnds}, the newer first. */
  #polls: { readonly ends: readonly number[]; readonly received: number }[] = [];
  /** Values of {@link received} at the last updates of the view. */
  #history: { readonly time: number; readonly received: number }[] = [];

  constructor(topic: string, query: RecordQuery, onChange: () => void) {
    this.#topic = topic;
    this.#query = query;
    this.#onChange = onChange;
  }

  /** True while the view stays at earlier records instead of scrolling. New records are added below them until the buffer is full. */
  get isPaused(): boolean {
    return this.buffer.isHeld;
  }

  /** Whether the reader has found the end of the topic. All records that are written from then on are shown. */
  get isConnected(): boolean {
    return this.#cursor !== undefined;
  }

  /** Number of records that were received since the view was paused. */
  get newSincePause(): number {
    return this.received - this.#receivedAtPause;
  }

  /** Connects to the broker, unless already connected. */
  start(): void {
    if (this.#controller !== undefined || document.hidden) return;
    this.#controller = new AbortController();
    this.error = undefined;
    void this.#read(this.#controller);
  }

  stop(): void {
    this.#controller?.abort();
    this.#controller = undefined;
  }

  pause(): void {
    if (this.isPaused) return;
    this.buffer.isHeld = true;
    this.#receivedAtPause = this.received;
    this.#onChange();
  }

  resume(): void {
    this.buffer.isHeld = false;
    this.buffer.trim();
    this.start();
    this.#onChange();
  }

  /** Jumps to the end of the topic. Skips the existing records that the page has not received yet. */
  skipToEnd(): void {
    this.stop();
    this.#cursor = undefined;
    // Forget the open transactions, because the skipped records may contain their markers.
    this.#transactions = new OpenTransactions();
    this.behind = undefined;
    this.resume();
  }

  /** Stores the polled end offset of each partition. A view that has received nothing since the last poll is not behind. */
  setEnds(ends: readonly number[]): void {
    if (this.#polls[0]?.received === this.received) this.behind = undefined;
    this.#polls = [{ ends, received: this.received }, ...this.#polls.slice(0, 1)];
  }

  /** Returns the number of records received per second. Call this method regularly, because each call adds a sample. */
  measureRate(): number {
    const now = performance.now();
    this.#history = [...this.#history.filter(({ time }) => time >= now - rateMs), { time: now, received: this.received }];
    const { time, received } = this.#history[0]!;
    return time === now ? 0 : ((this.received - received) * 1_000) / (now - time);
  }

  async #read(controller: AbortController): Promise<void> {
    const { signal } = controller;
    const input = { topic: this.#topic, ...toApiFilter(this.#query), from: this.#cursor ?? 'latest', progress: true };
    const options = {
      signal,
      onGap: this.#countGap,
      onPosition: (cursor: string) => {
        if (!signal.aborted) this.#cursor = cursor;
      },
    };
    try {
      for await (const { cursor, ...record } of inSlices(api.readRecords(input, options))) {
        if (signal.aborted) return;
        this.#cursor = cursor;
        this.buffer.add(this.#transactions.track(record));
        this.received++;
        const offsets = (this.#polls[1]?.ends[record.partition] ?? 0) - Number(record.offset) - 1;
        this.behind = offsets > 0 ? { partition: record.partition, offsets } : undefined;
        this.#onChange();
        // Stop reading if the view is paused and the buffer is full. The remaining records are read from the topic when the view resumes.
        if (this.isPaused && this.buffer.isFull) break;
      }
    } catch (error) {
      if (!signal.aborted) this.error = error as Error;
    }
    if (this.#controller === controller) this.#controller = undefined;
    this.#onChange();
  }

  readonly #countGap: StreamOptions['onGap'] & {} = ({ from, to, reason }) => {
    if (reason === 'deleted') this.deleted += Number(to) - Number(from);
  };
}

/**
 * Updates the records in the live view when their transaction commits or aborts. All records of a transaction share one `transaction`
 * object, so only that object is stored and updated.
 */
class OpenTransactions {
  readonly #open = new Map<string, NonNullable<KafkaRecord['transaction']>>();

  /**
   * Tracks the transaction of a record, and returns the record to show. Must be called for every record, in offset order within each
   * partition.
   */
  track(record: KafkaRecord): KafkaRecord {
    const { partition, transaction } = record;
    if (!transaction) return record;
    const id = `${partition} ${transaction.producerId}`;
    const open = this.#open.get(id);
    if (transaction.state === 'open') {
      this.#open.set(id, open ?? transaction);
      return { ...record, transaction: open ?? transaction };
    }
    if (open !== undefined && transaction.state.endsWith('Marker')) {
      open.state = transaction.state === 'commitMarker' ? 'committed' : 'aborted';
      this.#open.delete(id);
    }
    return record;
  }
}
