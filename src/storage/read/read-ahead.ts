import { awaitLater, type Clock } from '#platform';
import { RecordBatch } from '#protocol';
import { batchSizeAt } from '../format/batch-scan.ts';

/** Smaller results usually come from readers that need only a few records, so nothing is read ahead for them. */
const minSequentialBytes = 64 * 1024;
const maxUnusedMs = 5000;
/**
 * Number of turns of the event loop after which a read ahead starts. Large responses are sent in pieces, one per turn. Reading and verifying
 * the next records at the same time would delay them. Afterwards, the consumer is busy with the response.
 */
const delayTurns = 16;

type ReadResult = Promise<Buffer | undefined>;

/** Start offset and limits of a read, as for PartitionLog.read. */
export interface FileRead {
  readonly fetchOffset: bigint;
  readonly maxBytes: number;
  readonly upTo: bigint;
  readonly atLeastOne: boolean;
}

interface Entry extends FileRead {
  readonly log: object;
  readonly startedAt: number;
  /** Starts the read, unless it was started before. */
  readonly read: () => ReadResult;
}

/**
 * Reads the records that a consumer will probably request next, while the previous ones are sent to it. Otherwise a consumer of old records
 * would wait for the disk in each fetch. All logs of a data directory share the memory.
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
   * Returns the result of an earlier read ahead, or else of `read`. Then reads ahead if the reader seems to be sequential.
   * @param isCached whether the records of a read are already in memory, so that reading them does not wait for the disk
   */
  async read(log: object, wanted: FileRead, isCached: (what: FileRead) => boolean, read: (what: FileRead) => ReadResult): ReadResult {
    let bytes = await this.#take(log, wanted);
    // The earlier read may have been empty, because the records were not committed yet or the first batch exceeded `maxBytes`. Read again.
    if (bytes === undefined || bytes.length === 0) bytes = await read(wanted);
    if (bytes === undefined || bytes.length < minSequentialBytes || bytes.length < wanted.maxBytes / 2) return bytes;
    const next = { ...wanted, fetchOffset: nextOffsetAfter(bytes), atLeastOne: false };
    if (next.fetchOffset < wanted.upTo && next.maxBytes <= this.#maxBytes && !isCached(next)) this.#start(log, next, read);
    return bytes;
  }

  /** Whether the records from `fetchOffset` on were read ahead, or are being read. */
  includes(log: object, fetchOffset: bigint): boolean {
    return this.#entries.some((entry) => entry.log === log && entry.fetchOffset === fetchOffset);
  }

  /** Discards the records of a log, because they were truncated or replaced, or the log was closed. */
  forget(log: object): void {
    if (this.#entries.length > 0) this.#entries = this.#entries.filter((entry) => entry.log !== log);
  }

  /** Frees the memory of records that were not requested in time. Call this regularly. */
  expire(): void {
    const oldest = this.#clock.monotonic() - maxUnusedMs;
    if (this.#entries.length > 0) this.#entries = this.#entries.filter(({ startedAt }) => startedAt > oldest);
  }

  #take(log: object, { fetchOffset, maxBytes, upTo }: FileRead): ReadResult | undefined {
    const index = this.#entries.findIndex(
      (entry) => entry.log === log && entry.fetchOffset === fetchOffset && entry.maxBytes <= maxBytes && entry.upTo <= upTo,
    );
    return index < 0 ? undefined : this.#entries.splice(index, 1)[0]!.read();
  }

  #start(log: object, next: FileRead, read: (what: FileRead) => ReadResult): void {
    let bytes = this.#entries.reduce((sum, { maxBytes }) => sum + maxBytes, next.maxBytes);
    while (bytes > this.#maxBytes) bytes -= this.#entries.shift()!.maxBytes;
    let result: ReadResult | undefined;
    const entry = { ...next, log, startedAt: this.#clock.monotonic(), read: () => (result ??= awaitLater(read(next))) };
    this.#entries.push(entry);
    void this.#readLater(entry);
  }

  async #readLater(entry: Entry): Promise<void> {
    for (let turn = 0; turn < delayTurns; turn++) await this.#clock.nextTurn();
    // If the entry was discarded, its log may be closed.
    if (this.#entries.includes(entry)) void entry.read();
  }
}

/** Returns the offset after the last record of some complete batches. */
function nextOffsetAfter(batches: Buffer): bigint {
  let last = 0;
  for (let at = 0; at < batches.length; at += batchSizeAt(batches, at)) last = at;
  return new RecordBatch(batches, last).lastOffset + 1n;
}
