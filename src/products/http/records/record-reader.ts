import {
  type Cluster,
  findOffsets,
  type Isolation,
  type KnownTopic,
  latestTimestamp,
  namesSchema,
  type PartitionPosition,
  partitionForRecordKey,
  type RecordDecoder,
  type TopicPartition,
} from '#client';
import type { LogRecord } from '#protocol';
import type { DecodedRecord, ValueFormat } from '#text';
import type { MemoryAccount } from '#transport';
import { awaitLater } from '#util';
import type { LiveCaller } from '../security/live-caller.ts';
import type { ClientQuota } from '../server/client-quota.ts';
import { LogBatches, type PositionedBatch } from './log-batches.ts';
import { positionsOf, type RecordGap, type TopicPositions } from './positions.ts';
import { createPosition, type EndOffsets, findPosition, postpone, type ReadPosition } from './read-position.ts';
import type { Search } from './search.ts';
import type { TopicBatch } from './topic-batch.ts';
import type { TopicTail, TopicTails } from './topic-tail.ts';

/**
 * Maximum bytes of `TopicTail` batches that a search filters on this thread without yielding. Beyond this limit, batches are fetched again
 * from the log and filtered on the search thread.
 */
const maxComparedBytes = 256 * 1024;
/** How often a read_uncommitted reader polls the end of the log. It cannot use the shared `TopicTail`, which has only committed records. */
const pollIntervalMs = 250;

interface ReadTopic extends TopicPositions {
  readonly known: KnownTopic;
  readonly partitions: ReadPosition[];
  tail: TopicTail | undefined;
  /**
   * The reader's progress in the shared `TopicTail`. `nextSequence` is the sequence number of the next batch to read. `revision` is the
   * revision of the `TopicTail` at the last check of the positions.
   */
  nextSequence: number;
  revision: number;
}

export interface RecordReaderOptions {
  /** Sends requests with the permissions of the client. */
  readonly cluster: Cluster;
  readonly caller: LiveCaller;
  readonly tails: TopicTails;
  readonly memory: MemoryAccount;
  /** Topics to read, and the first offset of each partition. */
  readonly topics: readonly (TopicPositions & { readonly known: KnownTopic })[];
  /** Whether to read partitions that are added to the topics later. */
  readonly includesNewPartitions: boolean;
  /** Where to stop. Default: never. */
  readonly ends?: EndOffsets;
  /** With read_uncommitted, the reader also returns open and aborted records, and markers. Default: read_committed. */
  readonly isolation?: Isolation | undefined;
  /** Omits the records that do not match. */
  readonly search?: Search | undefined;
  /**
   * Decodes the records that contain a schema id. The decoding time counts towards the client's quota, because even a few bytes can be slow
   * to decode.
   */
  readonly decoding?: { readonly decoder: RecordDecoder; readonly quota: Pick<ClientQuota, 'measure'> } | undefined;
  readonly fetchBytes?: number;
  /** Number of records that the caller needs. The reader may still return more. */
  readonly limit?: number | undefined;
  /**
   * Whether a fetch asks no further partitions once it has `limit` records. That is cheap with many partitions, but the other partitions may
   * have older records. Default: false.
   */
  readonly mergesFewPartitions?: boolean;
  /** The position that an earlier reader has fetched last, from its cursor. The following partitions get the first turn. */
  readonly lastFetched?: PartitionPosition | undefined;
}

export type BlockedPartition = TopicPartition & NonNullable<ReadPosition['unstable']>;

/** A record or gap, and the position after it. */
export type ReadItem =
  | {
      readonly position: PartitionPosition;
      readonly record: LogRecord;
      readonly transaction: TopicBatch['transaction'];
      toJsonParts(values: ValueFormat): readonly string[];
    }
  | { readonly position: PartitionPosition; readonly gap: RecordGap };

/**
 * Reads the records of several topics. The records of each partition are in order, and none is missing or duplicated.
 * {@link take} returns the records that are in memory. When there are none, {@link load} fetches more. At the end of the log, the reader
 * gets new records from a {@link TopicTail}, which all readers of a topic share. The `TopicTail` fetches with the permissions of the
 * broker. So the reader authorizes its own client for each batch, and after each wait.
 */
export class RecordReader {
  readonly topics: readonly TopicPositions[];
  readonly #options: RecordReaderOptions;
  readonly #topics: readonly ReadTopic[];
  /** All positions, in the order in which they get their turn to be fetched. */
  readonly #queue: Set<ReadPosition>;
  readonly #log: LogBatches;
  readonly #isolation: Isolation;
  readonly #gaps: ReadItem[] = [];
  #timestamp = -1n;
  #takenCount = 0;
  /**
   * The batch that is being read, the index of its next record, and which of its records match the filter. If `matches` is undefined, all
   * records match.
   */
  #current: (PositionedBatch & { index: number; matches: readonly boolean[] | undefined }) | undefined;
  /** The next record, if its decoding had to wait for schemas or for the background thread. Holds a promise until the decoding is done. */
  #decoded: DecodedRecord | Promise<DecodedRecord> | undefined;
  /** Size in memory of the batches that this thread has filtered since the last {@link load}. */
  #comparedBytes = 0;
  #isInterrupted = false;
  #isEndConfirmed = false;
  #wake: (() => void) | undefined;

  constructor(options: RecordReaderOptions) {
    this.#options = options;
    const { ends, search } = options;
    const key = search?.filter.key;
    this.#topics = options.topics.map(({ name, id, known, partitions }) => ({
      name,
      id,
      known,
      partitions: partitions.map((position) => {
        // If the search is for a key, read the partition of that key first. Most producers use Kafka's default partitioner, so the matching
        // records are probably there.
        const preferredPartition = key && partitionForRecordKey(key, known.partitions.length);
        return createPosition(known, position, { ends, preferredPartition });
      }),
      tail: undefined,
      nextSequence: 0,
      revision: -1,
    }));
    this.topics = this.#topics;
    const { cluster, memory, fetchBytes, limit, mergesFewPartitions = false, lastFetched } = options;
    const positions = positionsOf(this.#topics);
    const first = lastFetched === undefined ? 0 : positionsOf(options.topics).indexOf(lastFetched) + 1;
    this.#queue = new Set([...positions.slice(first), ...positions.slice(0, first)]);
    const isCancelled = () => this.#isInterrupted;
    this.#isolation = options.isolation ?? 'read_committed';
    this.#log = new LogBatches({
      cluster,
      memory,
      search,
      isolation: this.#isolation,
      fetchBytes,
      limit,
      mergesFewPartitions,
      isCancelled,
    });
  }

  /** Returns the next record or gap that is in memory, and moves the position past it. @throws HttpProblem 401, 403 */
  take(): ReadItem | undefined {
    for (;;) {
      const current = this.#current;
      if (current === undefined) {
        if (this.#gaps.length > 0) return this.#gaps.shift();
        const fetched = this.#log.next();
        const next = fetched ?? this.#nextFromTails();
        if (next === undefined) return undefined;
        this.#options.caller.authorize('read', { topic: next.position.topic });
        this.#current = { ...next, index: 0, matches: fetched === undefined ? this.#compare(next.batch.records) : undefined };
        continue;
      }
      const { position, batch } = current;
      if (this.#decoded instanceof Promise) return undefined;
      const index = current.index++;
      const record = batch.records[index];
      if (record === undefined) {
        const { topic, partition, offset: from } = position;
        position.offset = batch.nextOffset < position.end ? batch.nextOffset : position.end;
        position.leaderEpoch = batch.leaderEpoch;
        this.#timestamp = batch.maxTimestamp;
        this.#current = undefined;
        if (batch.isTooLarge) return { position, gap: { topic, partition, from, to: batch.nextOffset, reason: 'tooLarge' } };
      } else if (record.offset >= position.offset && record.offset < position.end) {
        const isMatch = current.matches?.[index] !== false;
        const decoded = this.#decoded ?? (isMatch ? this.#decode(position.topic, batch, index) : undefined);
        if (decoded instanceof Promise) {
          this.#decoded = awaitLater(decoded);
          current.index--;
          return undefined;
        }
        this.#decoded = undefined;
        position.offset = record.offset + 1n;
        position.leaderEpoch = batch.leaderEpoch;
        if (!isMatch) continue;
        this.#takenCount++;
        const { transaction } = batch;
        return { position, record, transaction, toJsonParts: (values) => batch.recordAsJsonParts(index, values, decoded) };
      }
    }
  }

  /**
   * Waits until {@link take} may return records.
   * @param until monotonic time until which to wait for new records at the end of the log
   * @param retryUntil monotonic time until which to wait for an unavailable partition if no other partition has records
   * @returns false if there are no records by then, or after {@link interrupt}
   * @throws KafkaError if a topic was deleted, or after another fatal error; HttpProblem 401, 403
   */
  async load(until: number, retryUntil = until): Promise<boolean> {
    this.#comparedBytes = 0;
    const isLoaded = await this.#load(until, retryUntil);
    this.authorize();
    return isLoaded;
  }

  /** Checks that the client may still read the topics. Call it if time has passed between reading records and delivering them. */
  authorize(): void {
    for (const { name } of this.#topics) this.#options.caller.authorize('read', { topic: name });
  }

  #decode(topic: string, batch: TopicBatch, index: number): DecodedRecord | undefined | Promise<DecodedRecord> {
    if (this.#options.decoding === undefined) return undefined;
    const { decoder, quota } = this.#options.decoding;
    const schemas = decoder.findSchemas(topic, batch.records[index]!);
    if (schemas === undefined) return undefined;
    if (!(schemas instanceof Promise)) return quota.measure(() => batch.decode(index, schemas, decoder));
    return schemas.then(async (loaded) => {
      // Yield to the event loop, because many readers can wait for the same schema and would all resume at once.
      await this.#options.tails.scheduler.pause();
      return quota.measure(() => batch.decode(index, loaded, decoder));
    });
  }

  async #load(until: number, retryUntil: number): Promise<boolean> {
    const { clock } = this.#options.cluster;
    const loading = this.#decoded;
    const decoded = loading && (await loading);
    if (this.#decoded === loading) this.#decoded = decoded;
    if (this.#current !== undefined || !this.#log.isEmpty || this.#gaps.length > 0) return true;
    for (;;) {
      if (this.#isInterrupted || this.isFinished) return false;
      if (this.#hasNewBatches()) return true;
      const now = clock.monotonic();
      const behind = this.#partitionsToFetch();
      const dueAt = ({ retryAt }: ReadPosition) => Math.max(retryAt, this.#log.throttledUntil);
      const due = behind.filter((position) => dueAt(position) <= now);
      if (due.length > 0) {
        if (await this.#fetch(due)) return true;
        continue;
      }
      const deadline = behind.length > 0 ? Math.max(until, retryUntil) : until;
      if (now >= deadline) return false;
      const wakeAt = Math.min(deadline, ...behind.map(dueAt));
      if (now < until && this.#isolation === 'read_uncommitted') await this.#poll(Math.min(wakeAt, now + pollIntervalMs));
      else if (now >= until || (this.#joinTails() && !this.#hasNewBatches())) await this.#wait(wakeAt);
    }
  }

  /**
   * Asks the leaders whether the reader has really reached the end of the log. A new leader may not know the latest high watermark yet, and
   * then returns too few records. ListOffsets fails until the leader knows the high watermark (KIP-207), so this method retries it.
   * @returns false if there may be more records
   */
  async confirmEnd(): Promise<boolean> {
    if (this.#isEndConfirmed) return true;
    const positions = positionsOf(this.#topics);
    const requested = positions.map(({ topic, partition }) => ({ topic, partition, timestamp: latestTimestamp }));
    const ends = await findOffsets(this.#options.cluster, requested, this.#isolation);
    // The leaders now know the latest high watermark, so later fetches return the correct end of the log.
    this.#isEndConfirmed = true;
    for (const [index, position] of positions.entries()) {
      const end = ends[index]!;
      if ('error' in end) {
        this.#isEndConfirmed = false;
        postpone(position, end.error, this.#options.cluster.clock.monotonic());
      } else if (end.value.offset <= position.offset) continue;
      position.source = 'log';
    }
    return positions.every(({ source }) => source !== 'log');
  }

  /** The error of a partition that is unavailable. Undefined if all partitions are available. */
  get failure(): Error | undefined {
    for (const { partitions } of this.#topics) for (const { failure } of partitions) if (failure !== undefined) return failure;
    return undefined;
  }

  /** The partitions in which an open transaction blocks the reader. */
  get blocked(): BlockedPartition[] {
    if (this.#isolation === 'read_uncommitted') return [];
    return this.#topics.flatMap(({ partitions }) =>
      partitions.flatMap(({ topic, partition, offset, unstable }) =>
        unstable !== undefined && offset >= unstable.lastStableOffset && offset < unstable.highWatermark
          ? [{ topic, partition, ...unstable }]
          : [],
      ),
    );
  }

  /** Whether a search has records to fetch, but must wait because its client is above a quota. */
  get isThrottled(): boolean {
    return this.#log.throttledUntil > this.#options.cluster.clock.monotonic() && this.#partitionsToFetch().length > 0;
  }

  /** Whether the reader stops at end offsets. */
  get hasEnd(): boolean {
    return this.#options.ends !== undefined;
  }

  /** Whether the reader has reached the end offsets of all partitions. Always false if the reader has no end offsets. */
  get isFinished(): boolean {
    return this.#gaps.length === 0 && this.#topics.every(({ partitions }) => partitions.every(({ offset, end }) => offset >= end));
  }

  /** The position before the partition that gets the next turn; see {@link RecordReaderOptions.lastFetched}. */
  get lastFetched(): PartitionPosition {
    const positions = positionsOf(this.#topics);
    const next = this.#queue.values().find(({ offset, end }) => offset < end);
    return positions.at(next === undefined ? -1 : positions.indexOf(next) - 1)!;
  }

  /** Size of the fetched batches, as stored in the log. */
  get readBytes(): number {
    return this.#log.readBytes;
  }

  /** Highest timestamp in the batch that was read last; -1 if it has none. */
  get timestamp(): bigint {
    return this.#timestamp;
  }

  get isInterrupted(): boolean {
    return this.#isInterrupted;
  }

  /** Ends the current call of {@link load}, and all later ones. */
  interrupt(): void {
    this.#isInterrupted = true;
    this.#wake?.();
  }

  /** Frees the records in memory. The reader fetches them again when it continues. */
  release(): void {
    this.#current = undefined;
    this.#decoded = undefined;
    this.#log.clear();
    for (const topic of this.#topics) {
      for (const position of topic.partitions) position.source = 'log';
      topic.tail?.leave();
      topic.tail = undefined;
    }
  }

  close(): void {
    this.interrupt();
    this.release();
  }

  /** The partitions that the reader must fetch itself, instead of getting their records from the shared `TopicTail`. */
  #partitionsToFetch(): ReadPosition[] {
    const behind = [...this.#queue].filter(({ source, offset, end }) => source === 'log' && offset < end);
    const preferred = behind.filter(({ isPreferred, failure }) => isPreferred && failure === undefined);
    return preferred.length > 0 ? preferred : behind;
  }

  /** Fetches the next records of these partitions. Returns whether {@link take} may return something. */
  async #fetch(positions: readonly ReadPosition[]): Promise<boolean> {
    const { limit } = this.#options;
    const { served, gaps } = await this.#log.fetch(positions, limit && Math.max(1, limit - this.#takenCount));
    for (const position of served) if (this.#queue.delete(position)) this.#queue.add(position);
    for (const { position, gap } of gaps) {
      // After a truncation, stop at the new end of the log, because the log may never reach the previous end offset again.
      if (gap.reason === 'truncated' && this.hasEnd) position.end = position.offset;
      this.#gaps.push({ position, gap });
    }
    return gaps.length > 0 || !this.#log.isEmpty;
  }

  /**
   * Switches to the shared `TopicTail` of each topic for new records, starting at the reader's current positions.
   * @returns false if this reader must first fetch more records itself, because a `TopicTail` no longer has them
   */
  #joinTails(): boolean {
    let isJoined = true;
    for (const topic of this.#topics) {
      const tail = (topic.tail ??= this.#options.tails.join(topic.known));
      for (const position of topic.partitions) {
        if (position.source !== 'end' || position.offset >= position.end) continue;
        position.source = tail.follow(position) ? 'tail' : 'log';
        if (position.source === 'log') isJoined = false;
        topic.nextSequence = tail.firstSequence;
      }
    }
    return isJoined;
  }

  #hasNewBatches(): boolean {
    return this.#topics.some(({ tail, nextSequence, revision }) => tail && (nextSequence < tail.endSequence || revision !== tail.revision));
  }

  #nextFromTails(): PositionedBatch | undefined {
    for (const topic of this.#topics) {
      const { tail } = topic;
      if (tail === undefined) continue;
      if (topic.revision !== tail.revision) this.#checkTail(topic, tail);
      while (topic.nextSequence < tail.endSequence) {
        const batch = tail.batchAt(topic.nextSequence++);
        const position = findPosition(topic.partitions, batch.partition);
        if (position?.source !== 'tail') continue;
        // If the batch repeats offsets that were already read, but has a later leader epoch, the log was truncated. In that case fetch from
        // the log, because the leader then returns the offset at which the logs diverge.
        const isTruncated = batch.from < position.offset && position.leaderEpoch >= 0 && batch.leaderEpoch > position.leaderEpoch;
        if (isTruncated || batch.from > position.offset) position.source = 'log';
        else if (batch.nextOffset <= position.offset) continue;
        // Fetch the batch from the log if the search may not filter it on this thread. For example, the batch may exceed the thread's size
        // limit, or the client may be over its quota.
        else if (this.#options.search !== undefined && !this.#mayCompare(batch)) position.source = 'log';
        else return { position, batch };
      }
    }
    return undefined;
  }

  #mayCompare({ bytes, records }: TopicBatch): boolean {
    // Do not filter schema-encoded records on this thread, because even a small record can be slow to decode.
    if (this.#options.search?.schemas?.isActive && records.some(namesSchema)) return false;
    this.#comparedBytes += bytes;
    return this.#comparedBytes <= maxComparedBytes && this.#log.throttledUntil <= this.#options.cluster.clock.monotonic();
  }

  /** Applies the search filter to records from the `TopicTail`. Returns whether each record matches, or undefined if there is no filter. */
  #compare(records: readonly LogRecord[]): boolean[] | undefined {
    const { search, cluster } = this.#options;
    if (search === undefined) return undefined;
    const startedAt = cluster.clock.monotonic();
    const matches = records.map((record) => search.filter.matches(record));
    const now = cluster.clock.monotonic();
    const bytes = records.reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0), 0);
    this.#log.throttledUntil = now + search.quota.countSearch(bytes, now - startedAt);
    return matches;
  }

  /**
   * Switches a partition back to direct fetches if the shared `TopicTail` no longer has the records at this reader's position. Also adds
   * new partitions of the topic.
   */
  #checkTail(topic: ReadTopic, tail: TopicTail): void {
    topic.revision = tail.revision;
    topic.nextSequence = Math.max(topic.nextSequence, tail.firstSequence);
    for (const position of topic.partitions) if (position.source === 'tail' && !tail.covers(position)) position.source = 'log';
    this.#addNewPartitions(topic, tail.topic);
  }

  /** Waits until a monotonic time, and then lets the reader fetch all partitions again. */
  async #poll(at: number): Promise<void> {
    await this.#wait(at);
    for (const topic of this.#topics) {
      for (const position of topic.partitions) position.source = 'log';
      this.#addNewPartitions(topic, this.#options.cluster.metadata.topics.byId(topic.id) ?? topic.known);
    }
  }

  #addNewPartitions(topic: ReadTopic, { partitions }: KnownTopic): void {
    if (!this.#options.includesNewPartitions) return;
    for (const { partition } of partitions) {
      if (findPosition(topic.partitions, partition) !== undefined) continue;
      const position = createPosition(topic, { partition, offset: 0n, leaderEpoch: -1 });
      topic.partitions.push(position);
      this.#queue.add(position);
    }
  }

  /** Waits until a shared `TopicTail` has new records, or until the monotonic time `until`. */
  async #wait(until: number): Promise<void> {
    const { clock } = this.#options.cluster;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const timer = clock.after(Math.max(0, until - clock.monotonic()), resolve);
    for (const { tail } of this.#topics) tail?.wait(resolve);
    await promise;
    timer.cancel();
    this.#wake = undefined;
    for (const { tail } of this.#topics) tail?.stopWaiting(resolve);
    // A `TopicTail` wakes all its readers at once, so spread their work over several ticks of the event loop.
    await this.#options.tails.scheduler.pause();
  }
}
