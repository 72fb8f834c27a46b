/**
 * Decides which replica of an offline partition to elect, and which offsets the election loses. A plan states only what the known logs
 * prove.
 */

import { maxOffset, minOffset } from '#protocol';
import type { OffsetRange } from '#storage';
import { isLive, type LiveReplica, lastEpochOf, type OfflinePartition } from './offline-partition.ts';

/** Proof that a partition once contained the offsets below `endOffset`. */
export type Evidence = { readonly endOffset: bigint } & (
  | { readonly source: 'log' | 'high watermark' | 'former log'; readonly broker: number }
  | { readonly source: 'group'; readonly group: string }
);

/** The offsets at the end of a partition that are lost in an election. New records reuse these offsets. */
export interface LostTail {
  readonly startOffset: bigint;
  /**
   * The highest end offset that the partition is known to have reached, and the source of this information. Null if nothing shows that
   * records existed at or after `startOffset`.
   */
  readonly evidence: Evidence | null;
  /** True if it is certain that the partition had no records beyond the end offset in `evidence`. */
  readonly isEndExact: boolean;
}

/** What is lost if a certain replica becomes the leader. */
export interface Loss {
  /** The offset ranges in the replica's log whose records are damaged. These offsets stay empty after the election. */
  readonly damagedRanges: readonly OffsetRange[];
  /** The offsets that are lost at the end of the log. Null if the replica is known to have all records up to the end. */
  readonly tail: LostTail | null;
  /**
   * Offsets at which this replica may have uncommitted records. A later leader may have committed different records there, and that
   * leader's log is unknown. Null if this cannot have happened.
   */
  readonly unconfirmed: OffsetRange | null;
}

export interface Election {
  readonly replica: LiveReplica;
  readonly loss: Loss;
}

export interface Plan {
  readonly partition: OfflinePartition;
  /** The possible elections, best first: the highest leader epoch, then the longest log, then the least damage. */
  readonly candidates: readonly Election[];
  /** The chosen election. Undefined if no replica is live, or if the replica that the operator requested is not live. */
  readonly election: Election | undefined;
}

/** @param broker the replica that the operator wants; by default the best one */
export function planRecovery(partition: OfflinePartition, broker?: number): Plan {
  const candidates = partition.replicas
    .filter(isLive)
    .sort((a, b) => compareLogs(b, a) || Number(countDamaged(a) - countDamaged(b)))
    .map((replica) => ({ replica, loss: findLoss(partition, replica) }));
  return { partition, candidates, election: candidates.find(({ replica }) => broker === undefined || replica.broker === broker) };
}

/** Positive if the log of `a` is more recent than that of `b`. */
function compareLogs(a: LiveReplica, b: LiveReplica): number {
  return lastEpochOf(a) - lastEpochOf(b) || Number(a.logEndOffset - b.logEndOffset);
}

function countDamaged({ damagedRanges }: LiveReplica): bigint {
  return damagedRanges.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0n);
}

function findLoss(partition: OfflinePartition, leader: LiveReplica): Loss {
  const { eligible, furthestGroup } = partition;
  const live = partition.replicas.filter(isLive);
  const hasCommittedRecords = ({ broker, state }: LiveReplica) => state !== 'replaced' && eligible.includes(broker);
  // An eligible replica has every acknowledged record, so its log shows where a loss ends.
  const complete = live.find((replica) => hasCommittedRecords(replica) && replica.isFormerEndExact);

  let startOffset = leader.logEndOffset;
  const evidence: Evidence[] = [];
  for (const replica of live) {
    const { broker, highWatermark, formerEndOffset, logEndOffset } = replica;
    const commonEnd = findCommonEnd(leader, replica);
    // If this replica's log is only a prefix of the new leader's log, the two do not diverge. Any loss then starts at the end of the new
    // leader's log.
    const lostFrom = commonEnd < logEndOffset ? commonEnd : leader.logEndOffset;
    // Do not count the uncommitted records of an outdated replica as lost, because a later leader has already replaced them.
    const isCurrent = hasCommittedRecords(replica) || compareLogs(replica, leader) >= 0;
    const found: Evidence =
      isCurrent && formerEndOffset >= highWatermark
        ? { source: formerEndOffset > logEndOffset ? 'former log' : 'log', broker, endOffset: formerEndOffset }
        : { source: 'high watermark', broker, endOffset: highWatermark };
    if (found.endOffset <= lostFrom) continue;
    evidence.push(found);
    startOffset = minOffset(startOffset, lostFrom);
  }
  // Treat a group's committed offset as a sign of lost records only if no replica has the complete log. The sign is unreliable, because a
  // client can commit any offset.
  if (complete === undefined && furthestGroup !== null && furthestGroup.offset > leader.logEndOffset)
    evidence.push({ source: 'group', group: furthestGroup.group, endOffset: furthestGroup.offset });

  // The current leader epoch has no leader, so the last leader's epoch is `leaderEpoch - 1`.
  const followsLastLeader = hasCommittedRecords(leader) || lastEpochOf(leader) >= partition.leaderEpoch - 1;
  const confirmedEnd = maxOffset(leader.highWatermark, complete?.logEndOffset ?? 0n);
  const unconfirmed = followsLastLeader || confirmedEnd >= startOffset ? null : { startOffset: confirmedEnd, endOffset: startOffset };

  // Offsets below the log start offset of another replica do not count as lost, because retention or DeleteRecords had already deleted
  // them.
  for (const { logStartOffset } of live)
    if (logStartOffset > startOffset && startOffset >= leader.logEndOffset) startOffset = logStartOffset;
  const best = evidence.filter(({ endOffset }) => endOffset > startOffset).sort((a, b) => Number(b.endOffset - a.endOffset))[0] ?? null;
  const isEndExact = complete !== undefined;
  return {
    damagedRanges: leader.damagedRanges,
    tail: isEndExact && best === null ? null : { startOffset, evidence: best, isEndExact },
    unconfirmed,
  };
}

/** The offset up to which two logs have the same history: the end of the last leader epoch that both have (KIP-101). */
function findCommonEnd(a: LiveReplica, b: LiveReplica): bigint {
  const endsInB = new Map(b.epochs.map(({ leaderEpoch, endOffset }) => [leaderEpoch, endOffset]));
  const common = a.epochs.findLast(({ leaderEpoch }) => endsInB.has(leaderEpoch));
  if (common !== undefined) return minOffset(common.endOffset, endsInB.get(common.leaderEpoch)!);
  // The logs have no leader epoch in common. So they differ at every offset that both contain.
  return minOffset(a.logEndOffset, maxOffset(a.logStartOffset, b.logStartOffset));
}
