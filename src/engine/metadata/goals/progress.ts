/** Compares a plan with the metadata: which moves are running, which can start, and what blocks the remaining moves. */

import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { type Goals, readGoals } from '../configs/goals.ts';
import { isReassigning, originalReplicas, reassignmentRecord, targetReplicas } from '../controller/alter-partition-reassignments.ts';
import type { MetadataView } from '../controller/partition-change.ts';
import { isActive } from '../controller/state.ts';
import { areAllDirectoriesCordoned, type PartitionImage, type TopicImage } from '../image/image.ts';
import { hasRoom } from './layout.ts';
import type { Obstacle } from './obstacles.ts';
import { type Plan, partitionBytes, stayingBrokers } from './plan.ts';

/** A move of a partition that is running or has yet to start. */
export interface OpenMove {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
  readonly to: readonly number[];
  /** The brokers that must still copy the partition. */
  readonly receivers: readonly number[];
  /** Size of one replica when the plan was made. */
  readonly bytes: number;
}

export interface Progress {
  /** All running reassignments, including those that the goals did not start. */
  readonly running: readonly OpenMove[];
  /** The moves that have yet to start, including those in `ready`. */
  readonly pending: readonly OpenMove[];
  /** The pending moves that can start now. */
  readonly ready: readonly OpenMove[];
  readonly obstacles: readonly Obstacle[];
  /** The brokers that have a replica. */
  readonly brokersWithReplicas: ReadonlySet<number>;
}

export function* measureProgress(view: MetadataView, plan: Plan): Steps<Progress> {
  const { image } = view;
  const goals = readGoals(image);
  const running: OpenMove[] = [];
  const pending: OpenMove[] = [];
  const ready: OpenMove[] = [];
  const brokersWithReplicas = new Set<number>();
  const obstacles: Obstacle[] = plan.unplaceable.map(({ topic, partition }) => ({
    kind: 'too-few-brokers',
    partition: `${topic}-${partition}`,
  }));
  for (const { id } of goals.balance ? stayingBrokers(image) : [])
    if (!isActive(image.brokers.get(id))) obstacles.push({ kind: 'broker-down', brokerId: id });
  const createMove = (topic: TopicImage, partition: PartitionImage, to: readonly number[]): OpenMove => {
    const hasCopy = (id: number) => partition.isr.includes(id) || originalReplicas(partition).includes(id);
    const bytes = partitionBytes(plan.disks, topic.name, partition.partition);
    return { topic, partition, to, receivers: to.filter((id) => !hasCopy(id)), bytes };
  };

  for (const topic of image.topics.all()) {
    for (const partition of topic.partitions) {
      for (const id of partition.replicas) brokersWithReplicas.add(id);
      if (!isReassigning(partition)) continue;
      const move = createMove(topic, partition, targetReplicas(partition));
      running.push(move);
      const obstacle = findCopyObstacle(view, move) ?? (move.receivers.length === 0 ? awaitStayingReplica(view, move) : undefined);
      if (obstacle !== undefined) obstacles.push(obstacle);
    }
    yield;
  }

  const freeBytes = new Map(plan.layout.brokers.map(({ id, freeBytes = Number.POSITIVE_INFINITY }) => [id, freeBytes]));
  const reserve = (ids: readonly number[], bytes: number) => {
    for (const id of ids) freeBytes.set(id, (freeBytes.get(id) ?? Number.POSITIVE_INFINITY) - bytes);
  };
  const waiting: OpenMove[] = [];
  for (const { partition: planned, to } of plan.moves) {
    yield;
    const topic = image.topics.byId(plan.image.topics.byName(planned.topic)!.id);
    const partition = topic?.partitions[planned.partition];
    if (topic === undefined || partition === undefined) continue;
    if (targetReplicas(partition).join() !== planned.replicas.join()) {
      // The replicas have changed since the plan was made: either the move has started, or someone else has changed the partition. Reserve
      // disk space for the new replicas, because the plan's disk measurements do not include them.
      reserve(
        partition.replicas.filter((id) => to.includes(id) && !planned.replicas.includes(id)),
        planned.bytes,
      );
      continue;
    }
    const move = createMove(topic, partition, to);
    pending.push(move);
    // Replace a running reassignment only if its target contains a retiring broker, or has the wrong number of replicas.
    const isUseless =
      planned.replicas.length !== to.length || planned.replicas.some((id) => !image.brokers.get(id) || goals.retiring.includes(id));
    if (!isReassigning(partition) || isUseless) waiting.push(move);
  }
  for (const move of waiting) {
    yield;
    const { topic, partition, to, receivers, bytes } = move;
    // Count only replicas that the partition does not have yet. The disk space for a running reassignment is already reserved.
    const added = receivers.filter((id) => !partition.replicas.includes(id));
    const tooFull = added.find((id) => !hasRoom(freeBytes.get(id) ?? Number.POSITIVE_INFINITY, bytes));
    const obstacle =
      findCopyObstacle(view, move) ??
      (keepsEnoughCopies(view, topic, partition, to) ? undefined : awaitStayingReplica(view, move)) ??
      (tooFull === undefined ? undefined : obstacleOf('disk-full', tooFull, move));
    if (obstacle !== undefined) obstacles.push(obstacle);
    else {
      ready.push(move);
      reserve(added, bytes);
    }
  }
  return { running, pending, ready, obstacles, brokersWithReplicas };
}

/**
 * Whether a partition keeps enough in-sync replicas if it gets new target replicas (O1).
 * If the target has fewer replicas and drops an in-sync replica, all replicas that the partition keeps must be in sync.
 * A new target can also drop replicas that an earlier reassignment has added. They are removed immediately, so the remaining ISR must still
 * reach min.insync.replicas.
 */
function keepsEnoughCopies({ image, configs }: MetadataView, topic: TopicImage, partition: PartitionImage, to: readonly number[]): boolean {
  const { isr, elr, addingReplicas, leader } = partition;
  const original = originalReplicas(partition);
  const isDropped = (id: number) => addingReplicas.includes(id) && !to.includes(id);
  const remaining = isr.filter((id) => !isDropped(id)).length;
  const needed = configs.minInsyncReplicasWith(image, topic.name, original.length);
  if (leader === -1 || ([...isr, ...elr].some(isDropped) && remaining < needed)) return false;
  const losesCopies = to.length < original.length && isr.some((id) => !to.includes(id));
  return !losesCopies || to.every((id) => isr.includes(id) || !original.includes(id));
}

/**
 * True if a running reassignment helps to reach the goals. This must be inferred, because the metadata does not say who started a
 * reassignment.
 */
export function servesGoals(
  { retiring, balance, replicationFactors }: Goals,
  topic: TopicImage,
  { removingReplicas }: PartitionImage,
): boolean {
  return balance || replicationFactors.has(topic.id) || removingReplicas.some((id) => retiring.includes(id));
}

/**
 * Creates the record that reverts a running reassignment. Returns no record if the partition needs the replicas that the reassignment has
 * added (O1).
 */
export function revertRecords(view: MetadataView, topic: TopicImage, partition: PartitionImage): MetadataRecord[] {
  const original = originalReplicas(partition);
  const record = keepsEnoughCopies(view, topic, partition, original) ? reassignmentRecord(view, topic, partition, original) : undefined;
  return record === undefined ? [] : [record];
}

/** Finds the reason why the new replicas cannot copy the partition, if any. */
function findCopyObstacle({ image }: MetadataView, move: OpenMove): Obstacle | undefined {
  const { leader, elr, lastKnownElr, isr, replicas } = move.partition;
  if (leader === -1) return obstacleOf('no-leader', [...elr, ...lastKnownElr, ...isr, ...replicas][0]!, move);
  for (const id of move.receivers) {
    const broker = image.brokers.get(id);
    if (!isActive(broker)) return obstacleOf('broker-down', id, move);
    if (areAllDirectoriesCordoned(broker)) return obstacleOf('disk-full', id, move);
  }
  return undefined;
}

/**
 * Creates the obstacle for a move that must wait until more replicas are in sync, or until one is repaired. The obstacle names a broker
 * that is down, out of sync or damaged.
 */
function awaitStayingReplica({ image }: MetadataView, move: OpenMove): Obstacle {
  const { isr, replicas, damagedReplicas } = move.partition;
  if (move.to.every((id) => isr.includes(id) && damagedReplicas.includes(id))) return obstacleOf('damaged-replica', move.to[0]!, move);
  const id = [...move.to, ...replicas].find((each) => replicas.includes(each) && !isr.includes(each)) ?? move.to[0]!;
  return obstacleOf(isActive(image.brokers.get(id)) ? 'out-of-sync' : 'broker-down', id, move);
}

function obstacleOf(kind: Obstacle['kind'], brokerId: number, { topic, partition }: OpenMove): Obstacle {
  return { kind, brokerId, partition: `${topic.name}-${partition.partition}` };
}
