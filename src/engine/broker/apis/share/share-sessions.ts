import type { SharePartitionKey } from '#coordinators';
import type { Clock } from '#platform';
import { KafkaError } from '#protocol';
import { idKey } from '#util';

const firstEpoch = 0;
const finalEpoch = -1;
const maxEpoch = 0x7fffffff;
/** Maximum number of partitions in all sessions. A member can also add partitions that do not exist, and each needs memory. */
export const maxSessionPartitions = 100_000;

/** Minimum idle time after which the session of a connected client can end. */
const minIdleMs = 5 * 60_000;

/** A partition in the requests of a share session. */
export interface SessionPartition {
  readonly topicId: string;
  readonly partition: number;
}

interface ShareSession {
  readonly groupId: string;
  readonly memberId: string;
  readonly partitions: Map<string, SessionPartition>;
  epoch: number;
  /** Time of the last request. */
  usedAt: number;
  /** Stops watching the session's connection for a disconnect. Undefined for HTTP clients, which have no connection of their own. */
  stopWatching: (() => void) | undefined;
}

export interface SessionRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly epoch: number;
  /** Partitions that the request adds. */
  readonly added: readonly SessionPartition[];
  readonly forgotten: readonly SessionPartition[];
}

export interface ShareSessionsOptions {
  readonly clock: Clock;
  readonly maxSessions: () => number;
  /** Maximum time that a member can lock a record. */
  readonly maxLockMs: () => number;
}

export interface ShareSessionListener {
  /** Called for each partition of a session that has ended. Other members can then get the records that the member has locked. */
  ended(memberId: string, key: SharePartitionKey): void;
  /** Called when the last session that contained a partition drops it. Members may still hold locks on records of the partition. */
  unused(key: SharePartitionKey): void;
}

/**
 * The share sessions on this broker, one per member of a share group. A member sends its full list of partitions once, and afterwards sends
 * only changes to the list. When a session ends, the member's locked records become available to other members.
 */
export class ShareSessions {
  readonly #options: ShareSessionsOptions;
  readonly #listener: ShareSessionListener;
  /** The share sessions, least recently used first. */
  readonly #sessions = new Map<string, ShareSession>();
  /** Number of sessions that contain a partition of a group. */
  readonly #uses = new Map<string, number>();
  #partitionCount = 0;

  constructor(options: ShareSessionsOptions, listener: ShareSessionListener) {
    this.#options = options;
    this.#listener = listener;
  }

  /**
   * Opens, continues or ends the session of a member.
   * @returns the partitions to fetch; undefined if the request ends the session. In that case, apply the request's acknowledgements, and
   * then call {@link end}
   * @throws KafkaError SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED
   */
  update({ groupId, memberId, epoch, added, forgotten }: SessionRequest): Iterable<SessionPartition> | undefined {
    const name = sessionName(groupId, memberId);
    let session = this.#sessions.get(name);
    // A new session replaces the member's old one.
    if (epoch === firstEpoch) this.end(groupId, memberId);
    else this.#check(session, epoch, memberId);
    if (epoch !== finalEpoch && this.#partitionCount + added.length > maxSessionPartitions)
      throw new KafkaError(
        'SHARE_SESSION_LIMIT_REACHED',
        `the share sessions of this broker have more than ${maxSessionPartitions} partitions; use fewer share consumers, or add brokers`,
      );
    const usedAt = this.#options.clock.monotonic();
    if (epoch === firstEpoch) {
      this.#endIdle(usedAt);
      if (this.#sessions.size >= this.#options.maxSessions())
        throw new KafkaError('SHARE_SESSION_LIMIT_REACHED', 'this broker has too many share sessions (group.share.max.share.sessions)');
      session = { groupId, memberId, partitions: new Map(), epoch: firstEpoch, usedAt, stopWatching: undefined };
    }
    if (epoch === finalEpoch) return undefined;
    session!.usedAt = usedAt;
    this.#sessions.delete(name);
    this.#sessions.set(name, session!);
    session!.epoch = session!.epoch === maxEpoch ? 1 : session!.epoch + 1;
    for (const partition of added) this.#add(session!, partition);
    for (const partition of forgotten) this.#remove(session!, partition);
    return session!.partitions.values();
  }

  /**
   * Ends the current session of a member when the session's connection closes. Does not affect a later session of the member, which has its
   * own connection.
   * @param watch registers a callback for the closing of the connection, and returns a function that removes the callback
   */
  endOnDisconnect(groupId: string, memberId: string, watch: (callback: () => void) => () => void): void {
    this.#sessions.get(sessionName(groupId, memberId))!.stopWatching = watch(() => this.end(groupId, memberId));
  }

  /** Ends the session of a member, if it has one. */
  end(groupId: string, memberId: string): void {
    const session = this.#sessions.get(sessionName(groupId, memberId));
    if (session === undefined) return;
    this.#sessions.delete(sessionName(groupId, memberId));
    session.stopWatching?.();
    for (const partition of [...session.partitions.values()]) {
      this.#listener.ended(memberId, { groupId, ...partition });
      this.#remove(session, partition);
    }
  }

  /** Whether the session of any member of the group contains the partition. */
  isUsed({ groupId, ...partition }: SharePartitionKey): boolean {
    return this.#uses.has(`${partitionName(partition)}:${idKey(groupId)}`);
  }

  /**
   * Returns the groups that have a share session which is waiting for records or may still hold locks. This includes the sessions of HTTP
   * workers, which are not group members.
   */
  groupsInUse(): string[] {
    const since = this.#options.clock.monotonic() - this.#options.maxLockMs();
    const groups = new Map<unknown, string>();
    for (const { groupId, usedAt } of this.#sessions.values()) if (usedAt >= since) groups.set(idKey(groupId), groupId);
    return [...groups.values()];
  }

  /**
   * Ends idle sessions. This mainly affects HTTP clients, because a Kafka client loses its session when it disconnects. An HTTP client
   * needs its session only while it has locked records. So its session ends when it has been idle for the maximum lock duration.
   */
  #endIdle(now: number): void {
    const maxLockMs = this.#options.maxLockMs();
    for (const { groupId, memberId, usedAt, stopWatching } of this.#sessions.values()) {
      const idleMs = now - usedAt;
      if (idleMs <= maxLockMs) return;
      if (stopWatching === undefined || idleMs > Math.max(minIdleMs, 2 * maxLockMs)) this.end(groupId, memberId);
    }
  }

  #check(session: ShareSession | undefined, epoch: number, memberId: string): asserts session is ShareSession {
    if (session === undefined) throw new KafkaError('SHARE_SESSION_NOT_FOUND', `member ${memberId} has no share session on this broker`);
    if (epoch !== finalEpoch && epoch !== session.epoch)
      throw new KafkaError(
        'INVALID_SHARE_SESSION_EPOCH',
        `the next request of member ${memberId} must have epoch ${session.epoch}, not ${epoch}`,
      );
  }

  #add(session: ShareSession, { topicId, partition }: SessionPartition): void {
    const name = partitionName({ topicId, partition });
    if (session.partitions.has(name)) return;
    session.partitions.set(name, { topicId, partition });
    this.#partitionCount++;
    const use = `${name}:${idKey(session.groupId)}`;
    this.#uses.set(use, (this.#uses.get(use) ?? 0) + 1);
  }

  /**
   * Removes a partition from a session, but keeps the member's record locks. The member can still acknowledge those records after it has
   * lost the partition.
   */
  #remove({ groupId, partitions }: ShareSession, { topicId, partition }: SessionPartition): void {
    const name = partitionName({ topicId, partition });
    if (!partitions.delete(name)) return;
    this.#partitionCount--;
    const use = `${name}:${idKey(groupId)}`;
    const uses = this.#uses.get(use)! - 1;
    if (uses > 0) this.#uses.set(use, uses);
    else {
      this.#uses.delete(use);
      this.#listener.unused({ groupId, topicId, partition });
    }
  }
}

function sessionName(groupId: string, memberId: string): string {
  return `${idKey(memberId)}:${idKey(groupId)}`;
}

function partitionName({ topicId, partition }: SessionPartition): string {
  return `${topicId}:${partition}`;
}
