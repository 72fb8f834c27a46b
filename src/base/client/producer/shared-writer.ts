import type { Clock } from '#platform';
import { type ErrorName, InvalidRecordsError, KafkaError, type RecordInput } from '#protocol';
import { isValidationPostponed } from '#schemas/model/errors.ts';
import type { PartitionWriter } from './partition-writer.ts';
import { estimateRecordSize } from './record-size.ts';
import { isTooLarge } from './write-outcome.ts';

/** Maximum size of a batch. A record that is larger gets its own batch, and so does a write that must be one batch. */
export const maxBatchBytes = 256 * 1024;
const maxBatchRecords = 5_000;
/**
 * Maximum number of partitions with a cached writer. At the limit, the writer of an idle partition is removed, and the next write to that
 * partition uses a new producer id.
 */
const maxCachedPartitions = 10_000;

/** Errors that are caused by the records themselves. */
const recordErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
  'CORRUPT_MESSAGE',
]);

/**
 * A sequence of writes from one caller to one partition, which must stay in order. After one write has failed, all later writes in the
 * sequence fail too. So the log never contains later records without the earlier records.
 */
export interface WriteSeries {
  failure?: unknown;
}

export interface SharedWriteOptions {
  /** Estimated size of the records in bytes. If omitted, it is computed from the records. */
  readonly bytes?: number;
  readonly series?: WriteSeries | undefined;
  /** See {@link PartitionWriter.write}. */
  readonly expectedEndOffset?: bigint | undefined;
  /**
   * Checks the caller's permission right before the records are sent, and again after waiting for a leader. If it throws, only this write
   * and the other writes of its `WriteSeries` fail.
   */
  readonly authorize?: (() => void) | undefined;
}

/** What has become of the next `count` records of a write. The indexes in an InvalidRecordsError start at the first of them. */
export type BatchOutcome = { readonly count: number } & ({ readonly baseOffset: bigint } | { readonly error: unknown });

interface PendingWrite extends SharedWriteOptions {
  readonly series: WriteSeries;
  readonly records: readonly RecordInput[];
  readonly bytes: number;
  /** Monotonic time. */
  readonly waitUntil: number;
  readonly resolve: (baseOffset: bigint) => void;
  readonly reject: (reason: unknown) => void;
  /** Replaces this write with its two halves. Missing if its records must stay in one batch. */
  readonly split?: () => readonly PendingWrite[];
}

/** Pending writes to one partition, in the order of the calls. */
interface PartitionWrites {
  readonly writer: PartitionWriter;
  readonly waiting: PendingWrite[];
  isBusy: boolean;
}

export interface SharedWriterOptions<Topic> {
  readonly clock: Clock;
  /** How long a write waits for a partition leader that accepts it. */
  readonly leaderMs: number;
  readonly newWriter: (topic: Topic, partition: number) => PartitionWriter;
}

/**
 * Combines small writes of many callers, such as HTTP requests, into one batch for each partition. While a batch is in flight, new writes
 * are collected for the next batch. This way, one append and one fsync are enough for many writes.
 */
export class SharedWriter<Topic extends { readonly id: string }> {
  readonly #options: SharedWriterOptions<Topic>;
  readonly #writesByPartition = new Map<string, PartitionWrites>();

  constructor(options: SharedWriterOptions<Topic>) {
    this.#options = options;
  }

  /**
   * Writes records to a partition in one batch, and returns the first offset.
   * @throws UnknownOutcomeError if the records may be in the log; any other error if they are not in the log. The indexes in an
   * InvalidRecordsError refer to the `records` argument
   */
  write(topic: Topic, partition: number, records: readonly RecordInput[], options: SharedWriteOptions = {}): Promise<bigint> {
    const { clock, leaderMs } = this.#options;
    return new Promise((resolve, reject) => {
      const partitionWrites = this.#writesTo(topic, partition);
      const { bytes = sizeOf(records), series = {}, expectedEndOffset, authorize } = options;
      partitionWrites.waiting.push({
        records,
        bytes,
        series,
        expectedEndOffset,
        authorize,
        waitUntil: clock.monotonic() + leaderMs,
        resolve,
        reject,
      });
      if (!partitionWrites.isBusy) void this.#writeAllPending(partitionWrites);
    });
  }

  /**
   * Writes any number of records to a partition, in order, in batches that the topic accepts. After a batch has failed, the later ones are
   * not written. Never rejects.
   * @returns the outcomes in the order of `records`. See {@link write} for the errors
   */
  async writeInBatches(
    topic: Topic,
    partition: number,
    records: readonly RecordInput[],
    { series = {}, authorize }: Pick<SharedWriteOptions, 'series' | 'authorize'> = {},
  ): Promise<BatchOutcome[]> {
    const { clock, leaderMs } = this.#options;
    const partitionWrites = this.#writesTo(topic, partition);
    const options = { series, authorize, waitUntil: clock.monotonic() + leaderMs };
    const outcomes = createDivisibleWrites(divideIntoBatches(records), options, partitionWrites.waiting);
    if (!partitionWrites.isBusy) void this.#writeAllPending(partitionWrites);
    return outcomes;
  }

  #writesTo(topic: Topic, partition: number): PartitionWrites {
    const key = `${topic.id}:${partition}`;
    const known = this.#writesByPartition.get(key);
    if (known !== undefined) return known;
    if (this.#writesByPartition.size >= maxCachedPartitions) this.#evictIdlePartition();
    const partitionWrites = { writer: this.#options.newWriter(topic, partition), waiting: [], isBusy: false };
    this.#writesByPartition.set(key, partitionWrites);
    return partitionWrites;
  }

  #evictIdlePartition(): void {
    for (const [key, { isBusy }] of this.#writesByPartition) {
      if (isBusy) continue;
      this.#writesByPartition.delete(key);
      return;
    }
  }

  async #writeAllPending(partitionWrites: PartitionWrites): Promise<void> {
    partitionWrites.isBusy = true;
    while (partitionWrites.waiting.length > 0) await this.#write(partitionWrites, takeBatch(partitionWrites.waiting));
    partitionWrites.isBusy = false;
  }

  /**
   * Writes a batch, and resolves or rejects each write in the batch. One caller's invalid records must not fail the writes of other
   * callers. So if the leader rejects the batch without saying which records are invalid, each write is sent again in its own batch.
   */
  async #write(partitionWrites: PartitionWrites, pending: readonly PendingWrite[]): Promise<void> {
    const batch = pending.some(hasFailedSeries) ? pending.filter((write) => !hasFailedSeries(write)) : pending;
    for (const { series, reject } of pending) if (series.failure !== undefined) reject(series.failure);
    if (batch.length === 0) return;
    try {
      let offset = await partitionWrites.writer.write(
        batch.length === 1 ? batch[0]!.records : batch.flatMap(({ records }) => records),
        batch.at(-1)!.waitUntil,
        batch[0]!.expectedEndOffset,
        () => authorizeAll(batch),
      );
      for (const { records, resolve } of batch) {
        resolve(offset);
        if (offset >= 0n) offset += BigInt(records.length);
      }
    } catch (thrown) {
      if (thrown instanceof UnauthorizedWriteError) return this.#write(partitionWrites, batch);
      if (
        thrown instanceof InvalidRecordsError &&
        thrown.recordErrors.some(({ batchIndex }) => batchIndex >= 0 && batchIndex < countRecords(batch))
      )
        return this.#writeValid(partitionWrites, batch, thrown);
      if (batch.length > 1 && thrown instanceof KafkaError && (recordErrors.has(thrown.errorName) || isValidationPostponed(thrown))) {
        for (const single of batch) await this.#write(partitionWrites, [single]);
        return;
      }
      const [{ records, split }] = batch as [PendingWrite];
      if (isTooLarge(thrown) && split !== undefined && records.length > 1) {
        for (const half of split()) await this.#write(partitionWrites, [half]);
        return;
      }
      for (const { series, reject } of batch) {
        series.failure = thrown;
        reject(thrown);
      }
    }
  }

  /** Rejects the writes with invalid records, and sends the others again. */
  async #writeValid(partitionWrites: PartitionWrites, batch: readonly PendingWrite[], error: InvalidRecordsError): Promise<void> {
    const valid: PendingWrite[] = [];
    let end = 0;
    for (const write of batch) {
      const { records, series, reject } = write;
      const start = end;
      end += records.length;
      const own = error.recordErrors.filter(({ batchIndex }) => batchIndex >= start && batchIndex < end);
      if (own.length === 0) {
        valid.push(write);
        continue;
      }
      // Send the earlier, valid writes of this `WriteSeries` before marking it as failed. Otherwise, those writes would fail too.
      if (valid.some((earlier) => earlier.series === series)) await this.#write(partitionWrites, valid.splice(0));
      series.failure ??= new KafkaError(error.errorName, 'not written, because an earlier record for the partition is invalid');
      const relative = own.map(({ batchIndex, message }) => ({ batchIndex: batchIndex - start, message }));
      reject(new InvalidRecordsError(error.errorName, relative));
    }
    await this.#write(partitionWrites, valid);
  }
}

function sizeOf(records: readonly RecordInput[]): number {
  return records.reduce((sum, record) => sum + estimateRecordSize(record), 0);
}

function divideIntoBatches(records: readonly RecordInput[]): (readonly RecordInput[])[] {
  const batches: (readonly RecordInput[])[] = [];
  for (let start = 0, end = 0; start < records.length; start = end) {
    const limit = Math.min(records.length, start + maxBatchRecords);
    let bytes = estimateRecordSize(records[end++]!);
    while (end < limit && (bytes += estimateRecordSize(records[end]!)) <= maxBatchBytes) end++;
    batches.push(records.slice(start, end));
  }
  return batches;
}

/** Adds one write for each batch to `queue`, and returns their outcomes. A write that is split later has the outcomes of its halves. */
async function createDivisibleWrites(
  batches: readonly (readonly RecordInput[])[],
  options: Pick<PendingWrite, 'series' | 'authorize' | 'waitUntil'>,
  queue: PendingWrite[],
): Promise<BatchOutcome[]> {
  const outcomes = batches.map((records) => {
    const { promise, resolve: settle } = Promise.withResolvers<BatchOutcome[]>();
    const count = records.length;
    queue.push({
      records,
      bytes: sizeOf(records),
      resolve: (baseOffset) => settle([{ count, baseOffset }]),
      reject: (error) => settle([{ count, error }]),
      split() {
        const halves: PendingWrite[] = [];
        settle(createDivisibleWrites([records.slice(0, count >> 1), records.slice(count >> 1)], options, halves));
        return halves;
      },
      ...options,
    });
    return promise;
  });
  return (await Promise.all(outcomes)).flat();
}

function countRecords(batch: readonly PendingWrite[]): number {
  return batch.reduce((sum, { records }) => sum + records.length, 0);
}

/** A batch was not sent, because it contains a write that is no longer authorized. */
class UnauthorizedWriteError extends Error {}

/**
 * Checks the permission for each write in a batch. For each unauthorized write, marks its `WriteSeries` as failed. @throws
 * UnauthorizedWriteError if any write is unauthorized
 */
function authorizeAll(batch: readonly PendingWrite[]): void {
  for (const { authorize, series } of batch) {
    try {
      authorize?.();
    } catch (error) {
      series.failure = error;
    }
  }
  if (batch.some(hasFailedSeries)) throw new UnauthorizedWriteError();
}

function hasFailedSeries({ series }: PendingWrite): boolean {
  return series.failure !== undefined;
}

/** Removes the writes for the next batch from the queue. A write with an expected end offset gets its own batch. */
function takeBatch(waiting: PendingWrite[]): PendingWrite[] {
  let bytes = 0;
  let records = 0;
  let count = 0;
  for (const write of waiting) {
    const isConditional = write.expectedEndOffset !== undefined;
    bytes += write.bytes;
    records += write.records.length;
    if (count > 0 && (isConditional || bytes > maxBatchBytes || records > maxBatchRecords)) break;
    count++;
    if (isConditional) break;
  }
  return waiting.splice(0, count);
}
