/** Computes how fast counters grow, from the last two values of each. */
export class Rates {
  readonly #last = new Map<string | number, { readonly value: bigint; readonly at: number; readonly perSecond: number | undefined }>();

  /** @param value the current value of the counter, as in a response of the HTTP API. Null if the value is unknown */
  add(key: string | number, value: number | string | null | undefined, now = performance.now()): void {
    if (value === null || value === undefined) {
      this.#last.delete(key);
      return;
    }
    const before = this.#last.get(key);
    const current = BigInt(value);
    const seconds = before === undefined ? 0 : (now - before.at) / 1000;
    const perSecond = seconds > 0 ? Math.max(0, Number(current - before!.value) / seconds) : undefined;
    this.#last.set(key, { value: current, at: now, perSecond });
  }

  /** Increase per second. Undefined until the second value. */
  of(key: string | number): number | undefined {
    return this.#last.get(key)?.perSecond;
  }
}
