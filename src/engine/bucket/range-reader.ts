import type { OffsetRange } from '#storage';
import type { Bucket } from './bucket.ts';
import { type Catalog, extentIndexOf, partitionKey } from './catalog.ts';
import type { PartitionId } from './source.ts';

/** Reads batches from the bucket, so that a broker can repair damaged parts of its logs. Only one read may run at a time. */
export class RangeReader {
  readonly #bucket: Bucket;
  #catalog: Catalog | undefined;

  constructor(bucket: Bucket) {
    this.#bucket = bucket;
  }

  /**
   * Yields the intact extents that overlap an offset range. Starts with the partition's newest log in the bucket. Also searches closed
   * logs, because damage on the broker's disk blocks the upload of a new log. The caller must compare the leader epochs.
   * @throws ObjectStoreError, BucketError
   */
  async *read(range: PartitionId & OffsetRange): AsyncGenerator<OffsetRange & { readonly records: Buffer }> {
    this.#catalog = await this.#bucket.refreshCatalog(this.#catalog);
    const logs = [...this.#catalog.logs()].filter((log) => partitionKey(log) === partitionKey(range));
    for (const log of logs.sort((a, b) => b.id - a.id)) {
      for (const extent of log.extents.slice(extentIndexOf(log, range.startOffset))) {
        if (extent.baseOffset >= range.endOffset) break;
        const [records] = await this.#bucket.readExtents([extent]);
        if (Buffer.isBuffer(records)) yield { startOffset: extent.baseOffset, endOffset: extent.endOffset, records };
      }
    }
  }
}
