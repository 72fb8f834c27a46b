import type { Clock, Timer } from '#platform';
import type { RecordInput } from '#protocol';
import type { PartitionWriter } from './partition-writer.ts';
import { isTooLarge } from './write-outcome.ts';

/** How long a record waits for more records in its batch (linger.ms). */
const lingerMs = 5;

export interface SenderOptions {
  readonly clock: Clock;
  readonly writer: PartitionWriter;
  /** Maximum size of a batch in bytes, before compression (batch.size). */
  readonly batchBytes: number;
  /** Called before each batch is sent, for example to add the partition to a transaction. */
  before(): Promise<void>;
  sent(bytes: number, records: number): void;
  failed(error: unknown): void;
}

interface PendingBatch {
  readonly records: readonly RecordInput[];
  readonly bytes: number;
}

/**
 * Collects the records of one partition in batches, and sends the batches in order. If a batch fails, the later batches are not sent.
 * Otherwise, the log would contain later records without the earlier ones.
 */
export class PartitionSender {
  readonly #options: SenderOptions;
  readonly #full: PendingBatch[] = [];
  #filling: RecordInput[] = [];
  #fillingBytes = 0;
  #hasFailed = false;
  #loop: Promise<void> | undefined;
  #linger: Timer | undefined;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  /**
   * Adds a record to the current batch.
   * @returns whether the batch is now full
   */
  add(record: RecordInput, bytes: number): boolean {
    if (this.#fillingBytes > 0 && this.#fillingBytes + bytes > this.#options.batchBytes) this.#seal();
    this.#filling.push(record);
    this.#fillingBytes += bytes;
    const isFull = this.#fillingBytes >= this.#options.batchBytes;
    if (isFull) this.#seal();
    if (this.#loop === undefined) {
      if (this.#full.length > 0) this.#start();
      else this.#linger ??= this.#options.clock.after(lingerMs, () => this.#start());
    }
    return isFull;
  }

  /** Sends all added records. Resolves when they are written, or when the producer has failed. */
  async flush(): Promise<void> {
    this.#start();
    await this.#loop;
  }

  #seal(): void {
    if (this.#filling.length === 0) return;
    this.#full.push({ records: this.#filling, bytes: this.#fillingBytes });
    this.#filling = [];
    this.#fillingBytes = 0;
  }

  #start(): void {
    this.#linger?.cancel();
    this.#linger = undefined;
    if (this.#hasFailed) return;
    this.#loop ??= this.#sendAll()
      .catch((error: unknown) => {
        this.#hasFailed = true;
        this.#options.failed(error);
      })
      .finally(() => {
        this.#loop = undefined;
      });
  }

  async #sendAll(): Promise<void> {
    const { writer, before, sent } = this.#options;
    for (;;) {
      if (this.#full.length === 0) this.#seal();
      const next = this.#full.shift();
      if (next === undefined) return;
      await before();
      try {
        await writer.write(next.records);
      } catch (error) {
        if (!isTooLarge(error) || next.records.length === 1) throw error;
        this.#full.unshift(...splitBatch(next));
        continue;
      }
      sent(next.bytes, next.records.length);
    }
  }
}

function splitBatch({ records, bytes }: PendingBatch): [PendingBatch, PendingBatch] {
  const middle = Math.ceil(records.length / 2);
  const half = Math.ceil(bytes / 2);
  return [
    { records: records.slice(0, middle), bytes: half },
    { records: records.slice(middle), bytes: bytes - half },
  ];
}
