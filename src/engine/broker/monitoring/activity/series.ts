/** The history covers one hour. */
export const maxSamples = 360;

/** The newest {@link maxSamples} values of one measurement, in constant memory. NaN stands for an unknown value. */
export class Series {
  readonly #values: Float32Array | Float64Array;
  #count = 0;

  /** @param precision `single` keeps seven significant digits, and needs 1.4 KB for all samples. Timestamps need `double`. */
  constructor(precision: 'single' | 'double' = 'single') {
    this.#values = precision === 'single' ? new Float32Array(maxSamples) : new Float64Array(maxSamples);
  }

  add(value: number): void {
    this.#values[this.#count++ % maxSamples] = value;
  }

  /** Returns up to `limit` of the newest values, oldest first. */
  newest(limit = maxSamples): number[] {
    const length = Math.max(0, Math.min(limit, this.#count, maxSamples));
    const values: number[] = [];
    for (let index = this.#count - length; index < this.#count; index++) values.push(this.#values[index % maxSamples]!);
    return values;
  }
}
