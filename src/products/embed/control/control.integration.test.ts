import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { fetchText } from '#platform';
import type { KafkaCluster } from '../kafka-cluster.ts';
import { listRemoteOperations } from '../methods/definitions.ts';
import type { ClusterOptions } from '../options/options.ts';
import { startCluster } from '../start-cluster.ts';
import { isOfferedOverHttp } from './control-routes.ts';

const operations = [...listRemoteOperations().values()].filter(isOfferedOverHttp);
let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3, topics: ['orders'] });
});
afterAll(() => cluster.close());

async function post(name: string, body: unknown = {}, headers = {}, url = cluster.controlUrl) {
  const response = await fetch(`${url}/${name}`, { method: 'POST', headers, body: typeof body === 'string' ? body : JSON.stringify(body) });
  return { status: response.status, ...((await response.json()) as { result?: unknown; error?: { code: string; message: string } }) };
}

async function start(options: ClusterOptions) {
  const started = await startCluster(options);
  onTestFinished(() => started.close());
  return started;
}

test('the example of each operation works', async () => {
  const waitsForGroup = ({ example }: { example: object }) => 'group' in example;
  const indexed = (await (await fetch(cluster.controlUrl)).json()) as { result: object };
  expect(Object.keys(indexed.result)).toEqual(operations.map(({ name }) => `POST /${name}`));
  await post('inject', { fault: { api: 'Heartbeat', delayMs: 1 } });

  for (const { name, example } of operations.filter((operation) => !waitsForGroup(operation))) {
    if (name === 'waitForLeader') await cluster.moveLeader('orders', 0, 1);
    expect(await post(name, example), name).toMatchObject({ status: 200 });
  }
  for (const { name, example } of operations.filter(waitsForGroup)) {
    const error = { code: 'TIMEOUT', message: expect.stringContaining('billing') };
    expect(await post(name, { ...example, wait: { ...Reflect.get(example, 'wait'), timeout: 20 } })).toEqual({ status: 504, error });
  }
});

test('the operations work while all brokers are stopped, and the brokers can start one by one', async () => {
  await post('reset');
  await cluster.produce('orders', 'placed');
  for (const broker of [1, 2, 3]) await post('killBroker', { broker });
  const { result: injection } = await post('inject', { fault: { drop: true } });

  const results = [
    await post('faultHits', { injection }),
    await post('advanceTime', { ms: 1000 }),
    await post('removeFault', { injection }),
  ];
  for (const broker of [1, 2, 3]) results.push(await post('startBroker', { broker }));

  expect(results.map(({ status, error }) => error ?? status)).toEqual([200, 200, 200, 200, 200, 200]);
  expect(await cluster.records('orders')).toHaveLength(1);
  for (const broker of [1, 2, 3]) await post('stopBroker', { broker });
  expect(await post('reset')).toEqual({ status: 200, result: {} });
  expect(await cluster.records('orders')).toEqual([]);
}, 60_000);

test.each<[string, unknown, number, string]>([
  ['stopBroker', {}, 400, 'broker=undefined: must be an integer of at least 1'],
  ['stopBroker', { broker: 7 }, 400, 'broker=7: must be one of 1, 2, 3'],
  ['pauseBroker', { broker: 1, brocker: 2 }, 400, 'brocker=2: unknown option. Did you mean broker?'],
  ['inject', { fault: { error: 'NOT_LEEDER_OR_FOLLOWER' } }, 400, 'fault.error="NOT_LEEDER_OR_FOLLOWER"'],
  ['inject', { fault: { error: { toString: 1 } } }, 400, 'fault.error={…}: not an error of the Kafka protocol'],
  ['inject', { fault: { api: 'x'.repeat(60_000) } }, 400, `fault.api="${'x'.repeat(200)}...": unknown API`],
  ['now', { zone: 'UTC' }, 400, 'zone="UTC": unknown option. Remove it.'],
  ['requests', { filter: { broker: 7 } }, 400, 'broker=7: must be one of 1, 2, 3'],
  ['waitForLeader', { topic: 'orders', wait: { not: 7 } }, 400, 'not=7: must be one of 1, 2, 3'],
  ['waitForLeader', { topic: 'orders', wait: { broker: 7, timeout: 1 } }, 400, 'broker=7: must be one of 1, 2, 3'],
  ['faultHits', { injection: 12_345 }, 400, 'injection=12345: is unknown'],
  ['advanceTime', { ms: '1h' }, 400, 'ms="1h": must be 0 or more milliseconds'],
  ['advanceTime', { ms: 1e300 }, 400, 'ms=1e+300: must be at most 1,000 years'],
  ['waitForLag', { group: 'g', lag: 0, wait: { timeot: 1 } }, 400, 'wait.timeot=1: unknown option. Did you mean timeout?'],
  ['moveLeader', { topic: 'none', partition: 0, broker: 1 }, 409, 'partition none-0 does not exist'],
  ['reset', { schemas: { a: '/etc/passwd' } }, 400, 'schemas={…}: is not available over HTTP'],
  ['createTopics', { topics: ['a'] }, 404, 'There is no operation "createTopics"'],
  ['rest', {}, 404, 'Did you mean reset?'],
  ['reset', '[1]', 400, 'The body must be a JSON object. It is [1]'],
  ['reset', `"${'x'.repeat(70_000)}"`, 413, 'more than 65536 bytes'],
])('POST /%s refuses bad input, and names it (case %#)', async (name, body, status, message) => {
  expect(await post(name, body)).toMatchObject({ status, error: { message: expect.stringContaining(message) } });
});

test('a key with the value null counts as missing, also in a nested object', async () => {
  const fault = { api: 'Heartbeat', delayMs: 1, error: null, topic: null };

  expect(await post('inject', { fault })).toMatchObject({ status: 200 });
  expect(await post('waitForLeader', { topic: 'orders', wait: { not: null } })).toMatchObject({ status: 200 });
});

test('no input to any operation causes an unexpected error, or harms the cluster', { timeout: 120_000 }, async () => {
  const single = await start({ topics: ['orders'] });
  const value = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom(-1, 0, 0.5, 1, 2 ** 31, 2 ** 53, 1e300, '', 'orders', '__proto__'));
  const mutate = (example: object): fc.Arbitrary<object> =>
    fc.record(
      Object.fromEntries(
        Object.entries({ ...example, ...('broker' in example && { broker: 1 }) }).map(([key, each]) => [
          key,
          fc.oneof(typeof each === 'object' ? mutate(each) : fc.constant(each), value),
        ]),
      ),
    );

  for (const { name, example, waits } of operations)
    for (const input of await fc.sample(fc.oneof(mutate(example), value), { numRuns: Number(process.env['FUZZ_RUNS'] ?? 25) })) {
      // Valid waits must end soon.
      const sent = waits ? { ...Object(input), wait: { ...Object(Object(input).wait), timeout: 1 } } : input;
      const { status, error } = await post(name, JSON.stringify(sent), {}, single.controlUrl);

      expect(error?.code, `${name} ${JSON.stringify(sent)}: ${error?.message}`).not.toBe('FAILED');
      if (status === 200 && name !== 'reset') expect(await post('reset', {}, {}, single.controlUrl), name).toMatchObject({ status: 200 });
    }

  await single.produce('orders', 'placed');
  expect(await single.records('orders')).toHaveLength(1);
});

test('a web page cannot call an operation', async () => {
  await cluster.produce('orders', 'kept');

  expect(await post('reset', {}, { origin: 'http://localhost:3000' })).toMatchObject({
    status: 403,
    error: { code: 'ORIGIN_NOT_ALLOWED' },
  });
  expect((await fetch(`${cluster.controlUrl}/reset`)).status).toBe(405);
  expect(await cluster.records('orders')).not.toEqual([]);
});

test('a durable cluster offers neither a reset nor the clock, and a read-only one offers nothing', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [durable, readOnly] = await Promise.all([start({ directory }), start({ config: { 'http.read.only': true } })]);
  const codeOf = async ({ controlUrl }: KafkaCluster, name: string, body = {}) => (await post(name, body, {}, controlUrl)).error?.code;

  expect(await codeOf(durable, 'reset')).toBe('DURABLE_CLUSTER');
  expect(await codeOf(durable, 'advanceTime', { ms: 1 })).toBe('DURABLE_CLUSTER');
  expect(await codeOf(durable, 'healBroker', { broker: 1 })).toBeUndefined();
  expect(await codeOf(readOnly, 'reset')).toBe('READ_ONLY');
});

test.each(['password', 'certificate'] as const)('with a %s as login, only an admin can call an operation', async (login) => {
  const security = { login, users: { admin: 'secret', alice: 'wonderland' }, acls: [] };
  const secure = await start({ security, config: { 'super.users': 'User:admin' } });
  await secure.broker(1).kill();
  const statusAs = (user: string, isValid = true) => {
    const { http, kafkajs } = secure.clientSettings(user);
    const [{ authorization }, tls] = [http, kafkajs.ssl!];
    const headers: Record<string, string> =
      authorization === undefined ? {} : { authorization: isValid ? authorization : `Basic ${btoa(`${user}:wrong`)}` };
    const request = { method: 'POST', headers, tls: isValid ? tls : { ca: tls.ca }, timeoutMs: 30_000, maxResponseBytes: 10_000 } as const;
    return fetchText(new URL(`${secure.controlUrl}/startBroker`), { ...request, body: '{"broker":1}' }).then(
      ({ status }) => status,
      () => 'refused',
    );
  };

  expect([await statusAs('admin', false), await statusAs('alice')]).toEqual([login === 'password' ? 401 : 'refused', 403]);
  expect(secure.broker(1).state).toBe('killed');
  expect([await statusAs('admin'), secure.broker(1).state]).toEqual([200, 'running']);
});

test('the option controlPort names a port that is in use, and close() releases the port', async () => {
  const first = await start({});
  const controlPort = Number(new URL(first.controlUrl).port);

  await expect(startCluster({ controlPort })).rejects.toThrow(`controlPort=${controlPort}: the port is in use`);
  await first.close();

  expect((await start({ controlPort })).controlUrl).toBe(first.controlUrl);
});
