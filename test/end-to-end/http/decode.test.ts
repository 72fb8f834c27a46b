import { afterAll, beforeAll, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { RemoteRegistry } from '#schemas';

let cluster: KafkaCluster;
let client: KafkaHttp;
let registry: RemoteRegistry;

beforeAll(async () => {
  cluster = await startCluster();
  client = createClient(cluster.httpUrl);
  registry = new RemoteRegistry({ url: cluster.httpUrl });
});

afterAll(() => cluster?.close());

const base64Of = (hex: string) => Buffer.from(hex.replaceAll(/[ -]/g, ''), 'hex').toString('base64');
const dataOf = (...values: string[]) => values.map((hex) => ({ base64: base64Of(hex) }));

test('decodeData uses the schema that a prefix or a header names, and explains each failure', async () => {
  const { guid } = await registry.register('orders-value', { schema: '"long"' });
  const withHeader = { base64: base64Of('0e'), header: base64Of(`01 ${guid}`) };

  const { results } = await client.decodeData({
    topic: 'orders',
    data: [...dataOf('00 00000001 8280808080808020', '00 00000001 ff', '00 00000063 0e', '0e'), withHeader],
  });

  expect(results).toEqual([
    { json: '9007199254740993', schemaId: 1 },
    { error: expect.stringContaining('does not match the schema'), schemaId: 1 },
    { error: expect.stringContaining('Schema 99 does not exist') },
    {},
    { json: '7', schemaId: guid },
  ]);
});

test('an uploaded .proto file decodes data as the chosen message type, unless message indexes in the data select another type', async () => {
  const text = 'syntax = "proto3"; import "missing.proto"; message A { int32 a = 1; } message B { int32 b = 1; }';

  const response = await client.decodeData({
    topic: 'orders',
    schema: { type: 'PROTOBUF', text, message: 'B' },
    data: dataOf('0807', '00 00000005 00 0807'),
  });

  expect(response).toEqual({ messages: ['A', 'B'], results: [{ json: '{"b":7}' }, { json: '{"a":7}' }] });
});

test('an uploaded Avro schema decodes data with a schema id prefix, and unprefixed data whose first bytes look like one', async () => {
  const schema = { type: 'AVRO', text: '{"type":"fixed","name":"Id","size":5}' } as const;

  const { results } = await client.decodeData({ topic: 'orders', schema, data: dataOf('00 00000005 0102030405', '00 00000005') });

  expect(results).toEqual([{ json: `"${base64Of('0102030405')}"` }, { json: `"${base64Of('0000000005')}"` }]);
});

test('an invalid uploaded schema is rejected with its line and column', async () => {
  const request = client.decodeData({ topic: 'orders', schema: { type: 'AVRO', text: '\n{' }, data: [] });

  await expect(request).rejects.toMatchObject({ status: 422, message: expect.stringContaining('line 2, column 2') });
});

test('the response leaves out the last results if the JSON becomes large', async () => {
  const fields = Array.from({ length: 500 }, (_, index) => ({ name: `f${index}`.padEnd(1000, 'a'), type: 'null' }));
  const text = JSON.stringify({ type: 'record', name: 'A', fields: [...fields, { name: 'n', type: 'int' }] });

  const { results } = await client.decodeData({ topic: 'orders', schema: { type: 'AVRO', text }, data: dataOf(...Array(100).fill('02')) });

  expect(results.length).toBe(9);
});
