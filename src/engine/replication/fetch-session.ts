import { zeroUuid } from '#protocol';
import type { FetchRequestInput } from '#protocol/apis/fetch.ts';
import { PartitionMap } from '#util';

/** Fetch offset, log start offset and epochs of one partition, as in a fetch request. */
export interface FetchPosition {
  readonly topicId: string;
  readonly partition: number;
  readonly currentLeaderEpoch: number;
  readonly fetchOffset: bigint;
  readonly lastFetchedEpoch: number;
  /** Log start offset of the follower; -1 for a consumer. */
  readonly logStartOffset: bigint;
  /** High watermark that the follower knows. The maximum int64 means that the follower needs no high watermark updates (KIP-1166). */
  readonly highWatermark: bigint;
  /** See `fetchRequestPartitionExtensions`. */
  readonly commonEndOffset?: bigint;
}

/** A partition in a fetch session. */
interface Entry<Position> {
  position: Position;
}

type RequestedTopics = FetchRequestInput['topics'];
type ForgottenTopics = FetchRequestInput['forgottenTopicsData'];

const maxSessionEpoch = 0x7fffffff;
const finalSessionEpoch = -1;
/**
 * Maximum number of new partitions in a fetch request. The leader reads all new partitions before it responds, so a higher number would
 * delay the records of the other partitions.
 */
const maxNewPartitions = 100;

/**
 * The follower's side of incremental fetch sessions (KIP-227). With a session, a request contains only the partitions whose fetch position
 * has changed since the last request. Therefore, idle partitions cost nothing.
 */
export class FetchSession<Position extends FetchPosition = FetchPosition> {
  #id = 0;
  #epoch = 0;
  #hasLeaderDeclinedSession = false;
  readonly #entries = new PartitionMap<Entry<Position>>();
  /** Partitions whose position has changed since the last request. */
  readonly #changed = new Set<Entry<Position>>();
  /** Partitions that are not in the leader's session yet. */
  readonly #added = new Set<Entry<Position>>();
  /** Partitions that the leader must remove from the session. */
  readonly #forgotten = new PartitionMap<Position>();

  /** Number of partitions in the session. */
  get size(): number {
    return this.#entries.size;
  }

  /** Whether the next request continues an open session. */
  get isOpen(): boolean {
    return this.#id !== 0 && this.#epoch > 0;
  }

  /** Whether the leader has responded to a full fetch without opening a session. */
  get hasLeaderDeclinedSession(): boolean {
    return this.#hasLeaderDeclinedSession;
  }

  /**
   * Whether some new partitions did not fit into the last request. If so, that request must not wait for records, so that the next request
   * can add these partitions soon.
   */
  get hasUnsentPartitions(): boolean {
    return this.#added.size > 0;
  }

  get(topicId: string, partition: number): Position | undefined {
    return this.#entries.get(topicId, partition)?.position;
  }

  /** Adds a partition, or updates its fetch position. */
  set(position: Position): void {
    const { topicId, partition } = position;
    const entry = this.#entries.get(topicId, partition);
    if (entry === undefined) {
      const added = { position };
      this.#entries.set(topicId, partition, added);
      const isKnownToLeader = this.#forgotten.delete(topicId, partition);
      (isKnownToLeader ? this.#changed : this.#added).add(added);
    } else {
      if (!isSamePosition(entry.position, position) && !this.#added.has(entry)) this.#changed.add(entry);
      entry.position = position;
    }
  }

  /** Removes a partition from the session. */
  delete({ topicId, partition }: Pick<FetchPosition, 'topicId' | 'partition'>): void {
    const entry = this.#entries.get(topicId, partition);
    if (entry === undefined) return;
    this.#entries.delete(topicId, partition);
    this.#changed.delete(entry);
    if (!this.#added.delete(entry)) this.#forgotten.set(topicId, partition, entry.position);
  }

  /** Builds the next fetch request: session id, session epoch and partitions. */
  buildNextRequest(maxBytes: number) {
    if (!this.isOpen) {
      this.#changed.clear();
      this.#forgotten.clear();
      for (const entry of this.#entries.values()) this.#added.add(entry);
    }
    const maxAdded = this.#hasLeaderDeclinedSession ? Number.POSITIVE_INFINITY : maxNewPartitions;
    const positions = [...this.#changed].map(({ position }) => position);
    for (const entry of this.#added) {
      if (positions.length - this.#changed.size >= maxAdded) break;
      this.#added.delete(entry);
      positions.push(entry.position);
    }
    const request = {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: groupRequestedByTopic(positions, maxBytes),
      forgottenTopicsData: groupForgottenByTopic(this.#forgotten.values()),
    };
    this.#changed.clear();
    this.#forgotten.clear();
    if (this.isOpen) this.#epoch = this.#epoch === maxSessionEpoch ? 1 : this.#epoch + 1;
    return request;
  }

  /**
   * Stores the session id from the leader's fetch response, for the next request.
   * @param sessionId 0 if the leader has not opened a session
   */
  handleResponse(sessionId: number): void {
    this.#hasLeaderDeclinedSession = sessionId === 0;
    if (this.isOpen && sessionId === this.#id) return;
    this.#id = sessionId;
    this.#epoch = sessionId === 0 ? 0 : 1;
  }

  /**
   * Called after an error, because the leader may no longer have the session. The next request is a full fetch, which also closes the old
   * session.
   */
  reset(): void {
    this.#epoch = 0;
  }

  /** Builds the final request, which closes the session; undefined if no session is open. */
  buildFinalRequest() {
    const sessionId = this.#id;
    this.handleResponse(0);
    return sessionId === 0 ? undefined : { sessionId, sessionEpoch: finalSessionEpoch, topics: [], forgottenTopicsData: [] };
  }
}

function isSamePosition(a: FetchPosition, b: FetchPosition): boolean {
  return (
    a.fetchOffset === b.fetchOffset &&
    a.currentLeaderEpoch === b.currentLeaderEpoch &&
    a.lastFetchedEpoch === b.lastFetchedEpoch &&
    a.logStartOffset === b.logStartOffset &&
    a.highWatermark === b.highWatermark &&
    a.commonEndOffset === b.commonEndOffset
  );
}

function groupRequestedByTopic(positions: Iterable<FetchPosition>, maxBytes: number): RequestedTopics {
  return [...Map.groupBy(positions, ({ topicId }) => topicId)].map(([topicId, partitions]) => ({
    topic: '',
    topicId,
    partitions: partitions.map((position) => ({
      partition: position.partition,
      currentLeaderEpoch: position.currentLeaderEpoch,
      fetchOffset: position.fetchOffset,
      lastFetchedEpoch: position.lastFetchedEpoch,
      logStartOffset: position.logStartOffset,
      partitionMaxBytes: maxBytes,
      replicaDirectoryId: zeroUuid,
      highWatermark: position.highWatermark,
      commonEndOffset: position.commonEndOffset ?? -1n,
    })),
  }));
}

function groupForgottenByTopic(positions: Iterable<FetchPosition>): ForgottenTopics {
  return [...Map.groupBy(positions, ({ topicId }) => topicId)].map(([topicId, partitions]) => ({
    topic: '',
    topicId,
    partitions: partitions.map(({ partition }) => partition),
  }));
}
