/**
 * The gate that a live leader passes before it gives up its partition, whatever the reason (P17). It does no I/O.
 *
 * A record with acks=1 is acknowledged before any follower has it, so only the leader knows which followers may succeed it. Each request
 * that can depose the leader therefore carries a {@link Release}, and only {@link HandoverGate.release} creates one. The controller elects
 * no other follower; see `metadata/controller/departure.ts`. While such a request may still take effect, the leader acknowledges only
 * committed records, so that the release stays true.
 */
import { maxOffset, minOffset } from '#protocol';
import type { FollowerProgress } from './follower-progress.ts';

declare const hasPassedGate: unique symbol;

/** Ids of the followers that have every record which the leader has acknowledged. While there is none, the gate is closed. */
export type Release = readonly number[] & { readonly [hasPassedGate]: true };

/** Remembers which records one replica has acknowledged with acks=1, across its leader epochs. */
export class HandoverGate {
  #acknowledgedOffset = 0n;
  /** An earlier run of this broker may have acknowledged the records below this offset. */
  #inheritedOffset: bigint;

  /** @param logEndOffset the end of the log when it was opened */
  constructor(logEndOffset: bigint) {
    this.#inheritedOffset = logEndOffset;
  }

  /** End of the records that this broker has acknowledged with acks=1, and that no other leader has confirmed since. A crash resets it. */
  get acknowledgedOffset(): bigint {
    return this.#acknowledgedOffset;
  }

  noteAcknowledgement(endOffset: bigint): void {
    if (endOffset > this.#acknowledgedOffset) this.#acknowledgedOffset = endOffset;
  }

  /** Call this when the records from `offset` on are removed. Use 0 when another leader has confirmed the whole log. */
  forgetFrom(offset: bigint): void {
    this.#acknowledgedOffset = minOffset(this.#acknowledgedOffset, offset);
    this.#inheritedOffset = minOffset(this.#inheritedOffset, offset);
  }

  /**
   * Finds the followers that may succeed the leader. Committed records need no check, because each replica that the controller can elect
   * has them.
   * @param endOffset end of the records that a successor needs. Default: all records that this broker may have acknowledged
   */
  release(
    followers: readonly FollowerProgress[],
    log: { readonly highWatermark: bigint; readonly logEndOffset: bigint },
    endOffset = maxOffset(this.#acknowledgedOffset, this.#inheritedOffset),
  ): Release {
    const needed = minOffset(endOffset, log.logEndOffset);
    const upToDate = followers.filter(({ logEndOffset }) => maxOffset(logEndOffset, log.highWatermark) >= needed);
    return upToDate.map(({ brokerId }) => brokerId) as readonly number[] as Release;
  }
}
