import type { AclImage } from '#metadata';
import type { ConsumerGroupMemberMetadataValueInput } from '#protocol/stored/consumer-groups.ts';
import { copyToKeep, getOrInsert } from '#util';
import type { TopicsImage } from '../decision-builder.ts';
import type { Group, OffsetCommitter, TopicToCommit } from '../group.ts';
import {
  type Assignment,
  type AssignmentEpochs,
  eachPartition,
  emptyAssignment,
  emptyAssignmentEpochs,
  type TopicPartitions,
  toAssignment,
} from '../modern/assignment.ts';
import { checkCommitEpoch, checkFetchEpoch } from '../modern/commits.ts';
import { MapFork } from '../modern/map-fork.ts';
import { forkOf, ModernGroup } from '../modern/modern-group.ts';
import type { MemberState } from '../modern/reconcile.ts';
import type { ConsumerGroupRecord, GroupRecord } from '../records.ts';
import { bytesOfAssignment, bytesOfConsumerMember, bytesOfNames } from '../state-bytes.ts';
import { type ConsumerMember, memberStateCodes } from './member.ts';
import { type Subscription, Subscriptions } from './subscriptions.ts';

const memberStates = Object.keys(memberStateCodes) as MemberState[];

/**
 * A consumer group (KIP-848), with the subscription, target assignment and current assignment of each member. Only {@link apply} changes
 * the group, so that a new coordinator can restore it by replaying `__consumer_offsets`.
 */
export class ConsumerGroup extends ModernGroup<ConsumerMember, Assignment> implements Group {
  readonly type = 'consumer';
  readonly protocolType = 'consumer';
  readonly subscriptions: Subscriptions;
  /** Names of the matching topics, for each regular expression that a member subscribes to. */
  readonly topicsByRegex: Map<string, readonly string[]>;
  /**
   * The topics and ACLs against which the subscribed regular expressions were last evaluated, and the monotonic time of that evaluation.
   */
  lastRegexEvaluation: { readonly topics: TopicsImage; readonly acls: AclImage; readonly at: number } | undefined;
  /** Member id of the owner of each partition, by topic id. A member owns a partition until it has confirmed the revocation. */
  readonly #owners: Map<string, Map<number, string>>;
  /**
   * Copy-on-write state: the topics whose map of partition owners has already been copied. Undefined unless this group is a copy of another
   * group.
   */
  readonly #topicsWithCopiedOwners: Set<string> | undefined;
  #emptySince: number;

  /**
   * @param now wall-clock time
   * @param original the group to copy; see {@link copy}
   */
  constructor(groupId: string, now: number, original?: ConsumerGroup) {
    super(groupId, original);
    this.#emptySince = now;
    this.subscriptions = new Subscriptions(original?.subscriptions);
    this.topicsByRegex = forkOf(original?.topicsByRegex);
    this.#owners = forkOf(original === undefined ? undefined : original.#owners);
    this.#topicsWithCopiedOwners = original && new Set();
  }

  get emptySince(): number | undefined {
    return this.isEmpty ? this.#emptySince : undefined;
  }

  get stateName(): 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.isEmpty) return 'Empty';
    if (this.isAssigning) return 'Assigning';
    for (const { state, memberEpoch } of this.members.values())
      if (state !== 'stable' || memberEpoch !== this.targetEpoch) return 'Reconciling';
    return 'Stable';
  }

  ownerOf(topicId: string, partition: number): string | undefined {
    return this.#owners.get(topicId)?.get(partition);
  }

  /** Names of all topics in a subscription, by name or by regular expression. A name can occur twice. */
  subscribedTopicsOf({ subscribedTopicNames, subscribedTopicRegex }: Subscription): readonly string[] {
    const matching = this.topicsByRegex.get(subscribedTopicRegex ?? '');
    return matching === undefined ? subscribedTopicNames : [...subscribedTopicNames, ...matching];
  }

  mayConsume(topic: string): boolean {
    for (const subscription of this.subscriptions) if (this.subscribedTopicsOf(subscription).includes(topic)) return true;
    return false;
  }

  checkCommit(committer: OffsetCommitter, topics: readonly TopicToCommit[], inTransaction: boolean): void {
    checkCommitEpoch(this, committer, inTransaction, (member, epoch) => hasOwnedSince(member, topics, epoch), epochErrorOf);
  }

  checkFetch(memberId: string | null, memberEpoch: number): void {
    checkFetchEpoch(this, memberId, memberEpoch, epochErrorOf);
  }

  tombstones(): GroupRecord[] {
    const { groupId } = this;
    return [
      ...this.tombstonesOfMembers('current-member'),
      ...this.tombstonesOfMembers('target-member'),
      { kind: 'target', key: { groupId }, value: null },
      ...this.tombstonesOfMembers('member'),
      ...[...this.topicsByRegex.keys()].map(
        (regularExpression): GroupRecord => ({ kind: 'regex', key: { groupId, regularExpression }, value: null }),
      ),
      { kind: 'consumer-group', key: { groupId }, value: null },
    ];
  }

  copy(): ConsumerGroup {
    return new ConsumerGroup(this.groupId, this.#emptySince, this);
  }

  protected bytesOfTarget(target: Assignment): number {
    return bytesOfAssignment(target);
  }

  /** @param now wall-clock time */
  apply(record: ConsumerGroupRecord, now: number): void {
    switch (record.kind) {
      case 'consumer-group':
        this.applyGroupEpoch(record.value);
        return;
      case 'member':
        if (record.value === null) this.#removeMember(record.key.memberId, now);
        else this.#putMember(withMetadata(this.#memberOrNew(record.key.memberId), record.value));
        return;
      case 'target':
        this.applyTargetEpoch(record.value);
        return;
      case 'target-member':
        this.applyTargetAssignment(record.key.memberId, record.value === null ? undefined : toAssignment(record.value.topicPartitions));
        return;
      case 'current-member': {
        const { memberId } = record.key;
        if (record.value === null) {
          const member = this.members.get(memberId);
          if (member !== undefined) this.#putMember({ ...createMember(memberId), ...withoutAssignment(member) });
          return;
        }
        const { memberEpoch, previousMemberEpoch, state, assignedPartitions, partitionsPendingRevocation } = record.value;
        const assigned = toAssignment(assignedPartitions);
        const pendingRevocation = toAssignment(partitionsPendingRevocation);
        this.#putMember({
          ...this.#memberOrNew(memberId),
          memberEpoch,
          previousMemberEpoch,
          state: memberStates.find((name) => memberStateCodes[name] === state) ?? 'unreleased',
          assigned,
          pendingRevocation,
          assignmentEpochs: decodeAssignmentEpochs([...assignedPartitions, ...partitionsPendingRevocation], memberEpoch),
        });
        return;
      }
      case 'regex':
        this.stateSize.add(
          bytesOfNames(record.value?.topics ?? []) - bytesOfNames(this.topicsByRegex.get(record.key.regularExpression) ?? []),
        );
        if (record.value === null) this.topicsByRegex.delete(record.key.regularExpression);
        else this.topicsByRegex.set(record.key.regularExpression, record.value.topics);
    }
  }

  #memberOrNew(memberId: string): ConsumerMember {
    return this.members.get(memberId) ?? createMember(memberId);
  }

  #putMember(member: ConsumerMember): void {
    const previous = this.members.get(member.memberId);
    this.stateSize.add(bytesOfConsumerMember(member));
    if (previous !== undefined) {
      this.stateSize.add(-bytesOfConsumerMember(previous));
      this.#removeOwnership(previous);
      this.subscriptions.remove(previous);
    }
    this.members.set(member.memberId, member);
    this.subscriptions.add(member);
    if (member.instanceId !== null) this.memberIdByInstanceId.set(member.instanceId, member.memberId);
    for (const partitions of [member.assigned, member.pendingRevocation]) {
      for (const [topicId, partition] of eachPartition(partitions)) {
        let owners = this.#ownersToChange(topicId);
        if (owners === undefined) this.#owners.set(topicId, (owners = new Map()));
        owners.set(partition, member.memberId);
      }
    }
  }

  #removeMember(memberId: string, now: number): void {
    const member = this.members.get(memberId);
    if (member === undefined) return;
    this.stateSize.add(-bytesOfConsumerMember(member));
    this.#removeOwnership(member);
    this.subscriptions.remove(member);
    this.members.delete(memberId);
    if (member.instanceId !== null && this.memberIdByInstanceId.get(member.instanceId) === memberId)
      this.memberIdByInstanceId.delete(member.instanceId);
    if (this.isEmpty) this.#emptySince = now;
  }

  /**
   * Returns the map of a topic's partition owners, so that the caller can modify it. If this group is a copy, the map is first copied from
   * the original group (copy on write).
   */
  #ownersToChange(topicId: string): Map<number, string> | undefined {
    const owners = this.#owners.get(topicId);
    if (owners === undefined || this.#topicsWithCopiedOwners === undefined || this.#topicsWithCopiedOwners.has(topicId)) return owners;
    const copy = new MapFork(owners);
    this.#owners.set(topicId, copy);
    this.#topicsWithCopiedOwners.add(topicId);
    return copy;
  }

  #removeOwnership({ memberId, assigned, pendingRevocation }: ConsumerMember): void {
    for (const partitions of [assigned, pendingRevocation]) {
      for (const [topicId, partition] of eachPartition(partitions)) {
        const owners = this.#ownersToChange(topicId);
        if (owners?.get(partition) !== memberId) continue;
        owners.delete(partition);
        if (owners.size === 0) this.#owners.delete(topicId);
      }
    }
  }
}

/** Whether the member has owned all of these partitions since the given member epoch. */
function hasOwnedSince({ assignmentEpochs }: ConsumerMember, topics: readonly TopicToCommit[], epoch: number): boolean {
  return topics.every(({ topicId, partitions }) => {
    const epochs = assignmentEpochs.get(topicId);
    return partitions.every(({ partitionIndex }) => (epochs?.get(partitionIndex) ?? Number.POSITIVE_INFINITY) <= epoch);
  });
}

function epochErrorOf({ classic }: ConsumerMember) {
  return classic === undefined ? 'STALE_MEMBER_EPOCH' : 'ILLEGAL_GENERATION';
}

/**
 * Reads the assignment epochs from a member's stored record. Records from brokers before Kafka 4.3 contain no assignment epochs. For such
 * records, the member epoch is used instead.
 */
function decodeAssignmentEpochs(
  topics: readonly (TopicPartitions & { readonly assignmentEpochs?: readonly number[] | null })[],
  memberEpoch: number,
): AssignmentEpochs {
  const stored = new Map<string, Map<number, number>>();
  for (const { topicId, partitions, assignmentEpochs } of topics) {
    const epochs = getOrInsert(stored, topicId, () => new Map());
    for (const [index, partition] of partitions.entries()) epochs.set(partition, assignmentEpochs?.[index] ?? Math.max(memberEpoch, 0));
  }
  return stored;
}

/** Creates the initial state of a new consumer group member, with epoch 0 and without an assignment. */
export function createMember(memberId: string): ConsumerMember {
  return {
    memberId,
    memberEpoch: 0,
    previousMemberEpoch: -1,
    state: 'stable',
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    rebalanceTimeoutMs: -1,
    subscribedTopicNames: [],
    subscribedTopicRegex: null,
    serverAssignor: null,
    assigned: emptyAssignment,
    pendingRevocation: emptyAssignment,
    assignmentEpochs: emptyAssignmentEpochs,
    classic: undefined,
  };
}

function withoutAssignment(member: ConsumerMember): ConsumerMember {
  const { assigned, pendingRevocation, assignmentEpochs } = createMember(member.memberId);
  return { ...member, memberEpoch: -1, previousMemberEpoch: -1, state: 'stable', assigned, pendingRevocation, assignmentEpochs };
}

function withMetadata(member: ConsumerMember, value: ConsumerGroupMemberMetadataValueInput): ConsumerMember {
  const { instanceId, rackId, clientId, clientHost, subscribedTopicNames, subscribedTopicRegex, serverAssignor, classicMemberMetadata } =
    value;
  return {
    ...member,
    instanceId: instanceId ?? null,
    rackId: rackId ?? null,
    clientId,
    clientHost,
    rebalanceTimeoutMs: value.rebalanceTimeoutMs ?? -1,
    subscribedTopicNames,
    subscribedTopicRegex: subscribedTopicRegex || null,
    serverAssignor: serverAssignor ?? null,
    classic:
      classicMemberMetadata == null
        ? undefined
        : {
            sessionTimeoutMs: classicMemberMetadata.sessionTimeoutMs,
            protocols: classicMemberMetadata.supportedProtocols.map(({ name, metadata }) => ({ name, metadata: copyToKeep(metadata) })),
          },
  };
}
