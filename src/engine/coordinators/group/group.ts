import type { StateSize } from '../runtime/index.ts';
import type { DecisionBuilder, GroupType } from './decision-builder.ts';
import type { GroupRecord } from './records.ts';

/** The group member, or other client, that sent an offset commit. */
export interface OffsetCommitter {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  /** Generation id in classic groups, member epoch in consumer groups, or -1 if the client is not a group member. */
  readonly generationIdOrMemberEpoch: number;
}

/** Common interface of classic groups, consumer groups, share groups and streams groups. */
export interface Group {
  readonly type: GroupType;
  readonly groupId: string;
  /** Memory that the group uses, not counting its committed offsets. */
  readonly stateSize: StateSize;
  /** State name of the group, as Kafka's tools show it. */
  readonly stateName: string;
  readonly protocolType: string | null;
  readonly members: { readonly size: number };
  /** Whether the group has no members. */
  readonly isEmpty: boolean;
  /** True if every client that received a member id has also joined the group with it (KIP-394). */
  readonly hasNoPendingMembers: boolean;
  /** When the last member left, in milliseconds since 1970. Undefined if the group has members or never had any. */
  readonly emptySince: number | undefined;
  /**
   * True if a member could consume the topic, now or after the current rebalance. The group's committed offsets for such a topic must not
   * expire.
   */
  mayConsume(topic: string): boolean;
  /**
   * Checks that a client may commit offsets for all these partitions.
   * @param inTransaction true for TxnOffsetCommit, which is allowed during a rebalance
   * @throws KafkaError if the commit is rejected as a whole
   */
  checkCommit(committer: OffsetCommitter, topics: readonly TopicToCommit[], inTransaction: boolean, builder: DecisionBuilder): void;
  /**
   * Checks the member id and member epoch of an OffsetFetch request.
   * @throws KafkaError UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH
   */
  checkFetch(memberId: string | null, memberEpoch: number): void;
  /** Creates the tombstones that delete the group from `__consumer_offsets`. Does not create the tombstones of its committed offsets. */
  tombstones(): GroupRecord[];
}

/** Offsets to commit for the partitions of one topic. */
export interface TopicToCommit {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly committedOffset: bigint;
    readonly committedLeaderEpoch: number;
    readonly committedMetadata: string | null;
  }[];
}

/** A member that holds up a rebalance. The coordinator removes it after `timeoutMs`. */
export interface AwaitedMember {
  readonly memberId: string;
  readonly waitedMs: number;
  readonly timeoutMs: number;
}
