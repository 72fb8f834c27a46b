import { type DecompressionAccount, RecordBatch, type RecordReader } from '#protocol';
import { copyToKeep, type Steps } from '#util';

const maxCacheBytes = 16 * 1024 * 1024;
/** Estimated memory of the objects of one entry. */
const entryObjectBytes = 1024;

interface Entry {
  readonly compressed: Buffer;
  readonly decompressed: RecordBatch;
  readonly bytes: number;
}

const caches = new WeakMap<DecompressionAccount, DecompressedBatches>();

/**
 * LRU cache of decompressed batches, for clients that read one batch in many requests. A lookup needs all bytes of the compressed batch. So
 * the cache returns only records that the caller has just fetched, and needs neither invalidation nor authorization.
 */
export class DecompressedBatches {
  readonly #maxBytes: number;
  /** By checksum, least recently used first. */
  readonly #entries = new Map<number, Entry>();
  #bytes = 0;

  /** Returns the cache of the server that has this account. Its size is an eighth of the account's, and at most 16 MiB. */
  static of(account: DecompressionAccount): DecompressedBatches {
    if (!caches.has(account)) caches.set(account, new DecompressedBatches(Math.min(account.limitBytes / 8, maxCacheBytes)));
    return caches.get(account)!;
  }

  private constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Returns an uncompressed batch with the same records, or `batch` itself if it is not cached. */
  find(batch: RecordBatch): RecordBatch {
    const entry = this.#entries.get(batch.crc);
    if (entry === undefined || !entry.compressed.equals(batch.buffer)) return batch;
    this.#entries.delete(batch.crc);
    this.#entries.set(batch.crc, entry);
    return entry.decompressed;
  }

  /**
   * Caches a compressed batch, unless its records need more than a quarter of the cache.
   * @param reader a reader of the batch that has not read a record yet. It remains usable
   */
  *add(batch: RecordBatch, { content }: RecordReader): Steps<void> {
    const maxBytes = Math.floor(this.#maxBytes / 4);
    if (batch.compression === 'none' || batch.sizeInBytes > maxBytes) return;
    yield* content.fill(maxBytes);
    if (!content.isComplete) return;
    const compressed = copyToKeep(batch.buffer);
    const decompressed = new RecordBatch(copyToKeep(batch.withCompressedRecords('none', content.bytes)));
    const bytes = entryObjectBytes + compressed.length + decompressed.sizeInBytes;
    this.#delete(batch.crc);
    this.#entries.set(batch.crc, { compressed, decompressed, bytes });
    this.#bytes += bytes;
    while (this.#bytes > this.#maxBytes) this.#delete(this.#entries.keys().next().value!);
  }

  #delete(crc: number): void {
    this.#bytes -= this.#entries.get(crc)?.bytes ?? 0;
    this.#entries.delete(crc);
  }
}
