import type { Random } from '#platform';
import type { ErrorName } from '#protocol';
import type { FetchRequest } from '#protocol/apis/fetch.ts';
import { finishSteps, type Steps } from '#util';
import { type CachedPartition, CachedPartitions, type FetchedPartition } from './cached-partitions.ts';

/** The response for one partition, and whether the next fetch must read the partition again even if it has not changed. */
export interface PartitionResult {
  readonly found: FetchedPartition;
  readonly mustReadAgain: boolean;
}

/** A fetch request and its fetch session. Decides which partitions the broker reads, and which partitions the response includes. */
export interface FetchContext {
  readonly sessionId: number;
  readonly targets: CachedPartitions;
  /** Monotonic time of the latest request in the fetch session. */
  readonly session: { readonly lastUsed: number };
  /**
   * Whether the client has already sent the next request of the fetch session. If so, the response to the pending request must be sent
   * immediately.
   */
  readonly isSuperseded: boolean;
  /**
   * Whether the response must include this partition. A response to a full fetch includes all partitions. A response to an incremental
   * fetch includes only changed partitions.
   */
  mustInclude(target: CachedPartition, found: FetchedPartition): boolean;
  /** Completes the fetch: stores which offsets the client gets, so that the next response contains only changes. */
  done(reads: ReadonlyMap<CachedPartition, PartitionResult>): void;
  /**
   * Completes the fetch without sending the records, because the client is throttled. The next fetch reads the partitions again.
   * @returns the session id for the empty response. After a full fetch it is 0, so that the client sends a full fetch again (KIP-219).
   */
  throttled(reads: ReadonlyMap<CachedPartition, PartitionResult>): number;
}

interface FetchSession {
  readonly id: number;
  readonly usesTopicIds: boolean;
  /** Broker id of the follower that owns the session; -1 for a consumer. */
  readonly replicaId: number;
  readonly targets: CachedPartitions;
  epoch: number;
  /** Broker epoch of the follower that owns the session; -1 for a consumer. */
  replicaEpoch: bigint;
  lastUsed: number;
}

const fullFetchEpoch = -1;
const newSessionEpoch = 0;
const maxSessionEpoch = 0x7fffffff;
/** Maximum number of partitions in a fetch session, to limit its memory. Clients with more partitions send full fetches. */
const maxSessionPartitions = 20_000;
/** Maximum length of a topic name. Without this limit, requests could fill the memory of the sessions with names of 32,767 characters. */
const maxTopicNameLength = 249;

/**
 * Incremental fetch sessions (KIP-227): a client sends its partitions once, and responses contain only changed partitions. The cache limits
 * the number of sessions and their total number of partitions. When the cache is full, a new session evicts the least recently used
 * session, if that session has been idle for at least two minutes. A follower's new session can evict a consumer's session earlier. If no
 * session can be evicted, the client gets no session and must send full fetches.
 */
export class FetchSessions {
  readonly #random: Random;
  readonly #now: () => number;
  readonly #slots: number;
  readonly #maxPartitions: number;
  readonly #sessions = new Map<number, FetchSession>();
  /** Number of partitions in all sessions together. */
  #partitionCount = 0;
  static readonly #evictableAfterMs = 120_000;

  /**
   * @param options.now monotonic milliseconds
   * @param options.maxPartitions maximum number of partitions in all sessions together
   */
  constructor(options: { random: Random; now: () => number; slots?: number; maxPartitions?: number }) {
    this.#random = options.random;
    this.#now = options.now;
    this.#slots = options.slots ?? 1000;
    this.#maxPartitions = options.maxPartitions ?? 100_000;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** Number of partitions in all sessions together. */
  get partitionCount(): number {
    return this.#partitionCount;
  }

  /** Plans a full fetch, and creates its fetch session if the client asks for one. */
  *planFull(request: FetchRequest, apiVersion: number): Steps<FetchContext> {
    this.#end(request.sessionId);
    const targets = new CachedPartitions();
    yield* targets.update(request);
    const mayHaveSession =
      request.sessionEpoch === newSessionEpoch && targets.size > 0 && targets.size <= maxSessionPartitions && !hasLongName(request);
    const session = mayHaveSession ? this.#create(request, usesTopicIds(apiVersion), targets) : undefined;
    return session === undefined
      ? sessionlessFetchContext(targets, this.#now())
      : new SessionFetchContext(session, () => this.#end(session.id));
  }

  /** Updates the fetch session of a request synchronously. Returns an error if the client must send a full fetch. */
  planIncremental(request: FetchRequest, apiVersion: number): FetchContext | ErrorName {
    const { sessionId, sessionEpoch } = request;
    const session = this.#sessions.get(sessionId);
    if (session === undefined) return 'FETCH_SESSION_ID_NOT_FOUND';
    if (session.usesTopicIds !== usesTopicIds(apiVersion)) return 'FETCH_SESSION_TOPIC_ID_ERROR';
    if (sessionEpoch !== session.epoch) return 'INVALID_FETCH_SESSION_EPOCH';
    const partitions = Math.max(countPartitions(request.topics), countPartitions(request.forgottenTopicsData));
    if (partitions > maxSessionPartitions || hasLongName(request)) {
      this.#end(sessionId);
      return 'FETCH_SESSION_ID_NOT_FOUND';
    }
    session.epoch = session.epoch === maxSessionEpoch ? 1 : session.epoch + 1;
    session.lastUsed = this.#now();
    const previousSize = session.targets.size;
    finishSteps(session.targets.update(request));
    const added = session.targets.size - previousSize;
    this.#partitionCount += added;
    const { replicaEpoch } = request.replicaState;
    if (replicaEpoch !== session.replicaEpoch) session.targets.markAllChanged();
    session.replicaEpoch = replicaEpoch;
    const fits = session.targets.size <= maxSessionPartitions && (added <= 0 || this.#evictUntilFits(0, session));
    // Keep the empty session of a follower, because its requests show that the follower only waits for its disk.
    const isEmpty = session.targets.size === 0 && session.replicaId < 0;
    if (fits && !isEmpty) return new SessionFetchContext(session);
    this.#end(sessionId);
    return isEmpty ? sessionlessFetchContext(new CachedPartitions(), this.#now()) : 'FETCH_SESSION_ID_NOT_FOUND';
  }

  #create(request: FetchRequest, usesTopicIds: boolean, targets: CachedPartitions): FetchSession | undefined {
    const replicaId = Math.max(request.replicaState.replicaId, request.replicaId);
    if (replicaId >= 0) this.#endSessionsOfFollower(replicaId);
    if (this.#sessions.size >= this.#slots && !this.#evictSession(replicaId >= 0)) return undefined;
    if (!this.#evictUntilFits(targets.size, { id: 0, replicaId })) return undefined;
    let id: number;
    do id = 1 + this.#random.below(0x7ffffffe);
    while (this.#sessions.has(id));
    const { replicaEpoch } = request.replicaState;
    const session: FetchSession = { id, epoch: 1, usesTopicIds, replicaId, replicaEpoch, targets, lastUsed: this.#now() };
    this.#sessions.set(id, session);
    this.#partitionCount += targets.size;
    return session;
  }

  /**
   * Closes the previous session of a follower. A restarted follower cannot close its old session itself, because it no longer knows the
   * session id.
   */
  #endSessionsOfFollower(replicaId: number): void {
    for (const session of [...this.#sessions.values()]) if (session.replicaId === replicaId) this.#end(session.id);
  }

  /** Evicts sessions until there is room for `added` more partitions. Returns false if not enough sessions can be evicted. */
  #evictUntilFits(added: number, { id, replicaId }: Pick<FetchSession, 'id' | 'replicaId'>): boolean {
    while (this.#partitionCount + added > this.#maxPartitions) if (!this.#evictSession(replicaId >= 0, id)) return false;
    return true;
  }

  /** Evicts the least recently used session, but not the session `exceptId`. Returns false if no session can be evicted. */
  #evictSession(isForFollower: boolean, exceptId = 0): boolean {
    let oldest: FetchSession | undefined;
    for (const session of this.#sessions.values()) {
      if (session.id === exceptId) continue;
      const isEvictable = (isForFollower && session.replicaId < 0) || this.#now() - session.lastUsed >= FetchSessions.#evictableAfterMs;
      if (isEvictable && (oldest === undefined || session.lastUsed < oldest.lastUsed)) oldest = session;
    }
    if (oldest !== undefined) this.#end(oldest.id);
    return oldest !== undefined;
  }

  #end(id: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    this.#sessions.delete(id);
    this.#partitionCount -= session.targets.size;
    session.targets.clear();
    session.epoch = -1;
    session.targets.onPartitionChanged();
  }
}

export function isFullFetch({ sessionEpoch }: FetchRequest): boolean {
  return sessionEpoch === fullFetchEpoch || sessionEpoch === newSessionEpoch;
}

function usesTopicIds(apiVersion: number): boolean {
  return apiVersion >= 13;
}

function countPartitions(topics: readonly { readonly partitions: readonly unknown[] }[]): number {
  return topics.reduce((count, { partitions }) => count + partitions.length, 0);
}

function hasLongName({ topics }: FetchRequest): boolean {
  return topics.some(({ topic }) => topic.length > maxTopicNameLength);
}

/** Context of a fetch without a session. After the response, the broker does not remember the partitions of the fetch. */
function sessionlessFetchContext(targets: CachedPartitions, now: number): FetchContext {
  return {
    sessionId: 0,
    targets,
    session: { lastUsed: now },
    isSuperseded: false,
    mustInclude: () => true,
    done: () => targets.clear(),
    throttled: () => {
      targets.clear();
      return 0;
    },
  };
}

class SessionFetchContext implements FetchContext {
  readonly session: FetchSession;
  readonly #epoch: number;
  readonly #endNewSession: (() => void) | undefined;

  /** @param endNewSession ends the session; undefined for an incremental fetch */
  constructor(session: FetchSession, endNewSession?: () => void) {
    this.session = session;
    this.#epoch = session.epoch;
    this.#endNewSession = endNewSession;
    session.targets.onPartitionChanged(); // wakes the pending fetch of the session, which must return now
  }

  get sessionId(): number {
    return this.session.id;
  }

  get targets(): CachedPartitions {
    return this.session.targets;
  }

  get isSuperseded(): boolean {
    return this.session.epoch !== this.#epoch;
  }

  mustInclude(target: CachedPartition, found: FetchedPartition): boolean {
    return this.#endNewSession !== undefined || target.mustInclude(found);
  }

  done(reads: ReadonlyMap<CachedPartition, PartitionResult>): void {
    for (const [target, { found, mustReadAgain }] of reads) {
      target.storeResponse(found);
      const hasRecords = (found.records?.length ?? 0) > 0;
      if (hasRecords) this.targets.moveToEnd(target);
      if (!this.targets.has(target)) target.stopWatching();
      else if (hasRecords || mustReadAgain) this.targets.markChanged(target);
    }
  }

  throttled(reads: ReadonlyMap<CachedPartition, PartitionResult>): number {
    if (this.#endNewSession !== undefined) {
      this.#endNewSession();
      return 0;
    }
    for (const target of reads.keys()) {
      if (this.targets.has(target)) this.targets.markChanged(target);
      else target.stopWatching();
    }
    return this.sessionId;
  }
}
