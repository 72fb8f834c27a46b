/**
 * Compare-and-append: a leader appends a batch only if the log ends at the expected offset. Kafka's protocol has no such condition. So the
 * condition is encoded in the base offset of the batch, which producers otherwise set to 0. A broker without this feature, such as Apache
 * Kafka, rejects the batch with INVALID_RECORD, so the condition is never ignored.
 */

/** Base offset for the expected end offset 0. It is far below all numbers that a faulty producer may send. */
const baseOffsetForEmptyLog = -(2n ** 63n);
const maxExpectedEndOffset = 2n ** 62n;

/** Returns the base offset of a batch that must be appended at `expectedEndOffset`. */
export function baseOffsetOfCondition(expectedEndOffset: bigint): bigint {
  return baseOffsetForEmptyLog + expectedEndOffset;
}

/** Returns the offset at which the log must end for this batch; undefined if the base offset contains no condition. */
export function expectedEndOffsetOf(baseOffset: bigint): bigint | undefined {
  const offset = baseOffset - baseOffsetForEmptyLog;
  return offset < maxExpectedEndOffset ? offset : undefined;
}
