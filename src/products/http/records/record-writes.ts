import type { KnownTopic } from '#client';
import { estimateRecordSize, maxBatchBytes, type ParsedRecord, partitionForRecordKey, type WriteSeries } from '#client';
import { asSentence, type RecordInput } from '#protocol';
import { HttpProblem, hasUnknownOutcome } from '../errors/problem.ts';
import { findPartition } from '../route/partitions.ts';
import type { LiveCaller } from '../security/live-caller.ts';
import {
  type MessageProducer,
  type PartitionRecords,
  type RecordsIdentity,
  RejectedRecordsProblem,
  type WrittenBatch,
} from './message-producer.ts';
import { explainWriteProblem } from './write-problems.ts';

/** Maximum number of records in a JSON array. A stream of records has no limit. */
export const maxRecordsPerArray = 100_000;
export const maxHeadersPerRecord = 10_000;

export interface WriteOptions {
  readonly caller: LiveCaller;
  readonly topic: KnownTopic;
  readonly producer: MessageProducer;
  /** See {@link PartitionRecords}. */
  readonly expectedEndOffset?: bigint | undefined;
  readonly identity?: RecordsIdentity | undefined;
  /** See {@link PartitionRecords}. */
  readonly isPaced?: boolean;
  /**
   * The failure state of each partition, shared by all writes of a streamed upload. After a write to a partition has failed, later writes
   * to that partition fail too.
   */
  readonly series?: Map<number, WriteSeries>;
  /** Number of earlier records in the stream. */
  readonly firstIndex?: number;
}

/** The records of a request for one partition. */
class PartitionWrite implements PartitionRecords {
  readonly caller: LiveCaller;
  readonly topic: KnownTopic;
  readonly partition: number;
  readonly series: WriteSeries;
  readonly expectedEndOffset: bigint | undefined;
  readonly identity: RecordsIdentity | undefined;
  readonly isPaced: boolean;
  readonly records: RecordInput[] = [];
  bytes = 0;
  batches: readonly WrittenBatch[] = [];
  /** The batch of the next result, and the number of its records that are formatted. */
  #batchIndex = 0;
  #formatted = 0;

  constructor({ caller, topic, expectedEndOffset, identity, isPaced = false }: WriteOptions, partition: number, series: WriteSeries) {
    this.caller = caller;
    this.topic = topic;
    this.partition = partition;
    this.series = series;
    this.expectedEndOffset = expectedEndOffset;
    this.identity = identity;
    this.isPaced = isPaced;
  }

  /** Formats the result of the next record. */
  nextResult(): string {
    if (this.#formatted === this.batches[this.#batchIndex]!.count) [this.#batchIndex, this.#formatted] = [this.#batchIndex + 1, 0];
    const { problem, baseOffset } = this.batches[this.#batchIndex]!;
    const index = this.#formatted++;
    if (problem instanceof RejectedRecordsProblem) {
      const message = problem.reasons.get(index) ?? 'Not written, because another record for the partition is invalid.';
      return resultOfProblem({ ...problem, message: asSentence(message) });
    }
    if (problem !== undefined) return resultOfProblem(problem);
    const offset = Number(baseOffset) + index;
    return `{"partition":${this.partition},"offset":${Number.isSafeInteger(offset) ? offset : `"${baseOffset + BigInt(index)}"`}}`;
  }
}

/** Formats the JSON error entry for a record that was not written. */
export function resultOfProblem({ status, code, message, details }: Pick<HttpProblem, 'status' | 'code' | 'message' | 'details'>): string {
  return `{"error":${JSON.stringify({ status, code, detail: message, ...(code === 'SCHEMA_MISMATCH' && details) })}}`;
}

/**
 * The records of one HTTP request. Groups them by partition, writes each group with as few batches as possible, and formats one result per
 * record, in the order of the records.
 */
export class RecordWrites {
  readonly #options: WriteOptions;
  /** For each record, the write that contains it. */
  readonly #order: PartitionWrite[] = [];
  readonly #writes = new Map<number, PartitionWrite>();
  readonly #series: Map<number, WriteSeries>;
  /** The partition that currently gets the records without a key, and the number of bytes sent to it so far. */
  #keylessPartition: number | undefined;
  #keylessBytes = 0;

  constructor(options: WriteOptions) {
    this.#options = options;
    this.#series = options.series ?? new Map();
  }

  get count(): number {
    return this.#order.length;
  }

  /** The partitions to which the records go. */
  get partitions(): readonly number[] {
    return [...this.#writes.keys()];
  }

  /** @throws HttpProblem 404 if the record has a partition that does not exist; 413 if it has too many headers */
  add(record: ParsedRecord): void {
    if ((record.headers?.length ?? 0) > maxHeadersPerRecord)
      throw new HttpProblem(413, 'MESSAGE_TOO_LARGE', `A record may have at most ${maxHeadersPerRecord} headers.`, {
        details: { hint: 'Send fewer headers, or put the data into the value.' },
      });
    const bytes = estimateRecordSize(record);
    const partition = this.#partitionOf(record, bytes);
    const write = this.#writes.get(partition) ?? this.#start(partition);
    write.records.push(record);
    write.bytes += bytes;
    this.#order.push(write);
  }

  /** Writes all records. Resolves when each was acknowledged or has failed. */
  async send(): Promise<void> {
    const { producer } = this.#options;
    this.#countKeyless();
    await Promise.all(
      Array.from(this.#writes.values(), async (write) => {
        write.batches = (await producer.write(write)).map((batch) =>
          batch.problem === undefined ? batch : { ...batch, problem: explainWriteProblem(batch.problem, this.#options) },
        );
      }),
    );
  }

  /**
   * The error to report for the request: an unknown outcome if there is one, otherwise the first error. Undefined if all records were
   * written.
   */
  get problem(): HttpProblem | undefined {
    const problem = mostImportantProblem(this.#batches.flatMap(({ problem }) => problem ?? []));
    return problem instanceof RejectedRecordsProblem ? this.#locate(problem) : problem;
  }

  /** The number of records that were not written, or may not have been written. */
  get failedCount(): number {
    return this.#batches.reduce((sum, { problem, count }) => sum + (problem === undefined ? 0 : count), 0);
  }

  /** The offset after the last record. Only valid if all records have the same partition. */
  get endOffset(): bigint {
    const { baseOffset, count } = this.#batches.at(-1)!;
    return baseOffset + BigInt(count);
  }

  /** Formats one result per record, in their order. */
  *results(): Generator<string, void, undefined> {
    for (const write of this.#order) yield write.nextResult();
  }

  /** Returns a copy of the error that says which record of the request was the first to be rejected. */
  #locate(problem: RejectedRecordsProblem): HttpProblem {
    const hasProblem = (batch: WrittenBatch) => batch.problem === problem;
    const write = this.#writes.values().find(({ batches }) => batches.some(hasProblem))!;
    let [left = 0] = problem.reasons.keys();
    for (const { count } of write.batches.slice(0, write.batches.findIndex(hasProblem))) left += count;
    const index = (this.#options.firstIndex ?? 0) + this.#order.findIndex((each) => each === write && left-- === 0);
    return new HttpProblem(problem.status, problem.code, `Record ${index + 1}: ${problem.message}`, { details: { index } });
  }

  get #batches(): WrittenBatch[] {
    return [...this.#writes.values()].flatMap(({ batches }) => batches);
  }

  #partitionOf({ partition, key }: ParsedRecord, bytes: number): number {
    const { topic, producer, identity, expectedEndOffset } = this.#options;
    if (partition !== undefined) return findPartition(topic, partition).partition;
    const count = topic.partitions.length;
    if (key !== null) return partitionForRecordKey(key, count);
    // Derive the partition from the idempotency key, so that a repeated request chooses the same one.
    if (identity !== undefined) return Number(identity.producerId % BigInt(count));
    if (expectedEndOffset !== undefined && count > 1)
      throw new HttpProblem(
        400,
        'INVALID_REQUEST',
        `With If-Match, records need a key or a partition, because ${topic.name} has ${count} partitions.`,
      );
    if (this.#keylessBytes >= maxBatchBytes) this.#countKeyless();
    this.#keylessBytes += bytes;
    return (this.#keylessPartition ??= producer.keylessPartitions.choose(topic));
  }

  #countKeyless(): void {
    const { topic, producer } = this.#options;
    if (this.#keylessBytes > 0) producer.keylessPartitions.count(topic, this.#keylessBytes);
    this.#keylessPartition = undefined;
    this.#keylessBytes = 0;
  }

  #start(partition: number): PartitionWrite {
    let series = this.#series.get(partition);
    if (series === undefined) this.#series.set(partition, (series = {}));
    const write = new PartitionWrite(this.#options, partition, series);
    this.#writes.set(partition, write);
    return write;
  }
}

/** Returns the first error whose write has an unknown outcome, or else the first error. */
export function mostImportantProblem(problems: readonly HttpProblem[]): HttpProblem | undefined {
  return problems.find(hasUnknownOutcome) ?? problems[0];
}
