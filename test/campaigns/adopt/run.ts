import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readdirSync, readFileSync, watch, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { mainFile } from '#cli/testing.ts';
import { type Cluster, newIdentity, Producer } from '#client';
import { Transactions } from '#client/producer/transactions.ts';
import { parseProperties } from '#text';
import { installKafka } from '../../compatibility/clients/versions/install.ts';
import { KafkaProcesses } from '../../support/kafka-processes.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { untilRead } from '../../support/load/retry.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { createOneOfEverything, createUsableTopic } from '../graduate/create-everything.ts';
import { batchesOf, compareInventories, takeInventory } from '../graduate/inventory.ts';

export interface Run {
  /** The release of Apache Kafka that writes the data. By default, the newest. */
  readonly release?: string;
  readonly brokers: number;
  /** The release whose metadata.version the cluster gets when it is formatted. */
  readonly level?: string;
  /** Whether metadata.version is raised later, so that the old level is only at the start of the log. */
  readonly isRaised?: boolean;
  readonly hasSnapshots?: boolean;
  /** Whether both programs start with the same settings, as in a Compose file. */
  readonly keepsSettings?: boolean;
  /** The release that gets the data after `graduate`. By default, the newest. */
  readonly returnsTo?: string;
}

const timeoutMs = 300_000;
const controllerListener = 'QUORUM';
const properties = {
  'broker.session.timeout.ms': 30_000,
  'log.cleaner.backoff.ms': 200,
  'log.cleaner.dedupe.buffer.size': 2 ** 21,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 3,
  'transaction.state.log.replication.factor': 1,
  'transaction.state.log.min.isr': 1,
};

/** Moves a cluster of Apache Kafka to kafka-lite-cluster and back. @throws if anything is lost or changed */
export async function moveAndReturn(run: Run, progress: (line: string) => void): Promise<void> {
  const kafka = await KafkaProcesses.prepare(run.brokers, {
    heap: '256m',
    startMs: timeoutMs,
    properties: {
      ...properties,
      'default.replication.factor': run.brokers,
      ...(run.hasSnapshots && { 'metadata.log.max.record.bytes.between.snapshots': 1000 }),
    },
    formatArgs: run.level === undefined ? [] : ['--release-version', run.level],
  });
  const newest = kafka.classpath;
  const own: ChildProcess[] = [];
  process.on('exit', () => {
    for (const child of own) child.kill('SIGKILL');
    for (const id of kafka.ids) void kafka.kill(id);
  });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => kafka.stop());
  cleanup.defer(() => stop(own, 'SIGKILL'));
  const clients = await LoadClients.connect(kafka.bootstrap, undefined);
  const client = clients.createKafkaClient();
  cleanup.defer(() => clients.close());
  cleanup.defer(() => client.close());
  const { cluster } = clients;
  const startKafka = async (classpath: string) => {
    kafka.classpath = classpath;
    for (const id of kafka.ids) kafka.startBroker(id);
    await kafka.waitUntilReady(kafka.ids, timeoutMs);
  };
  const killKafka = () => Promise.all(kafka.ids.map((id) => kafka.kill(id)));
  const level = Number.parseFloat(run.level ?? run.release ?? '4');
  const abilities = { hasAcls: false, hasUsers: level >= 3.5, hasGroupSettings: level >= 4 };
  const inventory = (hasUsers = true) => untilRead(client, () => takeInventory(cluster, (name) => !name.startsWith('__'), { hasUsers }));

  kafka.classpath = run.release === undefined ? newest : await installKafka(run.release);
  await kafka.format();
  // Rename the listener of the controllers, because Apache Kafka looks for its own name in what `graduate` writes.
  for (const file of kafka.ids.map((id) => kafka.propertiesFileOf(id)))
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll('CONTROLLER', controllerListener));
  await startKafka(kafka.classpath);
  await createOneOfEverything(cluster, 'kafka', abilities);
  await createCompactedTopic(cluster);
  const open = await beginTransaction(cluster);
  if (run.isRaised) {
    const upgrade = ['org.apache.kafka.tools.FeatureCommand', '--bootstrap-server', kafka.bootstrap, 'upgrade', '--release-version', '4.0'];
    await runSuccessfully('java', ['-cp', newest, ...upgrade], { timeoutMs });
  }
  const written = await inventory(abilities.hasUsers);
  await killKafka();
  const directories = kafka.ids.map((id) => kafka.dataDirectoryOf(id));
  const snapshots = readdirSync(join(directories[0]!, '__cluster_metadata-0')).filter((name) => /[1-9].*\.checkpoint$/.test(name));
  assert.equal(snapshots.length > 0, run.hasSnapshots === true, 'whether Apache Kafka has written snapshots');

  const voters = parseProperties(readFileSync(kafka.propertiesFileOf(1), 'utf8')).get('controller.quorum.voters')!;
  const quorum = { KAFKA_CONTROLLER_QUORUM_VOTERS: voters, KAFKA_CONTROLLER_LISTENER_NAMES: controllerListener };
  const env = run.keepsSettings ? { ...process.env, KAFKA_LITE_CONTAINER: 'true', ...quorum } : process.env;
  const convert = (command: string) => runSuccessfully(process.execPath, [mainFile, command, ...directories, '--json'], { timeoutMs, env });
  let kills = 0;
  while (await killAdoptAfter(2 ** kills, directories, env)) kills++;
  assert(kills >= 3, `adopt was killed only ${kills} times`);
  const { commands } = JSON.parse(await convert('adopt')) as { commands: string[] };
  const starts = run.keepsSettings
    ? kafka.ids.map((id) => ['broker', `--properties=${withoutHostNames(kafka.propertiesFileOf(id))}`])
    : commands.map((command) => command.split(' ').slice(1));
  own.push(...starts.map((args) => spawn(process.execPath, [mainFile, ...args], { stdio: 'ignore' })));
  assert.deepEqual(compareInventories(written, await inventory()), []);
  progress(`adopt was killed ${kills} times, and then kept all ${written.size} entries`);

  await open.end('commit');
  await createOneOfEverything(cluster, 'own', { ...abilities, hasUsers: true });
  const extended = await inventory();
  assert.match(extended.get('transaction open')!, /CompleteCommit/);
  await stop(own, 'SIGINT');
  const { files } = JSON.parse(await convert('graduate')) as { files: string[] };
  for (const [index, file] of files.entries()) copyFileSync(file, kafka.propertiesFileOf(index + 1));
  await startKafka(run.returnsTo === undefined ? newest : await installKafka(run.returnsTo));
  assert.deepEqual(compareInventories(extended, await inventory()), []);
  await createOneOfEverything(cluster, 'again', abilities);
  progress(`after graduate, Apache Kafka has all ${extended.size} entries, and accepts new ones`);
}

/** Writes to a topic until Apache Kafka has compacted it, so that its segments have gaps. */
async function createCompactedTopic(cluster: Cluster): Promise<void> {
  const settings = { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0.01' };
  const topic = await createUsableTopic(cluster, { name: 'cleaned', partitions: 1, settings });
  const producer = new Producer({ cluster, topic, identity: await newIdentity(cluster) });
  for (let count = 1; ; count++) {
    const key = Buffer.from(count % 4 === 1 ? `once-${count}` : 'often');
    producer.add(0, { key, value: Buffer.from(String(count)), headers: [], timestamp: BigInt(Date.now()) });
    await producer.flush();
    await sleep(100);
    const batches = await Array.fromAsync(batchesOf(cluster, topic, 0, topic.partitions[0]!.leader));
    if (count - batches.reduce((sum, { recordCount }) => sum + recordCount, 0) >= 10) return;
    assert(count < 1000, 'Apache Kafka does not compact the topic');
  }
}

async function beginTransaction(cluster: Cluster): Promise<Transactions> {
  const topic = await createUsableTopic(cluster, { name: 'undecided', partitions: 1, settings: {} });
  const transactions = await Transactions.start(cluster, 'open', 2 * timeoutMs);
  await transactions.addPartition(topic.name, 0);
  const { identity, transactionalId } = transactions;
  const producer = new Producer({ cluster, topic, identity, transactionalId });
  producer.add(0, { key: null, value: Buffer.from('open'), headers: [], timestamp: BigInt(Date.now()) });
  await producer.flush();
  return transactions;
}

/** Runs `adopt`, and kills it after this many changes of files. @returns false if it has succeeded before that */
async function killAdoptAfter(changes: number, directories: readonly string[], env: NodeJS.ProcessEnv): Promise<boolean> {
  let seen = 0;
  const watchers = directories
    .flatMap((directory) => [directory, join(directory, '__cluster_metadata-0')])
    .map((directory) => watch(directory, () => ++seen === changes && child.kill('SIGKILL')));
  const child = spawn(process.execPath, [mainFile, 'adopt', ...directories], { stdio: ['ignore', 'ignore', 'inherit'], env });
  const [code] = (await once(child, 'close')) as [number | null];
  for (const watcher of watchers) watcher.close();
  assert(code === null || code === 0, 'a repeated adopt has failed');
  return code === null;
}

/** Copies a server.properties without the host names that only Apache Kafka's processes can resolve. @returns the path of the copy */
function withoutHostNames(file: string): string {
  writeFileSync(`${file}.own`, readFileSync(file, 'utf8').replace(/broker-\d+\.test/g, '127.0.0.1'));
  return `${file}.own`;
}

async function stop(children: readonly ChildProcess[], signal: NodeJS.Signals): Promise<void> {
  const running = children.filter((child) => child.exitCode === null && child.signalCode === null);
  for (const child of running) child.kill(signal);
  await Promise.all(running.map((child) => once(child, 'close')));
}
