/** One step towards the goals: creates the metadata records that start moves, and that remove the goals that have been reached. */

import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { type Goals, goalRecords, readGoals, throttledRateOf } from '../configs/goals.ts';
import { isReassigning, reassignmentRecord } from '../controller/alter-partition-reassignments.ts';
import { balanceLeaders } from '../controller/elect-leaders.ts';
import { type ControllerState, canWriteQuicklyTo } from '../controller/state.ts';
import { unregisterBroker } from '../controller/unregister-broker.ts';
import { areAllDirectoriesCordoned } from '../image/image.ts';
import { isPlanValid, type Plan, replicaLimit } from './plan.ts';
import { measureProgress, type OpenMove, type Progress, revertRecords, servesGoals } from './progress.ts';

/** Limits the partition changes in one batch of metadata records. */
const maxMovesInBatch = 500;
const maxMovesPerBroker = 100;
/**
 * Limits concurrent moves: a broker receives only as many partitions at once as it can copy in this many seconds. So each move ends soon,
 * and frees the disk space of the old replica.
 */
const copySecondsPerBroker = 5;

export interface Step {
  readonly records: readonly MetadataRecord[];
  /** The progress of the plan before the records of this step are applied; undefined if the plan is no longer valid. */
  readonly progress: Progress | undefined;
  /** The replica moves that this step starts. */
  readonly started: readonly OpenMove[];
  /** Description of the goal that this step's records complete, if any. */
  readonly reached?: string | undefined;
}

/**
 * Decides on the next step towards the goals. The result depends only on the metadata and the plan, so the call can be repeated at any
 * time.
 * @param withoutVote the retiring brokers that are not voters, and whose replacements are already voters
 */
export function* nextStep(state: ControllerState, plan: Plan, withoutVote: readonly number[]): Steps<Step> {
  const { image } = state;
  if (!isPlanValid(plan, image)) return { records: [], progress: undefined, started: [] };
  const goals = readGoals(image);
  const progress = yield* measureProgress(state, plan);
  const done = (records: MetadataRecord[], reached?: string) => ({ records, progress, started: [], reached });

  // Unregister a retiring broker once it has no replicas and is not a voter. The check and the unregistration belong to the same metadata
  // batch (O2).
  const brokerId = goals.retiring.find((id) => !progress.brokersWithReplicas.has(id) && withoutVote.includes(id));
  if (brokerId !== undefined) {
    const retired = new Map(goals.retired).set(brokerId, image.brokers.get(brokerId)?.directories[0] ?? '');
    const retiring = goals.retiring.filter((id) => id !== brokerId);
    // Cap the pending replication factor goals at the current replica limit. The operator has allowed fewer replicas only until the last
    // retirement ends.
    const limit = retiring.length === 0 ? replicaLimit(image) : Number.POSITIVE_INFINITY;
    const replicationFactors = new Map([...goals.replicationFactors].map(([topicId, factor]) => [topicId, Math.min(factor, limit)]));
    const ended = goalRecords(image, { retiring, retired, replicationFactors });
    return done([...(yield* unregisterBroker(state, { brokerId })).records, ...ended], `retired broker ${brokerId}`);
  }

  const reverts = revertMovesToFullDisks(state, plan, progress);
  if (reverts.length > 0) return done(reverts);

  const moves = admitMoves(progress, throttledRateOf(image, state.configs));
  const election = goals.balance ? 'preferred' : 'online';
  const records: MetadataRecord[] = [];
  for (const { topic, partition, to } of moves) {
    const record = reassignmentRecord(state, topic, partition, to, election);
    if (record !== undefined) records.push(record);
    yield;
  }
  if (records.length > 0) return { records, progress, started: moves };

  const replicationFactors = openReplicationFactors(state, goals);
  if (replicationFactors.size < goals.replicationFactors.size)
    return done(goalRecords(image, { replicationFactors }), 'changed a replication factor');
  if (!goals.balance || plan.balancing === 'nothing') return done([]);
  const elections = yield* balanceLeaders(state);
  if (elections.length > 0 || !plan.isBalanced || awaitsPreferredLeader(state)) return done(elections);
  return done(goalRecords(image, { balance: false }), 'balanced the cluster');
}

/**
 * Reverts the moves whose target broker has a full disk. The broker then regains the space and accepts records again, and the next plan can
 * choose another broker. Moves to a hung disk are not reverted, although such a disk is also cordoned.
 */
function revertMovesToFullDisks(state: ControllerState, { layout }: Plan, { running }: Progress): MetadataRecord[] {
  const { image } = state;
  const full = layout.brokers
    .filter(({ id, freeBytes = Number.POSITIVE_INFINITY }) => freeBytes <= 0 && areAllDirectoriesCordoned(image.brokers.get(id)!))
    .map(({ id }) => id);
  return running
    .filter(
      ({ topic, partition, receivers }) => receivers.some((id) => full.includes(id)) && servesGoals(readGoals(image), topic, partition),
    )
    .slice(0, maxMovesInBatch)
    .flatMap(({ topic, partition }) => revertRecords(state, topic, partition));
}

/** Chooses which of the ready moves start now, without exceeding the copy capacity of the receiving brokers. */
function admitMoves({ running, ready }: Progress, bytesPerSecond: number): OpenMove[] {
  const loads = new Map<number, { moves: number; bytes: number }>();
  const count = ({ receivers, bytes }: OpenMove) => {
    for (const id of receivers) loads.set(id, { moves: (loads.get(id)?.moves ?? 0) + 1, bytes: (loads.get(id)?.bytes ?? 0) + bytes });
  };
  for (const move of running) if (move.partition.leader !== -1) count(move);
  const admitted: OpenMove[] = [];
  for (const move of ready) {
    const hasCapacity = (id: number) => {
      const load = loads.get(id);
      return load === undefined || (load.moves < maxMovesPerBroker && load.bytes + move.bytes <= bytesPerSecond * copySecondsPerBroker);
    };
    if (!move.receivers.every((id) => move.partition.replicas.includes(id) || hasCapacity(id))) continue;
    count(move);
    if (admitted.push(move) === maxMovesInBatch) break;
  }
  return admitted;
}

/** Returns the replication factor goals that are not reached yet. Omits the goals of deleted topics. */
function openReplicationFactors({ image }: ControllerState, { replicationFactors }: Goals): Map<string, number> {
  const limit = replicaLimit(image);
  const isOpen = ([topicId, factor]: [string, number]) =>
    image.topics.byId(topicId)?.partitions.some((each) => isReassigning(each) || each.replicas.length !== Math.min(factor, limit));
  return new Map([...replicationFactors].filter(isOpen));
}

/** True if some partition is not led by its preferred replica yet, although that replica could lead. */
function awaitsPreferredLeader({ image }: ControllerState): boolean {
  return image.topics
    .all()
    .some(({ name, partitions }) =>
      partitions.some(
        ({ leader, damagedReplicas, replicas: [first] }) =>
          leader !== -1 && leader !== first && !damagedReplicas.includes(first!) && canWriteQuicklyTo(name, image.brokers.get(first!)),
      ),
    );
}
