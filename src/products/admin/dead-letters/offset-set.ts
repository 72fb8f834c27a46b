/** Offsets from `from` up to `until` (exclusive). */
export interface Span {
  readonly from: bigint;
  readonly until: bigint;
}

/**
 * A set of offsets of one partition, stored as a committed offset. The set contains all offsets below the committed offset, and the offsets
 * listed in its metadata.
 */
export class OffsetSet {
  /** The spans in ascending order. Neighboring spans never touch. */
  readonly #spans: Span[] = [];

  /** Restores a set from {@link toCommit}. Ignores metadata in another format. */
  static fromCommit({ offset, metadata }: { readonly offset: bigint; readonly metadata: string }): OffsetSet {
    const set = new OffsetSet();
    set.add({ from: 0n, until: offset });
    if (!/^\d+-\d+(,\d+-\d+)*$/.test(metadata)) return set;
    for (const text of metadata.split(',')) {
      const [first, last] = text.split('-').map(BigInt) as [bigint, bigint];
      set.add({ from: first, until: last + 1n });
    }
    return set;
  }

  get spans(): readonly Span[] {
    return this.#spans;
  }

  add({ from, until }: Span): void {
    if (from >= until) return;
    const start = this.#countLeading((span) => span.until < from);
    const end = this.#countLeading((span) => span.from <= until);
    const touched = this.#spans.slice(start, end);
    const [first = { from }, last = { until }] = [touched[0], touched.at(-1)];
    this.#spans.splice(start, end - start, { from: first.from < from ? first.from : from, until: last.until > until ? last.until : until });
  }

  /**
   * Counts the matching spans at the start of the list. Uses binary search, because a broker adds all ranges of an HTTP request without
   * yielding to the event loop.
   */
  #countLeading(matches: (span: Span) => boolean): number {
    let [low, high] = [0, this.#spans.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (matches(this.#spans[middle]!)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The parts of a span that are not in this set. */
  missingIn({ from, until }: Span): Span[] {
    const missing: Span[] = [];
    let next = from;
    for (const span of this.#spans) {
      if (span.from >= until) break;
      if (span.from > next) missing.push({ from: next, until: span.from });
      if (span.until > next) next = span.until;
    }
    return next < until ? [...missing, { from: next, until }] : missing;
  }

  /**
   * Encodes the set as a committed offset. `offset` is the first offset that is not in the set. `metadata` lists the higher offsets in the
   * set, such as `7-7,9-12`.
   */
  toCommit(): { readonly offset: bigint; readonly metadata: string } {
    const offset = this.#spans[0]?.from === 0n ? this.#spans[0].until : 0n;
    const above = this.#spans.filter(({ from }) => from > offset);
    return { offset, metadata: above.map(({ from, until }) => `${from}-${until - 1n}`).join(',') };
  }
}
