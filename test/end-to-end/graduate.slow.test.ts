import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runMain } from '#cli/testing.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';

let cluster: BrokerProcesses;
/** Contains a fake Java and a fake Apache Kafka. */
let installed: string;

beforeAll(async () => {
  installed = mkdtempSync(join(tmpdir(), 'fake-kafka-'));
  mkdirSync(join(installed, 'libs'));
  writeFileSync(join(installed, 'libs', 'kafka_2.13-4.4.0.jar'), '');
  mkdirSync(join(installed, 'bin'));
  cluster = await BrokerProcesses.start(3);
}, 120_000);
afterAll(async () => {
  rmSync(installed, { recursive: true, force: true });
  await cluster?.stop();
});

async function ask(method: string, path: string, body?: unknown) {
  const response = await fetch(cluster.url(1, path), { method, ...(body !== undefined && { body: JSON.stringify(body) }) });
  return response.status === 204 ? undefined : response.json();
}

async function stopBrokers(): Promise<void> {
  for (const id of cluster.ids) await cluster.kill(id, 'SIGTERM');
}

async function startBrokers(): Promise<void> {
  for (const id of cluster.ids) cluster.startBroker(id);
  await cluster.waitUntilReady(cluster.ids, 60_000, (health) => health.votes);
}

/** Creates a program that pretends to be Java, and prints its version. */
function installJava(version: string, run = 'exit 1'): void {
  const java = join(installed, 'bin', 'java');
  writeFileSync(java, `#!/bin/sh\nif [ "$1" = -version ]; then echo 'openjdk version "${version}" 2025-04-15' >&2; exit; fi\n${run}\n`);
  chmodSync(java, 0o755);
}

/** Runs graduate with the fake Apache Kafka. @returns its error */
async function graduateWithKafka(heap = '-Xmx100m'): Promise<string> {
  const env = { JAVA_HOME: installed, KAFKA_HEAP_OPTS: heap };
  const program = runMain(['graduate', cluster.directory, `--kafka=${installed}`], { env });
  expect(await program.ended).not.toBe(0);
  return program.errors;
}

test('a cluster that was prepared for Apache Kafka starts again with its records and offsets, with and without adopt', async () => {
  await ask('POST', '/v1/topics', { name: 'orders', partitions: 3, settings: { 'flush.mode': 'os', 'retention.ms': '-1' } });
  const records = Array.from({ length: 100 }, (_, index) => ({ key: `k${index}`, value: `v${index}` }));
  await ask('POST', '/v1/topics/orders/records', records);
  await ask('PUT', '/v1/groups/billing/offsets', { offsets: [{ topic: 'orders', partition: 0, offset: 7 }] });
  const latest = async () => JSON.stringify(await ask('GET', '/v1/topics/orders/partitions')).match(/"latestOffset":\d+/g);
  const before = [await latest(), await ask('GET', '/v1/groups/billing/offsets')];

  for (const commands of [['graduate'], ['graduate', 'graduate', 'adopt', 'adopt']]) {
    await stopBrokers();
    for (const command of commands) {
      const program = runMain([command, cluster.directory]);
      expect(await program.ended, program.errors).toBe(0);
    }
    await startBrokers();
    expect([await latest(), await ask('GET', '/v1/groups/billing/offsets')]).toEqual(before);
  }

  const properties = readFileSync(`${cluster.dataDirectoryOf(2)}/server.properties`, 'utf8');
  expect(properties).toContain(`PLAINTEXT://localhost:${cluster.port(2)},`);
  // Apache Kafka does not know flush.mode.
  expect(JSON.stringify(await ask('GET', '/v1/topics/orders/settings'))).toMatch(/"flush.mode","value":"fsync"/);
}, 240_000);

test('graduate refuses to run while the cluster is running', async () => {
  const program = runMain(['graduate', cluster.directory]);

  expect(await program.ended).toBe(1);
  expect(program.errors).toMatch(/is in use by process \d+ .*\. Stop the cluster first\./);
}, 60_000);

test('graduate explains what is missing before it changes the data', async () => {
  await stopBrokers();
  const files = () => cluster.ids.map((id) => readFileSync(`${cluster.dataDirectoryOf(id)}/__cluster_metadata-0/00000000000000000000.log`));

  const incomplete = runMain(['graduate', cluster.dataDirectoryOf(1), cluster.dataDirectoryOf(2)]);
  expect(await incomplete.ended).toBe(1);
  expect(incomplete.errors).toContain('the data directory of broker 3 is missing');

  expect(await graduateWithKafka()).toMatch(/needs Java 17 or later, but \S+\/bin\/java cannot be started \(ENOENT\)/);
  installJava('11.0.2');
  expect(await graduateWithKafka()).toMatch(/needs Java 17 or later, but \S+ is Java 11\. Set JAVA_HOME to a newer one\./);
  installJava('17.0.15');
  expect(await graduateWithKafka('-Xmx900g')).toContain('Set a smaller heap, for example KAFKA_HEAP_OPTS=-Xmx512m.');
  // The first run that opens the metadata logs may add records that a broker had not received when it stopped.
  const before = files();
  const server = createServer().listen(cluster.port(2), '127.0.0.1');
  expect(await graduateWithKafka()).toContain(`Broker 2 cannot use port ${cluster.port(2)}: already in use.`);
  server.close();
  rmSync(join(installed, 'libs', 'kafka_2.13-4.4.0.jar'));
  expect(await graduateWithKafka()).toContain('this directory does not contain Apache Kafka 4');
  writeFileSync(join(installed, 'libs', 'kafka_2.13-3.9.0.jar'), '');
  expect(await graduateWithKafka()).toContain('The data needs Apache Kafka 4.4 or later');

  expect(files()).toEqual(before);
}, 240_000);

test('graduate prints the end of the log if Apache Kafka does not start', async () => {
  writeFileSync(join(installed, 'libs', 'kafka_2.13-4.4.0.jar'), '');
  rmSync(join(installed, 'libs', 'kafka_2.13-3.9.0.jar'), { force: true });
  installJava('17.0.15', 'echo "the disk is on fire" >&2; exit 1');

  expect(await graduateWithKafka()).toMatch(/Apache Kafka broker \d exited\. The end of its log \S+kafka\.log:\n.*the disk is on fire/s);
}, 60_000);
