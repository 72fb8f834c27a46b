import { parseArgs } from 'node:util';
import {
  type BenchmarkedCluster,
  startApacheKafka,
  startApacheKafkaWithTls,
  startLiteBrokerWithTls,
  startLiteCluster,
} from '../benchmarked-clusters.ts';
import { formatNumber } from '../statistics.ts';
import { type LoadResult, runLoad } from './generator.ts';
import { BareServer, measureSyncedAppends, measureSyncedOverwrite } from './limits.ts';
import { canImitate, type LoadName, loads, prepareLoad } from './loads.ts';

const usage = `npm run benchmark load -- LOAD... [--seconds N] [--rounds N] [--brokers N] [--no-fsync] [--bare] [--disk] [--kafka | --bootstrap HOST:PORT [--pids N,N]]
Sends prepared requests to a new topic, and prints the rate and the brokers' CPU time per request, or per record for consumers.
Starts brokers from a fresh bundle. --kafka starts Apache Kafka instead. --bootstrap uses running brokers, and --pids names their processes.
--brokers is also the replication factor. --no-fsync sets flush.mode=os. --bare and --disk also measure the bare server and the disk.

${Object.entries(loads)
  .map(([name, { summary }]) => `  ${name.padEnd(10)}  ${summary}`)
  .join('\n')}`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '3' },
    brokers: { type: 'string', default: '1' },
    'no-fsync': { type: 'boolean' },
    bare: { type: 'boolean' },
    disk: { type: 'boolean' },
    kafka: { type: 'boolean' },
    bootstrap: { type: 'string' },
    pids: { type: 'string' },
    help: { type: 'boolean' },
  },
});
if (values.help || positionals.length === 0 || !positionals.every((name) => Object.hasOwn(loads, name))) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const [seconds, brokers] = [Number(values.seconds), Number(values.brokers)];
const topic = { replicationFactor: Math.min(3, brokers), ...(values['no-fsync'] && { configs: { 'flush.mode': 'os' } }) };
const [startOurs, startKafka] =
  brokers === 1 && positionals.includes('tls') ? [startLiteBrokerWithTls, startApacheKafkaWithTls] : [startLiteCluster, startApacheKafka];
const cluster: Omit<BenchmarkedCluster, 'startMs' | 'processes'> =
  values.bootstrap === undefined
    ? await (values.kafka ? startKafka : startOurs)(brokers)
    : { name: values.bootstrap, bootstrap: values.bootstrap, pids: values.pids?.split(',').map(Number) ?? [], stop: async () => {} };
const bare = values.bare ? await BareServer.start() : undefined;
try {
  for (const name of positionals as LoadName[]) {
    const sessions = await prepareLoad(name, cluster.bootstrap, topic, cluster.tls);
    const runBare = canImitate(name) ? await bare?.imitate(await prepareLoad(name, cluster.bootstrap, topic)) : undefined;
    for (let round = 0; round < Number(values.rounds); round++) {
      print(`${name}, ${cluster.name}`, await runLoad(sessions, cluster.pids, seconds));
      if (runBare !== undefined) print(`${name}, bare server`, await runBare(seconds));
    }
  }
} finally {
  bare?.stop();
  await cluster.stop();
}
if (values.disk) {
  const [{ mbPerSecond }, { p50Ms }] = [measureSyncedAppends(seconds), measureSyncedOverwrite(seconds)];
  console.log(`disk: ${formatNumber(mbPerSecond)} MB/s of synced appends, ${formatNumber(p50Ms)} ms for a synced overwrite`);
}

function print(label: string, { rate, mbPerSecond, cpuUs, generatorCpuUs, p50Ms, p99Ms }: LoadResult): void {
  const [perSecond, mb, cpu, own, p50, p99] = [rate, mbPerSecond, cpuUs, generatorCpuUs, p50Ms, p99Ms].map(formatNumber);
  console.log(`${label}: ${perSecond}/s, ${mb} MB/s, CPU ${cpuUs > 0 ? cpu : '?'} µs (generator ${own} µs), p50 ${p50} ms, p99 ${p99} ms`);
}
