import { expect, test } from 'vitest';
import { addIdPrefix } from '#schemas';
import { BrokersInProcess } from '../support/brokers-in-process.ts';

const schema = '{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}';

test('the leader validates with a schema that another broker has just registered, and explains each rejection', async () => {
  await using cluster = await BrokersInProcess.start(2);
  async function send(method: string, path: string, body?: object) {
    const init = body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(cluster.url(0, path), { method, ...init });
    return { status: response.status, text: await response.text() };
  }
  const record = (partition: number, payload: string) => ({
    partition,
    value: { base64: addIdPrefix(1, Buffer.from(payload)).toString('base64') },
  });
  const write = (...records: object[]) => send('POST', '/v1/topics/orders/records', records);
  // Each broker leads one partition.
  await send('POST', '/v1/topics', { name: 'orders', partitions: 2, config: { 'value.payload.validation': 'true' } });
  expect((await send('GET', '/v1/topics/orders/config')).text).toContain('"key.payload.validation"');
  const good = [record(0, '\x06tea'), record(1, '\x06tea')];
  expect((await write(...good)).text).toContain('2 records of 2 failed');

  await (await cluster.brokers[1]!.schemas.registry()).register('orders-value', { schema });

  expect((await write(...good)).status).toBe(200);
  const rejected = await write(...good, record(1, '\x7etea'));
  expect(JSON.parse(rejected.text)).toMatchObject({ status: 400, index: 2, detail: expect.stringContaining('field item: ') });
  expect((await send('GET', '/metrics')).text).toMatch(/^kafkalite_schema_invalid_records_total\{.*topic="orders".*\} [12]$/m);
  expect((await send('DELETE', '/v1/topics/_schemas')).text).toContain('config unset topic _schemas schema.registry.managed');
  const deleted = await send('DELETE', '/v1/topics/_schemas/records');
  expect(JSON.parse(deleted.text)).toMatchObject({ code: 'POLICY_VIOLATION' });
}, 60_000);
