import { type ResponseInput, zeroUuid } from '#protocol';
import type { FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import type { FetchPosition } from '#replication';
import { PartitionMap, type Steps } from '#util';

export type FetchedPartition = ResponseInput<typeof fetch>['responses'][number]['partitions'][number];

/** One partition in a fetch request. */
export interface RequestedPartition extends FetchPosition {
  /** Topic name; empty if the request identifies topics by id. */
  readonly topic: string;
  readonly maxBytes: number;
}

const maxInt64 = 0x7fff_ffff_ffff_ffffn;
const noop = (): void => {};

/** One partition of a fetch session: the latest fetch offset of the client, and the offsets in the last response. */
export class CachedPartition {
  #latestRequest: RequestedPartition;
  #highWatermark = -1n;
  #logStartOffset = -1n;
  /**
   * Whether the last response had an error or a diverging epoch for this partition. If so, the next response must include the partition
   * even if nothing else has changed.
   */
  #hadErrorOrDivergence = false;
  /**
   * Position in the read order of a fetch session. The partition with the lowest position is read first. After a response with records of a
   * partition, that partition moves to the end.
   */
  readPosition = 0;
  #stopWatching = noop;
  readonly #onChange: () => void;

  constructor(requested: RequestedPartition, onChange: (target: CachedPartition) => void) {
    this.#latestRequest = requested;
    this.#onChange = () => {
      this.stopWatching();
      onChange(this);
    };
  }

  get requested(): RequestedPartition {
    return this.#latestRequest;
  }

  /** Stores the new fetch offset and the other fields that the client has sent for this partition. */
  update(requested: RequestedPartition): void {
    this.#latestRequest = requested;
    if (requested.highWatermark === maxInt64) return;
    this.#highWatermark = requested.highWatermark;
    this.#logStartOffset = requested.logStartOffset;
  }

  /** Whether the response of an incremental fetch must include this partition (KIP-227). */
  mustInclude(found: FetchedPartition): boolean {
    return (
      this.#hadErrorOrDivergence ||
      needsClientAction(found) ||
      (found.records?.length ?? 0) > 0 ||
      found.highWatermark !== this.#highWatermark ||
      found.logStartOffset !== this.#logStartOffset
    );
  }

  storeResponse(found: FetchedPartition): void {
    this.#hadErrorOrDivergence = needsClientAction(found);
    if (this.#hadErrorOrDivergence) return; // clients ignore the offsets of a partition with an error
    this.#highWatermark = found.highWatermark ?? -1n;
    this.#logStartOffset = found.logStartOffset ?? -1n;
  }

  /**
   * Watches the partition until its next change. `watch` registers a callback with the partition, and returns a function that removes the
   * callback.
   */
  watch(watch: (callback: () => void) => () => void): void {
    this.stopWatching();
    this.#stopWatching = watch(this.#onChange);
  }

  stopWatching(): void {
    this.#stopWatching();
    this.#stopWatching = noop;
  }
}

/**
 * Whether the response for a partition has an error, a diverging epoch or a preferred read replica. The client must react to these, so the
 * response is sent immediately.
 */
export function needsClientAction({ errorCode, divergingEpoch, preferredReadReplica = -1 }: FetchedPartition): boolean {
  return errorCode !== 'NONE' || divergingEpoch !== undefined || preferredReadReplica >= 0;
}

/**
 * The partitions of a fetch session, or of one fetch without a session. A fetch skips idle partitions. It reads the partitions that are in
 * the request, and those that have changed since the last fetch. It also reads a partition if the last response did not contain all its
 * available records.
 */
export class CachedPartitions {
  readonly #targets = new PartitionMap<CachedPartition>();
  readonly #changed = new Set<CachedPartition>();
  #lastReadPosition = 0;
  /** Called when a partition changes, to wake a pending fetch. */
  onPartitionChanged: () => void = () => {};

  get size(): number {
    return this.#targets.size;
  }

  get hasChangedPartitions(): boolean {
    return this.#changed.size > 0;
  }

  /** The partitions that the next {@link takeChangedPartitions} returns, in any order. */
  get changedPartitions(): readonly CachedPartition[] {
    return [...this.#changed];
  }

  /** Adds or updates the partitions in a fetch request, and removes the partitions in its `forgottenTopicsData`. */
  *update({ topics, forgottenTopicsData }: Pick<FetchRequest, 'topics' | 'forgottenTopicsData'>): Steps<void> {
    for (const topic of topics) for (const partition of topic.partitions) yield this.#set(toRequestedPartition(topic, partition));
    for (const { topic, topicId, partitions } of forgottenTopicsData) {
      for (const partition of partitions) yield this.#remove(topicKeyOf({ topic, topicId }), partition);
    }
  }

  /**
   * Returns the partitions to read, and marks them as unchanged. Partitions that returned records most recently come last, so that a busy
   * partition cannot starve others.
   */
  takeChangedPartitions(): CachedPartition[] {
    const due = [...this.#changed].sort((a, b) => a.readPosition - b.readPosition);
    this.#changed.clear();
    return due;
  }

  /** Moves a partition to the end of the read order, because the response contains records of this partition. */
  moveToEnd(target: CachedPartition): void {
    target.readPosition = ++this.#lastReadPosition;
  }

  markAllChanged(): void {
    for (const target of this.#targets.values()) this.#changed.add(target);
  }

  /** Whether the session still contains the partition. */
  has(target: CachedPartition): boolean {
    return this.#targets.get(topicKeyOf(target.requested), target.requested.partition) === target;
  }

  /** Makes the next fetch read the partition even if it does not change. */
  markChanged(target: CachedPartition): void {
    this.#changed.add(target);
  }

  clear(): void {
    for (const target of this.#targets.values()) target.stopWatching();
    this.#targets.clear();
    this.#changed.clear();
  }

  readonly #onChange = (target: CachedPartition): void => {
    this.#changed.add(target);
    this.onPartitionChanged();
  };

  #set(requested: RequestedPartition): void {
    const topicKey = topicKeyOf(requested);
    let target = this.#targets.get(topicKey, requested.partition);
    if (target !== undefined) target.update(requested);
    else this.#targets.set(topicKey, requested.partition, (target = new CachedPartition(requested, this.#onChange)));
    this.#changed.add(target);
  }

  #remove(topicKey: string, partition: number): void {
    const target = this.#targets.get(topicKey, partition);
    if (target === undefined) return;
    target.stopWatching();
    this.#targets.delete(topicKey, partition);
    this.#changed.delete(target);
  }
}

type RequestedTopic = FetchRequest['topics'][number];

function toRequestedPartition({ topic, topicId }: RequestedTopic, requested: RequestedTopic['partitions'][number]): RequestedPartition {
  return {
    topic,
    topicId,
    partition: requested.partition,
    currentLeaderEpoch: requested.currentLeaderEpoch,
    fetchOffset: requested.fetchOffset,
    lastFetchedEpoch: requested.lastFetchedEpoch,
    maxBytes: requested.partitionMaxBytes,
    logStartOffset: requested.logStartOffset,
    highWatermark: requested.highWatermark,
    commonEndOffset: requested.commonEndOffset,
  };
}

/** The id of a requested topic, or its name if the request has no topic ids. */
export function topicKeyOf({ topic, topicId }: Pick<RequestedPartition, 'topic' | 'topicId'>): string {
  return topicId === zeroUuid ? topic : topicId;
}
