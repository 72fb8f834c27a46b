import type { Steps } from '#util';
import { type Assignment, emptyAssignment, toTopicPartitions } from '../modern/assignment.ts';
import { ModernGroupDraft } from '../modern/draft.ts';
import type { ShareGroupRecord } from '../records.ts';
import { assignSharePartitions } from './assign.ts';
import type { ShareMember } from './member.ts';
import type { DeletingTopic, InitializedTopic, ShareGroup, UninitializedTopic } from './share-group.ts';

/** Collects the records that one request writes for a share group. */
export class ShareGroupDraft extends ModernGroupDraft<ShareGroup, ShareGroupRecord> {
  /** Gives a member its target assignment immediately. Unlike in consumer groups, no other member has to give up partitions first. */
  updateMember(memberId: string): ShareMember {
    const { group, groupId } = this;
    const { targetEpoch } = group;
    const member = group.requireMember(memberId);
    if (member.memberEpoch === targetEpoch) return member;
    const assigned = group.targetAssignments.get(memberId) ?? emptyAssignment;
    this.writeRecords({
      kind: 'share-current-member',
      key: { groupId, memberId },
      value: {
        memberEpoch: targetEpoch,
        previousMemberEpoch: member.memberEpoch,
        state: 0,
        assignedPartitions: toTopicPartitions(assigned),
      },
    });
    return this.group.requireMember(memberId);
  }

  removeMember(memberId: string): void {
    const key = { groupId: this.groupId, memberId };
    this.writeRecords(
      { kind: 'share-current-member', key, value: null },
      { kind: 'share-target-member', key, value: null },
      { kind: 'share-member', key, value: null },
    );
    this.bumpGroupEpoch();
  }

  /** The subscribed partitions that have no state in the share coordinator yet. They are assigned only after their state is initialized. */
  uninitializedTopics(): UninitializedTopic[] {
    const { group, original } = this;
    const { topics } = this.builder.services;
    if (group.initializedFor === topics) return [];
    const uninitialized = [...new Set(this.subscribedTopics())].flatMap((topicName) => {
      const topic = topics.byName(topicName);
      if (topic === undefined || group.deleting.has(topic.id)) return [];
      const known = new Set(group.initialized.get(topic.id)?.partitions);
      const partitions = topic.partitions.map(({ partition }) => partition).filter((partition) => !known.has(partition));
      const initial = new Set(group.initializing.get(topic.id)?.partitions);
      const added = new Set(known.size === 0 ? [] : partitions.filter((partition) => !initial.has(partition)));
      return partitions.length === 0 ? [] : [{ topicId: topic.id, topicName, partitions, added }];
    });
    if (uninitialized.length === 0 && group === original) group.initializedFor = topics;
    return uninitialized;
  }

  /**
   * Writes the record that lists the group's initialized partitions, and the topics whose states are being deleted. A partition is
   * initialized once the share coordinator stores a state for it.
   * @param attempted partitions that the caller has tried to initialize; see {@link ShareGroup.initializing}
   */
  writeStates(
    initialized: Iterable<InitializedTopic>,
    deleting: Iterable<DeletingTopic>,
    attempted: readonly InitializedTopic[] = [],
  ): void {
    const { group } = this;
    const initializedTopics = [...initialized].map(({ topicId, topicName, partitions }) => ({
      topicId,
      topicName,
      partitions: [...partitions],
    }));
    const attemptedById = new Map(attempted.map((topic) => [topic.topicId, topic]));
    const initializingTopics = initializedTopics.flatMap(({ topicId, topicName, partitions }) => {
      const done = new Set(partitions);
      const initial = (group.initialized.has(topicId) ? group.initializing : attemptedById).get(topicId)?.partitions ?? [];
      const remaining = initial.filter((partition) => !done.has(partition));
      return remaining.length === 0 ? [] : [{ topicId, topicName, partitions: remaining }];
    });
    const deletingTopics = [...deleting].map(({ topicId, topicName }) => ({ topicId, topicName }));
    this.writeRecords({
      kind: 'share-state',
      key: { groupId: this.groupId },
      value: { initializingTopics, initializedTopics, deletingTopics },
    });
  }

  protected get assignmentIntervalMs(): number {
    return this.builder.services.shareConfigOf(this.groupId).assignmentIntervalMs;
  }

  protected *subscribedTopics(): Generator<string> {
    for (const { subscribedTopicNames } of this.group.members.values()) yield* subscribedTopicNames;
  }

  protected groupEpochRecord(epoch: number, metadataHash: bigint): ShareGroupRecord {
    return { kind: 'share-group', key: { groupId: this.groupId }, value: { epoch, metadataHash } };
  }

  protected targetEpochRecord(assignmentEpoch: number, assignmentTimestamp: bigint): ShareGroupRecord {
    return { kind: 'share-target', key: { groupId: this.groupId }, value: { assignmentEpoch, assignmentTimestamp } };
  }

  protected get partitionCount(): number {
    return [...this.group.initialized.values()].reduce((sum, { partitions }) => sum + partitions.length, 0);
  }

  /** Assigns only partitions whose state is initialized. */
  computeTargets(): Steps<Map<string, Assignment>> {
    const { members, initialized } = this.group;
    const { topics } = this.builder.services;
    const assignable = [...members.values()].map(({ memberId, subscribedTopicNames }) => ({
      memberId,
      topicIds: subscribedTopicNames.flatMap((name) => topics.byName(name)?.id ?? []),
    }));
    return assignSharePartitions(assignable, (topicId) => initialized.get(topicId)?.partitions ?? []);
  }

  protected targetRecord(memberId: string, target: Assignment): ShareGroupRecord {
    const { groupId } = this;
    return { kind: 'share-target-member', key: { groupId, memberId }, value: { topicPartitions: toTopicPartitions(target) } };
  }
}
