/** State of a follower's fetch session on the leader. */
interface FollowerFetchSession {
  /** Monotonic time of the latest fetch in the session. */
  readonly lastUsed: number;
}

/** The fields of a follower's fetch that the leader stores. */
export interface FetchProgress {
  /** Broker epoch of the follower; -1 if the request does not contain it. */
  readonly brokerEpoch: bigint;
  readonly fetchOffset: bigint;
  readonly logStartOffset: bigint;
  /**
   * The follower's fetch session. Each request in a session counts as a fetch of all partitions in the session, although it contains only
   * changed partitions.
   */
  readonly session: FollowerFetchSession;
}

/** Replication progress of one follower, which the leader derives from the follower's fetches in this leader epoch. */
export class FollowerProgress {
  readonly brokerId: number;
  /** Offset of the follower's latest fetch. The follower has flushed all earlier records. -1 before its first fetch. */
  logEndOffset = -1n;
  logStartOffset = -1n;
  /** Broker epoch in the follower's latest fetch; -1 before its first fetch. */
  brokerEpoch = -1n;
  /** Whether the follower's latest fetch shows that it has all records that the leader had at the previous fetch. */
  keepsPace = false;
  /** Monotonic time at which the follower last had all records of the leader. */
  #caughtUpAt: number;
  #fetchedAt = Number.NEGATIVE_INFINITY;
  /** The leader's log end offset at the time of the follower's last fetch. */
  #leaderEndAtFetch = -1n;
  #session: FollowerFetchSession;

  /** @param now time at which this broker became the leader. Every follower counts as caught up at that time. */
  constructor(brokerId: number, now: number) {
    this.brokerId = brokerId;
    this.#caughtUpAt = now;
    this.#session = { lastUsed: now };
  }

  /** Monotonic time of the follower's last fetch of any partition, or of the election of this leader. */
  get lastContactAt(): number {
    return this.#session.lastUsed;
  }

  /** Whether the last call of {@link recordFetch} has stored exactly these values. */
  hasRecorded({ fetchOffset, logStartOffset, brokerEpoch, session }: FetchProgress): boolean {
    const hasSameOffsets = fetchOffset === this.logEndOffset && logStartOffset === this.logStartOffset;
    return hasSameOffsets && brokerEpoch === this.brokerEpoch && session === this.#session;
  }

  recordFetch(fetch: FetchProgress, leaderLogEndOffset: bigint, now: number): void {
    if (fetch.fetchOffset >= leaderLogEndOffset) this.#caughtUpAt = now;
    // The follower has now reached the log end offset that the leader had at the previous fetch. So the follower was caught up as of that
    // fetch.
    else if (fetch.fetchOffset >= this.#leaderEndAtFetch && this.#fetchedAt > this.#caughtUpAt) this.#caughtUpAt = this.#fetchedAt;
    this.keepsPace = this.#leaderEndAtFetch >= 0n && fetch.fetchOffset >= this.#leaderEndAtFetch;
    this.#fetchedAt = now;
    this.#leaderEndAtFetch = leaderLogEndOffset;
    this.logEndOffset = fetch.fetchOffset;
    this.logStartOffset = fetch.logStartOffset;
    this.brokerEpoch = fetch.brokerEpoch;
    this.#session = fetch.session;
  }

  /**
   * Called before the leader appends records at `leaderLogEndOffset`. If the follower has all earlier records, its caught-up time advances
   * to the latest fetch in its session. If the log is still empty, the caught-up time advances to `now`.
   */
  beforeAppend(leaderLogEndOffset: bigint, now: number): void {
    if (leaderLogEndOffset === 0n) this.#caughtUpAt = now;
    if (this.logEndOffset >= leaderLogEndOffset) this.#caughtUpAt = Math.max(this.#caughtUpAt, this.#session.lastUsed);
  }

  /** Whether the follower had all records of the leader at some time during the last `lagMs`. */
  isCaughtUp(leaderLogEndOffset: bigint, now: number, lagMs: number): boolean {
    return this.lagMs(leaderLogEndOffset, now) <= lagMs;
  }

  /** Milliseconds since the follower last had all records of the leader; 0 if it has them now. */
  lagMs(leaderLogEndOffset: bigint, now: number): number {
    // A follower of an empty log does not lag, even if it has never fetched. The followers of a large new topic may still be creating their
    // logs.
    return this.logEndOffset >= leaderLogEndOffset || leaderLogEndOffset === 0n ? 0 : now - this.#caughtUpAt;
  }
}
