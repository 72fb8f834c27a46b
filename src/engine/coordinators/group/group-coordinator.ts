import type { AclImage } from '#metadata';
import { KafkaError } from '#protocol';
import type {
  CoordinatorCore,
  CurrentTime,
  DecisionContext,
  EndTransactionMarker,
  RecordPosition,
  StateMemory,
  StateSize,
} from '../runtime/index.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import type { GroupConfig, ModernGroupConfig, StreamsGroupConfig } from './config.ts';
import { ConsumerGroup } from './consumer/consumer-group.ts';
import { type DescribedConsumerGroup, describeConsumerGroup } from './consumer/describe.ts';
import type { GroupDecision, MatchTopics, TopicsImage } from './decision-builder.ts';
import { type DescribedGroup, describeClassicGroup, type ListedGroup } from './describe.ts';
import type { AwaitedMember, Group } from './group.ts';
import { GroupOffsets } from './group-offsets.ts';
import { checkGroupId, GroupRegistry } from './group-registry.ts';
import { MemberRequests } from './member-requests.ts';
import { findAwaitedMembers } from './modern/sessions.ts';
import { type OffsetsOfGroup, offsetTombstone } from './offsets.ts';
import type { GroupRecord } from './records.ts';
import { ShareGroup } from './share/share-group.ts';
import { ShareRequests } from './share/share-requests.ts';
import { StreamsGroup } from './streams/streams-group.ts';
import { StreamsRequests } from './streams/streams-requests.ts';
import { GroupTimers } from './timers.ts';

export interface GroupCoordinatorOptions {
  config(): GroupConfig;
  configOf(groupId: string): ModernGroupConfig;
  shareConfigOf(groupId: string): ModernGroupConfig;
  streamsConfigOf(groupId: string): StreamsGroupConfig;
  topics(): TopicsImage;
  acls(): AclImage;
  /** Offset in the metadata log up to which `topics()` is current. */
  metadataVersion(): bigint;
  readonly matchTopics: MatchTopics;
  readonly memory: StateMemory;
  newId(): string;
  /** Called when a group has a new generation or group epoch. May be called more than once for the same generation or epoch. */
  onRebalance?(groupId: string, generation: number, members: number): void;
}

/** The state, member count and committed offsets of one group, for metrics. */
export interface GroupSnapshot {
  readonly groupId: string;
  readonly type: string;
  readonly state: string;
  readonly members: number;
  /** Whether a member currently subscribes to the topic. Undefined if the group is currently not stable. */
  subscribesTo(topic: string): boolean | undefined;
  /** Returns the members that the rebalance is currently waiting for. */
  awaitedMembers(now: CurrentTime): AwaitedMember[];
  /** Committed offsets of the group, by topic and partition. */
  readonly offsets: OffsetsOfGroup;
}

/** Group coordinator for one partition of `__consumer_offsets`: manages the members and committed offsets of its groups. */
export class GroupCoordinator implements CoordinatorCore<GroupRecord> {
  /** Processes JoinGroup, SyncGroup, LeaveGroup and heartbeats. */
  readonly members: MemberRequests;
  /** Processes OffsetCommit, OffsetFetch and OffsetDelete, and expires offsets. */
  readonly offsets: GroupOffsets;
  /** Processes the requests for share groups. */
  readonly share: ShareRequests;
  /** Processes the requests for streams groups. */
  readonly streams: StreamsRequests;
  readonly #timers = new GroupTimers();
  readonly #groups: GroupRegistry;
  readonly #onRebalance: GroupCoordinatorOptions['onRebalance'];
  #isLoaded = false;

  constructor(options: GroupCoordinatorOptions) {
    this.#groups = new GroupRegistry({
      timers: this.#timers,
      get config() {
        return options.config();
      },
      get topics() {
        return options.topics();
      },
      get acls() {
        return options.acls();
      },
      get metadataVersion() {
        return options.metadataVersion();
      },
      matchTopics: options.matchTopics,
      memory: options.memory,
      configOf: (groupId) => options.configOf(groupId),
      shareConfigOf: (groupId) => options.shareConfigOf(groupId),
      streamsConfigOf: (groupId) => options.streamsConfigOf(groupId),
      groupOf: (groupId) => this.#groups.get(groupId),
      generateMemberId: () => options.newId(),
    });
    this.#onRebalance = options.onRebalance;
    this.members = new MemberRequests(this.#groups);
    this.offsets = new GroupOffsets(this.#groups);
    this.share = new ShareRequests(this.#groups);
    this.streams = new StreamsRequests(this.#groups);
  }

  get stateSize(): StateSize {
    return this.#groups.stateSize;
  }

  get nextDeadline(): number | undefined {
    return this.#timers.next;
  }

  replay(record: GroupRecord, position: RecordPosition): void {
    this.#groups.replay(record, position);
    if (this.#isLoaded && record.kind !== 'offset') this.#reportRebalance(record);
  }

  replayEndTransactionMarker(end: EndTransactionMarker): void {
    this.#groups.replayEndTransactionMarker(end);
  }

  onLoaded(scope: DecisionContext): GroupDecision<void> {
    this.#isLoaded = true;
    const builder = this.#groups.startDecision(scope);
    this.members.restartTimeoutsAfterLoad(builder);
    this.share.restartTimeoutsAfterLoad(builder);
    this.streams.restartTimeoutsAfterLoad(builder);
    this.offsets.scheduleRetentionCheck(builder);
    return builder.decision();
  }

  /** Runs the action of one expired timer. The records of this action are applied before the next timer runs. */
  tick(scope: DecisionContext): GroupDecision<void> {
    const builder = this.#groups.startDecision(scope);
    this.#timers.runExpired(builder);
    return builder.decision({ maySplit: true });
  }

  /**
   * Deletes an empty group with its committed offsets.
   * @returns false for a share group that still has state in the share coordinator. That state must be deleted first; see {@link
   * ShareRequests.listDeleting}. Otherwise, after a crash, a new group with the same name could continue at the old offsets.
   * @throws KafkaError GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP
   */
  deleteGroup(groupId: string, scope: DecisionContext): GroupDecision<boolean> {
    const builder = this.#groups.startDecision(scope);
    const group = this.#groups.requireGroup(groupId);
    if (!group.isEmpty) throw new KafkaError('NON_EMPTY_GROUP', `group ${groupId} cannot be deleted because it has members`);
    if (group instanceof ShareGroup && group.initialized.size + group.deleting.size > 0)
      return { ...this.share.startDeletingStates(groupId, undefined, scope), response: false };
    for (const { topic, partition } of this.#groups.offsets.keys(groupId)) builder.records.push(offsetTombstone(groupId, topic, partition));
    builder.records.push(...group.tombstones());
    return builder.decision({ response: true, maySplit: true });
  }

  /**
   * Describes a classic group.
   * @throws KafkaError GROUP_ID_NOT_FOUND if the group does not exist or is a consumer group
   */
  describeGroup(groupId: string): GroupDecision<DescribedGroup> {
    const group = this.#groups.requireGroup(groupId);
    if (!(group instanceof ClassicGroup)) throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} is not a classic group`);
    return { records: [], response: describeClassicGroup(group) };
  }

  /**
   * Describes a consumer group (KIP-848).
   * @throws KafkaError GROUP_ID_NOT_FOUND if the group does not exist or is a classic group
   */
  describeConsumerGroup(groupId: string): GroupDecision<DescribedConsumerGroup> {
    checkGroupId(groupId);
    const group = this.#groups.requireGroup(groupId);
    if (!(group instanceof ConsumerGroup)) throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} is not a consumer group`);
    return { records: [], response: describeConsumerGroup(group, this.#groups.services.topics) };
  }

  /** Returns the current state and committed offsets of all groups, for metrics. */
  snapshot(): GroupSnapshot[] {
    return [...this.#groups.all()].map((group) => ({
      groupId: group.groupId,
      type: group.type,
      state: group.stateName,
      members: group.members.size,
      subscribesTo: (topic) => (group.stateName === 'Stable' ? group.mayConsume(topic) : undefined),
      awaitedMembers: (now) => this.#awaitedMembers(group, now),
      offsets: this.#groups.offsets.offsetsOf(group.groupId),
    }));
  }

  #awaitedMembers(group: Group, now: CurrentTime): AwaitedMember[] {
    if (group instanceof ClassicGroup) return group.awaitedMembers(now.wall);
    if (!(group instanceof ConsumerGroup || group instanceof StreamsGroup)) return [];
    const members = [...group.members].map(([memberId, member]) => ({
      memberId,
      rebalanceTimeoutMs: ('metadata' in member ? member.metadata : member).rebalanceTimeoutMs,
    }));
    return findAwaitedMembers(group.groupId, members, this.#groups.services.timers, now.monotonic);
  }

  #reportRebalance({ kind, key, value }: GroupRecord): void {
    if (value === null || (kind !== 'classic-group' && kind !== 'consumer-group' && kind !== 'streams-group')) return;
    const groupId = kind === 'classic-group' ? key.group : key.groupId;
    const generation = kind === 'classic-group' ? value.generation : value.epoch;
    this.#onRebalance?.(groupId, generation, this.#groups.get(groupId)?.members.size ?? 0);
  }

  listGroups(): GroupDecision<ListedGroup[]> {
    const response = [...this.#groups.all()].map(({ groupId, protocolType, stateName, type }) => ({
      groupId,
      protocolType: protocolType ?? '',
      state: stateName,
      type,
    }));
    return { records: [], response };
  }
}
