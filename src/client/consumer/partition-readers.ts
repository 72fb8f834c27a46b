import { NetworkError, securityErrorOf, sleep } from '#platform';
import { errorSentence, KafkaError, type LogRecord, zeroUuid } from '#protocol';
import type { Cluster } from '../cluster.ts';
import { batchesOf, type FetchedPartition, fetchFrom } from '../fetch.ts';
import { type KnownPartition, nameOf, readMetadata, type TopicPartition } from '../metadata.ts';
import { describeOutOfRange, diagnoseOutOfRange } from '../out-of-range.ts';
import { isRetriable, isRetriableFailure } from '../retry.ts';
import type { Position } from './position.ts';
import { ProblemReporter } from './problem-reporter.ts';

const fetchLimits = { isolation: 'read_committed', maxWaitMs: 500, maxBytes: 8 * 1024 * 1024, partitionBytes: 1024 * 1024 } as const;
/** Timeout of a Fetch request. After a timeout, the consumer looks up the partition leaders again. */
const fetchTimeoutMs = 5_000;
const retryBackoffMs = 100;

export interface ReaderEvents {
  /** Processes a record. When the promise resolves, the record counts as consumed. */
  deliver(partition: TopicPartition, record: LogRecord): Promise<void>;
  note(line: string): void;
  /** Called if the metadata does not contain a consumed topic, which may have been deleted. */
  topicMissing(topic: string): void;
  failed(error: unknown): void;
}

/**
 * Fetches the records of the assigned partitions. There is one fetch loop for each leader, so a broker that hangs does not delay the
 * partitions of other brokers.
 */
export class PartitionReaders {
  readonly #cluster: Cluster;
  readonly #events: ReaderEvents;
  readonly #positions = new Set<Position>();
  readonly #leaders = new Map<Position, KnownPartition>();
  readonly #loops = new Set<number>();
  #isRefreshing = false;
  readonly #problems: ProblemReporter;
  #isClosed = false;

  constructor(cluster: Cluster, events: ReaderEvents) {
    this.#cluster = cluster;
    this.#events = events;
    this.#problems = new ProblemReporter(cluster.clock, events.note, 'The problem is resolved. Reading continues.');
  }

  add(positions: readonly Position[]): void {
    for (const position of positions) this.#positions.add(position);
    this.#refreshLeaders();
  }

  /** Stops fetching these partitions. Call {@link Position.stop} first. */
  remove(positions: readonly Position[]): void {
    for (const position of positions) {
      this.#positions.delete(position);
      this.#leaders.delete(position);
    }
  }

  /** Stops all fetch loops after their current Fetch request. */
  close(): void {
    this.#isClosed = true;
    this.remove([...this.#positions]);
  }

  /** Looks up the partition leaders, and starts a fetch loop for each new leader. Does nothing if a lookup is already running. */
  #refreshLeaders(): void {
    if (this.#isRefreshing || this.#isClosed) return;
    this.#isRefreshing = true;
    this.#refreshUntilComplete().catch((error: unknown) => this.#events.failed(error));
  }

  async #refreshUntilComplete(): Promise<void> {
    try {
      while (await this.updateLeaders()) await sleep(this.#cluster.clock, retryBackoffMs);
    } finally {
      this.#isRefreshing = false;
    }
  }

  /**
   * Updates the partition leaders from the metadata.
   * @returns true if the caller must retry: a partition has no leader, or no broker responded
   */
  async updateLeaders(): Promise<boolean> {
    const positions = [...this.#positions];
    if (positions.length === 0) return false;
    try {
      const { topics } = await readMetadata(
        this.#cluster,
        positions.map(({ topic }) => topic),
      );
      for (const position of positions) {
        const topic = topics.get(position.topic);
        const known = topic?.partitions[position.partition];
        const isSameTopic = topic !== undefined && (topic.id === zeroUuid || topic.id === position.topicId);
        if (!isSameTopic) this.#events.topicMissing(position.topic);
        if (!isSameTopic || known === undefined || known.leader < 0 || !this.#positions.has(position)) this.#leaders.delete(position);
        else this.#leaders.set(position, known);
      }
    } catch (error) {
      if (!(error instanceof NetworkError) || securityErrorOf(error) !== undefined) throw error;
      this.#problems.report(error.message);
      return true;
    }
    for (const leader of new Set([...this.#leaders.values()].map((known) => known.leader))) this.#startLoop(leader);
    return [...this.#positions].some((position) => !this.#leaders.has(position));
  }

  #startLoop(leader: number): void {
    if (this.#loops.has(leader)) return;
    this.#loops.add(leader);
    this.fetchInLoop(leader)
      .catch((error: unknown) => this.#events.failed(error))
      .finally(() => {
        this.#loops.delete(leader);
        if ([...this.#leaders.values()].some((known) => known.leader === leader)) this.#startLoop(leader);
      });
  }

  async fetchInLoop(leader: number): Promise<void> {
    for (;;) {
      const led = [...this.#leaders].filter(([position, known]) => known.leader === leader && !position.isStopped);
      if (led.length === 0) return;
      const isLeaderValid = await this.fetchOnce(leader, led);
      if (isLeaderValid) continue;
      for (const [position, known] of led) if (this.#leaders.get(position) === known) this.#leaders.delete(position);
      await sleep(this.#cluster.clock, retryBackoffMs);
      this.#refreshLeaders();
    }
  }

  /**
   * Sends one Fetch request to a leader and processes the records.
   * @returns false if a partition may have a new leader
   */
  async fetchOnce(leader: number, led: readonly [Position, KnownPartition][]): Promise<boolean> {
    const requested = led.map(([{ topic, topicId, partition, offset }, { leaderEpoch }]) => ({
      topic,
      topicId,
      partition,
      offset,
      leaderEpoch,
    }));
    let responses: FetchedPartition[];
    try {
      responses = await fetchFrom(this.#cluster, leader, requested, fetchLimits, { channel: 'fetch', timeoutMs: fetchTimeoutMs });
    } catch (error) {
      if (!isRetriableFailure(error) || securityErrorOf(error) !== undefined) throw error;
      if (this.#isClosed) return true;
      this.#problems.report(`Broker ${leader}: ${error.message}`);
      return false;
    }
    let isLeaderValid = true;
    for (const [index, [position]] of led.entries()) {
      // Ignore the response for a partition that was revoked in the meantime, even if the partition was then assigned again.
      if (position.isStopped || position.offset !== requested[index]!.offset) continue;
      isLeaderValid = (await this.processFetchedPartition(position, responses[index]!)) && isLeaderValid;
    }
    return isLeaderValid;
  }

  async processFetchedPartition(position: Position, fetched: FetchedPartition): Promise<boolean> {
    const { errorCode } = fetched;
    if (errorCode === 'OFFSET_OUT_OF_RANGE') return this.#resetToLogStart(position);
    if (errorCode !== 'NONE') {
      if (!isRetriable(errorCode))
        throw new KafkaError(errorCode, `reading ${nameOf(position)} at offset ${position.offset} failed: ${errorSentence(errorCode)}`);
      return false;
    }
    this.#problems.resolve();
    for (const batch of batchesOf(fetched, position.offset)) {
      for (const record of batch.records) await position.deliver(record, (delivered) => this.#events.deliver(position, delivered));
      if (position.isStopped) return true;
      position.offset = batch.nextOffset;
      position.leaderEpoch = batch.leaderEpoch;
    }
    return true;
  }

  /** Continues at the log start offset after OFFSET_OUT_OF_RANGE, like auto.offset.reset=earliest, so that the group skips no record. */
  async #resetToLogStart(position: Position): Promise<boolean> {
    const found = await diagnoseOutOfRange(this.#cluster, position);
    if ('error' in found || found.value.reason === undefined) return false;
    const { start } = found.value;
    this.#events.note(
      `${nameOf(position)}: ${describeOutOfRange(position.offset, found.value)}, continuing at the log start offset ${start}.`,
    );
    position.offset = start;
    return true;
  }
}
