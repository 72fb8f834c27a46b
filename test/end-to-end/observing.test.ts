import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { type KafkaCluster, startCluster } from '#embed';
import type { BrokerMetrics, ClientList } from '#protocol/extensions/broker-report.ts';

const commands = [
  'doctor',
  'group list',
  'topic list',
  'topic describe',
  'cluster status',
  'quorum describe',
  'config describe broker 1',
  'transaction list',
  'transaction find-hanging',
  'schema list',
  'user list',
  'quota list',
];
const paths = ['/metrics', '/v1/groups', '/v1/groups/billing', '/v1/topics/orders/groups', '/v1/topics/orders/partitions'];

describe.each([1, 3])('with %i brokers', { timeout: 60_000 }, (brokers) => {
  let cluster: KafkaCluster;

  beforeAll(async () => {
    cluster = await startCluster({ brokers });
  });
  afterAll(() => cluster.close());

  const run = (command: string) => runInProcess([...command.split(' '), '-b', cluster.bootstrap]);
  const createAdmin = (clientId: string) => new Kafka({ clientId, brokers: cluster.brokers, logLevel: logLevel.NOTHING }).admin();

  async function get(path: string): Promise<string> {
    const response = await fetch(`${cluster.httpUrl}${path}`);
    expect(response.status, path).toBe(200);
    return response.text();
  }

  async function listClients(query: string): Promise<ClientList['clients']> {
    return (JSON.parse(await get(`/v1/clients?${query}`)) as ClientList).clients;
  }

  async function listErrors(): Promise<string[]> {
    const clients = await listClients('search=kafka-lite-cluster');
    return clients.flatMap(({ errors }) => errors.map(({ api, error }) => `${api} ${error}`));
  }

  async function readBytesOut(): Promise<number> {
    let sum = 0;
    for (let id = 1; id <= brokers; id++) sum += (JSON.parse(await get(`/v1/brokers/${id}/metrics`)) as BrokerMetrics).bytesOut;
    return sum;
  }

  test('commands that describe an empty cluster cause no client errors', async () => {
    for (const command of commands) expect.soft((await run(command)).errors, command).not.toContain('error:');

    expect(await listErrors()).toEqual([]);
  });

  test('CLI commands and HTTP routes that describe lagging groups are not counted as client errors or as reads', async () => {
    await cluster.createTopics({ orders: 1 });
    await cluster.produce('orders', [{ value: 'a' }, { value: 'b' }, { value: 'c' }]);
    const admin = createAdmin('setup');
    for (const [groupId, offset] of Object.entries({ billing: 1, overtaken: 0, ahead: 9 })) {
      const body = JSON.stringify({ offsets: [{ topic: 'orders', partition: 0, offset }] });
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`${cluster.httpUrl}/v1/groups/${groupId}/offsets`, { method: 'PUT', headers, body });
      expect(response.ok, await response.text()).toBe(true);
    }
    await admin.connect();
    await admin.fetchTopicOffsets('orders');
    await admin.deleteTopicRecords({ topic: 'orders', partitions: [{ partition: 0, offset: '1' }] });
    await admin.disconnect();

    for (const command of [...commands, 'group describe billing overtaken ahead', 'topic describe orders'])
      expect.soft((await run(command)).errors, command).not.toContain('error:');
    for (const path of paths) await get(path);

    expect({ errors: await listErrors(), bytesOut: await readBytesOut() }).toEqual({ errors: [], bytesOut: 0 });
  });

  test('records that the command line or an HTTP client consumes count as reads', async () => {
    await cluster.createTopics({ bills: 1 });
    await cluster.produce('bills', { value: 'a' });
    const before = await readBytesOut();

    expect(await run('consume bills --offset earliest --exit')).toMatchObject({ code: 0 });
    const afterCommand = await readBytesOut();
    await get('/v1/topics/bills/records?from=earliest');

    expect(afterCommand).toBeGreaterThan(before);
    expect(await readBytesOut()).toBeGreaterThan(afterCommand);
  });

  test('failed CLI commands appear in the list of clients, and do not push connected clients out of the list', async () => {
    const admin = createAdmin('shop');
    await admin.connect();

    for (let attempt = 0; attempt < 10; attempt++) await run('group describe missing');

    expect(await listErrors()).toContain('DescribeGroups GROUP_ID_NOT_FOUND');
    await expect.poll(async () => (await listClients('limit=5')).map(({ clientId }) => clientId)).toContain('shop');
    await admin.disconnect();
  });
});
