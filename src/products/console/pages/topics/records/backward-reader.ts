import type { KafkaHttp, KafkaRecord } from '#http/client/index.ts';
import { RecordBuffer } from './record-buffer.ts';
import { hasFilter, type RecordQuery, toApiFilter } from './record-query.ts';
import type { RecordSink, RecordSource } from './record-source.ts';
import { inSlices } from './time-slices.ts';

const pageRecords = 100;
/** Maximum number of matching records in one time window of the search. If there are more, the window is read again in smaller parts. */
const maxWindowRecords = 1_000;
const firstWindowMs = 60_000;
/** Maximum length of a time window. If the window grows beyond this length, the rest of the log is read in one pass. */
const maxWindowMs = 10 * 365 * 86_400_000;

/**
 * Reads the newest matching records first. The API reads only forwards, so this class reads one time window after another, going back in
 * time. The windows grow until they contain matches. Adjacent windows share an exact boundary, so no record is lost or repeated.
 */
export class BackwardReader implements RecordSource {
  readonly #api: KafkaHttp;
  readonly #topic: string;
  readonly #query: RecordQuery;
  readonly #sink: RecordSink | undefined;
  readonly #buffer = new RecordBuffer();
  /** Records of the window that is being read, in the order of the log. */
  #window = new RecordBuffer();
  /** The position at which the current time window ends. This is the start of the window that was read before. */
  #until = 'latest';
  /** Start time of the previously read time window. Undefined until the first window is read. */
  #startedAt: number | undefined;
  #windowMs = firstWindowMs;
  /** Timestamp of a known matching record that is older than all time windows read so far. Undefined if no such record is known. */
  #olderMatchAt: number | undefined;
  /** First position of the current window. */
  #windowStart: string | undefined;
  /** How many records were read in earlier windows. */
  #scanned = 0;
  progress = { scanned: 0, total: 0 };

  constructor(api: KafkaHttp, topic: string, query: RecordQuery, sink?: RecordSink) {
    this.#api = api;
    this.#topic = topic;
    this.#query = query;
    this.#sink = sink;
  }

  get records(): readonly KafkaRecord[] {
    const { records } = this.#window;
    return records.length === 0 ? this.#buffer.records : [...this.#buffer.records, ...newestFirst(records)];
  }

  get removed(): number {
    return this.#buffer.removed;
  }

  async readMore(signal: AbortSignal, onChange: () => void): Promise<boolean> {
    if (this.#startedAt === undefined && !hasFilter(this.#query)) return this.#readNewest(signal, onChange);
    this.#startedAt ??= Date.now();
    if (this.progress.total === 0) this.progress = { scanned: 0, total: await this.#countRecords(signal) };
    for (let found = 0; found < pageRecords;) {
      const startAt: number = this.#startedAt - this.#windowMs;
      const isLast = this.#windowMs > maxWindowMs || startAt < 0;
      const from = isLast ? 'earliest' : new Date(startAt).toISOString();
      const canShrink = this.#windowMs > 1;
      const count = await this.#readWindow({ from, ...(canShrink && { limit: maxWindowRecords }) }, signal, onChange);
      if (canShrink && count === maxWindowRecords) {
        this.#shrinkWindow(this.#startedAt);
        continue;
      }
      await this.#finishWindow();
      if (isLast) return true;
      this.#startedAt = startAt;
      found += count;
      if (count < pageRecords) this.#growWindow(startAt, count);
    }
    return false;
  }

  /** Called after a time window had too many matching records. Estimates a shorter window that has a few hundred matches. */
  #shrinkWindow(end: number): void {
    const times = this.#window.records.map(({ timestamp }) => Number(timestamp));
    const newest = Math.max(...times);
    this.#olderMatchAt = newest;
    const estimate = newest < end ? Math.min(newest - Math.min(...times), end - newest) / 2 : this.#windowMs / 10;
    this.#windowMs = Math.max(1, Math.floor(estimate));
  }

  #growWindow(end: number, count: number): void {
    if (this.#olderMatchAt !== undefined && this.#olderMatchAt >= end) this.#olderMatchAt = undefined;
    if (count > 0) this.#windowMs *= 2;
    else if (this.#olderMatchAt === undefined) this.#windowMs *= 10;
    else this.#windowMs = Math.ceil((end - this.#olderMatchAt) / 2);
  }

  /** Reads the newest records if the query has no filter. The broker finds their positions. */
  async #readNewest(signal: AbortSignal, onChange: () => void): Promise<boolean> {
    const count = await this.#readWindow({ from: `newest:${pageRecords}` }, signal, onChange);
    const times = this.#window.records.map(({ timestamp }) => Number(timestamp));
    await this.#finishWindow();
    if (count < pageRecords) return true;
    this.#startedAt = Math.min(...times);
    this.#windowMs = Math.max(1_000, Math.max(...times) - this.#startedAt);
    return false;
  }

  /** Reads the records from `range.from` up to the start of the previous window. @returns the number of matching records */
  async #readWindow(range: { from: string; limit?: number }, signal: AbortSignal, onChange: () => void): Promise<number> {
    this.#startWindow();
    this.#windowStart = undefined;
    const scannedBefore = this.#scanned;
    const options = {
      signal,
      onPosition: (cursor: string) => {
        this.#windowStart ??= cursor;
      },
      onProgress: ({ scanned }: { scanned: number }) => {
        this.progress = { ...this.progress, scanned: scannedBefore + scanned };
        onChange();
      },
    };
    const input = { topic: this.#topic, ...toApiFilter(this.#query), ...range, until: this.#until };
    let count = 0;
    for await (const { cursor: _, ...record } of inSlices(this.#api.readRecords(input, options))) {
      signal.throwIfAborted();
      // Only the window of a sink gets full, because it may drop nothing. If it cannot shrink, its parts are sorted separately.
      if (this.#window.isFull && range.limit !== undefined) return range.limit;
      if (this.#window.isFull) await this.#emptyWindow();
      this.#window.add(record);
      count++;
      onChange();
    }
    return count;
  }

  #startWindow(): void {
    this.#window = new RecordBuffer();
    this.#window.isHeld = this.#sink !== undefined;
  }

  async #emptyWindow(): Promise<void> {
    for (const record of newestFirst(this.#window.records))
      if (this.#sink === undefined) this.#buffer.add(record);
      else await this.#sink(record);
    this.#buffer.removed += this.#window.removed;
    this.#startWindow();
  }

  /** Adds the records of the current time window to the list. The next window ends where this window starts. */
  async #finishWindow(): Promise<void> {
    await this.#emptyWindow();
    this.#until = this.#windowStart!;
    this.#scanned = this.progress.scanned;
  }

  async #countRecords(signal: AbortSignal): Promise<number> {
    const { partitions } = await this.#api.listPartitions({ topic: this.#topic }, { signal });
    const selected = this.#query.partition.split(',');
    return partitions
      .filter(({ partition }) => this.#query.partition === '' || selected.includes(String(partition)))
      .reduce((sum, { earliestOffset, latestOffset }) => sum + Number(latestOffset) - Number(earliestOffset), 0);
  }
}

/** Sorts records by timestamp, newest first. Records with the same timestamp are in reverse log order, by partition. */
function newestFirst(records: readonly KafkaRecord[]): KafkaRecord[] {
  return records.toReversed().sort((a, b) => Number(b.timestamp) - Number(a.timestamp) || a.partition - b.partition);
}
