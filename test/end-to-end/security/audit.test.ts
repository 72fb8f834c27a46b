/** The audit log of real brokers and a gateway: what it contains, and whom it names. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { Agent, type RequestOptions, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import kafkajs from 'kafkajs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { isAudited } from '#broker/requests/audited-changes.ts';
import { listHandlers } from '#broker/testing.ts';
import { Gateway } from '#http/gateway/index.ts';
import { type AuditLine, nodePlatform, silentLogger } from '#platform';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { BrokerClient } from '#transport';
import { type KafkaCluster, startCluster } from '../../../src/index.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { typicalRequest } from '../../support/typical-requests.ts';

const handlers = await listHandlers();

const directory = mkdtempSync(join(tmpdir(), 'audit-'));
const file = join(directory, 'audit.log');
let cluster: KafkaCluster;

beforeAll(async () => {
  // Without ACLs, only the audit log needs to know who has sent a request.
  cluster = await startCluster({
    brokers: 2,
    security: { users: { alice: 'hunter2', bob: 'hunter2' }, tls: false },
    config: { 'audit.log.file': file },
  });
}, 60_000);
afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
});

function parseLines(text: string): AuditLine[] {
  return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
}

/** Returns the lines that the brokers have written during `work`. */
async function linesDuring(work: () => Promise<unknown>): Promise<AuditLine[]> {
  const before = readFileSync(file, 'utf8').length;
  await work();
  return parseLines(readFileSync(file, 'utf8').slice(before));
}

function changesOf(lines: readonly AuditLine[], user: string): unknown[] {
  return lines.flatMap(({ event, principal, changes }) => (event === 'change' && principal === `User:${user}` ? changes : []));
}

function send(url: string, options: RequestOptions, body?: object): Promise<string> {
  return new Promise((resolve, reject) => {
    const headers = { ...(body && { 'content-type': 'application/json' }), ...options.headers };
    request(url, { agent: false, ...options, headers }, async (response) => resolve(Buffer.concat(await response.toArray()).toString()))
      .on('error', reject)
      .end(body && JSON.stringify(body));
  });
}

const urlOf = (id: number, path: string) => `http://${cluster.broker(id).address}${path}`;

test('the changes of a Kafka admin are logged once with the user, and the commits of a consumer are not', async () => {
  const admin = new kafkajs.Kafka({ ...cluster.clientSettings('alice').kafkajs, logLevel: kafkajs.logLevel.NOTHING }).admin();
  const commit = (offset: number) =>
    send(
      urlOf(1, '/v1/groups/readers/offsets'),
      { method: 'PUT', auth: 'alice:hunter2' },
      { offsets: [{ topic: 'orders', partition: 0, offset }] },
    );

  const lines = await linesDuring(async () => {
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1 }] });
    await cluster.produce('orders', ['a', 'b', 'c']);
    for (const offset of [2, 3, 1]) await commit(offset);
    await admin.createPartitions({ topicPartitions: [{ topic: 'orders', count: 2 }] });
    await admin.deleteGroups(['readers']);
    await admin.deleteTopics({ topics: ['orders'] });
    await admin.disconnect();
  });

  expect(changesOf(lines, 'alice')).toEqual([
    'create topic orders',
    'reset the offset of group readers for orders-0 to 1',
    'grow topic orders to 2 partitions',
    'delete group readers',
    'delete topic orders',
  ]);
});

test.each([1, 2])(
  'the audit line for a change over HTTP on broker %i names the user, even if another broker executes the change',
  async (id) => {
    const auth = 'bob:hunter2';

    const lines = await linesDuring(async () => {
      await send(urlOf(id, '/v1/topics'), { method: 'POST', auth }, { name: `http-${id}`, partitions: 2, replicationFactor: 1 });
      await send(urlOf(id, `/v1/topics/http-${id}/records`), { method: 'DELETE', auth });
    });

    expect(changesOf(lines, 'bob').sort()).toEqual([
      `create topic http-${id}`,
      ...[0, 1].map((partition) => `delete the records of http-${id}-${partition} before offset 0`),
    ]);
  },
);

test('the audit log names the user who aborts a transaction, but does not record the start of a producer', async () => {
  await cluster.createTopics({ ledger: 1 });
  const kafka = new kafkajs.Kafka({ ...cluster.clientSettings('alice').kafkajs, logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'billing', createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  onTestFinished(() => producer.disconnect());

  const lines = await linesDuring(async () => {
    await producer.connect();
    await (await producer.transaction()).send({ topic: 'ledger', messages: [{ value: 'open' }] });
    await send(urlOf(1, '/v1/transactions/billing/abort'), { method: 'POST', auth: 'bob:hunter2' });
  });

  expect(changesOf(lines, 'alice')).toEqual([]);
  expect(changesOf(lines, 'bob')).toEqual(['abort the transaction of billing and fence its producer']);
});

test('an HTTP login is logged once per connection and credential', async () => {
  await cluster.createTopics({ watched: 1 });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const token = `${btoa('{"alg":"none"}')}.${btoa(JSON.stringify({ sub: 'bob', iat: 1, exp: 4e9 }))}.`.replaceAll('=', '');

  const lines = await linesDuring(async () => {
    for (const auth of ['alice:hunter2', 'alice:hunter2', 'bob:hunter2', 'alice:hunter2', 'alice:wrong'])
      await send(urlOf(1, '/v1/topics'), { agent, auth });
    await send(urlOf(1, '/v1/topics'), { agent, headers: { authorization: `Bearer ${token}` } });
    const { ticket } = JSON.parse(
      await send(urlOf(1, '/v1/tickets'), { agent, method: 'POST', auth: 'bob:hunter2' }, { topics: ['watched'] }),
    );
    for (const each of [ticket, ticket, 'forged']) await send(urlOf(1, `/v1/topics/watched/records?ticket=${each}`), { agent });
    await send(urlOf(1, '/v1/topics'), { auth: 'bob:hunter2' });
  });
  agent.destroy();

  const http = lines.filter(({ mechanism }) => String(mechanism).startsWith('HTTP'));
  expect(http.map(({ event, principal, user, mechanism }) => `${event} ${principal ?? user} ${mechanism}`)).toEqual([
    'login User:alice HTTP Basic',
    'login User:bob HTTP Basic',
    'failed-login alice HTTP Basic',
    'login User:bob HTTP Bearer',
    'login User:bob HTTP ticket',
    'failed-login undefined HTTP ticket',
    'login User:bob HTTP Basic',
  ]);
  expect(JSON.stringify(lines)).not.toMatch(/hunter2|forged/);
});

test('the audit log tells a rejected ticket from a wrong password, even if the ticket parameter is percent-encoded', async () => {
  const lines = await linesDuring(async () => {
    await send(urlOf(2, '/v1/topics?ticket=1'), { auth: 'carol:wrong' });
    await send(urlOf(2, '/v1/records?topic=watched&%74icket=1'), {});
  });

  const failures = lines.filter(({ event }) => event === 'failed-login');
  expect(failures.map(({ user, mechanism, reason }) => [user, mechanism, String(reason).slice(0, 10)])).toEqual([
    ['carol', 'HTTP Basic', 'The user n'],
    [undefined, 'HTTP ticket', 'The ticket'],
  ]);
});

test('a gateway logs the logins of its clients, and the brokers log the changes that these clients make', async () => {
  const printed: AuditLine[] = [];
  const [host, port] = cluster.broker(1).address.split(':');
  const gateway = await Gateway.start({
    platform: { ...nodePlatform(), auditOutput: (line) => printed.push(line) },
    cluster: { bootstrap: [{ host: host!, port: Number(port) }], usesSasl: true, mechanism: 'SCRAM-SHA-256' },
    hosts: ['127.0.0.1'],
    port: 0,
    access: { hosts: [], origins: [] },
  });

  const lines = await linesDuring(async () => {
    for (const auth of ['bob:hunter2', 'bob:wrong'])
      await send(`http://127.0.0.1:${gateway.port}/v1/topics`, { method: 'POST', auth }, { name: 'through-gateway' });
  });
  await gateway.stop();

  expect(changesOf(lines, 'bob')).toEqual(['create topic through-gateway']);
  expect(printed).toMatchObject([
    { event: 'login', principal: 'User:bob', host: '127.0.0.1' },
    { event: 'failed-login', user: 'bob', mechanism: 'HTTP Basic' },
  ]);
});

test('a login with a client certificate reaches the logger of an embedded cluster', async () => {
  const lines: object[] = [];
  const logger = { ...silentLogger, info: (fields: object) => void lines.push(fields), child: () => logger };
  await using secured = await startCluster({ security: { users: { carol: 'unused' }, login: 'certificate' }, logger });
  const admin = new kafkajs.Kafka({ ...secured.clientSettings('carol').kafkajs, logLevel: kafkajs.logLevel.NOTHING }).admin();

  await admin.listTopics();
  await admin.disconnect();

  expect(lines).toContainEqual(expect.objectContaining({ log: 'audit', principal: 'User:carol', mechanism: 'TLS certificate' }));
});

test('each audited API writes a line for a typical request', async () => {
  await using open = await BrokersInProcess.start(1, { 'audit.log.file': '/audit.log' });
  const local = open.brokers[0]!.cluster.as({ clientId: 'test', principal: { type: 'User', name: 'dave' } });
  const ids = { topic: 'orders', topicId: 'b3JkZXJzLW9yZGVycy1vcg', group: 'orders', transactionalId: 'orders', brokerId: 77 };
  const audited = handlers.filter(({ api, access }) => isAudited(api) && access !== 'broker');

  for (const { api, versions } of audited) {
    // Without partitions, ElectLeaders finds nothing to change.
    const elected = api.name === 'ElectLeaders' && { topicPartitions: [{ topic: 'orders', partitions: [9] }] };
    await local.send('anyone', api, { ...(typicalRequest(api, versions.max, ids) as object), ...elected } as never);
  }

  const lines = parseLines(open.disks[0]!.readFile('/audit.log').toString());
  const logged = new Set(lines.map(({ api }) => api));
  expect(audited.map(({ api }) => api.name).filter((name) => !logged.has(name))).toEqual([]);
  expect(logged).toContain('BrokerRegistration');
  expect(JSON.stringify(lines)).not.toContain('undefined');
});

test('a broker with ACLs prints an audit line for every change, even after its root logger was set to OFF', async () => {
  const configs = ['authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer', 'super.users=User:ANONYMOUS'];
  const processes = await BrokerProcesses.start(1, { args: configs.flatMap((config) => ['--config', config]) });
  const client = new BrokerClient({ ...nodePlatform(), clientId: 'test' });
  onTestFinished(() => processes.stop());
  onTestFinished(() => client.close());
  const resources = [{ resourceType: 8, resourceName: '1', configs: [{ name: 'root', configOperation: 0, value: 'OFF' }] }];
  const acls = Array.from({ length: 300 }, (_, index) => ({ resourceType: 'cluster', principal: `User:u${index}`, operation: 'all' }));

  await client.send({ host: 'localhost', port: processes.port(1) }, incrementalAlterConfigs, { resources, validateOnly: false });
  await send(processes.url(1, '/v1/acls'), { method: 'POST' }, { acls });

  await expect.poll(() => processes.stderr(1).match(/allow User:u\d+ from/g)?.length).toBe(300);
  expect(processes.stderr(1)).toContain('change the configs of the loggers of broker 1: set root=OFF');
});
