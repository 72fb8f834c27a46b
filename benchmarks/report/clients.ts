/** Loads of real clients, which use more CPU time than the brokers. */
import kafkajs from 'kafkajs';
import type { BenchmarkedCluster } from '../benchmarked-clusters.ts';
import { runProducerLoad } from '../producer-load.ts';
import { readProcessUsage } from '../usage.ts';
import type { Sample } from './results.ts';

const recordBytes = 100;

/** Runs Kafka's producer-perf. The rate excludes the first third of the records, because the producer's JVM has just started. */
export async function runJavaProducer(cluster: BenchmarkedCluster, topic: string, records: number): Promise<Sample> {
  const result = await runProducerLoad(cluster, { topic, records, recordBytes, warmupRecords: Math.round(records / 3) });
  return { rate: result.recordsPerSecond, cpuUs: (result.cpuPerGb * recordBytes) / 1000 };
}

/** Runs 50 loops that each await `send()` with one record, like the request handlers of an application. They share one producer. */
export async function runKafkaJs({ bootstrap, pids }: BenchmarkedCluster, topic: string, seconds: number): Promise<Sample> {
  const kafka = new kafkajs.Kafka({ brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  const send = () => producer.send({ topic, messages: [{ value: Buffer.alloc(recordBytes, 'x') }] });
  await producer.connect();
  try {
    await send();
    const [started, cpuBefore] = [performance.now(), readProcessUsage(pids).cpuSeconds];
    let records = 0;
    const loop = async () => {
      for (; performance.now() - started < seconds * 1000; records++) await send();
    };
    await Promise.all(Array.from({ length: 50 }, loop));
    const cpuSeconds = readProcessUsage(pids).cpuSeconds - cpuBefore;
    return { rate: (records * 1000) / (performance.now() - started), cpuUs: (cpuSeconds * 1e6) / records };
  } finally {
    await producer.disconnect();
  }
}
