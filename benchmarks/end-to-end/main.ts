import { parseArgs } from 'node:util';
import { thirdParty } from '../../test/compatibility/clients/installed.ts';
import { flushPageCache } from '../page-cache.ts';
import { formatNumber } from '../statistics.ts';
import { readProcessUsage } from '../usage.ts';
import { createApplicationTopic, deliveryRates, deliverySeconds, explainInvalidRun, runDelivery, runTransactions } from './loads.ts';
import { startSecureApacheKafka, startSecureLiteCluster } from './secure-clusters.ts';

const usage = `npm run benchmark end-to-end -- [--rates N,N] [--seconds N] [--warm-up-seconds N] [--transaction-seconds N] [--kafka]
Sends keyed JSON records through three secure brokers to a consumer group, and prints the latency from the planned send time.
Then measures transactions per second. Starts brokers from a fresh bundle. --kafka starts Apache Kafka instead.
Needs franz-go: npm run test:install`;

const { values } = parseArgs({
  options: {
    rates: { type: 'string', default: Object.values(deliveryRates).join() },
    seconds: { type: 'string', default: String(deliverySeconds) },
    'warm-up-seconds': { type: 'string', default: '15' },
    'transaction-seconds': { type: 'string', default: '5' },
    kafka: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});
if (values.help || thirdParty.franzBenchmark === undefined) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const rates = values.rates.split(',').map(Number);
const [warmupSeconds, transactionSeconds] = [Number(values['warm-up-seconds']), Number(values['transaction-seconds'])];

await using cleanup = new AsyncDisposableStack();
const cluster = await (values.kafka ? startSecureApacheKafka : startSecureLiteCluster)(cleanup);
await createApplicationTopic(cluster);
console.log(`${cluster.name}: processes ${cluster.pids.join(', ')}, data in ${cluster.directory}`);
await flushPageCache();
if (warmupSeconds > 0) await runDelivery(cluster, Math.max(...rates), warmupSeconds);
for (const rate of rates) {
  const [started, cpuBefore] = [process.uptime(), readProcessUsage(cluster.pids).cpuSeconds];
  const result = await runDelivery(cluster, rate, Number(values.seconds));
  const cores = (readProcessUsage(cluster.pids).cpuSeconds - cpuBefore) / (process.uptime() - started);
  const [p50, p99, p999] = [result.p50Ms, result.p99Ms, result.p999Ms].map(formatNumber);
  console.log(`${formatNumber(rate)} records/s: p50 ${p50} ms, p99 ${p99} ms, p99.9 ${p999} ms, brokers use ${formatNumber(cores)} cores`);
  console.log(`  segments: ${result.rolledSegments} rolled, ${result.deletedSegments} deleted`);
  console.log(`  worst latency of each second, in ms: ${result.worstMs.map(Math.round).join(' ')}`);
  const problem = explainInvalidRun(result, rate);
  if (problem !== undefined) console.log(`  the report would reject this run: the brokers ${problem}`);
}
if (transactionSeconds > 0) console.log(`transactions: ${formatNumber((await runTransactions(cluster, transactionSeconds)).rate)}/s`);
