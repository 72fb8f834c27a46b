/** The planner's working copy of a layout. It keeps the load of each broker up to date, and can undo changes. */
import { getOrInsert, type Steps } from '#util';
import type { BrokerLayout, Layout, PartitionLayout } from './layout.ts';

/** A broker that is not retiring. */
export class DraftBroker {
  /** The position in {@link Draft.brokers}. */
  readonly index: number;
  readonly id: number;
  readonly rack: string | null;
  readonly isAvailable: boolean;
  readonly partitions: DraftPartition[] = [];
  leaders = 0;
  bytes = 0;
  /** Free disk space of the broker. The planner subtracts only the replicas that it adds in its repair phase. */
  freeBytes: number;
  #cursor = 0;

  constructor({ id, rack, isAvailable, freeBytes = Number.POSITIVE_INFINITY }: BrokerLayout, index: number) {
    this.index = index;
    this.id = id;
    this.rack = rack;
    this.isAvailable = isAvailable;
    this.freeBytes = freeBytes;
  }

  /**
   * Picks a suitable partition on this broker, and prefers a low rank. If the broker has many partitions, compares only a sample, so that
   * planning each move stays fast.
   * @returns undefined only if no partition is suitable
   */
  pick(isSuitable: (partition: DraftPartition) => boolean, rank: (partition: DraftPartition) => Rank): DraftPartition | undefined {
    const sample: DraftPartition[] = [];
    const { length } = this.partitions;
    const sampleSize = length <= 100 ? length : 20;
    for (let seen = 0; seen < length && (seen < sampleSize || sample.length === 0); seen++) {
      this.#cursor = (this.#cursor + primeStride) % length;
      const partition = this.partitions[this.#cursor]!;
      if (isSuitable(partition)) sample.push(partition);
    }
    return lowest(sample, rank);
  }
}

/**
 * The stride for sampling partitions. It is a prime that is larger than any partition count, so stepping by it visits each index exactly
 * once. The large steps also give a sample with partitions of different topics.
 */
const primeStride = 15_485_863;

/** For one topic, the number of replicas and preferred leaders on each broker, by {@link DraftBroker.index}. */
interface TopicCounts {
  readonly replicas: number[];
  readonly leaders: number[];
}

export interface DraftPartition {
  readonly layout: PartitionLayout;
  readonly topic: TopicCounts;
  /** Changed only by {@link Draft.assign}. */
  replicas: readonly DraftBroker[];
}

export class Draft {
  /** Sorted by id. */
  readonly brokers: readonly DraftBroker[];
  /** The brokers that take part in a balance. */
  readonly available: readonly DraftBroker[];
  readonly partitions: DraftPartition[] = [];
  readonly #undoLog: [DraftPartition, readonly DraftBroker[]][] = [];

  private constructor(brokers: readonly BrokerLayout[]) {
    const staying = brokers.filter((broker) => !broker.isRetiring).sort((a, b) => a.id - b.id);
    this.brokers = staying.map((broker, index) => new DraftBroker(broker, index));
    this.available = this.brokers.filter((broker) => broker.isAvailable);
  }

  /** Copies a layout without its retiring and unknown brokers. */
  static *of(layout: Layout): Steps<Draft> {
    const draft = new Draft(layout.brokers);
    const byId = new Map(draft.brokers.map((broker) => [broker.id, broker]));
    const topics = new Map<string, TopicCounts>();
    for (const partitionLayout of layout.partitions) {
      const topic = getOrInsert(topics, partitionLayout.topic, () => ({
        replicas: draft.brokers.map(() => 0),
        leaders: draft.brokers.map(() => 0),
      }));
      const replicas = partitionLayout.replicas.map((id) => byId.get(id)).filter((broker) => broker !== undefined);
      const partition = { layout: partitionLayout, topic, replicas: [] };
      draft.partitions.push(partition);
      setReplicas(partition, replicas);
      yield;
    }
    return draft;
  }

  assign(partition: DraftPartition, replicas: readonly DraftBroker[]): void {
    this.#undoLog.push([partition, partition.replicas]);
    setReplicas(partition, replicas);
  }

  /** Moves one replica to another broker. If `from` was the preferred leader, `to` becomes the preferred leader. */
  move(partition: DraftPartition, from: DraftBroker, to: DraftBroker): void {
    this.assign(partition, partition.replicas.with(partition.replicas.indexOf(from), to));
  }

  /** Makes one of the replicas the preferred leader. */
  prefer(partition: DraftPartition, leader: DraftBroker): void {
    this.assign(partition, [leader, ...partition.replicas.filter((broker) => broker !== leader)]);
  }

  /** Runs `changes`, and undoes them if they return false. */
  *attempt(changes: Steps<boolean>): Steps<boolean> {
    const start = this.#undoLog.length;
    if (yield* changes) return true;
    while (this.#undoLog.length > start) setReplicas(...this.#undoLog.pop()!);
    return false;
  }
}

function setReplicas(partition: DraftPartition, replicas: readonly DraftBroker[]): void {
  const { topic, layout, replicas: before } = partition;
  partition.replicas = replicas;
  for (const broker of before) {
    if (replicas.includes(broker)) continue;
    broker.partitions[broker.partitions.indexOf(partition)] = broker.partitions.at(-1)!;
    broker.partitions.pop();
    topic.replicas[broker.index]!--;
    broker.bytes -= layout.bytes;
  }
  for (const broker of replicas) {
    if (before.includes(broker)) continue;
    broker.partitions.push(partition);
    topic.replicas[broker.index]!++;
    broker.bytes += layout.bytes;
  }
  countLeader(before[0], topic, -1);
  countLeader(replicas[0], topic, 1);
}

function countLeader(broker: DraftBroker | undefined, topic: TopicCounts, change: number): void {
  if (broker === undefined) return;
  broker.leaders += change;
  topic.leaders[broker.index]! += change;
}

/** True if the replica on `from` can move to `to` without reducing the number of racks that the partition spans. */
export function canMove({ replicas }: DraftPartition, from: DraftBroker, to: DraftBroker): boolean {
  if (replicas.includes(to)) return false;
  return from.rack === to.rack || !hasRackMate(replicas, to) || hasRackMate(replicas, from);
}

/** True if another broker in `replicas` is in the same rack as `broker`. */
export function hasRackMate(replicas: readonly DraftBroker[], broker: DraftBroker): boolean {
  return replicas.some((other) => other !== broker && other.rack === broker.rack);
}

/**
 * Returns how a move changes the number of replicas that the plan must copy. The result is 1 if the move adds a copy, 0 if it only changes
 * the target of a planned copy, and -1 if it cancels a planned copy.
 */
export function addedCopies({ layout }: DraftPartition, from: DraftBroker, to: DraftBroker): number {
  return Number(layout.replicas.includes(from.id)) - Number(layout.replicas.includes(to.id));
}

/**
 * Counts the replicas or leaders of the partition's topic on both brokers, and returns the count on `to` minus the count on `from`. The
 * lower the result, the more a move from `from` to `to` balances the topic.
 */
export function topicSkew({ topic }: DraftPartition, measure: keyof TopicCounts, from: DraftBroker, to: DraftBroker): number {
  return topic[measure][to.index]! - topic[measure][from.index]!;
}

/**
 * Sort key for choosing between candidates: a list of criteria, the most important first. Lower is better, and false is lower than true.
 */
export type Rank = readonly (number | boolean)[];

/** The first item with the lowest rank. */
export function lowest<Item>(items: readonly Item[], rankOf: (item: Item) => Rank): Item | undefined {
  let best: Item | undefined;
  let bestRank: Rank | undefined;
  for (const item of items) {
    const rank = rankOf(item);
    if (bestRank !== undefined && !isLower(rank, bestRank)) continue;
    best = item;
    bestRank = rank;
  }
  return best;
}

function isLower(a: Rank, b: Rank): boolean {
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) return a[index]! < b[index]!;
  return false;
}
