/** The speed is measured over this time. */
const windowMs = 30_000;
/** Minimum duration of a speed measurement. Before this time has passed, the throttle rate is a better estimate of the speed. */
const minMeasuredMs = 3000;
const sampleIntervalMs = 500;

/**
 * Estimates the remaining time of replica moves from how fast their remaining bytes decrease. This speed is below the throttle rate,
 * because producers keep adding bytes.
 */
export class CopySpeed {
  #samples: { readonly at: number; readonly remainingBytes: number }[] = [];

  /**
   * @param now monotonic time
   * @param fastestMs the time that the copy would take at the throttle rate
   * @returns the estimate. `remainingMs` is -1 if the remaining bytes do not decrease. `isStuck` is true if they have not decreased for
   * most of the measurement window
   */
  estimate(now: number, remainingBytes: number, fastestMs: number): { remainingMs: number; isStuck: boolean } {
    this.#samples = this.#samples.filter(({ at }) => now - at <= windowMs);
    if (now - (this.#samples.at(-1)?.at ?? Number.NEGATIVE_INFINITY) >= sampleIntervalMs) this.#samples.push({ at: now, remainingBytes });
    const oldest = this.#samples[0]!;
    const elapsedMs = now - oldest.at;
    if (remainingBytes === 0 || elapsedMs < minMeasuredMs) return { remainingMs: fastestMs, isStuck: false };
    const copied = oldest.remainingBytes - remainingBytes;
    if (copied <= 0) return { remainingMs: -1, isStuck: elapsedMs > windowMs * 0.8 };
    return { remainingMs: Math.max(fastestMs, (remainingBytes / copied) * elapsedMs), isStuck: false };
  }
}
