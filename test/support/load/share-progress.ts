/** The records of one partition that share group members have accepted. */
export class ShareProgress {
  /** Accepted records by offset. If the response was lost, the state is unknown, and the record may be delivered again. */
  readonly accepted = new Map<bigint, 'confirmed' | 'unknown'>();
  /** Time of the last delivery, from `performance.now()`. */
  deliveredAt: number | undefined;

  /** Describes the records below the end offset that were not accepted. Undefined if there are none. */
  describeMissing(end: bigint): string | undefined {
    const missing: bigint[] = [];
    for (let offset = 0n; offset < end; offset++) if (!this.accepted.has(offset)) missing.push(offset);
    if (missing.length === 0) return undefined;
    const delivery = this.deliveredAt === undefined ? 'no delivery yet' : `last delivery ${secondsSince(this.deliveredAt)} s ago`;
    return `${missing.length} of ${end} missing, first ${missing.slice(0, 5).join(', ')}; ${delivery}`;
  }
}

/** @param time from `performance.now()` */
export function secondsSince(time: number): string {
  return ((performance.now() - time) / 1000).toFixed(1);
}
