import assert from 'node:assert/strict';
import type { MetadataImage, PartitionImage } from '#metadata';
import { Backoff, backoffs, type Clock, ignoreError, type Logger, LogLimiter } from '#platform';
import { KafkaError } from '#protocol';
import {
  type Copy,
  CorruptLogError,
  type DamagedRange,
  describeOffsets,
  findUncovered,
  type LogDirectory,
  NoSpaceError,
  type OffsetRange,
  type PartitionLog,
  type Patch,
  readCopy,
  verifyCopy,
} from '#storage';
import { listFirst } from '#text';
import { Semaphore } from '#util';
import type { LocalPartitions } from './local-partitions.ts';

/**
 * The maximum number of bytes that one repair fetches into memory. If the damage is larger, the segment is repaired in several rewrites.
 */
const maxPatchBytes = 32 * 1024 * 1024;
const noCopy: Copy = { startOffset: -1n, endOffset: -1n, records: Buffer.alloc(0), purgedOffset: 0n };

export interface PartitionRange extends OffsetRange {
  readonly topicId: string;
  readonly partition: number;
}

/** A ReadIntactBatches request. */
type WantedRange = PartitionRange & { readonly isCommitted: boolean };
type ReplicaCopy = Copy & { readonly intactEndOffset: bigint };

/**
 * The sources of intact batches for a repair: the other replicas and the bucket. A method throws if it cannot reach its source. The caller
 * must then assume that the source may still have the batches.
 */
export interface CopySources {
  readReplica(brokerId: number, wanted: WantedRange): Promise<ReplicaCopy>;
  /**
   * Yields the batches that the bucket has for the range. The bucket may hold several diverged versions of the partition's log.
   * So the caller must verify that the batches match the local log.
   */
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

/**
 * Maps each reason for a blocked repair to advice for the operator. The reasons are in order of priority. Only the advice for `noCopy` may
 * suggest that the operator accept data loss.
 */
const remedies = {
  filledDisk: 'Free some space, or raise the quota of the data directory',
  failed: 'Fix that: the broker keeps retrying',
  unreadable: 'Fix that: the broker keeps retrying',
  down: 'Start it. If its disk is lost, start it with a new data directory',
  pending: 'Wait a few seconds',
  refused: 'See "A corrupt partition" in docs/operating/lost-disks.md',
  noCopy: 'Restore the segment file, or give up these offsets with "topic recover"',
};

/** Why a damaged range is not repaired yet. */
interface Obstacle {
  readonly kind: keyof typeof remedies;
  readonly cause: string;
}

const pending: Obstacle = { kind: 'pending', cause: 'the broker is looking for a copy' };

function mostRelevant(obstacles: readonly Obstacle[]): Obstacle | undefined {
  return Object.keys(remedies).flatMap((kind) => obstacles.filter((obstacle) => obstacle.kind === kind))[0];
}

/** The result of asking the other replicas and the bucket for intact batches of one damaged range. */
interface Search {
  readonly patches: Patch[];
  bytes: number;
  /** One item for each source (replica or bucket) that did not respond, or whose batches were rejected as unsafe to use. */
  readonly obstacles: Obstacle[];
  /**
   * The id of a broker whose log has no known damage. If the damaged range cannot be repaired in place, this replica can copy the whole log
   * from that broker.
   */
  replacement?: number;
}

/**
 * Repairs the damaged ranges in this broker's logs, with intact batches from the other replicas or from the bucket. Also serves intact
 * batches to other brokers for their repairs.
 */
export class RangeRepairs {
  readonly #options: RangeRepairsOptions;
  readonly #work = new Semaphore(1);
  readonly #retries = new WeakMap<DamagedRange, { readonly backoff: Backoff; readonly at: number; readonly obstacle: Obstacle }>();
  readonly #warnings: LogLimiter;
  #isRunning = false;

  constructor(options: RangeRepairsOptions) {
    this.#options = options;
    this.#warnings = new LogLimiter(options.clock, { intervalMs: 60_000 });
  }

  /** Describes the damaged ranges and the most relevant remedy for the operator; undefined if there is no damage. */
  describe(): string | undefined {
    const ranges = this.list();
    const obstacle = mostRelevant(ranges);
    const names = ranges.map((range) => `${describeOffsets(range)} of ${range.partition}`);
    return obstacle && `${listFirst(names, 3)} are damaged, and not repaired yet: ${obstacle.cause}. ${remedies[obstacle.kind]}`;
  }

  /** Returns the damaged ranges for DescribeLogDirs, each with the reason why it is not repaired yet. */
  list() {
    return this.#options.logDirectory.damagedLogs.all.flatMap(({ name: partition, segments }) =>
      segments.damagedRanges.map((range) => {
        const { startOffset, endOffset, undecidedFrom: undecidedOffset = startOffset } = range;
        const { kind, cause } = this.#retries.get(range)?.obstacle ?? pending;
        const canGiveUp = kind !== 'filledDisk' && kind !== 'failed' && kind !== 'unreadable';
        return { partition, startOffset, endOffset, undecidedOffset, kind, cause, remedy: remedies[kind], canGiveUp };
      }),
    );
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

  /**
   * Handles ReadIntactBatches. If the online log lacks the batches, also searches this broker's corrupt and quarantined logs, because they
   * may have the only copy.
   * @throws KafkaError UNKNOWN_TOPIC_ID, or the errors of {@link readCopy}
   * @throws DiskError if a search fails for a transient reason
   */
  async read(wanted: WantedRange): Promise<ReplicaCopy> {
    const { logDirectory, image } = this.#options;
    const topic = image()?.topics.byId(wanted.topicId);
    if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID');
    const name = `${topic.name}-${wanted.partition}`;
    const log = logDirectory.partition(topic.name, wanted.partition);
    const isUsable = log?.topicId === topic.id && log.failure === undefined;
    let copy = isUsable ? await readCopy(log, wanted) : undefined;
    if (copy === undefined && wanted.isCommitted) {
      // Skip quarantined logs that have diverged from the partition's current log (`keptFor` is set). Their records are useless for a
      // repair.
      const quarantined = logDirectory.quarantine.items.filter(({ partition, keptFor }) => partition === name && keptFor === undefined);
      const failed = isUsable ? [] : [`${logDirectory.path}/${name}`];
      copy = await logDirectory.damagedLogs.searchFiles([...failed, ...quarantined.map(({ path }) => path)], wanted);
    }
    const isIntact = isUsable && log.segments.damagedRanges.length === 0 && logDirectory.findMissingOffsets(log) === undefined;
    return { ...(copy ?? noCopy), intactEndOffset: isIntact ? log.logEndOffset : -1n };
  }

  /**
   * Handles GiveUpRange on the partition leader: accepts the loss of a damaged range, and replaces the range with empty batches. Before
   * that, the leader asks the other replicas and the bucket once more for intact batches. Followers with the same damage later copy the
   * empty batches from the leader.
   * @throws KafkaError INVALID_REQUEST if the damaged range has changed, or if intact batches were found; REPLICA_NOT_AVAILABLE if a live
   * replica or the bucket cannot be read
   * @throws the errors of `Partition.checkLeader` and `DamagedLogs.giveUp`
   */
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
      const { patches, obstacles, replacement } = await this.#search(log, range);
      if (patches.length > 0) await this.#apply(log, [range], patches);
      if (patches.length > 0 || replacement !== undefined) throw changed();
      const unreadable = obstacles.find(({ kind }) => kind === 'unreadable');
      if (unreadable !== undefined) throw new KafkaError('REPLICA_NOT_AVAILABLE', unreadable.cause);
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
      let obstacle = pending;
      try {
        logDirectory.damagedLogs.checkAgain(log);
        if (damage.all.length > 0) obstacle = (await this.#repairSegment(log, damage.all)) ?? pending;
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        obstacle = { kind: error instanceof NoSpaceError ? 'filledDisk' : 'failed', cause: error.message };
      }
      if (obstacle !== pending && this.#warnings.admit(`${log.name} ${obstacle.kind}`))
        logger.warn({ partition: log.name }, `could not repair damaged offsets: ${obstacle.cause}. ${remedies[obstacle.kind]}`);
      for (const range of damage.all) {
        const last = this.#retries.get(range);
        const policy = obstacle.kind === 'filledDisk' ? backoffs.filledDisk : backoffs.external;
        const backoff = last?.obstacle.kind === obstacle.kind ? last.backoff : new Backoff(policy);
        this.#retries.set(range, { backoff, at: clock.monotonic() + backoff.nextDelayMs(), obstacle });
      }
    }
    if (isOpen) log.producers.stopWaitingForRepair();
  }

  /**
   * Makes one attempt to repair the damaged ranges of a segment.
   * @returns the reason why the repair is blocked, or undefined if the attempt has made progress
   */
  async #repairSegment(log: PartitionLog, ranges: readonly DamagedRange[]): Promise<Obstacle | undefined> {
    const first = ranges[0]!;
    if (first.endOffset <= log.logStartOffset) {
      // The range is below the log start offset, so replace it with empty batches without asking an operator. Its records are already
      // deleted, so nothing is lost.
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
    const replacement = searches.find((search) => search.replacement !== undefined)?.replacement;
    const cause = `no replica or bucket has ${describeOffsets(first)} (${first.fault})`;
    if (replacement === undefined || !this.#canReplace(log, replacement) || !log.segments.damagedRanges.includes(first))
      return mostRelevant(searches.flatMap(({ obstacles }) => obstacles)) ?? { kind: 'noCopy', cause };
    assert(replacement !== this.#options.nodeId, `${log.name} would be discarded although no other replica can replace it (P5)`);
    // No patch fits, but the broker `replacement` has an intact log. As a last resort, discard the local log and replicate it again.
    log.markCorrupt(new CorruptLogError(log.directory, `${first.fault}. No copy fits into this log: copying the whole log again`));
    return undefined;
  }

  async #apply(log: PartitionLog, ranges: readonly DamagedRange[], patches: readonly Patch[]): Promise<void> {
    const { logDirectory, logger, partitions } = this.#options;
    await logDirectory.damagedLogs.repair(log, ranges, patches);
    logger.warn({ partition: log.name }, `repaired the damaged ${patches.map(describeOffsets).join(', ')}`);
    partitions.replica(log.topic, log.partition)?.changes.notifyAll();
  }

  /**
   * Searches for intact batches of a damaged range. Asks the leader first, then the other replicas, and then the bucket. Each source is
   * asked only for the offsets that are still missing.
   */
  async #search(log: PartitionLog, range: DamagedRange): Promise<Search> {
    const { nodeId, copies, image } = this.#options;
    const { topicId, partition, epochs, compaction } = log;
    const search: Search = { patches: [], bytes: 0, obstacles: [] };
    const state = this.#imageOf(log);
    if (copies === undefined || state === undefined) return search;
    const replica = this.#options.partitions.replica(log.topic, partition)!;
    // Followers cannot fetch past damage in the leader's log, so the high watermark may never reach this range.
    // The leader therefore treats every range as committed. That is safe, because a leader never truncates its log.
    const isCommitted = range.endOffset <= log.highWatermark || state.leader === nodeId;
    if (!isCommitted) search.obstacles.push(pending);
    const missing = () => (search.bytes < maxPatchBytes ? findUncovered(range, search.patches) : []);
    const accept = (source: string, copy: Copy) => {
      const local = { epochs, hasGaps: compaction.hasGaps, purgedOffset: log.purgedTombstones.endOffset };
      const parts =
        search.patches.length === 0 ? [range] : missing().map((part) => ({ ...part, head: undefined, originalBytes: undefined }));
      const verdicts = parts.flatMap((part) => verifyCopy(copy, part, local) ?? []);
      const patches = verdicts.filter((verdict) => typeof verdict !== 'string');
      const refusal = verdicts.find((verdict) => typeof verdict === 'string');
      if (refusal) search.obstacles.push({ kind: 'refused', cause: `${source} has a copy of ${describeOffsets(range)}, but ${refusal}` });
      search.patches.push(...patches);
      if (patches.length > 0) search.bytes += copy.records.length;
      return patches.length > 0;
    };
    // `from === to` means that whole segments are missing. A repair would put all their batches into one segment, which could exceed 2 GiB.
    // So if too much is missing, a follower replicates the whole log again instead.
    const isTooLarge = () => range.from === range.to && search.bytes >= maxPatchBytes && state.leader !== nodeId;
    const askReplica = async (brokerId: number) => {
      for (let { startOffset, endOffset } of missing()) {
        while (startOffset < endOffset && missing().length > 0) {
          const copy = await copies.readReplica(brokerId, { topicId, partition, startOffset, endOffset, isCommitted });
          const isFound = copy.endOffset > startOffset;
          const needsWholeLog = isFound && (!accept(`broker ${brokerId}`, copy) || isTooLarge());
          const hasCommitted = copy.intactEndOffset >= (state.leader === nodeId ? replica.maxCommittedOffset : 0n);
          if (needsWholeLog && hasCommitted && this.#canReplace(log, brokerId)) search.replacement = brokerId;
          startOffset = isFound ? copy.endOffset : endOffset;
        }
      }
    };
    const askBucket = async () => {
      for await (const copy of copies.readBucket({ topicId, partition, ...missing()[0]!, endOffset: range.endOffset })) {
        // Another replica may have uploaded these batches after its log cleaner had removed tombstones from them.
        // So if the partition has several replicas, assume that tombstones may be missing anywhere in this copy.
        accept('the bucket', { ...copy, purgedOffset: state.replicas.length > 1 ? copy.endOffset : 0n });
        if (missing().length === 0) return;
      }
    };
    const noteFailureOf = (source: string, kind: 'unreadable' | 'down') => (error: unknown) => {
      ignoreError(error);
      const problem = kind === 'down' ? 'is down' : `cannot be read: ${(error as Error).message}`;
      search.obstacles.push({ kind, cause: `${source} may have ${describeOffsets(range)}, but ${problem}` });
    };
    for (const id of new Set([state.leader, ...state.replicas].filter((each) => each !== nodeId && each !== -1))) {
      // Ask fenced brokers too. A broker may be fenced only because its disk is full, and can then still serve reads.
      const isLive = image()?.brokers.get(id)?.fenced === false;
      await askReplica(id).catch(noteFailureOf(`broker ${id}`, isLive ? 'unreadable' : 'down'));
    }
    if (missing().length > 0) await askBucket().catch(noteFailureOf('the bucket', 'unreadable'));
    return isTooLarge() && search.replacement !== undefined ? { ...search, patches: [] } : search;
  }

  /**
   * Whether the given broker is live and has all committed records. If so, this replica can discard its damaged log, and the partition
   * still has a leader.
   */
  #canReplace(log: PartitionLog, brokerId: number): boolean {
    const { nodeId, image } = this.#options;
    const state = this.#imageOf(log);
    if (state === undefined || image()?.brokers.get(brokerId)?.fenced !== false) return false;
    return state.leader === nodeId ? [...state.isr, ...state.elr].includes(brokerId) : state.leader === brokerId;
  }

  /** Returns the metadata of the partition that a log belongs to. Returns undefined if no open replica uses the log. */
  #imageOf(log: PartitionLog): PartitionImage | undefined {
    const { partitions, image } = this.#options;
    const replica = partitions.replica(log.topic, log.partition);
    return replica?.log === log && !replica.isClosed ? image()?.topics.byId(log.topicId)?.partitions[log.partition] : undefined;
  }
}
