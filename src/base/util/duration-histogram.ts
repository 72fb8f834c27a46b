/** Bucket bounds within each power of ten. They are so close together that the error of an estimated quantile is below 30%. */
const boundsPerDecade = ['1', '1.25', '1.6', '2', '2.5', '3.15', '4', '5', '6.3', '8'];
/** Exponents of the lowest and highest power of ten that have buckets. The buckets cover durations from 0.01 ms to 80 s. */
const [firstDecade, lastDecade] = [-2, 4];

const bucketBounds = Float64Array.from(
  Array.from({ length: lastDecade - firstDecade + 1 }, (_, index) => firstDecade + index).flatMap((decade) =>
    boundsPerDecade.map((step) => Number(`${step}e${decade}`)),
  ),
);

/** Upper bounds of the buckets. */
export const bucketBoundsMs: readonly number[] = [...bucketBounds];

/** Number of durations in each bucket. The last bucket contains the durations above the highest bound. */
export type BucketCounts = Float64Array;

/** A histogram of durations. `observe` is fast enough to be called for each request, but not for each record. */
export class DurationHistogram {
  readonly #counts: BucketCounts = new Float64Array(bucketBounds.length + 1);
  #count = 0;
  #sumMs = 0;

  observe(durationMs: number): void {
    this.#counts[bucketIndexOf(durationMs)]!++;
    this.#count++;
    this.#sumMs += durationMs;
  }

  get count(): number {
    return this.#count;
  }

  get sumMs(): number {
    return this.#sumMs;
  }

  /** A copy of the count of each bucket. */
  get counts(): BucketCounts {
    return this.#counts.slice();
  }

  /**
   * Counts the durations up to and including a bucket bound.
   * @param boundMs 1, 1.25, 1.6, 2, 2.5, 3.15, 4, 5, 6.3 or 8 times a power of ten
   */
  countUpTo(boundMs: number): number {
    const last = bucketBounds.indexOf(boundMs);
    if (last < 0) throw new RangeError(`the histogram has no bucket with the upper bound ${boundMs} ms`);
    let count = 0;
    for (let index = 0; index <= last; index++) count += this.#counts[index]!;
    return count;
  }
}

/**
 * Estimates a quantile in milliseconds by interpolation within a bucket. Returns 0 for an empty histogram.
 * @param quantile 0 to 1, such as 0.99
 */
export function durationQuantile(counts: BucketCounts, quantile: number): number {
  const total = counts.reduce((sum, count) => sum + count, 0);
  if (total === 0) return 0;
  const rank = quantile * total;
  let below = 0;
  for (const [index, count] of counts.entries()) {
    if (count === 0 || below + count < rank) {
      below += count;
      continue;
    }
    if (index === bucketBounds.length) break;
    const from = index === 0 ? 0 : bucketBounds[index - 1]!;
    return from + ((rank - below) / count) * (bucketBounds[index]! - from);
  }
  return bucketBounds.at(-1)!;
}

/** Returns the index of the first bucket whose upper bound is at least `durationMs`. */
function bucketIndexOf(durationMs: number): number {
  let low = 0;
  let high = bucketBounds.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (bucketBounds[middle]! < durationMs) low = middle + 1;
    else high = middle;
  }
  return low;
}
