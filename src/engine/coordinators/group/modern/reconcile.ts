import {
  type Assignment,
  type AssignmentEpochs,
  emptyAssignment,
  filterPartitions,
  isAssigned,
  isSameAssignment,
  isSubset,
  mergeAssignments,
  partitionCountOf,
  updateAssignmentEpochs,
} from './assignment.ts';
import { nextEpoch } from './epochs.ts';

/**
 * Reconciliation state of a member.
 * - `stable`: the member owns its target assignment.
 * - `unrevoked`: the member has to revoke partitions.
 * - `unreleased`: the member waits until other members have revoked partitions.
 */
export type MemberState = 'stable' | 'unrevoked' | 'unreleased';

/** A member of a consumer group or streams group. The partitions of a streams group are its tasks. */
export interface ReconcilableMember extends ModernMember {
  readonly state: MemberState;
  readonly assigned: Assignment;
  readonly pendingRevocation: Assignment;
  /**
   * The member epoch in which each partition was assigned to this member. An offset commit with a lower member epoch is rejected for that
   * partition.
   */
  readonly assignmentEpochs: AssignmentEpochs;
}

export interface TargetAssignment {
  readonly epoch: number;
  readonly assignment: Assignment;
}

/**
 * Changes a member's current assignment towards its target assignment. First, the member must revoke the partitions that are not in its
 * target assignment. After the member has confirmed the revocation, its member epoch increases, and it gets new partitions. A partition is
 * assigned only after its previous owner has revoked it, so no partition ever has two owners (G1).
 * @param owned the partitions that the member reports as owned; undefined if the heartbeat does not contain them
 * @param isTaken whether another member owns the partition, or has not confirmed its revocation yet
 */
export function reconcile<Member extends ReconcilableMember>(
  member: Member,
  target: TargetAssignment,
  owned: Assignment | undefined,
  isTaken: (topicId: string, partition: number) => boolean,
): Member {
  switch (member.state) {
    case 'stable':
      return member.memberEpoch === target.epoch ? member : reconcileWithTarget(member, member.memberEpoch, target, owned, isTaken);
    case 'unrevoked':
      // The member has confirmed the revocation, so its epoch increases. The new target assignment may require another revocation.
      return isReportedAsOwned(member.pendingRevocation, owned)
        ? member
        : reconcileWithTarget(member, nextEpoch(member.memberEpoch), target, owned, isTaken);
    case 'unreleased':
      return reconcileWithTarget(member, member.memberEpoch, target, owned, isTaken);
  }
}

/** Whether the member's heartbeat still reports any of these partitions as owned. */
function isReportedAsOwned(partitions: Assignment, owned: Assignment | undefined): boolean {
  if (owned === undefined) return true;
  return partitionCountOf(filterPartitions(owned, (topicId, partition) => isAssigned(partitions, topicId, partition))) > 0;
}

function reconcileWithTarget<Member extends ReconcilableMember>(
  member: Member,
  memberEpoch: number,
  target: TargetAssignment,
  owned: Assignment | undefined,
  isTaken: (topicId: string, partition: number) => boolean,
): Member {
  const kept = filterPartitions(member.assigned, (topicId, partition) => isAssigned(target.assignment, topicId, partition));
  const toRevoke = filterPartitions(member.assigned, (topicId, partition) => !isAssigned(target.assignment, topicId, partition));
  if (partitionCountOf(toRevoke) > 0 && isReportedAsOwned(toRevoke, owned))
    return withAssignment(member, 'unrevoked', memberEpoch, kept, toRevoke, target.epoch);
  const missing = filterPartitions(target.assignment, (topicId, partition) => !isAssigned(kept, topicId, partition));
  const free = filterPartitions(missing, (topicId, partition) => !isTaken(topicId, partition));
  return withAssignment(
    member,
    isSubset(missing, free) ? 'stable' : 'unreleased',
    target.epoch,
    mergeAssignments(kept, free),
    emptyAssignment,
    target.epoch,
  );
}

function withAssignment<Member extends ReconcilableMember>(
  member: Member,
  state: MemberState,
  memberEpoch: number,
  assigned: Assignment,
  pendingRevocation: Assignment,
  targetEpoch: number,
): Member {
  const previousMemberEpoch = memberEpoch === member.memberEpoch ? member.previousMemberEpoch : member.memberEpoch;
  const assignmentEpochs = updateAssignmentEpochs(mergeAssignments(assigned, pendingRevocation), member.assignmentEpochs, targetEpoch);
  return { ...member, state, memberEpoch, previousMemberEpoch, assigned, pendingRevocation, assignmentEpochs };
}

export function hasAssignmentChanged(a: ReconcilableMember, b: ReconcilableMember): boolean {
  return (
    a.memberEpoch !== b.memberEpoch ||
    a.state !== b.state ||
    !isSameAssignment(a.assigned, b.assigned) ||
    !isSameAssignment(a.pendingRevocation, b.pendingRevocation)
  );
}

/** Fields that the members of consumer groups, share groups and streams groups have in common. */
export interface ModernMember {
  readonly memberId: string;
  /** The group epoch that the member has reached. */
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
}
