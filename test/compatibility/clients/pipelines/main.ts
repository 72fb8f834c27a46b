import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { BrokerProcesses } from '../../../support/broker-processes.ts';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { TopicReader } from '../chain/topic-reader.ts';
import { missingPrograms, thirdParty } from '../installed.ts';
import type { Program } from '../programs.ts';
import { CopierProcess, KeyWriterProcess } from '../transactions/copier.ts';
import { transactionalPrograms } from '../transactions/programs.ts';
import { clients } from '../versions/clients.ts';
import { installJavaProgram } from '../versions/install.ts';

const usage = `usage: npm run campaign pipelines -- [--restarts 20] [--keep]
Runs exactly-once pipelines with Java 3.6, the newest Java client, librdkafka and kafkajs, at default settings, while three brokers go through
rolling restarts. Exits with 0 if no client gets a fatal error, and each output topic has each record exactly once.
Needs npm run test:install, and downloads the Java clients.
  --restarts N  number of rolling restarts; each restarts all three brokers (20)
  --keep        keep the brokers' logs and data even if the run passes`;

const partitions = 3;
/** A Java client that ends its producer if TxnOffsetCommit returns a retriable error that it does not expect. */
const oldJavaVersion = '3.6.2';
/** The time after which the run fails if a pipeline copies nothing. It exceeds the clients' default timeouts. */
const stuckMs = 180_000;

interface Pipeline {
  readonly client: string;
  readonly copier: CopierProcess;
  readonly output: TopicReader;
}

const { values } = parseArgs({
  options: { restarts: { type: 'string', default: '20' }, keep: { type: 'boolean', default: false }, help: { type: 'boolean' } },
});
const restarts = Number(values.restarts);
if (values.help) console.log(usage);
else if (!Number.isSafeInteger(restarts) || restarts < 0) exitWithAdvice(usage);
else if (thirdParty.python === undefined || thirdParty.javaPrograms === undefined) exitWithAdvice(missingPrograms().join('\n'));
else process.exit((await run(await installPrograms())) ? 0 : 1);

function exitWithAdvice(advice: string): void {
  console.error(advice);
  process.exitCode = 2;
}

/** @returns the programs of the pipelines. The first has the newest Java client */
async function installPrograms(): Promise<Program[]> {
  const newest = clients.find(({ id }) => id === 'java')!.versions.at(-1)!;
  return [
    await installJavaProgram('TransactionalProgram', newest),
    await installJavaProgram('TransactionalProgram', oldJavaVersion),
    ...transactionalPrograms.filter(({ client }) => client === 'confluent-kafka' || client === 'kafkajs'),
  ];
}

/** @returns whether the run has passed */
async function run(programs: readonly Program[]): Promise<boolean> {
  const brokers = await BrokerProcesses.start(3, { logsToFiles: true });
  const { bootstrap } = brokers;
  using client = new KafkaClient(bootstrap);
  const input = new TopicReader(client, 'input', partitions);
  const endless = { records: 2 ** 30, rate: 30, transactionalId: 'writer', timeoutMs: 60_000 };
  const writer = new KeyWriterProcess(programs[0]!, { bootstrap, topic: input.topic, partitions, ...endless });
  const pipelines = programs.map((program, index): Pipeline => {
    const name = `output-${index}`;
    const options = { bootstrap, source: input.topic, target: name, group: name, transactionalId: name, partitions };
    const copier = new CopierProcess(program, { ...options, copies: 1, abortEvery: 0, timeoutMs: 'defaults' });
    return { client: program.client, copier, output: new TopicReader(client, name, partitions) };
  });
  const processes = [writer, ...pipelines.map(({ copier }) => copier)];
  const stopAll = async (keep: boolean) => {
    await Promise.all(processes.map((each) => each.stop('SIGKILL')));
    if (keep) console.log(`the logs and the data are in ${brokers.directory}`);
    await brokers.stop({ keep });
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => void stopAll(false).finally(() => process.exit(130)));

  let hasPassed = false;
  try {
    for (const { topic } of [input, ...pipelines.map(({ output }) => output)]) await client.createTopic(topic, partitions);
    for (const each of processes) each.start();
    const started = performance.now();
    await waitUntilCopied(input, pipelines, 1);
    for (let done = 0; done < restarts && processes.flatMap(fatalErrorsOf).length === 0;) {
      for (const id of brokers.ids) {
        await restart(brokers, id);
        // Wait for new records, so that each restart meets pipelines that are at work.
        await input.read();
        await waitUntilCopied(input, pipelines, input.count + 1);
      }
      console.log(`${((performance.now() - started) / 1000).toFixed(0)} s: ${++done} rolling restarts, ${input.count} records`);
    }
    await writer.stop('SIGKILL');
    await waitUntilCopied(input, pipelines, 'all');
    await Promise.all(pipelines.map(({ copier }) => copier.stop()));
    // Read once more, to find duplicates that were written last.
    for (const { output } of pipelines) await output.read();
    hasPassed = pipelines.map((pipeline) => report(pipeline, input.count)).every(Boolean) && writer.failures.length === 0;
  } finally {
    for (const failure of processes.flatMap((each) => fatalErrorsOf(each).slice(0, 1))) console.log(`a client has exited:\n${failure}`);
    await stopAll(values.keep || !hasPassed);
  }
  console.log(hasPassed ? 'no client got a fatal error, and each record was copied exactly once' : 'FAILED');
  return hasPassed;
}

/** Restarts a broker as docs/operating/upgrade.md says. */
async function restart(brokers: BrokerProcesses, id: number): Promise<void> {
  await brokers.waitUntilInSync();
  const response = await fetch(brokers.url(id, '/readyz/safe-to-stop?wait=60s'));
  const reason = await response.text();
  if (!response.ok) throw new Error(`broker ${id} is not safe to stop: ${reason}`);
  await brokers.kill(id, 'SIGTERM');
  brokers.startBroker(id);
  await brokers.waitUntilReady([id]);
}

/** Waits until each pipeline has copied this many records. With 'all', the input must also have stopped growing. */
async function waitUntilCopied(input: TopicReader, pipelines: readonly Pipeline[], count: number | 'all'): Promise<void> {
  for (const deadline = performance.now() + stuckMs; ;) {
    const before = input.count;
    await sleep(count === 'all' ? 1000 : 200);
    await Promise.all([input, ...pipelines.map(({ output }) => output)].map((reader) => reader.read()));
    const behind = pipelines.filter(({ output }) => output.count < (count === 'all' ? input.count : count));
    if (behind.length === 0 && (count !== 'all' || input.count === before)) return;
    if (performance.now() > deadline) {
      for (const pipeline of behind) report(pipeline, input.count);
      throw new Error(`records are lost, or these pipelines are stuck: ${behind.map(({ client }) => client).join(', ')}`);
    }
  }
}

/**
 * Returns the output of each exit of a program, except after a hang of librdkafka. Its send_offsets_to_transaction hangs without an error
 * if the group coordinator leaves the metadata (librdkafka issue 5511). The program then exits, and is started again.
 */
function fatalErrorsOf({ failures }: { readonly failures: readonly string[] }): string[] {
  return failures.filter((output) => !/^Timeout \(.*line \d+ in send_offsets$/ms.test(output));
}

/** Prints the result of a pipeline. @returns whether it has passed */
function report({ client, copier, output }: Pipeline, records: number): boolean {
  const fatal = fatalErrorsOf(copier).length;
  const { missing, twice, outOfOrder } = output.faults(records);
  const faults = `${missing.length} missing, ${twice.length} duplicated, ${outOfOrder.length} out of order`;
  console.log(`${client}: ${fatal} fatal errors, ${copier.failures.length - fatal} hangs; of ${records} records ${faults}`);
  return fatal + missing.length + twice.length + outOfOrder.length === 0;
}
