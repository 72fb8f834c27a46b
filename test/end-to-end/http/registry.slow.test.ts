/** Confluent's API on real brokers, and through a gateway whose external registry is a broker. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type KafkaCluster, startCluster } from '#embed';
import { RemoteRegistry } from '#schemas';
import { codeBlocksOf } from '../../support/pages.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { until } from '../../support/until.ts';
import { registryClient, startRegistryGateway } from './registry-client.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const order = (...fields: object[]) => ({
  schema: JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }, ...fields] }),
});
const [v1, v2, incompatible] = [order(), order({ name: 'note', type: 'string', default: '' }), order({ name: 'size', type: 'int' })];
const urlOf = (cluster: KafkaCluster, id: number) => `http://${cluster.broker(id).address}`;

describe.each(['broker', 'gateway'])('the registry of a %s', (server) => {
  let cluster: KafkaCluster;
  let gateway: Awaited<ReturnType<typeof startRegistryGateway>> | undefined;
  let url: string;
  const { get, post, put, remove } = registryClient(() => url);

  beforeAll(async () => {
    cluster = await startCluster({ brokers: 2 });
    // The first address is down.
    if (server === 'gateway') gateway = await startRegistryGateway(cluster, { url: `http://127.0.0.1:2,${urlOf(cluster, 2)}` });
    url = gateway?.url ?? urlOf(cluster, 1);
  });
  afterAll(async () => {
    await gateway?.stop();
    await cluster?.close();
  });

  test('the registry is empty at first, and read requests create no topic', async () => {
    expect([await get('/subjects'), await get('/schemas'), await get('/contexts')]).toEqual([[], [], ['.']]);
    expect([await get('/config'), await get('/mode')]).toMatchObject([{ compatibilityLevel: 'BACKWARD' }, { mode: 'READWRITE' }]);
    expect([await get('/schemas/ids/1'), await get('/subjects/s/versions')]).toEqual(['error 40403', 'error 40401']);
    expect(await get('/list-topics')).toEqual({ topics: [] });
    expect(await get('/v1/registry')).toMatchObject({ type: server === 'broker' ? 'built-in' : 'external', readOnlyReason: null });
  });

  test('returns a registered schema by subject, id and GUID, also on another broker', async () => {
    const guid = '095d71cf-1255-6b9d-5e33-0ad575b3df5d';
    const content = { guid, schemaType: 'AVRO', schema: '"string"' };
    const version = { subject: 'a/b c%', version: 1, id: 1, ...content };
    const subject = `/subjects/${encodeURIComponent(version.subject)}`;

    expect(await post(`${subject}/versions`, { schema: '{"type": "string"}' })).toEqual({ id: 1, version: 1, ...content });

    expect(await registryClient(() => urlOf(cluster, 2)).get('/schemas/ids/1')).toEqual({
      ...content,
      subject: version.subject,
      version: 1,
    });
    for (const name of ['1', 'latest', '-1']) expect(await get(`${subject}/versions/${name}`)).toEqual(version);
    expect([await post(subject, { schema: '"string"' }), await get('/schemas')]).toEqual([version, [version]]);
    expect([await get(`${subject}/versions/1/schema`), await get('/schemas/ids/1/schema')]).toEqual(['string', 'string']);
    expect(await get('/schemas/ids/1?fetchMaxId=true')).toEqual({ ...content, subject: version.subject, version: 1, maxId: 1 });
    expect(await get('/schemas/ids/1/subjects')).toEqual([version.subject]);
    expect(await get('/schemas/ids/1/versions')).toEqual([{ subject: version.subject, version: 1 }]);
    expect([await get(`/schemas/guids/${guid}`), await get(`/schemas/guids/${guid}/ids`)]).toEqual([content, [{ context: '.', id: 1 }]]);
  });

  test('the registry checks a schema against the compatibility level of its subject', async () => {
    const check = (path: string, body: object) => post(`/compatibility/subjects/evolve/versions${path}`, body);
    expect([await check('', v1), await check('/latest', v1), await check('/1', v1)]).toEqual([
      { is_compatible: true },
      { is_compatible: true },
      'error 40402',
    ]);
    await post('/subjects/evolve/versions', v1);

    expect([await check('/1', v2), await check('/latest', incompatible)]).toEqual([{ is_compatible: true }, { is_compatible: false }]);
    expect(await check('?verbose=True', incompatible)).toEqual({ is_compatible: false, messages: [expect.stringContaining('size')] });
    expect(await post('/subjects/evolve/versions', incompatible)).toBe('error 40901');

    expect(await get('/config/evolve')).toBe('error 40408');
    expect(await get('/config/evolve?defaultToGlobal=true')).toMatchObject({ compatibilityLevel: 'BACKWARD' });
    expect(await put('/config/evolve', { compatibility: 'none' })).toEqual({ compatibility: 'NONE' });
    expect(await get('/config/evolve')).toEqual({ compatibilityLevel: 'NONE' });
    expect(await post('/subjects/evolve/versions', incompatible)).toMatchObject({ version: 2 });
    expect([await remove('/config/evolve'), await get('/config/evolve')]).toEqual([{ compatibilityLevel: 'NONE' }, 'error 40408']);
  });

  test('a version or subject must be soft-deleted before it can be deleted permanently', async () => {
    const { id } = await post('/subjects/gone/versions', { schema: '"float"' });
    await post('/subjects/gone/versions', { schema: '"double"' });

    expect(await remove('/subjects/gone/versions/1?permanent=true')).toBe('error 40407');
    expect([await remove('/subjects/gone/versions/1'), await remove('/subjects/gone/versions/1')]).toEqual([1, 'error 40406']);
    expect([await get('/subjects/gone/versions'), await get('/subjects/gone/versions?deleted=true')]).toEqual([[2], [1, 2]]);
    expect(await get('/subjects/gone/versions?deletedOnly=true')).toEqual([1]);
    expect(await get('/subjects/gone/versions/1')).toBe('error 40402');
    expect(await get(`/schemas/ids/${id}`)).toMatchObject({ schema: '"float"' });
    expect([await get(`/schemas/ids/${id}/subjects`), await get(`/schemas/ids/${id}/subjects?deleted=true`)]).toEqual([[], ['gone']]);
    expect(await remove('/subjects/gone?permanent=true')).toBe('error 40405');
    expect(await remove('/subjects/gone')).toContain(2);
    expect([await remove('/subjects/gone'), await get('/subjects?deletedOnly=true')]).toEqual(['error 40404', ['gone']]);
    expect([await remove('/subjects/gone?permanent=true'), await get(`/schemas/ids/${id}`)]).toEqual([[1, 2], 'error 40403']);
  });

  test('the registry refuses to delete a referenced version, and converts Protobuf to a descriptor and back', async () => {
    const schemaType = 'PROTOBUF';
    await post('/subjects/money/versions', { schemaType, schema: 'syntax = "proto3"; message Money { int64 cents = 1; }' });
    const references = [{ name: 'money.proto', subject: 'money', version: 1 }];
    const schema = 'syntax = "proto3"; import "money.proto"; message Bill { Money sum = 1; }';

    const { id } = await post('/subjects/bill/versions?normalize=true', { schemaType, schema, references });

    expect([await get('/subjects/money/versions/1/referencedby'), await remove('/subjects/money')]).toEqual([[id], 'error 42206']);
    const serialized = await get(`/schemas/ids/${id}?format=serialized`);
    expect(serialized).toMatchObject({ schema: expect.stringMatching(/^[\w+/=]+$/), references });
    expect(await post('/subjects/bill?normalize=true', serialized)).toMatchObject({ id });
  });

  test('stores metadata and rule sets without nulls and unknown fields', async () => {
    const rule = { name: 'positive', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'message.id > 0' };
    const content = { schemaType: 'JSON', schema: '{"type":"object"}', metadata: { properties: { major: '2' } } };

    await post('/subjects/rules/versions', {
      ...content,
      metadata: { properties: { major: 2 }, tags: null, unknown: 1 },
      ruleSet: { domainRules: [{ ...rule, doc: null, unknown: 1 }], migrationRules: null },
      ...{ references: null, id: -1, version: 0, unknown: {} },
    });

    const found = await get('/subjects/rules/metadata?key=major&value=2');
    expect(found).toMatchObject({ ...content, version: 1, ruleSet: { domainRules: [rule] } });
    expect(JSON.stringify(found)).not.toMatch(/unknown|null/);
    expect(await get('/subjects/rules/metadata?key=major&value=3')).toMatch(/^error 404/);
  });

  test('the registry accepts schema ids chosen by the client only in IMPORT mode', async () => {
    const imported = { schema: '"bytes"', id: 500, version: 7 };
    expect([await get('/mode/old'), await post('/subjects/old/versions', imported)]).toEqual(['error 40409', 'error 42205']);
    expect(await put('/mode', { mode: 'IMPORT' })).toBe('error 42205');

    expect([await put('/mode/old', { mode: 'import' }), await get('/mode/old')]).toEqual([{ mode: 'IMPORT' }, { mode: 'IMPORT' }]);

    expect(await post('/subjects/old/versions', imported)).toMatchObject(imported);
    expect(await post('/subjects/old/versions', { ...imported, schema: '"int"', version: 8 })).toBe('error 42205');
    await put('/mode/old', { mode: 'READONLY' });
    expect([await remove('/subjects/old'), await remove('/mode/old')]).toEqual(['error 42205', { mode: 'READONLY' }]);
    expect(await post('/subjects/new/versions', { schema: '"null"' })).toMatchObject({ id: 501 });
    expect(await post('/subjects/new/versions', { schema: '"null"', id: 502 })).toBe('error 42207');
  });

  test('each context of the registry has its own subjects, ids and configs', async () => {
    const staging = registryClient(() => `${url}/contexts/.staging`);

    expect(await staging.post('/subjects/s/versions', { schema: '"long"' })).toMatchObject({ id: 1 });
    await staging.put('/config', { compatibility: 'FULL' });

    expect([await staging.get('/schemas/ids/1/schema'), await get('/schemas/ids/1/schema')]).toEqual(['long', 'string']);
    expect([await staging.get('/subjects'), await get('/subjects/:.staging:s/versions')]).toEqual([[':.staging:s'], [1]]);
    expect(await get('/config/:.staging:s?defaultToGlobal=true')).toMatchObject({ compatibilityLevel: 'FULL' });
    expect([await get('/contexts'), await remove('/contexts/.staging')]).toEqual([['.', '.staging'], 'error 42211']);
    for (const path of ['/subjects/s', '/subjects/s?permanent=true', '/config']) await staging.remove(path);
    expect([await remove('/contexts/.staging'), await get('/contexts')]).toEqual(['', ['.']]);
  });

  test('pages and filters lists', async () => {
    for (const subject of ['page-a', 'page-b', 'page-c']) for (const body of [v1, v2]) await post(`/subjects/${subject}/versions/`, body);

    expect(await get('/subjects/?subjectPrefix=page-&offset=1&limit=1')).toEqual(['page-b']);
    expect(await get('/subjects/page-a/versions?offset=1&limit=-1&unknown=1')).toEqual([2]);
    expect(await get('/schemas?subjectPrefix=page-&latestOnly=true&offset=2')).toMatchObject([{ subject: 'page-c', version: 2 }]);
  });

  test('describes itself', async () => {
    expect(await get('/schemas/types')).toEqual(['AVRO', 'JSON', 'PROTOBUF']);
    expect(await get('/associations/resources/-/orders?resourceType=topic')).toEqual([]);
    expect(await get('/v1/metadata/id')).toMatchObject({ scope: { clusters: { 'kafka-cluster': expect.stringMatching(/^.{22}$/) } } });
    expect(await get('/v1/metadata/version')).toMatchObject({ version: expect.stringMatching(/^\d/) });
  });

  test.each<[string, number, () => Promise<unknown>]>([
    ['an unknown schema', 40403, () => post('/subjects/evolve', { schema: '"boolean"' })],
    ['an invalid schema', 42201, () => post('/subjects/s/versions', { schema: '{"type":"text"}' })],
    ['an unknown format', 42201, () => post('/subjects/s/versions', { schema: '"int"', schemaType: 'XML' })],
    ['a missing reference', 42201, () => post('/subjects/s/versions', { ...v1, references: [{ name: 'X', subject: 'x', version: 1 }] })],
    ['version 0', 42202, () => get('/subjects/evolve/versions/0')],
    ['an unknown level', 42203, () => put('/config', { compatibility: 'SIDEWAYS' })],
    ['an unknown mode', 42204, () => put('/mode', { mode: null })],
    ['a control character in a subject', 42208, () => post('/subjects/a%01/versions', v1)],
    ['a huge schema', 42209, () => post('/subjects/s/versions', { schema: JSON.stringify({ type: 'int', doc: 'x'.repeat(1_100_000) }) })],
    [
      'two rules of one name',
      42210,
      () => post('/subjects/s/versions', { ...v1, ruleSet: { domainRules: [{ name: 'a' }, { name: 'a' }] } }),
    ],
    ['a body that is not JSON', 400, () => post('/subjects/s/versions', '{')],
    ['a schema that is not a string', 400, () => post('/subjects/s/versions', { schema: { type: 'int' } })],
    ['a malformed path', 400, () => get('/subjects/%zz/versions')],
    ['an unknown path', 404, () => get('/subjects/s/versions/1/tags')],
    ['an unknown path below /v1/metadata', 404, () => get('/v1/metadata/other')],
    ['an unknown method', 405, () => put('/subjects', {})],
  ])('%s gets the error %i', async (_, code, send) => {
    expect(await send()).toBe(`error ${code}`);
  });
});

test('a list of large schemas must be read in pages, and RemoteRegistry finds a page size that works', async () => {
  await using cluster = await startCluster();
  const { get, post } = registryClient(() => urlOf(cluster, 1));
  const schema = JSON.stringify({ type: 'int', note: 'x'.repeat(900_000) });
  for (let index = 0; index < 20; index++) await post(`/subjects/s${index}/versions`, { schema });

  expect(await get('/schemas')).toBe('error 42209');
  expect(await new RemoteRegistry({ url: urlOf(cluster, 1), timeoutMs: 30_000 }).listSchemas()).toHaveLength(20);
});

test.each([
  { name: 'http.read.only', value: 'true', error: 'error 40301' },
  { name: 'schema.registry.url', value: 'http://localhost:2', error: 'error 42205' },
])('with $name, the registry rejects changes and says why', async ({ name, value, error }) => {
  await using cluster = await startCluster({ config: { [name]: value } });
  const { get, post } = registryClient(() => urlOf(cluster, 1));

  expect(await post('/subjects/s/versions', v1)).toBe(error);
  expect(await post('/compatibility/subjects/s/versions', v1)).toEqual({ is_compatible: true });
  expect(await get('/v1/registry')).toMatchObject({ readOnlyReason: expect.stringContaining(name) });
});

test('the registry serves the _schemas topic that another registry wrote, and writes to it only after a takeover', async () => {
  const key = '{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}';
  const value = JSON.stringify({ subject: 's', version: 1, id: 41, ...v1, deleted: false });
  await using cluster = await startCluster({
    topics: { _schemas: { partitions: 1, config: { 'cleanup.policy': 'compact' }, records: [{ key, value }] } },
  });
  const { get, post } = registryClient(() => urlOf(cluster, 1));

  expect([await get('/schemas/ids/41'), await post('/subjects/s/versions', v2)]).toMatchObject([v1, 'error 42205']);
  expect(await get('/v1/registry')).toMatchObject({ readOnlyReason: expect.stringContaining('takeover') });

  await post('/v1/registry/takeover', {});

  expect(await post('/subjects/s/versions', v2)).toMatchObject({ id: 42, version: 2 });
  expect(await get('/v1/registry')).toMatchObject({ readOnlyReason: null });
});

test('a gateway reports a registry that is down or not set', async () => {
  await using cluster = await startCluster();
  const gateways = [await startRegistryGateway(cluster, { url: 'http://127.0.0.1:2' }), await startRegistryGateway(cluster, undefined)];
  for (const { stop } of gateways) onTestFinished(stop);

  const errors = await Promise.all(gateways.map(({ url }) => registryClient(() => url).get('/subjects')));

  expect(errors).toEqual(['error 50003', 'error 501']);
});

test('the examples in the documentation print the documented output', async () => {
  await using cluster = await startCluster();
  const script = codeBlocksOf('docs/schemas/registry.md')
    .map(({ code }) => code.replaceAll('localhost:8080', cluster.broker(1).address))
    .join('');

  const printed = await runSuccessfully('bash', ['-ec', script]);

  expect(printed).toContain(/^# (.*)$/m.exec(script)![1]);
  expect(printed).not.toContain('error_code');
});

test('without a controller, a broker returns the schemas that it knows', async () => {
  await using cluster = await startCluster({ brokers: 3 });
  const { get, post } = registryClient(() => urlOf(cluster, 1));
  const { id } = await post('/subjects/s/versions', v1);

  await Promise.all([cluster.broker(2).kill(), cluster.broker(3).kill()]);
  await until(async () => (await (await fetch(`${urlOf(cluster, 1)}/readyz`)).text()).includes('no controller'), { forMs: 30_000 });

  expect(await Promise.all([get(`/schemas/ids/${id}`), get('/subjects/s/versions/1'), post('/subjects/s', v1)])).toMatchObject([
    v1,
    v1,
    v1,
  ]);
});
