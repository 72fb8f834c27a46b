import { KafkaError } from '#protocol';
import type { ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponseInput } from '#protocol/apis/share-group-heartbeat.ts';
import type { DecisionContext } from '../../runtime/index.ts';
import type { Caller } from '../classic/join-request.ts';
import type { DecisionBuilder, GroupDecision } from '../decision-builder.ts';
import { checkGroupId, type GroupRegistry } from '../group-registry.ts';
import { isSameAssignment, toTopicPartitions } from '../modern/assignment.ts';
import { leaveEpoch } from '../modern/epochs.ts';
import { checkGroupSize, checkMemberEpoch, heartbeatIntervalOf, heartbeatResponse, requireValid } from '../modern/heartbeat.ts';
import { cancelMemberTimers, type RemoveTimedOutMember, restartSessionTimeout } from '../modern/sessions.ts';
import { bytesOfGroup, bytesOfNames, bytesOfShareMember } from '../state-bytes.ts';
import { type DescribedShareGroup, describeShareGroup } from './describe.ts';
import { ShareGroupDraft } from './draft.ts';
import type { ShareMember } from './member.ts';
import { createShareMember, type DeletingTopic, type InitializedTopic, ShareGroup, type UninitializedTopic } from './share-group.ts';

export interface ShareHeartbeatResult {
  readonly response: ShareGroupHeartbeatResponseInput;
  /** Subscribed partitions whose state must be initialized before they can be assigned; see {@link ShareRequests.addInitialized}. */
  readonly uninitialized: readonly UninitializedTopic[];
  /** Whether an earlier deletion of the group's share partition states must be completed first; see {@link ShareRequests.listDeleting}. */
  readonly isDeletingStates: boolean;
}

/** Processes the requests for share groups (KIP-932). */
export class ShareRequests {
  readonly #groups: GroupRegistry;

  constructor(groups: GroupRegistry) {
    this.#groups = groups;
  }

  /**
   * Processes ShareGroupHeartbeat: joins a group, keeps a member alive, or removes it. Returns the assignment if it has changed.
   * @throws KafkaError
   */
  heartbeat(request: ShareGroupHeartbeatRequest, caller: Caller, scope: DecisionContext): GroupDecision<ShareHeartbeatResult> {
    const builder = this.#groups.startDecision(scope);
    validateHeartbeat(request);
    const { groupId, memberId, memberEpoch } = request;
    const existing = this.#groups.get(groupId);
    if (existing !== undefined && !(existing instanceof ShareGroup))
      throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} exists, but is not a share group`);
    if (existing === undefined && memberEpoch !== 0) throw new KafkaError('GROUP_ID_NOT_FOUND', `share group ${groupId} does not exist`);
    const draft = new ShareGroupDraft(existing ?? new ShareGroup(groupId, scope.now.wall), builder);
    if (memberEpoch === leaveEpoch) {
      draft.group.requireMember(memberId);
      removeMember(draft, memberId);
      const response = { ...heartbeatResponse({ memberId, memberEpoch }, 0), assignment: null };
      return builder.decision({ response: { response, uninitialized: [], isDeletingStates: false } });
    }
    const previous = findOrCreateMember(draft, request);
    const subscribedTopicNames =
      request.subscribedTopicNames === null ? previous.subscribedTopicNames : [...new Set(request.subscribedTopicNames)].sort();
    const isNew = !draft.group.members.has(memberId);
    const hasNewSubscription = subscribedTopicNames.join('\n') !== previous.subscribedTopicNames.join('\n');
    const rackId = request.rackId ?? previous.rackId;
    const { clientId, clientHost } = caller;
    const addedBytes = bytesOfNames(subscribedTopicNames) - bytesOfNames(previous.subscribedTopicNames);
    builder.services.memory.checkRoom(isNew ? bytesOfShareMember(previous) + addedBytes : addedBytes, isNew);
    if (isNew || hasNewSubscription || rackId !== previous.rackId || clientId !== previous.clientId || clientHost !== previous.clientHost)
      draft.writeRecords({
        kind: 'share-member',
        key: { groupId, memberId },
        value: { rackId, clientId, clientHost, subscribedTopicNames: [...subscribedTopicNames] },
      });
    if (isNew || hasNewSubscription) draft.bumpGroupEpoch();
    else draft.bumpEpochIfTopicsChanged();
    draft.updateTargetAssignment();
    const member = draft.updateMember(memberId);
    this.#extendSession(groupId, memberId, builder);
    const includesAssignment =
      memberEpoch === 0 || request.subscribedTopicNames !== null || !isSameAssignment(previous.assigned, member.assigned);
    const response = {
      ...heartbeatResponse(
        member,
        heartbeatIntervalOf(draft.group.isAssigning, builder.services.shareConfigOf(groupId).heartbeatIntervalMs),
      ),
      assignment: includesAssignment ? { topicPartitions: toTopicPartitions(member.assigned) } : null,
    };
    const isDeletingStates = draft.group.deleting.size > 0;
    return builder.decision({ response: { response, uninitialized: draft.uninitializedTopics(), isDeletingStates } });
  }

  /**
   * Marks partitions as initialized, so that they can be assigned. Call this after the share coordinator has stored their state.
   * @param mayCreate true to create the group if it does not exist
   * @param attempted all partitions that the caller has tried to initialize, including those that have failed
   * @throws KafkaError GROUP_ID_NOT_FOUND
   */
  addInitialized(
    groupId: string,
    topics: readonly InitializedTopic[],
    scope: DecisionContext,
    { mayCreate = false, attempted = topics } = {},
  ): GroupDecision<true> {
    const builder = this.#groups.startDecision(scope);
    const isNew = mayCreate && this.#groups.get(groupId) === undefined;
    if (isNew) builder.services.memory.checkRoom(bytesOfGroup(groupId), true);
    const draft = new ShareGroupDraft(isNew ? new ShareGroup(groupId, scope.now.wall) : this.require(groupId), builder);
    const { initialized, deleting } = draft.group;
    const merged = new Map(initialized);
    for (const topic of topics) {
      if (deleting.has(topic.topicId)) continue;
      const partitions = new Set([...(merged.get(topic.topicId)?.partitions ?? []), ...topic.partitions]);
      merged.set(topic.topicId, { ...topic, partitions: [...partitions].sort((a, b) => a - b) });
    }
    draft.writeStates(merged.values(), deleting.values(), attempted);
    if (!draft.group.isEmpty) draft.bumpGroupEpoch();
    return builder.decision({ response: true });
  }

  /**
   * Marks the share partition states of topics for deletion. If the coordinator crashes before the deletion, the mark tells the next
   * coordinator that the states are outdated.
   * @param topicNames undefined for all topics of the group
   * @returns the names of the selected topics that have a state
   * @throws KafkaError GROUP_ID_NOT_FOUND; NON_EMPTY_GROUP
   */
  startDeletingStates(groupId: string, topicNames: ReadonlySet<string> | undefined, scope: DecisionContext): GroupDecision<Set<string>> {
    const builder = this.#groups.startDecision(scope);
    const draft = new ShareGroupDraft(this.requireEmpty(groupId), builder);
    const { initialized, deleting } = draft.group;
    const isSelected = ({ topicName }: DeletingTopic) => topicNames?.has(topicName) ?? true;
    const selected = [...initialized.values()].filter(isSelected);
    const response = new Set([...selected, ...[...deleting.values()].filter(isSelected)].map(({ topicName }) => topicName));
    if (selected.length > 0)
      draft.writeStates(
        [...initialized.values()].filter((topic) => !isSelected(topic)),
        [...deleting.values(), ...selected],
      );
    return builder.decision({ response });
  }

  /**
   * Lists all partitions of the topics whose share partition states are being deleted. Lists no partitions for a deleted topic, because the
   * share coordinator deletes that topic's states by itself.
   */
  listDeleting(groupId: string): GroupDecision<readonly InitializedTopic[]> {
    const group = this.#groups.get(groupId);
    const { topics } = this.#groups.services;
    const response = [...(group instanceof ShareGroup ? group.deleting.values() : [])].map((topic) => ({
      ...topic,
      partitions: topics.byId(topic.topicId)?.partitions.map(({ partition }) => partition) ?? [],
    }));
    return { records: [], response };
  }

  /** Completes the deletion of states: removes these topics from the list that {@link startDeletingStates} has created. */
  finishDeletingStates(groupId: string, topics: readonly DeletingTopic[], scope: DecisionContext): GroupDecision<true> {
    const builder = this.#groups.startDecision(scope);
    const group = this.#groups.get(groupId);
    if (group instanceof ShareGroup) {
      const deleted = new Set(topics.map(({ topicId }) => topicId));
      new ShareGroupDraft(group, builder).writeStates(
        group.initialized.values(),
        [...group.deleting.values()].filter(({ topicId }) => !deleted.has(topicId)),
      );
    }
    return builder.decision({ response: true });
  }

  /** Lists the partitions that the group reads or has read. The list is empty if the group does not exist, or is not a share group. */
  listInitialized(groupId: string): GroupDecision<readonly InitializedTopic[]> {
    checkGroupId(groupId);
    const group = this.#groups.get(groupId);
    return { records: [], response: group instanceof ShareGroup ? [...group.initialized.values()] : [] };
  }

  /** @throws KafkaError GROUP_ID_NOT_FOUND if there is no such share group, or NON_EMPTY_GROUP if the group has members */
  checkIsEmpty(groupId: string): GroupDecision<true> {
    this.requireEmpty(groupId);
    return { records: [], response: true };
  }

  /**
   * Checks that the group's start offsets can be set. The group need not exist yet. It must be empty, because members would not notice the
   * change.
   * @throws KafkaError INVALID_GROUP_ID; GROUP_ID_NOT_FOUND if it is not a share group; NON_EMPTY_GROUP
   */
  checkOffsetsCanChange(groupId: string): GroupDecision<true> {
    checkGroupId(groupId);
    if (this.#groups.get(groupId) !== undefined) this.requireEmpty(groupId);
    return { records: [], response: true };
  }

  /** @throws KafkaError GROUP_ID_NOT_FOUND */
  describe(groupId: string): GroupDecision<DescribedShareGroup> {
    checkGroupId(groupId);
    return { records: [], response: describeShareGroup(this.require(groupId), this.#groups.services.topics) };
  }

  /** Restarts the session timeouts of all members after a coordinator failover. */
  restartTimeoutsAfterLoad(builder: DecisionBuilder): void {
    for (const group of this.#groups.all())
      if (group instanceof ShareGroup) for (const memberId of group.members.keys()) this.#extendSession(group.groupId, memberId, builder);
  }

  require(groupId: string): ShareGroup {
    const group = this.#groups.requireGroup(groupId);
    if (!(group instanceof ShareGroup)) throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} is not a share group`);
    return group;
  }

  requireEmpty(groupId: string): ShareGroup {
    const group = this.require(groupId);
    if (!group.isEmpty) throw new KafkaError('NON_EMPTY_GROUP', `share group ${groupId} has members: stop them first`);
    return group;
  }

  #extendSession(groupId: string, memberId: string, builder: DecisionBuilder): void {
    restartSessionTimeout(groupId, memberId, builder.services.shareConfigOf(groupId).sessionTimeoutMs, builder, this.#removeTimedOut);
  }

  readonly #removeTimedOut: RemoveTimedOutMember = (groupId, memberId, builder) => {
    const group = this.#groups.get(groupId);
    if (group instanceof ShareGroup && group.members.has(memberId)) removeMember(new ShareGroupDraft(group, builder), memberId);
  };
}

function removeMember(draft: ShareGroupDraft, memberId: string): void {
  cancelMemberTimers(draft.groupId, memberId, draft.builder);
  draft.removeMember(memberId);
  draft.updateTargetAssignment();
}

function validateHeartbeat({ groupId, memberId, memberEpoch, rackId, subscribedTopicNames }: ShareGroupHeartbeatRequest): void {
  requireValid(groupId !== '', 'the group id is empty');
  requireValid(memberId !== '', 'the member id is missing');
  requireValid(memberEpoch >= leaveEpoch, `invalid member epoch ${memberEpoch}`);
  requireValid(rackId !== '', 'the rack id is empty');
  requireValid(
    memberEpoch !== 0 || (subscribedTopicNames !== null && subscribedTopicNames.length > 0),
    'a joining member must send its subscription',
  );
}

function findOrCreateMember({ group, builder }: ShareGroupDraft, { memberId, memberEpoch }: ShareGroupHeartbeatRequest): ShareMember {
  if (memberEpoch === 0 && !group.members.has(memberId)) {
    checkGroupSize(group, builder.services.config.shareMaxSize, 'group.share.max.size');
    return createShareMember(memberId);
  }
  const member = group.requireMember(memberId);
  checkMemberEpoch(member, memberEpoch, true);
  return member;
}
