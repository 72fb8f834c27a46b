import type { Broker } from '#broker';
import type { MetadataImage } from '#metadata';
import { findingRows, type PartitionLog } from '#storage';
import { sizeLimitDiskBytes, totalSizeConfig } from '../plan/draw-size-limit-plan.ts';
import type { BrokerPlan } from '../plan/plan.ts';
import type { ClusterObserver, SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';
import type { CommittedOffsets } from './committed-offsets.ts';
import { partitionKeyOf } from './transaction-history.ts';

/** A topic keeps its equal share of the limit, as if there were at least this many topics. No plan has more. */
const minTopicCount = 20;
/** After an ordinary crash, recovery sets unfinished writes aside with these reasons. The replica stays. */
const crashTraces = Object.values(findingRows).flatMap(({ isNormal, means }) => (isNormal ? [means] : []));

export interface AllowedDeletionsOptions {
  readonly brokers: readonly BrokerPlan[];
  readonly committed: CommittedOffsets;
  /** The end offset of a partition in the bucket. Undefined without a bucket. */
  readonly uploadedEnd: ((log: PartitionLog) => bigint) | undefined;
  count(what: string): void;
}

/** A broker process, with the metadata images whose configs may be in force: the last one that it has applied, and all later ones. */
interface WatchedBroker {
  readonly name: string;
  readonly broker: Broker;
  images: MetadataImage[];
}

/**
 * Checks each rise of a log start offset (S21, S22). A replica may follow a leader's log start offset. Any other rise needs the limit of its
 * own broker, so use this only if nothing else deletes records. The checker computes no caps: it judges the sizes that a deletion leaves.
 */
export class AllowedDeletionsChecker implements ClusterObserver {
  readonly #options: AllowedDeletionsOptions;
  readonly #brokers = new Map<string, WatchedBroker>();
  readonly #watchedLogs = new WeakSet<PartitionLog>();
  /** The highest log start offset that a leader has had, by partition. */
  readonly #leaderStarts = new Map<string, bigint>();
  /** The highest log start offset that a broker's own limit has allowed, by host and partition. */
  readonly #ownStarts = new Map<string, bigint>();
  /** Is thrown after the event, because the broker would handle an error in one of its calls. */
  #violation: Violation | undefined;

  constructor(options: AllowedDeletionsOptions) {
    this.#options = options;
  }

  /** Whether a limit has deleted any records. */
  get hasDeleted(): boolean {
    return this.#ownStarts.size > 0;
  }

  brokerOpened(name: string, broker: Broker): void {
    const watched: WatchedBroker = { name, broker, images: [] };
    this.#brokers.set(name, watched);
    const { replicaManager } = broker;
    const apply = replicaManager.apply.bind(replicaManager);
    replicaManager.apply = (image, delta) => {
      watched.images = [...watched.images.filter(({ offset }) => offset >= replicaManager.appliedOffset), image];
      apply(image, delta);
    };
    this.#checkLogs(watched);
  }

  /** A follower does not warn if it keeps a copy of the uncommitted records that it truncates after a crash. */
  warningLogged({ directory }: { directory?: string }, message: string): void {
    const isQuarantine = directory?.endsWith('-stray') && !crashTraces.some((trace) => message.endsWith(trace));
    if (isQuarantine || message.includes('records were lost')) this.#violation ??= new Violation('S22', `a broker warns: ${message}`);
  }

  afterEvent(_cluster: SimulatedCluster, member: SimulatedHost | undefined): void {
    if (member !== undefined) this.#checkLogs(this.#brokers.get(member.name)!);
    if (this.#violation !== undefined) throw this.#violation;
  }

  #checkLogs(watched: WatchedBroker): void {
    const { name, broker } = watched;
    const { logDirectory } = broker.telemetry.services;
    const [loss] = logDirectory.quarantine.losses;
    if (loss !== undefined) this.#violation ??= new Violation('S22', `${name} reports a loss in ${loss.partition}: ${loss.reason}`);
    for (const log of logDirectory.partitions()) {
      if (log.strict) continue;
      if (!this.#watchedLogs.has(log)) this.#watchDeletions(watched, log);
      const { logStartOffset, topic, topicId, partition } = log;
      if (logStartOffset === 0n) continue;
      const key = partitionKeyOf(topicId, partition);
      if (logStartOffset <= (this.#leaderStarts.get(key) ?? 0n)) continue;
      if (logStartOffset > (this.#ownStarts.get(`${name} ${key}`) ?? 0n))
        this.#violation ??= new Violation(
          'S21',
          `${log.name} starts at ${logStartOffset} on ${name}, without a leader or a limit as the cause`,
        );
      if (broker.partitions.replica(topic, partition)?.leader !== undefined) this.#leaderStarts.set(key, logStartOffset);
    }
  }

  #watchDeletions(watched: WatchedBroker, log: PartitionLog): void {
    this.#watchedLogs.add(log);
    const key = partitionKeyOf(log.topicId, log.partition);
    const ownKey = `${watched.name} ${key}`;
    const increment = log.incrementLogStartOffset.bind(log);
    log.incrementLogStartOffset = (offset) => {
      if (offset > log.logStartOffset && offset > (this.#leaderStarts.get(key) ?? 0n)) {
        const objection = this.#findObjection(watched, log, offset);
        if (objection !== undefined)
          this.#violation ??= new Violation('S21', `${watched.name} deletes ${log.name} below offset ${offset}, but ${objection}`);
        if (offset > (this.#ownStarts.get(ownKey) ?? 0n)) this.#ownStarts.set(ownKey, offset);
        const isLeader = watched.broker.partitions.replica(log.topic, log.partition)?.leader !== undefined;
        this.#options.count(`deletions by the limit of a ${isLeader ? 'leader' : 'follower'}`);
        this.#options.count(`deletions in the topic ${log.topic}`);
      }
      return increment(offset);
    };
  }

  /** Says why the limit must not delete the records below this offset now. */
  #findObjection(watched: WatchedBroker, log: PartitionLog, offset: bigint): string | undefined {
    const { committed, uploadedEnd } = this.#options;
    const { appliedOffset } = watched.broker.replicaManager;
    if (appliedOffset < 0n) return 'it does not know the configs yet';
    if (offset > committed.highWatermarkOf(log.topicId, log.partition)) return 'not all of these records are committed';
    const uploaded = uploadedEnd?.(log) ?? offset;
    if (uploaded < offset) return `the bucket ends at ${uploaded}`;
    const objections = watched.images
      .filter((image) => image.offset >= appliedOffset)
      .map((image) => explainProtection(image, log.topic) ?? this.#findSizeObjection(watched, image, log, offset));
    return objections.includes(undefined) ? undefined : objections.at(-1);
  }

  #findSizeObjection({ broker }: WatchedBroker, image: MetadataImage, log: PartitionLog, offset: bigint): string | undefined {
    const { nodeId } = broker.raft;
    const dynamic = (name: string) => image.configs.of('broker', name).get(totalSizeConfig);
    const limit = dynamic(String(nodeId)) ?? dynamic('') ?? this.#options.brokers[nodeId - 1]!.properties?.[totalSizeConfig] ?? '-1';
    if (limit === '-1') return 'it has no limit';
    const limitBytes = Math.floor(Number.parseFloat(limit) * (limit.endsWith('%') ? sizeLimitDiskBytes / 100 : 1024));
    const sizes = new Map<string, number>();
    for (const each of broker.telemetry.services.logDirectory.partitions())
      sizes.set(each.topic, (sizes.get(each.topic) ?? 0) + bytesFrom(each, each === log ? offset : each.logStartOffset));
    const sumUpTo = (most: number) =>
      [...sizes].reduce((sum, [topic, bytes]) => sum + (explainProtection(image, topic) ? bytes : Math.min(bytes, most)), 0);
    const [topicBytes, totalBytes] = [sizes.get(log.topic)!, sumUpTo(Number.POSITIVE_INFINITY)];
    if (totalBytes < limitBytes) return `that leaves ${totalBytes} bytes in all logs, and its limit is ${limit}`;
    if (sumUpTo(topicBytes) < limitBytes)
      return `that leaves ${topicBytes} bytes in the topic, and larger topics can make room for ${limit}`;
    if (topicBytes * minTopicCount < limitBytes) return `that leaves ${topicBytes} bytes in the topic, less than its share of ${limit}`;
    return undefined;
  }
}

/** Says why no limit may shorten a topic. Plans set these configs only on topics, never as defaults of a broker. */
function explainProtection(image: MetadataImage, topic: string): string | undefined {
  const configs = image.configs.of('topic', topic);
  if (topic.startsWith('__')) return 'the topic is internal';
  if (configs.get('cleanup.policy') === 'compact') return 'the topic is only compacted';
  return configs.get('retention.ms') === '-1' ? 'the topic has retention.ms=-1' : undefined;
}

/** The size of the segments that have records at or after an offset. */
function bytesFrom({ segments: { list }, logEndOffset }: PartitionLog, offset: bigint): number {
  return list.reduce((sum, { size }, index) => sum + ((list[index + 1]?.baseOffset ?? logEndOffset) > offset ? size : 0), 0);
}
