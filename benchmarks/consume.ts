import { parseArgs } from 'node:util';
import { thirdParty } from '../test/compatibility/clients/installed.ts';
import { type BenchmarkedCluster, startApacheKafka, startLiteCluster } from './benchmarked-clusters.ts';
import { type ConsumedTopic, readAllRecords } from './consumer-load.ts';
import { runProducerLoad } from './producer-load.ts';
import { createTopic } from './topics.ts';

const usage = `npm run benchmark consume -- [--records N] [--size BYTES] [--rounds N]
Reads topics with three partitions from the start, from one of these brokers and from Apache Kafka, alternating.
Uses one connection, and fetches up to 1 MB per partition. The last round reads from the page cache, like all rounds of Kafka.
Needs Apache Kafka and other clients: npm run test:install`;

const { values } = parseArgs({
  options: { records: { type: 'string' }, size: { type: 'string' }, rounds: { type: 'string' }, help: { type: 'boolean' } },
});
if (values.help || thirdParty.kafkaTools === undefined) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const records = Number(values.records ?? 300_000);
const size = Number(values.size ?? 1000);
const rounds = Number(values.rounds ?? 4);
const topic = 'consumed';
const partitions = 3;

const clusters = [await startLiteCluster(1), await startApacheKafka(1)];
try {
  const filled: { cluster: BenchmarkedCluster; consumed: ConsumedTopic }[] = [];
  for (const cluster of clusters) filled.push({ cluster, consumed: await fillTopic(cluster) });
  for (let round = 0; round < rounds; round++) {
    const speeds: number[] = [];
    const costs: number[] = [];
    for (const { cluster, consumed } of filled) {
      const { recordsPerSecond, mbPerSecond, cpuPerGb } = await readAllRecords(cluster, consumed);
      speeds.push(mbPerSecond);
      costs.push(cpuPerGb);
      console.log(
        `  ${cluster.name}: round ${round + 1}: ${recordsPerSecond.toFixed(0)} records/s, ${mbPerSecond.toFixed(0)} MB/s, ${cpuPerGb.toFixed(2)} CPU s/GB`,
      );
    }
    console.log(`consume, ${size} B: throughput ${formatRatio(speeds)} x Kafka's, CPU per GB ${formatRatio(costs)} x`);
  }
} finally {
  for (const cluster of clusters) await cluster.stop();
}

function formatRatio([ours, theirs]: readonly number[]): string {
  return (ours! / theirs!).toFixed(2);
}

/** Creates the topic and fills it with records. */
async function fillTopic(cluster: BenchmarkedCluster): Promise<ConsumedTopic> {
  const id = await createTopic(cluster, { name: topic, partitions });
  await runProducerLoad(cluster, { topic, records, recordBytes: size });
  return { name: topic, id, partitions, records };
}
