const maxSequence = 0x7fffffff;

/** Adds `count` to a sequence number. Sequence numbers wrap around to 0 after 2^31-1. */
export function addToSequence(sequence: number, count: number): number {
  return count > maxSequence - sequence ? count - (maxSequence - sequence) - 1 : sequence + count;
}

/**
 * Start of the range of producer ids that are derived from an HTTP `Idempotency-Key`. A producer with such an id may start at any sequence
 * number. Controllers assign producer ids from 0 upwards, so they never reach this range.
 */
export const firstDerivedProducerId = 2n ** 62n;
