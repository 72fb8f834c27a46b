import { join } from 'node:path';
import { nodePlatform, SeededRandom, silentLogger } from '#platform';
import { batchesIn, KafkaError, type LogRecord, type RecordBatch } from '#protocol';
import { defaultLogConfig, LogDirectory, type PartitionLog } from '#storage';
import { readBatches } from '#storage/testing.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import {
  brokerSettings,
  describeDifferences,
  KeyWriter,
  latestValuesByPartition,
  partitions,
  topic,
  topicConfigs,
} from '../../support/load/key-writer.ts';

const writerCount = 4;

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
    batches.push(...batchesIn(Buffer.from(await readBatches(log, offset, 1_000_000, log.logEndOffset))));
  }
  return batches.flatMap((batch) => (batch.isControl ? [] : [...batch.records()]));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
