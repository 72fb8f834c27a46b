import { keyOf } from '../clients/record-keys.ts';
import { Violation } from '../violation.ts';
import type { CommittedOffsets } from './committed-offsets.ts';

interface PartitionHistory {
  readonly topicId: string;
  readonly partition: number;
  /** The value at each offset, as read or acknowledged. These values must never change. */
  readonly byOffset: Map<bigint, string>;
  readonly offsetOf: Map<string, bigint>;
  readonly acknowledged: Map<bigint, string>;
  readonly attempted: Set<string>;
  /** The attempted values, by key. */
  readonly sentByKey: Map<string, string[]>;
  /** Rejected values, with the error that proves that they were not appended. */
  readonly rejections: Map<string, string>;
  /** Values acknowledged to a producer that does not report offsets. */
  readonly withoutOffset: Set<string>;
  /** The highest offset acknowledged, or -1. */
  highestAcknowledged: bigint;
  /** The highest offset of a DeleteRecords request. Records below this offset may be missing. */
  deletedBelow: bigint;
}

type IsDeleted = (topicId: string, partition: number, offset: bigint) => boolean;

export interface OffsetAndValue {
  readonly offset: bigint;
  readonly value: string;
}

/**
 * Compares the records that producers sent with the records that consumers read (P1, P2, P12, P13, P16, I1, I2). Each value is unique,
 * and must not appear at two offsets. The value at an offset must never change. Consumers must not read values that were never sent, or
 * that a broker rejected. Acknowledged records must not be lost. A record that is sent after another record was acknowledged must get a
 * higher offset.
 */
export class RecordHistory {
  readonly #partitions = new Map<string, PartitionHistory>();
  /** Topics for which retention.ms or retention.bytes was set. */
  readonly #withRetention = new Set<string>();
  /** Topics whose cleanup.policy has included `compact` at some time. */
  readonly #withCompaction = new Set<string>();
  readonly #mayLose: boolean;
  readonly #committed: CommittedOffsets | undefined;
  readonly #isDeleted: IsDeleted;
  readonly #hasOlderHints: boolean;
  /** Values that may have two offsets; see {@link #assertMayRepeat}. */
  readonly #repeated = new Set<string>();
  acknowledgedCount = 0;
  readCount = 0;

  /**
   * @param options.mayLose true if power failures may lose acknowledged records; the remaining records are still checked
   * @param options.isDeleted whether an offset is below the log start offset of any replica
   * @param options.hasOlderHints true if a log may get an older log start offset. Its deleted segments then look like an offset gap
   */
  constructor(
    options: {
      mayLose?: boolean;
      committed?: CommittedOffsets;
      isDeleted?: IsDeleted;
      hasOlderHints?: boolean;
    } = {},
  ) {
    this.#hasOlderHints = options.hasOlderHints ?? false;
    this.#isDeleted = options.isDeleted ?? (() => false);
    this.#mayLose = options.mayLose ?? false;
    this.#committed = options.committed;
  }

  /**
   * Call this before a value is sent for the first time. Returns the highest offset that was acknowledged so far. Pass this offset to
   * {@link recordAcknowledgement}.
   */
  recordSend(topicId: string, partition: number, value: string): bigint {
    const history = this.#of(topicId, partition);
    history.attempted.add(value);
    const key = keyOf(value);
    if (!history.sentByKey.has(key)) history.sentByKey.set(key, []);
    history.sentByKey.get(key)!.push(value);
    return history.highestAcknowledged;
  }

  /**
   * Call this when a value was acknowledged.
   * @param acknowledgedBefore the result of {@link recordSend}, which must be lower than `offset` (P12)
   */
  recordAcknowledgement(topicId: string, partition: number, offset: bigint, value: string, acknowledgedBefore: bigint): void {
    this.acknowledgedCount++;
    const history = this.#of(topicId, partition);
    if (this.#mayLose) return;
    if (offset <= acknowledgedBefore)
      throw new Violation(
        'P12',
        `${topicId}-${partition}: "${value}" has offset ${offset}, but was sent after ${acknowledgedBefore} was acknowledged`,
      );
    this.#recordOffset(topicId, partition, offset, value, 'acknowledged');
    history.acknowledged.set(offset, value);
    if (offset > history.highestAcknowledged) history.highestAcknowledged = offset;
  }

  /** Call this when a value was acknowledged to a producer that does not report offsets. */
  recordAcknowledgementWithoutOffset(topicId: string, partition: number, value: string): void {
    this.acknowledgedCount++;
    if (!this.#mayLose) this.#of(topicId, partition).withoutOffset.add(value);
  }

  /** Call this after an error that proves that the value was not appended. Consumers must never read the value (P16, H1). */
  recordRejection(topicId: string, partition: number, value: string, why: string): void {
    const history = this.#of(topicId, partition);
    history.rejections.set(value, why);
    if (history.offsetOf.has(value))
      throw new Violation('P16', `${topicId}-${partition}: "${value}" was read, but is rejected now: ${why}`);
  }

  recordRead(topicId: string, partition: number, offset: bigint, value: string): void {
    this.readCount++;
    const { attempted, rejections } = this.#of(topicId, partition);
    if (this.#committed?.isCommitted(topicId, partition, offset) === false)
      throw new Violation('P10', `${topicId}-${partition}@${offset} was read by a consumer, but is not committed`);
    if (!attempted.has(value)) throw new Violation('P13', `${topicId}-${partition}@${offset} holds "${value}", which no client wrote`);
    if (rejections.has(value))
      throw new Violation('P16', `${topicId}-${partition}@${offset} holds "${value}", which was rejected: ${rejections.get(value)}`);
    if (!this.#mayLose) this.#recordOffset(topicId, partition, offset, value, 'read');
  }

  /** Call this before each DeleteRecords request, whether or not it will succeed. */
  recordDeletion(topicId: string, partition: number, offset: bigint): void {
    const history = this.#of(topicId, partition);
    if (offset > history.deletedBelow) history.deletedBelow = offset;
  }

  /** Call this before a topic's retention.ms or retention.bytes is set, because retention may delete records. */
  allowRetention(topicId: string): void {
    this.#withRetention.add(topicId);
  }

  /** Call this before a topic's cleanup.policy includes `compact`. All of its records must have the keys of {@link keyOf}. */
  allowCompaction(topicId: string): void {
    this.#withCompaction.add(topicId);
  }

  mayBeCompacted(topicId: string): boolean {
    return this.#withCompaction.has(topicId);
  }

  /** Call this when a fetch skips the offsets from `from` to before `end`. Only compaction may remove records (P2, S10). */
  recordGap(topicId: string, partition: number, from: bigint, end: bigint): void {
    const start = this.#skipDeleted(topicId, partition, from);
    if (start >= end) return;
    const where = `${topicId}-${partition}`;
    if (!this.mayBeCompacted(topicId)) throw new Violation('P2', `${where} has offset ${end}, expected ${start}`);
    const { byOffset, offsetOf, sentByKey } = this.#of(topicId, partition);
    for (let offset = start; offset < end; offset++) {
      const value = byOffset.get(offset);
      // A value without a known offset may be anywhere in the log.
      if (value === undefined || sentByKey.get(keyOf(value))!.findLast((other) => (offsetOf.get(other) ?? end) > offset)) continue;
      throw new Violation('S10', `${where}@${offset} is skipped, but is the newest record with the key ${keyOf(value)}`);
    }
  }

  /**
   * Call this at a backup of all brokers. Returns a function for when the cluster is restored. Records that were committed at the backup
   * must then be back, even if they were acknowledged or deleted later. Records that were sent after the backup must be gone.
   */
  backUp(): () => void {
    const saved = new Map(
      [...this.#partitions].map(([key, { topicId, partition, attempted, deletedBelow }]) => [
        key,
        { sent: new Set(attempted), deletedBelow, committed: this.#committed!.highWatermarkOf(topicId, partition) },
      ]),
    );
    return () => {
      const histories = [...this.#partitions];
      this.#partitions.clear();
      for (const [key, { topicId, partition, byOffset, acknowledged, rejections }] of histories) {
        const { sent = [], deletedBelow = 0n, committed = 0n } = saved.get(key) ?? {};
        const history = this.#of(topicId, partition);
        history.deletedBelow = deletedBelow;
        for (const value of sent) this.recordSend(topicId, partition, value);
        for (const [value, why] of rejections) history.rejections.set(value, why);
        for (const [offset, value] of byOffset) {
          if (offset >= committed) continue;
          this.#recordOffset(topicId, partition, offset, value, 'restored');
          if (acknowledged.has(offset)) history.acknowledged.set(offset, value);
        }
        history.highestAcknowledged = committed - 1n;
      }
    };
  }

  /**
   * Checks all records of a partition at the end of the run, when all faults are over.
   * @param allRecords the records from the log start offset on
   */
  checkFinal(topicId: string, partition: number, reportedStartOffset: bigint, allRecords: readonly OffsetAndValue[]): void {
    const logStartOffset = this.#skipDeleted(topicId, partition, reportedStartOffset);
    const records = allRecords.filter(({ offset }) => offset < reportedStartOffset || offset >= logStartOffset);
    const history = this.#of(topicId, partition);
    const where = `${topicId}-${partition}`;
    if (logStartOffset > history.deletedBelow && !this.#withRetention.has(topicId))
      throw new Violation('P1', `${where} begins at ${logStartOffset}, but clients requested deletion only below ${history.deletedBelow}`);
    const found = new Map<bigint, string>();
    const isCompacted = this.mayBeCompacted(topicId);
    const newestOfKey = new Map<string, bigint>();
    let next = logStartOffset;
    for (const { offset, value } of records) {
      if (offset < next || (offset > next && !isCompacted)) throw new Violation('P2', `${where} has offset ${offset}, expected ${next}`);
      if (isCompacted) newestOfKey.set(keyOf(value), offset);
      next = offset + 1n;
      found.set(offset, value);
    }
    for (const [offset, value] of history.acknowledged) {
      if (offset < logStartOffset || found.get(offset) === value) continue;
      if (!found.has(offset) && (newestOfKey.get(keyOf(value)) ?? -1n) > offset) continue;
      const now = found.has(offset) ? `holds "${found.get(offset)}"` : 'holds no record';
      throw new Violation('P1', `${where}@${offset} was acknowledged as "${value}" but now ${now}`);
    }
    const values = new Set(found.values());
    // If DeleteRecords or retention may have deleted the value, it is not lost.
    for (const value of logStartOffset > 0n ? [] : history.withoutOffset)
      if (!values.has(value)) throw new Violation('P1', `${where}: "${value}" was acknowledged but is lost`);
    for (const { offset, value } of records) this.recordRead(topicId, partition, offset, value);
    const unique = records.filter(({ value }) => !this.#repeated.has(value));
    this.#checkForDuplicates(where, unique);
    this.#checkOrder(where, history, unique);
  }

  /** Returns the first offset from `from` on that a log must have. */
  #skipDeleted(topicId: string, partition: number, from: bigint): bigint {
    let offset = from;
    while (this.#hasOlderHints && this.#committed?.wasDeleted(topicId, partition, offset)) offset++;
    return offset;
  }

  #checkForDuplicates(where: string, records: readonly OffsetAndValue[]): void {
    const seen = new Map<string, bigint>();
    for (const { offset, value } of records) {
      const other = seen.get(value);
      if (other !== undefined) throw new Violation('I2', `${where}: "${value}" has two offsets, ${other} and ${offset}`);
      seen.set(value, offset);
    }
  }

  /**
   * Checks that the log contains each producer's values in the order in which the producer sent them (I1). Values have the form
   * "producer:number", with increasing numbers. For producers without idempotence, only acknowledged values are checked: a broker may
   * append other values late, after the request has timed out.
   */
  #checkOrder(where: string, { withoutOffset }: PartitionHistory, records: readonly OffsetAndValue[]): void {
    const last = new Map<string, number>();
    for (const { value } of records) {
      const [producer, text] = value.split(':') as [string, string];
      if (!producer.startsWith('idempotent-') && !withoutOffset.has(value)) continue;
      const number = Number(text);
      const before = last.get(producer) ?? -1;
      if (number <= before) throw new Violation('I1', `${where}: ${producer} wrote ${number} after ${before}`);
      last.set(producer, number);
    }
  }

  #recordOffset(topicId: string, partition: number, offset: bigint, value: string, how: string): void {
    const { byOffset, offsetOf } = this.#of(topicId, partition);
    const known = byOffset.get(offset);
    if (known !== undefined) {
      if (known === value) return;
      throw new Violation('P13', `${topicId}-${partition}@${offset} is ${how} as "${value}" but was "${known}" before`);
    }
    const other = offsetOf.get(value);
    if (other !== undefined && other !== offset) this.#assertMayRepeat(topicId, partition, value, [other, offset]);
    byOffset.set(offset, value);
    offsetOf.set(value, offset);
  }

  /**
   * A retry may be appended again if its first copy was deleted. A replica that has copied the log since then does not know the producer,
   * as in Apache Kafka. All other duplicates violate I2.
   */
  #assertMayRepeat(topicId: string, partition: number, value: string, offsets: readonly bigint[]): void {
    if (offsets.some((offset) => this.#isDeleted(topicId, partition, offset))) this.#repeated.add(value);
    if (!this.#repeated.has(value))
      throw new Violation('I2', `${topicId}-${partition}: "${value}" has two offsets, ${offsets.join(' and ')}`);
  }

  #of(topicId: string, partition: number): PartitionHistory {
    const key = `${topicId}/${partition}`;
    let history = this.#partitions.get(key);
    if (history === undefined) {
      history = {
        topicId,
        partition,
        sentByKey: new Map(),
        byOffset: new Map(),
        offsetOf: new Map(),
        acknowledged: new Map(),
        attempted: new Set(),
        rejections: new Map(),
        withoutOffset: new Set(),
        highestAcknowledged: -1n,
        deletedBelow: 0n,
      };
      this.#partitions.set(key, history);
    }
    return history;
  }
}
