import { KafkaError } from '#protocol';
import { IdMap } from '#util';
import { type DecisionContext, type EndTransactionMarker, type RecordPosition, StateSize } from '../runtime/index.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import { ConsumerGroup } from './consumer/consumer-group.ts';
import { DecisionBuilder, type GroupServices } from './decision-builder.ts';
import type { Group } from './group.ts';
import { GroupOffsetStore } from './offsets.ts';
import type { ConsumerGroupRecord, GroupRecord, ShareGroupRecord, StreamsGroupRecord } from './records.ts';
import { ShareGroup } from './share/share-group.ts';
import { StreamsGroup } from './streams/streams-group.ts';

/** All groups in one partition of `__consumer_offsets`, with their committed offsets. Replayed records create, change and delete groups. */
export class GroupRegistry {
  readonly services: GroupServices;
  /** Memory of all groups and their offsets. */
  readonly stateSize = new StateSize();
  readonly offsets = new GroupOffsetStore(this.stateSize);
  readonly #groups = new IdMap<string, Group>();
  /** Wall time of the last request or timer. Used as the creation time when a replayed record creates a group. */
  #now = 0;

  constructor(host: GroupServices) {
    this.services = host;
  }

  /** Starts to collect the records and responses of a request or timer. */
  startDecision(scope: DecisionContext): DecisionBuilder {
    this.#now = scope.now.wall;
    return new DecisionBuilder(this.services, scope);
  }

  get(groupId: string): Group | undefined {
    return this.#groups.get(groupId);
  }

  all(): Iterable<Group> {
    return this.#groups.values();
  }

  /**
   * Returns an existing group.
   * @throws KafkaError GROUP_ID_NOT_FOUND
   */
  requireGroup(groupId: string): Group {
    const group = this.#groups.get(groupId);
    if (group === undefined) throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} does not exist`);
    return group;
  }

  /**
   * Returns the group of a member that sent a request.
   * @throws KafkaError UNKNOWN_MEMBER_ID if the group does not exist, so that the client rejoins; INVALID_GROUP_ID if the id is empty
   */
  requireGroupOfMember(groupId: string): ClassicGroup | ConsumerGroup {
    checkGroupId(groupId);
    const group = this.#groups.get(groupId);
    if (group instanceof ClassicGroup || group instanceof ConsumerGroup) return group;
    throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${groupId} does not exist`);
  }

  /** Adds a new group, or replaces a group that is converted to the other protocol. */
  addOrReplace(group: Group): void {
    const previous = this.#groups.get(group.groupId);
    if (previous !== group) previous?.stateSize.moveTo(undefined);
    group.stateSize.moveTo(this.stateSize);
    this.#groups.set(group.groupId, group);
  }

  #delete(groupId: string): void {
    this.#groups.get(groupId)?.stateSize.moveTo(undefined);
    this.#groups.delete(groupId);
  }

  replay(record: GroupRecord, position: RecordPosition): void {
    switch (record.kind) {
      case 'offset':
        this.offsets.replay(record, position);
        // An offset commit of a client that is not a member creates an empty group.
        if (record.value !== null && !this.#groups.has(record.key.group)) this.#newClassicGroup(record.key.group);
        return;
      case 'classic-group':
        if (record.value !== null) this.#classicGroupToRestore(record.key.group).restoreFromRecord(record.value, this.#now);
        else if (this.#groups.get(record.key.group) instanceof ClassicGroup) this.#delete(record.key.group);
        return;
      case 'share-group':
      case 'share-member':
      case 'share-target':
      case 'share-target-member':
      case 'share-current-member':
      case 'share-state':
        this.#applyToModernGroup(record, ShareGroup, record.kind === 'share-group');
        return;
      case 'streams-group':
      case 'streams-member':
      case 'streams-target':
      case 'streams-target-member':
      case 'streams-current-member':
      case 'streams-topology':
        this.#applyToModernGroup(record, StreamsGroup, record.kind === 'streams-group');
        return;
      default:
        this.#applyToModernGroup(record, ConsumerGroup, record.kind === 'consumer-group');
    }
  }

  replayEndTransactionMarker(end: EndTransactionMarker): void {
    for (const group of this.offsets.replayEndTransactionMarker(end)) if (!this.#groups.has(group)) this.#newClassicGroup(group);
  }

  /**
   * Applies a record to its group. The first record creates the group.
   * @param isGroupRecord whether a tombstone for this type of record deletes the whole group
   */
  #applyToModernGroup<Record extends ConsumerGroupRecord | ShareGroupRecord | StreamsGroupRecord>(
    record: Record,
    GroupType: new (groupId: string, now: number) => Group & { apply(record: Record, now: number): void },
    isGroupRecord: boolean,
  ): void {
    const { groupId } = record.key;
    let group = this.#groups.get(groupId);
    if (!(group instanceof GroupType)) {
      if (record.value === null) return;
      group = new GroupType(groupId, this.#now);
      this.addOrReplace(group);
    }
    (group as InstanceType<typeof GroupType>).apply(record, this.#now);
    if (isGroupRecord && record.value === null) this.#delete(groupId);
  }

  #classicGroupToRestore(groupId: string): ClassicGroup {
    const group = this.#groups.get(groupId);
    return group instanceof ClassicGroup ? group : this.#newClassicGroup(groupId);
  }

  #newClassicGroup(groupId: string): ClassicGroup {
    const group = new ClassicGroup(groupId, this.#now);
    this.addOrReplace(group);
    return group;
  }
}

/**
 * Checks that a request contains a group id.
 * @throws KafkaError INVALID_GROUP_ID
 */
export function checkGroupId(groupId: string): void {
  if (groupId === '') throw new KafkaError('INVALID_GROUP_ID', 'the group id is empty');
}
