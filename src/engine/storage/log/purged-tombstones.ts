/**
 * Remembers the offsets below which compaction has removed tombstones and transaction markers. If a tombstone was removed before a follower
 * fetched it, the follower must copy the whole log again. Otherwise it would keep the deleted record forever. Removals are numbered, so a
 * follower copies the log at most once per removal.
 */
export class PurgedTombstones {
  /**
   * The tombstone removals, oldest first. Each has a sequence number, and covers the offsets below `before`. A new removal replaces the
   * earlier removals that it covers completely. So `number` ascends along the list, and `before` descends.
   */
  readonly #purges: { number: number; before: bigint }[] = [];
  #last = 0;

  /** @param before tombstones below this offset may have been removed before the broker started; 0n if none were removed */
  constructor(before: bigint) {
    if (before > 0n) this.add(before);
  }

  /** Notes that tombstones with offsets below `before` were removed. */
  add(before: bigint): void {
    while (this.#purges.length > 0 && this.#purges.at(-1)!.before <= before) this.#purges.pop();
    this.#purges.push({ number: ++this.#last, before });
  }

  /** All removed tombstones had offsets below this offset; 0n if no tombstone was removed. */
  get endOffset(): bigint {
    return this.#purges[0]?.before ?? 0n;
  }

  /** Sequence number of the latest compaction that may have removed tombstones at or above `offset`; 0 if there was none. */
  latestPurgeAbove(offset: bigint): number {
    return this.#purges.findLast(({ before }) => before > offset)?.number ?? 0;
  }
}
