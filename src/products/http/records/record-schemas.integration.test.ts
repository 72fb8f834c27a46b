import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { createHttpListener, type HttpListener } from '#http';
import { NodeClock, silentLogger } from '#platform';
import { batchesIn, type LogRecord, type Resource } from '#protocol';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { type BuiltInRegistry, RegistryError } from '#schemas';
import { createTestRegistry } from '#schemas/testing.ts';
import { MemoryBudget } from '#transport';
import { FakeBackend } from '../testing.ts';
import { eventsIn, startRecordServer } from './testing.ts';

const item = { name: 'item', type: 'string' };
const recordOf = (name: string, ...fields: object[]) => JSON.stringify({ type: 'record', name, fields });
const order = recordOf('Order', { name: 'id', type: 'long' }, item);
const proto = 'syntax = "proto3"; package shop; message First { string a = 1; } message Second { int64 n = 1; }';
/** `{"id":1,"item":"tea"}` with schema 1. */
const teaBytes = '00000000010206746561';
const base64Of = (hex: string) => ({ base64: Buffer.from(hex, 'hex').toString('base64') });

let backend: FakeBackend;
let listener: HttpListener;
let registry: BuiltInRegistry;
let memory: MemoryBudget;

beforeEach(async () => {
  backend = new FakeBackend();
  for (const name of ['orders', 'plain', '_schemas']) backend.addTopic(name, 1);
  registry = await createTestRegistry();
  await registry.register('orders-value', { schema: order });
  const mayAsFilter = (_: string, resource: Resource) => !JSON.stringify(resource).includes('secret');
  const schemaContexts = { contextOf: () => '.', storeContext: async () => false };
  backend.broker = {
    ...backend.broker!,
    schemaRegistry: async () => registry,
    schemaContexts,
    rightsOf: () => ({ authorize() {}, mayAsFilter }),
  };
  memory = new MemoryBudget(64 * 1024 * 1024);
  listener = createHttpListener({ backend, memory, clock: new NodeClock(), log: silentLogger });
});
afterEach(async () => {
  await listener.close();
  expect(memory.http.usedBytes).toBe(0);
});

function write(path: string, body: unknown, type = 'application/json') {
  const [topic, query = ''] = path.split('?');
  const payload = typeof body === 'string' ? body : JSON.stringify(body);
  return listener.inject({ method: 'POST', url: `/v1/topics/${topic}/records?${query}`, headers: { 'content-type': type }, payload });
}

async function read(path: string): Promise<Record<string, unknown>[]> {
  const [topic, query = ''] = path.split('?');
  return (await listener.inject(`/v1/topics/${topic}/records?${query}`)).json().records;
}

/** The records of all Produce requests. */
function written(): LogRecord[] {
  const requests = backend.sent.filter(({ api }) => api === 'Produce').map(({ request }) => request as ProduceRequest);
  return requests.flatMap(({ topicData }) =>
    [...batchesIn(topicData[0]!.partitionData[0]!.records as Buffer)].flatMap((batch) => [...batch.records()]),
  );
}
const writtenValues = (encoding: BufferEncoding = 'hex') => written().map(({ value }) => value?.toString(encoding) ?? null);

describe('writing with a schema', () => {
  test("a write encodes JSON values with the topic's schema, but leaves bytes, tombstones and exported records unchanged", async () => {
    const records = [
      { value: { id: 1, item: 'tea' } },
      { value: base64Of('ff') },
      { value: null },
      { value: 'a', offset: 3 },
      { value: '\0a' },
    ];

    await write('orders', records);
    await write('orders', 'b', 'text/plain');

    expect(writtenValues()).toEqual([teaBytes, 'ff', null, '61', '0061', '62']);
  });

  test('an object is encoded with the schema, even if its record still has a schema header', async () => {
    await write('orders', { value: { id: 1, item: 'tea' }, headers: [['__value_schema_id', base64Of(`01${'ab'.repeat(16)}`)]] });

    expect(written()).toMatchObject([{ value: Buffer.from(teaBytes, 'hex'), headers: [] }]);
  });

  test('JSON is written unchanged if the topic has no subject, or with encode=false', async () => {
    await write('plain', '{"value":{"a": 1}}');
    await write('orders?encode=false', '{"value":{"a": 1}}');

    expect(writtenValues('utf8')).toEqual(['{"a": 1}', '{"a": 1}']);
  });

  test('a schema mismatch error names the record, the field and the reason, and no record of the array is written', async () => {
    const response = await write('orders', [{ value: { id: 1, item: 'tea' } }, { value: { id: 2, item: 5 } }]);

    expect(response.json()).toMatchObject({ status: 400, code: 'SCHEMA_MISMATCH', index: 1, part: 'value', schemaId: 1, field: 'item' });
    expect(response.json().reason).toContain('5');
    expect(written()).toEqual([]);
  });

  test('a streamed upload writes the records before a schema mismatch, and none after it', async () => {
    const lines = ['{"value":{"id":1,"item":"tea"}}', '{"value":{"id":2,"item":5}}', '{"value":{"id":3,"item":"tea"}}'];

    const { body } = await write('orders', lines.join('\n'), 'application/x-ndjson');

    const results = body
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(results).toMatchObject([{ offset: 0 }, { error: { code: 'SCHEMA_MISMATCH', index: 1, field: 'item' } }]);
    expect(writtenValues()).toEqual([teaBytes]);
  });

  test('record keys are encoded with their schema, including a key that is given in the query', async () => {
    await registry.register('plain-key', { schema: '"string"' });

    await write('plain?key=7', [{ key: 'a', value: 'x' }, { value: 'y' }]);

    expect(written().map(({ key }) => key!.toString('hex'))).toEqual(['00000000020261', '00000000020237']);
    expect(await read('plain?key=7')).toMatchObject([{ key: '7', keySchema: { id: 2 }, value: 'y' }]);
  });

  test('a record that needs a new schema version is encoded with it, even if frequent writes have cached the old version', async () => {
    for (let count = 0; count < 25; count++) await write('orders', []);
    await registry.register('orders-value', { schema: recordOf('Order', item) });

    await write('orders', { value: { item: 'a' } });

    expect(writtenValues()).toEqual(['00000000020261']);
  });

  test('query parameters select the subject, version, schema id and Protobuf message for encoding', async () => {
    await registry.register('orders-value', { schema: recordOf('Order', item) });
    await registry.register('shop', { schemaType: 'PROTOBUF', schema: proto });

    await write('plain?valueSubject=orders-value&valueVersion=1', { value: { id: 1, item: 'tea' } });
    await write('plain?valueSchemaId=1', '{"id":1,"item":"tea"}', 'text/plain');
    await write('plain?valueSubject=shop&valueMessage=shop.Second', { value: { n: 5 }, offset: 0 });

    expect(writtenValues()).toEqual([teaBytes, teaBytes, '000000000302020805']);
  });

  test.each([
    ['plain?encode=true', 404],
    ['orders?valueVersion=9', 404],
    ['orders?valueSchemaId=9', 404],
    ['orders?valueMessage=Other', 404],
    ['orders?valueSchemaId=1&valueVersion=1', 400],
    ['orders?encode=false&valueVersion=1', 400],
  ])('a write to %s fails with %i', async (path, status) => {
    expect((await write(path, { value: { id: 1, item: 'tea' } })).statusCode).toBe(status);
    expect(written()).toEqual([]);
  });

  test('the default values of a schema cannot make a small request arbitrarily large', async () => {
    await registry.register('plain-value', { schema: recordOf('Large', { ...item, default: 'x'.repeat(100_000) }) });

    const response = await write(
      'plain',
      Array.from({ length: 1_000 }, () => ({ value: {} })),
    );

    expect([response.statusCode, written()]).toEqual([413, []]);
  });

  test('while the registry is down, JSON cannot be written to a topic whose subjects are unknown', async () => {
    registry.getVersion = () => Promise.reject(new RegistryError('STORE_ERROR', 'no leader'));

    expect((await write('orders', { value: {} })).json()).toMatchObject({ status: 503, code: 'SCHEMA_REGISTRY_FAILED' });
  });
});

describe('reading with a schema', () => {
  test('records in a page and single records are decoded with their schema, unless the client asks for the bytes', async () => {
    await write('orders', { value: base64Of(teaBytes) });
    const decoded = { value: { id: 1, item: 'tea' }, valueSchema: { id: 1, type: 'AVRO' } };
    const single = await listener.inject('/v1/topics/orders/partitions/0/records/0');

    expect(await read('orders')).toMatchObject([decoded]);
    expect({ ...JSON.parse(single.headers['kafka-record'] as string), value: single.json() }).toMatchObject(decoded);
    expect((await listener.inject('/v1/topics/orders/partitions/0/records/0?decode=false')).rawPayload.toString('hex')).toBe(teaBytes);
    for (const query of ['decode=false', 'value=text'])
      expect(await read(`orders?${query}`)).toMatchObject([{ value: Buffer.from(teaBytes, 'hex').toString() }]);
  });

  test('a record that cannot be decoded is returned as bytes, with the reason', async () => {
    await write(
      'orders',
      ['0000000001ff', '0000000009ff', '0000000000ff'].map((hex) => ({ value: base64Of(hex) })),
    );

    const [corrupt, unknown, other] = await read('orders');

    expect(corrupt).toMatchObject({ value: base64Of('0000000001ff'), valueError: expect.stringContaining('do not match schema 1') });
    expect(unknown).toMatchObject({ value: base64Of('0000000009ff'), valueError: expect.stringContaining('Schema 9 does not exist') });
    expect(other).not.toHaveProperty('valueError');
  });

  test.each(['', 'value=text'])('records that are read with "%s" and written again have the same bytes', async (query) => {
    const decimal = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
    const types = ['long', decimal, { type: 'int', logicalType: 'date' }, 'bytes', ['null', 'int', 'long']];
    await registry.register('typed', { schema: recordOf('Typed', ...types.map((type, index) => ({ name: `f${index}`, type }))) });
    await registry.register('odd', { schema: `["null",${recordOf('Odd', { name: 'base64', type: 'string' })}]` });
    const { guid } = await registry.register('shop', { schemaType: 'PROTOBUF', schema: proto });
    const guidHeader = base64Of(`01${guid!.replaceAll('-', '')}0202`);
    await write('orders', [
      { key: base64Of(teaBytes), value: base64Of('0000000002feffffffffffffffff010404ce0202ff0402') },
      { value: base64Of('000000000300') },
      { value: base64Of('0000000003020261') },
      {
        value: base64Of('0805'),
        headers: [
          ['__value_schema_id', guidHeader],
          ['trace', 'a'],
        ],
      },
      { value: base64Of('0000000009ff') },
      { value: 'written before the schema', offset: 0 },
    ]);
    const { body } = await listener.inject(`/v1/topics/orders/records?${query}`);

    await write('orders', body.slice('{"records":'.length, body.indexOf(',"next"')));

    const records = written().map(({ key, value, headers }) => ({ key, value, headers }));
    expect(records.slice(6)).toEqual(records.slice(0, 6));
    expect(body.match(/"valueSchema"/g)?.length).toBe(query === '' ? 4 : undefined);
  });

  test('neither reading a crafted record nor writing a record reveals a schema that the client may not read', async () => {
    await registry.register('secret-value', { schema: recordOf('Secret', { name: 'salary', type: 'int' }) });
    await write('orders', [{ value: base64Of('000000000202') }, { value: base64Of('000000000902') }]);

    const [forbidden, unknown] = await read('orders');

    expect(String(forbidden!['valueError']).replace('2', '9')).toBe(unknown!['valueError']);
    expect(await read('orders?contains=salary')).toEqual([]);
    for (const query of ['valueSchemaId=2', 'valueSubject=secret-value'])
      expect((await write(`orders?${query}`, { value: {} })).statusCode).toBe(404);
    expect((await write('orders', { value: {}, valueSchema: { id: 2 } })).statusCode).toBe(404);
  });

  test('a write is refused if the subject of the topic is an alias of a subject that the client may not read', async () => {
    await registry.register('secret-value', { schema: recordOf('Secret', { name: 'salary', type: 'int' }) });
    await registry.updateConfig('plain-value', { alias: 'secret-value' });

    const response = await write('plain', { value: { salary: 1 } });

    expect([response.statusCode, written()]).toEqual([404, []]);
    expect(response.body).not.toContain('secret');
  });

  test('streams that share a TopicTail each decode records with the permissions of their own client', async () => {
    await registry.register('secret-value', { schema: recordOf('Secret', { name: 'salary', type: 'int' }) });
    const server = await startRecordServer();
    onTestFinished(() => server.close());
    const rights = [server.backend.caller, backend.broker!.rightsOf(undefined as never)];
    let current = rights[0]!;
    server.backend.broker = { ...backend.broker!, rightsOf: () => current };
    for (const name of ['orders', '_schemas']) server.cluster.addTopic(name, 1);
    await server.cluster.refresh(['_schemas']);
    const streams = [];
    for (current of rights) streams.push(await server.read('/v1/topics/orders/records?limit=2', 'text/event-stream'));

    server.append('orders', 0, ...[teaBytes, '000000000202'].map((hex) => Buffer.from(hex, 'hex').toString()));

    for (const stream of streams) await expect.poll(() => stream.isClosed).toBe(true);
    const [admin, other] = streams.map(({ text }) =>
      eventsIn(text)
        .slice(0, 2)
        .map(({ data }) => data['value']),
    );
    expect(admin).toEqual([{ id: 1, item: 'tea' }, { salary: 1 }]);
    expect(other).toEqual([{ id: 1, item: 'tea' }, '\0\0\0\0\x02\x02']);
  });

  test('keys that merely look like schema ids cause only a few registry lookups, and the values are still decoded', async () => {
    const getSchema = registry.getSchema.bind(registry);
    let lookups = 0;
    registry.getSchema = (...input) => {
      lookups++;
      return getSchema(...input);
    };
    await write(
      'orders',
      Array.from({ length: 300 }, (_, index) => ({ key: base64Of(`0000019${1000 + index}00000`), value: base64Of(teaBytes) })),
    );

    const records = await read('orders?limit=300');

    expect(records.filter((record) => 'valueSchema' in record)).toHaveLength(300);
    expect(lookups).toBeLessThan(150);
  });

  test("a search finds a record that uses the topic's own subject, even after many records with unknown schema ids", async () => {
    const unknown = Array.from({ length: 120 }, (_, index) => ({ value: base64Of(`000009${1000 + index}01`) }));
    await write('orders', [...unknown, { value: base64Of(teaBytes) }]);

    expect((await read('orders?limit=200')).at(-1)).toMatchObject({ value: { id: 1, item: 'tea' } });
    expect(await read('orders?where=$.id=1')).toMatchObject([{ offset: 120 }]);
  });

  test('filters match against decoded values, even if the client asks for the raw bytes', async () => {
    const state = { name: 'state', type: { type: 'enum', name: 'State', symbols: ['OPEN', 'PAID'] } };
    await registry.register('plain-value', { schema: recordOf('Bill', { name: 'n', type: 'int' }, state) });
    await write('plain', [{ value: { n: 1, state: 'OPEN' } }, { value: { n: 2, state: 'PAID' } }, { value: 'paid in cash', offset: 0 }]);
    const find = async (query: string) => (await read(`plain?${query}`)).map(({ offset }) => offset);

    expect(await find('contains=paid')).toEqual([1, 2]);
    expect(await find('where=$.n>1&value=text')).toEqual([1]);
    expect(await find('contains=paid&decode=false')).toEqual([2]);
  });

  test('a search through records that are slow to decode pauses in between, and still finds each match exactly once', async () => {
    await registry.register('plain-value', { schema: recordOf('Slow', { name: 'nulls', type: { type: 'array', items: 'null' } }, item) });
    // 300,000 nulls need four bytes.
    await write(
      'plain',
      ['61', '62', '61', '62', '61', '61'].map((letter) => ({ value: base64Of(`0000000002c0cf240002${letter}`) })),
    );

    const found = await read('plain?where=$.item=a&value=text');

    expect(found.map(({ offset }) => offset)).toEqual([0, 2, 4, 5]);
  });

  test('while the registry is down, records are returned as bytes, and a search fails', async () => {
    await write('orders', { value: base64Of(teaBytes) });
    registry.getSchema = () => Promise.reject(new RegistryError('STORE_ERROR', 'no leader'));

    expect(await read('orders')).toMatchObject([{ valueError: expect.stringContaining('no leader') }]);
    expect((await listener.inject('/v1/topics/orders/records?contains=tea')).statusCode).toBe(503);
  });
});

test('the example value that the API returns for a schema version can be written as a record', async () => {
  const example = (await listener.inject('/v1/subjects/orders-value/versions/latest/example')).json();

  expect(example).toMatchObject({ id: 1, version: 1, type: 'AVRO', messages: ['Order'] });
  expect((await write('orders', `{"value":${example.json}}`)).statusCode).toBe(200);
  expect((await listener.inject('/v1/subjects/orders-value/versions/2/example')).statusCode).toBe(404);
});
