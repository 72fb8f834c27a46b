import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { goProgram, javaProgram, type Program } from '../../compatibility/clients/programs.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaProcesses } from '../../support/kafka-processes.ts';
import { SlowDisks } from '../../support/slow-disks.ts';
import { startBusyProcess } from './busy-process.ts';
import { runCampaign } from './campaign.ts';
import { type Brokers, waitTimeoutMs } from './operator.ts';

const usage = `usage: npm run campaign small-servers -- [--kafka] [--partitions 1000] [--sync-ms 40] [--busy N]
Does an operator's ordinary work on three brokers with slow disks and little CPU, while sarama and Java write.
Checks that no record is lost and no leader steps down, and prints the longest wait of a quiet topic.
  --kafka          run Apache Kafka instead, and only report
  --partitions N   number of partitions of the new topic (1000)
  --sync-ms N      time that is added to each fsync (40)
  --busy N         number of busy processes (one per core)`;

const { values } = parseArgs({
  options: {
    kafka: { type: 'boolean', default: false },
    partitions: { type: 'string', default: '1000' },
    'sync-ms': { type: 'string', default: '40' },
    busy: { type: 'string', default: String(availableParallelism()) },
    help: { type: 'boolean' },
  },
});
const [partitions, syncMs, busy] = [Number(values.partitions), Number(values['sync-ms']), Number(values.busy)];
if (values.help || ![partitions - 1, syncMs, busy].every((number) => Number.isInteger(number) && number >= 0)) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}
const [java, sarama] = [javaProgram('Java', 'PlainProducer'), goProgram('sarama', 'saramaPlain')];
if (java === undefined || sarama === undefined) {
  console.error("not installed: Apache Kafka's clients or sarama. Run npm run test:install -- system java go.");
  process.exit(2);
}

async function prepareBrokers(directory: string): Promise<Brokers> {
  const disks = await SlowDisks.build(directory, syncMs);
  const env = (id: number) => disks.attach(id);
  if (!values.kafka) return BrokerProcesses.prepare(3, { directory, logsToFiles: true, launch: (id) => ({ nodeArgs: [], env: env(id) }) });
  const kafka = await KafkaProcesses.prepare(3, { directory, env });
  await kafka.format();
  return kafka;
}

async function run(directory: string, programs: { java: Program; sarama: Program }, signal: AbortSignal): Promise<string[]> {
  await using cleanup = new AsyncDisposableStack();
  const brokers = await prepareBrokers(directory);
  cleanup.defer(() => brokers.stop({ keep: true }));
  signal.throwIfAborted();
  for (const id of brokers.ids) brokers.startBroker(id);
  const work = async () => {
    await (brokers instanceof BrokerProcesses ? brokers.waitUntilInSync() : brokers.waitUntilReady(brokers.ids, waitTimeoutMs));
    signal.throwIfAborted();
    for (let count = 0; count < busy; count++) cleanup.use(startBusyProcess());
    return runCampaign({ brokers, partitions, ...programs, stopsAtHarm: !values.kafka, signal, cleanup });
  };
  // Do not wait for the work after Ctrl-C, because a request may hang for a long time.
  return await Promise.race([work(), once(signal, 'abort').then(() => [])]);
}

const interrupt = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => interrupt.abort());
const directory = mkdtempSync(join(tmpdir(), 'small-servers-'));
console.log(
  `${values.kafka ? 'Apache Kafka' : 'kafka-lite-cluster'}: ${partitions} partitions, fsyncs of ${syncMs} ms, ${busy} busy processes`,
);
const problems = await run(directory, { java, sarama }, interrupt.signal).catch((error: unknown) => [
  error instanceof SuppressedError ? `${error.suppressed}\n${error.error}` : String(error),
]);
if (interrupt.signal.aborted) {
  rmSync(directory, { recursive: true, force: true });
  process.exit(130);
}
for (const problem of problems) console.log(problem);
const hasFailed = problems.length > 0 && !values.kafka;
if (hasFailed) console.log(`the logs and the data are in ${directory}\nFAILED`);
else {
  rmSync(directory, { recursive: true, force: true });
  console.log(values.kafka ? `finished, with ${problems.length} findings` : 'passed');
}
process.exit(hasFailed ? 1 : 0);
