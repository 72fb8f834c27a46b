/** The planner: a pure function from a layout to the moves that reach the goals. docs/internals/planner.md describes the algorithm. */
import { isSameList } from '#text';
import type { Steps } from '#util';
import { Draft, type DraftBroker, type DraftPartition, hasRackMate, lowest } from './draft.ts';
import { type Balancing, hasRoom, type Layout, type Move, type PartitionLayout } from './layout.ts';
import { spreadBytes } from './spread-bytes.ts';
import { leaderMove, reordering, replicaMove, spread } from './spread-counts.ts';

/**
 * Plans the moves that empty the retiring brokers and give each partition its replication factor. Depending on `balancing`, the moves also
 * even out replica counts or bytes. The same layout always gives the same plan. Planning again after all moves gives an empty plan.
 * @returns at most one move for each partition, in the order of the layout
 */
export function* planMoves(layout: Layout, balancing: Balancing): Steps<Move[]> {
  // Repeat until a round changes nothing. Planning again from the resulting layout then changes nothing either. So the planner is
  // idempotent, even if its heuristics miss improvements.
  let planned = layout.partitions;
  for (let hasChanged = true; hasChanged;) {
    const draft = yield* Draft.of({ brokers: layout.brokers, partitions: planned });
    yield* improve(draft, balancing);
    const next: PartitionLayout[] = [];
    hasChanged = false;
    for (const partition of draft.partitions) {
      const replicas = partition.replicas.map((broker) => broker.id);
      const isSame = isSameList(replicas, partition.layout.replicas);
      next.push(isSame ? partition.layout : { ...partition.layout, replicas });
      hasChanged ||= !isSame;
      yield;
    }
    planned = next;
  }
  const moves: Move[] = [];
  for (const [index, partition] of layout.partitions.entries()) {
    const to = planned[index]!.replicas;
    if (!isSameList(to, partition.replicas)) moves.push({ partition, to });
    yield;
  }
  return moves;
}

/** Runs one round of planning steps. No step worsens the result of an earlier step, so repeating the rounds always terminates. */
function* improve(draft: Draft, balancing: Balancing): Steps<void> {
  yield* repair(draft, balancing !== 'nothing');
  if (balancing === 'nothing') return yield* spread(draft, reordering(draft, hasLostLeader));
  yield* spread(draft, replicaMove(draft, { weighsBytes: balancing === 'bytes' }));
  yield* spread(draft, reordering(draft));
  yield* spread(draft, leaderMove(draft));
  if (balancing === 'bytes') yield* spreadBytes(draft);
}

/**
 * Gives each partition its replication factor. When balancing, also spreads each partition over as many racks as possible. Removes replicas
 * before it adds any, so that new replicas are placed according to the true broker loads.
 */
function* repair(draft: Draft, isBalancing: boolean): Steps<void> {
  const racks = new Set(draft.brokers.map((broker) => broker.rack)).size;
  const countOf = ({ layout }: DraftPartition) => Math.min(layout.replicationFactor, draft.brokers.length);
  for (const partition of draft.partitions) {
    const count = countOf(partition);
    const maxRackMates = isBalancing ? Math.max(0, count - racks) : count;
    while (partition.replicas.length > count || countRackMates(partition.replicas) > maxRackMates) {
      removeReplica(draft, partition, !isBalancing);
    }
    yield;
  }
  // Start with the partitions that have lost their preferred leader. All brokers can still take a new replica at this point, so any broker
  // can become the new leader.
  for (const needsLeader of [true, false]) {
    for (const partition of draft.partitions) {
      yield;
      if (hasLostLeader(partition) !== needsLeader) continue;
      while (partition.replicas.length < countOf(partition)) addReplica(draft, partition);
      if (needsLeader) chooseLeader(draft, partition);
    }
  }
}

function chooseLeader(draft: Draft, partition: DraftPartition): void {
  const { replicas } = partition;
  const leader = lowest(replicas, (broker) => [!broker.isAvailable, broker.leaders - Number(broker === replicas[0])]);
  if (leader !== undefined) draft.prefer(partition, leader);
}

function removeReplica(draft: Draft, partition: DraftPartition, keepsLeader: boolean): void {
  const { replicas, layout } = partition;
  const removed = lowest(replicas, (broker) => [
    !hasRackMate(replicas, broker),
    layout.isr.includes(broker.id),
    broker.isAvailable,
    keepsLeader && broker === replicas[0],
    -broker.partitions.length,
    broker === replicas[0],
  ])!;
  draft.assign(partition, replicas.toSpliced(replicas.indexOf(removed), 1));
}

function addReplica(draft: Draft, partition: DraftPartition): void {
  const { replicas, topic, layout } = partition;
  const added = lowest(
    draft.brokers.filter((broker) => !replicas.includes(broker)),
    (broker) => [
      hasRackMate(replicas, broker),
      !broker.isAvailable || !hasRoom(broker.freeBytes, layout.bytes),
      broker.partitions.length,
      topic.replicas[broker.index]!,
      hasLostLeader(partition) && broker.leaders,
      broker.bytes,
    ],
  )!;
  added.freeBytes -= layout.bytes;
  draft.assign(partition, [...replicas, added]);
}

/** The number of replicas minus the number of different racks that they are in. */
function countRackMates(replicas: readonly DraftBroker[]): number {
  return replicas.filter((broker, index) => replicas.findIndex(({ rack }) => rack === broker.rack) < index).length;
}

function hasLostLeader({ replicas, layout }: DraftPartition): boolean {
  return !replicas.some((broker) => broker.id === layout.replicas[0]);
}
