/**
 * Compare-and-append: a leader appends a batch only if the log ends at the expected offset. Kafka's protocol has no such condition. So the
 * condition is encoded in the base offset of the batch, which producers otherwise set to 0. A broker without this feature, such as Apache
 * Kafka, rejects the batch with INVALID_RECORD, so the condition is never ignored.
 */

/**
 * The base offset that encodes the condition "the log ends at offset 0". The value is so low that a faulty producer will not send it by
 * accident.
 */
const baseOffsetForEmptyLog = -(2n ** 63n);
const maxExpectedEndOffset = 2n ** 62n;

/** Returns the base offset that encodes the condition "append this batch only if the log ends at `expectedEndOffset`". */
export function baseOffsetOfCondition(expectedEndOffset: bigint): bigint {
  return baseOffsetForEmptyLog + expectedEndOffset;
}

/** Returns the offset at which the log must end for this batch; undefined if the base offset contains no condition. */
export function expectedEndOffsetOf(baseOffset: bigint): bigint | undefined {
  const offset = baseOffset - baseOffsetForEmptyLog;
  return offset < maxExpectedEndOffset ? offset : undefined;
}
