import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { silentLogger } from '#platform';
import { OptionError } from '../arguments/option-error.ts';
import { startCluster } from '../start-cluster.ts';

const access = { users: { alice: 'secret' }, acls: [{ user: 'alice', topic: 'orders', allow: 'describe' as const }] };

test('startCluster applies an init file, and reset restores its records and ACLs', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-init-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'init.json');
  writeFileSync(file, JSON.stringify({ ...access, config: { 'num.partitions': 2 }, topics: { orders: { records: ['a', 'b'] } } }));
  await using cluster = await startCluster({ init: pathToFileURL(file), topics: ['bills'], security: { tls: false } });
  const state = async () => ({
    records: (await cluster.records('orders')).map(({ partition, offset, value }) => `${partition}/${offset} ${value}`).sort(),
    visible: await (await fetch(`${cluster.httpUrl}/list-topics`, { headers: { authorization: `Basic ${btoa('alice:secret')}` } })).json(),
  });
  const initial = await state();

  await cluster.produce('orders', 'c');
  await cluster.setAcls([{ user: 'alice', topic: 'bills', allow: 'describe' }]);
  await cluster.reset();

  expect(initial).toEqual({ records: ['0/0 a', '1/0 b'], visible: { topics: ['orders'] } });
  expect(await state()).toEqual(initial);
});

test('seed records that retention has deleted are not written again when the cluster restarts', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-init-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const options = { directory, init: { topics: { orders: { config: { 'retention.ms': 60_000 }, records: ['a', 'b'] } } } };
  {
    await using first = await startCluster(options);
    await first.advanceTime(120_000);
  }

  await using cluster = await startCluster(options);

  expect(await cluster.records('orders')).toEqual([]);
  expect(await cluster.produce('orders', 'c')).toEqual([{ partition: 0, offset: 2n }]);
});

test('an init object may contain bytes, dates and bigints; its users and ACLs cause warnings if security is off', async () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) };
  const record = { key: Buffer.from('k'), value: { id: 2n ** 60n }, timestamp: new Date(5000) };

  await using cluster = await startCluster({
    init: { ...access, topics: { orders: { records: [record], config: { 'retention.ms': -1 } } } },
    logger,
  });

  expect(await cluster.records('orders')).toMatchObject([{ key: 'k', value: '{"id":1152921504606846976}', timestamp: 5000 }]);
  expect(warnings.filter((message) => message.endsWith('Add security: {} to the options.'))).toHaveLength(2);
});

test.each([
  [{ topics: { orders: { replicationFactor: 2 } } }, 'init.topics.orders.replicationFactor=2: must be from 1 to 1'],
  [{ topics: { a: { config: { 'max.message.bytes': 99 }, records: ['x'.repeat(99)] } } }, 'init.topics.a.records: cannot be written: '],
  ['missing.yaml', 'missing.yaml: cannot read the init file (ENOENT).'],
])('startCluster rejects the init option %j with an OptionError', async (init, message) => {
  const starting = startCluster({ init });

  await expect(starting).rejects.toThrow(message);
  await expect(starting).rejects.toBeInstanceOf(OptionError);
});

test('startCluster converts units in the settings of brokers and topics', async () => {
  await using cluster = await startCluster({
    config: { 'log.retention.ms': '2d' },
    topics: { orders: { config: { 'retention.bytes': '1GiB' } } },
  });

  const { config } = (await (await fetch(`${cluster.httpUrl}/v1/topics/orders/config`)).json()) as { config: unknown[] };

  expect(config).toContainEqual(expect.objectContaining({ name: 'retention.ms', value: '172800000' }));
  expect(config).toContainEqual(expect.objectContaining({ name: 'retention.bytes', value: '1073741824' }));
});
