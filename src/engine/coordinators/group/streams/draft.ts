import type { StreamsGroupHeartbeatRequest } from '#protocol/apis/streams-group-heartbeat.ts';
import type { Steps } from '#util';
import { type Assignment, emptyAssignment } from '../modern/assignment.ts';
import { ModernGroupDraft } from '../modern/draft.ts';
import type { StreamsGroupRecord } from '../records.ts';
import { assignTasks } from './assignor/assign-tasks.ts';
import type { TaskOffsets } from './member.ts';
import { memberTombstones } from './member-records.ts';
import type { StreamsGroup } from './streams-group.ts';
import { toTaskLists } from './tasks.ts';
import type { ConfiguredTopology } from './topology/configure-topology.ts';
import { requiredTopics } from './topology/topology.ts';

/** Name of the setting that affects the assignment, as Kafka stores it in the log. */
const standbyConfig = 'num.standby.replicas';

/** Collects the records that one request writes for a streams group. */
export class StreamsGroupDraft extends ModernGroupDraft<StreamsGroup, StreamsGroupRecord> {
  /**
   * The task offsets in the current heartbeat. They are added to the group only after the records are applied, because the member or the
   * group may not exist before then.
   */
  reported: { readonly memberId: string; readonly offsets: TaskOffsets | undefined } | undefined;

  /** The group's topology, resolved against the topics that currently exist. @throws KafkaError STREAMS_INVALID_TOPOLOGY */
  get topology(): ConfiguredTopology {
    return this.group.configure(this.builder.services.topics);
  }

  /** Whether topics or settings have changed since the target assignment was computed. */
  get isOutdated(): boolean {
    const { validatedTopologyEpoch, assignmentConfigs } = this.group;
    return validatedTopologyEpoch !== this.#validatedEpoch || assignmentConfigs[standbyConfig] !== this.#assignmentConfigs[standbyConfig];
  }

  removeMember(memberId: string): void {
    this.writeRecords(...memberTombstones(this.groupId, memberId));
    this.bumpGroupEpoch();
  }

  /**
   * Keeps the task offsets that a heartbeat reports. Drops the offsets while memory is scarce, because an assignment is valid without them.
   */
  reportTaskOffsets({ memberId, taskOffsets, taskEndOffsets }: StreamsGroupHeartbeatRequest): void {
    if (taskOffsets === null && taskEndOffsets === null) return;
    const known = this.original.taskOffsets.get(memberId);
    const offsets = { taskOffsets: taskOffsets ?? known?.taskOffsets ?? [], taskEndOffsets: taskEndOffsets ?? known?.taskEndOffsets ?? [] };
    this.reported = { memberId, offsets: this.builder.services.memory.isScarce ? undefined : offsets };
  }

  requestShutdown(memberId: string): void {
    for (const group of new Set([this.original, this.group])) group.shutdownRequestedBy ??= memberId;
  }

  protected get assignmentIntervalMs(): number {
    return this.builder.services.streamsConfigOf(this.groupId).assignmentIntervalMs;
  }

  protected subscribedTopics(): Iterable<string> {
    return this.group.topology === undefined ? [] : requiredTopics(this.group.topology);
  }

  protected groupEpochRecord(epoch: number, metadataHash: bigint): StreamsGroupRecord {
    const lastAssignmentConfigs = Object.entries(this.#assignmentConfigs).map(([key, value]) => ({ key, value }));
    return {
      kind: 'streams-group',
      key: { groupId: this.groupId },
      value: { epoch, metadataHash, validatedTopologyEpoch: this.#validatedEpoch, lastAssignmentConfigs },
    };
  }

  protected targetEpochRecord(assignmentEpoch: number, assignmentTimestamp: bigint): StreamsGroupRecord {
    return { kind: 'streams-target', key: { groupId: this.groupId }, value: { assignmentEpoch, assignmentTimestamp } };
  }

  /** The count includes the reported task offsets, because the assignor needs a step for each offset. */
  protected get partitionCount(): number {
    let count = this.topology.taskGroups.reduce((sum, { tasks }) => sum + tasks, 0) * (1 + Number(this.#assignmentConfigs[standbyConfig]));
    for (const { memberId } of this.group.members.values()) count += this.#taskOffsetsOf(memberId).length;
    return count;
  }

  computeTargets(): Steps<Map<string, Assignment>> {
    const { group } = this;
    const members = [...group.members.values()].map(({ memberId, metadata: { processId } }) => ({
      memberId,
      processId,
      previous: group.targetAssignments.get(memberId) ?? emptyAssignment,
      taskOffsets: this.#taskOffsetsOf(memberId),
    }));
    return assignTasks(members, this.topology.taskGroups, Number(this.#assignmentConfigs[standbyConfig]));
  }

  protected targetRecord(memberId: string, target: Assignment): StreamsGroupRecord {
    return { kind: 'streams-target-member', key: { groupId: this.groupId, memberId }, value: toTaskLists(target) };
  }

  #taskOffsetsOf(memberId: string): TaskOffsets['taskOffsets'] {
    const offsets = this.reported?.memberId === memberId ? this.reported.offsets : this.original.taskOffsets.get(memberId);
    return offsets?.taskOffsets ?? [];
  }

  get #validatedEpoch(): number {
    return this.group.topology === undefined || this.topology.problem !== undefined ? -1 : this.group.topology.epoch;
  }

  get #assignmentConfigs(): Record<typeof standbyConfig, string> {
    return { [standbyConfig]: String(this.builder.services.streamsConfigOf(this.groupId).standbyReplicas) };
  }
}
