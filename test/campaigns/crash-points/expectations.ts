import assert from 'node:assert/strict';
import { RecordBatch } from '#protocol';

/** A batch in a log. */
export interface StoredBatch {
  readonly baseOffset: bigint;
  readonly lastOffset: bigint;
  readonly bytes: Buffer;
}

/**
 * The batches of a log up to its next truncation. Each truncation starts a new history, which begins with the batches below the truncation
 * offset.
 */
export interface LogHistory {
  readonly startOffset: bigint;
  readonly batches: StoredBatch[];
  /** Lowest offset to which the log was truncated after this history. Undefined for the latest history. */
  truncatedTo: bigint | undefined;
}

/** A log that recovery may restore: one of the histories, and limits for the start and end offset of the restored log. */
export interface PossibleLog {
  readonly history: LogHistory;
  /** Number of batches in the history that were written before the power failure. */
  readonly count: number;
  /** Lowest end offset that the log may have, because all records below this offset were flushed. */
  readonly minEndOffset: bigint;
  readonly minStartOffset: bigint;
  readonly maxStartOffset: bigint;
}

/** The conditions that one partition must meet after recovery if the power fails now. */
export interface PartitionExpectation {
  readonly topicId: string;
  /** True if the partition must exist after recovery. False until its first records are flushed, and while it is being deleted. */
  readonly mustExist: boolean;
  readonly alternatives: readonly PossibleLog[];
  /**
   * True while all records of the log are being deleted by a full truncation. Recovery may then find an empty log with any start offset.
   */
  readonly mayBeEmpty: boolean;
  readonly maxHighWatermark: bigint;
  /**
   * True after compaction has started. Recovery must then find all records above the high watermark. Below the high watermark, it must find
   * at least the latest value of each key.
   */
  readonly isCompacted: boolean;
}

/** The conditions that all partitions must meet after recovery if the power fails after a certain number of disk operations. */
export interface ExpectedState {
  readonly position: number;
  readonly partitions: ReadonlyMap<string, PartitionExpectation>;
  /** `yes`: recovery must find the clean shutdown marker. `maybe`: it may find the marker. `no`: it must not find the marker. */
  readonly clean: 'no' | 'maybe' | 'yes';
}

/** Keeps track of what recovery must find if the power fails now. The random run reports each of its operations to this class. */
export class Expectations {
  readonly moments: ExpectedState[] = [];
  readonly #position: () => number;
  readonly #partitions = new Map<string, PartitionExpectation>();
  #clean: ExpectedState['clean'] = 'no';

  /** @param position returns the number of disk operations so far */
  constructor(position: () => number) {
    this.#position = position;
    this.#note();
  }

  creating(name: string, topicId: string): void {
    const history: LogHistory = { startOffset: 0n, batches: [], truncatedTo: undefined };
    const alternatives = [{ history, count: 0, minEndOffset: 0n, minStartOffset: 0n, maxStartOffset: 0n }];
    this.#set(name, { topicId, mustExist: false, alternatives, mayBeEmpty: false, maxHighWatermark: 0n, isCompacted: false });
  }

  /**
   * Call this when the creation of a partition is durable. From then on, the partition must survive every power failure. For most
   * partitions, the first flush makes the creation durable.
   */
  createdDurably(name: string): void {
    this.#set(name, { ...this.#get(name), mustExist: true });
  }

  deleting(name: string): void {
    this.#set(name, { ...this.#get(name), mustExist: false });
  }

  deleted(name: string): void {
    this.#partitions.delete(name);
    this.#note();
  }

  /** Call this when batches were appended, or are about to be appended. */
  appending(name: string, bytes: Buffer): void {
    const { history } = this.newest(name);
    for (let at = 0; at < bytes.length;) {
      const batch = new RecordBatch(bytes, at);
      const { baseOffset, lastOffset, sizeInBytes } = batch;
      assert.equal(baseOffset, endOffsetOf(history, history.batches.length));
      history.batches.push({ baseOffset, lastOffset, bytes: Buffer.from(bytes.subarray(at, at + sizeInBytes)) });
      at += sizeInBytes;
    }
    this.#change(name, (one) => (one.history === history ? { ...one, count: history.batches.length } : one));
  }

  /** Call this when a flush has completed. @param history the batches of the log at the time when the flush was requested */
  flushed(name: string, history: LogHistory, offset: bigint): void {
    const partition = this.#partitions.get(name);
    if (!partition?.alternatives.some((one) => one.history === history)) return;
    const isNewest = this.newest(name).history === history;
    const kept = isNewest ? [this.newest(name)] : partition.alternatives;
    const least = isNewest ? offset : minOffset(offset, history.truncatedTo ?? offset);
    this.#set(name, {
      ...partition,
      mustExist: partition.mustExist || offset > 0n,
      mayBeEmpty: partition.mayBeEmpty && !isNewest,
      alternatives: kept.map((one) => ({ ...one, minEndOffset: maxOffset(one.minEndOffset, least) })),
    });
  }

  /**
   * Call this when a truncation starts. After a power failure, the truncated records may still exist, but never together with records that
   * were appended after the truncation.
   * @returns the new end offset, which is lower than `to` if `to` is in the middle of a batch
   */
  truncating(name: string, to: bigint): bigint {
    const { history, ...newest } = this.newest(name);
    const offset = history.batches.find(({ lastOffset }) => lastOffset >= to)?.baseOffset ?? endOffsetOf(history, history.batches.length);
    for (const one of this.#get(name).alternatives) one.history.truncatedTo = minOffset(offset, one.history.truncatedTo ?? offset);
    const batches = history.batches.filter(({ lastOffset }) => lastOffset < offset);
    const next: LogHistory = { startOffset: history.startOffset, batches, truncatedTo: undefined };
    this.#change(name, (one) => ({ ...one, minEndOffset: minOffset(one.minEndOffset, offset) }));
    const partition = this.#get(name);
    const alternative = { ...newest, history: next, count: batches.length, minEndOffset: minOffset(newest.minEndOffset, offset) };
    this.#set(name, {
      ...partition,
      alternatives: [...partition.alternatives, alternative],
    });
    return offset;
  }

  /** Call this when a full truncation starts, after which the log continues at `offset`. */
  truncatingFully(name: string, offset: bigint): void {
    const next: LogHistory = { startOffset: offset, batches: [], truncatedTo: undefined };
    for (const one of this.#get(name).alternatives) one.history.truncatedTo = 0n;
    this.#change(name, (one) => ({ ...one, minEndOffset: 0n, maxStartOffset: maxOffset(one.maxStartOffset, offset) }));
    const partition = this.#get(name);
    const alternative = { history: next, count: 0, minEndOffset: offset, minStartOffset: offset, maxStartOffset: offset };
    this.#set(name, {
      ...partition,
      mayBeEmpty: true,
      maxHighWatermark: maxOffset(partition.maxHighWatermark, offset),
      alternatives: [...partition.alternatives, alternative],
    });
  }

  /** Call this when a truncation is durable. @param history the history that started with this truncation */
  truncated(name: string, history: LogHistory, offset: bigint): void {
    const partition = this.#get(name);
    const index = partition.alternatives.findIndex((one) => one.history === history);
    // A flush of later records may already have made the truncation durable.
    if (index <= 0) return;
    const alternatives = partition.alternatives.slice(index);
    if (alternatives.length > 1) this.#set(name, { ...partition, alternatives });
    else {
      const maxHighWatermark = minOffset(partition.maxHighWatermark, offset);
      this.#set(name, { ...partition, alternatives, mayBeEmpty: false, maxHighWatermark });
    }
  }

  raisingLogStartOffset(name: string, offset: bigint): void {
    this.#change(name, (one) => ({ ...one, maxStartOffset: maxOffset(one.maxStartOffset, offset) }));
  }

  raisedLogStartOffset(name: string, offset: bigint): void {
    if (!this.#partitions.has(name)) return;
    this.#change(name, (one) => ({ ...one, minStartOffset: maxOffset(one.minStartOffset, offset) }));
  }

  highWatermark(name: string, offset: bigint): void {
    const partition = this.#get(name);
    this.#set(name, { ...partition, maxHighWatermark: maxOffset(partition.maxHighWatermark, offset) });
  }

  compacting(name: string): void {
    this.#set(name, { ...this.#get(name), isCompacted: true });
  }

  setCleanShutdownMarker(clean: ExpectedState['clean']): void {
    this.#clean = clean;
    this.#note();
  }

  /** Call this after a restart for each log that recovery has found. The content of the log is durable from now on. */
  recovered(name: string, alternative: PossibleLog, logStartOffset: bigint, logEndOffset: bigint): void {
    const { history } = alternative;
    const batches = history.batches.filter(({ lastOffset }) => lastOffset < logEndOffset);
    const next: LogHistory = batches.length === history.batches.length ? history : { ...history, batches, truncatedTo: undefined };
    next.truncatedTo = undefined;
    const partition = this.#get(name);
    this.#set(name, {
      ...partition,
      mustExist: partition.mustExist || logEndOffset > 0n,
      mayBeEmpty: false,
      alternatives: [
        {
          history: next,
          count: batches.length,
          minEndOffset: logEndOffset,
          minStartOffset: logStartOffset,
          maxStartOffset: logStartOffset,
        },
      ],
    });
  }

  newest(name: string): PossibleLog {
    return this.#get(name).alternatives.at(-1)!;
  }

  expectation(name: string): PartitionExpectation | undefined {
    return this.#partitions.get(name);
  }

  get current(): ExpectedState {
    return this.moments.at(-1)!;
  }

  #get(name: string): PartitionExpectation {
    const partition = this.#partitions.get(name);
    assert(partition, `${name} is unknown`);
    return partition;
  }

  #change(name: string, change: (alternative: PossibleLog) => PossibleLog): void {
    const partition = this.#get(name);
    this.#set(name, { ...partition, alternatives: partition.alternatives.map(change) });
  }

  #set(name: string, partition: PartitionExpectation): void {
    this.#partitions.set(name, partition);
    this.#note();
  }

  #note(): void {
    this.moments.push({ position: this.#position(), partitions: new Map(this.#partitions), clean: this.#clean });
  }
}

/** Returns the end offset of a log that contains the first `count` batches of a history. */
function endOffsetOf({ startOffset, batches }: LogHistory, count: number): bigint {
  const last = batches[count - 1];
  return last ? last.lastOffset + 1n : startOffset;
}

/**
 * Finds the expected batch histories that match the recovered log. A short log may match several histories, which are returned from the
 * latest to the oldest. Returns an explanation if no history matches.
 */
export function findMatchingHistories(
  expectation: PartitionExpectation,
  log: { logStartOffset: bigint; logEndOffset: bigint; batches: readonly RecordBatch[] },
): PossibleLog[] | string {
  const newestFirst = expectation.alternatives.toReversed();
  const reasons = newestFirst.map((alternative) => describeMismatch(alternative, log, expectation));
  const matches = newestFirst.filter((_, index) => reasons[index] === undefined);
  if (matches.length > 0) return matches;
  return expectation.mayBeEmpty && log.batches.length === 0 ? newestFirst : reasons.join('; ');
}

function describeMismatch(
  { history, count, minEndOffset, minStartOffset, maxStartOffset }: PossibleLog,
  { logStartOffset, logEndOffset, batches }: { logStartOffset: bigint; logEndOffset: bigint; batches: readonly RecordBatch[] },
  { isCompacted, maxHighWatermark }: PartitionExpectation,
): string | undefined {
  if (logEndOffset < minEndOffset) return `the log ends at ${logEndOffset}, but was flushed up to ${minEndOffset}`;
  if (logEndOffset > endOffsetOf(history, count))
    return `the log ends at ${logEndOffset}, but was written only up to ${endOffsetOf(history, count)}`;
  if (logStartOffset < minStartOffset || logStartOffset > maxStartOffset) {
    return `the log begins at ${logStartOffset}, expected ${minStartOffset} to ${maxStartOffset}`;
  }
  const expected = history.batches.slice(0, count).filter((one) => one.lastOffset >= logStartOffset && one.lastOffset < logEndOffset);
  if (isCompacted) return describeCompactionMismatch(expected, batches, maxHighWatermark);
  for (const [index, batch] of batches.entries()) {
    if (!expected[index]?.bytes.equals(batch.buffer)) return `the batch at ${batch.baseOffset} has changed`;
  }
  return batches.length < expected.length ? `only ${batches.length} of ${expected.length} batches exist` : undefined;
}

/** Checks a compacted log. Its records must be unchanged, and include the latest value of each key. */
function describeCompactionMismatch(
  expected: readonly StoredBatch[],
  batches: readonly RecordBatch[],
  highWatermark: bigint,
): string | undefined {
  const originals = expected.map(({ bytes }) => new RecordBatch(bytes));
  const records = (some: readonly RecordBatch[]) => some.flatMap((batch) => [...batch.records()]);
  const writtenRecords = new Map(
    records(originals).map((record) => [record.offset, `${record.key}=${record.value} at ${record.timestamp}`]),
  );
  const found = records(batches);
  for (const { offset, key, value, timestamp } of found) {
    if (writtenRecords.get(offset) !== `${key}=${value} at ${timestamp}`) return `the record at ${offset} has changed`;
  }
  const offsets = new Set(found.map(({ offset }) => offset));
  const lost = [...writtenRecords.keys()].find((offset) => offset >= highWatermark && !offsets.has(offset));
  if (lost !== undefined) return `the record at ${lost}, above the high watermark, is missing`;
  const [expectedTable, foundTable] = [latestValues(records(originals)), latestValues(found)];
  for (const [key, value] of expectedTable)
    if (foundTable.get(key) !== value) return `key ${key} has the value ${foundTable.get(key)}, expected ${value}`;
  for (const key of foundTable.keys()) if (!expectedTable.has(key)) return `key ${key} exists, but was deleted`;
  const ranges = new Set(
    originals.map(({ baseOffset, lastOffset, partitionLeaderEpoch }) => `${baseOffset}-${lastOffset} of ${partitionLeaderEpoch}`),
  );
  const odd = batches.find(
    ({ baseOffset, lastOffset, partitionLeaderEpoch }) => !ranges.has(`${baseOffset}-${lastOffset} of ${partitionLeaderEpoch}`),
  );
  return odd && `the ${odd} was never written`;
}

function latestValues(records: readonly { key: Buffer | null; value: Buffer | null }[]): Map<string, string> {
  const table = new Map<string, string>();
  for (const { key, value } of records) {
    if (value === null) table.delete(String(key));
    else table.set(String(key), String(value));
  }
  return table;
}

function minOffset(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

function maxOffset(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
