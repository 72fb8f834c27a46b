import type { MetadataImage, PartitionImage } from '#metadata';
import { listFirst } from '#notation';
import { Backoff, backoffs, type Clock, ignoreError, type Logger, LogLimiter, Semaphore } from '#platform';
import { KafkaError } from '#protocol';
import {
  type Copy,
  CorruptLogError,
  type DamagedRange,
  describeOffsets,
  findUncovered,
  type LogDirectory,
  type OffsetRange,
  type PartitionLog,
  type Patch,
  readCopy,
  verifyCopy,
} from '#storage';
import type { LocalPartitions } from './local-partitions.ts';

/** Limits the memory of one repair. Larger damage takes several rewrites of its segment. */
const maxPatchBytes = 32 * 1024 * 1024;
const noCopy: Copy = { startOffset: -1n, endOffset: -1n, records: Buffer.alloc(0), purgedOffset: 0n };

export interface PartitionRange extends OffsetRange {
  readonly topicId: string;
  readonly partition: number;
}

/** The fields are those of ReadIntactBatches. */
type WantedRange = PartitionRange & { readonly isCommitted: boolean };
type ReplicaCopy = Copy & { readonly intactEndOffset: bigint };

/** The other copies of a log. A method throws if it is unknown what the source has. */
export interface CopySources {
  readReplica(brokerId: number, wanted: WantedRange): Promise<ReplicaCopy>;
  /** Returns what each history of the partition has of the range. */
  readBucket(wanted: PartitionRange): AsyncIterable<Omit<Copy, 'purgedOffset'>> | readonly [];
}

export interface RangeRepairsOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly logDirectory: LogDirectory;
  readonly partitions: LocalPartitions;
  readonly copies?: CopySources;
  readonly image: () => MetadataImage | undefined;
}

/** What the sources have of a damaged range. */
interface Search {
  readonly patches: Patch[];
  bytes: number;
  /** Why a live source has not said what it has. */
  unknown?: string;
  /** An eligible replica without known damage whose log cannot patch this one, but can replace it. */
  replacement?: number;
}

/** Repairs the damaged ranges of this broker's replicas from the other replicas and the bucket, and serves their repairs. */
export class RangeRepairs {
  readonly #options: RangeRepairsOptions;
  readonly #work = new Semaphore(1);
  readonly #retries = new WeakMap<DamagedRange, { readonly backoff: Backoff; readonly at: number }>();
  readonly #warnings: LogLimiter;
  #isRunning = false;

  constructor(options: RangeRepairsOptions) {
    this.#options = options;
    this.#warnings = new LogLimiter(options.clock, { intervalMs: 60_000 });
  }

  /** Names the damaged ranges; undefined if there are none. */
  describe(): string | undefined {
    const ranges = this.#options.logDirectory.damagedLogs.all.flatMap(({ name, segments }) =>
      segments.damagedRanges.map((range) => `${describeOffsets(range)} of ${name}`),
    );
    if (ranges.length === 0) return undefined;
    return `${listFirst(ranges, 3)} are damaged, and not repaired yet. Start all brokers. If no copy is left, run "topic recover"`;
  }

  /** Tries the repairs whose backoff has ended. Call it periodically. */
  async repairDue(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      for (const log of this.#options.logDirectory.damagedLogs.all) await this.#work.run(() => this.#repairLog(log));
    } finally {
      this.#isRunning = false;
    }
  }

  /** ReadIntactBatches. A corrupt log is searched too, even after it was set aside, because it may have the only copy. @throws KafkaError */
  async read(wanted: WantedRange): Promise<ReplicaCopy> {
    const { logDirectory, image } = this.#options;
    const topic = image()?.topics.byId(wanted.topicId);
    if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID');
    const name = `${topic.name}-${wanted.partition}`;
    const log = logDirectory.partition(topic.name, wanted.partition);
    const isUsable = log?.topicId === topic.id && log.failure === undefined;
    let copy = isUsable ? await readCopy(log, wanted) : undefined;
    if (copy === undefined && wanted.isCommitted) {
      // A directory that is kept has another history.
      const setAside = logDirectory.setAside.items.filter(({ partition, keptFor }) => partition === name && keptFor === undefined);
      const failed = isUsable ? [] : [`${logDirectory.path}/${name}`];
      copy = await logDirectory.damagedLogs.searchFiles([...failed, ...setAside.map(({ path }) => path)], wanted);
    }
    const isIntact = isUsable && log.segments.damagedRanges.length === 0 && logDirectory.findMissingOffsets(log) === undefined;
    return { ...(copy ?? noCopy), intactEndOffset: isIntact ? log.logEndOffset : -1n };
  }

  /** GiveUpRange. Followers with the same damage then get the empty batches as their repair. @throws KafkaError */
  giveUp(request: PartitionRange & { readonly leaderEpoch: number }): Promise<void> {
    const { logDirectory, partitions, logger } = this.#options;
    const changed = () => new KafkaError('INVALID_REQUEST', 'the damage has changed, or a copy was found. Run the command again');
    return this.#work.run(async () => {
      const log = logDirectory.damagedLogs.all.find(
        ({ topicId, partition }) => topicId === request.topicId && partition === request.partition,
      );
      if (log === undefined || this.#imageOf(log) === undefined) throw changed();
      const replica = partitions.replica(log.topic, log.partition)!;
      replica.checkLeader(request.leaderEpoch);
      logDirectory.damagedLogs.checkAgain(log);
      const range = log.segments.damagedRanges.find(({ startOffset }) => startOffset === request.startOffset);
      if (range?.endOffset !== request.endOffset) throw changed();
      const { patches, unknown, replacement } = await this.#search(log, range);
      if (patches.length > 0) await this.#apply(log, [range], patches);
      if (patches.length > 0 || replacement !== undefined) throw changed();
      if (unknown !== undefined) throw new KafkaError('REPLICA_NOT_AVAILABLE', unknown);
      replica.checkLeader(request.leaderEpoch);
      await logDirectory.damagedLogs.giveUp(log, range);
      logger.warn({ partition: log.name }, `an operator has given up the damaged ${describeOffsets(range)}: their records are lost`);
      replica.changes.notifyAll();
    });
  }

  async #repairLog(log: PartitionLog): Promise<void> {
    const { clock, logger, logDirectory } = this.#options;
    const isOpen = this.#imageOf(log) !== undefined;
    for (const { damage } of log.segments.list) {
      const isDue = damage.all.some((range) => (this.#retries.get(range)?.at ?? 0) <= clock.monotonic());
      if (!isDue || this.#imageOf(log) === undefined) continue;
      let problem: string | undefined;
      try {
        logDirectory.damagedLogs.checkAgain(log);
        if (damage.all.length > 0) problem = await this.#repairSegment(log, damage.all);
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        problem = error.message;
      }
      if (problem !== undefined && this.#warnings.admit(log.name))
        logger.warn({ partition: log.name }, `could not repair damaged offsets, still retrying: ${problem}`);
      for (const range of damage.all) {
        const backoff = this.#retries.get(range)?.backoff ?? new Backoff(backoffs.external);
        this.#retries.set(range, { backoff, at: clock.monotonic() + backoff.nextDelayMs() });
      }
    }
    if (isOpen) log.producers.stopWaitingForRepair();
  }

  /** @returns why nothing was repaired */
  async #repairSegment(log: PartitionLog, ranges: readonly DamagedRange[]): Promise<string | undefined> {
    const first = ranges[0]!;
    if (first.endOffset <= log.logStartOffset) {
      // These records were deleted, so nothing is lost.
      await this.#options.logDirectory.damagedLogs.giveUp(log, first);
      return undefined;
    }
    const searches: Search[] = [];
    for (const range of ranges)
      if (searches.reduce((sum, { bytes }) => sum + bytes, 0) < maxPatchBytes) searches.push(await this.#search(log, range));
    const patches = searches.flatMap((search) => search.patches);
    if (patches.length > 0) {
      await this.#apply(log, ranges, patches);
      return undefined;
    }
    const { replacement, unknown } = searches[0]!;
    if (replacement === undefined || !this.#canReplace(log, replacement) || !log.segments.damagedRanges.includes(first))
      return unknown ?? `no live replica or bucket has ${describeOffsets(first)}. If no other broker can return, run "topic recover"`;
    log.markCorrupt(new CorruptLogError(log.directory, `${first.fault}. No copy fits into this log: copying the whole log again`));
    return undefined;
  }

  async #apply(log: PartitionLog, ranges: readonly DamagedRange[], patches: readonly Patch[]): Promise<void> {
    const { logDirectory, logger, partitions } = this.#options;
    await logDirectory.damagedLogs.repair(log, ranges, patches);
    logger.warn({ partition: log.name }, `repaired the damaged ${patches.map(describeOffsets).join(', ')}`);
    partitions.replica(log.topic, log.partition)?.changes.notifyAll();
  }

  /** Asks each source for the offsets that the earlier ones lack. */
  async #search(log: PartitionLog, range: DamagedRange): Promise<Search> {
    const { nodeId, copies, image } = this.#options;
    const { topicId, partition, epochs, compaction } = log;
    const search: Search = { patches: [], bytes: 0 };
    const state = this.#imageOf(log);
    if (copies === undefined || state === undefined) return search;
    const replica = this.#options.partitions.replica(log.topic, partition)!;
    // A leader commits all its records. Its high watermark cannot show that while the damage stops its followers.
    const isCommitted = range.endOffset <= log.highWatermark || state.leader === nodeId;
    const missing = () => (search.bytes < maxPatchBytes ? findUncovered(range, search.patches) : []);
    const accept = (copy: Copy) => {
      const local = { epochs, hasGaps: compaction.hasGaps, purgedOffset: log.purgedTombstones.endOffset };
      const parts =
        search.patches.length === 0 ? [range] : missing().map((part) => ({ ...part, head: undefined, originalBytes: undefined }));
      const patches = parts.flatMap((part) => verifyCopy(copy, part, local) ?? []);
      search.patches.push(...patches);
      if (patches.length > 0) search.bytes += copy.records.length;
      return patches.length > 0;
    };
    const askReplica = async (brokerId: number) => {
      for (let { startOffset, endOffset } of missing()) {
        while (startOffset < endOffset && missing().length > 0) {
          const copy = await copies.readReplica(brokerId, { topicId, partition, startOffset, endOffset, isCommitted });
          const isFound = copy.endOffset > startOffset;
          const needsWholeLog = isFound && !accept(copy);
          const hasCommitted = copy.intactEndOffset >= (state.leader === nodeId ? replica.maxCommittedOffset : 0n);
          if (needsWholeLog && hasCommitted && this.#canReplace(log, brokerId)) search.replacement = brokerId;
          startOffset = isFound ? copy.endOffset : endOffset;
        }
      }
    };
    const askBucket = async () => {
      for await (const copy of copies.readBucket({ topicId, partition, ...missing()[0]!, endOffset: range.endOffset })) {
        // Another replica may have purged tombstones before it was uploaded.
        accept({ ...copy, purgedOffset: state.replicas.length > 1 ? copy.endOffset : 0n });
        if (missing().length === 0) return;
      }
    };
    const noteFailureOf = (source: string) => (error: unknown) => {
      ignoreError(error);
      search.unknown ??= `${source} may have ${describeOffsets(range)}, but cannot be read: ${(error as Error).message}`;
    };
    for (const id of state.replicas.filter((each) => each !== nodeId)) {
      // Ask a fenced broker too, because it may only have a full disk.
      const isLive = image()?.brokers.get(id)?.fenced === false;
      await askReplica(id).catch(isLive ? noteFailureOf(`broker ${id}`) : ignoreError);
    }
    if (missing().length > 0) await askBucket().catch(noteFailureOf('the bucket'));
    return search;
  }

  /** Whether a broker has all committed records, so that the partition has a leader without this log. */
  #canReplace(log: PartitionLog, brokerId: number): boolean {
    const { nodeId, image } = this.#options;
    const state = this.#imageOf(log);
    if (state === undefined || image()?.brokers.get(brokerId)?.fenced !== false) return false;
    return state.leader === nodeId ? [...state.isr, ...state.elr].includes(brokerId) : state.leader === brokerId;
  }

  /** Undefined unless the log belongs to an open replica. */
  #imageOf(log: PartitionLog): PartitionImage | undefined {
    const { partitions, image } = this.#options;
    const replica = partitions.replica(log.topic, log.partition);
    return replica?.log === log && !replica.isClosed ? image()?.topics.byId(log.topicId)?.partitions[log.partition] : undefined;
  }
}
