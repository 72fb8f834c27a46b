/**
 * Window of the forecast. A longer window would react late to a change of the load. A shorter window would mistake the deletion of a
 * segment for a trend.
 */
const windowMs = 15 * 60_000;

/** Estimates when a disk will be full, from the change of its free space. */
export class DiskForecast {
  readonly #samples: { readonly atMs: number; readonly freeBytes: number }[] = [];

  /** @param atMs monotonic time */
  add(atMs: number, freeBytes: number): void {
    const samples = this.#samples;
    samples.push({ atMs, freeBytes });
    while (samples.length > 2 && samples[0]!.atMs < atMs - windowMs) samples.shift();
  }

  /** Estimated time until the disk is full. Undefined if the free space is not shrinking. */
  get fullInMs(): number | undefined {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    if (first === undefined || last === undefined) return undefined;
    if (last.freeBytes === 0) return 0;
    const usedBytes = first.freeBytes - last.freeBytes;
    return usedBytes > 0 ? Math.round((last.freeBytes / usedBytes) * (last.atMs - first.atMs)) : undefined;
  }
}
