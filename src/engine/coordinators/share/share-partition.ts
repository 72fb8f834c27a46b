import { backoffMs } from '#platform';
import { KafkaError, maxOffset, minOffset } from '#protocol';
import { type AcknowledgedRange, type AcknowledgementBatch, acknowledgedRanges, checkAcknowledgements } from './acknowledgements.ts';
import {
  type AcquiredRecords,
  type AcquireLimits,
  type DeadLetters,
  type DeliveryBatch,
  type DeliveryConfig,
  type DeliveryProgress,
  type DeliveryState,
  isComplete,
  type ReadBatch,
  type RetryWait,
} from './delivery.ts';
import { OffsetRanges } from './offset-ranges.ts';

interface RecordRange extends DeliveryBatch {
  /** The member that processes the records. Empty unless the state is `acquired`. */
  readonly memberId: string;
  /**
   * Monotonic time at which the lock of `acquired` records expires, or the retry backoff of `available` records ends. 0 if the records have
   * no lock and no backoff.
   */
  readonly lockedUntil: number;
  readonly isRejected: boolean;
  /**
   * Size of the first delivery that included this range, in records. For a range that was loaded from the share coordinator, this is the
   * size of the stored batch.
   */
  readonly firstDeliverySize: number;
  /** Whether the state of these records is stored in the share coordinator, is being stored, or has changes that are not stored yet. */
  readonly storage: 'stored' | 'storing' | 'changed';
}

/** Estimated memory in bytes: for a share partition without its offset ranges, and for each range. */
export const partitionBytes = 2_000;
export const rangeBytes = 250;

const unlocked = { memberId: '', lockedUntil: 0, isRejected: false };
const releaseAtOnce = { type: 'release', delayMs: 0 } as const;

/**
 * Tracks the records of one partition that a share group has not completed. Each record is either available or acquired by a member. This
 * class runs on the partition leader and does no I/O. The caller reads the log, stores the progress, and sends responses. A record is
 * redelivered only after its state is stored, so that a new leader cannot deliver it with a lower delivery count. A released record can
 * have a retry backoff, which is never stored. During the backoff, the record is `available`, but no member can acquire it.
 */
export class SharePartition {
  readonly #ranges = new OffsetRanges<RecordRange>(
    (a, b) =>
      a.state === b.state &&
      a.deliveryCount === b.deliveryCount &&
      a.memberId === b.memberId &&
      a.lockedUntil === b.lockedUntil &&
      a.isRejected === b.isRejected &&
      (a.firstDeliverySize === b.firstDeliverySize || isComplete(a.state)) &&
      a.storage === b.storage,
  );
  #startOffset: bigint;
  /** The offset after the last record that was ever delivered. */
  #endOffset: bigint;
  #hasUnsavedStart = false;
  /** Records below this offset were deleted from the log. */
  #deletedBefore = 0n;
  readonly #givenUp: AcquiredRecords[] = [];

  /**
   * Restores the state from `__share_group_state`. Offsets between the stored batches were delivered, but not acknowledged, so they are
   * available again (KAFKA-18494).
   */
  constructor({ startOffset, batches }: Pick<DeliveryProgress, 'startOffset' | 'batches'>) {
    this.#startOffset = startOffset;
    this.#endOffset = startOffset;
    for (const batch of [...batches].sort((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1))) {
      const firstOffset = batch.firstOffset < this.#endOffset ? this.#endOffset : batch.firstOffset;
      if (batch.lastOffset < firstOffset) continue;
      this.#extendTo(firstOffset);
      const state = batch.state === 'acquired' ? 'available' : batch.state;
      this.#ranges.append({ ...batch, ...unlocked, firstOffset, state, firstDeliverySize: countRecords([batch]), storage: 'stored' });
      this.#endOffset = batch.lastOffset + 1n;
    }
    this.#advanceStart();
    this.#hasUnsavedStart = false;
  }

  /** Estimated memory in bytes. It grows with the number of offset ranges. There is at most one range per locked record. */
  get bytes(): number {
    return partitionBytes + this.#ranges.length * rangeBytes;
  }

  /** The first offset that is not complete. */
  get startOffset(): bigint {
    return this.#startOffset;
  }

  /** The offset from which the next fetch reads the log. Undefined if too many records are locked. */
  nextOffset(config: DeliveryConfig): bigint | undefined {
    for (const range of this.#ranges) if (isDeliverable(range)) return range.firstOffset;
    return this.#isFull(config) ? undefined : this.#endOffset;
  }

  /** Returns how many offsets a fetch must read to find `maxRecords` available records, starting at `fetchOffset`. */
  readLength(fetchOffset: bigint, maxRecords: number): number {
    let missing = maxRecords;
    for (const range of this.#ranges) {
      if (range.lastOffset < fetchOffset || !isDeliverable(range)) continue;
      const firstOffset = range.firstOffset < fetchOffset ? fetchOffset : range.firstOffset;
      const size = Number(range.lastOffset - firstOffset) + 1;
      if (size >= missing) return Number(firstOffset - fetchOffset) + missing;
      missing -= size;
    }
    const end = fetchOffset > this.#endOffset ? fetchOffset : this.#endOffset;
    return Number(end - fetchOffset) + missing;
  }

  /** Whether nothing is in progress: no record is locked or being written to the dead-letter topic, and all changes are stored. */
  get isIdle(): boolean {
    const isIdle = ({ state, storage }: RecordRange) => state !== 'acquired' && state !== 'archiving' && storage === 'stored';
    return !this.#hasUnsavedStart && [...this.#ranges].every(isIdle);
  }

  /** The records that are waiting for redelivery, with the time at which their retry backoff ends. {@link restoreWaits} takes this list. */
  get waits(): RetryWait[] {
    return [...this.#ranges]
      .filter(isRetry)
      .map(({ firstOffset, lastOffset, deliveryCount, lockedUntil }) => ({ firstOffset, lastOffset, deliveryCount, until: lockedUntil }));
  }

  /**
   * Restores the retry backoff of released records, after the stored state was read.
   * @param known the value that {@link waits} had when this leader last closed the partition. Undefined after a failover. In that case,
   * each backoff restarts, and its length follows from the stored delivery count
   */
  restoreWaits(known: readonly RetryWait[] | undefined, config: DeliveryConfig, now: number): void {
    const waits = known ?? this.waits.map((wait) => ({ ...wait, until: endOfWait(wait.deliveryCount, undefined, config, now) }));
    for (const { firstOffset, lastOffset, deliveryCount, until } of waits)
      if (until > now)
        this.#ranges.update(firstOffset, lastOffset, (range) =>
          isRetry(range) && range.deliveryCount === deliveryCount ? { ...range, lockedUntil: until } : range,
        );
  }

  /** When the next lock expires or the next retry backoff ends, in monotonic milliseconds. */
  get nextDeadline(): number | undefined {
    let next: number | undefined;
    for (const { lockedUntil } of this.#ranges) if (lockedUntil > 0 && (next === undefined || lockedUntil < next)) next = lockedUntil;
    return next;
  }

  /**
   * Locks records for a member.
   * @param from the offset from which the log was read
   * @param batches the batches that were read, in order. Offsets between them do not exist, for example because of compaction
   */
  acquire(
    memberId: string,
    from: bigint,
    batches: readonly ReadBatch[],
    limits: AcquireLimits,
    config: DeliveryConfig,
    now: number,
  ): AcquiredRecords[] {
    const acquired: AcquiredRecords[] = [];
    let next = from;
    for (const batch of batches) {
      if (batch.lastOffset < next) continue;
      // At the lock limit, deliver a batch only up to `#endOffset`. That offset can be in the middle of a batch, because a new leader
      // derives it from the stored state.
      const isPartial = this.#isFull(config) && batch.lastOffset >= this.#endOffset;
      const lastOffset = isPartial ? this.#endOffset - 1n : batch.lastOffset;
      if (lastOffset < next) break;
      this.#extendTo(lastOffset + 1n);
      if (batch.firstOffset > next) this.#archiveAvailable(next, batch.firstOffset - 1n);
      const firstOffset = batch.firstOffset > next ? batch.firstOffset : next;
      next = lastOffset + 1n;
      if (!batch.isDeliverable) this.#archiveAvailable(firstOffset, lastOffset);
      else if (!this.#acquireBatch(memberId, { ...batch, firstOffset, lastOffset }, acquired, limits, config, now)) break;
    }
    this.#setFirstDeliverySize(acquired.filter(({ deliveryCount }) => deliveryCount === 1));
    this.#advanceStart();
    return acquired;
  }

  /**
   * Applies the acknowledgements of a member, all of them or none.
   * @throws KafkaError INVALID_RECORD_STATE if the member has not locked a record, for example because its lock has expired; INVALID_REQUEST
   */
  acknowledge(memberId: string, batches: readonly AcknowledgementBatch[], config: DeliveryConfig, now: number): void {
    checkAcknowledgements(batches, config.mayRenew);
    for (const batch of batches) this.#checkLocks(memberId, batch);
    for (const range of acknowledgedRanges(batches)) this.#applyAcknowledgement(range, config, now);
    this.#advanceStart();
  }

  /**
   * Makes all records of a member available again, because the member's session has ended. The records still count as delivered. Otherwise,
   * a record that crashes its consumers would be delivered forever (KAFKA-19972). No retry backoff applies, because the member may never
   * have processed the records.
   */
  release(memberId: string, config: DeliveryConfig): void {
    for (const range of [...this.#ranges])
      if (range.state === 'acquired' && range.memberId === memberId) this.#applyAcknowledgement({ ...range, ...releaseAtOnce }, config, 0);
    this.#advanceStart();
  }

  /**
   * Releases the records whose locks have expired, or archives them if they have reached the delivery limit. No retry backoff applies to
   * these records, because the lock has already delayed them. Also ends the retry backoffs that are due.
   * @returns whether a retry backoff has ended
   */
  expireLocks(config: DeliveryConfig, now: number): boolean {
    const due = [...this.#ranges].filter(({ lockedUntil }) => lockedUntil > 0 && lockedUntil <= now);
    for (const range of due)
      if (range.state === 'acquired') this.#applyAcknowledgement({ ...range, ...releaseAtOnce }, config, now);
      else this.#ranges.update(range.firstOffset, range.lastOffset, (each) => ({ ...each, ...unlocked }));
    this.#advanceStart();
    return due.some(isRetry);
  }

  /** Advances the start offset to the log start offset, after the records before it were deleted from the log. */
  removeBelow(logStartOffset: bigint): void {
    if (logStartOffset > this.#deletedBefore) this.#deletedBefore = logStartOffset;
    if (logStartOffset <= this.#startOffset) return;
    this.#ranges.removeBelow(logStartOffset);
    this.#startOffset = logStartOffset;
    if (this.#endOffset < logStartOffset) this.#endOffset = logStartOffset;
    this.#hasUnsavedStart = true;
    this.#advanceStart();
  }

  /**
   * Lists the records to write to the dead-letter topic. Includes only records whose state is stored, so that a new leader would write the
   * same records.
   */
  deadLetters({ deliveryCountLimit }: DeliveryConfig): DeadLetters[] {
    return [...this.#ranges]
      .filter(({ state, storage }) => state === 'archiving' && storage === 'stored')
      .map(({ firstOffset, lastOffset, deliveryCount, isRejected }) => ({
        firstOffset,
        lastOffset,
        deliveryCount,
        isRejected: isRejected || deliveryCount < deliveryCountLimit,
      }));
  }

  /** Takes the records that have failed their last delivery since the previous call. */
  takeGivenUp(): AcquiredRecords[] {
    return this.#givenUp.splice(0);
  }

  /** Marks records as archived, after they were written to the dead-letter topic. */
  archive(firstOffset: bigint, lastOffset: bigint): void {
    this.#change(firstOffset, lastOffset, ({ state }) => ({ state: state === 'archiving' ? 'archived' : state }));
    this.#advanceStart();
  }

  /**
   * Takes all changes that are not stored yet. Undefined if there are none. Call {@link finishStoring} before the next call.
   */
  takeUnsaved(): DeliveryProgress | undefined {
    const batches = [...this.#ranges].filter(({ storage }) => storage === 'changed');
    if (batches.length === 0 && !this.#hasUnsavedStart) return undefined;
    this.#ranges.replaceAll((range) => (range.storage === 'changed' ? { ...range, storage: 'storing' } : range));
    this.#hasUnsavedStart = false;
    let deliveryCompleteCount = 0;
    for (const { state, firstOffset, lastOffset } of this.#ranges)
      if (isComplete(state)) deliveryCompleteCount += Number(lastOffset - firstOffset) + 1;
    return {
      startOffset: this.#startOffset,
      deliveryCompleteCount,
      batches: batches.map(({ firstOffset, lastOffset, state, deliveryCount }) => ({ firstOffset, lastOffset, state, deliveryCount })),
    };
  }

  /** Call this when the changes of {@link takeUnsaved} were stored, or could not be stored. */
  finishStoring(isStored: boolean): void {
    const storage = isStored ? 'stored' : 'changed';
    this.#ranges.replaceAll((range) => (range.storage === 'storing' ? { ...range, storage } : range));
    if (!isStored) this.#hasUnsavedStart = true;
  }

  /**
   * Marks the start offset as not stored yet, so that {@link takeUnsaved} returns it. Used when this broker has chosen the start offset
   * itself.
   */
  markStartUnsaved(): void {
    this.#hasUnsavedStart = true;
  }

  /**
   * Locks the available records of one batch, and adds them to `acquired`.
   * @returns false if the member must get no more records
   */
  #acquireBatch(
    memberId: string,
    batch: ReadBatch,
    acquired: AcquiredRecords[],
    { maxRecords, isStrict }: AcquireLimits,
    config: DeliveryConfig,
    now: number,
  ): boolean {
    let count = countRecords(acquired);
    for (const range of this.#ranges.overlapping(batch.firstOffset, batch.lastOffset)) {
      if (!isDeliverable(range)) continue;
      if (count >= maxRecords) return false;
      const most = maxRecordsPerDelivery(range, config);
      if (count >= most) return false;
      // Keep records that have failed repeatedly in a separate delivery, because one bad record could make the whole delivery fail.
      const failuresOfFirst = count === 0 ? range.deliveryCount : acquired[0]!.deliveryCount - 1;
      if (failuresOfFirst !== range.deliveryCount && Math.max(failuresOfFirst, range.deliveryCount) >= fullDeliveries(config)) return false;
      const firstOffset = range.firstOffset < batch.firstOffset ? batch.firstOffset : range.firstOffset;
      const end = range.lastOffset > batch.lastOffset ? batch.lastOffset : range.lastOffset;
      const size = Number(end - firstOffset) + 1;
      const taken = Math.min(size, most - count, isStrict ? maxRecords - count : size);
      const lastOffset = firstOffset + BigInt(taken - 1);
      const deliveryCount = range.deliveryCount + 1;
      const lock = { state: 'acquired' as const, deliveryCount, memberId, lockedUntil: now + config.lockDurationMs };
      this.#ranges.update(firstOffset, lastOffset, (each) => ({ ...each, ...lock }));
      const previous = acquired.at(-1);
      const continues = previous?.deliveryCount === deliveryCount && previous.lastOffset + 1n === firstOffset;
      acquired.push({ firstOffset: continues ? acquired.pop()!.firstOffset : firstOffset, lastOffset, deliveryCount });
      count += taken;
      if (count >= most) return false;
    }
    return count < maxRecords;
  }

  #setFirstDeliverySize(delivered: readonly AcquiredRecords[]): void {
    if (delivered.length === 0) return;
    const firstDeliverySize = countRecords(delivered);
    this.#ranges.update(delivered[0]!.firstOffset, delivered.at(-1)!.lastOffset, (range) =>
      range.state === 'acquired' && range.firstDeliverySize === 0 ? { ...range, firstDeliverySize } : range,
    );
  }

  /** Whether the limit of locked records is reached. New records are then not delivered, but earlier records can be delivered again. */
  #isFull({ maxRecordLocks }: DeliveryConfig): boolean {
    if (this.#endOffset - this.#startOffset < BigInt(maxRecordLocks)) return false;
    // During a retry backoff, count only incomplete records. Otherwise, one failing record would stop its partition for minutes.
    const incomplete = [...this.#ranges].filter(({ state }) => !isComplete(state));
    const hasBackoff = incomplete.some((range) => isRetry(range) && range.lockedUntil > 0);
    return !hasBackoff || countRecords(incomplete) >= maxRecordLocks || this.#ranges.length >= maxRecordLocks;
  }

  /** Extends the tracked range up to this offset. The added records have never been delivered. */
  #extendTo(offset: bigint): void {
    if (offset <= this.#endOffset) return;
    const range = { firstOffset: this.#endOffset, lastOffset: offset - 1n, state: 'available' as const, deliveryCount: 0 };
    this.#ranges.append({ ...range, ...unlocked, firstDeliverySize: 0, storage: 'stored' });
    this.#endOffset = offset;
  }

  #archiveAvailable(firstOffset: bigint, lastOffset: bigint): void {
    this.#change(firstOffset, lastOffset, ({ state }) => ({ state: state === 'available' ? 'archived' : state }));
  }

  /** @throws KafkaError INVALID_RECORD_STATE unless the member has locked all these records */
  #checkLocks(memberId: string, { firstOffset, lastOffset }: AcknowledgementBatch): void {
    if (lastOffset < this.#deletedBefore) return;
    const from = firstOffset < this.#deletedBefore ? this.#deletedBefore : firstOffset;
    const isKnown = from >= this.#startOffset && lastOffset < this.#endOffset;
    const ranges = this.#ranges.overlapping(from, lastOffset);
    if (!isKnown || ranges.some((range) => range.state !== 'acquired' || range.memberId !== memberId))
      throw new KafkaError(
        'INVALID_RECORD_STATE',
        `member ${memberId} has not locked all records from ${firstOffset} to ${lastOffset}: their locks may have expired`,
      );
  }

  #applyAcknowledgement(
    { type, firstOffset: first, lastOffset: last, delayMs }: AcknowledgedRange,
    config: DeliveryConfig,
    now: number,
  ): void {
    if (last < this.#startOffset) return;
    const failed = config.hasDeadLetterTopic ? 'archiving' : 'archived';
    switch (type) {
      case 'renew':
        this.#ranges.update(first, last, (range) => ({ ...range, lockedUntil: now + config.lockDurationMs }));
        return;
      case 'accept':
        this.#change(first, last, () => ({ state: 'acknowledged' }));
        return;
      case 'gap':
        this.#change(first, last, () => ({ state: 'archived' }));
        return;
      case 'reject':
        this.#change(first, last, () => ({ state: failed, isRejected: config.hasDeadLetterTopic }));
        return;
      case 'release':
        for (const { firstOffset, lastOffset, deliveryCount } of this.#ranges.overlapping(first, last))
          if (deliveryCount >= config.deliveryCountLimit)
            this.#givenUp.push({ firstOffset: maxOffset(first, firstOffset), lastOffset: minOffset(last, lastOffset), deliveryCount });
        this.#change(first, last, ({ deliveryCount }) =>
          deliveryCount < config.deliveryCountLimit
            ? { state: 'available', lockedUntil: endOfWait(deliveryCount, delayMs, config, now) }
            : { state: failed },
        );
    }
  }

  #change(
    first: bigint,
    last: bigint,
    change: (range: RecordRange) => { state: DeliveryState; isRejected?: boolean; lockedUntil?: number },
  ): void {
    this.#ranges.update(first, last, (range) => {
      const changes = change(range);
      return changes.state === range.state ? range : { ...range, ...unlocked, ...changes, storage: 'changed' };
    });
  }

  /** Advances the start offset past the records that are complete. */
  #advanceStart(): void {
    let start = this.#startOffset;
    for (const { state, lastOffset } of this.#ranges) {
      if (!isComplete(state)) break;
      start = lastOffset + 1n;
    }
    if (start === this.#startOffset) return;
    this.#startOffset = start;
    this.#ranges.removeBelow(start);
    this.#hasUnsavedStart = true;
  }
}

function isDeliverable({ state, storage, lockedUntil }: RecordRange): boolean {
  return state === 'available' && storage === 'stored' && lockedUntil === 0;
}

function isRetry({ state, deliveryCount }: RecordRange): boolean {
  return state === 'available' && deliveryCount > 0;
}

/**
 * Returns the monotonic time at which the retry backoff of a released record ends; 0 if there is no backoff.
 * @param delayMs the delay that the member has chosen. If undefined, the group's retry backoff applies
 */
function endOfWait(deliveryCount: number, delayMs: number | undefined, { retryBackoff }: DeliveryConfig, now: number): number {
  const waitMs = delayMs ?? backoffMs(retryBackoff, deliveryCount - 1);
  return waitMs === 0 ? 0 : now + waitMs;
}

/**
 * Returns the maximum number of records to deliver together. One bad record can make the consumer fail the whole delivery. So records that
 * have failed repeatedly are delivered in smaller batches. On its last attempt, each record is delivered alone (KAFKA-17541).
 */
function maxRecordsPerDelivery({ deliveryCount, firstDeliverySize }: RecordRange, config: DeliveryConfig): number {
  const halvings = deliveryCount + 1 - fullDeliveries(config);
  if (halvings <= 0) return Number.POSITIVE_INFINITY;
  return deliveryCount + 1 >= config.deliveryCountLimit ? 1 : Math.max(1, Math.floor(firstDeliverySize / 2 ** halvings));
}

/** How many times a record is delivered in a full-size batch. Later deliveries use smaller batches. */
function fullDeliveries({ deliveryCountLimit }: DeliveryConfig): number {
  return Math.max(2, Math.ceil(deliveryCountLimit / 2));
}

function countRecords(ranges: readonly AcquiredRecords[]): number {
  return ranges.reduce((sum, { firstOffset, lastOffset }) => sum + Number(lastOffset - firstOffset) + 1, 0);
}
