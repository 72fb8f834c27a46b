import { KafkaError } from '#protocol';
import { IdMap } from '#util';
import { StateSize } from '../../runtime/index.ts';
import type { TopicsImage } from '../decision-builder.ts';
import type { GroupRecord } from '../records.ts';
import { bytesOfGroup } from '../state-bytes.ts';
import { MapFork } from './map-fork.ts';
import type { ModernMember } from './reconcile.ts';

/** The record types that store the state of a single member. */
type MemberRecordKind = Extract<GroupRecord, { readonly key: { readonly memberId: string } }>['kind'];

/**
 * A group whose members send only heartbeats, and whose assignment the coordinator computes. Apache Kafka calls these groups modern:
 * consumer groups (KIP-848), share groups (KIP-932) and streams groups (KIP-1071). Only records change a modern group, so that a new
 * coordinator can restore it by replaying `__consumer_offsets`.
 * @typeParam Target the target assignment of one member
 */
export abstract class ModernGroup<Member extends ModernMember, Target> {
  readonly groupId: string;
  /** Memory that the group uses, not counting its committed offsets. */
  readonly stateSize = new StateSize();
  /** Increases when members, subscriptions or subscribed topics change. */
  groupEpoch = 0;
  /** Hash of the subscribed topics and their partition counts. The group needs a new target assignment when this hash changes. */
  metadataHash = 0n;
  /** The group epoch for which the target assignment was computed. */
  targetEpoch = 0;
  /** When the target assignment was computed, in milliseconds since 1970. */
  targetTimestamp = 0;
  readonly members: Map<string, Member>;
  /** Member ids of the static members, by `group.instance.id`. */
  readonly memberIdByInstanceId: Map<string, string>;
  readonly targetAssignments: Map<string, Target>;
  /**
   * The topics image from which {@link metadataHash} was computed. The hash is recomputed only for a newer image. The reference is weak, so
   * that empty groups do not keep old images in memory.
   */
  topicsOfMetadataHash: WeakRef<TopicsImage> | undefined;

  /** @param original the group to copy. It must not change while the copy is used. Copying takes constant time. */
  constructor(groupId: string, original?: ModernGroup<Member, Target>) {
    this.groupId = groupId;
    this.stateSize.add(bytesOfGroup(groupId));
    this.members = forkOf(original?.members);
    this.memberIdByInstanceId = forkOf(original?.memberIdByInstanceId);
    this.targetAssignments = forkOf(original?.targetAssignments);
    if (original === undefined) return;
    this.groupEpoch = original.groupEpoch;
    this.metadataHash = original.metadataHash;
    this.targetEpoch = original.targetEpoch;
    this.targetTimestamp = original.targetTimestamp;
  }

  get isEmpty(): boolean {
    return this.members.size === 0;
  }

  /** Whether the target assignment still has to be computed for the latest changes. */
  get isAssigning(): boolean {
    return this.groupEpoch > this.targetEpoch;
  }

  get hasNoPendingMembers(): boolean {
    return true;
  }

  /** @throws KafkaError UNKNOWN_MEMBER_ID */
  requireMember(memberId: string): Member {
    const member = this.members.get(memberId);
    if (member === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${this.groupId} has no member ${memberId}`);
    return member;
  }

  /**
   * Finds a group member by its member id and, for static members, its instance id.
   * @throws KafkaError UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID
   */
  member(memberId: string, instanceId: string | null): Member {
    const known = instanceId === null ? memberId : this.memberIdByInstanceId.get(instanceId);
    if (known === undefined) throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${this.groupId} has no static member ${instanceId}`);
    if (known !== memberId)
      throw new KafkaError(
        'FENCED_INSTANCE_ID',
        `static member ${instanceId} has rejoined group ${this.groupId} with a different member id`,
      );
    return this.requireMember(memberId);
  }

  protected abstract bytesOfTarget(target: Target): number;

  protected applyGroupEpoch(value: { readonly epoch: number; readonly metadataHash?: bigint } | null): void {
    this.groupEpoch = value?.epoch ?? 0;
    this.metadataHash = value?.metadataHash ?? 0n;
  }

  protected applyTargetEpoch(value: { readonly assignmentEpoch: number; readonly assignmentTimestamp?: bigint } | null): void {
    this.targetEpoch = value?.assignmentEpoch ?? 0;
    this.targetTimestamp = Number(value?.assignmentTimestamp ?? 0n);
  }

  /** @param target undefined if the record is a tombstone */
  protected applyTargetAssignment(memberId: string, target: Target | undefined): void {
    const previous = this.targetAssignments.get(memberId);
    if (previous !== undefined) this.stateSize.add(-this.bytesOfTarget(previous));
    if (target === undefined) {
      this.targetAssignments.delete(memberId);
      return;
    }
    this.stateSize.add(this.bytesOfTarget(target));
    this.targetAssignments.set(memberId, target);
  }

  /** Creates the tombstones that delete one kind of record for every member. */
  protected tombstonesOfMembers(kind: MemberRecordKind): GroupRecord[] {
    const { groupId } = this;
    return [...this.members.keys()].map((memberId): GroupRecord => ({ kind, key: { groupId, memberId }, value: null }));
  }
}

/** Copies a map in constant time. */
export function forkOf<K, V>(map: Map<K, V> | undefined): Map<K, V> {
  return map === undefined ? new IdMap() : new MapFork(map);
}
