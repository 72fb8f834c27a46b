import { dirname } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { memoryDisk, nodePlatform } from '#platform';
import { RegistryError, type SchemaRegistry } from '#schemas';
import { createTestRegistry } from '#schemas/testing.ts';
import { verifyDescription } from '../read-description.ts';
import { readInitFile } from '../read-file.ts';
import { applySchemas } from './apply-schemas.ts';
import { inferSchemaType } from './local-schema.ts';

async function read(yaml: string, files: Record<string, string> = {}) {
  const disk = memoryDisk();
  for (const [name, text] of Object.entries({ 'k.yaml': yaml, ...files })) {
    disk.makeDirectory(dirname(`/app/${name}`));
    const file = disk.open(`/app/${name}`, 'create');
    file.write([Buffer.from(text)], 0);
    file.close();
  }
  const description = await readInitFile('/app/k.yaml', { disk, environment: {} });
  await verifyDescription(description);
  return description;
}

async function apply(registry: SchemaRegistry, yaml: string, files?: Record<string, string>) {
  const warnings: string[] = [];
  const options = { registry, clock: nodePlatform().clock, warn: (message: string) => void warnings.push(message) };
  const topics = await applySchemas(await read(yaml, files), options);
  const versions = (await registry.listSchemas()).toSorted((a, b) => a.id - b.id);
  return {
    warnings,
    versions: versions.map(({ subject, version, id }) => `${id} ${subject}:${version}`),
    records: topics.flatMap(({ records }) => records.map(({ key, value }) => [key?.toString('hex'), value?.toString('hex')])),
  };
}

const record = (name: string, fields: string) => `{ schema: { type: record, name: ${name}, fields: [${fields}] } }`;
const proto = (body: string) => `syntax = "proto3";\n${body}`;

test.each([
  ['"string"', '', 'AVRO'],
  ['{"type":"string"}', '', 'AVRO'],
  ['{"type":"string"}', 'a.json', 'JSON'],
  ['{"type":"record","name":"A","fields":[{"name":"a","type":"int","format":"x"}]}', 'a.json', 'AVRO'],
  ['/* licence */ {"type": "record", ', '', 'AVRO'],
  ['{"type":"object","properties":{"fields":{}}}', '', 'JSON'],
  ['{"$schema":"http://json-schema.org/draft-07/schema#","type":"string"}', '', 'JSON'],
  ['{}', '', 'JSON'],
  ['// {\nmessage A {}', '', 'PROTOBUF'],
  ['nonsense', 'A.AVSC', 'AVRO'],
])('the schema %s in the file "%s" has the type %s', (text, file, type) => {
  expect(inferSchemaType(text, file)).toBe(type);
});

describe('the schemas of an init file', () => {
  const files = {
    'proto/shop/order.proto': proto(
      '// import "gone.proto";\nimport public "shop/item.proto"; import "shop/money.proto"; import "google/protobuf/timestamp.proto";\nmessage Order { Item item = 1; Money sum = 2; }',
    ),
    'proto/shop/item.proto': proto('import "shop/money.proto"; message Item { Money price = 1; }'),
    'proto/shop/money.proto': proto('message Money { int64 cents = 1; }'),
  };
  const yaml = `schemas:
  bills-value: { schema: { type: record, name: Bill, fields: [{ name: to, type: User }] }, references: [{ name: User, subject: user }] }
  bills-key: '"long"'
  user: [${record('User', '{ name: id, type: int }')}, ${record('User', '{ name: id, type: long }')}]
  orders-value: { file: proto/shop/order.proto, compatibility: full }
topics:
  bills: { records: [{ key: 1, value: { to: { id: 9007199254740993 } } }, { key: { base64: /w== }, value: null }] }
  orders: { records: [{ key: a, value: { sum: { cents: 5 } } }] }`;
  const expected = {
    warnings: [],
    versions: [
      '1 user:1',
      '2 user:2',
      '3 bills-value:1',
      '4 bills-key:1',
      '5 shop/money.proto:1',
      '6 shop/item.proto:1',
      '7 orders-value:1',
    ],
    records: [
      ['000000000402', '00000000038280808080808020'],
      ['ff', undefined],
      ['61', '00000000070012020805'],
    ],
  };

  test('declared schemas are registered after their references and imports, and encode the seed records', async () => {
    const registry = createTestRegistry();

    expect(await apply(registry, yaml, files)).toEqual(expected);
    expect(await registry.getConfig('orders-value')).toEqual({ compatibilityLevel: 'FULL' });
  });

  test('declared schemas get the same ids if three brokers register them at once, and a later start changes nothing', async () => {
    const registry = createTestRegistry();
    await Promise.all([1, 2, 3].map(() => apply(registry, yaml, files)));
    await registry.setMode(undefined, 'READONLY');

    expect(await apply(registry, yaml, files)).toEqual(expected);
  });

  test('if declared schemas conflict with those in the cluster, there is a warning and no seed records are written', async () => {
    const registry = createTestRegistry();
    await apply(registry, `schemas: { a-value: '"int"' }`);

    const result = await apply(registry, `schemas: { a-value: '"string"' }\ntopics: { a: { records: [x] } }`);

    expect(result).toEqual({
      warnings: [expect.stringContaining('k.yaml:1:21: schemas.a-value: a-value keeps its version 1: ')],
      versions: ['1 a-value:1'],
      records: [],
    });
  });

  test('if the schema registry is unavailable, there is a warning and no seed records are written', async () => {
    const registry = createTestRegistry();
    vi.spyOn(registry, 'register').mockRejectedValue(new RegistryError('UNKNOWN_LEADER', 'no leader'));

    const result = await apply(registry, `schemas: { a-value: '"string"' }\ntopics: { a: { records: [x] }, b: { records: [y] } }`);

    expect(result).toMatchObject({ warnings: [expect.stringContaining('schemas: may be incomplete')], records: [[undefined, '79']] });
  });

  test('declared schemas that conflict with each other are reported as an error', async () => {
    await expect(apply(createTestRegistry(), `schemas: { a: ['"int"', '"string"'] }`)).rejects.toThrow(
      'k.yaml:1:25: schemas.a[1]: cannot register the schema: ',
    );
  });
});

test.each([
  ['schemas: { a: gone.avsc }', 'k.yaml:1:15: schemas.a: cannot read /app/gone.avsc (ENOENT).'],
  ['schemas: { a: bad.avsc }', /^\/app\/bad.avsc:2:11: /],
  ['schemas: { a: { schema: { type: record } } }', /k.yaml:1:12: schemas.a: (?!line)/],
  ['schemas: { a: { name: A, fields: [] } }', 'schemas.a.fields={…}: unknown key. Put the schema itself into schema'],
  ['schemas: { a: {} }', 'schemas.a: needs either schema or file.'],
  ['schemas: { a: { file: a.proto, compatibility: FUL } }', 'Did you mean FULL?'],
  ['schemas: { a: a.proto }', '/app/a.proto:2:1: cannot find the import "b.proto" in /app or a directory above it. Add its directory'],
  ['schemas: { a: { file: a.proto, protoPath: lib } }', '/app/lib/b.proto:2:1: the imports form a cycle: b.proto -> b.proto'],
  [`schemas: { a: 'import "../k.yaml"; message A {}' }`, 'line 1, column 1 of the schema: the import "../k.yaml" must be a relative path'],
  ['schemas: { a: { schema: {}, references: [{ name: x, subject: a }] } }', 'schemas.a.references[0]: the references form a cycle: a -> a'],
  [
    `schemas: { a-value: ${record('A', '{ name: id, type: int }')} }\ntopics: { a: { records: [{ value: { id: x } }] } }`,
    'k.yaml:2:28: topics.a.records[0].value: does not match the schema of a-value: field id: ',
  ],
])('the init file %s is rejected before a broker starts', async (yaml, message) => {
  const files = {
    'bad.avsc': '{\n  "type": "strng"\n}',
    'a.proto': proto('import "b.proto";'),
    'lib/b.proto': proto('import "b.proto";'),
  };

  await expect(read(yaml, files)).rejects.toThrow(message);
});
