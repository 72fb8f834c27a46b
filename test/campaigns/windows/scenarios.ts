/** Uses the package that is installed in the working directory. This program runs on Windows, macOS and Linux: see README.md. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Socket } from 'node:net';
import { delimiter, dirname, resolve } from 'node:path';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { Program } from '#cli/testing.ts';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/until.ts';
import { openTerminal, type Terminal } from './terminal.ts';

// Under Wine, a connection fails if keep-alive is enabled before it is established, as kafkajs and fetch do. Brokers enable it afterwards.
Socket.prototype.setKeepAlive = function (this: Socket) {
  return this;
};

const terminal = openTerminal();
const launcher = resolve('node_modules/kafka-lite-cluster/kafka-lite-cluster');
process.env['PATH'] = [resolve('node_modules/.bin'), dirname(process.execPath), process.env['PATH']].join(delimiter);
const data = resolve('broker däta');
const ids = [1, 2, 3];
const [port] = (await freePorts(ids.length)) as [number];
const kafka = new Kafka({ brokers: ids.map((id) => `localhost:${port + id - 1}`), logLevel: logLevel.NOTHING, retry: { retries: 10 } });
const programs: Program[] = [];
/** The values that the topic `orders` has acknowledged. */
const written: string[] = [];

const eventually = (holds: () => boolean | Promise<boolean>) => until(holds, { forMs: 60_000 });
const hasStoppedCleanly = (id: number) => existsSync(`${data}/${id}/.kafka_cleanshutdown`);
const pidOf = (id: number) => (JSON.parse(readFileSync(`${data}/${id}/.lock-holder`, 'utf8')) as { pid: number }).pid;

function start(...args: string[]): Program {
  const program = new Program(process.execPath, [launcher, ...args]);
  programs.push(program);
  return program;
}

async function succeed(...args: string[]): Promise<Program> {
  const program = start(...args);
  assert.equal(await program.ended, 0);
  return program;
}

async function up(): Promise<Program> {
  const program = start('up', `--port=${port}`, `--data=${data}`);
  await program.until('3 brokers are ready.', { timeoutMs: 60_000 });
  assert.deepEqual(ids.filter(hasStoppedCleanly), []);
  return program;
}

async function stop(program: Program, action: keyof Terminal): Promise<void> {
  terminal[action]([program.process.pid!, ...ids.map(pidOf)]);
  assert.equal(await program.ended, 0);
  assert.deepEqual(ids.filter(hasStoppedCleanly), ids);
  assert.doesNotMatch(program.errors, /crashed \(exit code 0\)|did not stop/);
}

async function produce(topic: string, value: string): Promise<void> {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic, messages: [{ value }] });
  await producer.disconnect();
}

/** Writes one more record to `orders`, and checks that a new consumer group reads all records. */
async function roundTrip(): Promise<void> {
  written.push(`order ${written.length}`);
  await produce('orders', written.at(-1)!);
  const consumer = kafka.consumer({ groupId: `group ${written.length}`, maxWaitTimeInMs: 100 });
  const read: string[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void read.push(String(message.value)) });
  await eventually(() => read.includes(written.at(-1)!));
  await consumer.disconnect();
  // This producer is not idempotent, so a retry may write a record twice.
  assert.deepEqual([...new Set(read)], written);
}

const scenarios: Record<string, () => Promise<void>> = {
  async 'the command prints nothing on stderr'() {
    assert.equal((await succeed('--version')).errors, '');
  },

  async 'kafkajs writes, reads and deletes topics, and Ctrl-C stops all brokers cleanly'() {
    const cluster = await up();
    const admin = kafka.admin();
    await admin.connect();
    await admin.createTopics({ topics: ['orders', 'drafts'].map((topic) => ({ topic, numPartitions: 1, replicationFactor: 3 })) });
    await produce('drafts', 'deleted soon');
    await roundTrip();
    await admin.deleteTopics({ topics: ['drafts'] });
    await eventually(() => ids.every((id) => !readdirSync(`${data}/${id}`).includes('drafts-0')));
    assert(!(await admin.listTopics()).includes('drafts'));
    await admin.disconnect();
    await stop(cluster, 'Ctrl-C');
    assert.doesNotMatch(cluster.errors, /crashed/);
  },

  async 'a restart keeps the data, the console stops a broker cleanly, and Ctrl-Break stops the others'() {
    const cluster = await up();
    await roundTrip();
    const second = start('up', '--port=0', `--data=${data}`);
    assert.equal(await second.ended, 2);
    assert.match(second.errors, /Another cluster is running/);
    const change = async (state: string) =>
      assert((await fetch(`http://localhost:${port}/v1/faults/2`, { method: 'PUT', body: JSON.stringify({ state }) })).ok);
    await change('stopped');
    await eventually(() => hasStoppedCleanly(2));
    await change('running');
    await cluster.untilError('Broker 2 running', 60_000);
    await stop(cluster, 'Ctrl-Break');
  },

  async 'killed brokers keep the data, and closing the terminal stops all brokers cleanly'() {
    const cluster = await up();
    await roundTrip();
    for (const pid of ids.map(pidOf)) process.kill(pid, 'SIGKILL');
    for (const id of ids) await cluster.untilError(`Broker ${id} running`, 60_000);
    await roundTrip();
    await stop(cluster, 'close');
  },

  async 'up -- COMMAND runs a command from node_modules, and stops all brokers cleanly'() {
    const command = ['kafka-lite-cluster', 'consume', 'orders', '--count=1', '--format=a & b: '];
    const { output } = await succeed('up', `--port=${port}`, `--data=${data}`, '--', ...command);
    assert.equal(output, 'a & b: ');
    assert.deepEqual(ids.filter(hasStoppedCleanly), ids);
    assert.equal(await start('up', '--count=1', '--', 'no-such-program').ended, 127);
  },

  async 'up -- COMMAND lets the command handle Ctrl-C'() {
    const script =
      "process.on('SIGINT', () => setTimeout(() => process.exit(7), 500)); console.log('waiting'); setInterval(() => {}, 1000)";
    const program = start('up', '--count=1', '--', 'node', '-e', script);
    await program.until('waiting', { timeoutMs: 60_000 });
    terminal['Ctrl-C']([program.process.pid!]);
    assert.equal(await program.ended, 7);
  },

  async 'a secure cluster reads its settings from a file that Windows PowerShell wrote'() {
    writeFileSync('broker.properties', '\uFEFFnum.partitions=7\r\n', 'utf16le');
    const flags = ['--count=1', '--secure', '--properties=broker.properties'];
    const { output } = await succeed('up', ...flags, '--', 'kafka-lite-cluster', 'topic', 'create', 'bills');
    assert.match(output, /with 7 partitions/);
  },

  async 'startCluster() with disk storage keeps a record when its broker is killed'() {
    const { startCluster } = createRequire(resolve('package.json'))('kafka-lite-cluster') as typeof import('../../../src/index.ts');
    const cluster = await startCluster({ brokers: 1, storage: 'disk', topics: { orders: 1 } });
    await cluster.produce('orders', 'paid');
    await cluster.broker(1).kill();
    await cluster.broker(1).start();
    assert.equal((await cluster.records('orders', { n: 1 }))[0]?.value, 'paid');
    await cluster.close();
  },
};

console.log(`Node.js ${process.version} on ${process.platform}`);
// The scenarios share the data directory, so the first failure ends the run.
for (const [name, scenario] of Object.entries(scenarios)) {
  const startedAt = performance.now();
  try {
    await scenario();
    console.log(`ok      ${name} (${((performance.now() - startedAt) / 1000).toFixed(1)} s)`);
    programs.length = 0;
  } catch (error) {
    console.log(`FAILED  ${name}\n`, error, ...programs.map(({ output, errors }) => `\n${output}${errors}`));
    for (const program of programs) program.signal('SIGKILL');
    process.exit(1);
  }
}
process.exit(0);
