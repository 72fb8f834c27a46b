import assert from 'node:assert/strict';
import { KafkaError } from '#protocol';
import type { GroupMetadataValueInput } from '#protocol/stored/classic-groups.ts';
import { consumerProtocolType, decodeSubscription } from '#protocol/stored/subscription.ts';
import { copyToKeep, IdMap, IdSet } from '#util';
import { StateSize } from '../../runtime/index.ts';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { AwaitedMember, Group, OffsetCommitter, TopicToCommit } from '../group.ts';
import type { ClassicGroupRecord, GroupRecord } from '../records.ts';
import { bytesOfClassicMember, bytesOfGroup } from '../state-bytes.ts';
import { type ClassicMember, type MemberProtocol, protocolMetadataOf } from './member.ts';
import { PendingMembers } from './pending-members.ts';
import { ProtocolSupport } from './protocol-support.ts';
import type { ClassicState, ClassicStateName, RebalancingGroup } from './state.ts';
import { completingRebalance } from './states/completing-rebalance.ts';
import { empty } from './states/empty.ts';
import { preparingRebalance } from './states/preparing-rebalance.ts';
import { stable } from './states/stable.ts';
import { checkGeneration } from './sync-group.ts';

/**
 * Size limit for decoding a group's subscriptions and assignments. It is twice the default limit of 1 MiB for a group's stored record. The
 * record contains only one protocol, but members usually send subscriptions for two.
 */
const maxDecodedBytes = 2 * 1024 * 1024;

const states = { Empty: empty, PreparingRebalance: preparingRebalance, CompletingRebalance: completingRebalance, Stable: stable };
const emptyBuffer = Buffer.alloc(0);

/**
 * A classic consumer group. One of its members, the group leader, computes the assignment for all members. The group is written to
 * `__consumer_offsets` only when it is stable or empty. If the coordinator moves during a rebalance, the members must therefore rejoin.
 */
export class ClassicGroup implements Group, RebalancingGroup {
  readonly type = 'classic';
  readonly groupId: string;
  readonly stateSize = new StateSize();
  generationId = 0;
  protocolType: string | null = null;
  protocolName: string | null = null;
  leaderId: string | null = null;
  readonly members = new IdMap<string, ClassicMember>();
  /** Member ids of the static members, by `group.instance.id`. */
  readonly memberIdByInstanceId = new IdMap<string, string>();
  /** Member ids returned with MEMBER_ID_REQUIRED whose clients have not sent their second JoinGroup yet (KIP-394). */
  readonly pendingMemberIds = new PendingMembers(this.stateSize);
  /** Ids of the members that have not sent SyncGroup in this generation yet. */
  readonly membersWithoutSync = new IdSet<string>();
  /** Whether the coordinator is delaying the first rebalance (group.initial.rebalance.delay.ms). */
  isInitialDelayRunning = false;
  hasNewMembers = false;
  readonly #protocolSupport = new ProtocolSupport();
  #state: ClassicState = empty;
  /** When the group entered its current state, in milliseconds since 1970. */
  #stateTimestamp: number;
  /** Topics that the members subscribe to. Undefined if the protocol type is not "consumer", or if a subscription cannot be decoded. */
  #subscribedTopics: ReadonlySet<string> | undefined;

  /** @param now wall-clock time */
  constructor(groupId: string, now: number) {
    this.groupId = groupId;
    this.#stateTimestamp = now;
    this.stateSize.add(bytesOfGroup(groupId));
  }

  get state(): ClassicState {
    return this.#state;
  }

  get isEmpty(): boolean {
    return this.#state === empty;
  }

  get stateName(): ClassicStateName {
    return this.#state.name;
  }

  get hasNoPendingMembers(): boolean {
    return this.pendingMemberIds.size === 0;
  }

  get emptySince(): number | undefined {
    return this.isEmpty && this.protocolType !== null ? this.#stateTimestamp : undefined;
  }

  mayConsume(topic: string): boolean {
    if (this.isEmpty) return false;
    return this.#state !== stable || this.#subscribedTopics === undefined || this.#subscribedTopics.has(topic);
  }

  checkCommit(committer: OffsetCommitter, _topics: readonly TopicToCommit[], inTransaction: boolean, builder: DecisionBuilder): void {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = committer;
    if (generationId < 0 && this.isEmpty) return;
    if (generationId < 0 && memberId === '' && groupInstanceId === null) {
      // TxnOffsetCommit requests before version 3 contain no member id to check. Old producers are fenced by their transactional id
      // instead.
      if (inTransaction) return;
      throw new KafkaError('UNKNOWN_MEMBER_ID', `the offset commit has no member id, but group ${this.groupId} has members`);
    }
    const member = this.member(memberId, groupInstanceId);
    checkGeneration(this, generationId);
    if (!inTransaction) this.#state.checkCommit(this, member, builder);
  }

  checkFetch(): void {}

  tombstones(): GroupRecord[] {
    return [{ kind: 'classic-group', key: { group: this.groupId }, value: null }];
  }

  transitionTo(name: ClassicStateName, builder: DecisionBuilder): void {
    this.#state = states[name];
    this.#stateTimestamp = builder.now.wall;
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId;
  }

  /** The longest rebalance timeout of all members in the group. */
  get rebalanceTimeoutMs(): number {
    let longest = 0;
    for (const { rebalanceTimeoutMs } of this.members.values()) longest = Math.max(longest, rebalanceTimeoutMs);
    return longest;
  }

  get joinedMemberCount(): number {
    let count = 0;
    for (const { pendingJoinId: joinTicket } of this.members.values()) if (joinTicket !== undefined) count++;
    return count;
  }

  get hasEveryMemberJoined(): boolean {
    return this.pendingMemberIds.size === 0 && this.joinedMemberCount === this.members.size;
  }

  /**
   * Returns the members for which the rebalance waits: the members that have not rejoined, or the group leader if it has not sent the
   * assignment. @param now wall-clock time
   */
  awaitedMembers(now: number): AwaitedMember[] {
    if (this.#state === stable) return [];
    const times = { waitedMs: now - this.#stateTimestamp, timeoutMs: this.rebalanceTimeoutMs };
    const isAwaited = ({ memberId, pendingJoinId, pendingSyncId }: ClassicMember) =>
      this.#state === preparingRebalance ? pendingJoinId === undefined : this.isLeader(memberId) && pendingSyncId === undefined;
    return [...this.members.values()].filter(isAwaited).map(({ memberId }) => ({ memberId, ...times }));
  }

  addMember(member: ClassicMember, protocolType: string): void {
    if (this.members.size === 0) this.protocolType = protocolType;
    this.leaderId ??= member.memberId;
    this.members.set(member.memberId, member);
    this.#countMemory(member);
    this.#protocolSupport.add(member.protocols);
    this.pendingMemberIds.delete(member.memberId);
    if (member.groupInstanceId !== null) this.memberIdByInstanceId.set(member.groupInstanceId, member.memberId);
  }

  removeMember(memberId: string): void {
    const member = this.members.get(memberId);
    this.pendingMemberIds.delete(memberId);
    if (member === undefined) return;
    this.members.delete(memberId);
    this.stateSize.add(-member.stateBytes);
    this.#protocolSupport.remove(member.protocols);
    this.membersWithoutSync.delete(memberId);
    if (member.groupInstanceId !== null && this.memberIdByInstanceId.get(member.groupInstanceId) === memberId)
      this.memberIdByInstanceId.delete(member.groupInstanceId);
    if (this.isLeader(memberId)) this.leaderId = this.members.keys().next().value ?? null;
  }

  /** Replaces the assignment protocols of a member that joins again. */
  updateProtocols(member: ClassicMember, protocols: readonly MemberProtocol[]): void {
    this.#protocolSupport.remove(member.protocols);
    this.#protocolSupport.add(protocols);
    member.protocols = protocols;
    this.#countMemory(member);
  }

  /**
   * Replaces a restarted static member with its new incarnation, which has a different member id. If the old incarnation was the group
   * leader, the new incarnation becomes the group leader.
   */
  replaceStaticMember(member: ClassicMember, newMemberId: string): ClassicMember {
    const replacement: ClassicMember = { ...member, memberId: newMemberId, pendingJoinId: undefined, pendingSyncId: undefined };
    const members = [...this.members.values()].map((each) => (each === member ? replacement : each));
    this.members.clear();
    for (const each of members) this.members.set(each.memberId, each);
    this.memberIdByInstanceId.set(member.groupInstanceId!, newMemberId);
    if (this.isLeader(member.memberId)) this.leaderId = newMemberId;
    return replacement;
  }

  /**
   * Finds a group member by its member id and, for static members, its instance id.
   * @throws KafkaError UNKNOWN_MEMBER_ID; FENCED_INSTANCE_ID if the static member has rejoined with a different member id (G6)
   */
  member(memberId: string, groupInstanceId: string | null): ClassicMember {
    if (groupInstanceId !== null) {
      const known = this.memberIdByInstanceId.get(groupInstanceId);
      if (known === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${this.groupId} has no static member ${groupInstanceId}`);
      if (known !== memberId)
        throw new KafkaError(
          'FENCED_INSTANCE_ID',
          `static member ${groupInstanceId} has rejoined group ${this.groupId} with a different member id`,
        );
    }
    const member = this.members.get(memberId);
    if (member === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${this.groupId} has no member ${memberId}`);
    return member;
  }

  /** True if a client with these assignment protocols can join the group: at least one of them must be supported by all members. */
  supportsProtocols(protocolType: string, protocols: readonly MemberProtocol[]): boolean {
    if (protocolType === '' || protocols.length === 0) return false;
    if (this.members.size === 0) return true;
    return protocolType === this.protocolType && protocols.some(({ name }) => this.#isCommonProtocol(name));
  }

  /** Selects the group's assignment protocol: among those that all members support, the one that most members prefer. */
  selectProtocol(): string {
    const votes = new IdMap<string, number>();
    for (const { protocols } of this.members.values()) {
      const choice = protocols.find(({ name }) => this.#isCommonProtocol(name));
      assert(choice !== undefined, `group ${this.groupId} has members without a common protocol`);
      votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1);
    }
    return [...votes].reduce((most, each) => (each[1] > most[1] ? each : most))[0];
  }

  /** Starts the next generation of the group with its current members. */
  startNextGeneration(): void {
    this.generationId = this.generationId === 0x7fff_ffff ? 1 : this.generationId + 1;
    this.protocolName = this.members.size === 0 ? null : this.selectProtocol();
    this.#subscribedTopics = this.#readSubscriptions();
  }

  /** Restores the group from its stored record. Members that are already in memory keep their pending JoinGroup requests. */
  restoreFromRecord(value: GroupMetadataValueInput, now: number): void {
    const { protocolType, generation, protocol, leader, members, currentStateTimestamp = -1n } = value;
    const known = new IdMap(this.members);
    this.members.clear();
    for (const member of known.values()) {
      this.stateSize.add(-member.stateBytes);
      member.stateBytes = 0;
    }
    this.#protocolSupport.clear();
    this.memberIdByInstanceId.clear();
    this.protocolType = protocolType === '' ? null : protocolType;
    this.generationId = generation;
    this.protocolName = protocol ?? null;
    this.leaderId = leader ?? null;
    for (const stored of members) {
      const { memberId, groupInstanceId = null, clientId, clientHost, sessionTimeout, subscription, assignment } = stored;
      const member = known.get(memberId) ?? {
        memberId,
        groupInstanceId,
        clientId,
        clientHost,
        rebalanceTimeoutMs: stored.rebalanceTimeout === undefined || stored.rebalanceTimeout < 0 ? sessionTimeout : stored.rebalanceTimeout,
        sessionTimeoutMs: sessionTimeout,
        protocols: [{ name: protocol ?? '', metadata: copyToKeep(subscription) }],
        assignment: emptyBuffer,
        pendingJoinId: undefined,
        pendingSyncId: undefined,
        isNew: false,
        stateBytes: 0,
      };
      member.assignment = copyToKeep(assignment);
      this.#countMemory(member);
      member.pendingSyncId = undefined;
      this.members.set(memberId, member);
      this.#protocolSupport.add(member.protocols);
      if (groupInstanceId !== null) this.memberIdByInstanceId.set(groupInstanceId, memberId);
    }
    this.#state = members.length === 0 ? empty : stable;
    this.#stateTimestamp = currentStateTimestamp === -1n ? now : Number(currentStateTimestamp);
    this.#subscribedTopics = this.#readSubscriptions();
  }

  /** Creates the group's record for `__consumer_offsets`. A member that is missing in `assignments` gets an empty assignment. */
  toRecord(now: number, assignments: ReadonlyMap<string, Buffer>): ClassicGroupRecord {
    return {
      kind: 'classic-group',
      key: { group: this.groupId },
      value: {
        protocolType: this.protocolType ?? '',
        generation: this.generationId,
        protocol: this.protocolName,
        leader: this.leaderId,
        currentStateTimestamp: BigInt(now),
        members: [...this.members.values()].map((member) => ({
          memberId: member.memberId,
          groupInstanceId: member.groupInstanceId,
          clientId: member.clientId,
          clientHost: member.clientHost,
          rebalanceTimeout: member.rebalanceTimeoutMs,
          sessionTimeout: member.sessionTimeoutMs,
          subscription: protocolMetadataOf(member, this.protocolName),
          assignment: assignments.get(member.memberId) ?? emptyBuffer,
        })),
      },
    };
  }

  #countMemory(member: ClassicMember): void {
    const previous = member.stateBytes;
    member.stateBytes = bytesOfClassicMember(member);
    this.stateSize.add(member.stateBytes - previous);
  }

  #isCommonProtocol(name: string): boolean {
    return this.#protocolSupport.countOf(name) === this.members.size;
  }

  /** Whether decoding the subscriptions and assignments of all members would block the event loop. */
  get isTooLargeToDecode(): boolean {
    let bytes = 0;
    for (const { protocols, assignment } of this.members.values())
      bytes += protocols.reduce((sum, { metadata }) => sum + metadata.length, assignment.length);
    return bytes > maxDecodedBytes;
  }

  #readSubscriptions(): ReadonlySet<string> | undefined {
    if (this.protocolType !== consumerProtocolType || this.isTooLargeToDecode) return undefined;
    const topics = new Set<string>();
    for (const member of this.members.values()) {
      const subscription = decodeSubscription(protocolMetadataOf(member, this.protocolName));
      if (subscription === undefined) return undefined;
      for (const topic of subscription.topics) topics.add(topic);
    }
    return topics;
  }
}
