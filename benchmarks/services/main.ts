import { parseArgs } from 'node:util';
import { chooseClients, runTests } from '../../test/campaigns/services/clients.ts';
import { startApacheKafka } from '../benchmarked-clusters.ts';
import { formatNumber, medianOf } from '../statistics.ts';
import { measureSteps, type StepTimes } from './steps.ts';
import { measureIdleConsumers, type RunningCluster, startTestCluster } from './test-cluster.ts';

const usage = `usage: npm run benchmark services -- [CLIENT...] [--rounds 3] [--idle-seconds 5]
Measures one test of a service with each client, on one broker of a test cluster and of Apache Kafka. Needs npm run test:install.
On a test cluster, a test includes the reset. On Apache Kafka, each start of the service gets new topics, and nothing is reset.`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '3' }, 'idle-seconds': { type: 'string', default: '5' }, help: { type: 'boolean' } },
});
if (values.help) {
  console.log(usage);
  process.exit(0);
}
process.env['KAFKAJS_LOG_LEVEL'] = 'nothing';
const clients = chooseClients(positionals);
const rounds = Number(values.rounds);

const columns: readonly [keyof StepTimes, string][] = [
  ['perTest', 'test with start and stop'],
  ['running', 'test with a running service'],
  ['firstJoin', 'first join'],
  ['secondMember', 'second member'],
  ['newTopic', 'first join with a new topic'],
  ['leave', 'leave'],
];

async function measureClients(cluster: RunningCluster): Promise<Map<string, StepTimes>> {
  const times = new Map<string, StepTimes>();
  try {
    for (const client of clients) {
      console.error(`${cluster.name}: ${client}`);
      times.set(client, await measureSteps(cluster, client, rounds));
    }
    return times;
  } finally {
    await cluster.stop();
  }
}

/** Omits the first test, because it has no reset. */
async function measureWithReset(client: string, start: 'once' | 'per test'): Promise<number> {
  return medianOf((await runTests({ client, start, brokers: 1, count: 1 + (start === 'once' ? 3 : 2) * rounds })).slice(1));
}

const printRow = (...cells: readonly string[]) => console.log(`| ${cells.join(' | ')} |`);
const formatMs = (ms: number | undefined) => (ms === undefined ? '-' : formatNumber(Math.round(ms)));

function printHead(title: string, ...names: readonly string[]): void {
  console.log(`\n${title}\n`);
  printRow(...names);
  console.log(`|${'---|'.repeat(names.length)}`);
}

const onTestCluster = await measureClients(await startTestCluster(1));
const onKafka = await measureClients(await startApacheKafka(1));
printHead('Milliseconds on a test cluster / on Apache Kafka, with one broker:', 'client', ...columns.map(([, name]) => name));
for (const client of clients) {
  const withReset = { perTest: await measureWithReset(client, 'per test'), running: await measureWithReset(client, 'once') };
  const both = [{ ...onTestCluster.get(client)!, ...withReset }, onKafka.get(client)!];
  printRow(client, ...columns.map(([step]) => both.map((times) => formatMs(times[step])).join(' / ')));
}

printHead('Share of a core for a test cluster with ten idle consumers:', 'brokers', 'classic groups', 'consumer groups (KIP-848)');
for (const brokers of [1, 3]) {
  const measure = async (protocol: 'classic' | 'consumer') =>
    `${(await measureIdleConsumers(brokers, protocol, Number(values['idle-seconds']))).toFixed(1)} %`;
  printRow(String(brokers), await measure('classic'), await measure('consumer'));
}
