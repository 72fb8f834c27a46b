import { IdMap } from '#util';
import type { TopicsImage } from '../decision-builder.ts';
import type { Group, OffsetCommitter, TopicToCommit } from '../group.ts';
import type { Assignment } from '../modern/assignment.ts';
import { checkCommitEpoch, checkFetchEpoch } from '../modern/commits.ts';
import { ModernGroup } from '../modern/modern-group.ts';
import type { GroupRecord, StreamsGroupRecord } from '../records.ts';
import { bytesOfAssignment, bytesOfStreamsMember, bytesOfTaskOffsets, bytesOfTopology } from '../state-bytes.ts';
import { createStreamsMember, hashEndpoint, type StreamsMember, type TaskOffsets } from './member.ts';
import { restoreAssignment } from './member-records.ts';
import { TaskHolders } from './task-holders.ts';
import { taskKey, toTasks } from './tasks.ts';
import { type ConfiguredTopology, configureTopology } from './topology/configure-topology.ts';
import type { Topology } from './topology/topology.ts';

/** Group epoch of a new group, before its first member has joined. */
const initialEpoch = 1;

/**
 * A streams group (KIP-1071): the topology of a Kafka Streams application, and the tasks of its members. Only {@link apply} changes the
 * stored state, so that a new coordinator can restore it by replaying `__consumer_offsets`.
 */
export class StreamsGroup extends ModernGroup<StreamsMember, Assignment> implements Group {
  readonly type = 'streams';
  readonly protocolType = 'streams';
  topology: Topology | undefined;
  /** Epoch of the last topology for which all required topics existed; -1 if topics are missing. */
  validatedTopologyEpoch = 0;
  /** The settings for which the target assignment was computed. */
  assignmentConfigs: Readonly<Record<string, string>> = {};
  readonly holders: TaskHolders;
  /**
   * Changes whenever a member that serves interactive queries gets different tasks. The value is a hash instead of a counter, so that it
   * stays the same after a failover.
   */
  endpointEpoch = 0;
  /**
   * The member that has requested a shutdown of the whole application. Not stored, because all members receive the request within seconds.
   */
  shutdownRequestedBy: string | undefined;
  /** The last task offsets of each member, for the assignor and for tools. Not stored, because members report them periodically. */
  readonly taskOffsets = new IdMap<string, TaskOffsets>();
  /** The subtopology that reads each source topic. */
  #subtopologyBySource: ReadonlyMap<string, string> = new Map();
  #emptySince: number;
  #configured: { readonly topics: TopicsImage; readonly value: ConfiguredTopology } | undefined;

  constructor(groupId: string, now: number, original?: StreamsGroup) {
    super(groupId, original);
    this.#emptySince = now;
    this.holders = new TaskHolders(original?.holders);
    if (original === undefined) {
      this.groupEpoch = initialEpoch;
      this.targetEpoch = initialEpoch;
      return;
    }
    this.topology = original.topology;
    this.validatedTopologyEpoch = original.validatedTopologyEpoch;
    this.assignmentConfigs = original.assignmentConfigs;
    this.endpointEpoch = original.endpointEpoch;
    this.shutdownRequestedBy = original.shutdownRequestedBy;
    this.#subtopologyBySource = original.#subtopologyBySource;
    this.#configured = original.#configured;
  }

  get emptySince(): number | undefined {
    return this.isEmpty ? this.#emptySince : undefined;
  }

  get stateName(): 'Empty' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.isEmpty) return 'Empty';
    if (this.topology?.epoch !== this.validatedTopologyEpoch) return 'NotReady';
    if (this.isAssigning) return 'Assigning';
    for (const { state, memberEpoch } of this.members.values())
      if (state !== 'stable' || memberEpoch !== this.targetEpoch) return 'Reconciling';
    return 'Stable';
  }

  /** Compares the topology with the current topics. @throws KafkaError STREAMS_INVALID_TOPOLOGY */
  configure(topics: TopicsImage): ConfiguredTopology {
    if (this.#configured?.topics !== topics) this.#configured = { topics, value: configureTopology(this.topology!, topics) };
    return this.#configured.value;
  }

  mayConsume(topic: string): boolean {
    return !this.isEmpty && this.#subtopologyBySource.has(topic);
  }

  /**
   * Checks the member epoch of an offset commit. An older epoch is also valid if the member has had the active tasks for all these
   * partitions since that epoch.
   */
  checkCommit(committer: OffsetCommitter, topics: readonly TopicToCommit[], inTransaction: boolean): void {
    checkCommitEpoch(this, committer, inTransaction, ({ assignmentEpochs }, epoch) =>
      topics.every(({ name, partitions }) => {
        const subtopologyId = this.#subtopologyBySource.get(name);
        const epochs = subtopologyId === undefined ? undefined : assignmentEpochs.get(taskKey('active', subtopologyId));
        return partitions.every(({ partitionIndex }) => (epochs?.get(partitionIndex) ?? Number.POSITIVE_INFINITY) <= epoch);
      }),
    );
  }

  checkFetch(memberId: string | null, memberEpoch: number): void {
    checkFetchEpoch(this, memberId, memberEpoch);
  }

  /** Replaces or removes the task offsets of a member. */
  setTaskOffsets(memberId: string, offsets: TaskOffsets | undefined): void {
    this.stateSize.add(bytesOfTaskOffsets(offsets) - bytesOfTaskOffsets(this.taskOffsets.get(memberId)));
    if (offsets === undefined) this.taskOffsets.delete(memberId);
    else this.taskOffsets.set(memberId, offsets);
  }

  tombstones(): GroupRecord[] {
    const key = { groupId: this.groupId };
    return [
      ...this.tombstonesOfMembers('streams-current-member'),
      ...this.tombstonesOfMembers('streams-target-member'),
      { kind: 'streams-target', key, value: null },
      ...this.tombstonesOfMembers('streams-member'),
      { kind: 'streams-group', key, value: null },
      { kind: 'streams-topology', key, value: null },
    ];
  }

  copy(): StreamsGroup {
    return new StreamsGroup(this.groupId, this.#emptySince, this);
  }

  apply(record: StreamsGroupRecord, now: number): void {
    switch (record.kind) {
      case 'streams-group': {
        const { validatedTopologyEpoch = -1, lastAssignmentConfigs = null } = record.value ?? {};
        this.applyGroupEpoch(record.value);
        this.validatedTopologyEpoch = validatedTopologyEpoch;
        this.assignmentConfigs = Object.fromEntries((lastAssignmentConfigs ?? []).map(({ key, value }) => [key, value]));
        return;
      }
      case 'streams-topology':
        this.#setTopology(record.value ?? undefined);
        return;
      case 'streams-target':
        this.applyTargetEpoch(record.value);
        return;
      case 'streams-target-member':
        this.applyTargetAssignment(record.key.memberId, record.value === null ? undefined : toTasks(record.value));
        return;
      case 'streams-member':
        if (record.value === null) this.#removeMember(record.key.memberId, now);
        else this.#putMember({ ...this.#memberOrNew(record.key.memberId), metadata: record.value });
        return;
      case 'streams-current-member': {
        const member = this.#memberOrNew(record.key.memberId);
        if (record.value !== null) this.#putMember({ ...member, ...restoreAssignment(record.value) });
        else if (this.members.has(member.memberId)) this.#putMember({ ...createStreamsMember(member.memberId), metadata: member.metadata });
      }
    }
  }

  protected bytesOfTarget(target: Assignment): number {
    return bytesOfAssignment(target);
  }

  #setTopology(topology: Topology | undefined): void {
    this.stateSize.add(bytesOfTopology(topology) - bytesOfTopology(this.topology));
    this.topology = topology;
    this.#configured = undefined;
    this.#subtopologyBySource = new Map(
      topology?.subtopologies.flatMap(({ subtopologyId, sourceTopics, repartitionSourceTopics }) =>
        [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)].map((name) => [name, subtopologyId] as const),
      ),
    );
  }

  #memberOrNew(memberId: string): StreamsMember {
    return this.members.get(memberId) ?? createStreamsMember(memberId);
  }

  #putMember(member: StreamsMember): void {
    this.#forgetMember(this.members.get(member.memberId));
    this.stateSize.add(bytesOfStreamsMember(member));
    this.holders.add(member);
    this.#addToEndpointEpoch(hashEndpoint(member));
    this.members.set(member.memberId, member);
    if (member.metadata.instanceId !== null) this.memberIdByInstanceId.set(member.metadata.instanceId, member.memberId);
  }

  #removeMember(memberId: string, now: number): void {
    this.#forgetMember(this.members.get(memberId));
    this.members.delete(memberId);
    this.setTaskOffsets(memberId, undefined);
    if (!this.isEmpty) return;
    this.#emptySince = now;
    this.shutdownRequestedBy = undefined;
  }

  #forgetMember(member: StreamsMember | undefined): void {
    if (member === undefined) return;
    this.stateSize.add(-bytesOfStreamsMember(member));
    this.holders.remove(member);
    this.#addToEndpointEpoch(-hashEndpoint(member));
    const { instanceId } = member.metadata;
    if (instanceId !== null && this.memberIdByInstanceId.get(instanceId) === member.memberId) this.memberIdByInstanceId.delete(instanceId);
  }

  #addToEndpointEpoch(hash: number): void {
    this.endpointEpoch = (this.endpointEpoch + hash) & 0x7fff_ffff;
  }
}
