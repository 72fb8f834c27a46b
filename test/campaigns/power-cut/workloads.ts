import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { commitAsNonMember } from '#admin';
import { committedOffsets, createTopic, isRetriableFailure } from '#client';
import { type Random, SeededRandom } from '#platform';
import { buildRecordBatch, isRetriable, KafkaError } from '#protocol';
import { check, History } from '../../support/history/index.ts';
import type { KafkaClient } from '../../support/kafka-client.ts';
import type { LoadClients } from '../../support/load/clients.ts';
import * as table from '../../support/load/key-writer.ts';
import { ensureTopic, untilRead } from '../../support/load/retry.ts';
import { TransactionWriter } from '../../support/load/transaction-writer.ts';
import { until } from '../../support/until.ts';
import { timeoutMs } from './powered-cluster.ts';

/** Clients that write until the power is cut, and check afterwards what the brokers have acknowledged to them. */
export interface Workload {
  /** What {@link acknowledged} counts, for progress lines. */
  readonly name: string;
  readonly acknowledged: number;
  /** Creates the topics. */
  prepare(): Promise<void>;
  start(): void | Promise<void>;
  /** Starts no new writes. May wait for the restart of the brokers, to complete the last write. */
  stop(): Promise<void>;
  /** @param isFull false if records that an earlier check has read may be skipped @returns the problems found */
  check(isFull: boolean): Promise<string[]>;
  close(): void | Promise<void>;
}

/** Sets and deletes keys of a topic that is compacted continuously. Each key must have its last acknowledged value. */
export class CompactedTable implements Workload {
  readonly name = 'keys';
  readonly #client: KafkaClient;
  readonly #writers: readonly table.KeyWriter[];

  constructor(clients: LoadClients, random: Random) {
    this.#client = clients.createKafkaClient();
    this.#writers = Array.from(
      { length: table.partitions },
      (_, index) => new table.KeyWriter(this.#client, index, new SeededRandom(random.below(1_000_000))),
    );
  }

  get acknowledged(): number {
    return this.#writers.reduce((sum, writer) => sum + writer.acknowledged, 0);
  }

  async prepare(): Promise<void> {
    await ensureTopic(this.#client, table.topic, table.partitions, table.topicConfigs);
  }

  start(): void {
    for (const writer of this.#writers) writer.start();
  }

  async stop(): Promise<void> {
    await Promise.all(this.#writers.map((writer) => writer.stop()));
  }

  async check(): Promise<string[]> {
    const problems = this.#writers.flatMap((writer) => writer.problems);
    for (const [partition, expected] of table.latestValuesByPartition(this.#writers.flatMap((writer) => writer.written)).entries()) {
      await waitUntilStable(this.#client, table.topic, partition);
      const compare = async () => {
        const { records } = await untilRead(this.#client, () => this.#client.readCommitted(table.topic, partition));
        return table.describeDifferences(`${table.topic}-${partition}`, expected, records);
      };
      // Read again after a difference, because a read that takes longer than delete.retention.ms may miss a tombstone.
      let differences = await compare();
      for (let retry = 0; retry < 4 && differences.length > 0; retry++) differences = await compare();
      problems.push(...differences);
    }
    return problems;
  }

  close(): void {
    this.#client.close();
  }
}

const transfers = { topic: 'transfers', partitions: 2 };

/** Commits and aborts transactions with kafkajs. Committed ones must be complete, and aborted ones invisible. */
export class Transactions implements Workload {
  readonly name = 'transactions';
  readonly #client: KafkaClient;
  readonly #writer: TransactionWriter;

  constructor(clients: LoadClients) {
    this.#client = clients.createKafkaClient();
    this.#writer = new TransactionWriter({
      ...transfers,
      kafka: clients.createKafkaJs(),
      createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
      transactionalId: 'transfers',
      timeoutMs: 900_000,
    });
  }

  get acknowledged(): number {
    return this.#writer.committed;
  }

  async prepare(): Promise<void> {
    await ensureTopic(this.#client, transfers.topic, transfers.partitions, { 'segment.ms': '500' });
  }

  start(): Promise<void> {
    return this.#writer.start();
  }

  stop(): Promise<void> {
    return this.#writer.stop();
  }

  async check(): Promise<string[]> {
    if (this.#writer.problems.length > 0) return this.#writer.problems;
    for (let partition = 0; partition < transfers.partitions; partition++) await waitUntilStable(this.#client, transfers.topic, partition);
    return this.#writer.check(this.#client);
  }

  async close(): Promise<void> {
    await this.#writer.close();
    this.#client.close();
  }
}

/** Waits until a read_committed consumer can read the whole partition. Markers are written after the response to EndTxn. */
async function waitUntilStable(client: KafkaClient, topic: string, partition: number): Promise<void> {
  const isStable = async () => {
    const end = await client.endOffset(topic, partition);
    return (await client.readCommitted(topic, partition, end)).lastStableOffset >= end;
  };
  await until(() => untilRead(client, isStable), { forMs: timeoutMs, details: () => `${topic}-${partition} has a hanging transaction` });
}

/** A workload that repeats one write. */
abstract class RepeatedWrite {
  acknowledged = 0;
  protected readonly clients: LoadClients;
  protected readonly client: KafkaClient;
  #isStopped = true;
  #running: Promise<void> = Promise.resolve();

  constructor(clients: LoadClients) {
    this.clients = clients;
    this.client = clients.createKafkaClient();
  }

  /** @throws a retriable error if the write was not acknowledged */
  protected abstract write(): Promise<void>;

  start(): void {
    this.#isStopped = false;
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  close(): void {
    this.client.close();
  }

  /** Writes one record to partition 0. @returns its offset @throws NetworkError, KafkaError */
  protected async produce(topic: string, value: string): Promise<bigint> {
    const batch = buildRecordBatch({ records: [{ value }], timestamp: Date.now() });
    const { errorCode, baseOffset } = await this.client.produce(topic, 0, batch);
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `cannot write to ${topic}`);
    return baseOffset;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.write();
        this.acknowledged++;
      } catch (error) {
        if (!isRetriableFailure(error) && !(error instanceof KafkaError && isRetriable(error.errorName))) throw error;
        await this.client.refresh().catch(() => {});
      }
      await sleep(5);
    }
  }
}

/** Commits increasing offsets. It takes turns with several groups, so that the retry of the last commit cannot hide lost commits. */
export class CommittedOffsets extends RepeatedWrite implements Workload {
  readonly name = 'offset commits';
  readonly #groups = Array.from({ length: 8 }, (_, index) => `group-${index}`);
  readonly #history = new History();

  async prepare(): Promise<void> {
    await createTopic(this.clients.cluster, { name: 'consumed', partitions: 1 });
  }

  protected async write(): Promise<void> {
    const [group, offset] = [this.#groups[this.acknowledged % this.#groups.length]!, BigInt(this.acknowledged)];
    await commitAsNonMember(this.clients.cluster, group, [{ topic: 'consumed', partition: 0, offset }]);
    this.#history.commit(group, 0, Number(offset));
  }

  async check(): Promise<string[]> {
    for (const group of this.#groups.slice(0, this.acknowledged))
      this.#history.storedOffsets(group, await committedOffsets(this.clients.cluster, group), 'after the cut');
    return check(this.#history);
  }
}

/** Creates topics, and writes one record to each. This first record also creates the files of the partition. */
export class NewTopics extends RepeatedWrite implements Workload {
  readonly name = 'topics';
  #attempts = 0;
  readonly #created: string[] = [];
  readonly #written: string[] = [];
  #checked = 0;

  async prepare(): Promise<void> {}

  protected async write(): Promise<void> {
    await sleep(100);
    const topic = `new-${this.#attempts++}`;
    const errorCode = await this.client.createTopic(topic, 1);
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `cannot create ${topic}`);
    this.#created.push(topic);
    await this.produce(topic, topic);
    this.#written.push(topic);
  }

  async check(isFull: boolean): Promise<string[]> {
    await untilRead(this.client, () => this.client.refresh());
    const lost = this.#created.filter((topic) => this.client.partitionsOf(topic).length === 0);
    if (lost.length > 0) return lost.map((topic) => `topic ${topic} was created but is lost`);
    const problems: string[] = [];
    for (const topic of this.#written.slice(isFull ? 0 : this.#checked)) {
      await waitUntilStable(this.client, topic, 0);
      const records = await untilRead(this.client, () => this.client.fetch(topic, 0, 0n));
      const values = records.map(({ value }) => value).join();
      if (values !== topic) problems.push(`${topic} must have one record with its name, but has [${values}]`);
    }
    this.#checked = this.#written.length;
    return problems;
  }
}

/** Writes to a topic with flush.mode=os. Its lost records prove that a cut drops the page cache. */
export class Control extends RepeatedWrite implements Workload {
  readonly name = 'records with flush.mode=os';
  /** Number of acknowledged records that all cuts together have lost. */
  lost = 0;
  /** Offsets that were acknowledged since the last check. */
  readonly #offsets: bigint[] = [];

  async prepare(): Promise<void> {
    await ensureTopic(this.client, 'control', 1, { 'flush.mode': 'os' });
  }

  protected async write(): Promise<void> {
    this.#offsets.push(await this.produce('control', 'may be lost'));
  }

  async check(): Promise<string[]> {
    const end = await untilRead(this.client, () => this.client.endOffset('control', 0));
    this.lost += this.#offsets.splice(0).filter((offset) => offset >= end).length;
    return [];
  }
}
