import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildEndTransactionMarker, buildRecordBatch, RecordBatch, type RecordInput } from '#protocol';
import { defaultLogConfig, type LogDirectory, type PartitionLog } from '../index.ts';
import { ProducerStates } from '../producers/producer-state.ts';
import { createLog, openDirectory, startWorld, topicId } from '../testing.ts';
import { compactedTopicConfig, latestValues, readAllBatches, readCommittedRecords } from './testing.ts';

const keys = ['a', 'b', 'c', 'd', 'a key that is too long to be kept as it is'];
const deleteRetentionMs = 1000;

type Operation =
  | {
      name: 'write';
      producer: 'none' | 'idempotent' | 'transactional';
      producerIndex: number;
      records: [key: number, isDeletion: boolean][];
      codec: 'none' | 'zstd';
    }
  | { name: 'end transaction'; producerIndex: number; type: 'ABORT' | 'COMMIT' }
  | { name: 'roll' | 'commit' | 'restart' | 'crash' }
  | { name: 'wait'; ms: number }
  | { name: 'clean'; keys: number }
  | { name: 'crash while cleaning'; keys: number; after: number; mode: 'strict' | 'ordered' | 'hostile' };

const producerIndex = fc.nat({ max: 1 });
const operations: fc.Arbitrary<Operation> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc.record({
      name: fc.constant('write' as const),
      producer: fc.constantFrom('none' as const, 'none' as const, 'idempotent' as const, 'transactional' as const),
      producerIndex,
      records: fc.array(fc.tuple(fc.nat({ max: keys.length - 1 }), fc.boolean()), { minLength: 1, maxLength: 3 }),
      codec: fc.constantFrom('none' as const, 'zstd' as const),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      name: fc.constant('end transaction' as const),
      producerIndex,
      type: fc.constantFrom('ABORT' as const, 'COMMIT' as const),
    }),
  },
  { weight: 3, arbitrary: fc.record({ name: fc.constantFrom('roll' as const, 'commit' as const, 'commit' as const) }) },
  { weight: 1, arbitrary: fc.record({ name: fc.constantFrom('restart' as const, 'crash' as const) }) },
  { weight: 2, arbitrary: fc.record({ name: fc.constant('wait' as const), ms: fc.integer({ min: 1, max: 1500 }) }) },
  { weight: 4, arbitrary: fc.record({ name: fc.constant('clean' as const), keys: fc.constantFrom(3, 5, 1000) }) },
  {
    weight: 2,
    arbitrary: fc.record({
      name: fc.constant('crash while cleaning' as const),
      keys: fc.constantFrom(3, 1000),
      after: fc.nat({ max: 120 }),
      mode: fc.constantFrom('strict' as const, 'ordered' as const, 'hostile' as const),
    }),
  },
);

interface WrittenRecord {
  readonly offset: bigint;
  readonly key: string;
  readonly value: string | null;
  readonly timestamp: bigint;
  readonly transactionOf: bigint | undefined;
}

/** The expected content of the log: all batches ever written, and the records that consumers must find after any compaction. */
class ExpectedLog {
  batches: Buffer[] = [];
  /** For each offset, the time of the first compaction that may have removed its record. */
  readonly firstCleanedAt = new Map<bigint, number>();
  lastCleaningAt = 0;

  get parsed(): RecordBatch[] {
    return this.batches.map((bytes) => new RecordBatch(bytes));
  }

  get records(): WrittenRecord[] {
    return this.parsed.flatMap((batch) => {
      if (batch.isControl) return [];
      const transactionOf = batch.isTransactional ? batch.producerId : undefined;
      return Array.from(batch.records(), ({ offset, key, value, timestamp }) => {
        return { offset, key: String(key), value: value === null ? null : String(value), timestamp, transactionOf };
      });
    });
  }

  removeLostBatches(logEndOffset: bigint): void {
    this.batches = this.batches.filter((bytes) => new RecordBatch(bytes).lastOffset < logEndOffset);
  }

  startCompaction(now: number): void {
    this.lastCleaningAt = now;
    for (const { offset } of this.records) if (!this.firstCleanedAt.has(offset)) this.firstCleanedAt.set(offset, now);
  }

  /** The records that a read_committed consumer receives, and the last stable offset if a transaction is open. */
  committed(): { records: WrittenRecord[]; lastStableOffset: bigint | undefined } {
    const open = new Map<bigint, bigint>();
    const aborted: { producerId: bigint; from: bigint; to: bigint }[] = [];
    for (const batch of this.parsed) {
      const { producerId } = batch;
      if (batch.isControl) {
        const [record] = batch.records();
        const from = open.get(producerId);
        if (record!.key!.readInt16BE(2) === 0 && from !== undefined) aborted.push({ producerId, from, to: batch.lastOffset });
        open.delete(producerId);
      } else if (batch.isTransactional && !open.has(producerId)) {
        open.set(producerId, batch.baseOffset);
      }
    }
    const lastStableOffset = [...open.values()].sort((a, b) => Number(a - b))[0];
    const records = this.records.filter(({ offset, transactionOf }) => {
      if (lastStableOffset !== undefined && offset >= lastStableOffset) return false;
      return !aborted.some(({ producerId, from, to }) => producerId === transactionOf && offset >= from && offset <= to);
    });
    return { records, lastStableOffset };
  }
}

class RandomRun {
  readonly #world = startWorld();
  readonly #model = new ExpectedLog();
  readonly #sequences = new Map<bigint, number>();
  #directory!: LogDirectory;
  #values = 0;

  async play(steps: readonly Operation[]): Promise<void> {
    ({ directory: this.#directory } = await createLog(this.#world, { ...compactedTopicConfig, deleteRetentionMs }));
    for (const step of steps) {
      await this.#do(step);
      await this.#check();
    }
    await this.#commit();
    await this.#clean(1000);
    await this.#check();
  }

  get #log(): PartitionLog {
    return this.#directory.partition('orders', 0)!;
  }

  async #do(step: Operation): Promise<void> {
    switch (step.name) {
      case 'write':
        return this.#write(step);
      case 'end transaction':
        return this.#endTransaction(step);
      case 'roll':
        return this.#log.roll();
      case 'commit':
        return this.#commit();
      case 'wait':
        return this.#world.clock.advance(step.ms);
      case 'clean':
        await this.#commit();
        return this.#clean(step.keys);
      case 'restart':
        await this.#directory.close();
        return this.#open();
      case 'crash':
        this.#world.disk = this.#world.disk.crash('hostile');
        return this.#open();
      case 'crash while cleaning':
        await this.#commit();
        void this.#clean(step.keys).catch(() => {});
        for (let i = 0; i < step.after; i++) await Promise.resolve();
        this.#world.disk = this.#world.disk.crash(step.mode);
        return this.#open();
    }
  }

  #write({ producer, producerIndex: index, records, codec }: Operation & { name: 'write' }): void {
    const producerId = producer === 'none' ? -1n : BigInt(index + (producer === 'idempotent' ? 1 : 10));
    const baseSequence = this.#sequences.get(producerId) ?? 0;
    this.#sequences.set(producerId, baseSequence + records.length);
    const input: RecordInput[] = records.map(([key, isDeletion]) => ({
      key: keys[key]!,
      value: isDeletion ? null : `value ${this.#values++}`,
    }));
    const producerFields =
      producerId < 0n ? {} : { producerId, producerEpoch: 0, baseSequence, isTransactional: producer === 'transactional' };
    this.#append(buildRecordBatch({ records: input, timestamp: this.#world.clock.now(), compression: codec, ...producerFields }), 'client');
  }

  #endTransaction({ producerIndex: index, type }: Operation & { name: 'end transaction' }): void {
    const marker = { type, producerId: BigInt(index + 10), producerEpoch: 0, coordinatorEpoch: 1, timestamp: this.#world.clock.now() };
    if ((this.#sequences.get(marker.producerId) ?? 0) > 0) this.#append(buildEndTransactionMarker(marker), 'coordinator');
  }

  #append(bytes: Buffer, origin: 'client' | 'coordinator'): void {
    const { firstOffset } = this.#log.append(bytes, { leaderEpoch: 0, origin });
    const kept = Buffer.from(bytes);
    new RecordBatch(kept).assignOffsets(firstOffset, 0);
    this.#model.batches.push(kept);
  }

  async #commit(): Promise<void> {
    await this.#log.syncFiles();
    this.#log.highWatermark = this.#log.logEndOffset;
  }

  async #clean(keyCapacity: number): Promise<void> {
    this.#model.startCompaction(this.#world.clock.now());
    await this.#directory.clean({ dedupeBufferBytes: (keyCapacity + 1) * 24, loadFactor: 1 });
  }

  async #open(): Promise<void> {
    this.#directory = await openDirectory(this.#world, { configFor: () => ({ ...compactedTopicConfig, deleteRetentionMs }) });
    expect(this.#directory.failedPartitions()).toEqual([]);
    // A power failure may remove a partition whose records were never flushed. After the restart, the broker creates it again.
    if (this.#directory.partition('orders', 0) === undefined)
      await this.#directory.createPartition('orders', 0, topicId, { ...defaultLogConfig, ...compactedTopicConfig, deleteRetentionMs });
    this.#model.removeLostBatches(this.#log.logEndOffset);
    for (const producerId of this.#sequences.keys()) {
      const last = this.#model.parsed.findLast((batch) => batch.producerId === producerId && !batch.isControl);
      this.#sequences.set(producerId, last ? last.lastSequence + 1 : 0);
    }
    await this.#commit();
  }

  async #check(): Promise<void> {
    await this.#checkRecords();
    this.#checkProducers();
  }

  async #checkRecords(): Promise<void> {
    const log = this.#log;
    if (log.highWatermark < log.logEndOffset) return;
    const { records, lastStableOffset = log.logEndOffset } = this.#model.committed();
    expect(log.logStartOffset).toBe(0n);
    expect(log.lastStableOffset).toBe(lastStableOffset);
    const found = await readCommittedRecords(log);
    expect(latestValues(found)).toEqual(latestValues(records as never));

    const originals = new Map(this.#model.records.map((record) => [record.offset, record]));
    const ranges = new Set(
      this.#model.parsed.map(({ baseOffset, lastOffset, baseSequence }) => `${baseOffset} ${lastOffset} ${baseSequence}`),
    );
    const left = new Set<bigint>();
    for (const batch of await readAllBatches(log)) {
      const range = `${batch.baseOffset} ${batch.lastOffset} ${batch.baseSequence}`;
      if (!ranges.has(range)) expect.fail(`no appended batch has the offsets and the sequence ${range}`);
      if (batch.isControl) continue;
      for (const { offset, key, value, timestamp } of batch.records()) {
        left.add(offset);
        const { transactionOf: _, ...original } = originals.get(offset)!;
        assert.deepEqual({ offset, key: String(key), value: value === null ? null : String(value), timestamp }, original);
      }
    }
    const newest = new Map(records.map((record) => [record.key, record]));
    for (const { offset, value } of newest.values()) {
      const removableFrom = (this.#model.firstCleanedAt.get(offset) ?? Number.POSITIVE_INFINITY) + deleteRetentionMs;
      if (value !== null || this.#model.lastCleaningAt < removableFrom) assert(left.has(offset), `offset ${offset} is lost`);
    }
    for (const offset of originals.keys())
      if (!this.#model.firstCleanedAt.has(offset)) assert(left.has(offset), `offset ${offset} is lost`);
  }

  #checkProducers(): void {
    const expected = new ProducerStates();
    for (const batch of this.#model.parsed) expected.apply(batch, 0);
    const summaryOf = (states: Iterable<PartitionLog['producers']['all'][number]>) =>
      Array.from(states, ({ producerId, producerEpoch, currentTxnFirstOffset, batches }) => {
        return `${producerId} ${producerEpoch} ${currentTxnFirstOffset} ${batches.at(-1)?.lastSequence}`;
      }).sort();
    expect(summaryOf(this.#log.producers.all)).toEqual(summaryOf(expected.all));
  }
}

test('after random writes, transactions, compactions and crashes, consumers read the latest value of each key and no deleted record (S10, T11)', async () => {
  await fc.assert(
    fc.property(fc.array(operations, { minLength: 10, maxLength: 60 }), (steps) => new RandomRun().play(steps)),
    { numRuns: 150 },
  );
});
