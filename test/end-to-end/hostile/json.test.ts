import { afterAll, beforeAll, expect, test } from 'vitest';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { residentMegabytes } from '../../support/memory.ts';

let cluster: BrokerProcesses;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1, { findsRetainedConnections: true });
  expect((await post('/create-topic', '{"topic":"test","partitions":3}')).status).toBe(200);
});
afterAll(() => cluster?.stop());

async function post(path: string, body: string | Uint8Array<ArrayBuffer> | Blob): Promise<{ status: number; text: string }> {
  const response = await fetch(cluster.url(1, path), { method: 'POST', body });
  return { status: response.status, text: await response.text() };
}

const produce = (fields: string) => `{"topic":"test","message":"x",${fields}}`;

test.each([
  { what: 'nothing', body: '' },
  { what: 'invalid JSON', body: 'topic=test' },
  { what: 'truncated JSON', body: '{"topic":"test","parti' },
  { what: 'null', body: 'null' },
  { what: 'an array', body: '[1,2,3]' },
  { what: 'invalid UTF-8', body: new Uint8Array([0x7b, 0xff, 0xfe, 0x7d]) },
  { what: 'JSON a hundred thousand levels deep', body: '['.repeat(100_000) },
  { what: 'objects fifty thousand levels deep', body: `${'{"a":'.repeat(50_000)}1${'}'.repeat(50_000)}` },
  { what: 'a partition beyond 2^53', body: produce('"partition":9007199254740993') },
  { what: 'an infinite partition', body: produce('"partition":1e999') },
  { what: 'a negative partition', body: produce('"partition":-1') },
  { what: 'a fractional partition', body: produce('"partition":0.5') },
  { what: 'a partition as text', body: produce('"partition":"one"') },
  { what: 'no partition', body: '{"topic":"test","message":"x"}' },
  { what: 'a message that is not text', body: '{"topic":"test","partition":0,"message":{"a":1}}' },
  { what: 'a topic that is an array', body: '{"topic":["test"],"partition":0,"message":"x"}' },
  { what: '__proto__ instead of the fields', body: '{"__proto__":{"topic":"test","partition":0,"message":"x"}}' },
])('POST /produce with $what returns 400 or 404 and a reason', async ({ body }) => {
  const { status, text } = await post('/produce', body);

  expect([400, 404]).toContain(status);
  expect(text).toMatch(/[a-z]{3,} [a-z]{2,}/i);
  expect(text).not.toContain('node_modules');
});

test.each([
  ['partitions', '0'],
  ['partitions', '-1'],
  ['partitions', '1.5'],
  ['partitions', '1e9'],
  ['partitions', '9007199254740993'],
  ['partitions', 'null'],
  ['topic', '7'],
])('create-topic with %s=%s returns 400 and creates no topic', async (field, value) => {
  const fields: Record<string, string> = { topic: '"never"', partitions: '1', [field]: value };

  const { status } = await post('/create-topic', `{"topic":${fields['topic']},"partitions":${fields['partitions']}}`);

  expect(status).toBe(400);
  expect((await (await fetch(cluster.url(1, '/list-topics'))).json()) as object).toEqual({ topics: ['test'] });
});

test.each(['-1', '1e3', '0x10', 'one', '', '9223372036854775808', '99999999999999999999999'])(
  'GET /consume with the invalid offset "%s" returns 400',
  async (offset) => {
    const response = await fetch(cluster.url(1, `/consume?topic=test&partition=0&offset=${offset}`));

    expect(response.status).toBe(400);
  },
);

test('GET /consume with the largest possible offset returns 204 or 400, because the log ends before this offset', async () => {
  const response = await fetch(cluster.url(1, '/consume?topic=test&partition=0&offset=9223372036854775807'));

  expect([204, 400]).toContain(response.status);
});

test('a broker rejects a request body of 200 MB without storing the whole body in memory', { timeout: 60_000 }, async () => {
  const before = residentMegabytes(cluster.pid(1));
  // The parts of this blob share their memory.
  const huge = new Blob(Array(200).fill(new Blob(['x'.repeat(1024 * 1024)])));

  // The broker may close the connection before it has received the whole body.
  const refused = await post('/produce', huge).catch(() => undefined);

  expect([undefined, 413]).toContain(refused?.status);
  expect(residentMegabytes(cluster.pid(1)) - before).toBeLessThan(150);
  expect(await post('/produce', '{"topic":"test","partition":0,"message":"after"}')).toEqual({ status: 200, text: '{"offset":0}' });
});
