import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { RemoteRegistry } from '#schemas';
import type { KafkaCluster } from '../../kafka-cluster.ts';
import { startCluster } from '../../start-cluster.ts';

const recordOf = (field: string) => ({ schema: { type: 'record', name: 'A', fields: [{ name: field, type: 'long' }] } });

/** The subjects and their ids, on each broker. */
function listIds(cluster: KafkaCluster): Promise<string[]> {
  const list = (url: string) => new RemoteRegistry({ url, timeoutMs: 30_000 }).listSchemas();
  return Promise.all(cluster.brokers.map(async (url) => (await list(url)).map(({ subject, id }) => `${subject}=${id}`).join()));
}

const readValues = async (cluster: KafkaCluster, topic: string) => (await cluster.records(topic)).map(({ value }) => value);

test('after a reset, every broker has only the initial schemas, and decodes a reused id with its new schema', {
  timeout: 60_000,
}, async () => {
  const validated = { config: { 'value.payload.validation': true } };
  await using cluster = await startCluster({
    brokers: 3,
    init: { topics: { a: { ...validated, records: [{ value: { id: 1n << 60n } }] }, b: validated } },
    schemas: { 'a-value': recordOf('id') },
  });
  expect(await listIds(cluster)).toEqual(Array(3).fill('a-value=1'));

  for (const field of ['first', 'second']) {
    await cluster.reset({ schemas: { 'b-value': recordOf(field) } });
    await cluster.produce('b', { value: { [field]: 2 } });
    expect(await readValues(cluster, 'b')).toEqual([`{"${field}":2}`]);
    for (const broker of cluster.brokers) {
      const response = await fetch(`http://${broker}/v1/topics/b/records`);
      expect(await response.json()).toMatchObject({ records: [{ value: { [field]: 2 }, valueSchema: { id: 2 } }] });
    }
  }
  await expect(cluster.produce('b', { value: { second: 'x' } })).rejects.toThrow('does not match the schema of b-value: field second');
  await cluster.reset();

  expect(await listIds(cluster)).toEqual(Array(3).fill('a-value=1'));
  expect(await readValues(cluster, 'a')).toEqual(['{"id":1152921504606846976}']);
});

test('a cluster that starts from a snapshot with the same options already has its schemas, and writes nothing', {
  timeout: 60_000,
}, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-schemas-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const options = {
    topics: { a: { records: [{ value: { id: 1 } }] } },
    schemas: { 'a-value': { ...recordOf('id'), compatibility: 'FULL' as const } },
  };
  await using first = await startCluster(options);
  await new RemoteRegistry({ url: first.schemaRegistryUrl }).register('b', { schema: '"int"' });
  await first.snapshot(directory);

  await using second = await startCluster({ ...options, fromSnapshot: directory });

  expect(await listIds(second)).toEqual(['a-value=1,b=2']);
  expect(await second.records('_schemas')).toEqual(await first.records('_schemas'));
  expect(await readValues(second, 'a')).toEqual(['{"id":1}']);
});

test('createTopics encodes seed records with the schemas that were passed to the last reset()', { timeout: 60_000 }, async () => {
  await using cluster = await startCluster();
  await cluster.reset({ schemas: { 'a-value': recordOf('id') } });

  await cluster.createTopics({ a: { records: [{ value: { id: 1 } }] } });

  expect((await cluster.records('a'))[0]!.valueBytes!.toString('hex')).toBe('000000000102');
});
