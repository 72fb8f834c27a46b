import type { Clock } from '#platform';
import { RecordBatchBuilder, type RecordInput } from '#protocol';
import type { PartitionWriter } from './partition-writer.ts';
import { isTooLarge } from './write-outcome.ts';

export interface SenderOptions {
  readonly clock: Clock;
  readonly writer: PartitionWriter;
  /** Maximum size of a batch in bytes, before compression (batch.size). */
  readonly batchBytes: number;
  /** Called before each batch is sent, for example to add the partition to a transaction. */
  before(): Promise<void> | undefined;
  /** Called when the unwritten batches have grown by this many bytes. The number is negative after a write. */
  resized(bytes: number): void;
  written(records: number): void;
  failed(error: unknown): void;
}

/**
 * Collects the records of one partition in batches, and sends the batches in order. If a batch fails, the later batches are not sent.
 * Otherwise, the log would contain later records without the earlier ones.
 *
 * Each record is encoded at once. As an object, a small record would need ten times the memory, and keep the buffer that it is a part of.
 */
export class PartitionSender {
  readonly #options: SenderOptions;
  /** Becomes smaller if the topic rejects a batch as too large. */
  #batchBytes: number;
  readonly #full: RecordBatchBuilder[] = [];
  #filling: RecordBatchBuilder | undefined;
  /** Whether to send the last batch although it is not full. It takes more records until the earlier batches are written. */
  #isDue = false;
  #state: 'idle' | 'sending' | 'failed' = 'idle';
  #loop: Promise<void> | undefined;

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#batchBytes = options.batchBytes;
  }

  /**
   * Adds a record. A full batch is sent at once, and the last batch after {@link flush}.
   * @returns whether a batch has become full
   */
  add(record: RecordInput): boolean {
    let sizeBefore = this.#filling?.size ?? 0;
    const fullBefore = this.#full.length;
    if (!this.#filling?.add(record, this.#batchBytes)) {
      const next = new RecordBatchBuilder({ timestamp: this.#options.clock.now() });
      next.add(record);
      this.#seal();
      this.#filling = next;
      sizeBefore = 0;
    }
    const { size } = this.#filling;
    this.#options.resized(size - sizeBefore);
    if (size >= this.#batchBytes) this.#seal();
    if (this.#full.length === fullBefore) return false;
    this.#start();
    return true;
  }

  /** Sends all added records. Resolves when they are written, or when the producer has failed. */
  flush(): Promise<void> | undefined {
    this.#isDue = true;
    this.#start();
    return this.#loop;
  }

  #seal(): void {
    if (this.#filling !== undefined) this.#full.push(this.#filling);
    this.#filling = undefined;
  }

  #start(): void {
    if (this.#state !== 'idle') return;
    this.#state = 'sending';
    this.#loop = this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    try {
      for (let batch = this.#takeBatch(); batch !== undefined; batch = this.#takeBatch()) await this.#send(batch);
      this.#state = 'idle';
    } catch (error) {
      this.#state = 'failed';
      this.#options.failed(error);
    }
  }

  #takeBatch(): RecordBatchBuilder | undefined {
    if (this.#full.length === 0 && this.#isDue) {
      this.#isDue = false;
      this.#seal();
    }
    return this.#full.shift();
  }

  async #send(batch: RecordBatchBuilder): Promise<void> {
    const { writer, before, resized, written } = this.#options;
    await before();
    try {
      await writer.write(batch);
      written(batch.recordCount);
    } catch (error) {
      if (!isTooLarge(error) || batch.recordCount === 1) throw error;
      const [first, second] = batch.split();
      this.#batchBytes = Math.min(this.#batchBytes, Math.ceil(batch.size / 2));
      this.#full.unshift(first, second);
      resized(first.size + second.size);
    }
    resized(-batch.size);
  }
}
