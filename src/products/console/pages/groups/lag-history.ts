/** Maximum number of values. When there are more, every other value is removed, so that a page can stay open for days. */
const maxValues = 120;

/** The lag of a group since the page was opened: of the whole group, and of each partition. */
export class LagHistory {
  readonly #series = new Map<string, number[]>();
  #reads = 0;
  /** Number of lag readings per stored value. It grows with the time that the history covers. */
  #readsPerValue = 1;

  /** Adds one reading of the lags, by name. For each name, the last stored value is always the newest reading. */
  add(lags: ReadonlyMap<string, number>): void {
    const isNewValue = this.#reads++ % this.#readsPerValue === 0;
    for (const [name, lag] of lags) {
      const values = this.#series.get(name);
      if (values === undefined) this.#series.set(name, [lag]);
      else if (isNewValue) values.push(lag);
      else values[values.length - 1] = lag;
    }
    if (Math.max(...[...this.#series.values()].map(({ length }) => length)) > maxValues) this.#thinOut();
  }

  /** @returns the values, oldest first */
  of(name: string): readonly number[] {
    return this.#series.get(name) ?? [];
  }

  #thinOut(): void {
    this.#readsPerValue *= 2;
    for (const [name, values] of this.#series)
      this.#series.set(
        name,
        values.filter((_, index) => (values.length - 1 - index) % 2 === 0),
      );
  }
}
