/** Turns the goals in the metadata into a list of moves. */
import type { Steps } from '#util';
import { readGoals } from '../configs/goals.ts';
import { isReassigning, originalReplicas, targetReplicas } from '../controller/alter-partition-reassignments.ts';
import { internalReplicationFactor } from '../controller/missing-replicas.ts';
import type { MetadataView } from '../controller/partition-change.ts';
import { isActive } from '../controller/state.ts';
import { areAllDirectoriesCordoned, type BrokerImage, type MetadataImage, type PartitionImage, type TopicImage } from '../image/image.ts';
import type { Balancing, BrokerLayout, Layout, Move, PartitionLayout } from './layout.ts';
import { planMoves } from './plan-moves.ts';

/** Replica sizes and free disk space, from DescribeLogDirs. */
export interface DiskUse {
  /** Bytes of each replica, by topic, partition and broker. */
  readonly sizes: ReadonlyMap<string, ReadonlyMap<number, ReadonlyMap<number, number>>>;
  /** Free disk space in bytes of each broker that has responded; Infinity if the broker does not know its free space. */
  readonly freeBytes: ReadonlyMap<number, number>;
}

export const unknownDiskUse: DiskUse = { sizes: new Map(), freeBytes: new Map() };

/** Size of the largest replica of a partition. */
export function partitionBytes({ sizes }: DiskUse, topic: string, partition: number): number {
  return Math.max(0, ...(sizes.get(topic)?.get(partition)?.values() ?? []));
}

/**
 * The replica moves that reach the goals, as planned at one moment. The plan exists only in the controller's memory. The metadata shows the
 * progress of each move, so a new controller simply plans again.
 */
export interface Plan {
  /** The metadata for which the plan was made. */
  readonly image: MetadataImage;
  readonly disks: DiskUse;
  readonly layout: Layout;
  /** What the plan balances. `nothing` if no balance is needed, or none is possible at the moment. */
  readonly balancing: Balancing;
  /** The moves away from retiring brokers come first. */
  readonly moves: readonly Move[];
  /** The partitions that the plan cannot place, because they need more brokers than will remain. */
  readonly unplaceable: readonly PartitionLayout[];
  /** True if the plan has found nothing to balance. */
  readonly isBalanced: boolean;
}

/** The brokers that are not retiring. */
export function stayingBrokers(image: MetadataImage): BrokerImage[] {
  const { retiring } = readGoals(image);
  return image.brokers.all().filter(({ id }) => !retiring.includes(id));
}

/** The number of replicas that the operator wants, regardless of how many brokers will remain. */
export function requestedReplicationFactor(image: MetadataImage, topic: TopicImage, partition: PartitionImage): number {
  return readGoals(image).replicationFactors.get(topic.id) ?? partition.replicas.length - partition.removingReplicas.length;
}

/**
 * Returns the maximum number of replicas of a partition, which is normally Infinity. If the operator has allowed a retirement to lower
 * replication factors, the limit is the number of remaining brokers.
 */
export function replicaLimit(image: MetadataImage): number {
  const staying = stayingBrokers(image).length;
  return staying >= (readGoals(image).minReplicas ?? Number.POSITIVE_INFINITY) ? staying : Number.POSITIVE_INFINITY;
}

/**
 * Plans the replica moves for all goals.
 * @param balancing how to balance the cluster. Applies only if balancing is a goal, and all brokers other than retiring brokers are up
 */
export function* createPlan(view: MetadataView, disks: DiskUse, balancing: Exclude<Balancing, 'nothing'>): Steps<Plan> {
  const { image } = view;
  const goals = readGoals(image);
  const staying = stayingBrokers(image);
  const canBalance = goals.balance && staying.every((broker) => isActive(broker) && disks.freeBytes.has(broker.id));
  const limit = replicaLimit(image);
  const partitions: PartitionLayout[] = [];
  const unplaceable: PartitionLayout[] = [];
  let isMoving = false;
  const freeBytes = new Map(disks.freeBytes);
  for (const topic of image.topics.all()) {
    // Balancing also raises the replication factor of internal topics, because they may have been created when the cluster had fewer
    // brokers.
    const mayGrow = canBalance && !goals.replicationFactors.has(topic.id);
    const atLeast = mayGrow ? Math.min(internalReplicationFactor(view, topic.name) ?? 0, staying.length) : 0;
    for (const partition of topic.partitions) {
      const replicationFactor = Math.min(Math.max(requestedReplicationFactor(image, topic, partition), atLeast), limit);
      const bytes = partitionBytes(disks, topic.name, partition.partition);
      for (const id of partition.addingReplicas) {
        const copied = disks.sizes.get(topic.name)?.get(partition.partition)?.get(id) ?? 0;
        if (freeBytes.has(id) && !partition.isr.includes(id)) freeBytes.set(id, freeBytes.get(id)! - bytes + copied);
      }
      (replicationFactor > staying.length ? unplaceable : partitions).push({
        topic: topic.name,
        partition: partition.partition,
        replicas: targetReplicas(partition),
        isr: partition.isr,
        replicationFactor,
        bytes,
      });
      isMoving ||= isReassigning(partition);
      yield;
    }
  }
  const brokers = brokerLayouts(image).map((broker) => ({ ...broker, freeBytes: freeBytes.get(broker.id) ?? Number.POSITIVE_INFINITY }));
  const layout = { brokers, partitions };
  const used = canBalance ? balancing : 'nothing';
  const moves = yield* planMoves(layout, used);
  const isUrgent = ({ partition }: Move) => partition.replicas.some((id) => goals.retiring.includes(id));
  return {
    image,
    disks,
    layout,
    balancing: used,
    moves: [...moves.filter(isUrgent), ...moves.filter((move) => !isUrgent(move))],
    unplaceable,
    isBalanced: canBalance && moves.length === 0 && !isMoving,
  };
}

/** True if the goals and the brokers are still those for which the plan was made. Otherwise, none of its moves may start. */
export function isPlanValid(plan: Plan, image: MetadataImage): boolean {
  const inputsOf = (from: MetadataImage) => {
    const { retiring, minReplicas, balance, replicationFactors } = readGoals(from);
    return JSON.stringify([retiring, minReplicas, balance, [...replicationFactors], brokerLayouts(from)]);
  };
  return plan.image === image || inputsOf(plan.image) === inputsOf(image);
}

/**
 * The layout of a plan, but with the original replicas of each partition that is being reassigned. A broker keeps its replica until the
 * move is complete.
 */
export function layoutBeforeMoves({ image, layout }: Plan): Layout {
  const partitions = layout.partitions.map((each) => {
    const partition = image.topics.byName(each.topic)!.partitions[each.partition]!;
    return isReassigning(partition) ? { ...each, replicas: originalReplicas(partition) } : each;
  });
  return { ...layout, partitions };
}

/** The replica layout that results when all running reassignments are complete. It does not include partition sizes. */
export function currentLayout(image: MetadataImage): Layout {
  const partitions = image.topics.all().flatMap(({ name: topic, partitions: images }) =>
    images.map((each): PartitionLayout => {
      const replicas = isReassigning(each) ? targetReplicas(each) : each.replicas;
      return { topic, partition: each.partition, replicas, isr: each.isr, replicationFactor: replicas.length, bytes: 0 };
    }),
  );
  return { brokers: brokerLayouts(image), partitions };
}

function brokerLayouts(image: MetadataImage): BrokerLayout[] {
  const { retiring } = readGoals(image);
  return image.brokers.all().map((broker) => ({
    id: broker.id,
    rack: broker.rack || null,
    isRetiring: retiring.includes(broker.id),
    isAvailable: isActive(broker) && !areAllDirectoriesCordoned(broker),
  }));
}
