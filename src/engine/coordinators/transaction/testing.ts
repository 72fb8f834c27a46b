/** A transaction coordinator with an in-memory log, for tests only. */
import type { KafkaError } from '#protocol';
import type { DecisionContext } from '../runtime/index.ts';
import { type MarkersToWrite, needsProducerId, type ProducerResponse, type TransactionDecision } from './decision.ts';
import { transactionRecordCodec } from './records.ts';
import type { ProducerIdAndEpoch, TransactionRecord } from './transaction.ts';
import { TransactionCoordinator, type TransactionSettings } from './transaction-coordinator.ts';

export const testSettings: TransactionSettings = { timeoutCheckMs: 1000, expiryCheckMs: 60_000, expirationMs: 600_000 };
export const transactionalId = 'payer';

/**
 * A transaction coordinator for one partition. Records are committed immediately. Transaction markers are collected until {@link complete}
 * is called.
 */
export class TestCoordinator {
  core = new TransactionCoordinator(testSettings);
  now = 1_000_000;
  /** All records that the coordinator has appended. */
  readonly log: TransactionRecord[] = [];
  /** Transaction markers that are not written to their partitions yet. */
  markers: MarkersToWrite[] = [];
  #lastProducerId = 0n;

  constructor() {
    this.apply(this.core.onLoaded(this.scope));
  }

  get scope(): DecisionContext {
    return { now: { wall: this.now, monotonic: this.now }, requestId: 1, leaderEpoch: 1 };
  }

  /** Appends the records that a request has created, and returns the response to the request. */
  apply<Response>({ records, response, effects = [] }: TransactionDecision<Response>): Response {
    for (const record of records) {
      this.log.push(record);
      this.core.replay(record);
    }
    this.markers.push(...effects);
    return response as Response;
  }

  init({ known, timeoutMs = 60_000, id = transactionalId }: { known?: ProducerIdAndEpoch; timeoutMs?: number; id?: string } = {}) {
    const decide = (newProducerId?: bigint) =>
      this.core.initProducerId({ transactionalId: id, timeoutMs, currentProducer: known, newProducerId }, this.scope);
    return this.#withProducerId(decide);
  }

  add(producer: ProducerIdAndEpoch, partitions: readonly number[] = [0], clientVersion = 2) {
    const request = { transactionalId, ...producer, partitions: new Map([['orders', new Set(partitions)]]), clientVersion };
    return this.apply(this.core.addPartitions(request, this.scope));
  }

  end(producer: ProducerIdAndEpoch, committed: boolean, clientVersion = 2) {
    const decide = (newProducerId?: bigint) =>
      this.core.endTxn({ transactionalId, ...producer, committed, clientVersion, newProducerId }, this.scope);
    return this.#withProducerId(decide);
  }

  /** Completes transactions as if their markers were written to all partitions. */
  complete(): void {
    for (const markers of this.markers.splice(0)) this.apply(this.core.markersWritten(markers, this.scope));
  }

  tick(afterMs: number): void {
    this.now += afterMs;
    this.apply(this.core.tick(this.scope));
  }

  /** Simulates a coordinator failover: a new coordinator loads its state from the log. */
  failover(): void {
    this.core = new TransactionCoordinator(testSettings);
    this.markers = [];
    for (const record of this.log) {
      const { key, value } = transactionRecordCodec.encode(record);
      this.core.replay(transactionRecordCodec.decode(key, value)!);
    }
    this.apply(this.core.onLoaded(this.scope));
  }

  get status() {
    return this.core.get(transactionalId)?.status;
  }

  #withProducerId(
    decide: (newProducerId?: bigint) => TransactionDecision<ProducerResponse>,
  ): Exclude<ProducerResponse, typeof needsProducerId> {
    const first = this.apply(decide());
    const response = first === needsProducerId ? this.apply(decide(++this.#lastProducerId)) : first;
    if (response === needsProducerId) throw new Error('InitProducerId or EndTxn requested a second new producer id');
    return response;
  }
}

/** Returns the Kafka error name that `act` throws, or undefined if it succeeds. */
export function errorNameThrownBy(act: () => unknown): string | undefined {
  try {
    act();
  } catch (error) {
    return (error as KafkaError).errorName;
  }
  return undefined;
}
