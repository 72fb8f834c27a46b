import { type BucketCounts, type DurationHistogram, durationQuantile } from '#util';

const windowMs = 60_000;

interface BucketSample {
  readonly at: number;
  readonly counts: BucketCounts;
}

/**
 * Quantiles of durations over the last one to two minutes. Call `quantiles` at least once per minute, otherwise older durations are
 * included.
 */
export class RecentDurations {
  #previous: BucketSample | undefined;
  #last: BucketSample | undefined;

  /**
   * @param now monotonic milliseconds
   * @returns durations in milliseconds, in the order of `quantiles`
   */
  quantiles(times: readonly DurationHistogram[], quantiles: readonly number[], now: number): number[] {
    const counts = sumCounts(times.map((each) => each.counts));
    const base = this.#previous?.counts;
    const recentCounts = base === undefined ? counts : counts.map((count, index) => count - base[index]!);
    if (this.#last === undefined || now - this.#last.at >= windowMs) {
      this.#previous = this.#last;
      this.#last = { at: now, counts };
    }
    return quantiles.map((quantile) => durationQuantile(recentCounts, quantile));
  }
}

/** Increase of a counter per second, over the last one to two minutes. */
export class RecentRate {
  #previous: { readonly at: number; readonly value: number } | undefined;
  #last: { readonly at: number; readonly value: number } | undefined;

  perSecond(value: number, now: number): number {
    const base = this.#previous ?? this.#last;
    const rate = base === undefined || now <= base.at ? 0 : Math.max(0, value - base.value) / ((now - base.at) / 1000);
    if (this.#last === undefined || now - this.#last.at >= windowMs) {
      this.#previous = this.#last;
      this.#last = { at: now, value };
    }
    return rate;
  }
}

function sumCounts(all: readonly BucketCounts[]): BucketCounts {
  const sum = all[0]!.slice();
  for (const counts of all.slice(1)) for (const [index, count] of counts.entries()) sum[index]! += count;
  return sum;
}
