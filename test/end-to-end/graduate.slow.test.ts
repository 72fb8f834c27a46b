import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runMain } from '#cli/testing.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';

let cluster: BrokerProcesses;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(3);
}, 120_000);
afterAll(() => cluster?.stop());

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

test('a cluster that was prepared for Apache Kafka starts again with its records and offsets, with and without adopt', async () => {
  await ask('POST', '/v1/topics', { name: 'orders', partitions: 3, config: { 'flush.mode': 'os', 'retention.ms': '-1' } });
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
  expect(JSON.stringify(await ask('GET', '/v1/topics/orders/config'))).toMatch(/"flush.mode","value":"fsync"/);
}, 240_000);

test('graduate refuses to run while the cluster is running', async () => {
  const program = runMain(['graduate', cluster.directory]);

  expect(await program.ended).toBe(1);
  expect(program.errors).toMatch(/is in use by process \d+ .*\. Stop the cluster first\./);
}, 60_000);

test('graduate refuses to run without the directories of all brokers', async () => {
  await stopBrokers();

  const incomplete = runMain(['graduate', cluster.dataDirectoryOf(1), cluster.dataDirectoryOf(2)]);
  expect(await incomplete.ended).toBe(1);
  expect(incomplete.errors).toContain('the data directory of broker 3 is missing');
}, 60_000);

test('graduate prints the first release that can read the data, and the command that starts each broker', async () => {
  const program = runMain(['graduate', cluster.directory]);

  expect(await program.ended, program.errors).toBe(0);
  expect(program.output).toContain('Apache Kafka 4.4 or later');
  for (const id of cluster.ids)
    expect(program.output).toContain(`bin/kafka-server-start.sh -daemon ${cluster.dataDirectoryOf(id)}/server.properties\n`);
}, 60_000);
