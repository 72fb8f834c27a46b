import type { Clock } from '#platform';

/**
 * Size of the buffer that collects journal entries, so that the entries of one log can be joined into one append. With 1,000 logs, the
 * buffer holds a few kilobytes per log.
 */
const capacityBytes = 4 * 1024 * 1024;
/** Maximum size of a joined append. An append creates objects for all of its batches at once, so a larger append would need more memory. */
const maxJoinedBytes = 32 * 1024;
/**
 * Each journal entry in the buffer has a header with two fields. The first is the position of the same log's next entry, or 0 if there is
 * none. The second is the length of the entry's records.
 */
const lengthAt = 4;
const headerBytes = 8;

interface Log {
  /** Appends records to the log. The implementation must copy the records, because their buffer is reused. */
  restore(records: Buffer): void;
}

/**
 * Joins the small entries of the journal into few appends per log. A full journal can have five million entries. One append per entry would
 * take minutes, and would fill V8's old generation with garbage. To avoid such garbage, this class also creates no object per entry.
 */
export class JoinedAppends {
  readonly #clock: Clock;
  /** Buffer with the collected journal entries. The entries of each log form a linked list. */
  #parts: Buffer = Buffer.alloc(0);
  #length = 0;
  /** Positions of the first and the last buffered entry of each log. */
  readonly #lists = new Map<Log, { readonly first: number; last: number }>();
  readonly #joined = Buffer.allocUnsafeSlow(maxJoinedBytes);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** If true, call {@link flush} before the next {@link add}. */
  get isFull(): boolean {
    return this.#length >= capacityBytes;
  }

  /** Copies the next batches of a log. */
  add(log: Log, records: Buffer): void {
    const at = this.#length;
    this.#length += headerBytes + records.length;
    if (this.#length > this.#parts.length) this.#parts = Buffer.concat([this.#parts], Math.ceil(1.5 * this.#length));
    this.#parts.writeUInt32LE(0, at);
    this.#parts.writeUInt32LE(records.length, at + lengthAt);
    this.#parts.set(records, at + headerBytes);
    const list = this.#lists.get(log);
    if (list) {
      this.#parts.writeUInt32LE(at, list.last);
      list.last = at;
    } else {
      this.#lists.set(log, { first: at, last: at });
    }
  }

  /** Appends the batches to their logs. @throws the errors of {@link Log.restore} */
  async flush(): Promise<void> {
    await this.#clock.scheduler.forEach(this.#lists, ([log, { first }]) => this.#append(log, first));
    this.#lists.clear();
    this.#length = 0;
  }

  #append(log: Log, first: number): void {
    let length = 0;
    let at = first;
    do {
      const records = this.#parts.subarray(at + headerBytes, at + headerBytes + this.#parts.readUInt32LE(at + lengthAt));
      if (length > 0 && length + records.length > maxJoinedBytes) {
        log.restore(this.#joined.subarray(0, length));
        length = 0;
      }
      if (records.length > maxJoinedBytes) log.restore(records);
      else length += records.copy(this.#joined, length);
      at = this.#parts.readUInt32LE(at);
    } while (at !== 0);
    if (length > 0) log.restore(this.#joined.subarray(0, length));
  }
}
