import { asKafkaError, type ErrorName, KafkaError } from '#protocol';
import type { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponseInput } from '#protocol/apis/consumer-group-heartbeat.ts';
import type { HeartbeatRequest, HeartbeatResponseInput } from '#protocol/apis/heartbeat.ts';
import type { JoinGroupRequest, JoinGroupResponseInput } from '#protocol/apis/join-group.ts';
import type { SyncGroupRequest, SyncGroupResponseInput } from '#protocol/apis/sync-group.ts';
import type { DecisionContext } from '../runtime/index.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import { joinClassicGroup } from './classic/join-group.ts';
import { type Caller, parseJoinRequest, type Subscriber } from './classic/join-request.ts';
import { type LeavingMember, leaveClassicGroup } from './classic/leave-group.ts';
import { discardClassicGroup, prepareRebalance } from './classic/rebalance.ts';
import { restartSessionTimeout } from './classic/sessions.ts';
import { checkGeneration, syncClassicGroup } from './classic/sync-group.ts';
import { heartbeatWithClassicProtocol, joinWithClassicProtocol, syncWithClassicProtocol } from './consumer/classic-member.ts';
import { ConsumerGroup } from './consumer/consumer-group.ts';
import { ConsumerGroupDraft } from './consumer/draft.ts';
import { isLeaving, processHeartbeat, processLeaveHeartbeat, removeMember, validateHeartbeat } from './consumer/heartbeat.ts';
import { canConvertToClassicGroup, convertToClassicGroup, convertToConsumerGroup } from './consumer/migration.ts';
import { restartConsumerSession } from './consumer/sessions.ts';
import type { DecisionBuilder, GroupDecision } from './decision-builder.ts';
import type { Group } from './group.ts';
import { checkGroupId, type GroupRegistry } from './group-registry.ts';
import { type RemoveTimedOutMember, updateRebalanceTimeout } from './modern/sessions.ts';
import { StreamsGroup } from './streams/streams-group.ts';

/** Processes JoinGroup, SyncGroup, LeaveGroup and heartbeats, for both classic groups and consumer groups. */
export class MemberRequests {
  readonly #groups: GroupRegistry;

  constructor(groups: GroupRegistry) {
    this.#groups = groups;
  }

  /** @throws KafkaError */
  join(request: JoinGroupRequest, caller: Caller, apiVersion: number, scope: DecisionContext): GroupDecision<JoinGroupResponseInput> {
    const builder = this.#groups.startDecision(scope);
    checkGroupId(request.groupId);
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = builder.services.config;
    if (request.sessionTimeoutMs < minSessionTimeoutMs || request.sessionTimeoutMs > maxSessionTimeoutMs) {
      throw new KafkaError(
        'INVALID_SESSION_TIMEOUT',
        `session.timeout.ms=${request.sessionTimeoutMs} is not between ${minSessionTimeoutMs} and ${maxSessionTimeoutMs} ms`,
      );
    }
    const existing = this.#groups.get(request.groupId);
    if (existing === undefined && request.memberId !== '')
      throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${request.groupId} does not exist`);
    if (!(existing instanceof StreamsGroup && existing.isEmpty)) assertAcceptsConsumers(existing);
    const join = parseJoinRequest(request, caller, apiVersion);
    if (existing instanceof ConsumerGroup && !existing.isEmpty) {
      const draft = new ConsumerGroupDraft(existing, builder);
      joinWithClassicProtocol(draft, join, this.#fence);
      // Convert to a classic group if possible. A static member that restarts with the classic protocol may have replaced the last member
      // that used the consumer protocol.
      if (join.groupInstanceId !== null) this.convertToClassicIfPossible(draft);
      return builder.decision();
    }
    const group = existing instanceof ClassicGroup ? existing : new ClassicGroup(request.groupId, scope.now.wall);
    joinClassicGroup(group, join, builder);
    this.#groups.addOrReplace(group);
    if (existing !== undefined && existing !== group) {
      builder.records.push(...existing.tombstones());
      // If the append fails, restore the previous group, and cancel the timers of the new classic group.
      builder.onAppendFailure((_error, later) => {
        discardClassicGroup(group, later);
        this.#groups.addOrReplace(existing);
      });
    }
    return builder.decision();
  }

  /** @throws KafkaError */
  sync(request: SyncGroupRequest, scope: DecisionContext): GroupDecision<SyncGroupResponseInput> {
    const builder = this.#groups.startDecision(scope);
    const group = this.#groups.requireGroupOfMember(request.groupId);
    if (group instanceof ConsumerGroup)
      return builder.decision({ response: syncWithClassicProtocol(new ConsumerGroupDraft(group, builder), request, this.#fence) });
    syncClassicGroup(group, request, builder);
    return builder.decision();
  }

  /** @throws KafkaError */
  heartbeat(request: HeartbeatRequest, scope: DecisionContext): GroupDecision<HeartbeatResponseInput> {
    const builder = this.#groups.startDecision(scope);
    const group = this.#groups.requireGroupOfMember(request.groupId);
    if (group instanceof ConsumerGroup) heartbeatWithClassicProtocol(group, request, builder, this.#fence);
    else {
      const member = group.member(request.memberId, request.groupInstanceId);
      checkGeneration(group, request.generationId);
      group.state.heartbeat(group, member, builder);
    }
    return builder.decision({ response: { throttleTimeMs: 0, errorCode: 'NONE' } });
  }

  /**
   * Removes members from a group (LeaveGroup).
   * @returns an error code for each member
   * @throws KafkaError UNKNOWN_MEMBER_ID if the group does not exist
   */
  leave(groupId: string, leavers: readonly LeavingMember[], scope: DecisionContext): GroupDecision<ErrorName[]> {
    const builder = this.#groups.startDecision(scope);
    const group = this.#groups.requireGroupOfMember(groupId);
    if (!(group instanceof ConsumerGroup))
      return builder.decision({ response: leavers.map((leaver) => leaveClassicGroup(group, leaver, builder)) });
    const draft = new ConsumerGroupDraft(group, builder);
    const response = leavers.map((leaver) => leaveConsumerGroup(draft, leaver));
    this.convertToClassicIfPossible(draft);
    return builder.decision({ response });
  }

  /** @throws KafkaError */
  consumerGroupHeartbeat(
    request: ConsumerGroupHeartbeatRequest,
    caller: Subscriber,
    apiVersion: number,
    scope: DecisionContext,
  ): GroupDecision<ConsumerGroupHeartbeatResponseInput> {
    const builder = this.#groups.startDecision(scope);
    validateHeartbeat(request, apiVersion);
    const { groupId, memberEpoch } = request;
    const existing = this.#groups.get(groupId);
    if (memberEpoch !== 0) {
      if (!(existing instanceof ConsumerGroup)) throw new KafkaError('GROUP_ID_NOT_FOUND', `consumer group ${groupId} does not exist`);
      const draft = new ConsumerGroupDraft(existing, builder);
      if (!isLeaving(memberEpoch)) return builder.decision({ response: processHeartbeat(draft, request, caller, this.#fence) });
      const response = processLeaveHeartbeat(draft, request);
      this.convertToClassicIfPossible(draft);
      return builder.decision({ response });
    }
    assertAcceptsConsumers(existing);
    const group =
      existing instanceof ConsumerGroup
        ? existing
        : existing instanceof ClassicGroup
          ? convertToConsumerGroup(existing, builder, this.#fence)
          : new ConsumerGroup(groupId, scope.now.wall);
    return builder.decision({ response: processHeartbeat(new ConsumerGroupDraft(group, builder), request, caller, this.#fence) });
  }

  /**
   * Restarts the session timeouts of all members after a coordinator failover. The members could not send heartbeats during the failover.
   */
  restartTimeoutsAfterLoad(builder: DecisionBuilder): void {
    for (const group of this.#groups.all()) {
      if (group instanceof ConsumerGroup) {
        for (const member of group.members.values()) {
          restartConsumerSession(group.groupId, member, builder, this.#fence);
          updateRebalanceTimeout(group.groupId, member, member.state === 'unrevoked', builder, this.#fence);
        }
      }
      if (!(group instanceof ClassicGroup)) continue;
      for (const member of group.members.values()) restartSessionTimeout(group, member, builder);
      if (group.members.size > builder.services.config.maxSize) prepareRebalance(group, builder);
    }
  }

  /** Removes a consumer group member whose session timeout or rebalance timeout has expired. */
  readonly #fence: RemoveTimedOutMember = (groupId, memberId, builder) => {
    const group = this.#groups.get(groupId);
    if (!(group instanceof ConsumerGroup)) return;
    const member = group.members.get(memberId);
    if (member === undefined) return;
    const draft = new ConsumerGroupDraft(group, builder);
    removeMember(draft, member);
    this.convertToClassicIfPossible(draft);
  };

  convertToClassicIfPossible(draft: ConsumerGroupDraft): void {
    if (canConvertToClassicGroup(draft.group, draft.builder))
      convertToClassicGroup(draft, new ClassicGroup(draft.groupId, draft.builder.now.wall));
  }
}

/** @throws KafkaError INCONSISTENT_GROUP_PROTOCOL if the group is a share group or streams group */
function assertAcceptsConsumers(group: Group | undefined): void {
  if (group?.type === 'share' || group?.type === 'streams')
    throw new KafkaError(
      'INCONSISTENT_GROUP_PROTOCOL',
      `group ${group.groupId} is a ${group.type} group: use another group id for a consumer`,
    );
}

/**
 * Processes LeaveGroup for one member of a consumer group: a classic protocol member, or any member that an admin removes.
 * @returns the error for this member, or NONE
 */
function leaveConsumerGroup(draft: ConsumerGroupDraft, { memberId, groupInstanceId }: LeavingMember): ErrorName {
  const { group } = draft;
  try {
    const id = memberId === '' && groupInstanceId !== null ? (group.memberIdByInstanceId.get(groupInstanceId) ?? '') : memberId;
    removeMember(draft, group.member(id, groupInstanceId));
    return 'NONE';
  } catch (error) {
    return asKafkaError(error).errorName;
  }
}
