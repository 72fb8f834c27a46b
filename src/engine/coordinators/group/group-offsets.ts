import { type ErrorName, KafkaError } from '#protocol';
import type { Steps } from '#util';
import type { DecisionContext, TransactionProducer } from '../runtime/index.ts';
import type { DecisionBuilder, GroupDecision } from './decision-builder.ts';
import type { OffsetCommitter, TopicToCommit } from './group.ts';
import { checkGroupId, type GroupRegistry } from './group-registry.ts';
import { type CommittedTopic, createCommitRecords } from './offset-commit.ts';
import { type FetchedTopic, fetchAllOffsets, fetchOffsets, type TopicToFetch } from './offset-fetch.ts';
import { offsetTombstone } from './offsets.ts';
import { createDeletedTopicTombstones, createExpiryTombstones } from './retention.ts';
import { bytesOfGroup, offsetBytes } from './state-bytes.ts';

const retentionTimerName = 'retention';

/** Commits, fetches, deletes and expires the offsets of consumer groups. */
export class GroupOffsets {
  readonly #groups: GroupRegistry;

  constructor(groups: GroupRegistry) {
    this.#groups = groups;
  }

  /**
   * Commits offsets for OffsetCommit and TxnOffsetCommit.
   * @param retentionMs -1 for the default, offsets.retention.minutes
   * @param transaction for TxnOffsetCommit: the offsets stay pending until this transaction commits
   * @throws KafkaError if the client may not commit offsets for this group
   */
  *commit(
    groupId: string,
    committer: OffsetCommitter,
    topics: readonly TopicToCommit[],
    options: { readonly retentionMs?: bigint; readonly transaction?: TransactionProducer },
    scope: DecisionContext,
  ): Steps<GroupDecision<CommittedTopic[]>> {
    const builder = this.#groups.startDecision(scope);
    const { retentionMs = -1n, transaction } = options;
    this.#checkCommit(groupId, committer, topics, transaction !== undefined, builder);
    this.#checkRoom(groupId, topics, builder);
    const response = yield* createCommitRecords(groupId, topics, retentionMs, builder);
    return builder.decision({ response, transaction });
  }

  /**
   * Whether an offset commit is an offset reset by an admin. A reset has no member id, but neither do the commits of consumers that assign
   * their own partitions. So a commit without a member id counts as a reset only if the group has had members, or if an offset moves
   * backwards.
   */
  isReset(groupId: string, { generationIdOrMemberEpoch }: OffsetCommitter, topics: readonly TopicToCommit[]): boolean {
    const group = generationIdOrMemberEpoch < 0 ? this.#groups.get(groupId) : undefined;
    if (group === undefined) return false;
    const movesBack = ({ name, partitions }: TopicToCommit) =>
      partitions.some(({ partitionIndex, committedOffset }) => {
        const current = this.#groups.offsets.get(groupId, name, partitionIndex);
        return current !== undefined && committedOffset < current.offset;
      });
    return Boolean(group.protocolType) || topics.some(movesBack);
  }

  /**
   * Fetches the committed offsets of a group.
   * @param topics null for all topics
   * @throws KafkaError if the request has a member id or member epoch that the group does not accept
   */
  *fetch(
    request: {
      readonly groupId: string;
      readonly memberId: string | null;
      readonly memberEpoch: number;
      readonly topics: readonly TopicToFetch[] | null;
      readonly requireStable: boolean;
    },
    idOf: (topic: string) => string,
  ): Steps<GroupDecision<FetchedTopic[]>> {
    const { groupId, topics, requireStable } = request;
    this.#groups.get(groupId)?.checkFetch(request.memberId, request.memberEpoch);
    const response =
      topics === null
        ? yield* fetchAllOffsets(this.#groups.offsets, groupId, idOf, requireStable)
        : yield* fetchOffsets(this.#groups.offsets, groupId, topics, requireStable);
    return { records: [], response };
  }

  /**
   * Deletes committed offsets (OffsetDelete). Does not delete offsets of topics that members of the group subscribe to.
   * @returns an error code for each partition
   * @throws KafkaError INVALID_GROUP_ID, GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP
   */
  delete(
    groupId: string,
    topics: readonly { readonly name: string; readonly partitions: readonly number[] }[],
    scope: DecisionContext,
  ): GroupDecision<ErrorName[][]> {
    checkGroupId(groupId);
    const builder = this.#groups.startDecision(scope);
    const group = this.#groups.requireGroup(groupId);
    if (group.type === 'share')
      throw new KafkaError('GROUP_ID_NOT_FOUND', `group ${groupId} is a share group, which has no committed offsets`);
    if (!group.isEmpty && group.protocolType !== 'consumer' && group.type !== 'streams')
      throw new KafkaError(
        'NON_EMPTY_GROUP',
        `offsets of group ${groupId} cannot be deleted while it has members, because their subscriptions are unknown`,
      );
    const response = topics.map(({ name, partitions }) =>
      partitions.map((partition): ErrorName => {
        if (!group.isEmpty && group.mayConsume(name)) return 'GROUP_SUBSCRIBED_TO_TOPIC';
        const hasOffset = !this.#groups.offsets.allOffsets({ group: groupId, topic: name, partition }).next().done;
        if (hasOffset) builder.records.push(offsetTombstone(groupId, name, partition));
        return 'NONE';
      }),
    );
    return builder.decision({ response, maySplit: true });
  }

  /**
   * Deletes the committed offsets of deleted topics.
   * @param names names of the deleted topics; offsets of new topics with these names are kept
   */
  deleteOffsetsOfTopics(names: ReadonlySet<string>, scope: DecisionContext): GroupDecision<void> {
    const builder = this.#groups.startDecision(scope);
    builder.records.push(...createDeletedTopicTombstones(this.#groups.offsets, builder.services.topics, names));
    return builder.decision({ maySplit: true });
  }

  /** Schedules the next check for expired offsets (offsets.retention.check.interval.ms). */
  scheduleRetentionCheck(builder: DecisionBuilder): void {
    const { retentionCheckMs } = builder.services.config;
    builder.services.timers.set(retentionTimerName, builder.now.monotonic + retentionCheckMs, (later) => {
      this.#expire(later);
      this.scheduleRetentionCheck(later);
    });
  }

  /** Deletes expired offsets now, without waiting for the next scheduled check. */
  expireNow(scope: DecisionContext): GroupDecision<void> {
    const builder = this.#groups.startDecision(scope);
    this.#expire(builder);
    return builder.decision({ maySplit: true });
  }

  #expire(builder: DecisionBuilder): void {
    const { offsetsRetentionMs } = builder.services.config;
    const { offsets } = this.#groups;
    // Also delete the offsets of deleted topics. A topic may have been deleted while this partition of `__consumer_offsets` had no
    // coordinator.
    builder.records.push(...createDeletedTopicTombstones(offsets, builder.services.topics));
    for (const group of this.#groups.all())
      builder.records.push(...createExpiryTombstones(group, offsets, offsetsRetentionMs, builder.now.wall));
  }

  /**
   * Checks that there is enough memory for a commit. A commit needs more memory if it adds partitions, or if its offset metadata is longer
   * than before.
   */
  #checkRoom(groupId: string, topics: readonly TopicToCommit[], builder: DecisionBuilder): void {
    const { memory } = builder.services;
    if (!memory.isScarce) return;
    const isNew = this.#groups.get(groupId) === undefined;
    let addedBytes = isNew ? bytesOfGroup(groupId) : 0;
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, committedMetadata } of partitions) {
        const known = this.#groups.offsets.get(groupId, name, partitionIndex);
        addedBytes += (committedMetadata?.length ?? 0) - (known?.metadata.length ?? 0) + (known === undefined ? offsetBytes : 0);
      }
    }
    memory.checkRoom(addedBytes, isNew);
  }

  #checkCommit(
    groupId: string,
    committer: OffsetCommitter,
    topics: readonly TopicToCommit[],
    inTransaction: boolean,
    builder: DecisionBuilder,
  ): void {
    // As in Kafka, OffsetCommit accepts an empty group id, which was the default of old consumers.
    if (inTransaction) checkGroupId(groupId);
    const group = this.#groups.get(groupId);
    if (group !== undefined) group.checkCommit(committer, topics, inTransaction, builder);
    else if (committer.generationIdOrMemberEpoch >= 0) throw new KafkaError('ILLEGAL_GENERATION', `group ${groupId} does not exist`);
  }
}
