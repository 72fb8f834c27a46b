import type { Clock, Timer } from '#platform';
import { getOrInsert } from '#util';

const tickMs = 1_000;
/** While a denial repeats, the time between its summaries doubles up to this number of seconds. */
const maxSummarySeconds = 60;
/** Maximum number of clients that have their own limit of audit lines. All further clients share a single limit. */
const maxClients = 1_000;
const otherClients = 'other clients';
const maxRememberedDenials = 10_000;

export interface DenialSummariesOptions {
  readonly clock: Clock;
  /** Number of distinct denials per client that are logged immediately, before the rate limit applies. */
  readonly burst: number;
  /** Number of audit lines that each client gets per second after its burst is used up. */
  readonly linesPerSecond: number;
  /** Reports how many denials of a client got no line because of these limits. */
  readonly writeOmitted: (client: string, count: number) => void;
}

/** A denial, which may repeat. */
export interface SummarizedDenial {
  /** Equal for repetitions. */
  readonly key: string;
  /** @param repeated number of repetitions since the previous line; undefined in the first line */
  write(repeated?: number): void;
}

interface Repetitions {
  readonly client: string;
  readonly denial: SummarizedDenial;
  count: number;
  intervalSeconds: number;
  remainingSeconds: number;
}

/**
 * Limits the audit lines about denied requests and failed logins, because clients retry them and could fill the disk. Each denial is either
 * logged or counted in a summary. A timer writes the summaries, even if no further denial occurs. Each client has its own limit, so a flood
 * does not hide other clients.
 */
export class DenialSummaries {
  readonly #options: DenialSummariesOptions;
  readonly #clients = new Map<string, { lines: number; omitted: number }>();
  readonly #repetitions = new Map<string, Repetitions>();
  /** The timer that writes the summaries. It runs only while some client or repeated denial is being tracked. */
  #timer: Timer | undefined;

  constructor(options: DenialSummariesOptions) {
    this.#options = options;
  }

  /** Logs a denied request. If the denial is a repetition, or the client has exceeded its log rate, only counts the denial. */
  add(client: string, denial: SummarizedDenial): void {
    this.#timer ??= this.#options.clock.every(tickMs, () => this.#tick());
    const known = this.#repetitions.get(denial.key);
    if (known !== undefined) {
      known.count++;
      return;
    }
    const usage = this.#usageOf(client);
    if (usage.lines >= this.#options.burst) {
      usage.omitted++;
      return;
    }
    usage.lines++;
    if (this.#repetitions.size < maxRememberedDenials)
      this.#repetitions.set(denial.key, { client, denial, count: 0, intervalSeconds: 1, remainingSeconds: 1 });
    denial.write();
  }

  /** Writes all counts now. */
  flush(): void {
    for (const repetitions of this.#repetitions.values()) repetitions.remainingSeconds = 0;
    this.#tick();
    this.#clients.clear();
    this.#repetitions.clear();
    this.#stopTimer();
  }

  #usageOf(client: string): { lines: number; omitted: number } {
    const name = this.#clients.size < maxClients || this.#clients.has(client) ? client : otherClients;
    return getOrInsert(this.#clients, name, () => ({ lines: 0, omitted: 0 }));
  }

  #tick(): void {
    for (const [key, repetitions] of this.#repetitions) {
      if (--repetitions.remainingSeconds > 0) continue;
      if (repetitions.count === 0) {
        this.#repetitions.delete(key);
        continue;
      }
      repetitions.denial.write(repetitions.count);
      // Count summary lines against the client's limit too. Otherwise, a client could flood the log by repeating thousands of different
      // denials. Cap the counter, so that the client is below its limit again soon after a flood.
      const usage = this.#usageOf(repetitions.client);
      usage.lines = Math.min(usage.lines + 1, 2 * this.#options.burst);
      repetitions.count = 0;
      repetitions.intervalSeconds = Math.min(maxSummarySeconds, repetitions.intervalSeconds * 2);
      repetitions.remainingSeconds = repetitions.intervalSeconds;
    }
    for (const [client, usage] of this.#clients) {
      if (usage.omitted > 0) this.#options.writeOmitted(client, usage.omitted);
      usage.omitted = 0;
      usage.lines -= this.#options.linesPerSecond;
      if (usage.lines <= 0) this.#clients.delete(client);
    }
    if (this.#clients.size + this.#repetitions.size === 0) this.#stopTimer();
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
