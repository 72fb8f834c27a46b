/**
 * State machine of the old leader during a handover, which is a planned change of a partition's leader. It does no I/O. Invariant: the
 * leader proposes a successor to the controller only if the successor has all of the leader's records. So a planned move fails no
 * waiting write, and a producer without idempotence writes no duplicate (P17).
 */

/**
 * How long a leader rejects writes during a handover. After this time, the leader either abandons the attempt or stops waiting for
 * followers other than the successor.
 */
const maxPauseMs = 500;
/**
 * How long a leader rejects writes after its proposal. Records that it accepts later are truncated if the successor lacks them, so the
 * pause outlasts a slow controller. It ends in case the controller is down.
 */
const maxProposalPauseMs = 3000;
/** How long the leader waits for its successor to nearly catch up, if the handover has the urgency `optional`. */
const maxWaitMs = 3000;
/**
 * Maximum write pause during a required handover, as a fraction of the time that the leader has already waited. The maximum therefore
 * grows, so the handover completes even if the successor always lags.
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
  /** How long the successor (the next leader) has been lagging behind this leader. */
  readonly lagMs: number;
  /**
   * Whether the leader can propose its successor to the controller. True if the successor has all records, and no other ISR change is
   * pending.
   */
  readonly canPropose: boolean;
  /** Whether all in-sync replicas have all records, so that no write waits. */
  readonly isDrained: boolean;
  readonly hasWaitingProducers: boolean;
}

/**
 * - `waiting`: the successor lags too far, so the leader still accepts records.
 * - `draining`: the leader refuses records, and the successor catches up.
 * - `proposed`: the controller may elect the successor at any moment.
 * - `elected`: the controller has ended this leader epoch, but the metadata does not show that yet.
 */
export type HandoverState = 'waiting' | 'draining' | 'proposed' | 'elected' | 'cancelled';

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

  /**
   * Whether the leader is pausing writes because the handover is about to end. If so, the error for a rejected produce request should be
   * delayed until the handover has ended.
   */
  isPausing(now: number): boolean {
    return now < this.#pauseEndsAt;
  }

  /**
   * Whether the leader must reject writes because of the handover. If the controller does not respond in time, the leader accepts writes
   * again.
   */
  refusesRecords(now: number): boolean {
    return this.#state === 'draining' || this.#state === 'elected' || this.isPausing(now);
  }

  /** Call this when the controller responds that the leader epoch has ended. Further records would only be truncated. */
  noteElection(): void {
    this.#state = 'elected';
  }

  advance(facts: HandoverFacts, now: number): void {
    const { urgency, lagMs, canPropose, isDrained, hasWaitingProducers } = facts;
    const waitedMs = now - this.#startedAt;
    const pauseMs = Math.max(maxPauseMs, urgency === 'required' ? waitedMs * pauseShareOfWait : 0);
    if (this.#state === 'proposed' || this.#state === 'elected') return;
    if (this.#state !== 'draining' && (urgency === 'stop' || (this.#state === 'waiting' && lagMs <= pauseMs / 2))) {
      this.#state = 'draining';
      this.#pauseEndsAt = now + pauseMs;
    }
    if (this.#state === 'waiting' && urgency === 'optional' && waitedMs > maxWaitMs) this.#state = 'cancelled';
    if (this.#state !== 'draining') return;
    const isLate = !this.isPausing(now);
    // After writes have been paused for the maximum time, the handover may proceed even if an in-sync replica lacks records. The cause may
    // be a slow replica or a slow disk on the leader. The next leader has the records, but waiting producers must retry.
    const isDue = isDrained ? urgency !== 'stop' : isLate && !(urgency === 'optional' && hasWaitingProducers);
    if (canPropose && isDue) {
      this.#state = 'proposed';
      this.#pauseEndsAt = now + maxProposalPauseMs;
    } else if (isLate && urgency !== 'stop') this.#state = urgency === 'optional' ? 'cancelled' : 'waiting';
  }
}
