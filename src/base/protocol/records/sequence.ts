const maxSequence = 0x7fffffff;

/** Adds `count` to a sequence number. Sequence numbers continue with 0 after 2^31-1. */
export function addToSequence(sequence: number, count: number): number {
  return count > maxSequence - sequence ? count - (maxSequence - sequence) - 1 : sequence + count;
}

/**
 * First producer id that is derived from an HTTP `Idempotency-Key`. Such a producer starts at any sequence number. Controllers assign
 * producer ids from 0 upwards, so they never reach it.
 */
export const firstDerivedProducerId = 2n ** 62n;
