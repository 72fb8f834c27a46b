import { backoffs, ignoreError, type Logger, LogLimiter } from '#platform';
import { type AbortedTransaction, batchesIn, type DecompressionAccount, maxOffset, minOffset } from '#protocol';
import { findMaxTimestampInBatches, findTimestampInBatches, type TimestampedOffset } from '#storage';
import { BoundedMap, InFlight, SingleFlight } from '#util';
import { type Bucket, returnDamage } from './bucket.ts';
import { type Catalog, extentIndexOf, findHole, nextExtents, partitionKey, type StoredLog } from './catalog.ts';
import { type Chunk, ChunkCache } from './chunk-cache.ts';
import { DamagedBackupError, TieredReadError } from './errors.ts';
import type { Extent } from './format.ts';
import { uploadedRangeOf } from './log-upload.ts';
import { bytesOf } from './merging.ts';
import type { PartitionId, RemoteEnd } from './source.ts';
import { reachesLocalLog } from './tiering.ts';

/** Maximum number of extents in a chunk. The limit exists because each small extent needs its own request. */
const maxExtentsPerChunk = 16;
const maxRememberedFailures = 1000;

/** The offsets of a partition that only the bucket has. */
interface Range extends PartitionId, RemoteEnd {
  readonly topic: string;
  readonly startOffset: bigint;
}

interface ReadRequest {
  readonly fetchOffset: bigint;
  readonly maxBytes: number;
  readonly atLeastOne: boolean;
  readonly isolationLevel: string;
}

interface TieredBatches {
  readonly records: Buffer;
  readonly abortedTransactions: readonly AbortedTransaction[] | null;
}

export interface TieredReaderOptions {
  readonly bucket: Bucket;
  readonly log: Logger;
  /** Limits the downloaded batches in memory. */
  readonly cacheBytes: number;
  /** Small extents are downloaded together, up to this size. */
  readonly chunkBytes: number;
  readonly decompression?: DecompressionAccount | undefined;
}

/**
 * Reads the records of tiered partitions that are no longer on the disk. The first read loads the catalog. The catalog is refreshed if it
 * ends before the start of the local log, or if it refers to a deleted pack. All methods throw {@link TieredReadError}.
 */
export class TieredReader {
  readonly #options: TieredReaderOptions;
  readonly #cache: ChunkCache;
  readonly #errorLines: LogLimiter;
  readonly #loads = new InFlight<void>();
  /**
   * Recent download errors, by partition and offset. For a short time, reads fail with the cached error, so that clients cannot flood the
   * bucket with retries.
   */
  readonly #failures = new BoundedMap<string, { error: unknown; until: number }>(maxRememberedFailures);
  readonly #refresh = new SingleFlight(async () => {
    this.#catalog = await this.#options.bucket.refreshCatalog(this.#catalog);
  });
  #catalog: Catalog | undefined;

  constructor(options: TieredReaderOptions) {
    this.#options = options;
    this.#cache = new ChunkCache(options.bucket.clock, options.cacheBytes);
    this.#errorLines = new LogLimiter(options.bucket.clock, { intervalMs: 60_000 });
  }

  /**
   * Reads whole batches from the cache.
   * @returns the cached batches, or undefined if the range has no more batches. On a cache miss, returns a promise that resolves when the
   * download ends. The promise never rejects
   */
  read(range: Range, request: ReadRequest): TieredBatches | Promise<void> | undefined {
    const log = this.#findLog(range);
    for (let offset = request.fetchOffset; offset < range.endOffset;) {
      const chunk = log && this.#cache.get(log.id, offset);
      if (log === undefined || chunk === undefined || chunk instanceof Promise) return this.#loadInBackground(range, offset);
      const found = selectBatches(chunk, range, { ...request, fetchOffset: offset });
      if (found === undefined || found.endOffset >= minOffset(chunk.endOffset, range.endOffset)) this.#cache.release(chunk);
      if (found !== undefined) {
        if (found.isSequential) this.#readAhead(log, range, chunk.endOffset);
        const isCommitted = request.isolationLevel === 'read_committed';
        return { records: found.records, abortedTransactions: isCommitted ? findAborted(log, offset, found.endOffset) : null };
      }
      // Compaction has removed the rest of this chunk.
      offset = chunk.endOffset;
    }
    return undefined;
  }

  /** Finds the first record whose timestamp is at least `timestamp`. */
  async offsetForTimestamp(range: Range, timestamp: bigint): Promise<TimestampedOffset | undefined> {
    const { bucket, decompression } = this.#options;
    for (const { baseOffset, maxTimestamp } of await this.#listExtents(range)) {
      if (maxTimestamp < timestamp) continue;
      const chunk = await this.#load(range, maxOffset(baseOffset, range.startOffset));
      const search = findTimestampInBatches(chunk.records, { timestamp, startOffset: range.startOffset, decompression });
      const found = await bucket.clock.scheduler.run(search);
      if (found !== undefined) return found.offset < range.endOffset ? found : undefined;
      this.#cache.release(chunk);
    }
    return undefined;
  }

  /** The highest timestamp in the range; -1 if it is below `atLeast`. */
  async findMaxTimestamp(range: Range, atLeast: bigint): Promise<bigint> {
    const { bucket, decompression } = this.#options;
    const { startOffset, endOffset } = range;
    const extents = await this.#listExtents(range);
    const isWithin = (extent: Extent) => extent.baseOffset >= startOffset && extent.endOffset <= endOffset;
    let max = extents.filter(isWithin).reduce((highest, { maxTimestamp }) => maxOffset(highest, maxTimestamp), -1n);
    for (const extent of extents) {
      if (extent.maxTimestamp <= max || extent.maxTimestamp < atLeast) continue;
      const chunk = await this.#load(range, maxOffset(extent.baseOffset, startOffset));
      max = await bucket.clock.scheduler.run(findMaxTimestampInBatches(chunk.records, max, { startOffset, endOffset, decompression }));
    }
    return max < atLeast ? -1n : max;
  }

  close(): void {
    this.#cache.close();
  }

  /**
   * Returns the partition's log in the bucket, or undefined if the loaded catalog is too old for this range. The log must reach the first
   * local offset without diverging. It must also contain the end of each transaction in the range.
   */
  #findLog(range: Range): StoredLog | undefined {
    const log = this.#catalog?.openLog(range);
    return reachesLocalLog(log, range) && uploadedRangeOf(log!).stableOffset >= range.endOffset ? log : undefined;
  }

  #loadInBackground(range: Range, offset: bigint): Promise<void> {
    const { clock } = this.#options.bucket;
    const key = `${partitionKey(range)}/${offset}`;
    const failure = this.#failures.get(key);
    if (failure !== undefined && clock.monotonic() < failure.until) throw failure.error;
    const load = async () => {
      try {
        await this.#withLog(range, offset, async (log) => ({ chunk: await this.#join(log, range, offset, true) }));
      } catch (error) {
        this.#failures.set(key, { error, until: clock.monotonic() + backoffs.external.initialMs });
      }
    };
    return this.#loads.join(load, key);
  }

  #load(range: Range, offset: bigint): Promise<Chunk> {
    return this.#withLog(range, offset, async (log) => (await this.#join(log, range, offset, false))!);
  }

  /**
   * Waits for the running download that contains an offset. Starts a download if there is none.
   * @returns the downloaded chunk; undefined if the download was dropped and `mayAbandon` is true
   */
  async #join(log: StoredLog, range: Range, offset: bigint, mayAbandon: boolean): Promise<Chunk | undefined> {
    // Check again after each wait, because another reader's download may be dropped, or may end before this offset.
    for (let known = this.#cache.get(log.id, offset); known !== undefined; known = this.#cache.get(log.id, offset)) {
      const chunk = await known;
      if (chunk === undefined ? mayAbandon : offset < chunk.endOffset) return chunk;
    }
    const extents = this.#nextExtents(log, range, offset);
    if (extents.length === 0) throw this.#missingOffsetError(offset);
    return this.#download(log, extents, mayAbandon);
  }

  /** The extents with records of the range. */
  #listExtents(range: Range): Promise<Extent[]> {
    return this.#withLog(range, range.startOffset, async (log) => {
      const hole = findHole(log, range);
      if (hole !== undefined) throw this.#missingOffsetError(hole);
      return log.extents.slice(extentIndexOf(log, range.startOffset), extentIndexOf(log, range.endOffset - 1n) + 1);
    });
  }

  /**
   * Calls `act` with the log that contains a range. If data is missing, reloads the catalog and calls `act` again, because a merge may have
   * moved the extents.
   */
  async #withLog<Result>(range: Range, offset: bigint, act: (log: StoredLog) => Promise<Result>): Promise<Result> {
    try {
      const known = this.#findLog(range);
      const result = known && (await act(known).catch(returnDamage));
      if (result !== undefined && !(result instanceof DamagedBackupError)) return result;
      await this.#refresh.run();
      const log = this.#findLog(range);
      if (log === undefined) throw this.#missingOffsetError(range.endOffset - 1n);
      return await act(log);
    } catch (cause) {
      ignoreError(cause);
      const name = `${range.topic}-${range.partition}`;
      const error = new TieredReadError(`could not read ${name} from the bucket at offset ${offset}: ${(cause as Error).message}`, {
        cause,
      });
      if (this.#errorLines.admit(name)) this.#options.log.error({ partition: name }, error.message);
      throw error;
    }
  }

  #missingOffsetError(offset: bigint): DamagedBackupError {
    const { location } = this.#options.bucket.store;
    return new DamagedBackupError(this.#catalog?.damage[0] ?? `${location} does not have offset ${offset} of this partition`);
  }

  /** Returns the extents to download as one chunk, starting at `offset`. */
  #nextExtents(log: StoredLog, range: Range, offset: bigint): Extent[] {
    return nextExtents(log, offset, range.endOffset, this.#options.chunkBytes, maxExtentsPerChunk);
  }

  /** Downloads extents as one chunk. If an extent is damaged, the chunk ends before it, so that the earlier records stay readable. */
  #download(log: StoredLog, extents: readonly Extent[], mayAbandon: boolean): Promise<Chunk | undefined> {
    const place = { logId: log.id, baseOffset: extents[0]!.baseOffset, endOffset: extents.at(-1)!.endOffset };
    const download = async () => {
      const results = await this.#options.bucket.readExtents(extents);
      const damaged = results.findIndex((result) => result instanceof DamagedBackupError);
      if (damaged === 0) throw results[0];
      const parts = (damaged < 0 ? results : results.slice(0, damaged)) as Buffer[];
      return { records: extents.length === 1 ? parts[0]! : Buffer.concat(parts), endOffset: extents[parts.length - 1]!.endOffset };
    };
    return this.#cache.add(place, bytesOf(extents), download, mayAbandon);
  }

  #readAhead(log: StoredLog, range: Range, offset: bigint): void {
    if (offset >= range.endOffset || this.#cache.get(log.id, offset) !== undefined) return;
    const extents = this.#nextExtents(log, range, offset);
    // Ignore a failed prefetch. The read that needs these records reports the error.
    if (extents.length > 0 && this.#cache.hasRoomFor(bytesOf(extents))) this.#download(log, extents, true).catch(ignoreError);
  }
}

/**
 * Copies the batches for a read, so that a slow client does not keep the whole chunk in memory.
 * @returns undefined if the chunk has no batch from the fetch offset on
 */
function selectBatches(chunk: Chunk, range: Range, { fetchOffset, maxBytes, atLeastOne }: ReadRequest) {
  const { next } = chunk;
  let start = next.offset <= fetchOffset ? next.position : 0;
  let [end, endOffset, hasBatch] = [start, fetchOffset, false];
  for (const { baseOffset, lastOffset, sizeInBytes } of batchesIn(chunk.records.subarray(start))) {
    if (lastOffset < fetchOffset) {
      end = start += sizeInBytes;
      continue;
    }
    if (baseOffset >= range.endOffset) break;
    hasBatch = true;
    if (end - start + sizeInBytes > maxBytes && !(atLeastOne && end === start)) break;
    end += sizeInBytes;
    endOffset = lastOffset + 1n;
  }
  if (!hasBatch) return undefined;
  chunk.next = { offset: endOffset, position: end };
  return { records: Buffer.from(chunk.records.subarray(start, end)), endOffset, isSequential: end > start && next.position === start };
}

/** The aborted transactions with records between two offsets, oldest first. Their markers can be in any later extent. */
function findAborted(log: StoredLog, from: bigint, upTo: bigint): AbortedTransaction[] {
  const aborted: AbortedTransaction[] = [];
  for (let index = extentIndexOf(log, from); index < log.extents.length; index++)
    for (const { producerId, firstOffset, lastOffset } of log.extents[index]!.abortedTransactions)
      if (lastOffset >= from && firstOffset < upTo) aborted.push({ producerId, firstOffset });
  return aborted.sort((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1));
}
