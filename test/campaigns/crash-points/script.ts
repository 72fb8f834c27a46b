import { type Platform, SeededRandom } from '#platform';
import { batchesIn, buildEndTransactionMarker, KafkaError } from '#protocol';
import type { SimulatedDisk } from '#simulated';
import { type SimulatedNode, SimulatedWorld } from '#simulated';
import { LogDirectory, type PartitionLog } from '#storage';
import { batchOf, segmentOffsetsOf } from '#storage/testing.ts';
import { configFor, directoryPath, journalFileBytes, maxJournalAppendBytes, readLog } from './check.ts';
import { Expectations, findMatchingHistories } from './expectations.ts';
import { Recorder } from './trace.ts';

export interface Recording {
  readonly recorder: Recorder;
  readonly expectations: Expectations;
}

const topicIds = ['dGhlLW9yZGVycy10b3BpYw', 'dGhlLWxlZGdlci10b3BpYw', 'dGhlLWNhY2hlZC10b3BpYw', 'dGhlLXRhYmxlcy10b3BpYw'];
const metadataTopicId = 'AAAAAAAAAAAAAAAAAAAAAQ';
const operationCount = 220;

/**
 * Runs random operations on a data directory with a slow simulated disk. Saves every disk operation, and what recovery must find if the
 * power fails directly after this operation.
 * @param options.plantFault adds a fault to the disk before the run, which the checks must detect
 */
export async function recordRandomRun(
  seed: number,
  { plantFault }: { plantFault?: (disk: SimulatedDisk) => void } = {},
): Promise<Recording> {
  const world = new SimulatedWorld({ seed });
  const node = world.node('broker');
  plantFault?.(node.disk);
  const recorder = new Recorder(node.disk);
  const script = new RandomRun(node, recorder, new SeededRandom(`script ${seed}`));
  await world.finish(script.run(), 3_600_000);
  return script;
}

class RandomRun implements Recording {
  readonly recorder: Recorder;
  readonly expectations: Expectations;
  readonly #node: SimulatedNode;
  readonly #random: SeededRandom;
  #platform: Platform;
  #directory!: LogDirectory;
  #epochs = new Map<string, number>();
  #records = 0;
  #temporary = 0;
  readonly #sequences = new Map<bigint, number>();
  #producerEpoch = 0;
  #isRetentionRunning = false;
  /** Operations on logs that are still in progress. */
  readonly #running = new Set<Promise<unknown>>();

  constructor(node: SimulatedNode, recorder: Recorder, random: SeededRandom) {
    this.#node = node;
    this.#platform = node.platform;
    this.recorder = recorder;
    this.expectations = new Expectations(() => recorder.entries.length);
    this.#random = random;
  }

  async run(): Promise<void> {
    await this.#open();
    for (const [index, topic] of ['orders', 'ledger', 'page-cache', 'table'].entries()) await this.#create(topic, topicIds[index]!);
    await this.#create('__cluster_metadata', metadataTopicId);
    for (let step = 1; step <= operationCount; step++) {
      await this.#step();
      if (step === operationCount / 4) await this.#restart('clean');
      else if (step % (operationCount / 4) === 0) await this.#restart('killed');
    }
    await this.#close();
  }

  async #step(): Promise<void> {
    const acts: [weight: number, act: () => unknown][] = [
      [10, () => this.#append('orders')],
      [3, () => this.#appendToTransaction()],
      [8, () => this.#appendAsFollower('ledger')],
      [3, () => this.#append('page-cache')],
      [4, () => this.#appendMetadata()],
      [8, () => this.#appendKeyedRecords()],
      [11, () => this.#flush(this.#log(this.#pick(['orders', 'ledger', 'table', '__cluster_metadata'])))],
      [3, () => this.#log(this.#pick(['orders', 'ledger', 'page-cache', 'table', 'table', '__cluster_metadata'])).roll()],
      [3, () => this.#compact()],
      [2, () => this.#directory.checkpoint()],
      [2, () => this.#retention()],
      [2, () => this.#deleteRecords(this.#log(this.#pick(['orders', 'ledger'])))],
      [2, () => this.#truncate(this.#log(this.#pick(['ledger', 'ledger', 'page-cache', '__cluster_metadata'])))],
      [1, () => this.#truncate(this.#log('table'))],
      [0.5, () => this.#truncateFully(this.#log('ledger'))],
      [1.5, () => this.#temporaryPartition()],
      [3, () => this.#wait(this.#random.below(30))],
      [1, () => this.#wait(250)],
    ];
    let draw = this.#random.fraction() * acts.reduce((sum, [weight]) => sum + weight, 0);
    const [, act] = acts.find(([weight]) => (draw -= weight) < 0)!;
    const done = Promise.resolve(act());
    this.#running.add(done);
    void done.finally(() => this.#running.delete(done)).catch(() => {});
    if (this.#random.chance(0.6)) await done;
  }

  #append(topic: string): void {
    const log = this.#log(topic);
    const producerId = BigInt(this.#random.below(3));
    const records = 1 + this.#random.below(3);
    const baseSequence = this.#sequences.get(producerId) ?? 0;
    const isIdempotent = topic === 'orders' && producerId > 0n;
    if (isIdempotent) this.#sequences.set(producerId, baseSequence + records);
    const producer = isIdempotent ? { producerId, producerEpoch: 0, baseSequence } : {};
    this.#write(log, batchOf(this.#recordValues(records), { ...producer, timestamp: this.#time() }), 'client');
    if (this.#random.chance(0.05)) this.#epochs.set(topic, this.#epochOf(log) + 1);
  }

  /**
   * Appends records to a transaction in topic `orders`, or ends the transaction. Only one transaction is open at a time, and each
   * transaction has its own producer epoch.
   */
  #appendToTransaction(): void {
    const log = this.#log('orders');
    const producer = { producerId: 50n, producerEpoch: ++this.#producerEpoch, baseSequence: 0, isTransactional: true };
    this.#write(log, batchOf(this.#recordValues(2), { ...producer, timestamp: this.#time() }), 'client');
    if (this.#random.chance(0.5)) this.#append('orders');
    const type = this.#random.chance(0.5) ? 'ABORT' : 'COMMIT';
    const marker = { type, coordinatorEpoch: 1, producerId: 50n, producerEpoch: this.#producerEpoch, timestamp: this.#time() } as const;
    this.#write(log, buildEndTransactionMarker(marker), 'coordinator');
  }

  /** Appends updates and tombstones for a few keys to the compacted topic. */
  #appendKeyedRecords(): void {
    const records = this.#recordValues(1 + this.#random.below(4)).map((value) => ({
      key: `key ${this.#random.below(6)}`,
      value: this.#random.chance(0.3) ? null : value,
    }));
    this.#write(this.#log('table'), batchOf([], { records, timestamp: this.#time() }), 'client');
  }

  #compact(): Promise<void> {
    this.expectations.compacting('table-0');
    return this.#directory.clean({ dedupeBufferBytes: this.#random.chance(0.3) ? 24 * 5 : 24 * 100 });
  }

  #appendMetadata(): void {
    const log = this.#log('__cluster_metadata');
    this.#write(log, batchOf(this.#recordValues(1 + this.#random.below(4)), { timestamp: this.#time() }), 'raft-leader');
  }

  #write(log: PartitionLog, bytes: Buffer, origin: 'client' | 'coordinator' | 'raft-leader'): void {
    const leaderEpoch = this.#epochOf(log);
    const written = Buffer.from(bytes);
    let offset = log.logEndOffset;
    for (const batch of batchesIn(written)) {
      batch.assignOffsets(offset, leaderEpoch);
      offset = batch.lastOffset + 1n;
    }
    // Report the batches before they are appended, because a power failure during the append may already preserve them.
    this.expectations.appending(log.name, written);
    log.append(bytes, { leaderEpoch, origin });
  }

  /** Appends several batches at once, as a follower does after a fetch. */
  #appendAsFollower(topic: string): void {
    const log = this.#log(topic);
    const batches: Buffer[] = [];
    let baseOffset = log.logEndOffset;
    for (let count = 1 + this.#random.below(4); count > 0; count--) {
      const records = 1 + this.#random.below(3);
      const producer = { producerId: BigInt(60 + this.#random.below(3)), producerEpoch: 0, baseSequence: Number(baseOffset) };
      const options = { ...producer, baseOffset, leaderEpoch: this.#epochOf(log), timestamp: this.#time() };
      batches.push(batchOf(this.#recordValues(records), options));
      baseOffset += BigInt(records);
    }
    const bytes = Buffer.concat(batches);
    this.expectations.appending(log.name, bytes);
    log.appendAsFollower(bytes);
  }

  async #flush(log: PartitionLog): Promise<void> {
    const { history } = this.expectations.newest(log.name);
    const offset = log.logEndOffset;
    await log.flush();
    this.expectations.flushed(log.name, history, offset);
    if (this.expectations.newest(log.name).history !== history) return;
    const limit = log.flushedOffset < log.logEndOffset ? log.flushedOffset : log.logEndOffset;
    if (limit > log.highWatermark) {
      this.expectations.highWatermark(log.name, limit);
      if (this.#isRetentionRunning) this.expectations.raisingLogStartOffset(log.name, limit);
      log.highWatermark = limit;
    }
  }

  async #retention(): Promise<void> {
    for (const { name, highWatermark } of this.#directory.partitions()) this.expectations.raisingLogStartOffset(name, highWatermark);
    this.#isRetentionRunning = true;
    await this.#directory.applyRetention().finally(() => (this.#isRetentionRunning = false));
    // Segments are deleted only after the new log start offset was flushed.
    // Therefore, after a power failure, the log start offset must not be below the oldest segment that exists now.
    for (const { name, segments } of this.#directory.partitions()) {
      const isSettled = this.expectations.expectation(name)?.alternatives.length === 1;
      if (isSettled) this.expectations.raisedLogStartOffset(name, segments.list[0]!.baseOffset);
    }
  }

  async #deleteRecords(log: PartitionLog): Promise<void> {
    const { highWatermark, logStartOffset } = log;
    const offset = logStartOffset + BigInt(this.#random.below(Number(highWatermark - logStartOffset) + 1));
    this.expectations.raisingLogStartOffset(log.name, offset);
    try {
      await log.incrementLogStartOffset(offset);
      this.expectations.raisedLogStartOffset(log.name, offset);
    } catch (error) {
      // The log was truncated in the meantime.
      if (!(error instanceof KafkaError && error.errorName === 'OFFSET_OUT_OF_RANGE')) throw error;
    }
  }

  /** Truncates a log to an offset near its end or to the start of a segment. Sometimes appends other records immediately. */
  async #truncate(log: PartitionLog): Promise<void> {
    // Compacted records are below the high watermark, so followers never truncate them.
    const least = log.topic === 'table' ? log.highWatermark : log.logStartOffset;
    const back = BigInt(this.#random.below(Math.min(25, Number(log.logEndOffset - least)) + 1));
    const segments = segmentOffsetsOf(log).filter((offset) => offset > log.logStartOffset && offset >= least);
    const offset = segments.length > 0 && this.#random.chance(0.3) ? segments.at(-1)! : log.logEndOffset - back;
    const end = this.expectations.truncating(log.name, offset);
    const { history } = this.expectations.newest(log.name);
    const done = log.truncateTo(offset);
    if (log.logEndOffset !== end) throw new Error(`${log.name} has end offset ${log.logEndOffset} after truncation to ${end}`);
    this.#epochs.set(log.topic, this.#epochOf(log) + 1);
    if (log.topic === 'table') this.#appendKeyedRecords();
    else if (log.topic !== '__cluster_metadata' && this.#random.chance(0.4)) this.#appendAsFollower(log.topic);
    await done;
    this.expectations.truncated(log.name, history, end);
  }

  async #truncateFully(log: PartitionLog): Promise<void> {
    const offset = log.logStartOffset + BigInt(this.#random.below(80));
    this.expectations.truncatingFully(log.name, offset);
    const { history } = this.expectations.newest(log.name);
    await log.truncateFullyAndStartAt(offset);
    this.expectations.truncated(log.name, history, offset);
  }

  async #temporaryPartition(): Promise<void> {
    const name = 'temporary-0';
    if (this.expectations.expectation(name) === undefined)
      return this.#create('temporary', `${10 + this.#temporary++}${topicIds[0]!.slice(2)}`);
    // If the partition is still being created or deleted, do nothing.
    const log = this.#directory.partition('temporary', 0);
    if (log === undefined) return;
    this.#append('temporary');
    // Another step may delete the partition during the flush. The flush may then fail.
    const isDeleted = () => this.#directory.partition('temporary', 0) !== log;
    try {
      if (this.#random.chance(0.5)) await this.#flush(log);
    } catch (error) {
      if (!(error instanceof KafkaError && isDeleted())) throw error;
    }
    if (isDeleted()) return;
    this.expectations.deleting(name);
    await this.#directory.deletePartition('temporary', 0);
    this.expectations.deleted(name);
  }

  async #create(topic: string, topicId: string): Promise<void> {
    this.expectations.creating(`${topic}-0`, topicId);
    await this.#directory.createPartition(topic, 0, topicId, configFor(topic));
    if (topic === '__cluster_metadata') this.expectations.createdDurably(`${topic}-0`);
  }

  async #open(): Promise<void> {
    if (this.expectations.current.clean === 'yes') this.expectations.setCleanShutdownMarker('maybe');
    this.#directory = await LogDirectory.open({
      platform: this.#platform,
      path: directoryPath,
      configFor,
      journalFileBytes,
      maxJournalAppendBytes,
    });
    this.#directory.startHousekeeping({ checkpointMs: 100 });
    if (this.#directory.failedPartitions().length > 0) throw this.#directory.failedPartitions()[0]!.failure;
    this.expectations.setCleanShutdownMarker('no');
    for (const log of this.#directory.partitions()) {
      const found = await readLog(log);
      const expectation = this.expectations.expectation(log.name);
      const matchResult = expectation ? findMatchingHistories(expectation, found) : 'it was deleted';
      if (typeof matchResult === 'string') throw new Error(`recovery restored a wrong log for ${log.name}: ${matchResult}`);
      this.expectations.recovered(log.name, matchResult[0]!, log.logStartOffset, log.logEndOffset);
    }
    // A kill may lose records that were not flushed. Their producers send them again.
    this.#sequences.clear();
    for (const { producerId, batches } of this.#directory.partition('orders', 0)?.producers.all ?? [])
      this.#sequences.set(producerId, (batches.at(-1)?.lastSequence ?? -1) + 1);
    for (const [name, { mustExist }] of this.expectations.current.partitions) {
      if (this.#directory.partitions().some((log) => log.name === name)) continue;
      if (mustExist) throw new Error(`partition ${name} does not exist after a restart`);
      this.expectations.deleted(name);
    }
  }

  async #restart(how: 'clean' | 'killed'): Promise<void> {
    if (how === 'clean') await this.#close();
    this.#node.kill();
    this.#running.clear();
    this.#platform = this.#node.platform;
    await this.#open();
  }

  async #close(): Promise<void> {
    await Promise.all(this.#running);
    const histories = this.#directory
      .partitions()
      .map((log) => ({ log, history: this.expectations.newest(log.name).history, end: log.logEndOffset }));
    this.expectations.setCleanShutdownMarker('maybe');
    await this.#directory.close({ brokerEpoch: 7n });
    for (const { log, history, end } of histories) this.expectations.flushed(log.name, history, end);
    this.expectations.setCleanShutdownMarker('yes');
  }

  #log(topic: string): PartitionLog {
    const log = this.#directory.partition(topic, 0);
    if (!log) throw new Error(`partition ${topic}-0 does not exist`);
    return log;
  }

  #epochOf({ topic }: PartitionLog): number {
    return this.#epochs.get(topic) ?? 0;
  }

  #recordValues(count: number): string[] {
    // All records together must fit into a segment.
    const size = () => Math.min(this.#random.below(this.#random.chance(0.1) ? 700 : 120), Math.floor(1300 / count));
    return Array.from({ length: count }, () => `${this.#records++}${'x'.repeat(size())}`);
  }

  #time(): number {
    return 1_700_000_000_000 + this.#records * 10 + this.#random.below(30);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]!;
  }

  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#platform.clock.after(ms, resolve));
  }
}
