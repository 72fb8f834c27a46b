import { describe, expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { RegistryError } from '../model/errors.ts';
import type { SchemaRegistry } from '../model/registry.ts';
import { createTestRegistry, MemorySchemaLog } from '../testing.ts';

const field = (name: string) => (name.endsWith('?') ? { name: name.slice(0, -1), type: 'int', default: 0 } : { name, type: 'int' });
const record = (...fields: string[]) => ({ schema: JSON.stringify({ type: 'record', name: 'Order', fields: fields.map(field) }) });
const text = { schema: '"string"' };
const referrer = (subject: string, version = 1) => ({
  schema: '{"type":"array","items":"Order"}',
  references: [{ name: 'Order', subject, version }],
});
const failure = (work: Promise<unknown>) =>
  work.then(
    () => 'no error',
    (error: RegistryError) => `${error.errorCode} ${error.message}`,
  );

function start() {
  const log = new MemorySchemaLog();
  return { log, registry: createTestRegistry({ log }), restart: () => createTestRegistry({ log }) };
}

async function purge(registry: SchemaRegistry, subject: string) {
  await registry.deleteSubject(subject);
  await registry.deleteSubject(subject, { permanent: true });
}

describe('ids and versions', () => {
  test('equal schemas share an id in a context, and a second registration changes nothing', async () => {
    const { registry, log } = start();

    const first = await registry.register('a', { schema: '{ "type": "string" }' });

    expect(first).toMatchObject({ id: 1, version: 1, schema: '"string"', guid: '095d71cf-1255-6b9d-5e33-0ad575b3df5d', isNew: true });
    expect(await registry.register(':.:a', text)).toEqual({ ...first, isNew: false });
    expect(await registry.register('b', text)).toMatchObject({ id: 1 });
    expect(await registry.register(':.x:a', record('a'))).toMatchObject({ id: 1, subject: ':.x:a' });
    expect(log.records.map(({ key, value }) => `${key} ${value}`)[0]).toBe(
      '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"subject":"a","version":1,"id":1,"schema":"\\"string\\"","deleted":false}',
    );
    expect(log.records.slice(2).map(({ key }) => String(key))).toEqual([
      '{"keytype":"CONTEXT","tenant":"default","context":".x","magic":0}',
      '{"keytype":"SCHEMA","subject":":.x:a","version":1,"magic":1}',
    ]);
  });

  test('two schemas with different references get different GUIDs, even if their hashes are equal', async () => {
    const { registry, restart } = start();
    await registry.register('shop-money', record('cents'));
    await registry.register('money', record('refund'));
    const { schema } = referrer('');

    const forged = await registry.register('own', { schema, references: [{ name: 'Ordershop-', subject: 'money', version: 1 }] });
    const real = await registry.register('pay', referrer('shop-money'));

    expect(real.guid).not.toBe(forged.guid);
    expect(await restart().getSchema(real.guid!)).toMatchObject(referrer('shop-money'));
    await purge(registry, 'own');
    expect(await failure(registry.getSchema(forged.guid!))).toMatch(/^40403/);
  });

  test('two schema references are equal if they resolve to the same subject and version', async () => {
    const { registry } = start();
    const file = (body: string) => ({ schemaType: 'PROTOBUF', schema: `syntax = "proto3"; ${body}` });
    for (const field of ['', 'int32 cents = 1;']) await registry.register('money', file(`message Money { ${field} }`));
    const register = (subject: string, version: number) => {
      const references = [{ name: 'google/type/money.proto', subject, version }];
      return registry.register('pay', { ...file('import "google/type/money.proto"; message Pay { Money sum = 1; }'), references });
    };

    expect([await register('money', 1), await register(':.:money', 1), await register('money', 2)]).toMatchObject([
      { version: 1 },
      { version: 1 },
      { version: 2 },
    ]);
  });

  test('a read-only registry does not create a new context', async () => {
    const { registry } = start();
    await registry.register(':.old:a', text);
    await registry.setMode(undefined, 'READONLY');

    expect(await failure(registry.register(':.new:a', text))).toMatch(/^42205 /);
    expect(await failure(registry.register(':.old:b', text))).toBe('no error');
  });

  test('an alias cannot change the schema to which a reference resolves', async () => {
    const { registry } = start();
    await registry.register('order', record('a'));
    await registry.register('other', record('b'));
    await registry.register('same', record('a'));
    await registry.register('list', referrer('order'));

    expect(await failure(registry.updateConfig('order', { alias: 'other' }))).toMatch(/^42206 /);
    expect(await failure(registry.updateConfig('order', { alias: 'same' }))).toBe('no error');
  });

  test('reads and refused changes do not create the topic', async () => {
    const { registry, log } = start();

    expect(await registry.listSubjects()).toEqual([]);
    expect(await failure(registry.register('a', { schema: '{' }))).toMatch(/^42201 .*line 1, column 2/);

    expect(log.topic()).toBeUndefined();
  });

  test.each([
    [{ schema: '// Money\nsyntax = "proto3";' }, 'PROTOBUF'],
    [{ schema: '{ "type": "object" }' }, 'JSON'],
    [{ schema: '{ "type": "object" }', schemaType: 'AVRO' }, undefined],
    [{ schema: '{ "type": "strng" }' }, undefined],
  ] as const)('the error for %j suggests the type %s', async (request, type) => {
    const message = await failure(start().registry.register('a', request));

    expect(message).toMatch(/^42201 Invalid schema at line/);
    expect(/Add "schemaType": "(\w+)"/.exec(message)?.[1]).toBe(type);
  });

  test('registries that write at the same time never assign an id twice', async () => {
    const { restart } = start();
    const registries = [restart(), restart(), restart()];

    const results = await Promise.all(Array.from({ length: 30 }, (_, n) => registries[n % 3]!.register(`s${n}`, record(`f${n}`))));

    expect(new Set(results.map(({ id }) => id)).size).toBe(30);
    for (const { id, schema } of results) expect(await registries[0]!.getSchema(id)).toMatchObject({ schema });
  });

  test('the id of a permanently deleted schema is not reused after compaction', async () => {
    const { registry, log, restart } = start();
    await registry.register('a', record('a'));
    await purge(registry, 'a');

    log.compact();

    expect(await restart().register('a', record('b'))).toMatchObject({ id: 2, version: 1 });
  });

  test('a deletion whose response is lost succeeds, and is not repeated', async () => {
    const { registry, log } = start();
    await registry.register('a', record('a'));
    await registry.register('a', record('a', 'b?'));
    const append = log.append.bind(log);
    log.append = async (...request) => {
      log.append = append;
      await append(...request);
      throw new RegistryError('UNKNOWN_LEADER', 'no response');
    };

    expect(await registry.deleteVersion('a', 'latest')).toBe(2);

    expect(await registry.listVersions('a')).toEqual([1]);
  });

  test('a registry reloads its topic if it was idle for so long that it may have missed a tombstone', async () => {
    const { registry, log } = start();
    const clock = new NodeClock();
    const idle = createTestRegistry({ log, clock });
    await registry.register('a', text);
    await idle.listSubjects();
    await purge(registry, 'a');

    const later = clock.now() + log.topic()!.tombstoneRetentionMs;
    clock.now = () => later;
    log.compact();

    expect(await idle.listSubjects({ deleted: true })).toEqual([]);
  });

  test('while _schemas has no leader, known schemas can still be read and registered again', async () => {
    const { registry, log } = start();
    await registry.register('a', text);
    await registry.listSubjects();

    log.hasLeader = false;

    expect(await registry.getSchema(1)).toMatchObject(text);
    expect(await registry.register('a', text)).toMatchObject({ id: 1 });
  });

  test('a schema id outside the default context is found if the lookup names its subject', async () => {
    const { registry } = start();
    await registry.register(':.x:a', text);
    await registry.register(':.y:b', record('a'));

    expect(await registry.getSchema(1, { subject: 'b' })).toMatchObject(record('a'));
    expect(await failure(registry.getSchema(1, { subject: ':.z:b' }))).toMatch(/^40403/);
    expect(await registry.listContexts()).toEqual(['.', '.x', '.y']);
    expect(await failure(registry.deleteContext('.x'))).toMatch(/^42211/);
  });

  test('a full registry refuses new schemas, but still accepts deletions', async () => {
    const registry = createTestRegistry({ maxBytes: 1200 });
    await registry.register('a', record('a'));

    expect(await failure(registry.register('b', text))).toMatch(/^42205 .*memory.max.bytes/);
    await purge(registry, 'a');
    expect(await registry.register('b', text)).toMatchObject({ id: 2 });
  });
});

describe('compatibility', () => {
  test.each([
    ['BACKWARD', ['a?', 'b'], ['b', 'c'], false],
    ['BACKWARD', ['a?', 'b'], ['c?'], true],
    ['FORWARD', ['a?', 'b'], ['c?'], false],
    ['FORWARD', ['a?', 'b'], ['b', 'c'], true],
    ['FULL', ['a?', 'b'], ['b', 'c?'], true],
    ['FULL', ['a?', 'b'], ['c?'], false],
    ['BACKWARD', ['a?', 'b'], ['a', 'b'], true],
    ['BACKWARD_TRANSITIVE', ['a?', 'b'], ['a', 'b'], false],
    ['NONE', ['a?', 'b'], ['c'], true],
  ] as const)('with %s, after [b] and %j, the fields %j are accepted: %s', async (compatibilityLevel, second, third, isAccepted) => {
    const { registry } = start();
    await registry.register('a', record('b'));
    await registry.register('a', record(...second));
    await registry.updateConfig(undefined, { compatibilityLevel });

    expect((await registry.checkCompatibility('a', undefined, record(...third))).length === 0).toBe(isAccepted);
    expect(await failure(registry.register('a', record(...third)))).toMatch(isAccepted ? 'no error' : /^40901 .*Field .* Fix: /);
  });

  test('a new compatibility group is not checked against earlier versions, and later versions inherit its metadata', async () => {
    const { registry } = start();
    await registry.updateConfig('a', { compatibilityGroup: 'major' });
    await registry.register('a', { ...record('a'), metadata: { properties: { major: '1' } } });
    await registry.register('a', { ...record('b'), metadata: { properties: { major: '2' } } });

    expect(await registry.register('a', record('b', 'c?'))).toMatchObject({ version: 3, metadata: { properties: { major: '2' } } });
    expect(await registry.lookUp('a', record('a'))).toMatchObject({ version: 1 });
    expect(await registry.getVersionWithMetadata('a', { major: '1' })).toMatchObject({ version: 1 });
  });
});

describe('deletion', () => {
  test('a soft-deleted schema keeps its id, and gets a new version when it is registered again', async () => {
    const { registry, log, restart } = start();
    await registry.register('a', record('a'));
    await registry.register('a', record('a', 'b?'));
    expect(await failure(registry.deleteSubject('a', { permanent: true }))).toMatch(/^40405/);

    expect(await registry.deleteSubject('a')).toEqual([1, 2]);

    expect(await failure(registry.deleteSubject('a'))).toMatch(/^40404/);
    expect(await registry.getSchema(2)).toMatchObject(record('a', 'b?'));
    expect(await registry.register('a', record('a'))).toMatchObject({ id: 1, version: 3 });
    log.compact();
    expect(await restart().listVersions('a', { deletedOnly: true })).toEqual([2]);
  });

  test('a version cannot be deleted while a readable schema references it', async () => {
    const { registry } = start();
    await registry.register(':.x:order', record('a'));
    expect(await registry.register(':.x:list', referrer('order', -1))).toMatchObject(referrer('order'));

    expect(await failure(registry.deleteSubject(':.x:order'))).toMatch(/^42206/);
    await registry.deleteSubject(':.x:list');
    expect(await failure(purge(registry, ':.x:order'))).toMatch(/^42206 .*permanently/);
    expect(await failure(registry.register(':.x:other', referrer('order')))).toMatch(/^42201/);
  });
});

describe('modes', () => {
  test('an import keeps ids and versions and never replaces them, and later schemas get higher ids', async () => {
    const { registry } = start();
    expect(await failure(registry.register('a', { ...text, id: 70 }))).toMatch(/^42205/);
    await registry.setMode(undefined, 'IMPORT');

    expect(await registry.register('a', { ...text, id: 70, version: 5 })).toMatchObject({ id: 70, version: 5 });

    expect(await failure(registry.register('b', { ...record('a'), id: 70 }))).toMatch(/^42205/);
    expect(await failure(registry.register('a', { ...record('a'), id: 71, version: 5 }))).toMatch(/^42205/);
    await registry.setMode(undefined, 'READWRITE');
    expect(await registry.register('b', record('a'))).toMatchObject({ id: 71 });
    expect(await failure(registry.setMode(undefined, 'IMPORT'))).toMatch(/^42205 .*force/);
  });

  test('READONLY mode rejects changes, but registering a known schema still returns its id', async () => {
    const { registry } = start();
    await registry.register('a', text);

    await registry.setMode(':.__GLOBAL:', 'READONLY');

    expect(await registry.register('a', text)).toMatchObject({ id: 1 });
    for (const change of [registry.register(':.x:b', text), registry.deleteSubject('a')].map(failure))
      expect(await change).toMatch(/^42205/);
  });
});

describe('other registries', () => {
  const foreign = [
    { key: '{"keytype":"NOOP","magic":0}', value: null },
    { key: 'not JSON', value: '1' },
    {
      key: '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}',
      value: '{"subject":"a","version":1,"id":7,"schema":"{\\"type\\": \\"string\\"}","deleted":false,"ts":1}',
    },
    { key: '{"keytype":"CONFIG","subject":null,"magic":0}', value: '{"compatibilityLevel":"FULL"}' },
  ];

  test('a topic that another schema registry has created can be read, but can be written only after a takeover', async () => {
    const { registry, log } = start();
    log.info = { id: 'theirs', isManaged: false, tombstoneRetentionMs: 1e8 };
    log.add(foreign);

    expect(await registry.register('a', text)).toMatchObject({ id: 7, version: 1 });
    expect(await registry.getConfig(undefined)).toEqual({ compatibilityLevel: 'FULL' });
    expect(await failure(registry.register('b', record('a')))).toMatch(/^42205 .*did not create.*schema takeover/);
    await registry.takeOver();
    expect(await registry.register('b', record('a'))).toMatchObject({ id: 8 });
  });

  test('the registry rejects changes after another writer has written to its topic', async () => {
    const { registry, log } = start();
    await registry.register('a', text);

    log.add(foreign.slice(0, 1));

    expect(await failure(registry.register('b', text))).toMatch(/^42205 .*another writer .* at offset 1/);
    await registry.takeOver();
    expect(await registry.explainReadOnly()).toBeUndefined();
  });

  test('with schema.registry.url, the registry refuses changes and a takeover', async () => {
    const registry = createTestRegistry({ hasExternalRegistry: true });

    for (const change of [registry.register('a', text), registry.takeOver()].map(failure))
      expect(await change).toMatch(/^42205 .*schema.registry.url/);
  });
});
