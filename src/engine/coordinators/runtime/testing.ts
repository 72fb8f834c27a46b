/** An in-memory log of a coordinator's partition, for tests only. The test controls when records are committed. */
import { batchesIn, KafkaError, RecordBatch } from '#protocol';
import type { CoordinatorLog } from './core.ts';

export class MemoryLog implements CoordinatorLog {
  readonly logStartOffset = 0n;
  maxBatchBytes = 1_048_588;
  /** Whether appended records are committed immediately. If false, the test must call {@link commit}. */
  commitsImmediately: boolean;
  /** While set, all appends fail with this error. */
  appendError: KafkaError | undefined;
  acknowledgementRefusal: string | undefined;
  #bytes: Buffer = Buffer.alloc(0);
  #logEndOffset = 0n;
  #highWatermark = 0n;
  readonly #watchers = new Set<() => void>();

  constructor(options: { commitsImmediately?: boolean } = {}) {
    this.commitsImmediately = options.commitsImmediately ?? true;
  }

  get logEndOffset(): bigint {
    return this.#logEndOffset;
  }

  get highWatermark(): bigint {
    return this.#highWatermark;
  }

  get batches(): RecordBatch[] {
    return [...batchesIn(this.#bytes)];
  }

  async read(fetchOffset: bigint): Promise<Buffer> {
    const readable = this.batches.filter(({ lastOffset }) => lastOffset >= fetchOffset && lastOffset < this.#highWatermark);
    // Returns only one batch per call, so that a coordinator needs several reads to load its log.
    return readable[0]?.buffer ?? Buffer.alloc(0);
  }

  append(batch: Buffer): bigint {
    if (this.appendError !== undefined) throw this.appendError;
    if (batch.length > this.maxBatchBytes) throw new KafkaError('MESSAGE_TOO_LARGE');
    const stamped = new RecordBatch(Buffer.from(batch));
    stamped.assignOffsets(this.#logEndOffset, 1);
    this.#bytes = Buffer.concat([this.#bytes, stamped.buffer]);
    this.#logEndOffset = stamped.lastOffset + 1n;
    if (this.commitsImmediately) this.commit();
    return stamped.lastOffset;
  }

  /** Commits records by advancing the high watermark, by default to the log end offset. */
  commit(upTo: bigint = this.#logEndOffset): void {
    this.#highWatermark = upTo;
    for (const watcher of [...this.#watchers]) watcher();
  }

  watchHighWatermark(callback: () => void): () => void {
    this.#watchers.add(callback);
    return () => this.#watchers.delete(callback);
  }

  /** Copies only the committed batches, like the log of a newly elected leader. */
  committedCopy(): MemoryLog {
    const copy = new MemoryLog();
    for (const batch of this.batches) if (batch.lastOffset < this.#highWatermark) copy.append(batch.buffer);
    return copy;
  }
}
