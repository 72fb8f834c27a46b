import { parseArgs } from 'node:util';
import { thirdParty } from '../test/compatibility/clients/installed.ts';
import { formatMemoryPerBroker, startApacheKafka, startLiteCluster } from './benchmarked-clusters.ts';
import { type ProducerResult, runProducerLoad } from './producer-load.ts';
import { writeReport } from './report/main.ts';
import { fullMinutes } from './report/results.ts';
import { createSecuredSettings } from './secured.ts';
import { createTopic } from './topics.ts';

const usage = `npm run benchmark kafka -- [--records N] [--brokers 1,3] [--replication-factor N] [--rounds N] [--rate N] [--sizes 100,1000] [--secured] [--ours-only]
npm run benchmark kafka -- --report [--minutes N] [--compare-with COMMIT]
Runs Kafka's producer-perf (acks=all, idempotent) against these brokers and against Apache Kafka, alternating.
--secured uses TLS and SCRAM. --rate limits the records per second, to measure latency. The replication factor defaults to the number of brokers, at most 3.
--report measures everything and writes docs/operating/performance.md. It takes --minutes N (default: ${fullMinutes}), on an idle machine with Linux and 30 GB of disk space.
It compares the ratios with the results in the commit --compare-with (default: HEAD).
Needs Apache Kafka and other clients: npm run test:install`;

const { values } = parseArgs({
  options: {
    records: { type: 'string' },
    brokers: { type: 'string' },
    rounds: { type: 'string' },
    rate: { type: 'string' },
    sizes: { type: 'string' },
    'replication-factor': { type: 'string' },
    secured: { type: 'boolean' },
    'ours-only': { type: 'boolean' },
    report: { type: 'boolean' },
    minutes: { type: 'string', default: String(fullMinutes) },
    'compare-with': { type: 'string', default: 'HEAD' },
    help: { type: 'boolean' },
  },
});
if (values.help || thirdParty.kafkaTools === undefined) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
if (values.report) process.exit(await writeReport({ minutes: Number(values.minutes), compareWith: values['compare-with'] }));
const records = Number(values.records ?? 1_000_000);
const rounds = Number(values.rounds ?? 2);
const recordsPerSecond = Number(values.rate ?? -1);
const secured = values.secured ? await createSecuredSettings() : undefined;

for (const brokers of (values.brokers ?? '1,3').split(',').map(Number)) {
  const replicationFactor = Number(values['replication-factor'] ?? Math.min(3, brokers));
  const clusters = values['ours-only']
    ? [await startLiteCluster(brokers, secured)]
    : [await startLiteCluster(brokers, secured), await startApacheKafka(brokers, secured)];
  try {
    for (const cluster of clusters) {
      await new Promise((resolve) => setTimeout(resolve, 2000));
      console.log(
        `${cluster.name}, ${brokers} broker(s): first produce acknowledged ${cluster.startMs.toFixed(0)} ms after the start; ${formatMemoryPerBroker(cluster)} MB resident per broker, idle`,
      );
    }
    for (const size of (values.sizes ?? '100,1000').split(',').map(Number)) {
      const count = size === 100 ? records : Math.round(records / 4);
      const best = new Map<string, ProducerResult[]>();
      for (let round = 0; round < rounds; round++) {
        for (const cluster of clusters) {
          const topic = `perf-${size}-${round}`;
          await createTopic(cluster, { name: topic, partitions: 3, replicationFactor });
          const figures = await runProducerLoad(cluster, { topic, records: count, recordBytes: size, recordsPerSecond });
          best.set(cluster.name, [...(best.get(cluster.name) ?? []), figures]);
          console.log(
            `  ${cluster.name}: ${size} B records, round ${round + 1}: ${figures.recordsPerSecond.toFixed(0)} records/s, ${figures.mbPerSecond.toFixed(1)} MB/s, p99 ${figures.p99Ms} ms, ${figures.cpuPerGb.toFixed(1)} CPU s/GB`,
          );
        }
      }
      const [ours, kafka] = clusters.map(({ name }) => best.get(name)!.at(-1)!) as [ProducerResult, ProducerResult | undefined];
      if (kafka === undefined) continue;
      console.log(
        `${brokers} broker(s), replication factor ${replicationFactor}, ${size} B: throughput ${(ours.recordsPerSecond / kafka.recordsPerSecond).toFixed(2)} x Kafka's, CPU per GB ${(ours.cpuPerGb / kafka.cpuPerGb).toFixed(2)} x`,
      );
    }
    for (const cluster of clusters)
      console.log(`${cluster.name}, ${brokers} broker(s): ${formatMemoryPerBroker(cluster)} MB resident per broker after the load`);
  } finally {
    for (const cluster of clusters) await cluster.stop();
  }
}
