import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { NetworkError } from '#platform';
import { buildRecordBatch, KafkaError, type LogRecord } from '#protocol';
import { javaProgram } from '../../compatibility/clients/programs.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { collectOutput } from '../../support/processes.ts';
import { findUnprocessed, findWrongCounts, type History, type InputRecord, noteDelivery, type ShareGroup } from './history.ts';

export const topics = { input: 'lines', output: 'counts' } as const;
export const partitionCount = 3;
export const clients = javaProgram('Kafka Streams', 'StreamsAndWorkers');

const sendIntervalMs = 100;
const catchUpTimeoutMs = 180_000;
const streamsSettings = {
  'replication.factor': -1,
  'num.stream.threads': 1,
  'commit.interval.ms': 300,
  'producer.transaction.timeout.ms': 60_000,
  // Delete records of the repartition topic between all restore points.
  'repartition.purge.interval.ms': 2000,
};

export async function readInput(client: KafkaClient): Promise<InputRecord[]> {
  return (await readTopic(client, topics.input)).map(({ key, value }) => ({ sequence: Number(key), line: String(value) }));
}

async function readTopic(client: KafkaClient, topic: string): Promise<LogRecord[]> {
  const records: LogRecord[] = [];
  for (let partition = 0; partition < partitionCount; partition++) records.push(...(await client.readCommitted(topic, partition)).records);
  return records;
}

/** A steady input, and one JVM with Kafka Streams and the share groups. Streams starts with an empty state directory. */
export class Workload {
  readonly startedAt = performance.now();
  readonly #history: History;
  readonly #client: KafkaClient;
  readonly #directory = mkdtempSync(join(tmpdir(), 'kafka-lite-streams-'));
  readonly #java: ChildProcess;
  readonly #javaClosed: Promise<unknown>;
  readonly #javaErrors: () => string;
  readonly #sending: Promise<void>;
  #sendsHang = false;
  #isStopped = false;

  constructor(bootstrap: string, history: History) {
    this.#history = history;
    this.#client = new KafkaClient(bootstrap);
    const settings = Object.entries(streamsSettings).map(([name, value]) => `${name}=${value}`);
    const args = [
      String(history.nextSequence),
      bootstrap,
      'words',
      topics.input,
      topics.output,
      join(this.#directory, 'state'),
      ...settings,
    ];
    // A killed JVM leaves the library of RocksDB in its temporary directory.
    const options = [
      `-Djava.io.tmpdir=${this.#directory}`,
      '-XX:-UsePerfData',
      '-XX:+UnlockDiagnosticVMOptions',
      '-XX:-BytecodeVerificationRemote',
    ];
    this.#java = spawn(clients!.command, [...options, ...clients!.before, ...args]);
    this.#javaClosed = once(this.#java, 'close');
    this.#javaErrors = collectOutput(this.#java, 'stderr');
    createInterface(this.#java.stdout!).on('line', (line) => this.#handleLine(line));
    this.#sending = this.#send();
  }

  /**
   * Waits until all readers have processed the input so far, and some new input. Adds wrong output to the problems of the history.
   * @returns the number of input records that all readers have processed
   */
  async catchUp(): Promise<number> {
    const history = this.#history;
    // The new input reuses the offsets of lost records.
    await sleep(2000);
    const wanted = await readInput(this.#client);
    for (const deadline = performance.now() + catchUpTimeoutMs; ; await sleep(500)) {
      const counts = await this.#readCounts();
      const unprocessed = findUnprocessed(history, wanted, counts);
      const hasFailed = performance.now() > deadline || this.#java.exitCode !== null;
      if (unprocessed.length > 0 && !hasFailed) continue;
      if (unprocessed.length > 0) history.problems.push(...unprocessed, `output of Java:\n${this.#javaErrors().slice(-3000)}`);
      history.problems.push(...findWrongCounts(await readInput(this.#client), counts));
      return wanted.length;
    }
  }

  /** Makes the worker of the group `stuck` hang, so that the next restore point has records that it has never processed. */
  hangWorker(): void {
    this.#sendsHang = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    this.#java.kill('SIGKILL');
    await Promise.all([this.#javaClosed, this.#sending]);
    this.#client.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #readCounts(): Promise<Map<string, number[]>> {
    const byWord = Map.groupBy(await readTopic(this.#client, topics.output), ({ key }) => String(key));
    return new Map(Array.from(byWord, ([word, records]) => [word, records.map(({ value }) => Number(value))]));
  }

  #handleLine(line: string): void {
    const [group, event, sequence] = line.split(' ') as [ShareGroup, string?, string?];
    if (event === 'processed') noteDelivery(this.#history, group, Number(sequence));
    if (event === 'confirmed') this.#history.confirmedAt[group].set(Number(sequence), performance.now());
  }

  /** Each record has a word of its own, and one that many records share. A failed record is not sent again. */
  async #send(): Promise<void> {
    const history = this.#history;
    for (; !this.#isStopped; await sleep(sendIntervalMs)) {
      const sequence = history.nextSequence++;
      const value = Buffer.from(`n${sequence} ${this.#sendsHang ? 'hang' : `w${sequence % 7}`}`);
      const batch = buildRecordBatch({ records: [{ key: Buffer.from(String(sequence)), value, timestamp: BigInt(Date.now()) }] });
      const sentAt = performance.now();
      history.input.set(sequence, { sentAt });
      const result = await this.#client.produce(topics.input, sequence % partitionCount, batch).catch((error: unknown) => {
        if (!(error instanceof NetworkError || error instanceof KafkaError)) throw error;
      });
      if (result?.errorCode === 'NONE') history.input.set(sequence, { sentAt, acknowledgedAt: performance.now() });
      else await this.#client.refresh().catch(() => {});
    }
  }
}
