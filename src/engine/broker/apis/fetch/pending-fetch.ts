import { awaitLater, type MaybePromise } from '#util';
import type { Context } from '../../requests/handler.ts';
import { type CachedPartition, needsClientAction } from './cached-partitions.ts';
import type { FetchDependencies } from './dependencies.ts';
import { type FetchReader, noRecords, type PartitionRead } from './fetch-reader.ts';
import type { PartitionResult } from './fetch-sessions.ts';
import { ResponseMemory } from './response-memory.ts';

/** Maximum number of partitions that one fetch reads at the same time. Node has four threads for reads and fsyncs. */
const maxConcurrentReads = 4;

/**
 * How soon to send the response. 'now': a partition has an error, a diverging epoch, or more records than the limits allow. 'soon': the
 * follower's high watermark is outdated. 'none': wait until `minBytes` of records are available.
 */
type ResponseUrgency = 'none' | 'soon' | 'now';

/** Limits for the record bytes of all partitions in a response. */
interface ByteLimits {
  readonly minBytes: number;
  readonly maxBytes: number;
}

/** The records that one fetch has read so far. If a partition changes while the fetch is pending, the partition is read again. */
export class PendingFetch {
  readonly reads = new Map<CachedPartition, PartitionResult>();
  readonly memory: ResponseMemory;
  readonly #reader: FetchReader;
  readonly #limits: ByteLimits;
  readonly #context: Context;
  readonly #dependencies: FetchDependencies;
  /** Read-ahead: the reads that were already started for later partitions, while {@link read} waits for the current partition. */
  readonly #earlyReads: MaybePromise<PartitionRead>[] = [];
  /** The partitions whose records are being downloaded, or whose download has just failed. */
  #inBucket: Set<CachedPartition> | undefined;
  #bytes = 0;

  constructor(reader: FetchReader, limits: ByteLimits, context: Context, dependencies: FetchDependencies) {
    this.#reader = reader;
    this.#limits = limits;
    this.#context = context;
    this.#dependencies = dependencies;
    const client = { clock: dependencies.clock, connection: context.caller.connection };
    this.memory = new ResponseMemory(dependencies.responses.shareOf(context.caller.principal.name), client, () =>
      this.#discardEarlyReads(),
    );
  }

  get bytes(): number {
    return this.#bytes;
  }

  get hasEnough(): boolean {
    return this.#bytes >= this.#limits.minBytes && !this.awaitsBucket;
  }

  /** Whether the response has no records yet, and the requested records must come from the bucket. */
  get awaitsBucket(): boolean {
    return this.#bytes === 0 && this.#inBucket !== undefined && this.#inBucket.size > 0;
  }

  /** Returns an error instead of the records for topics that the caller may no longer read. ACLs can change while a fetch is pending. */
  async removeForbidden(): Promise<void> {
    const { caller } = this.#context;
    const mayRead = ({ requested }: CachedPartition) => caller.mayAsFilter('read', { topic: this.#reader.topicNameOf(requested) });
    await this.read([...this.reads.keys()].filter((target) => !mayRead(target)));
  }

  /** Removes all records from the response. The next fetch of the session reads them again. */
  removeRecords(): void {
    for (const [target, { found }] of this.reads)
      this.reads.set(target, { found: { ...found, records: noRecords, abortedTransactions: null }, mustReadAgain: true });
    this.#bytes = 0;
  }

  /**
   * Reads partitions until the response is full. Reads several partitions concurrently if their results are certain to fit into the
   * response. The result is the same as if the partitions were read one by one, in the order of `targets`.
   */
  async read(targets: readonly CachedPartition[]): Promise<ResponseUrgency> {
    const { scheduler } = this.#dependencies.clock;
    let urgency: ResponseUrgency = 'none';
    for (const target of targets) this.#bytes -= this.#release(this.reads.get(target));
    for (let index = 0; index < targets.length; index++) {
      const target = targets[index]!;
      const isFirst = this.#bytes === 0 && this.#earlyReads.length === 0;
      const reading = this.#earlyReads.shift() ?? this.#readPartition(target, isFirst);
      if (reading instanceof Promise) this.#startEarlyReads(targets.slice(index, index + maxConcurrentReads));
      let result = reading instanceof Promise ? await reading : reading;
      // Repeat a read-ahead if it used the wrong size limit. Only the first batch of a response may exceed the limits (KIP-74), and a
      // read-ahead cannot know whether its batch will be the first.
      const bytes = result.found.records?.length ?? 0;
      const lacksFirstBatch = this.#bytes === 0 && bytes === 0 && result.isLimited;
      if (!isFirst && (lacksFirstBatch || bytes > Math.max(0, this.#limits.maxBytes - this.#bytes))) {
        this.#release(result);
        result = await this.#readPartition(target, this.#bytes === 0);
      }
      const { isLimited, hasNewOffsets, found } = result;
      const isInBucket = found.isDownloading === true || found.hasBucketFailed === true;
      this.#bytes += found.records?.length ?? 0;
      this.reads.set(target, result);
      if (isInBucket) (this.#inBucket ??= new Set()).add(target);
      else this.#inBucket?.delete(target);
      if (isLimited || (needsClientAction(found) && !isInBucket)) urgency = 'now';
      else if (urgency === 'none' && hasNewOffsets) urgency = 'soon';
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
    return urgency;
  }

  /**
   * @param atLeastOne whether the first batch may exceed the limits. True if all earlier partitions have been read and returned no records
   */
  #readPartition(target: CachedPartition, atLeastOne: boolean): MaybePromise<PartitionRead> {
    const maxBytes = Math.max(0, Math.min(target.requested.maxBytes, this.#limits.maxBytes - this.#bytes));
    return this.#reader.read(target, { minBytes: this.#limits.minBytes - this.#bytes, maxBytes, atLeastOne }, this.memory);
  }

  /** Starts to read the next partitions ahead of time. @param window the partition that is being read, followed by the next partitions */
  #startEarlyReads(window: readonly CachedPartition[]): void {
    let bytes = this.#bytes;
    for (const [index, target] of window.entries()) {
      bytes += Math.max(0, target.requested.maxBytes);
      if (bytes > this.#limits.maxBytes) return;
      if (index > this.#earlyReads.length) this.#earlyReads.push(awaitLater(this.#readPartition(target, false)));
    }
  }

  /** Discards the read-ahead results, and frees their memory. Fetches could deadlock if they held memory while waiting for more. */
  async #discardEarlyReads(): Promise<void> {
    for (const reading of this.#earlyReads.splice(0)) this.#release(await reading);
  }

  /** Releases the memory of a partition's earlier result, before the partition is read again. @returns the size of the released records */
  #release(result: PartitionResult | undefined): number {
    const bytes = result?.found.records?.length ?? 0;
    if (this.#reader.reservesMemory) this.memory.release(bytes);
    return bytes;
  }
}
