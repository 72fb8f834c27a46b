import { KafkaError } from '#protocol';
import type { TopicsImage } from '../decision-builder.ts';
import type { Group } from '../group.ts';
import { type Assignment, emptyAssignment, toAssignment } from '../modern/assignment.ts';
import { ModernGroup } from '../modern/modern-group.ts';
import type { GroupRecord, ShareGroupRecord } from '../records.ts';
import { bytesOfAssignment, bytesOfShareMember } from '../state-bytes.ts';
import type { ShareMember } from './member.ts';

/** The partitions of a topic for which the share coordinator stores a state. */
export interface InitializedTopic {
  readonly topicId: string;
  readonly topicName: string;
  readonly partitions: readonly number[];
}

/** Subscribed partitions for which the share coordinator has no state yet. */
export interface UninitializedTopic extends InitializedTopic {
  /**
   * The partitions that were added to the topic after the group had started to read it. They start at offset 0, so that no record is
   * skipped.
   */
  readonly added: ReadonlySet<number>;
}

/** A topic whose share partition states are being deleted from the share coordinator. */
export type DeletingTopic = Omit<InitializedTopic, 'partitions'>;

export function createShareMember(memberId: string): ShareMember {
  const epochs = { memberEpoch: 0, previousMemberEpoch: -1 };
  return { memberId, rackId: null, clientId: '', clientHost: '', subscribedTopicNames: [], ...epochs, assigned: emptyAssignment };
}

/** A share group (KIP-932): its members, their assignments, and the partitions that it reads. Several members can have the same partition. */
export class ShareGroup extends ModernGroup<ShareMember, Assignment> implements Group {
  readonly type = 'share';
  readonly protocolType = 'share';
  initialized: ReadonlyMap<string, InitializedTopic> = new Map();
  /**
   * Partitions that existed when the group first read their topic, but have no state in the share coordinator yet. The key is the topic id.
   */
  initializing: ReadonlyMap<string, InitializedTopic> = new Map();
  /**
   * Topics whose share partition states are being deleted, by topic id. No new state is created for these topics until the deletion is
   * complete. Otherwise, old and new states could be confused.
   */
  deleting: ReadonlyMap<string, DeletingTopic> = new Map();
  /**
   * The latest topics image in which all subscribed partitions were {@link initialized}. Undefined if some partitions may not be
   * initialized yet.
   */
  initializedFor: TopicsImage | undefined;

  /** @param original the group to copy; see {@link copy} */
  constructor(groupId: string, _now: number, original?: ShareGroup) {
    super(groupId, original);
    if (original === undefined) return;
    this.initialized = original.initialized;
    this.initializing = original.initializing;
    this.deleting = original.deleting;
  }

  /** Always undefined, because share groups never expire. */
  get emptySince(): undefined {
    return undefined;
  }

  get stateName(): 'Empty' | 'Stable' {
    return this.isEmpty ? 'Empty' : 'Stable';
  }

  mayConsume(topic: string): boolean {
    return [...this.members.values()].some(({ subscribedTopicNames }) => subscribedTopicNames.includes(topic));
  }

  checkCommit(): void {
    throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${this.groupId} is a share group, which has no committed offsets`);
  }

  /**
   * Accepts every OffsetFetch. As in Kafka, a share group returns no offsets and no error, because lag monitors fetch the offsets of every
   * listed group.
   */
  checkFetch(): void {}

  tombstones(): GroupRecord[] {
    const { groupId } = this;
    return [
      ...this.tombstonesOfMembers('share-current-member'),
      ...this.tombstonesOfMembers('share-target-member'),
      { kind: 'share-target', key: { groupId }, value: null },
      ...this.tombstonesOfMembers('share-member'),
      { kind: 'share-state', key: { groupId }, value: null },
      { kind: 'share-group', key: { groupId }, value: null },
    ];
  }

  copy(): ShareGroup {
    return new ShareGroup(this.groupId, 0, this);
  }

  protected bytesOfTarget(target: Assignment): number {
    return bytesOfAssignment(target);
  }

  apply(record: ShareGroupRecord): void {
    switch (record.kind) {
      case 'share-group':
        this.applyGroupEpoch(record.value);
        return;
      case 'share-target':
        this.applyTargetEpoch(record.value);
        return;
      case 'share-state':
        this.initializedFor = undefined;
        this.initialized = new Map((record.value?.initializedTopics ?? []).map((topic) => [topic.topicId, topic]));
        this.initializing = new Map((record.value?.initializingTopics ?? []).map((topic) => [topic.topicId, topic]));
        this.deleting = new Map((record.value?.deletingTopics ?? []).map((topic) => [topic.topicId, topic]));
        return;
      case 'share-target-member':
        this.applyTargetAssignment(record.key.memberId, record.value === null ? undefined : toAssignment(record.value.topicPartitions));
        return;
      case 'share-member':
        this.initializedFor = undefined;
        if (record.value === null) {
          this.stateSize.add(-bytesOfShareMember(this.members.get(record.key.memberId)));
          this.members.delete(record.key.memberId);
        } else this.#update(record.key.memberId, record.value);
        return;
      case 'share-current-member': {
        if (record.value === null) return;
        const { memberEpoch, previousMemberEpoch, assignedPartitions } = record.value;
        this.#update(record.key.memberId, { memberEpoch, previousMemberEpoch, assigned: toAssignment(assignedPartitions) });
      }
    }
  }

  #update(memberId: string, changes: Partial<ShareMember>): void {
    const previous = this.members.get(memberId);
    const member = { ...(previous ?? createShareMember(memberId)), ...changes };
    this.stateSize.add(bytesOfShareMember(member) - bytesOfShareMember(previous));
    this.members.set(memberId, member);
  }
}
