import type { Clock, Timer } from '#platform';

/** Number of checks per `minStallMs`. With several checks in that time, a slightly late timer does not count as a stall. */
const checksPerStallDuration = 3;

/**
 * Detects that the broker process was suspended, or that its event loop was blocked. Heartbeat responses that arrive right after a stall
 * may be outdated. They do not prove that the controller still considers this broker alive.
 */
export class StallDetector {
  readonly #clock: Clock;
  readonly #minStallMs: number;
  readonly #recoveryMs: number;
  readonly #timer: Timer;
  #lastCheckMs: number;
  #recoversAt = Number.NEGATIVE_INFINITY;

  /**
   * @param options.minStallMs minimum duration of a stall
   * @param options.recoveryMs how long {@link isAwake} stays false after a stall
   */
  constructor(options: { clock: Clock; minStallMs: number; recoveryMs: number }) {
    this.#clock = options.clock;
    this.#minStallMs = options.minStallMs;
    this.#recoveryMs = options.recoveryMs;
    this.#lastCheckMs = options.clock.monotonic();
    this.#timer = options.clock.every(options.minStallMs / checksPerStallDuration, () => this.#check());
  }

  /**
   * False during a stall and for `recoveryMs` after it. The getter checks for a stall itself, because the periodic timer may not have fired
   * yet.
   */
  get isAwake(): boolean {
    this.#check();
    return this.#clock.monotonic() >= this.#recoversAt;
  }

  /**
   * Forgets an earlier stall. Call this before sending a registration. A successful registration proves that the controller considers this
   * broker alive, so earlier stalls no longer matter.
   */
  forgetStall(): void {
    this.#lastCheckMs = this.#clock.monotonic();
    this.#recoversAt = Number.NEGATIVE_INFINITY;
  }

  stop(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const now = this.#clock.monotonic();
    if (now - this.#lastCheckMs > this.#minStallMs) this.#recoversAt = now + this.#recoveryMs;
    this.#lastCheckMs = now;
  }
}
