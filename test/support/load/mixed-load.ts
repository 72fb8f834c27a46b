import kafkajs from 'kafkajs';
import { type Cluster, createTopic } from '#client';
import { SeededRandom } from '#platform';
import { check, History } from '../history/index.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { LoadClients } from './clients.ts';
import { readLogs } from './final-reading.ts';
import { GroupReader } from './group-reader.ts';
import { IdempotentProducer } from './idempotent-producer.ts';
import { longestPause } from './pauses.ts';
import { ShareWorkers } from './share-workers.ts';
import { TransactionWriter } from './transaction-writer.ts';

const partitions = 3;
const pauseMs = 10;
const checkTimeoutMs = 180_000;
/** Longer than any restart of all brokers, so that a transaction that is open during the restart can continue. */
const transactionTimeoutMs = 900_000;
const topics = { ledger: 'load-ledger', jobs: 'load-jobs', transfers: 'load-transfers' } as const;

/** Whether a topic, group or transactional id belongs to this load. */
export function belongsToLoad(name: string): boolean {
  return name.startsWith('load-');
}

/**
 * Clients that keep working while brokers are restarted or replaced: idempotent and transactional producers, a consumer group and a share
 * group. {@link check} finds every record that was lost, duplicated or not processed.
 */
export class MixedLoad {
  readonly #cluster: Cluster;
  readonly #ledger = { topic: topics.ledger, partitions, history: new History() };
  readonly #jobs = { topic: topics.jobs, partitions, history: new History() };
  readonly #client: KafkaClient;
  readonly #producers: readonly IdempotentProducer[];
  readonly #transfers: readonly TransactionWriter[];
  readonly #workers: ShareWorkers;
  readonly #reader: GroupReader;

  constructor(clients: LoadClients, seed: number) {
    const random = new SeededRandom(seed);
    const { cluster } = clients;
    this.#cluster = cluster;
    this.#client = clients.createKafkaClient();
    this.#producers = [this.#ledger, this.#jobs].flatMap(({ topic, history }) =>
      Array.from({ length: partitions }, (_, partition) => {
        const stream = `${topic}-${partition}`;
        return new IdempotentProducer({ client: this.#client, history, topic, stream, partition, pauseMs, random: random.fork(stream) });
      }),
    );
    this.#transfers = ['load-first', 'load-second'].map((transactionalId) => {
      const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
      const settings = { topic: topics.transfers, partitions, transactionalId, timeoutMs: transactionTimeoutMs, createPartitioner };
      return new TransactionWriter({ kafka: clients.createKafkaJs(), ...settings });
    });
    const share = { ...this.#jobs, groupId: 'load-workers', workers: 2 };
    this.#workers = new ShareWorkers({ cluster, random: random.fork('share'), ...share });
    this.#reader = new GroupReader({ cluster, random: random.fork('group'), ...this.#ledger, groupId: 'load-readers' });
  }

  get acknowledged(): number {
    return this.#ledger.history.count('acknowledged') + this.#jobs.history.count('acknowledged');
  }

  get summary(): string {
    const transactions = this.#transfers.reduce((sum, { committed }) => sum + committed, 0);
    const failures = this.#transfers.flatMap((writer) => writer.failures);
    const replaced = failures.length === 0 ? '' : ` (${failures.length} producers replaced, the last one after ${failures.at(-1)})`;
    const repeated = this.#reader.repeated === 0 ? '' : `, ${this.#reader.repeated} delivered again to the consumer group`;
    return `${this.acknowledged} records, ${transactions} transactions${replaced}, ${this.#workers.accepted} shared records${repeated}`;
  }

  async start(): Promise<void> {
    for (const name of Object.values(topics)) await createTopic(this.#cluster, { name, partitions });
    await this.#client.refresh();
    await this.#workers.start();
    this.#reader.start();
    await this.resume();
  }

  /** Resumes writing after {@link check}. */
  async resume(): Promise<void> {
    for (const producer of this.#producers) producer.start();
    for (const writer of this.#transfers) await writer.start();
  }

  /** Prepares the load for a stop of all brokers: one transaction stays open. Before a clean stop, the consumer commits its offsets. */
  async expectStop({ isClean }: { isClean: boolean }): Promise<void> {
    await this.#transfers[0]!.hold();
    if (isClean) await this.#reader.stop();
  }

  /** Continues the open transaction, and the consumer exactly where it stopped. */
  expectStart({ isClean }: { isClean: boolean }): void {
    this.#transfers[0]!.release();
    if (isClean) this.#reader.start();
  }

  /** The longest time that each idempotent producer waited for an acknowledgement, in milliseconds. @param since performance.now() */
  pausesSince(since: number): number[] {
    const now = performance.now();
    const sends = [this.#ledger, this.#jobs].flatMap(({ history }) => history.sends.filter(({ outcome }) => outcome === 'acknowledged'));
    return Array.from(Map.groupBy(sends, ({ process }) => process).values(), (each) =>
      longestPause(
        each.map(({ acknowledgedAt }) => acknowledgedAt).sort((a, b) => a - b),
        since,
        now,
      ),
    );
  }

  /** Stops writing, and checks that every record exists once and was processed. @returns the problems found */
  async check(): Promise<string[]> {
    await Promise.all(this.#producers.map((producer) => producer.stop()));
    for (const producer of this.#producers) await producer.waitForResponses(checkTimeoutMs);
    await Promise.all(this.#transfers.map((writer) => writer.stop()));
    const problems = this.#producers.flatMap((producer) => producer.problems);
    for (const topic of [this.#ledger, this.#jobs]) problems.push(...(await readLogs(this.#client, topic)));
    for (const writer of this.#transfers) problems.push(...(await writer.check(this.#client)));
    const timeoutMs = problems.length > 0 ? 0 : checkTimeoutMs;
    for (const [{ topic, history }, consumers] of [[this.#jobs, this.#workers] as const, [this.#ledger, this.#reader] as const])
      problems.push(...(await consumers.catchUp(history.finalEnds, timeoutMs)), ...check(history).map((problem) => `${topic}: ${problem}`));
    return problems;
  }

  async close(): Promise<void> {
    await Promise.all([this.#workers.stop(), this.#reader.stop(), ...this.#transfers.map((writer) => writer.close())]);
    this.#client.close();
  }
}
