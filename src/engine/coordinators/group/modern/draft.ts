import { finishSteps, type Steps } from '#util';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { GroupRecord } from '../records.ts';
import { hashTopics } from '../topics-hash.ts';
import { type Assignment, isSameAssignment } from './assignment.ts';
import { assignInBackground } from './background-assignment.ts';
import { nextEpoch } from './epochs.ts';
import type { ModernGroup } from './modern-group.ts';
import type { ModernMember } from './reconcile.ts';

/**
 * A group with at least this many members counts as large. Smaller groups get a new target assignment after every change, because computing
 * it is fast.
 */
const largeGroupSize = 100;
/**
 * A target assignment is computed at once if the group has at most this many members and partitions. Such a computation takes less than 10
 * ms. Larger groups are assigned in the background.
 */
const maxSizeAtOnce = 1_000;

/** A consumer group, share group or streams group, together with the type of the records that change it. */
export interface ChangeableGroup<Group, Record> extends ModernGroup<ModernMember, Assignment> {
  readonly type: string;
  /** Copies the group in constant time. A request changes only the copy, until the records of the request are appended to the log. */
  copy(): Group;
  /** @param now wall-clock time */
  apply(record: Record, now: number): void;
}

/**
 * Collects the records that one request writes for a group. The records are applied to a copy of the group. If the append fails, the
 * original group is unchanged.
 */
export abstract class ModernGroupDraft<Group extends ChangeableGroup<Group, Record>, Record extends GroupRecord> {
  readonly builder: DecisionBuilder;
  readonly original: Group;
  #group: Group;

  constructor(group: Group, builder: DecisionBuilder) {
    this.original = group;
    this.#group = group;
    this.builder = builder;
  }

  get group(): Group {
    return this.#group;
  }

  get groupId(): string {
    return this.#group.groupId;
  }

  writeRecords(...records: readonly Record[]): void {
    if (this.#group === this.original && records.length > 0) this.#group = this.original.copy();
    for (const record of records) {
      this.builder.records.push(record);
      this.#group.apply(record, this.builder.now.wall);
    }
  }

  /** Increments the group epoch after a change to members, subscriptions or topics. Every group epoch needs a new target assignment. */
  bumpGroupEpoch(): void {
    this.writeRecords(this.groupEpochRecord(nextEpoch(this.#group.groupEpoch), this.#hashSubscribedTopics()));
  }

  /** Increments the group epoch if subscribed topics were created, deleted or got more partitions. */
  bumpEpochIfTopicsChanged(): void {
    const { topics } = this.builder.services;
    if (this.#group.isEmpty || this.#group.topicsOfMetadataHash?.deref() === topics) return;
    if (this.#hashSubscribedTopics() !== this.#group.metadataHash) this.bumpGroupEpoch();
    else this.original.topicsOfMetadataHash = new WeakRef(topics);
  }

  /**
   * Computes the target assignment for the current group epoch, unless it was already computed. A large group gets at most one assignment
   * per assignment interval, because the computation takes many milliseconds. If the interval has not passed yet, a later heartbeat starts
   * the computation. With many members or partitions, the computation runs in the background.
   */
  updateTargetAssignment(): void {
    const { groupEpoch, targetEpoch, targetTimestamp, members } = this.#group;
    if (groupEpoch <= targetEpoch) return;
    if (targetEpoch > 0 && members.size >= largeGroupSize) {
      const ageMs = this.builder.now.wall - targetTimestamp;
      if (ageMs >= 0 && ageMs < this.assignmentIntervalMs) return;
    }
    if (members.size + this.partitionCount <= maxSizeAtOnce) {
      for (const [memberId, target] of finishSteps(this.computeTargets())) this.writeTarget(memberId, target);
      this.writeTargetEpoch(groupEpoch);
      return;
    }
    // Give a new group an empty target assignment first, so that its target epoch is above 0. Members get the target epoch as their member
    // epoch, and clients fail if a joined member gets epoch 0.
    if (targetEpoch === 0) {
      this.writeTargetEpoch(groupEpoch);
      this.bumpGroupEpoch();
    }
    assignInBackground(this.groupId, this.builder, (builder) => this.#restart(builder));
  }

  /** Stores the target assignment of a member, if it has changed. */
  writeTarget(memberId: string, target: Assignment): void {
    const previous = this.#group.targetAssignments.get(memberId);
    if (previous === undefined || !isSameAssignment(target, previous)) this.writeRecords(this.targetRecord(memberId, target));
  }

  writeTargetEpoch(epoch: number): void {
    this.writeRecords(this.targetEpochRecord(epoch, BigInt(this.builder.now.wall)));
  }

  /** Computes the target assignments of all members, in steps. All steps use the state that the group had at the first step. */
  abstract computeTargets(): Steps<Iterable<readonly [memberId: string, target: Assignment]>>;

  /** Minimum time between two assignments of a large group. */
  protected abstract get assignmentIntervalMs(): number;
  /** Names of all subscribed topics. A name can occur more than once. */
  protected abstract subscribedTopics(): Iterable<string>;
  protected abstract groupEpochRecord(epoch: number, metadataHash: bigint): Record;
  protected abstract targetEpochRecord(assignmentEpoch: number, assignmentTimestamp: bigint): Record;
  protected abstract targetRecord(memberId: string, target: Assignment): Record;
  /** Number of partitions, or tasks, to assign. */
  protected abstract get partitionCount(): number;

  /** Creates a new draft of the same group, so that a background assignment can continue later. */
  #restart(builder: DecisionBuilder): this | undefined {
    const current = builder.services.groupOf(this.groupId);
    if (current?.type !== this.original.type || current.isEmpty) return undefined;
    const Draft = this.constructor as new (group: unknown, builder: DecisionBuilder) => this;
    return new Draft(current, builder);
  }

  #hashSubscribedTopics(): bigint {
    return hashTopics(this.subscribedTopics(), this.builder.services.topics);
  }
}
