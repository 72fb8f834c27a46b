import { shortText } from '#util';
import type { Clock, Timer } from './clock.ts';

/** Maximum number of distinct keys that are tracked per interval. Once it is reached, all log lines with new keys share one rate limit. */
const maxKeys = 1_000;
/** Keys can quote a client. Those that differ only after this many characters share a limit. */
const maxKeyLength = 500;

interface SimilarLines {
  count: number;
  /** The `report` callback of the last suppressed line. */
  report: ((notice: string) => void) | undefined;
}

/** Suppresses repeated log lines. Otherwise, a client or a failing disk could flood the log, or keep the broker busy with logging. */
export class LogLimiter {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #linesPerKey: number;
  readonly #lines = new Map<string, SimilarLines>();
  #intervalEnd = Number.NEGATIVE_INFINITY;
  /** Timer that reports the number of suppressed lines at the end of the interval, even if no further line is logged. */
  #timer: Timer | undefined;

  /** @param options by default, one line per key in 10 s */
  constructor(clock: Clock, { intervalMs = 10_000, linesPerKey = 1 }: { intervalMs?: number; linesPerKey?: number } = {}) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#linesPerKey = linesPerKey;
  }

  /**
   * Returns true if a line may be logged.
   * @param key identifies similar lines, which share a limit
   * @param report called at the end of the interval with a text like "9 similar messages suppressed". Only the callback of the last
   * suppressed line is called
   */
  admit(key = '', report?: (notice: string) => void): boolean {
    const now = this.#clock.monotonic();
    if (now >= this.#intervalEnd) {
      this.#endInterval();
      this.#intervalEnd = now + this.#intervalMs;
    }
    const usedKey = this.#lines.size < maxKeys ? shortText(key, maxKeyLength) : '';
    const similar = this.#lines.get(usedKey) ?? { count: 0, report: undefined };
    if (similar.count === 0) this.#lines.set(usedKey, similar);
    similar.count++;
    if (similar.count <= this.#linesPerKey) return true;
    similar.report = report;
    if (report !== undefined) this.#timer ??= this.#clock.after(this.#intervalEnd - now, () => this.#endInterval());
    return false;
  }

  #endInterval(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const ended = [...this.#lines.values()];
    this.#lines.clear();
    for (const { count, report } of ended) {
      const suppressed = count - this.#linesPerKey;
      report?.(`${suppressed} similar message${suppressed === 1 ? '' : 's'} suppressed`);
    }
  }
}
