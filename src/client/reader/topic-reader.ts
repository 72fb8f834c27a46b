import { NetworkError, securityErrorOf, sleep } from '#platform';
import { errorSentence, KafkaError, zeroUuid } from '#protocol';
import type { Cluster } from '../cluster.ts';
import type { ReadBatch } from '../committed-records.ts';
import { ProblemReporter } from '../consumer/problem-reporter.ts';
import { batchesOf, type FetchedPartition, fetchFrom } from '../fetch.ts';
import type { Isolation } from '../list-offsets.ts';
import { type KnownTopic, nameOf, readMetadata } from '../metadata.ts';
import { describeOutOfRange, diagnoseOutOfRange } from '../out-of-range.ts';
import { isRetriable, isRetriableFailure } from '../retry.ts';

const fetchLimits = { maxWaitMs: 500, maxBytes: 8 * 1024 * 1024, partitionBytes: 1024 * 1024 };
const fetchTimeoutMs = 10_000;
const retryBackoffMs = 100;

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
  /** Called for each batch in offset order, even if the batch has no records. The next call follows when the returned promise resolves. */
  deliver(partition: number, batch: ReadBatch): Promise<void> | undefined;
  note(line: string): void;
}

interface ReadPosition {
  readonly partition: number;
  until: bigint | undefined;
  /** Offset of the next fetch. */
  offset: bigint;
  /** Whether the previous fetch has failed with OFFSET_OUT_OF_RANGE. */
  isOutOfRange?: boolean;
  leaderEpoch: number;
}

/**
 * Reads partitions of one topic without a consumer group. There is one fetch loop for each leader. Each loop fetches the next batches while
 * the previous batches are processed.
 */
export class TopicReader {
  readonly #options: TopicReaderOptions;
  readonly #problems: ProblemReporter;
  #isStopped = false;
  #channels = 0;

  constructor(options: TopicReaderOptions) {
    this.#options = options;
    this.#problems = new ProblemReporter(options.cluster.clock, options.note, 'The problem is resolved. Reading continues.');
  }

  /**
   * Reads all requested offsets. Resolves when they are read or {@link stop} was called.
   * @throws KafkaError for fatal errors, for example if the topic was deleted; SecurityError if a broker rejects the login; any error that
   * `deliver` threw
   */
  async run(): Promise<void> {
    const positions = this.#options.ranges.map(({ partition, from, until }) => ({ partition, until, offset: from, leaderEpoch: -1 }));
    try {
      await this.#read(positions);
    } finally {
      this.#isStopped = true;
    }
  }

  /** Stops reading after the current batch. */
  stop(): void {
    this.#isStopped = true;
  }

  async #read(positions: readonly ReadPosition[]): Promise<void> {
    for (;;) {
      const unfinished = positions.filter(isUnfinished);
      if (this.#isStopped || unfinished.length === 0) return;
      const byLeader = await this.groupByLeader(unfinished);
      if (byLeader === undefined) {
        await sleep(this.#options.cluster.clock, retryBackoffMs);
        continue;
      }
      const [first] = byLeader;
      if (byLeader.size > 1) return void (await Promise.all([...byLeader.values()].map((group) => this.#read(group))));
      await this.readFromLeader(first![0], first![1]);
    }
  }

  /**
   * Groups partitions by their current leader.
   * @returns undefined if a partition has no leader, or if no broker responds
   */
  async groupByLeader(positions: readonly ReadPosition[]): Promise<Map<number, ReadPosition[]> | undefined> {
    const { cluster, topic } = this.#options;
    try {
      const known = (await readMetadata(cluster, [topic.name])).topics.get(topic.name);
      if (known === undefined || (known.id !== topic.id && known.id !== zeroUuid))
        throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic.name} was deleted while it was being read`);
      for (const position of positions) position.leaderEpoch = known.partitions[position.partition]?.leaderEpoch ?? -1;
      const byLeader = Map.groupBy(positions, ({ partition }) => known.partitions[partition]?.leader ?? -1);
      if (!byLeader.has(-1)) return byLeader;
      this.#problems.report(`${topic.name}-${byLeader.get(-1)![0]!.partition} has no leader`);
    } catch (error) {
      if (!(error instanceof NetworkError) || securityErrorOf(error) !== undefined) throw error;
      this.#problems.report(error.message);
    }
    return undefined;
  }

  /** Reads from one leader until all requested offsets are read, the reader is stopped, or a partition may have a new leader. */
  async readFromLeader(leader: number, positions: readonly ReadPosition[]): Promise<void> {
    const channel = `read-${this.#channels++}`;
    let isLeaderValid = true;
    let nextFetch = this.#fetch(leader, positions, channel);
    while (isLeaderValid) {
      const responses = await nextFetch;
      if (this.#isStopped) return;
      if (responses === undefined) break;
      const decoded = responses.flatMap(({ position, fetched }) => this.#decode(position, fetched) ?? []);
      isLeaderValid = decoded.length === responses.length;
      const unfinished = positions.filter(isUnfinished);
      const shouldContinue = isLeaderValid && unfinished.length > 0;
      if (shouldContinue) {
        nextFetch = this.#fetch(leader, unfinished, channel);
        // If this fetch fails, the `await` in the next iteration throws the error. Until then, prevent an unhandled rejection.
        nextFetch.catch(() => {});
      }
      await this.#deliver(decoded);
      if (!shouldContinue) break;
    }
    for (const position of positions.filter((each) => each.isOutOfRange)) await this.#moveIntoRange(position);
    if (positions.some(isUnfinished) && !this.#isStopped) await sleep(this.#options.cluster.clock, retryBackoffMs);
  }

  async #deliver(decoded: readonly { position: ReadPosition; batches: ReadBatch[] }[]): Promise<void> {
    for (const { position, batches } of decoded) {
      for (const batch of batches) {
        if (this.#isStopped) return;
        await this.#options.deliver(position.partition, batch);
      }
    }
  }

  /**
   * Sends one Fetch request.
   * @returns undefined after a retriable error
   * @throws KafkaError for fatal errors
   */
  async #fetch(
    leader: number,
    positions: readonly ReadPosition[],
    channel: string,
  ): Promise<{ position: ReadPosition; fetched: FetchedPartition }[] | undefined> {
    const { cluster, topic, isolation } = this.#options;
    const requested = positions.map((position) => ({ ...position, topic: topic.name, topicId: topic.id }));
    try {
      const responses = await fetchFrom(cluster, leader, requested, { isolation, ...fetchLimits }, { channel, timeoutMs: fetchTimeoutMs });
      this.#problems.resolve();
      return positions.map((position, index) => ({ position, fetched: responses[index]! }));
    } catch (error) {
      if (!isRetriableFailure(error) || securityErrorOf(error) !== undefined) throw error;
      if (!this.#isStopped) this.#problems.report(`Broker ${leader}: ${error.message}`);
      return undefined;
    }
  }

  /**
   * Decodes the batches of a fetched partition and advances its offset.
   * @returns undefined if the leader rejected the fetch
   */
  #decode(position: ReadPosition, fetched: FetchedPartition): { position: ReadPosition; batches: ReadBatch[] } | undefined {
    const { errorCode } = fetched;
    if (errorCode === 'OFFSET_OUT_OF_RANGE') {
      position.isOutOfRange = true;
      return undefined;
    }
    if (errorCode !== 'NONE') {
      if (isRetriable(errorCode)) return undefined;
      throw new KafkaError(
        errorCode,
        `reading ${this.#options.topic.name}-${position.partition} at offset ${position.offset} failed: ${errorSentence(errorCode)}`,
      );
    }
    const batches: ReadBatch[] = [];
    for (const batch of batchesOf(fetched, position.offset)) {
      batches.push(truncateBatch(position.until, batch));
      position.offset = batch.nextOffset;
    }
    return { position, batches };
  }

  /** Continues at the nearest offset that exists: the log start offset, or the end of a truncated log. */
  async #moveIntoRange(position: ReadPosition): Promise<void> {
    const { cluster, topic, note } = this.#options;
    const missing = { topic: topic.name, partition: position.partition, offset: position.offset };
    const found = await diagnoseOutOfRange(cluster, missing);
    if ('error' in found) throw found.error;
    position.isOutOfRange = false;
    const { reason, start, end } = found.value;
    if (reason === undefined) return;
    position.offset = reason === 'deleted' ? start : end;
    if (reason === 'truncated' && position.until !== undefined) position.until = end;
    const next = reason === 'deleted' ? `at the log start offset ${start}` : 'there';
    note(`${nameOf(missing)}: ${describeOutOfRange(missing.offset, found.value)}, continuing ${next}.`);
  }
}

function isUnfinished({ offset, until }: ReadPosition): boolean {
  return until === undefined || offset < until;
}

function truncateBatch(until: bigint | undefined, batch: ReadBatch): ReadBatch {
  if (until === undefined || batch.nextOffset <= until) return batch;
  return { ...batch, nextOffset: until, records: batch.records.filter(({ offset }) => offset < until) };
}
