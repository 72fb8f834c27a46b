import { KafkaError } from '#protocol';
import type { StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponseInput } from '#protocol/apis/streams-group-heartbeat.ts';
import type { DecisionContext } from '../../runtime/index.ts';
import { ClassicGroup } from '../classic/classic-group.ts';
import type { Caller } from '../classic/join-request.ts';
import { discardClassicGroup } from '../classic/rebalance.ts';
import type { DecisionBuilder, GroupDecision } from '../decision-builder.ts';
import type { Group } from '../group.ts';
import { checkGroupId, type GroupRegistry } from '../group-registry.ts';
import { leaveEpoch, staticLeaveEpoch } from '../modern/epochs.ts';
import { heartbeatResponse } from '../modern/heartbeat.ts';
import { cancelMemberTimers, type RemoveTimedOutMember, restartSessionTimeout, updateRevocationTimeout } from '../modern/sessions.ts';
import { type DescribedStreamsGroup, describeStreamsGroup } from './describe.ts';
import { StreamsGroupDraft } from './draft.ts';
import { leaveTemporarily, processHeartbeat, validateHeartbeat } from './heartbeat.ts';
import type { StreamsMember } from './member.ts';
import { StreamsGroup } from './streams-group.ts';
import type { TopicToCreate } from './topology/configure-topology.ts';

export interface StreamsHeartbeatResult {
  readonly response: StreamsGroupHeartbeatResponseInput;
  /** Missing repartition topics and changelog topics. The group gets no tasks until they exist. */
  readonly topicsToCreate: readonly TopicToCreate[];
}

const delayTimerName = (groupId: string) => `streams initial rebalance ${groupId}`;

/** Processes the requests for streams groups (KIP-1071). */
export class StreamsRequests {
  readonly #groups: GroupRegistry;

  constructor(groups: GroupRegistry) {
    this.#groups = groups;
  }

  /**
   * Processes StreamsGroupHeartbeat: joins a group, keeps a member alive, or removes it. Returns the tasks if they have changed.
   * @throws KafkaError
   */
  heartbeat(request: StreamsGroupHeartbeatRequest, caller: Caller, scope: DecisionContext): GroupDecision<StreamsHeartbeatResult> {
    const builder = this.#groups.startDecision(scope);
    validateHeartbeat(request);
    const { groupId, memberId, memberEpoch } = request;
    if (memberEpoch === leaveEpoch || memberEpoch === staticLeaveEpoch) {
      const draft = new StreamsGroupDraft(this.require(groupId), builder);
      const leaving = draft.group.member(memberId, request.instanceId);
      if (request.shutdownApplication) draft.requestShutdown(memberId);
      if (memberEpoch === leaveEpoch) removeMember(draft, memberId);
      else {
        leaveTemporarily(draft, leaving);
        this.#updateTimeouts(groupId, leaving, draft.group.requireMember(memberId), builder);
      }
      const response = {
        ...heartbeatResponse({ memberId, memberEpoch }, 0),
        taskOffsetIntervalMs: 0,
        status: [],
        endpointInformationEpoch: 0,
      };
      return builder.decision({ response: { response, topicsToCreate: [] } });
    }
    const group = memberEpoch === 0 ? this.#groupToJoin(groupId, builder) : this.require(groupId);
    const previous = group.members.get(memberId);
    const draft = new StreamsGroupDraft(group, builder);
    const { response, member } = processHeartbeat(draft, request, caller, this.#isFirstAssignmentDelayed(group, builder));
    this.#updateTimeouts(groupId, previous, member, builder);
    const { reported } = draft;
    return builder.decision({
      response: { response, topicsToCreate: draft.topology.topicsToCreate },
      onApplied: reported && (() => this.require(groupId).setTaskOffsets(memberId, reported.offsets)),
    });
  }

  /** @throws KafkaError GROUP_ID_NOT_FOUND */
  describe(groupId: string): GroupDecision<DescribedStreamsGroup> {
    checkGroupId(groupId);
    return { records: [], response: describeStreamsGroup(this.require(groupId), this.#groups.services.topics) };
  }

  /** Restarts the timeouts of all members after a coordinator failover. */
  restartTimeoutsAfterLoad(builder: DecisionBuilder): void {
    for (const group of this.#groups.all())
      if (group instanceof StreamsGroup)
        for (const member of group.members.values()) this.#updateTimeouts(group.groupId, undefined, member, builder);
  }

  /** @throws KafkaError GROUP_ID_NOT_FOUND */
  require(groupId: string): StreamsGroup {
    const group = this.#groups.requireGroup(groupId);
    if (!(group instanceof StreamsGroup)) throw notStreamsGroupError(group);
    return group;
  }

  /**
   * Finds or creates the group of a joining member. Converts an empty classic group, for example of an application that used the classic
   * protocol before.
   */
  #groupToJoin(groupId: string, builder: DecisionBuilder): StreamsGroup {
    const existing = this.#groups.get(groupId);
    if (existing instanceof StreamsGroup) return existing;
    if (existing instanceof ClassicGroup && existing.isEmpty) {
      discardClassicGroup(existing, builder);
      builder.records.push(...existing.tombstones());
    } else if (existing !== undefined) throw notStreamsGroupError(existing);
    return new StreamsGroup(groupId, builder.now.wall);
  }

  /** Starts the initial rebalance delay when a member joins an empty group. Returns true while the delay is still running. */
  #isFirstAssignmentDelayed({ groupId, isEmpty }: StreamsGroup, builder: DecisionBuilder): boolean {
    const { timers } = builder.services;
    const name = delayTimerName(groupId);
    const { initialRebalanceDelayMs } = builder.services.streamsConfigOf(groupId);
    if (isEmpty && initialRebalanceDelayMs > 0 && !timers.has(name))
      timers.set(name, builder.now.monotonic + initialRebalanceDelayMs, (later) => {
        const group = this.#groups.get(groupId);
        if (group instanceof StreamsGroup && !group.isEmpty) new StreamsGroupDraft(group, later).updateTargetAssignment();
      });
    return timers.has(name);
  }

  #updateTimeouts(groupId: string, previous: StreamsMember | undefined, member: StreamsMember, builder: DecisionBuilder): void {
    const { sessionTimeoutMs } = builder.services.streamsConfigOf(groupId);
    restartSessionTimeout(groupId, member.memberId, sessionTimeoutMs, builder, this.#removeTimedOut);
    updateRevocationTimeout(groupId, previous, member, member.metadata.rebalanceTimeoutMs, builder, this.#removeTimedOut);
  }

  readonly #removeTimedOut: RemoveTimedOutMember = (groupId, memberId, builder) => {
    const group = this.#groups.get(groupId);
    if (group instanceof StreamsGroup && group.members.has(memberId)) removeMember(new StreamsGroupDraft(group, builder), memberId);
  };
}

/** Removes a member. The others get its tasks with their next heartbeats. */
function removeMember(draft: StreamsGroupDraft, memberId: string): void {
  cancelMemberTimers(draft.groupId, memberId, draft.builder);
  draft.removeMember(memberId);
}

function notStreamsGroupError({ groupId, type }: Group): KafkaError {
  return new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} is a ${type} group, not a streams group`);
}
