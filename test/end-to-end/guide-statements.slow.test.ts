/** Statements in the prose of the guides. Other tests run the code blocks. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Producer, stringSerializers } from '@platformatic/kafka';
import { expect, onTestFinished, test } from 'vitest';
import type { Program } from '#cli/testing.ts';
import { runInProcess } from '#cli/testing-in-process.ts';
import { type ClusterOptions, type KafkaCluster, startCluster } from '#embed';
import { freePorts } from '../support/ports.ts';
import { eventually, http, runCommand, temporaryDirectory } from './cluster.ts';

const read = (path: string) => readFileSync(join(import.meta.dirname, '..', '..', path), 'utf8');

async function start(options: ClusterOptions = {}): Promise<KafkaCluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

/** Returns a function that starts commands in a new directory. They end with the test. */
function openTerminal(): { cwd: string; run(...args: string[]): Program } {
  const cwd = temporaryDirectory();
  const programs: Program[] = [];
  onTestFinished(async () => {
    for (const program of programs) program.signal('SIGTERM');
    await Promise.all(programs.map(({ ended }) => ended));
    rmSync(cwd, { recursive: true });
  });
  return { cwd, run: (...args) => programs[programs.push(runCommand(args, { cwd })) - 1]! };
}

async function stop(program: Program): Promise<void> {
  program.signal('SIGTERM');
  expect(await program.ended, program.errors).toBe(0);
}

test('inject accepts each value of drop that embedding.md names', async () => {
  const cluster = await start();
  const named = [...read('docs/embedding.md').matchAll(/`drop: (?:'(\w+)'|true)`/g)].map(([, text]) => text ?? true);

  for (const drop of named) cluster.inject({ api: 'Produce', drop: drop as true }).remove();

  expect(named).toEqual([true, 'response']);
});

test('the methods in the tables of python.md have the parameters that are shown', () => {
  const source = read('python/src/kafka_lite_cluster/_cluster.py');
  const table = /^\| method \|.*?\n\n/ms.exec(read('docs/python.md'))![0];
  const shown = [...table.matchAll(/`(\w+)\((.+?)\)`/g)].flatMap(([, method, list]) =>
    list!.split(', ').map((parameter) => ({ method, parameter: parameter.split('=')[0] })),
  );

  const unknown = shown.filter(({ method, parameter }) => !new RegExp(`def ${method}[[(](?:(?!->).)*\\b${parameter}:`, 's').test(source));

  expect(shown.length).toBeGreaterThan(15);
  expect(unknown).toEqual([]);
});

test('an HTTP write creates a missing topic, `produce` does not, and @platformatic/kafka only with autocreateTopics', async () => {
  const cluster = await start();
  const send = async (autocreateTopics: boolean | undefined) => {
    const options = { clientId: 'test', bootstrapBrokers: cluster.brokers, serializers: stringSerializers, retries: 0 };
    const producer = new Producer({ ...options, ...(autocreateTopics && { autocreateTopics }) });
    return producer.send({ messages: [{ topic: 'client', value: 'a' }] }).finally(() => producer.close());
  };

  expect((await http('POST', `${cluster.httpUrl}/v1/topics/web/records`, 'a')).status).toBe(200);
  expect((await runInProcess(['produce', 'command', '-b', cluster.bootstrap])).errors).toContain('does not exist');
  await expect(send(undefined)).rejects.toThrow();
  await send(true);

  expect((await runInProcess(['topic', 'list', '--names', '-b', cluster.bootstrap])).output).toBe('client\nweb\n');
});

test('with max.compaction.lag.ms and log.cleaner.backoff.ms, an idle topic is compacted', async () => {
  const cluster = await start({
    config: { 'log.cleaner.backoff.ms': 1000 },
    topics: { prices: { config: { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': 1000 } } },
  });

  for (const value of ['old', 'new']) await cluster.produce('prices', { key: 'tea', value });

  await expect.poll(() => cluster.records('prices')).toMatchObject([{ value: 'new' }]);
});

test('without a replication factor, `topic create` and the HTTP API let the cluster choose one', async () => {
  const cluster = await start();

  expect((await runInProcess(['topic', 'create', 'a', '-b', cluster.bootstrap])).output).toContain('1 replica each');
  expect((await http('POST', `${cluster.httpUrl}/v1/topics`, '{"name":"b"}')).body).toContain('"replicationFactor":1');
});

test('a larger `up --count` gives the existing topics more replicas', async () => {
  const { run } = openTerminal();
  const [port] = await freePorts(3);
  const url = `http://localhost:${port}/v1/topics`;
  const one = run('up', '--count=1', `--port=${port}`);
  await one.until('ready', { timeoutMs: 120_000 });
  expect((await http('POST', url, '{"name":"orders"}')).body).toContain('"replicationFactor":1');
  await stop(one);

  await run('up', '--count=3', `--port=${port}`).until('3 brokers are ready', { timeoutMs: 120_000 });

  await expect.poll(async () => (await http('GET', `${url}/orders`)).body).toContain('"replicationFactor":3');
});

test('after another cluster has taken over the bucket, /readyz fails, and reads still work', async () => {
  const { cwd, run } = openTerminal();
  const [port] = await freePorts(1);
  const url = `http://localhost:${port}`;
  const bucket = `--bucket=${pathToFileURL(join(cwd, 'bucket'))}`;
  const startBroker = (data: string) => run('broker', '--id=1', `--port=${port}`, `--data=${data}`, bucket);
  const writeAndStop = async (broker: Program) => {
    await broker.until('running on', { timeoutMs: 120_000 });
    await eventually(
      () => http('POST', `${url}/v1/topics/orders/records`, 'paid'),
      ({ status }) => status === 200,
    );
    await eventually(
      () => runInProcess(['backup', 'status', '-b', `localhost:${port}`]),
      ({ code }) => code === 0,
    );
    await stop(broker);
  };
  await writeAndStop(startBroker('old'));
  expect(await run('restore', bucket, '--count=1', '--id=1', '--data=new').ended).toBe(0);
  await writeAndStop(startBroker('new'));

  await startBroker('old').until('running on', { timeoutMs: 120_000 });

  const readiness = await eventually(
    () => http('GET', `${url}/readyz`),
    ({ body }) => body.includes('"isolated"'),
  );
  expect(readiness).toEqual({ status: 503, body: expect.stringContaining('backup status') });
  expect((await http('GET', `${url}/v1/topics/orders/records`)).body).toContain('paid');
});
