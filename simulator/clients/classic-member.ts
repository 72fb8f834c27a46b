import type { ErrorName } from '#protocol';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { leaveGroup } from '#protocol/apis/leave-group.ts';
import { syncGroup } from '#protocol/apis/sync-group.ts';
import { type AssignableMember, assignCooperativeSticky, assignRanges } from './classic-assignors.ts';
import { decodeAssignment, decodeSubscription, encodeAssignment, encodeSubscription, type TopicPartitions } from './consumer-protocol.ts';
import { GroupMember, type MemberOptions, rebalanceTimeoutMs, sessionTimeoutMs } from './group-member.ts';
import type { MemberIdentity } from './transactional-producer.ts';

export type ClassicProtocol = 'range' | 'cooperative-sticky';

/**
 * A consumer that uses the classic group protocol in the same way as Kafka's consumer, with the range or the cooperative sticky assignor.
 * It sends JoinGroup, SyncGroup and Heartbeat requests, and rejoins when the group rebalances.
 */
export class ClassicMember extends GroupMember {
  readonly #protocol: ClassicProtocol;
  #memberId = '';
  #generation = -1;
  #state: 'joining' | 'syncing' | 'stable' = 'joining';
  #protocolName = '';
  #membersToAssign: readonly AssignableMember[] | undefined;

  constructor(options: MemberOptions & { readonly protocol: ClassicProtocol }) {
    super(options);
    this.#protocol = options.protocol;
  }

  get membership(): MemberIdentity | undefined {
    if (this.#generation < 0) return undefined;
    return { memberId: this.#memberId, groupInstanceId: this.incarnation.instanceId, generationIdOrMemberEpoch: this.#generation };
  }

  get isStable(): boolean {
    return this.#state === 'stable';
  }

  async step(): Promise<void> {
    if (this.#state === 'joining') await this.#join();
    else if (this.#state === 'syncing') await this.#sync();
    else await this.#heartbeat();
  }

  async leave(): Promise<void> {
    this.revokePartitions();
    const members = [{ memberId: this.#memberId, groupInstanceId: this.incarnation.instanceId }];
    const request = { groupId: this.group, memberId: '', members };
    if (this.#memberId !== '') await this.link.send(leaveGroup, request, ({ errorCode }) => errorCode, { channel: this.incarnation.name });
    this.history.recordLeave(this.incarnation);
    this.isRemoved = true;
  }

  protected rejoin(): void {
    this.revokePartitions();
    this.#generation = -1;
    this.#state = 'joining';
  }

  async #join(): Promise<void> {
    if (this.#protocol === 'range') this.revokePartitions();
    const { sentMs, sentAt } = this.#requestTime();
    const isFirst = this.#memberId === '';
    const ownedPartitions = this.#ownedPartitions();
    // Leave the generation out of the subscription, because the range assignor does not use it.
    // Without the generation, a restarted static member sends the same subscription as before, and the group does not rebalance.
    const generationId = this.#protocol === 'range' ? -1 : this.#generation;
    const metadata = encodeSubscription({ topics: this.topics.map(({ name }) => name), ownedPartitions, generationId });
    const request = {
      groupId: this.group,
      sessionTimeoutMs: sessionTimeoutMs,
      rebalanceTimeoutMs: rebalanceTimeoutMs,
      memberId: this.#memberId,
      groupInstanceId: this.incarnation.instanceId,
      protocolType: 'consumer',
      protocols: [{ name: this.#protocol, metadata }],
    };
    const options = { channel: this.incarnation.name, timeoutMs: rebalanceTimeoutMs + 1000 };
    const response = await this.link.send(joinGroup, request, ({ errorCode }) => errorCode, options);
    if (response === undefined || response === 'not-sent') return;
    const { errorCode, memberId, generationId: generation, leader, members, protocolName, skipAssignment } = response;
    if (errorCode === 'MEMBER_ID_REQUIRED') this.#memberId = memberId;
    if (errorCode !== 'NONE') return this.#handleError(errorCode);
    // A static member that joins without a member id replaces the previous member with the same instance id.
    // A static member that joins with its member id must get an error if another member has replaced it.
    if (isFirst) this.history.recordJoin(this.incarnation, this.link.host);
    this.history.recordResponse(this.incarnation, sentMs, sentAt, this.link.host);
    // The response to a replaced member may have waited for a commit, and arrive after the response to its successor.
    if (this.incarnation.replacedAt === undefined) this.history.recordJoin(this.incarnation, this.link.host);
    this.#memberId = memberId;
    this.#generation = generation;
    this.#protocolName = protocolName!;
    this.#state = 'syncing';
    this.#membersToAssign =
      leader === memberId && !skipAssignment
        ? members.map(({ memberId: id, groupInstanceId, metadata: told }) => ({
            memberId: id,
            groupInstanceId,
            ...decodeSubscription(told),
          }))
        : undefined;
  }

  async #sync(): Promise<void> {
    const { sentMs, sentAt } = this.#requestTime();
    const generationId = this.#generation;
    const plan = this.#buildAssignment();
    const request = {
      groupId: this.group,
      generationId,
      memberId: this.#memberId,
      groupInstanceId: this.incarnation.instanceId,
      protocolType: 'consumer',
      protocolName: this.#protocolName,
      assignments: Array.from(plan, ([memberId, assigned]) => ({ memberId, assignment: encodeAssignment(assigned) })),
    };
    if (plan.size > 0) {
      // A restarted static member gets a new member id, but keeps the assignment of its instance id.
      // Therefore, the assignments of static members are stored by instance id.
      const nameOf = (id: string) => this.#membersToAssign!.find(({ memberId }) => memberId === id)?.groupInstanceId ?? id;
      const partitionKeys = Array.from(plan, ([memberId, assigned]) => [nameOf(memberId), this.partitionKeysOf(assigned)] as const);
      this.history.recordLeaderAssignment(this.group, generationId, new Map(partitionKeys));
    }
    const options = { channel: this.incarnation.name, timeoutMs: rebalanceTimeoutMs + 1000 };
    const response = await this.link.send(syncGroup, request, ({ errorCode }) => errorCode, options);
    if (response === undefined || response === 'not-sent') return;
    if (response.errorCode !== 'NONE') return this.#handleError(response.errorCode);
    // In a group with only classic members, a member's session does not expire while the member waits for the SyncGroup response.
    // In a mixed group, the session may have expired if the response took longer than the session timeout.
    if (this.incarnation.isMixed && this.history.nowMs - sentMs >= sessionTimeoutMs) return;
    this.history.recordResponse(this.incarnation, sentMs, sentAt, this.link.host);
    const partitionKeys = this.partitionKeysOf(decodeAssignment(response.assignment));
    const revoked = [...this.incarnation.owned.keys()].filter((partitionKey) => !partitionKeys.has(partitionKey));
    this.revokePartitions(revoked);
    this.history.recordClassicAssignment(this.incarnation, generationId, partitionKeys, this.incarnation.instanceId ?? this.#memberId);
    this.#state = 'stable';
    // Rejoin the group, so that the revoked partitions get new owners in the next generation.
    if (revoked.length > 0) this.#state = 'joining';
  }

  async #heartbeat(): Promise<void> {
    const { sentMs, sentAt } = this.#requestTime();
    const request = {
      groupId: this.group,
      generationId: this.#generation,
      memberId: this.#memberId,
      groupInstanceId: this.incarnation.instanceId,
    };
    const response = await this.link.send(heartbeat, request, ({ errorCode }) => errorCode, { channel: this.incarnation.name });
    if (response === undefined || response === 'not-sent') return;
    const { errorCode } = response;
    // Like a successful response, REBALANCE_IN_PROGRESS proves that no other member has replaced this member (G6).
    if (errorCode === 'NONE' || errorCode === 'REBALANCE_IN_PROGRESS')
      this.history.recordResponse(this.incarnation, errorCode === 'NONE' ? sentMs : Number.NEGATIVE_INFINITY, sentAt, this.link.host);
    this.#handleError(errorCode);
  }

  #handleError(error: ErrorName): void {
    if (error === 'REBALANCE_IN_PROGRESS') this.#state = 'joining';
    if (error === 'FENCED_INSTANCE_ID') this.stopMember();
    if (error === 'ILLEGAL_GENERATION') this.rejoin();
    if (error === 'UNKNOWN_MEMBER_ID') {
      if (this.#state === 'stable') this.history.checkUnknownMember(this.incarnation);
      this.rejoin();
      this.#memberId = '';
    }
  }

  /** Assigns partitions to all members, if this member is the group leader. */
  #buildAssignment(): ReadonlyMap<string, readonly TopicPartitions[]> {
    if (this.#membersToAssign === undefined) return new Map();
    const assign = this.#protocolName === 'range' ? assignRanges : assignCooperativeSticky;
    return assign(this.#membersToAssign, this.topics);
  }

  #ownedPartitions(): TopicPartitions[] {
    const byTopic = Map.groupBy(this.owned, ({ topic }) => topic.name);
    return Array.from(byTopic, ([topic, owned]) => ({ topic, partitions: owned.map(({ partition }) => partition) }));
  }

  #requestTime(): { sentMs: number; sentAt: number } {
    return { sentMs: this.history.nowMs, sentAt: this.history.tick() };
  }
}
