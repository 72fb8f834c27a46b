import { BucketError, type RestoredPartition, type RestorePoint } from '#bucket';
import { batchesIn, crc32c, decodeMessageAt } from '#protocol';
import { offsetCommitKey, offsetCommitValue } from '#protocol/stored/offsets.ts';
import { transactionLogValue } from '#protocol/stored/transactions.ts';
import { Violation } from '../violation.ts';
import { type CommittedLog, type CommittedLogs, type DecodedBatch, decodeBatch, latestValues, visibleRecords } from './committed-logs.ts';
import { checkExactlyOnceCopies } from './exactly-once-copies.ts';
import { partitionKeyOf, type TransactionHistory } from './transaction-history.ts';

const prepareCommitStatus = 2;

/** A group that copies one topic to another, exactly once. */
export interface CopyStep {
  readonly group: string;
  readonly from: string;
  readonly to: string;
}

export interface RestorePointCheckerOptions {
  readonly committed: CommittedLogs;
  readonly history: TransactionHistory;
  readonly steps: readonly CopyStep[];
  /** The wall-clock time of all hosts at the start of the run. */
  readonly wallStartMs: number;
  isCompacted(topic: string): boolean;
  /** Whether a client has requested the deletion of this topic. */
  mayBeDeleted(topicId: string): boolean;
  count(what: string): void;
}

/** A partition as a restore reads it. */
interface ReadPartition extends RestoredPartition {
  readonly records: Buffer;
}

/** A partition of a restore point, with its whole history: also the deleted records, and the markers that the restore adds. */
interface CheckedPartition extends RestoredPartition {
  readonly visible: ReturnType<typeof visibleRecords>;
  readonly committed: readonly DecodedBatch[];
  readonly markers: readonly DecodedBatch[];
}

/** Compares restore points with the committed logs (B1 to B4), and with what they were when they were written (B6). */
export class RestorePointChecker {
  readonly #options: RestorePointCheckerOptions;
  /** A checksum of each checked point, by its sequence number. */
  readonly #digests = new Map<number, string>();

  constructor(options: RestorePointCheckerOptions) {
    this.#options = options;
  }

  /** The sequence numbers of the checked points, in ascending order. */
  get sequences(): number[] {
    return [...this.#digests.keys()];
  }

  /** Reads a whole point. Checks its content the first time, and later that it has not changed. */
  async check(point: RestorePoint): Promise<void> {
    const where = `restore point ${point.sequence}`;
    const { partitions, topicIds } = await readPoint(point).catch((error: unknown) => {
      throw error instanceof BucketError ? new Violation('B6', `${where}: ${error.message}`) : error;
    });
    const digest = [
      ...topicIds,
      ...partitions.map(({ topicId, partition, records }) => `${topicId}/${partition} ${crc32c(records)}`),
    ].join();
    const known = this.#digests.get(point.sequence);
    if (known !== undefined && known !== digest) throw new Violation('B6', `${where} has changed`);
    if (known !== undefined) return;
    this.#digests.set(point.sequence, digest);
    const unknown = partitions.find(({ topicId }) => !topicIds.includes(topicId));
    if (unknown !== undefined) throw new Violation('B1', `${where} has records of ${unknown.topic}, but its metadata lacks that topic`);
    const checked = partitions.map((partition) => this.#checkRecords(where, partition));
    this.#checkTransactions(where, checked);
    checkDecisions(where, checked);
    for (const step of this.#options.steps) checkCopies(where, step, checked);
    this.#checkInstant(where, point.timeMs - this.#options.wallStartMs, partitions);
  }

  #checkRecords(point: string, partition: ReadPartition): CheckedPartition {
    const { topic, topicId, startOffset, endOffset } = partition;
    const where = `${point}, ${topic}-${partition.partition}`;
    const all = this.#options.committed.logs.get(partitionKeyOf(topicId, partition.partition))?.batches ?? [];
    const committed = all.filter((batch) => batch.endOffset <= endOffset);
    if ((committed.at(-1)?.endOffset ?? 0n) !== endOffset) throw new Violation('B1', `${where}: no committed batch ends at ${endOffset}`);
    const isCompacted = this.#options.isCompacted(topic);
    const expected = committed.filter((batch) => batch.endOffset > startOffset);
    const [stored, markers]: [DecodedBatch[], DecodedBatch[]] = [[], []];
    let index = 0;
    for (const batch of batchesIn(partition.records)) {
      const { baseOffset } = batch;
      if (baseOffset >= endOffset) {
        markers.push(decodeBatch(batch));
        continue;
      }
      while (isCompacted && index < expected.length && expected[index]!.baseOffset < baseOffset) index++;
      const original = expected[index++];
      const found = original?.bytes.equals(batch.buffer) ? original : decodeBatch(batch);
      if (found !== original && !(isCompacted && isCompactedFrom(found, original)))
        throw new Violation('B1', `${where}: the batch at offset ${baseOffset} is not the next committed one`);
      stored.push(found);
    }
    if (!isCompacted && stored.length < expected.length)
      throw new Violation('B1', `${where} lacks the records from offset ${expected[stored.length]!.baseOffset} on`);
    const visible = visibleRecords([...committed, ...markers]);
    if (isCompacted) checkValues(where, latestValues(visible), latestValues(visibleRecords([...stored, ...markers])));
    checkTransactionsAreEnded(where, [...stored, ...markers]);
    if (stored.length < expected.length) this.#options.count('partitions in points that were uploaded after compaction');
    if (startOffset > 0n) this.#options.count('partitions in points with deleted records');
    for (const { marker } of markers) this.#options.count(`markers added by restores: ${marker}`);
    return { ...partition, visible, committed, markers };
  }

  /** A transaction is whole or absent. A restore needs no marker for deleted records. */
  #checkTransactions(where: string, partitions: readonly CheckedPartition[]): void {
    const plain = partitions.filter(({ topic }) => !this.#options.isCompacted(topic));
    const visible = new Set(plain.flatMap(({ visible }) => visible.map(({ value }) => value)));
    const deleted = new Set(
      plain.flatMap(({ committed, startOffset }) =>
        committed.flatMap(({ records, baseOffset }) => (baseOffset < startOffset ? records.map(({ value }) => value) : [])),
      ),
    );
    for (const { id, values, outcome } of this.#options.history.transactions) {
      const found = values.values().find((value) => visible.has(value));
      if (found === undefined) continue;
      if (outcome === 'open' || outcome === 'aborted') throw new Violation('B3', `${where} commits "${found}", but ${id} is ${outcome}`);
      const missing = values.values().find((value) => !visible.has(value) && !deleted.has(value));
      if (missing !== undefined) throw new Violation('B3', `${where} has "${found}" of transaction ${id}, but not "${missing}"`);
    }
  }

  /** The point has exactly the records that were committed at its time, which is rounded down to a millisecond. */
  #checkInstant(where: string, atMs: number, partitions: readonly RestoredPartition[]): void {
    const ends = new Map(partitions.map(({ topicId, partition, endOffset }) => [partitionKeyOf(topicId, partition), endOffset]));
    const endBefore = ({ batches }: CommittedLog, ms: number) =>
      batches.findLast(({ committedAtMs }) => committedAtMs < ms)?.endOffset ?? 0n;
    for (const [key, log] of this.#options.committed.logs) {
      if (!ends.has(key) && this.#options.mayBeDeleted(log.topicId)) continue;
      const [end, least, most] = [ends.get(key) ?? 0n, endBefore(log, atMs), endBefore(log, atMs + 1)];
      if (end < least || end > most)
        throw new Violation(
          'B2',
          `${where}: ${log.topic}-${log.partition} ends at ${end}, but its high watermark was ${least} at ${atMs} ms`,
        );
    }
  }
}

async function readPoint(point: RestorePoint): Promise<{ partitions: ReadPartition[]; topicIds: string[] }> {
  const { image } = await point.readMetadata();
  const partitions: ReadPartition[] = [];
  for (const partition of point.partitions())
    partitions.push({ ...partition, records: Buffer.concat(await Array.fromAsync(point.read(partition))) });
  return { partitions, topicIds: image.topics.all().map(({ id }) => id) };
}

function isCompactedFrom(batch: DecodedBatch, original: DecodedBatch | undefined): boolean {
  return (
    batch.baseOffset === original?.baseOffset &&
    batch.records.every(({ offset, key, value }) => {
      const record = original.records[Number(offset - original.baseOffset)];
      return record?.key === key && record?.value === value;
    })
  );
}

function checkValues(where: string, expected: ReadonlyMap<string, string>, found: ReadonlyMap<string, string>): void {
  for (const key of [...expected.keys(), ...found.keys()]) {
    if (expected.get(key) === found.get(key)) continue;
    const [name, is, should] = [key, found.get(key), expected.get(key)].map((text) => JSON.stringify(text?.slice(0, 40)));
    throw new Violation('B4', `${where}: key ${name} has the value ${is}, expected ${should}`);
  }
}

function checkTransactionsAreEnded(where: string, batches: readonly DecodedBatch[]): void {
  const last = new Map(batches.map((batch) => [batch.producerId, batch]));
  for (const { producerId, marker, baseOffset } of last.values())
    if (producerId !== undefined && marker === undefined)
      throw new Violation('B3', `${where}: the transaction at ${baseOffset} stays open`);
}

/** A restore commits exactly the transactions that their coordinator has decided to commit. Their producers may have got a response. */
function checkDecisions(where: string, partitions: readonly CheckedPartition[]): void {
  const states = partitions
    .filter(({ topic }) => topic === '__transaction_state')
    .flatMap(({ visible }) => [...latestValues(visible).values()].map((text) => Buffer.from(text, 'latin1')))
    .map((value) => decodeMessageAt(transactionLogValue, value.readInt16BE(0), value, 2).value);
  for (const { producerId, marker } of partitions.flatMap(({ markers }) => markers)) {
    const status = states.find((state) => state.producerId === producerId)?.transactionStatus;
    if ((status === prepareCommitStatus) !== (marker === 'COMMIT'))
      throw new Violation('B3', `${where} ends a transaction of producer ${producerId} with ${marker}, but its state is ${status}`);
  }
}

/** The output of a copier, its input and its committed offsets match exactly. */
function checkCopies(where: string, { group, from, to }: CopyStep, partitions: readonly CheckedPartition[]): void {
  const find = (topic: string, index: number) => partitions.find((each) => each.topic === topic && each.partition === index);
  const offsets = committedOffsetsOf(group, partitions);
  const used = partitions.filter(({ topic }) => topic === from || topic === to).map(({ partition }) => partition);
  for (const index of new Set([...offsets.keys(), ...used])) {
    const { startOffset = 0n, endOffset = 0n, visible = [] } = find(from, index) ?? {};
    const offset = offsets.get(index) ?? 0n;
    if (offset < startOffset || offset > endOffset)
      throw new Violation(
        'B3',
        `${where}: ${group} has committed offset ${offset}, but ${from}-${index} has ${startOffset} to ${endOffset}`,
      );
    const input = visible.map((record) => ({ offset: record.offset, value: record.value! }));
    const output = find(to, index)?.visible.map(({ value }) => value!) ?? [];
    checkExactlyOnceCopies(`${where}, ${to}-${index}`, index, input, output, offset);
  }
}

function committedOffsetsOf(group: string, partitions: readonly CheckedPartition[]): Map<number, bigint> {
  const offsets = new Map<number, bigint>();
  for (const { visible } of partitions.filter(({ topic }) => topic === '__consumer_offsets'))
    for (const texts of latestValues(visible)) {
      const [key, value] = texts.map((text) => Buffer.from(text, 'latin1')) as [Buffer, Buffer];
      const commit = key.readInt16BE(0) === 1 ? decodeMessageAt(offsetCommitKey, 0, key, 2).value : undefined;
      if (commit?.group === group)
        offsets.set(commit.partition, decodeMessageAt(offsetCommitValue, value.readInt16BE(0), value, 2).value.offset);
    }
  return offsets;
}
