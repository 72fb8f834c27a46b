import { KafkaError } from '#protocol';
import type { StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponseInput } from '#protocol/apis/streams-group-heartbeat.ts';
import type { Caller } from '../classic/join-request.ts';
import { type Assignment, emptyAssignment, isSameAssignment, isSubset } from '../modern/assignment.ts';
import { staticLeaveEpoch } from '../modern/epochs.ts';
import { checkGroupSize, checkMemberEpoch, heartbeatIntervalOf, heartbeatResponse, requireValid } from '../modern/heartbeat.ts';
import { hasAssignmentChanged, reconcile } from '../modern/reconcile.ts';
import { bytesOfStreamsMember, bytesOfTopology } from '../state-bytes.ts';
import type { StreamsGroupDraft } from './draft.ts';
import { listEndpoints } from './endpoints.ts';
import { createStreamsMember, type StreamsMember } from './member.ts';
import { currentAssignmentRecord, memberTombstones } from './member-records.ts';
import { type MemberStatus, statusCodes } from './status.ts';
import { parseTaskKey, toTaskLists, toTasks } from './tasks.ts';
import { isSameTopology, validateTopology } from './topology/topology.ts';

/** @throws KafkaError INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY */
export function validateHeartbeat(request: StreamsGroupHeartbeatRequest): void {
  const { memberEpoch, topology, activeTasks, standbyTasks, warmupTasks } = request;
  requireValid(request.groupId !== '', 'the group id is empty');
  requireValid(request.memberId !== '', 'the member id is missing');
  requireValid(request.instanceId !== '', 'the instance id is empty');
  requireValid(request.rackId !== '', 'the rack id is empty');
  requireValid(memberEpoch >= staticLeaveEpoch, `invalid member epoch ${memberEpoch}`);
  if (memberEpoch === staticLeaveEpoch) requireValid(request.instanceId !== null, 'only static members can leave temporarily');
  const lists = [activeTasks, standbyTasks, warmupTasks];
  requireValid(new Set(lists.map((tasks) => tasks === null)).size === 1, 'a heartbeat must contain all three lists of tasks, or none');
  requireValid((topology !== null) === (memberEpoch === 0), 'a member must send the topology when it joins, and only then');
  if (memberEpoch !== 0) return;
  requireValid(request.rebalanceTimeoutMs !== -1, 'a joining member must send its rebalance timeout');
  requireValid(
    lists.every((tasks) => tasks === null || tasks.length === 0),
    'a joining member must not have tasks',
  );
  validateTopology(topology!);
}

/**
 * Lets a static member leave temporarily. Tasks with a pending revocation are released immediately. The member keeps its other tasks until
 * its session expires.
 */
export function leaveTemporarily(draft: StreamsGroupDraft, member: StreamsMember): void {
  const epochs = { memberEpoch: staticLeaveEpoch, previousMemberEpoch: staticLeaveEpoch };
  draft.writeRecords(currentAssignmentRecord(draft.groupId, { ...member, ...epochs, pendingRevocation: emptyAssignment, state: 'stable' }));
}

/**
 * Processes StreamsGroupHeartbeat: stores changes to the member and to the topology, and returns the member's tasks.
 * @param isDelayed whether the first assignment still waits for more members
 * @throws KafkaError if the request is rejected
 */
export function processHeartbeat(
  draft: StreamsGroupDraft,
  request: StreamsGroupHeartbeatRequest,
  caller: Caller,
  isDelayed: boolean,
): { readonly response: StreamsGroupHeartbeatResponseInput; readonly member: StreamsMember } {
  const { builder, groupId } = draft;
  const { activeTasks, standbyTasks, warmupTasks } = request;
  const owned = activeTasks === null ? undefined : toTasks({ activeTasks, standbyTasks: standbyTasks!, warmupTasks: warmupTasks! });
  const previous = findOrCreateMember(draft, request, owned);
  updateTopology(draft, request);
  const hasChanged = updateMetadata(draft, request, caller, previous);
  if (owned !== undefined) checkTasks(draft, owned);
  if (hasChanged || draft.isOutdated) draft.bumpGroupEpoch();
  else draft.bumpEpochIfTopicsChanged();
  draft.reportTaskOffsets(request);
  if (!isDelayed) draft.updateTargetAssignment();
  if (request.shutdownApplication) draft.requestShutdown(request.memberId);

  const member = updateAssignment(draft, request.memberId, owned);
  const { group } = draft;
  const status = listStatus(draft, member);
  const { heartbeatIntervalMs, taskOffsetIntervalMs, acceptableRecoveryLag } = builder.services.streamsConfigOf(groupId);
  const includesTasks =
    request.memberEpoch === 0 ||
    !isSameAssignment(previous.assigned, member.assigned) ||
    // Also send the tasks if the member reports different tasks, because it may have missed the response with its new tasks.
    (owned !== undefined && !isSameAssignment(owned, member.assigned));
  const includesEndpoints = request.endpointInformationEpoch !== group.endpointEpoch;
  // Do not shorten the heartbeat interval while a source topic is missing. Kafka Streams waits only two intervals for a missing topic, and
  // then shuts down.
  const isWaiting =
    (group.isAssigning || member.state === 'unreleased') &&
    !status.some(({ statusCode }) => statusCode === statusCodes.missingSourceTopics);
  const response: StreamsGroupHeartbeatResponseInput = {
    ...heartbeatResponse(member, heartbeatIntervalOf(isWaiting, heartbeatIntervalMs)),
    taskOffsetIntervalMs,
    acceptableRecoveryLag,
    status,
    ...(includesTasks ? toTaskLists(member.assigned) : {}),
    endpointInformationEpoch: group.endpointEpoch,
    partitionsByUserEndpoint: includesEndpoints ? listEndpoints(group, builder.services.topics) : null,
  };
  return { response, member };
}

function findOrCreateMember(
  draft: StreamsGroupDraft,
  { memberId, memberEpoch, instanceId }: StreamsGroupHeartbeatRequest,
  owned: Assignment | undefined,
): StreamsMember {
  const { group, builder } = draft;
  const staticMemberId = instanceId === null ? undefined : group.memberIdByInstanceId.get(instanceId);
  if (memberEpoch === 0 && staticMemberId !== undefined) return replaceStaticMember(draft, group.requireMember(staticMemberId), memberId);
  if (memberEpoch === 0 && !group.members.has(memberId)) {
    checkGroupSize(group, builder.services.config.streamsMaxSize, 'group.streams.max.size');
    return createStreamsMember(memberId);
  }
  const member = group.member(memberId, memberEpoch === 0 ? null : instanceId);
  checkMemberEpoch(member, memberEpoch, owned !== undefined && isSubset(owned, member.assigned));
  return member;
}

/**
 * Gives the tasks of a static member to its new incarnation (G6). A join with the same member id is a retry, and changes nothing.
 * @throws KafkaError UNRELEASED_INSTANCE_ID if the old incarnation has not left; INVALID_REQUEST if the member id is in use
 */
function replaceStaticMember(draft: StreamsGroupDraft, previous: StreamsMember, memberId: string): StreamsMember {
  if (previous.memberId === memberId) return previous;
  if (previous.memberEpoch !== staticLeaveEpoch)
    throw new KafkaError(
      'UNRELEASED_INSTANCE_ID',
      `static member ${previous.metadata.instanceId} is still active with a different member id`,
    );
  const { groupId, group } = draft;
  requireValid(!group.members.has(memberId), `member ${memberId} has joined with a different instance id`);
  const target = group.targetAssignments.get(previous.memberId) ?? emptyAssignment;
  const member: StreamsMember = { ...previous, memberId, memberEpoch: 0, previousMemberEpoch: 0 };
  draft.writeRecords(
    ...memberTombstones(groupId, previous.memberId),
    { kind: 'streams-member', key: { groupId, memberId }, value: member.metadata },
    { kind: 'streams-target-member', key: { groupId, memberId }, value: toTaskLists(target) },
    currentAssignmentRecord(groupId, member),
  );
  return member;
}

/**
 * Stores the topology that the first member sends. All members of a group must have the same topology, so a different topology is accepted
 * only after all members have left. A member with an older topology epoch may join, but gets the status STALE_TOPOLOGY.
 * @throws KafkaError INVALID_REQUEST
 */
function updateTopology(draft: StreamsGroupDraft, { topology }: StreamsGroupHeartbeatRequest): void {
  const { topology: current, isEmpty, members } = draft.group;
  if (topology === null || (current !== undefined && !isEmpty && topology.epoch < current.epoch)) return;
  if (current !== undefined && isSameTopology(topology, current)) return;
  if (!isEmpty)
    throw new KafkaError(
      'INVALID_REQUEST',
      `the topology differs from that of the ${members.size} members of group ${draft.groupId}: stop them first, or use another application.id`,
    );
  draft.builder.services.memory.checkRoom(bytesOfTopology(topology) - bytesOfTopology(current), current === undefined);
  draft.writeRecords({ kind: 'streams-topology', key: { groupId: draft.groupId }, value: topology });
}

/** Stores the metadata of a member. Returns whether it has changed. */
function updateMetadata(draft: StreamsGroupDraft, request: StreamsGroupHeartbeatRequest, caller: Caller, previous: StreamsMember): boolean {
  const { metadata: known, memberId } = previous;
  const metadata: StreamsMember['metadata'] = {
    instanceId: request.instanceId ?? known.instanceId,
    rackId: request.rackId ?? known.rackId,
    clientId: caller.clientId,
    clientHost: caller.clientHost,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? known.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? known.topologyEpoch,
    processId: request.processId ?? known.processId,
    userEndpoint: request.userEndpoint ?? known.userEndpoint,
    clientTags: request.clientTags?.toSorted((a, b) => (a.key < b.key ? -1 : 1)) ?? known.clientTags,
  };
  const isNew = !draft.group.members.has(memberId);
  if (!isNew && JSON.stringify(metadata) === JSON.stringify(known)) return false;
  const addedBytes = bytesOfStreamsMember({ ...previous, metadata }) - (isNew ? 0 : bytesOfStreamsMember(previous));
  draft.builder.services.memory.checkRoom(addedBytes, isNew);
  draft.writeRecords({ kind: 'streams-member', key: { groupId: draft.groupId, memberId }, value: metadata });
  return true;
}

/** @throws KafkaError INVALID_REQUEST if any of the tasks is not in the topology */
function checkTasks({ topology }: StreamsGroupDraft, owned: Assignment): void {
  if (topology.problem !== undefined) return;
  const counts = new Map(topology.taskGroups.map(({ subtopologyId, tasks }) => [subtopologyId, tasks]));
  for (const [key, partitions] of owned) {
    const { subtopologyId } = parseTaskKey(key);
    const count = counts.get(subtopologyId) ?? 0;
    for (const partition of partitions)
      requireValid(partition >= 0 && partition < count, `subtopology ${subtopologyId} has no task ${partition}`);
  }
}

/** Moves the current tasks of a member towards its target assignment. */
function updateAssignment(draft: StreamsGroupDraft, memberId: string, owned: Assignment | undefined): StreamsMember {
  const { group, groupId } = draft;
  const current = group.requireMember(memberId);
  const target = { epoch: group.targetEpoch, assignment: group.targetAssignments.get(memberId) ?? emptyAssignment };
  const member = reconcile(current, target, owned, (key, partition) => group.holders.isTaken(key, partition, current));
  if (hasAssignmentChanged(current, member)) draft.writeRecords(currentAssignmentRecord(groupId, member));
  return member;
}

function listStatus({ group, topology }: StreamsGroupDraft, { metadata }: StreamsMember): MemberStatus[] {
  const status: MemberStatus[] = [];
  const groupEpoch = group.topology!.epoch;
  if (metadata.topologyEpoch < groupEpoch)
    status.push({
      statusCode: statusCodes.staleTopology,
      statusDetail: `The topology epoch of the member is ${metadata.topologyEpoch}, but that of the group is ${groupEpoch}.`,
    });
  if (group.isAssigning)
    status.push({
      statusCode: statusCodes.assignmentDelayed,
      statusDetail: 'The assignment is delayed, so that more members can join first.',
    });
  if (topology.problem !== undefined) status.push(topology.problem);
  if (group.shutdownRequestedBy !== undefined)
    status.push({
      statusCode: statusCodes.shutdownApplication,
      statusDetail: `Member ${group.shutdownRequestedBy} has requested a shutdown of the whole application after a fatal error.`,
    });
  return status;
}
