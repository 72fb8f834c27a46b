import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildRecordBatch, type LogRecord } from '#protocol';
import { javaProgram } from '../../compatibility/clients/programs.ts';
import { check, type History, replayShareGroup } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { rethrowUnexpected } from '../../support/load/retry.ts';
import { collectOutput } from '../../support/processes.ts';
import { findUncounted, findWrongCounts } from './word-counts.ts';

export const topics = { input: 'lines', output: 'counts' } as const;
/** The share groups of StreamsAndWorkers.java. */
export const shareGroups = ['steady', 'stuck'];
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

/** Returns the committed records by partition. */
async function readTopic(client: KafkaClient, topic: string): Promise<LogRecord[][]> {
  const logs: LogRecord[][] = [];
  for (let partition = 0; partition < partitionCount; partition++) logs.push((await client.readCommitted(topic, partition)).records);
  return logs;
}

const linesOf = (logs: readonly LogRecord[][]) => logs.flat().map(({ value }) => String(value));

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
      String(history.sends.length),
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
   * Waits until all readers have processed the input so far, and some new input.
   * @returns the number of these input records, and the problems of the readers
   */
  async catchUp(): Promise<{ processed: number; problems: string[] }> {
    const history = this.#history;
    // The new input reuses the offsets of lost records.
    await sleep(2000);
    const logs = await readTopic(this.#client, topics.input);
    const [wanted, ends] = [linesOf(logs), logs.map(({ length }) => length)];
    for (const group of shareGroups) history.expectDrained(group, ends);
    for (const deadline = performance.now() + catchUpTimeoutMs; ; await sleep(500)) {
      const counts = await this.#readCounts();
      const uncounted = findUncounted(wanted, counts);
      const isBehind = uncounted.length > 0 || shareGroups.some((group) => replayShareGroup(history, group).unfinished.length > 0);
      if (isBehind && performance.now() < deadline && this.#java.exitCode === null) continue;
      // The other checkers run after the next restore, because the producer is still writing.
      const problems = check(history, ['share group']);
      if (uncounted.length > 0) problems.push(`Kafka Streams has not counted ${uncounted.slice(0, 10)} (${uncounted.length} in total)`);
      if (isBehind) problems.unshift(`the readers did not catch up. Output of Java:\n${this.#javaErrors().slice(-3000)}`);
      problems.push(...findWrongCounts(linesOf(await readTopic(this.#client, topics.input)), counts));
      return { processed: wanted.length, problems };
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
    const byWord = Map.groupBy((await readTopic(this.#client, topics.output)).flat(), ({ key }) => String(key));
    return new Map(Array.from(byWord, ([word, records]) => [word, records.map(({ value }) => Number(value))]));
  }

  #handleLine(line: string): void {
    const [group = '', event, , partition, offset] = line.split(' ');
    const range = { group, partition: Number(partition), first: Number(offset), last: Number(offset) };
    if (event === 'confirmed') this.#history.acknowledge(range, 'completed');
    if (event !== 'processed') return;
    this.#history.deliver(range);
    this.#history.acknowledge(range, 'sent');
  }

  /** Each record has a word of its own, and one that many records share. A failed record is not sent again. */
  async #send(): Promise<void> {
    const history = this.#history;
    for (; !this.#isStopped; await sleep(sendIntervalMs)) {
      const sequence = history.sends.length;
      const value = Buffer.from(`n${sequence} ${this.#sendsHang ? 'hang' : `w${sequence % 7}`}`);
      const batch = buildRecordBatch({ records: [{ key: Buffer.from(String(sequence)), value, timestamp: BigInt(Date.now()) }] });
      const partition = sequence % partitionCount;
      const send = history.send({ process: 'input', partition, values: [value], isOrdered: false });
      const result = await this.#client.produce(topics.input, partition, batch).catch(rethrowUnexpected);
      if (result?.errorCode === 'NONE') send.acknowledged(Number(result.baseOffset));
      else await this.#client.refresh().catch(() => {});
    }
  }
}
