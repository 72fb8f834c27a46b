import { setTimeout as sleep } from 'node:timers/promises';
import type kafkajs from 'kafkajs';
import type { KafkaClient } from '../kafka-client.ts';
import { untilRead } from './retry.ts';

const recordsPerTransaction = 4;
/** Of every five transactions, the writer aborts one. */
const abortEvery = 5;
const retryPauseMs = 200;
/** Errors that a correct broker never returns to this producer. After other errors, a new producer continues. */
const brokerFaults: ReadonlySet<string> = new Set([
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_TXN_STATE',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'PRODUCER_FENCED',
  'UNKNOWN_PRODUCER_ID',
]);

/** How a transaction has ended. `unknown`: the request to end it has failed, so its records exist either all or not at all. */
type Outcome = 'committed' | 'aborted' | 'unknown';

export interface TransactionWriterOptions {
  readonly kafka: kafkajs.Kafka;
  readonly createPartitioner: kafkajs.ICustomPartitioner;
  readonly topic: string;
  readonly partitions: number;
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** Pause after each transaction. By default there is none. */
  readonly pauseMs?: number;
}

/**
 * Writes numbered transactions with kafkajs, each with records in several partitions. The same producer continues after restarts of the
 * brokers, with its producer id and epoch.
 */
export class TransactionWriter {
  readonly #options: TransactionWriterOptions;
  #producer: kafkajs.Producer;
  readonly #outcomes: Outcome[] = [];
  #running: Promise<void> = Promise.resolve();
  #isStopped = false;
  #isConnected = false;
  /** Set while {@link hold} keeps the next transaction open. */
  #gate: { readonly isOpen: PromiseWithResolvers<void>; readonly mayContinue: PromiseWithResolvers<void> } | undefined;
  /** Why new producers have replaced others that failed. */
  readonly failures: string[] = [];
  /** Errors that a correct broker never returns. */
  readonly problems: string[] = [];

  constructor(options: TransactionWriterOptions) {
    this.#options = options;
    this.#producer = this.#createProducer();
  }

  get committed(): number {
    return this.#outcomes.filter((outcome) => outcome === 'committed').length;
  }

  /** Starts to write, or continues after {@link stop}. */
  async start(): Promise<void> {
    await this.#connect();
    this.#isStopped = false;
    this.#running = this.#run();
  }

  /** Stops between two steps of a transaction. Resolves when the transaction is open and has some records. */
  async hold(): Promise<void> {
    this.#gate = { isOpen: Promise.withResolvers(), mayContinue: Promise.withResolvers() };
    await Promise.race([this.#gate.isOpen.promise, this.#running]);
  }

  /** Continues the transaction that {@link hold} has kept open. */
  release(): void {
    this.#gate?.mayContinue.resolve();
    this.#gate = undefined;
  }

  /** Resolves when the current transaction has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.release();
    await this.#running;
  }

  async close(): Promise<void> {
    await this.stop();
    await this.#producer.disconnect().catch(() => {});
  }

  async #run(): Promise<void> {
    // A failed transaction may be open until the next producer starts its first one. So the writer never stops after a failure.
    while ((!this.#isStopped || this.#outcomes.at(-1) === 'unknown') && this.problems.length === 0) {
      const number = this.#outcomes.length;
      this.#outcomes.push('unknown');
      try {
        this.#outcomes[number] = await this.#write(number);
        if (this.#options.pauseMs !== undefined) await sleep(this.#options.pauseMs);
      } catch (error) {
        const { transactionalId } = this.#options;
        const { type, cause } = error as { type?: string; cause?: { type?: string } };
        if (brokerFaults.has(type ?? cause?.type ?? '')) this.problems.push(`${transactionalId}: transaction ${number} failed: ${error}`);
        this.failures.push(`${transactionalId}: transaction ${number}: ${error} (${cause ?? 'no cause'})`);
        await this.#producer.disconnect().catch(() => {});
        this.#producer = this.#createProducer();
        this.#isConnected = false;
        await this.#connect();
      }
    }
  }

  /** Connects a new producer, unless the current one works. kafkajs gives up if the coordinator is still loading its transactions. */
  async #connect(): Promise<void> {
    while (!this.#isConnected) {
      try {
        await this.#producer.connect();
        this.#isConnected = true;
      } catch {
        await sleep(retryPauseMs);
        this.#producer = this.#createProducer();
      }
    }
  }

  #createProducer(): kafkajs.Producer {
    const { kafka, createPartitioner, transactionalId, timeoutMs } = this.#options;
    const settings = { transactionalId, transactionTimeout: timeoutMs, idempotent: true, maxInFlightRequests: 1, createPartitioner };
    return kafka.producer(settings);
  }

  async #write(number: number): Promise<Outcome> {
    const { topic, partitions, transactionalId } = this.#options;
    const transaction = await this.#producer.transaction();
    for (let index = 0; index < recordsPerTransaction; index++) {
      const gate = this.#gate;
      if (gate !== undefined && index === recordsPerTransaction / 2) {
        gate.isOpen.resolve();
        await gate.mayContinue.promise;
      }
      // kafkajs can skip or repeat records if a request contains several partitions.
      const messages = [{ partition: (number + index) % partitions, value: `${transactionalId}/${number}/${index}` }];
      await transaction.send({ topic, messages });
    }
    if (number % abortEvery === abortEvery - 1) {
      await transaction.abort();
      return 'aborted';
    }
    await transaction.commit();
    return 'committed';
  }

  /** Compares the committed records in the topic with the outcomes. Call it after {@link stop}. @returns the problems found */
  async check(client: KafkaClient): Promise<string[]> {
    const { topic, partitions, transactionalId } = this.#options;
    const found = new Map<number, number>();
    const problems = [...this.problems];
    for (let partition = 0; partition < partitions; partition++) {
      let last = -1;
      const { records } = await untilRead(client, () => client.readCommitted(topic, partition));
      for (const { value, offset } of records) {
        const [writer, number, index] = String(value).split('/');
        if (writer !== transactionalId) continue;
        const position = Number(number) * recordsPerTransaction + Number(index);
        if (position <= last) problems.push(`${topic}-${partition}: ${value} at offset ${offset} is a duplicate or out of order`);
        last = position;
        found.set(Number(number), (found.get(Number(number)) ?? 0) + 1);
      }
    }
    for (const [number, outcome] of this.#outcomes.entries()) {
      const count = found.get(number) ?? 0;
      const isExpected =
        outcome === 'committed'
          ? count === recordsPerTransaction
          : count === 0 || (outcome === 'unknown' && count === recordsPerTransaction);
      if (!isExpected) problems.push(`${transactionalId}: transaction ${number} was ${outcome}, but ${count} of its records are committed`);
    }
    return problems;
  }
}
