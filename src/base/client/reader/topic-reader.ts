import type { Cluster } from '../cluster.ts';
import { type DecodeOptions, decodeBatches, maxDecompressedBytesOf, type ReadBatch } from '../committed-records.ts';
import type { FilterQuery } from '../filter/record-filter.ts';
import type { Isolation } from '../list-offsets.ts';
import type { KnownTopic } from '../metadata.ts';
import { ProblemReporter } from '../problem-reporter.ts';
import { searchBatches } from '../thread/search-batches.ts';
import { FetchLoops } from './fetch-loops.ts';
import { describeGap, type FetchedPartition, type LogPosition, positionAfterFetch, type ReadOutcome } from './partition-reader.ts';

/** Fetch settings for readers that run in their own process, with or without a consumer group. */
export const consumerSettings = {
  maxWaitMs: 500,
  maxBytes: 8 * 1024 * 1024,
  partitionBytes: 1024 * 1024,
  timeoutMs: 10_000,
  channel: 'read',
};

const maxOffset = 2n ** 63n - 1n;
/** Maximum number of records that one search of fetched batches selects. */
const maxCandidates = 100_000;
/** A search that selects fewer records says too little about the rest of the topic. */
const minSampleRecords = 1_000;

/** Offsets to read from one partition. */
export interface ReadRange {
  readonly partition: number;
  readonly from: bigint;
  /** End offset (exclusive). If undefined, new records are read until the reader is stopped. */
  readonly until?: bigint | undefined;
}

export interface TopicReaderOptions {
  readonly cluster: Cluster;
  readonly topic: KnownTopic;
  readonly ranges: readonly ReadRange[];
  readonly isolation: Isolation;
  /** Lets the reader skip records that cannot match, without decoding them. The caller must still filter the delivered records. */
  readonly filter?: FilterQuery | undefined;
  /** Called for each batch in offset order, even if the batch has no records. The next call follows when the returned promise resolves. */
  deliver(partition: number, batch: ReadBatch): Promise<void> | undefined;
  note(line: string): void;
}

interface RangePosition extends LogPosition {
  until: bigint | undefined;
}

/** Fetched batches that were not delivered yet, and the range of their offsets to deliver. */
interface Undelivered extends ReadRange {
  readonly fetched: FetchedPartition;
}

/** Reads partitions of one topic without a consumer group. Fetches the next batches while the previous batches are processed. */
export class TopicReader {
  readonly #options: TopicReaderOptions;
  readonly #problems: ProblemReporter;
  readonly #loops: FetchLoops<RangePosition>;
  readonly #unfinished: Set<RangePosition>;
  readonly #stopping = new AbortController();
  readonly #end = Promise.withResolvers<void>();
  /** Resolves when all fetched batches were delivered. */
  #delivery: Promise<void> = Promise.resolve();
  /** False after a search has selected most records. Further searches would cost more than they save. */
  #isFilterSelective = true;

  constructor(options: TopicReaderOptions) {
    const { cluster, topic, ranges, isolation, note } = options;
    this.#options = options;
    this.#problems = new ProblemReporter(cluster.clock, note, 'The problem is resolved. Reading continues.');
    const positions = ranges.map(({ partition, from, until }) => ({
      topic: topic.name,
      topicId: topic.id,
      partition,
      offset: from,
      leaderEpoch: -1,
      until,
    }));
    this.#unfinished = new Set(positions.filter(isUnfinished));
    this.#loops = new FetchLoops({
      cluster,
      settings: { ...consumerSettings, isolation, signal: this.#stopping.signal },
      handle: (outcomes) => this.#handle(outcomes),
      failed: this.#end.reject,
    });
  }

  /**
   * Reads all requested offsets. Resolves when they are read or {@link stop} was called.
   * @throws KafkaError for fatal errors, for example if the topic was deleted; SecurityError if a broker rejects the login; any error that
   * `deliver` threw
   */
  async run(): Promise<void> {
    if (this.#unfinished.size === 0) return;
    this.#loops.add([...this.#unfinished]);
    try {
      await this.#end.promise;
      await this.#delivery;
    } finally {
      this.stop();
    }
  }

  /** Stops reading after the current batch. */
  stop(): void {
    this.#stopping.abort();
    this.#end.resolve();
  }

  /**
   * Handles one Fetch response. Resolves when the previous response has been delivered, so that the reader prefetches at most one response
   * per leader.
   */
  #handle(outcomes: ReadonlyMap<RangePosition, ReadOutcome>): Promise<void> {
    this.#problems.observe(outcomes.values());
    const undelivered: Undelivered[] = [];
    for (const [position, outcome] of outcomes) {
      const { partition, offset, until } = position;
      if (outcome.type === 'batches') {
        undelivered.push({ partition, from: offset, until, fetched: outcome.fetched });
        Object.assign(position, positionAfterFetch(position, outcome.fetched));
      } else if (outcome.type === 'gap') {
        const { gap, logStartOffset } = outcome;
        // After a truncation, stop reading at the new end of the log. The log may never grow back to the requested end offset.
        if (gap.reason === 'truncated' && until !== undefined) position.until = offset;
        const next = gap.reason === 'deleted' ? `at the log start offset ${offset}` : 'there';
        this.#options.note(`${describeGap(gap, logStartOffset !== undefined)}, continuing ${next}.`);
      }
      if (isUnfinished(position)) continue;
      this.#loops.remove([position]);
      this.#unfinished.delete(position);
    }
    const previous = this.#delivery;
    this.#delivery = previous.then(() => this.#deliver(undelivered));
    this.#delivery.catch(this.#end.reject);
    if (this.#unfinished.size === 0) this.#end.resolve();
    return previous;
  }

  async #deliver(undelivered: readonly Undelivered[]): Promise<void> {
    for (const { partition, from, until, fetched } of undelivered) {
      // Repeat until all fetched batches are decoded, because one call of `decodeBatches` may return only a part. The next fetch has
      // already started at the offset after these batches.
      for (let offset = from; until === undefined || offset < until;) {
        const batches = await decodeBatches(this.#options.cluster, fetched, offset, this.#select(fetched, offset, until));
        if (batches.length === 0) break;
        for (const batch of batches) {
          if (this.#stopping.signal.aborted) return;
          await this.#options.deliver(partition, batch);
          offset = batch.nextOffset;
        }
      }
    }
  }

  /** Selects the next records to decode. */
  #select({ records, abortedTransactions }: FetchedPartition, offset: bigint, until: bigint | undefined): DecodeOptions {
    const { cluster, filter } = this.#options;
    if (filter === undefined || records === null || !this.#isFilterSelective) return { end: until };
    const limits = { end: until ?? maxOffset, limit: maxCandidates, maxBytes: maxDecompressedBytesOf(cluster.decompression) };
    const search = { batches: records, aborted: abortedTransactions ?? [], filter, offset, findsCandidates: true };
    const { matches, end } = searchBatches({ ...search, ...limits });
    if (matches.length >= minSampleRecords && 2 * matches.length > end - offset) this.#isFilterSelective = false;
    // Decode all records if the search has made no progress, because a batch is too large for it.
    return end > offset ? { wanted: matches, end: end < limits.end ? end : until } : { end: until };
  }
}

function isUnfinished({ offset, until }: RangePosition): boolean {
  return until === undefined || offset < until;
}
