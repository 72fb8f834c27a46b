import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '#embed';
import { formatProperties } from '#security';
import { runMain } from '../testing.ts';

const schemas = { 'orders-value': { schema: { type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] } } };

async function produce(topic: string, ...flags: string[]): Promise<{ code: unknown; errors: string }> {
  const program = runMain(['produce', topic, ...flags]);
  program.process.stdin!.end('{"id":7}\n');
  return { code: await program.ended, errors: program.errors };
}

test('produce writes nothing if it cannot ask the registry, unless it gets --no-encode', { timeout: 120_000 }, async () => {
  await using cluster = await startCluster({ topics: ['orders'], schemas, advertise: '127.0.0.2' });
  const port = Number(new URL(cluster.httpUrl).port);
  // A proxy for Kafka's protocol only: its requests begin with a zero.
  const proxy = createServer((client) => {
    client.on('error', () => {});
    client.once('data', (first: Buffer) => {
      if (first[0] !== 0) return void client.destroy();
      const broker = connect(port, '127.0.0.1').on('error', () => client.destroy());
      broker.write(first);
      client.pipe(broker).pipe(client);
    });
  }).listen(port, '127.0.0.2');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  const address = `--bootstrap-server=127.0.0.2:${(proxy.address() as AddressInfo).port}`;

  const refused = await produce('orders', address);

  expect(refused.errors).toContain('add --no-encode');
  expect(refused.code).not.toBe(0);
  expect(await cluster.records('orders')).toEqual([]);
  expect(await produce('orders', address, '--no-encode')).toMatchObject({ code: 0 });
  expect(await cluster.records('orders')).toHaveLength(1);
});

test.each(['password', 'certificate'] as const)(
  'a user with a %s who may only write needs no flag, with or without a schema',
  {
    timeout: 120_000,
  },
  async (login) => {
    const topics = ['orders', 'notes'];
    const acls = topics.map((topic) => ({ user: 'shop', topic, producer: true }));
    await using cluster = await startCluster({ topics, schemas, security: { login, users: { shop: 'secret' }, acls } });
    const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-produce-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, 'shop.properties');
    writeFileSync(file, formatProperties(cluster.clientSettings('shop').java));

    for (const topic of topics) expect(await produce(topic, `--command-config=${file}`)).toMatchObject({ code: 0 });

    expect((await cluster.records('orders'))[0]!.valueBytes![0]).toBe(0);
    expect(await cluster.records('notes')).toMatchObject([{ value: '{"id":7}' }]);
  },
);
