import type { ClassicMember, MemberProtocol } from './classic/member.ts';
import type { ConsumerMember } from './consumer/member.ts';
import type { Assignment } from './modern/assignment.ts';
import type { ShareMember } from './share/member.ts';
import type { StreamsMember, TaskOffsets } from './streams/member.ts';
import type { Topology } from './streams/topology/topology.ts';

/** Estimated memory of the objects in the state of a group, in bytes. They include map entries and timers. */
export const offsetBytes = 250;
const groupBytes = 1_500;
const memberBytes = 2_000;
const protocolBytes = 300;
const nameBytes = 60;
const partitionBytes = 40;
const topicBytes = 300;

export function bytesOfGroup(groupId: string): number {
  return groupBytes + groupId.length;
}

/**
 * Estimates the memory of a pending member, which has an id but has not joined yet. The id counts twice, because the timer's name contains
 * it.
 */
export function bytesOfPendingMember(memberId: string): number {
  return memberBytes / 2 + 2 * memberId.length;
}

export function bytesOfClassicMember(
  member: Pick<ClassicMember, 'memberId' | 'groupInstanceId' | 'clientId' | 'protocols' | 'assignment'>,
): number {
  const { memberId, groupInstanceId, clientId, protocols, assignment } = member;
  const textLength = 2 * memberId.length + (groupInstanceId?.length ?? 0) + clientId.length;
  return memberBytes + textLength + bytesOfProtocols(protocols) + assignment.length;
}

function bytesOfProtocols(protocols: readonly MemberProtocol[]): number {
  return protocols.reduce((sum, { name, metadata }) => sum + protocolBytes + name.length + metadata.length, 0);
}

export function bytesOfConsumerMember(member: ConsumerMember): number {
  const { memberId, instanceId, clientId, subscribedTopicNames, subscribedTopicRegex, assigned, pendingRevocation, classic } = member;
  const textLength = 2 * memberId.length + (instanceId?.length ?? 0) + clientId.length + (subscribedTopicRegex?.length ?? 0);
  // Count each partition three times, because it is also in the map of owners and in the map of assignment epochs.
  const partitions = 3 * (bytesOfAssignment(assigned) + bytesOfAssignment(pendingRevocation));
  return memberBytes + textLength + bytesOfNames(subscribedTopicNames) + partitions + bytesOfProtocols(classic?.protocols ?? []);
}

export function bytesOfShareMember(member: ShareMember | undefined): number {
  if (member === undefined) return 0;
  const { memberId, clientId, subscribedTopicNames, assigned } = member;
  return memberBytes + 2 * memberId.length + clientId.length + bytesOfNames(subscribedTopicNames) + bytesOfAssignment(assigned);
}

export function bytesOfStreamsMember({ memberId, metadata, assigned, pendingRevocation }: StreamsMember): number {
  // Count the tasks several times, because they are also in the map that tracks which members hold each task.
  return (
    memberBytes +
    2 * memberId.length +
    JSON.stringify(metadata).length +
    3 * bytesOfAssignment(assigned) +
    3 * bytesOfAssignment(pendingRevocation)
  );
}

/** Estimates the memory of the task offsets that a member has reported. */
export function bytesOfTaskOffsets(offsets: TaskOffsets | undefined): number {
  const all = offsets === undefined ? [] : [...offsets.taskOffsets, ...offsets.taskEndOffsets];
  return all.reduce((sum, { subtopologyId }) => sum + partitionBytes + nameBytes + subtopologyId.length, 0);
}

/** Estimates the memory of a topology and of the data that is computed from it. */
export function bytesOfTopology(topology: Topology | undefined): number {
  return topology === undefined ? 0 : 6 * JSON.stringify(topology.subtopologies).length;
}

export function bytesOfNames(names: readonly string[]): number {
  return names.reduce((sum, { length }) => sum + nameBytes + length, 0);
}

export function bytesOfAssignment(assignment: Assignment | undefined): number {
  let bytes = 0;
  for (const partitions of assignment?.values() ?? []) bytes += topicBytes + partitions.size * partitionBytes;
  return bytes;
}
