import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import http from 'node:http';
import { createServer } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { afterAll, expect, test } from 'vitest';
import { startCluster } from './index.ts';
import { brokerMethods, clusterMethods, waitMethods } from './methods/definitions.ts';

const temporaryDirectory = mkdtempSync(join(tmpdir(), 'embedded-'));
afterAll(() => rmSync(temporaryDirectory, { recursive: true, force: true }));

test('all topics, coordinators and HTTP routes are ready on every broker when startCluster resolves', async () => {
  await using cluster = await startCluster({
    brokers: 3,
    topics: { orders: 3, audit: { replicationFactor: 1, config: { 'retention.ms': 60_000 } } },
  });

  expect(cluster.brokers).toHaveLength(3);
  for (const broker of cluster.brokers) {
    // If a request failed, the client would retry after a minute, and the test would time out.
    const kafka = new Kafka({
      clientId: 'first',
      brokers: [broker],
      logLevel: logLevel.NOTHING,
      retry: { retries: 1, initialRetryTime: 60_000 },
    });
    const producer = kafka.producer({ idempotent: true, transactionalId: `id of ${broker}` });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'orders', messages: [{ key: 'a', value: broker }] });
    await transaction.commit();
    await producer.disconnect();
    const response = await fetch(`http://${broker}/readyz`, { headers: { connection: 'close' } });
    expect(response.status).toBe(200);
  }
  expect((await cluster.records('orders', { n: 3 })).map(({ value }) => value)).toEqual(cluster.brokers);
});

test('http.allowed.hosts applies to the HTTP API of an embedded cluster', async () => {
  await using cluster = await startCluster({ config: { 'http.allowed.hosts': 'tests' } });
  const statusOf = async (host: string) => {
    const request = http.get(`${cluster.httpUrl}/list-topics`, { headers: { host }, agent: false });
    const [response] = (await once(request, 'response')) as [http.IncomingMessage];
    response.resume();
    return response.statusCode;
  };

  expect([await statusOf('tests:8080'), await statusOf(hostname()), await statusOf('elsewhere')]).toEqual([200, 200, 403]);
});

test('two clusters in one process have different addresses and do not share records', async () => {
  await using one = await startCluster({ topics: { orders: 1 } });
  await using other = await startCluster({ topics: { orders: 1 } });

  await one.produce('orders', 'of one');

  expect(await other.records('orders')).toEqual([]);
  expect(one.bootstrap).not.toBe(other.bootstrap);
});

test('clusters with the same seed generate the same member ids', async () => {
  const idsOf = async (seed: number | undefined) => {
    await using cluster = await startCluster({ brokers: 2, topics: { orders: 1 }, ...(seed === undefined ? {} : { seed }) });
    const admin = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
    const consumer = admin.consumer({ groupId: 'readers', maxWaitTimeInMs: 50 });
    await consumer.connect();
    await consumer.subscribe({ topic: 'orders' });
    await consumer.run({ eachMessage: async () => {} });
    const [member] = await cluster.waitFor.group('readers', 'stable');
    await consumer.disconnect();
    return member!.memberId;
  };

  const [first, second, random] = [await idsOf(7), await idsOf(7), await idsOf(undefined)];

  expect(second).toBe(first);
  expect(random).not.toBe(first);
});

test('startCluster can use a data directory that was created by `up --data`', async () => {
  const directory = join(temporaryDirectory, 'kept');
  {
    await using cluster = await startCluster({ directory, topics: { orders: 1 }, brokers: 3 });
    await cluster.produce('orders', 'kept');
  }
  expect(existsSync(join(directory, '1', 'meta.properties'))).toBe(true);

  await using again = await startCluster({ directory, topics: { orders: 1 }, brokers: 3 });

  expect((await again.records('orders', { n: 1 }))[0]).toMatchObject({ value: 'kept', offset: 0n });
});

test('closing a cluster removes its temporary directory', async () => {
  const before = readdirSync(tmpdir());
  const cluster = await startCluster({ storage: 'disk' });
  const created = readdirSync(tmpdir()).filter((name) => !before.includes(name) && name.startsWith('kafka-lite-cluster-'));
  await cluster.close();

  expect(created.length).toBeGreaterThan(0);
  for (const name of created) expect(existsSync(join(tmpdir(), name))).toBe(false);
});

test('startCluster uses the given port, and rejects a port in use with a suggestion', async () => {
  const server = createServer();
  const port = await new Promise<number>((resolve) =>
    server.listen(0, '127.0.0.1', () => resolve((server.address() as { port: number }).port)),
  );

  await expect(startCluster({ port })).rejects.toThrow(`port=${port}: the port is in use. Choose another one`);
  await new Promise((resolve) => server.close(resolve));

  await using cluster = await startCluster({ port });
  expect(cluster.ports).toEqual([port]);
});

test('topics can be an array of names, at startup, in createTopics and after a reset', async () => {
  await using cluster = await startCluster({ topics: ['orders', 'audit'] });
  const admin = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).admin();
  await admin.connect();

  await cluster.createTopics(['shop']);
  const created = await admin.listTopics();
  await cluster.reset();
  const remaining = await admin.listTopics();
  await admin.disconnect();

  expect(created.filter((name) => !name.startsWith('__')).sort()).toEqual(['audit', 'orders', 'shop']);
  expect(remaining.filter((name) => !name.startsWith('__')).sort()).toEqual(['audit', 'orders']);
});

test.each<[object, string]>([
  [{ brokers: 0 }, 'brokers=0: must be an integer from 1 to 9.'],
  [{ brokers: 1.5 }, 'brokers=1.5: must be'],
  [{ port: 65_536 }, 'port=65536: must be an integer from 0 to 65535.'],
  [{ port: 65_535, brokers: 2 }, 'port=65535: must be an integer from 0 to 65534, because the brokers use consecutive ports.'],
  [{ storage: 'tape' }, `storage="tape": must be 'memory' or 'disk'.`],
  [
    { storage: 'memory', directory: '/x' },
    `directory="/x": storage: 'memory' writes nothing to disk. Remove storage, or set it to 'disk'.`,
  ],
  [{ topics: { orders: 0 } }, 'topics.orders=0: must be an integer from 1'],
  [{ brokers: 2, topics: { orders: { replicationFactor: 3 } } }, 'topics.orders.replicationFactor=3: must be from 1 to 2'],
  [{ topics: 'orders' }, 'topics="orders": must be an object or an array of names'],
  [{ topics: [{ topic: 'orders' }] }, 'topics[0]={…}: an array of topics may only contain names'],
  [{ topics: new Set(['orders']) }, 'topics={…}: must be an object or an array of names'],
  [{ init: Promise.resolve({}) }, 'init={…}: must be an object with topics'],
  [{ security: { users: new Map([['alice', 'secret']]) } }, 'security.users={…}: must be an object'],
  [{ advertise: 'kafka:9092' }, 'advertise="kafka:9092": must be a host without a port'],
  [{ config: { 'log.retention.ms': '1GiB' } }, 'config.log.retention.ms="1GiB": must be a whole number of milliseconds, or'],
  [{ timeout: -1 }, 'timeout=-1: must be'],
  [{ fromSnapshot: '/nowhere' }, 'fromSnapshot="/nowhere": not a snapshot'],
  [{ topcis: { orders: 1 } }, 'topcis={…}: unknown option. Did you mean topics?'],
  [{ topics: { orders: { partitons: 3 } } }, 'topics.orders.partitons=3: unknown option. Did you mean partitions?'],
  [
    { config: { 'auto.create.topic.enable': false } },
    'config.auto.create.topic.enable=false: unknown broker setting. Did you mean auto.create.topics.enable',
  ],
])('startCluster(%o) is rejected before a broker starts: %s', async (options, message) => {
  await expect(startCluster(options)).rejects.toThrow(message);
});

test('startCluster rejects an invalid value of a broker setting', async () => {
  await expect(startCluster({ config: { 'num.partitions': 'many' } })).rejects.toThrow('num.partitions');
});

test('startCluster reports the last state after a timeout, and the abort reason after an abort', async () => {
  await expect(startCluster({ brokers: 3, timeout: 1 })).rejects.toThrow(
    /all brokers unfenced: timed out after \d+ ms. Last state: broker \d/,
  );

  await expect(startCluster({ signal: AbortSignal.abort(new Error('the tests are over')) })).rejects.toThrow('the tests are over');
});

test('a cluster accepts harmless Apache Kafka settings in its options and init file, and parses "False" as false', async () => {
  const config = { 'queued.max.requests': 100, 'controlled.shutdown.enable': false, 'delete.topic.enable': 'False' };
  await using cluster = await startCluster({ topics: ['orders'], config, init: { config: { 'metrics.num.samples': 3 } } });

  await expect(cluster.deleteTopics('orders')).rejects.toMatchObject({ errorName: 'TOPIC_DELETION_DISABLED' });
});

test('a broker that fails before it listens releases its port, so a second attempt works', async () => {
  const first = await startCluster();
  const [port] = first.ports as [number];
  await first.close();

  await expect(startCluster({ port, config: { 'num.partitions': 'x' } })).rejects.toMatchObject({ code: 'INVALID_CONFIG' });

  await using second = await startCluster({ port });
  expect(second.ports).toEqual([port]);
});

test('every method of a closed cluster fails at once, except close', async () => {
  const cluster = await startCluster({ topics: ['orders'] });
  const broker = cluster.broker(1);
  const parts = [
    [cluster, clusterMethods],
    [cluster.waitFor, waitMethods],
    [broker, brokerMethods],
  ] as const;

  const closing = cluster.close();

  for (const [object, { waiting, immediate }] of parts) {
    const call = (name: string) => Reflect.get(object, name).call(object);
    for (const name of Object.keys(immediate)) expect(() => call(name)).toThrow(`${name}(): the cluster is closed`);
    for (const name of Object.keys(waiting).filter((each) => each !== 'close'))
      await expect(call(name)).rejects.toThrow(`${name}(): the cluster is closed`);
  }
  await Promise.all([closing, cluster.close()]);
  await cluster.close();
  expect(broker.state).toBe('killed');
});

test('closing a cluster ends the calls in progress, and an interrupted reset starts no broker', async () => {
  const cluster = await startCluster({ topics: ['orders'] });
  const broker = cluster.broker(1);
  await broker.kill();
  const calls = Promise.allSettled([
    cluster.produce('orders', 'paid'),
    cluster.waitFor.group('billing', 'stable'),
    cluster.waitFor.leader('orders'),
    cluster.reset(),
  ]);

  await cluster.close();

  expect(await calls).toMatchObject(Array(4).fill({ reason: { message: 'The cluster was closed during the wait.' } }));
  expect(broker.state).toBe('killed');
});
