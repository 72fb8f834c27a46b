import { Backoff, backoffs } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import type { ConsumerGroupHeartbeatRequestInput, ConsumerGroupHeartbeatResponse } from '#protocol/apis/consumer-group-heartbeat.ts';
import { isRetriableFailure } from '../retry.ts';

/** A partition of a topic, identified by topic id, as in consumer group heartbeats. */
export interface IdPartition {
  readonly topicId: string;
  readonly partition: number;
}

export interface MembershipOptions {
  readonly groupId: string;
  readonly memberId: string;
  readonly topics: readonly string[];
  /** How long the member may take to revoke partitions. After this time, the coordinator removes the member from the group. */
  readonly rebalanceTimeoutMs: number;
}

const joinEpoch = 0;
const leaveEpoch = -1;

/** Errors after which the member has lost all its partitions and must rejoin, because the coordinator has removed or fenced it. */
const rejoinErrors: ReadonlySet<ErrorName> = new Set<ErrorName>(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH', 'GROUP_ID_NOT_FOUND']);

/**
 * Result of a heartbeat. `assigned`: the member has a new assignment. `fenced`: the member lost all partitions and rejoins. `retry`: the
 * coordinator is unavailable. `unchanged`: the assignment is the same.
 */
export type HeartbeatResult = 'assigned' | 'fenced' | 'retry' | 'unchanged';

/**
 * State of one consumer group member (KIP-848): its member epoch, owned partitions and assignment. Decides when the next heartbeat is due
 * and which fields it contains. The caller sends the heartbeats, and starts and stops consuming the partitions.
 */
export class Membership {
  readonly #options: MembershipOptions;
  #epoch = joinEpoch;
  #nextHeartbeatAt = Number.NEGATIVE_INFINITY;
  readonly #backoff = new Backoff(backoffs.connection);
  /** True if the next heartbeat must contain all fields, for example the first heartbeat, or a retry after a lost response. */
  #sendAllFields = true;
  /** Partitions that the last heartbeat reported as owned. */
  #reported: readonly IdPartition[] = [];
  #owned: readonly IdPartition[] = [];
  #assigned: readonly IdPartition[] = [];

  constructor(options: MembershipOptions) {
    this.#options = options;
  }

  get memberId(): string {
    return this.#options.memberId;
  }

  /** Current member epoch, or 0 while the member is not in the group. */
  get epoch(): number {
    return this.#epoch;
  }

  /**
   * Partitions that this member must revoke. The caller stops consuming them, commits their offsets, and then calls {@link markRevoked}.
   */
  get partitionsToRevoke(): IdPartition[] {
    return excludePartitions(this.#owned, this.#assigned);
  }

  /** Newly assigned partitions that the member does not consume yet. */
  get partitionsToStart(): IdPartition[] {
    return excludePartitions(this.#assigned, this.#owned);
  }

  /** Monotonic time at which the next heartbeat is due. */
  get nextHeartbeatAt(): number {
    return this.#nextHeartbeatAt;
  }

  /**
   * Marks partitions as revoked after the member has stopped consuming them. The next heartbeat confirms the revocation and is due
   * immediately.
   */
  markRevoked(partitions: readonly IdPartition[]): void {
    this.#owned = excludePartitions(this.#owned, partitions);
    this.#nextHeartbeatAt = Number.NEGATIVE_INFINITY;
  }

  markStarted(partitions: readonly IdPartition[]): void {
    this.#owned = [...this.#owned, ...excludePartitions(partitions, this.#owned)];
    this.#nextHeartbeatAt = Number.NEGATIVE_INFINITY;
  }

  /** Builds the next heartbeat request. */
  buildHeartbeat(): ConsumerGroupHeartbeatRequestInput {
    const { groupId, memberId, topics, rebalanceTimeoutMs } = this.#options;
    const hasChanged = this.#reported.length !== this.#owned.length || excludePartitions(this.#owned, this.#reported).length > 0;
    this.#reported = this.#owned;
    if (this.#sendAllFields)
      return {
        groupId,
        memberId,
        memberEpoch: this.#epoch,
        rebalanceTimeoutMs,
        subscribedTopicNames: [...topics],
        topicPartitions: groupByTopic(this.#owned),
      };
    return { groupId, memberId, memberEpoch: this.#epoch, topicPartitions: hasChanged ? groupByTopic(this.#owned) : null };
  }

  /** Builds the heartbeat request with which the member leaves the group (member epoch -1). */
  buildLeaveHeartbeat(): ConsumerGroupHeartbeatRequestInput {
    const { groupId, memberId } = this.#options;
    return { groupId, memberId, memberEpoch: leaveEpoch, topicPartitions: null };
  }

  /**
   * Checks the response to the leave heartbeat.
   * @throws KafkaError if the member may still be in the group
   */
  checkLeaveResponse({ errorCode, errorMessage }: ConsumerGroupHeartbeatResponse): void {
    if (errorCode !== 'NONE' && !rejoinErrors.has(errorCode)) throw new KafkaError(errorCode, errorMessage ?? '');
  }

  /**
   * Updates the member's epoch and assignment from a heartbeat response.
   * @throws KafkaError for fatal errors
   */
  handleResponse(response: ConsumerGroupHeartbeatResponse, now: number): HeartbeatResult {
    const { errorCode, errorMessage, memberEpoch, heartbeatIntervalMs, assignment } = response;
    if (errorCode === 'NONE') {
      this.#epoch = memberEpoch;
      this.#sendAllFields = false;
      this.#backoff.reset();
      // If the owned partitions have changed while the heartbeat was in flight, the next heartbeat is due immediately.
      this.#nextHeartbeatAt =
        excludePartitions(this.#owned, this.#reported).length + excludePartitions(this.#reported, this.#owned).length > 0
          ? now
          : now + heartbeatIntervalMs;
      if (assignment === null) return 'unchanged';
      this.#assigned = assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => ({ topicId, partition })),
      );
      return 'assigned';
    }
    if (rejoinErrors.has(errorCode)) {
      this.#epoch = joinEpoch;
      this.#owned = [];
      this.#assigned = [];
      this.#sendAllFields = true;
      this.#nextHeartbeatAt = now;
      return 'fenced';
    }
    const error = new KafkaError(errorCode, errorMessage ?? '');
    if (!isRetriableFailure(error)) throw error;
    this.scheduleRetry(now);
    return 'retry';
  }

  /** Schedules the retry of a heartbeat that got no response. The coordinator may or may not have received the heartbeat. */
  scheduleRetry(now: number): void {
    this.#sendAllFields = true;
    this.#nextHeartbeatAt = now + this.#backoff.nextDelayMs();
  }
}

function excludePartitions(all: readonly IdPartition[], some: readonly IdPartition[]): IdPartition[] {
  const keys = new Set(some.map(keyOf));
  return all.filter((each) => !keys.has(keyOf(each)));
}

export function keyOf({ topicId, partition }: IdPartition): string {
  return `${topicId}/${partition}`;
}

function groupByTopic(partitions: readonly IdPartition[]): { topicId: string; partitions: number[] }[] {
  return [...Map.groupBy(partitions, ({ topicId }) => topicId)].map(([topicId, group]) => ({
    topicId,
    partitions: group.map(({ partition }) => partition),
  }));
}
