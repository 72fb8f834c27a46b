import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { batchesIn, buildEndTransactionMarker, buildRecordBatch, KafkaError } from '#protocol';
import type { PartitionLog } from '#storage';
import { createLog, readBatches, startWorld } from '#storage/testing.ts';
import type { MarkersToWrite } from './decision.ts';
import { TestCoordinator, transactionalId } from './testing.ts';
import { hasExhaustedEpochs, type ProducerIdAndEpoch } from './transaction.ts';

/** A simulated transactional producer. It continues to send requests as a zombie after a newer producer has fenced it. */
interface SimulatedProducer {
  producer: ProducerIdAndEpoch;
  /** Number of records that the producer has written in its current transaction, by partition. */
  written: Map<number, number>;
}

/** A transaction marker in transit, which may arrive late or more than once. */
interface MarkerInFlight {
  readonly markers: MarkersToWrite;
  readonly partition: number;
  readonly coordinatorEpoch: number;
}

const partitions = [0, 1, 2];

/**
 * Simulates one transactional id with transaction version 2, its coordinator and its partitions. Messages may be delayed, and the
 * coordinator may fail over.
 */
class SimulatedTransactions {
  readonly #random: SeededRandom;
  readonly #coordinator = new TestCoordinator();
  readonly #logs: PartitionLog[];
  readonly #writers: SimulatedProducer[] = [];
  readonly #markersInFlight: MarkerInFlight[] = [];
  /** Batches in transit. */
  readonly #batchesInFlight: { producer: ProducerIdAndEpoch; partition: number; sequence: number }[] = [];
  readonly #missing = new Map<MarkersToWrite, Set<number>>();
  #coordinatorEpoch = 1;
  /** Transactions whose producer got a response to EndTxn: true if committed, false if aborted. */
  readonly ends = new Map<string, boolean>();

  constructor(random: SeededRandom, logs: PartitionLog[]) {
    this.#random = random;
    this.#logs = logs;
  }

  act(): void {
    const { core } = this.#coordinator;
    // Usually selects the current producer. Sometimes selects a zombie.
    const writer = this.#random.below(4) > 0 ? this.#writers.at(-1) : this.#writers[this.#random.below(this.#writers.length || 1)];
    const act = this.#random.below(100);
    if (writer === undefined || act < 3) this.startTransaction();
    else if (act < 40) this.#send(writer);
    else if (act < 60) this.#deliverBatch();
    else if (act < 72) this.#end(writer, this.#random.below(3) > 0);
    else if (act < 92) this.#deliverMarker();
    else if (act < 95) this.#failover();
    else if (act < 97) this.#coordinator.tick(this.#random.below(80_000));
    else if (act < 98 && core.get(transactionalId)?.status === 'Empty') this.#skipToLastEpochs();
    this.#collectMarkers();
  }

  /** Delivers all messages in transit, and advances the clock until open transactions have timed out. */
  deliverAllMessages(): void {
    this.#failover();
    for (let round = 0; round < 10; round++) {
      this.#collectMarkers();
      while (this.#markersInFlight.length > 0) this.#deliverMarker(false);
      while (this.#batchesInFlight.length > 0) this.#deliverBatch();
      this.#coordinator.tick(100_000);
    }
  }

  startTransaction(): void {
    const response = resultOrUndefined(() => this.#coordinator.init());
    if (response?.producer !== undefined) this.#writers.push({ producer: response.producer, written: new Map() });
  }

  #send({ producer, written }: SimulatedProducer): void {
    const partition = this.#random.below(partitions.length);
    const sequence = written.get(partition) ?? 0;
    written.set(partition, sequence + 1);
    this.#batchesInFlight.push({ producer, partition, sequence });
  }

  /** Delivers a batch to its partition leader, which first verifies the transaction with the coordinator. */
  #deliverBatch(): void {
    const at = this.#random.below(4) > 0 ? 0 : this.#random.below(this.#batchesInFlight.length || 1);
    const [batch] = this.#batchesInFlight.splice(at, 1);
    if (batch === undefined) return;
    const { producer, partition, sequence } = batch;
    const log = this.#logs[partition]!;
    resultOrUndefined(() => {
      if (!log.producers.hasOpenTransaction(producer.producerId, producer.producerEpoch)) this.#coordinator.add(producer, [partition]);
      const records = [{ value: keyOf(producer) }];
      log.append(buildRecordBatch({ records, ...producer, baseSequence: sequence, isTransactional: true }), {
        leaderEpoch: 0,
        origin: 'client',
      });
    });
  }

  #end(writer: SimulatedProducer, committed: boolean): void {
    const response = resultOrUndefined(() => this.#coordinator.end(writer.producer, committed));
    if (response?.producer === undefined || this.#random.below(4) === 0) return; // The leader rejected the batch, or its response was lost.
    this.ends.set(keyOf(writer.producer), committed);
    writer.producer = response.producer;
    writer.written = new Map();
  }

  #collectMarkers(): void {
    for (const markers of this.#coordinator.markers.splice(0)) {
      const indexes = new Set(markers.partitions.get('orders'));
      this.#missing.set(markers, indexes);
      for (const partition of indexes) this.#markersInFlight.push({ markers, partition, coordinatorEpoch: this.#coordinatorEpoch });
    }
  }

  #deliverMarker(mayRepeat = true): void {
    const at = this.#random.below(this.#markersInFlight.length || 1);
    const letter = this.#markersInFlight[at];
    if (letter === undefined) return;
    if (!mayRepeat || this.#random.below(3) > 0) this.#markersInFlight.splice(at, 1);
    const { markers, partition, coordinatorEpoch } = letter;
    const { committed, transactionVersion, producerId, producerEpoch } = markers;
    const type = committed ? 'COMMIT' : 'ABORT';
    const marker = buildEndTransactionMarker({ type, coordinatorEpoch, producerId, producerEpoch, timestamp: 0 });
    try {
      this.#logs[partition]!.append(marker, { leaderEpoch: 0, origin: 'coordinator', transactionVersion });
    } catch (error) {
      expectKafkaError(error);
      if ((error as KafkaError).errorName !== 'INVALID_PRODUCER_EPOCH') return;
    }
    const missing = this.#missing.get(markers);
    missing?.delete(partition);
    if (missing?.size === 0) this.#coordinator.apply(this.#coordinator.core.markersWritten(markers, this.#coordinator.scope));
  }

  /** Simulates a coordinator failover. The old coordinator gets no more responses. */
  #failover(): void {
    this.#missing.clear();
    this.#coordinatorEpoch++;
    this.#coordinator.failover();
  }

  #skipToLastEpochs(): void {
    const transaction = this.#coordinator.core.get(transactionalId)!;
    if (hasExhaustedEpochs(transaction.producerEpoch) || transaction.producerEpoch > 32_000) return;
    this.#coordinator.apply({ records: [{ transactionalId, transaction: { ...transaction, producerEpoch: 32_760 } }] });
  }

  /** The coordinator's decision for each transaction, by producer id and epoch: true if committed, false if aborted. */
  get decisions(): Map<string, boolean> {
    const decisions = new Map<string, boolean>();
    for (const { transaction } of this.#coordinator.log) {
      if (transaction?.status !== 'PrepareCommit' && transaction?.status !== 'PrepareAbort') continue;
      const { producerId, producerEpoch, status } = transaction;
      decisions.set(keyOf({ producerId, producerEpoch: producerEpoch - 1 }), status === 'PrepareCommit');
    }
    return decisions;
  }
}

function keyOf({ producerId, producerEpoch }: ProducerIdAndEpoch): string {
  return `${producerId}/${producerEpoch}`;
}

function resultOrUndefined<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch (error) {
    expectKafkaError(error);
    return undefined;
  }
}

function expectKafkaError(error: unknown): void {
  if (!(error instanceof KafkaError)) throw error;
}

/** Reads the values in a partition like a read_committed consumer. */
async function readCommittedValues(log: PartitionLog): Promise<string[]> {
  const aborted = log.segments.abortedTransactions(0n, log.logEndOffset);
  const texts: string[] = [];
  for (let offset = 0n; offset < log.lastStableOffset;) {
    for (const batch of batchesIn(await readBatches(log, offset, 1_000_000, log.lastStableOffset))) {
      offset = batch.lastOffset + 1n;
      const { producerId, baseOffset } = batch;
      const isAborted = aborted.some(
        (transaction) =>
          transaction.producerId === producerId && transaction.firstOffset <= baseOffset && baseOffset <= transaction.lastOffset,
      );
      if (!batch.isControl && !isAborted) for (const { value } of batch.records()) texts.push(String(value));
    }
  }
  return texts;
}

test.each(Array.from({ length: 60 }, (_, seed) => seed))(
  'every transaction has the same result in all partitions although messages are delayed, repeated and lost (seed %i, T1, T2, T4, T5, T7, T8)',
  async (seed) => {
    const logs: PartitionLog[] = [];
    for (const partition of partitions) logs.push((await createLog(startWorld(partition))).log);
    const model = new SimulatedTransactions(new SeededRandom(String(seed)), logs);

    for (let step = 0; step < 400; step++) model.act();
    model.deliverAllMessages();

    const written = new Map<string, number>();
    for (const log of logs) {
      log.highWatermark = log.logEndOffset;
      expect(log.lastStableOffset).toBe(log.logEndOffset);
      const committed = await readCommittedValues(log);
      expect(committed.filter((name) => model.decisions.get(name) !== true)).toEqual([]);
      for (let offset = 0n; offset < log.logEndOffset;) {
        for (const batch of batchesIn(await readBatches(log, offset, 1_000_000, log.logEndOffset))) {
          offset = batch.lastOffset + 1n;
          if (!batch.isControl) written.set(keyOf(batch), (written.get(keyOf(batch)) ?? 0) + 1);
        }
      }
      for (const name of committed) written.set(name, written.get(name)! - 1);
    }
    // A read_committed consumer must see all records of committed transactions, and no others.
    for (const [name, invisible] of written) if (model.decisions.get(name)) expect([name, invisible]).toEqual([name, 0]);
    for (const [name, committed] of model.ends) expect(model.decisions.get(name) ?? false).toBe(committed);
    expect(model.ends.size).toBeGreaterThan(1);
  },
);
