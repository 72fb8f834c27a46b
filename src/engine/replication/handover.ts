/**
 * A planned change of the leader, as the old leader sees it. Does no I/O.
 *
 * Invariant: the leader proposes only a successor that has all its records, and acknowledges no uncommitted record afterwards (P17).
 */

/** How long a handover refuses records before it gives up or stops waiting for other followers. */
const maxPauseMs = 500;
/** How long an optional handover waits for its successor to be nearly caught up. */
const maxWaitMs = 3000;
/**
 * A required handover may pause writes for this fraction of the time that it has waited. The pause grows, so the handover ends even if its
 * successor always lags.
 */
const pauseShareOfWait = 0.2;

/**
 * - `optional`: the leader is healthy and keeps its replica, as in a preferred election. The handover is cancelled if it would hurt.
 * - `required`: the replica is being removed, is damaged or has a slow disk.
 * - `stop`: the broker shuts down. Its controlled shutdown moves all drained partitions at once, so only the others are proposed.
 */
export type Urgency = 'optional' | 'required' | 'stop';

export interface HandoverFacts {
  readonly urgency: Urgency;
  /** How long the successor has lacked records. */
  readonly lagMs: number;
  /** Whether the successor has all records, and no other ISR change is pending. */
  readonly canPropose: boolean;
  /** Whether all in-sync replicas have all records, so that no write waits. */
  readonly isDrained: boolean;
  readonly hasWaitingProducers: boolean;
}

/**
 * - `waiting`: the successor lags too far, so the leader still accepts records.
 * - `draining`: the leader refuses records, and the successor catches up.
 * - `proposed`: the controller may elect the successor at any moment.
 */
export type HandoverState = 'waiting' | 'draining' | 'proposed' | 'cancelled';

export class Handover {
  readonly #startedAt: number;
  #state: HandoverState = 'waiting';
  #pauseEndsAt = Number.NEGATIVE_INFINITY;

  constructor(now: number) {
    this.#startedAt = now;
  }

  get state(): HandoverState {
    return this.#state;
  }

  /** Whether writes are paused because the handover is about to end. A refused producer should get its error only after the handover. */
  isPausing(now: number): boolean {
    return now < this.#pauseEndsAt;
  }

  /**
   * Whether the leader must refuse records. If the controller does not respond in time, the leader accepts records again, but acknowledges
   * them only after their commit.
   */
  refusesRecords(now: number): boolean {
    return this.#state === 'draining' || this.isPausing(now);
  }

  advance(facts: HandoverFacts, now: number): void {
    const { urgency, lagMs, canPropose, isDrained, hasWaitingProducers } = facts;
    const waitedMs = now - this.#startedAt;
    const pauseMs = Math.max(maxPauseMs, urgency === 'required' ? waitedMs * pauseShareOfWait : 0);
    if (this.#state === 'proposed') return;
    if (this.#state !== 'draining' && (urgency === 'stop' || (this.#state === 'waiting' && lagMs <= pauseMs / 2))) {
      this.#state = 'draining';
      this.#pauseEndsAt = now + pauseMs;
    }
    if (this.#state === 'waiting' && urgency === 'optional' && waitedMs > maxWaitMs) this.#state = 'cancelled';
    if (this.#state !== 'draining') return;
    const isLate = !this.isPausing(now);
    // A third replica or the leader's own disk may be slow. The successor then has the records, but the waiting producers must retry.
    const isDue = isDrained ? urgency !== 'stop' : isLate && !(urgency === 'optional' && hasWaitingProducers);
    if (canPropose && isDue) this.#state = 'proposed';
    else if (isLate && urgency !== 'stop') this.#state = urgency === 'optional' ? 'cancelled' : 'waiting';
  }
}
