import type { Clock, Logger } from '#platform';

/** If the wall clock gets ahead of the monotonic clock by more than this, it has jumped. Smaller differences are normal NTP corrections. */
const jumpMs = 60_000;

/**
 * The clock for retention.ms. Normally, this clock follows the wall clock. If the wall clock jumps ahead, all records look old, and
 * retention would delete them. After such a jump, this clock therefore advances with the monotonic clock, until the wall clock is correct
 * again or the broker restarts.
 */
export class RetentionClock {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The wall clock time at which {@link Clock.elapsed} was zero. Follows small corrections of the wall clock, but ignores jumps. */
  #startMs: number;
  #hasJumped = false;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
    this.#startMs = clock.now() - clock.elapsed();
  }

  /** Current time for retention, in milliseconds since 1970. */
  now(): number {
    const wall = this.#clock.now();
    const aheadMs = wall - this.#clock.elapsed() - this.#startMs;
    if (Math.abs(aheadMs) < jumpMs) this.#startMs += aheadMs;
    if (aheadMs >= jumpMs !== this.#hasJumped) this.#report(aheadMs);
    return this.#hasJumped ? Math.floor(wall - aheadMs) : wall;
  }

  /** Describes a jump of the wall clock, for log messages; undefined if there was no jump. The text does not end with a period. */
  get problem(): string | undefined {
    const aheadMs = this.#clock.now() - this.now();
    return this.#hasJumped ? describeClockJump(aheadMs) : undefined;
  }

  #report(aheadMs: number): void {
    this.#hasJumped = aheadMs >= jumpMs;
    if (this.#hasJumped) this.#logger.warn({ aheadMs: Math.round(aheadMs) }, describeClockJump(aheadMs));
    else this.#logger.info({}, 'the system clock was corrected: retention.ms uses it again');
  }
}

function describeClockJump(aheadMs: number): string {
  const minutes = Math.round(aheadMs / 60_000);
  return `the system clock jumped ahead by ${minutes} min: retention.ms ignores the jump until the clock is corrected or the broker restarts`;
}
