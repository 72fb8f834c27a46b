/**
 * Remembers the offsets below which compaction has removed tombstones and transaction markers. A follower that has missed a removed
 * tombstone must copy the whole log again. Otherwise it would keep the deleted record forever. Removals are numbered, so that each causes
 * at most one such copy per follower.
 */
export class PurgedTombstones {
  /**
   * The removals of tombstones, oldest first. A new removal replaces all earlier removals with the same or a lower offset. The list is
   * therefore sorted by ascending number and by descending offset.
   */
  readonly #purges: { number: number; before: bigint }[] = [];
  #last = 0;

  /** @param before tombstones below this offset may have been removed before the broker started; 0n if none were removed */
  constructor(before: bigint) {
    if (before > 0n) this.add(before);
  }

  /** Adds a removal of tombstones that had offsets below `before`. */
  add(before: bigint): void {
    while (this.#purges.length > 0 && this.#purges.at(-1)!.before <= before) this.#purges.pop();
    this.#purges.push({ number: ++this.#last, before });
  }

  /** All removed tombstones had offsets below this offset; 0n if no tombstone was removed. */
  get endOffset(): bigint {
    return this.#purges[0]?.before ?? 0n;
  }

  /** Number of the latest removal that may include tombstones at or above `offset`; 0 if there was none. */
  latestPurgeAbove(offset: bigint): number {
    return this.#purges.findLast(({ before }) => before > offset)?.number ?? 0;
  }
}
