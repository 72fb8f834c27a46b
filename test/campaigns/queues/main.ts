import { parseArgs } from 'node:util';
import { startApacheKafka, startLiteCluster } from '../../../benchmarks/benchmarked-clusters.ts';
import { readProcessUsage } from '../../../benchmarks/usage.ts';
import { runQueue } from './run-queue.ts';

const usage = `usage: npm run campaign queues -- [--records 1000000] [--consumers 20] [--partitions 4] [--kafka] [--calm]
Sends records through a share group whose consumers release, reject and crash at random. Fails if a record is lost, delivered after it was
completed, or completed twice.
  --kafka  also measure Apache Kafka; needs npm run test:install
  --calm   consumers accept all records and never crash`;

const { values } = parseArgs({
  options: {
    records: { type: 'string', default: '1000000' },
    consumers: { type: 'string', default: '20' },
    partitions: { type: 'string', default: '4' },
    kafka: { type: 'boolean' },
    calm: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const records = Number(values.records);
const chances = values.calm ? { release: 0, reject: 0, crash: 0 } : { release: 0.01, reject: 0.005, crash: 0.005 };
for (const start of values.kafka ? [startLiteCluster, startApacheKafka] : [startLiteCluster]) {
  const cluster = await start(1);
  try {
    const [host, port] = cluster.bootstrap.split(':') as [string, string];
    const options = { records, workers: Number(values.consumers), partitions: Number(values.partitions), chances };
    const before = readProcessUsage(cluster.pids).cpuSeconds;
    const { counts, problems, seconds, unknown, exhausted } = await runQueue({ broker: { host, port: Number(port) }, ...options });
    const { cpuSeconds, residentMb } = readProcessUsage(cluster.pids);
    console.log(
      `${cluster.name}: ${(records / seconds).toFixed(0)} records/s (${seconds.toFixed(1)} s, ${(cpuSeconds - before).toFixed(1)} s CPU, ${residentMb.toFixed(0)} MB): ` +
        `${counts.accept} accepted, ${counts.reject} rejected, ${counts.redelivered} delivered again, ${exhausted} archived after their last ` +
        `delivery, ${unknown} without a response, ${counts.crashes} crashes`,
    );
    for (const problem of problems) console.log(`  PROBLEM: ${problem}`);
    if (problems.length > 0) process.exitCode = 1;
  } finally {
    await cluster.stop();
  }
}
process.exit();
