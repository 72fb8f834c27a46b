import type { SyncGroupRequest } from '#protocol/apis/sync-group.ts';
import type { IdMap, IdSet } from '#util';
import type { DecisionBuilder } from '../decision-builder.ts';
import type { ClassicGroupRecord } from '../records.ts';
import type { JoinRequest } from './join-request.ts';
import type { ClassicMember, MemberProtocol } from './member.ts';

/**
 * State names of classic groups, as Kafka's tools show them. Kafka's state Dead is missing, because deleted groups are removed immediately.
 */
export type ClassicStateName = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable';

/** How a classic group handles requests in one of its states, such as Stable. A method rejects a request by throwing a KafkaError. */
export interface ClassicState {
  readonly name: ClassicStateName;
  /**
   * Whether group.max.size allows this client to join.
   * @param member the group member of this client; undefined if the client has not joined the group yet
   */
  canJoin(group: RebalancingGroup, maxSize: number, member: ClassicMember | undefined): boolean;
  /** Processes JoinGroup of a client that is already a member of the group. */
  rejoin(group: RebalancingGroup, member: ClassicMember, join: JoinRequest, builder: DecisionBuilder): void;
  /**
   * Called after a restarted static member has joined.
   * @param previous the old incarnation, which is fenced
   * @param member the new incarnation
   */
  staticMemberReplaced(
    group: RebalancingGroup,
    previous: ClassicMember,
    member: ClassicMember,
    join: JoinRequest,
    builder: DecisionBuilder,
  ): void;
  sync(group: RebalancingGroup, member: ClassicMember, request: SyncGroupRequest, builder: DecisionBuilder): void;
  heartbeat(group: RebalancingGroup, member: ClassicMember, builder: DecisionBuilder): void;
  /** Rejects an offset commit that a member may not send in this state of the group. */
  checkCommit(group: RebalancingGroup, member: ClassicMember, builder: DecisionBuilder): void;
  /** Called after a member was removed from the group. */
  memberRemoved(group: RebalancingGroup, builder: DecisionBuilder): void;
  /** Called after a member was added to the group. */
  memberAdded(group: RebalancingGroup, builder: DecisionBuilder): void;
}

/**
 * The interface of a classic group, as used by its state handlers and by the rebalance functions. See ClassicGroup for the properties and
 * methods.
 */
export interface RebalancingGroup {
  readonly groupId: string;
  readonly state: ClassicState;
  readonly stateName: ClassicStateName;
  readonly generationId: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  leaderId: string | null;
  readonly members: IdMap<string, ClassicMember>;
  readonly memberIdByInstanceId: IdMap<string, string>;
  readonly pendingMemberIds: IdSet<string>;
  readonly membersWithoutSync: IdSet<string>;
  isInitialDelayRunning: boolean;
  hasNewMembers: boolean;
  readonly isEmpty: boolean;
  readonly rebalanceTimeoutMs: number;
  readonly joinedMemberCount: number;
  readonly hasEveryMemberJoined: boolean;
  isLeader(memberId: string): boolean;
  member(memberId: string, groupInstanceId: string | null): ClassicMember;
  addMember(member: ClassicMember, protocolType: string): void;
  removeMember(memberId: string): void;
  replaceStaticMember(member: ClassicMember, newMemberId: string): ClassicMember;
  updateProtocols(member: ClassicMember, protocols: readonly MemberProtocol[]): void;
  supportsProtocols(protocolType: string, protocols: readonly MemberProtocol[]): boolean;
  selectProtocol(): string;
  startNextGeneration(): void;
  transitionTo(name: ClassicStateName, builder: DecisionBuilder): void;
  toRecord(now: number, assignments: ReadonlyMap<string, Buffer>): ClassicGroupRecord;
}
