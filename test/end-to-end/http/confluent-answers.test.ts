/** Replays requests whose answers were observed in Confluent Schema Registry 8.3.1. Each test has its own subjects. */
import { afterAll, expect, test } from 'vitest';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';

const cluster = await BrokersInProcess.start(1);
afterAll(() => cluster[Symbol.asyncDispose]());

/** A method with a path, the body, and a part of the response. */
type Exchange = readonly [request: string, body: object | undefined, response: unknown];

const avro = (schema: unknown, more: object = {}) => ({ schema: JSON.stringify(schema), ...more });
const json = (schema: unknown) => avro(schema, { schemaType: 'JSON' });
const proto = (body: string, more: object = {}) => ({ schemaType: 'PROTOBUF', schema: `syntax = "proto3";\n${body}`, ...more });
const record = (name: string, fields: Record<string, unknown>, more: object = {}) => ({
  type: 'record',
  name,
  namespace: 'shop',
  fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
  ...more,
});
const referenceTo = (name: string, subject: string) => ({ references: [{ name, subject, version: 1 }] });
const register = (subject: string, body: object, response: unknown = { id: expect.any(Number) }): Exchange => [
  `POST /subjects/${subject}/versions`,
  body,
  response,
];
const put = (path: string, body: object): Exchange => [`PUT ${path}`, body, body];

const money = record('Money', { cents: 'long' });
const invalidDefault = avro({ type: 'record', name: 'Note', fields: [{ name: 'text', type: 'string', default: null }] });
const user = { schema: '{"type":"record","name":"User","fields":[{"name":"mail","type":"string"}]}' };
const price = avro(record('Price', { amount: { type: 'bytes', logicalType: 'decimal', scale: 2, precision: 9 } }));
const visit = 'import "google/protobuf/timestamp.proto"; message Visit { google.protobuf.Timestamp at = 1; }';
const reserved = proto('\nmessage Order {\n  reserved 4, 6;\n\n  string id = 1;\n}\n');
const sized = (more: object = {}) => json({ type: 'object', properties: { size: { type: 'integer', default: 1 } }, ...more });
const closed = { additionalProperties: false };
const documented = (doc: string, more: object = {}) => avro(record('Order', {}, { doc }), more);

const exchanges: Record<string, readonly Exchange[]> = {
  'referenced Avro types that are written out': [
    register('money', avro(money)),
    register('inlined', avro(record('Order', { total: 'shop.Money' }), referenceTo('shop.Money', 'money'))),
    ['POST /subjects/inlined', avro(record('Order', { total: money })), { version: 1 }],
    register('inlined', avro(record('Order', { total: money })), { version: 1 }),
    ['POST /subjects/inlined', avro(record('Order', { total: record('Money', { cents: 'int' }) })), { error_code: 40403 }],
    ['GET /subjects/inlined/versions/1?format=resolved', undefined, { schema: expect.stringContaining('"cents"') }],
  ],
  'an old schema with an invalid default': [
    register('invalid', invalidDefault, { error_code: 42201 }),
    put('/config/invalid', { validateNewSchemas: false }),
    register('invalid', invalidDefault, { version: 1 }),
    put('/config/invalid', { validateNewSchemas: true }),
    ['POST /subjects/invalid', { schema: ` ${invalidDefault.schema}` }, { version: 1 }],
    register('invalid', invalidDefault, { version: 1 }),
  ],
  GUIDs: [
    register('plain', user, { guid: '04cf2d6a-68b9-08f3-a0ed-463313262895' }),
    register('owned', { ...user, metadata: { properties: { owner: 'accounts' } } }, { guid: '25bf4558-5825-c910-1562-d73d0a857e60' }),
  ],
  'an import of Protobuf, and its context': [
    put('/mode/:.moved:', { mode: 'IMPORT' }),
    register(':.moved:orders', { ...reserved, id: 7, version: 3 }, { id: 7, schema: reserved.schema }),
    ['GET /schemas/ids/7?subject=:.moved:', undefined, { subject: ':.moved:orders', version: 3 }],
    ['GET /contexts', undefined, ['.', '.moved']],
  ],
  'the check before a rollback': [
    register('widened', avro(record('Order', { id: 'int' }))),
    register('widened', avro(record('Order', { id: 'long' }))),
    ['POST /compatibility/subjects/widened/versions', avro(record('Order', { id: 'int' })), { is_compatible: false }],
    ['DELETE /subjects/widened/versions/1', undefined, 1],
    ['GET /subjects/widened/versions?deleted=true&deletedAsNegative=true', undefined, [-1, 2]],
  ],
  'a schema that was registered with normalize': [
    ['POST /subjects/prices/versions?normalize=true', price, { version: 1 }],
    ['POST /subjects/prices', price, { version: 1 }],
    register('prices', price, { version: 1 }),
  ],
  'a reference to a built-in file': [
    register('timestamp', proto('package google.protobuf; message Timestamp { int64 seconds = 1; int32 nanos = 2; }')),
    register('visits', proto(visit, referenceTo('google/protobuf/timestamp.proto', 'timestamp'))),
    ['POST /subjects/visits?normalize=true', proto(visit), { version: 1 }],
  ],
  'a reference whose name is not the path of its import': [
    register('coin', proto('message Coin { int32 cents = 1; }')),
    register('purse', proto('import "shop/coin.proto"; message Purse { Coin coin = 1; }', referenceTo('Coin', 'coin'))),
  ],
  'the property confluent:version': [
    register('returning', documented('one')),
    register('returning', documented('two')),
    register('returning', documented('one', { metadata: { properties: { 'confluent:version': '3' } } }), { version: 3 }),
    register('returning', documented('four'), { metadata: { properties: { 'confluent:version': '4' } } }),
    ['GET /subjects/returning/metadata?key=confluent:version&value=3', undefined, { version: 3 }],
  ],
  'changes of JSON schemas': [
    put('/config/lenient', { compatibilityPolicy: 'LENIENT' }),
    register('lenient', sized()),
    register('lenient', sized(closed), { version: 2 }),
    register('required', sized(closed)),
    register('required', sized({ ...closed, required: ['size'] }), { version: 2 }),
    register('required', json({ type: 'object', properties: { size: { type: 'string' } } }), { error_code: 40901 }),
  ],
  'a config without a level, and null in a config': [
    put('/config', { compatibility: 'FULL' }),
    put('/config/configured', { normalize: true, compatibilityGroup: 'major' }),
    // Version 8.3.1 answers BACKWARD here. Confluent has since made the level inherited (schema-registry#4579 and #4580).
    ['GET /config/configured', undefined, { compatibilityLevel: 'FULL', compatibilityGroup: 'major' }],
    ['PUT /config/configured', { compatibilityGroup: null }, {}],
    ['GET /config/configured', undefined, expect.not.objectContaining({ compatibilityGroup: 'major' })],
    ['DELETE /config', undefined, { compatibilityLevel: 'FULL' }],
  ],
};

test.each(Object.entries(exchanges))('%s', async (_, list) => {
  for (const [request, body, expected] of list) {
    const [method, path] = request.split(' ') as [string, string];
    const init = body && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response: unknown = await (await fetch(cluster.url(0, path), { method, ...init })).json();

    expect({ response }, request).toMatchObject({ response: expected });
  }
});
