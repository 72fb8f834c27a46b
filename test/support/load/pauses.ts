/**
 * Returns the longest time without an acknowledgement between the kill of a broker and `until`. The first interval starts at the kill, not
 * at the last acknowledgement before the kill.
 * @param times acknowledgement times in ascending order
 */
export function longestPause(times: readonly number[], killedAt: number, until: number): number {
  let longest = 0;
  let before = killedAt;
  for (const time of times) {
    if (time <= killedAt || time > until) continue;
    longest = Math.max(longest, time - before);
    before = time;
  }
  return before === killedAt ? until - killedAt : longest;
}

/** Computes a percentile with the nearest-rank method. */
export function percentile(values: readonly number[], percent: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)] ?? Number.NaN;
}
