import { backUpMap } from './back-up-map.ts';

/**
 * Stores the highest high watermark that each partition has ever had. All records below this offset are committed, and must not be lost.
 */
export class CommittedOffsets {
  readonly #ends = new Map<string, Map<number, bigint>>();
  /** The highest log start offset of any stopped replica, by topic id and partition. */
  readonly #logStartOffsets = new Map<string, bigint>();
  /** Stores the current high watermarks of all partition leaders. Does nothing until {@link HighWatermarkChecker} sets this function. */
  readHighWatermarks: () => void = () => {};

  /** True if a leader's high watermark has ever been above the offset. */
  isCommitted(topicId: string, partition: number, offset: bigint): boolean {
    if (offset < this.highWatermarkOf(topicId, partition)) return true;
    this.readHighWatermarks();
    return offset < this.highWatermarkOf(topicId, partition);
  }

  /** Returns a function that forgets all later commits. */
  backUp(): () => void {
    const restores = [this.#logStartOffsets, this.#ends, ...this.#ends.values()].map((map) => backUpMap<unknown, unknown>(map));
    return () => {
      for (const restore of restores) restore();
    };
  }

  /** Whether a replica had deleted this offset when its broker stopped. The replica may forget that if it loses its hints. */
  wasDeleted(topicId: string, partition: number, offset: bigint): boolean {
    return offset < (this.#logStartOffsets.get(`${topicId}/${partition}`) ?? 0n);
  }

  recordLogStartOffset(topicId: string, partition: number, offset: bigint): void {
    if (!this.wasDeleted(topicId, partition, offset)) this.#logStartOffsets.set(`${topicId}/${partition}`, offset);
  }

  highWatermarkOf(topicId: string, partition: number): bigint {
    return this.#ends.get(topicId)?.get(partition) ?? 0n;
  }

  /**
   * Raises the stored high watermark of a partition to its leader's high watermark. Returns true if the stored high watermark has
   * increased.
   */
  recordHighWatermark(topicId: string, partition: number, highWatermark: bigint): boolean {
    let ends = this.#ends.get(topicId);
    if (ends === undefined) this.#ends.set(topicId, (ends = new Map()));
    if (highWatermark <= (ends.get(partition) ?? -1n)) return false;
    ends.set(partition, highWatermark);
    return true;
  }
}
