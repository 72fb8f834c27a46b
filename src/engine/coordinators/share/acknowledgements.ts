import { KafkaError } from '#protocol';
import { maxReleaseDelayMs } from '#protocol/apis/share-acknowledge.ts';

/** Acknowledgement types, in the order of their codes in ShareAcknowledge requests. A gap is an offset without a record. */
const acknowledgements = ['gap', 'accept', 'release', 'reject', 'renew'] as const;
export type Acknowledgement = (typeof acknowledgements)[number];

/** Acknowledgements for a range of offsets: either one acknowledgement type for the whole range, or one type per offset. */
export interface AcknowledgementBatch {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly acknowledgeTypes: readonly number[];
  /** How long released records wait before they are delivered again. If undefined or -1, the group's retry backoff applies. */
  readonly releaseDelayMs?: number;
}

/** A range of offsets with the same acknowledgement. */
export interface AcknowledgedRange {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly type: Acknowledgement;
  /** How long the records wait before their next delivery, if they are released. If undefined, the group's retry backoff applies. */
  readonly delayMs?: number | undefined;
}

/**
 * Validates the acknowledgements in a request. Their offsets must be in ascending order, because otherwise a record could be accepted and
 * then released.
 * @throws KafkaError INVALID_REQUEST; INVALID_RECORD_STATE if the request renews a lock and the group forbids renewals
 */
export function checkAcknowledgements(batches: readonly AcknowledgementBatch[], mayRenew: boolean): void {
  for (const [index, { firstOffset, lastOffset, acknowledgeTypes, releaseDelayMs = -1 }] of batches.entries()) {
    const size = lastOffset - firstOffset + 1n;
    const isComplete = acknowledgeTypes.length === 1 || BigInt(acknowledgeTypes.length) === size;
    if (firstOffset < 0n || size < 1n || !isComplete || !acknowledgeTypes.every((type) => acknowledgements[type] !== undefined))
      throw new KafkaError('INVALID_REQUEST', `the acknowledgements for offsets ${firstOffset} to ${lastOffset} are invalid`);
    if (releaseDelayMs < -1 || releaseDelayMs > maxReleaseDelayMs)
      throw new KafkaError('INVALID_REQUEST', `the delay of a release is ${releaseDelayMs} ms, but must be 0 to ${maxReleaseDelayMs} ms`);
    if (!mayRenew && acknowledgeTypes.includes(acknowledgements.indexOf('renew')))
      throw new KafkaError('INVALID_RECORD_STATE', 'members of this group may not renew locks (share.renew.acknowledge.enable)');
    if (index > 0 && firstOffset <= batches[index - 1]!.lastOffset)
      throw new KafkaError('INVALID_REQUEST', 'the acknowledgements must be in order, and contain each offset once');
  }
}

/** Merges adjacent offsets with equal acknowledgements into ranges, so that the work does not grow with the number of records. */
export function* acknowledgedRanges(batches: readonly AcknowledgementBatch[]): Generator<AcknowledgedRange> {
  for (const { firstOffset, lastOffset, acknowledgeTypes, releaseDelayMs = -1 } of batches) {
    const delayMs = releaseDelayMs === -1 ? undefined : releaseDelayMs;
    let start = firstOffset;
    for (let index = 0; index < acknowledgeTypes.length; index++) {
      const isLast = index === acknowledgeTypes.length - 1;
      if (!isLast && acknowledgeTypes[index] === acknowledgeTypes[index + 1]) continue;
      const end = isLast ? lastOffset : firstOffset + BigInt(index);
      yield { firstOffset: start, lastOffset: end, type: acknowledgements[acknowledgeTypes[index]!]!, delayMs };
      start = end + 1n;
    }
  }
}
