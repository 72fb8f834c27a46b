import { type FuzzRequest, weightOf } from './request.ts';

/** A broker can still work on a request after the fuzzer has given up on it, or has received the response. */
const aftermathMs = 1_000;
const minHeavyWeight = 2_000;
const maxEntries = 2_000;

interface Entry {
  /** The request, after the earlier steps of its attack. */
  readonly steps: readonly FuzzRequest[];
  readonly startedAt: number;
  endedAt: number;
}

/** Remembers when the latest requests were in progress, to find those that caused a failure. */
export class RequestHistory {
  readonly #entries: Entry[] = [];

  /** Calls `send`, which sends the last of the steps. */
  async record<T>(steps: readonly FuzzRequest[], send: () => Promise<T>): Promise<T> {
    const entry = { steps, startedAt: Date.now(), endedAt: Number.POSITIVE_INFINITY };
    if (this.#entries.push(entry) > maxEntries) this.#entries.shift();
    try {
      return await send();
    } finally {
      entry.endedAt = Date.now();
    }
  }

  /**
   * Returns the requests that were in progress during a period, or shortly before it. This includes other brokers, which forward requests.
   * The culprit is the last heavy request that started before the middle of the period, or else the heaviest one.
   */
  findSuspects(from: number, to: number): { suspects: FuzzRequest[]; culprit: FuzzRequest | undefined } {
    const entries = this.#entries.filter(({ startedAt, endedAt }) => startedAt <= to && endedAt + aftermathMs >= from);
    const heavy = entries.findLast(({ steps, startedAt }) => isHeavy(steps) && startedAt < (from + to) / 2);
    const culprit = heavy ?? entries.toSorted((a, b) => weightOf(b.steps) - weightOf(a.steps))[0];
    return { suspects: [...new Set(entries.flatMap(({ steps }) => steps))], culprit: culprit?.steps.at(-1) };
  }
}

/** True for large requests and attacks. The fuzzer sends them one at a time, so that it can tell which one caused a failure. */
export function isHeavy(steps: readonly FuzzRequest[]): boolean {
  return steps.length > 1 || ['series', 'crowd'].includes(steps[0]!.delivery) || weightOf(steps) >= minHeavyWeight;
}
