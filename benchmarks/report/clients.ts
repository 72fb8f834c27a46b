import type { BenchmarkedCluster } from '../benchmarked-clusters.ts';
import { runProducerLoad } from '../producer-load.ts';
import type { Sample } from './results.ts';

const recordBytes = 100;

/** Runs Kafka's producer-perf. The rate excludes the first third of the records, because the producer's JVM has just started. */
export async function runJavaProducer(cluster: BenchmarkedCluster, topic: string, records: number): Promise<Sample> {
  const result = await runProducerLoad(cluster, { topic, records, recordBytes, warmupRecords: Math.round(records / 3) });
  return { rate: result.recordsPerSecond, cpuUs: (result.cpuPerGb * recordBytes) / 1000 };
}
