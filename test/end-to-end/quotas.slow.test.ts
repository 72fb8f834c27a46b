import kafkajs from 'kafkajs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { BrokersInProcess } from '../support/brokers-in-process.ts';
import { MetricsPage } from '../support/metrics-page.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { runCommand } from './cluster.ts';

let cluster: BrokersInProcess;
beforeAll(async () => {
  cluster = await BrokersInProcess.start(1);
  await post('/create-topic', { topic: 'orders', partitions: 1 });
  await setQuota('producer_byte_rate=1000', '--client-id=slow');
  await setQuota('producer_byte_rate=100', '--client-id=http');
});
afterAll(() => cluster?.[Symbol.asyncDispose]());

async function run(...args: string[]): Promise<string> {
  const program = runCommand(args);
  expect({ code: await program.ended, errors: program.errors }).toMatchObject({ code: 0 });
  return program.output;
}

function setQuota(quota: string, client: string): Promise<string> {
  return run('quota', 'set', quota, client, `--bootstrap-server=${cluster.bootstrap}`);
}

function post(path: string, body: object): Promise<Response> {
  return fetch(cluster.url(0, path), { method: 'POST', body: JSON.stringify(body) });
}

/** Sends a record of 12,500 bytes and a small one. Returns the time between their responses. */
async function measurePauseMs(clientId: string): Promise<number> {
  const kafka = new kafkajs.Kafka({ clientId, brokers: [cluster.bootstrap], logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'x'.repeat(12_500) }] });
  const firstAt = performance.now();
  await producer.send({ topic: 'orders', messages: [{ value: 'x' }] });
  const pauseMs = performance.now() - firstAt;
  await producer.disconnect();
  return pauseMs;
}

test('a producer above its quota is throttled, and the metrics identify that producer', async () => {
  // 12,500 bytes exceed the quota of a 10 s window by 2.5 s.
  expect(await measurePauseMs('slow')).toBeGreaterThan(2400);

  const metrics = new MetricsPage(await (await fetch(cluster.url(0, '/metrics'))).text());
  const labels = { quota: 'producer_byte_rate', client_id: 'slow' };
  expect(metrics.sum('kafkalite_quota_throttle_seconds_total', labels)).toBeGreaterThan(2.4);
});

test('an HTTP client above its quota gets status 429, and can still read', async () => {
  const message = { topic: 'orders', partition: 0, message: 'x'.repeat(5000) };

  const [first, second] = [await post('/produce', message), await post('/produce', message)];

  expect([first.status, second.status]).toEqual([200, 429]);
  expect(Number(second.headers.get('retry-after'))).toBeGreaterThan(20);
  expect((await fetch(cluster.url(0, '/consume?topic=orders&partition=0&offset=0'))).status).toBe(200);
});

test('the commands in docs/operating/quotas.md set, list and remove quotas', async () => {
  const [block] = codeBlocksOf('docs/operating/quotas.md');
  const outputs: string[] = [];

  for (const line of block!.code.trim().split('\n'))
    outputs.push(await run(...line.replace('localhost:8080', cluster.bootstrap).split(' ').slice(1)));

  expect(outputs).toHaveLength(3);
  expect(outputs[1]).toContain('producer_byte_rate');
});
