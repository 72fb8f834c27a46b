import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { runMain } from '#cli/testing.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { eventually } from './cluster.ts';

/** Sends a request to the HTTP API of a broker, and repeats it while the cluster is unavailable. */
async function ask<Body>(brokers: BrokerProcesses, id: number, method: string, path: string, body?: unknown): Promise<Body> {
  const send = () =>
    fetch(brokers.url(id, path), {
      method,
      headers: { 'content-type': 'application/json' },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
  const response = await eventually(send, ({ status }) => status !== 503, 30_000);
  const text = await response.text();
  expect(response.ok, text).toBe(true);
  return JSON.parse(text || 'null');
}

async function readValues(brokers: BrokerProcesses, id: number): Promise<string[]> {
  const { records } = await ask<{ records: { value: string }[] }>(brokers, id, 'GET', '/v1/topics/orders/records?value=text');
  return records.map(({ value }) => value);
}

async function waitForIsr(brokers: BrokerProcesses): Promise<void> {
  await brokers.waitUntilReady(brokers.ids, 60_000, ({ votes }) => votes);
  const describe = () => ask<{ partitions: { isr: number[] }[] }>(brokers, 1, 'GET', '/v1/topics/orders/partitions');
  await eventually(describe, ({ partitions }) => partitions.every(({ isr }) => isr.length === brokers.ids.length), 60_000);
}

test.each([
  { damage: 'is restored from a copy made after a clean shutdown', copiedAfter: 'SIGTERM' as const },
  { damage: 'is restored from a copy made after a crash', copiedAfter: 'SIGKILL' as const },
  { damage: 'has lost a partition directory', copiedAfter: undefined },
])('no record is lost if the broker that stopped last $damage', { timeout: 180_000 }, async ({ copiedAfter }) => {
  await using brokers = await BrokerProcesses.start(3);
  const data = brokers.dataDirectoryOf(1);
  await ask(brokers, 1, 'POST', '/v1/topics', { name: 'orders', partitions: 1 });
  await ask(brokers, 1, 'POST', '/v1/topics/orders/records', [{ value: 'old' }]);
  await brokers.kill(1, copiedAfter ?? 'SIGTERM');
  cpSync(data, `${data}-copy`, { recursive: true });
  brokers.startBroker(1);
  await waitForIsr(brokers);
  await ask(brokers, 1, 'POST', '/v1/topics/orders/records', [{ value: 'new' }]);
  for (const id of [3, 2, 1]) await brokers.kill(id, 'SIGTERM');

  rmSync(copiedAfter === undefined ? `${data}/orders-0` : data, { recursive: true });
  if (copiedAfter !== undefined) renameSync(`${data}-copy`, data);
  // Broker 3 left the ISR first. So only brokers 1 and 2 are eligible leaders, and broker 2 returns last.
  for (const id of [1, 3]) brokers.startBroker(id);
  await brokers.waitUntilReady([1, 3]);
  brokers.startBroker(2);

  await waitForIsr(brokers);
  await ask(brokers, 1, 'POST', '/v1/topics/orders/records', [{ value: 'after' }]);
  expect(await readValues(brokers, 1)).toEqual(['old', 'new', 'after']);
});

test.each([
  { repair: 'restored', values: ['paid', 'sent'] },
  { repair: 'restored from a snapshot', values: ['paid'] },
  { repair: 'removed, and the topic accepts data loss', values: [] },
])(
  "a partition's only replica comes back online if its corrupt log is $repair",
  {
    timeout: 120_000,
  },
  async ({ values }) => {
    await using brokers = await BrokerProcesses.start(1);
    await ask(brokers, 1, 'POST', '/v1/topics', { name: 'orders', partitions: 1 });
    await ask(brokers, 1, 'POST', '/v1/topics/orders/records', [{ value: 'paid' }]);
    await ask(brokers, 1, 'POST', '/v1/topics/orders/records', [{ value: 'sent' }]);
    await brokers.kill(1, 'SIGTERM');
    const file = `${brokers.dataDirectoryOf(1)}/orders-0/00000000000000000000.log`;
    const intact = readFileSync(file);
    writeFileSync(file, Buffer.from(intact).fill('damage', 8));
    brokers.startBroker(1);
    await brokers.waitUntilReady();
    const describe = () => ask<{ partitions: { leader: number | null }[] }>(brokers, 1, 'GET', '/v1/topics/orders/partitions');
    await eventually(describe, ({ partitions }) => partitions[0]!.leader === null, 30_000);
    if (values.length === 0) await ask(brokers, 1, 'PATCH', '/v1/topics/orders/config', { 'unclean.leader.election.enable': 'true' });
    await brokers.kill(1, 'SIGTERM');

    if (values.length === 0) rmSync(dirname(file), { recursive: true });
    else writeFileSync(file, intact.subarray(0, (intact.length * values.length) / 2));
    if (values.length === 1) rmSync(`${brokers.dataDirectoryOf(1)}/recovery-point-offset-checkpoint`);
    brokers.startBroker(1);
    await brokers.waitUntilReady();

    expect(await readValues(brokers, 1)).toEqual(values);
  },
);

test('`adopt` keeps a log that starts above offset 0 even if the checkpoint files are empty, and reports its repairs', {
  timeout: 120_000,
}, async () => {
  await using brokers = await BrokerProcesses.start(1);
  const data = brokers.dataDirectoryOf(1);
  await ask(brokers, 1, 'POST', '/v1/topics', { name: 'orders', partitions: 1, config: { 'segment.bytes': 1024 * 1024 } });
  for (const value of ['a'.repeat(600_000), 'b'.repeat(600_000)]) await ask(brokers, 1, 'POST', '/v1/topics/orders/records', [{ value }]);
  await ask(brokers, 1, 'DELETE', '/v1/topics/orders/records?partition=0&before=1');
  await brokers.kill(1, 'SIGTERM');
  // Apache Kafka leaves this state if it is killed after it has copied a replica.
  for (const name of ['recovery-point', 'log-start']) writeFileSync(`${data}/${name}-offset-checkpoint`, '0\n0\n');
  rmSync(`${data}/.kafka_cleanshutdown`);
  writeFileSync(`${data}/orders-0/00000000000000000001.log`, 'torn', { flag: 'a' });

  const adopt = runMain(['adopt', data]);

  expect(await adopt.ended, adopt.errors).toBe(0);
  expect(adopt.errors).toContain('a crash has interrupted a write');
  brokers.startBroker(1);
  await brokers.waitUntilReady();
  expect((await readValues(brokers, 1)).map((value) => value[0])).toEqual(['b']);
});
