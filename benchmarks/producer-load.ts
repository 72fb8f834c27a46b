import { runSuccessfully } from '../test/support/processes.ts';
import { type BenchmarkedCluster, kafkaTool } from './benchmarked-clusters.ts';
import { flushPageCache } from './page-cache.ts';
import { readProcessUsage } from './usage.ts';

export interface ProducerLoad {
  readonly topic: string;
  readonly records: number;
  /** Size of each record's value. The values are random letters. */
  readonly recordBytes: number;
  /** Limits the rate, to measure latency. */
  readonly recordsPerSecond?: number;
  /** Leaves the first records out of rate and latency. They are sent while the JVM of the producer still compiles its code. */
  readonly warmupRecords?: number;
}

export interface ProducerResult {
  readonly recordsPerSecond: number;
  readonly mbPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** CPU seconds of all brokers per GB of values. */
  readonly cpuPerGb: number;
}

/** Runs Kafka's producer-perf with acks=all and idempotence against an existing topic. */
export async function runProducerLoad(cluster: BenchmarkedCluster, load: ProducerLoad): Promise<ProducerResult> {
  const { topic, records, recordBytes, recordsPerSecond = -1, warmupRecords = 0 } = load;
  const { command, args } = kafkaTool('org.apache.kafka.tools.ProducerPerformance', [
    ...['--topic', topic, '--num-records', `${records}`, '--record-size', `${recordBytes}`],
    ...['--throughput', `${recordsPerSecond}`, '--warmup-records', `${warmupRecords}`],
    ...['--producer-props', `bootstrap.servers=${cluster.bootstrap}`, 'acks=all', 'enable.idempotence=true'],
  ]);
  await flushPageCache();
  const before = readProcessUsage(cluster.pids).cpuSeconds;
  const printed = await runSuccessfully(command, args, { timeoutMs: 600_000 });
  const cpuSeconds = readProcessUsage(cluster.pids).cpuSeconds - before;
  return { ...parseSummary(printed), cpuPerGb: cpuSeconds / ((records * recordBytes) / 1e9) };
}

/** Parses the last line of producer-perf. It excludes the warm-up, if there was one. */
function parseSummary(printed: string): Omit<ProducerResult, 'cpuPerGb'> {
  const last = printed.trim().split('\n').at(-1)!;
  const value = (pattern: RegExp) => {
    const found = pattern.exec(last)?.[1];
    if (found === undefined) throw new Error(`producer-perf printed no summary:\n${printed.slice(-2000)}`);
    return Number(found);
  };
  return {
    recordsPerSecond: value(/([\d.]+) records\/sec/),
    mbPerSecond: value(/\(([\d.]+) MB\/sec\)/),
    p50Ms: value(/(\d+) ms 50th/),
    p99Ms: value(/(\d+) ms 99th/),
  };
}
