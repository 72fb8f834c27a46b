import { join } from 'node:path';
import { NetworkError, nodePlatform, SeededRandom, silentLogger } from '#platform';
import { batchesIn, buildRecordBatch, isRetriable, KafkaError, type LogRecord, type RecordBatch } from '#protocol';
import { defaultLogConfig, LogDirectory, type PartitionLog } from '#storage';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';

const topic = 'table';
const partitions = 2;
const writerCount = 4;
const keysPerWriter = 40;
/** Settings with which brokers continuously roll and compact segments, and delete tombstones early. */
const brokerSettings = ['--config', 'log.cleaner.backoff.ms=50', '--config', 'log.retention.check.interval.ms=100'];
const topicConfigs = {
  'cleanup.policy': 'compact',
  'segment.ms': '150',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '300',
  'file.delete.delay.ms': '100',
};

export interface CompactedOptions {
  /** The number of kills. */
  readonly kills: number;
  readonly seed: number;
  progress(line: string): void;
}

export interface CompactedReport {
  readonly acknowledged: number;
  /** Number of records that remain after compaction, on all replicas together. */
  readonly left: number;
  readonly problems: readonly string[];
  readonly cluster: BrokerProcesses;
}

/**
 * Runs three brokers with a compacted topic, while clients set and delete its keys. Kills one broker at a time with kill -9. The broker
 * usually stays down for longer than delete.retention.ms. At the end, all consumers and the log files of all replicas must contain the last
 * written value of each key.
 */
export async function runCompacted({ kills, seed, progress }: CompactedOptions): Promise<CompactedReport> {
  const cluster = await BrokerProcesses.start(3, { args: brokerSettings });
  const random = new SeededRandom(seed);
  const client = new KafkaClient(cluster.bootstrap);
  try {
    const created = await client.createTopic(topic, partitions, topicConfigs);
    if (created !== 'NONE') throw new KafkaError(created, 'the topic was not created');
    const all = Array.from(
      { length: writerCount },
      (_, index) => new KeyWriter(client, index, random.fork(`writer ${index}`) as SeededRandom),
    );
    for (const writer of all) writer.start();
    for (let kill = 1; kill <= kills; kill++) {
      await sleep(200 + random.below(500));
      const id = cluster.ids[random.below(3)]!;
      await cluster.kill(id);
      const awayMs = 100 + random.below(1500);
      await sleep(awayMs);
      cluster.startBroker(id);
      await cluster.waitUntilReady([id]);
      progress(
        `kill ${kill}: broker ${id} was down for ${awayMs} ms, ${sum(all.map((writer) => writer.acknowledged))} records acknowledged`,
      );
    }
    await Promise.all(all.map((writer) => writer.stop()));
    await waitUntilReplicasInSync(client);
    // Wait until the last records can be compacted too.
    await sleep(1000);
    const problems = all.flatMap((writer) => writer.problems);
    const expected = latestValuesByPartition(all.flatMap((writer) => writer.written));
    for (let partition = 0; partition < partitions; partition++) {
      const { records } = await client.readCommitted(topic, partition);
      problems.push(...describeDifferences(`a reader of partition ${partition}`, expected[partition]!, records));
    }
    for (const id of cluster.ids) await cluster.kill(id, 'SIGTERM');
    let left = 0;
    for (const id of cluster.ids) {
      const replicas = await readRecordsFromFiles(cluster.dataDirectoryOf(id));
      for (const [partition, records] of replicas.entries()) {
        left += records.length;
        problems.push(...describeDifferences(`the replica of partition ${partition} on broker ${id}`, expected[partition]!, records));
      }
    }
    return { acknowledged: sum(all.map((writer) => writer.acknowledged)), left, problems, cluster };
  } catch (error) {
    await cluster.stop({ keep: true });
    throw new Error(`the crash test with seed ${seed} was aborted by an error. Its data is in ${cluster.directory}`, { cause: error });
  } finally {
    client.close();
  }
}

interface WrittenRecord {
  readonly partition: number;
  readonly key: string;
  readonly value: string | null;
}

/** A client that sets and deletes its own keys, one batch at a time. Sends each batch again until the broker responds. */
class KeyWriter {
  readonly #client: KafkaClient;
  readonly #index: number;
  readonly #random: SeededRandom;
  readonly written: WrittenRecord[] = [];
  readonly problems: string[] = [];
  acknowledged = 0;
  #sequence = 0;
  #values = 0;
  #isStopped = false;
  #running: Promise<void> = Promise.resolve();

  constructor(client: KafkaClient, index: number, random: SeededRandom) {
    this.#client = client;
    this.#index = index;
    this.#random = random;
  }

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    const partition = this.#index % partitions;
    const { producerId, producerEpoch } = await this.#untilResponse(() => this.#client.initProducerId());
    while (!this.#isStopped && this.problems.length === 0) {
      const batch = Array.from({ length: 1 + this.#random.below(20) }, () => this.#next(partition));
      const records = batch.map(({ key, value }) => ({ key, value }));
      const compression = this.#random.chance(0.5) ? 'zstd' : 'none';
      const bytes = buildRecordBatch({
        records,
        timestamp: Date.now(),
        producerId,
        producerEpoch,
        baseSequence: this.#sequence,
        compression,
      });
      await this.#untilResponse(() => this.#client.produce(topic, partition, bytes));
      this.#sequence += records.length;
      this.acknowledged += records.length;
      this.written.push(...batch);
    }
  }

  /** Chooses the next record. Some keys are updated repeatedly. Others are set once, and later deleted permanently. */
  #next(partition: number): WrittenRecord {
    const key = `${this.#index}-${this.#random.chance(0.8) ? this.#random.below(keysPerWriter) : `once-${this.#values >> 4}`}`;
    const value = this.#random.chance(0.3) ? null : `${this.#values++} ${'x'.repeat(this.#random.below(300))}`;
    return { partition, key, value };
  }

  async #untilResponse<EventualResponse extends { errorCode: string; errorMessage?: string | null }>(
    ask: () => Promise<EventualResponse>,
  ): Promise<EventualResponse> {
    for (;;) {
      try {
        const response = await ask();
        if (response.errorCode === 'NONE' || response.errorCode === 'DUPLICATE_SEQUENCE_NUMBER') return response;
        if (!isRetriable(response.errorCode as never)) {
          this.problems.push(`writer ${this.#index} got ${response.errorCode}: ${response.errorMessage}`);
          return response;
        }
      } catch (error) {
        if (!(error instanceof NetworkError) && !(error instanceof KafkaError)) throw error;
      }
      await sleep(30);
      await this.#client.refresh().catch(() => {});
    }
  }
}

/** The last written value of each key, by partition. */
function latestValuesByPartition(written: readonly WrittenRecord[]): Map<string, string>[] {
  return Array.from({ length: partitions }, (_, index) => latestValues(written.filter(({ partition }) => partition === index)));
}

function latestValues(records: readonly { key: Buffer | string | null; value: Buffer | string | null }[]): Map<string, string> {
  const table = new Map<string, string>();
  for (const { key, value } of records) {
    if (value === null) table.delete(String(key));
    else table.set(String(key), String(value));
  }
  return table;
}

function describeDifferences(source: string, expected: Map<string, string>, records: readonly LogRecord[]): string[] {
  const found = latestValues(records);
  const short = (value: string | undefined) => value?.split(' ')[0] ?? 'nothing';
  const wrong = [...expected].filter(([key, value]) => found.get(key) !== value);
  const undeleted = [...found.keys()].filter((key) => !expected.has(key));
  return [
    ...wrong.map(([key, value]) => `${source} has ${short(found.get(key))} for key ${key}, expected ${short(value)}`),
    ...undeleted.map((key) => `${source} has ${short(found.get(key))} for key ${key}, but the key was deleted`),
  ];
}

async function waitUntilReplicasInSync(client: KafkaClient): Promise<void> {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await sleep(50)) {
    await client.refresh();
    if (client.partitionsOf(topic).every(({ isr }) => isr.length === 3)) return;
  }
  throw new Error('not all replicas are in the ISR after one minute');
}

/** Reads the records of all partitions from the log files of a stopped broker. */
async function readRecordsFromFiles(data: string): Promise<LogRecord[][]> {
  const config = { ...defaultLogConfig, cleanupPolicy: ['compact'] as const };
  const platform = { ...nodePlatform({ log: silentLogger }), log: silentLogger };
  const directory = await LogDirectory.open({ platform, path: join(data), configFor: (name) => (name === topic ? config : undefined) });
  const records: LogRecord[][] = [];
  for (let partition = 0; partition < partitions; partition++)
    records.push(await readAllPartitions(directory.partition(topic, partition)!));
  await directory.close();
  return records;
}

async function readAllPartitions(log: PartitionLog): Promise<LogRecord[]> {
  const batches: RecordBatch[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset; offset = batches.at(-1)!.lastOffset + 1n) {
    batches.push(...batchesIn(Buffer.from(await log.read(offset, 1_000_000, log.logEndOffset))));
  }
  return batches.flatMap((batch) => (batch.isControl ? [] : [...batch.records()]));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
