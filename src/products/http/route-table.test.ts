import Type from 'typebox';
import { afterEach, describe, expect, test } from 'vitest';
import { createHttpListener, type HttpListener } from '#http';
import { NodeClock, silentLogger } from '#platform';
import { MemoryBudget } from '#transport';
import type { JsonSchema } from './route/json-schema.ts';
import type { Route } from './route/route.ts';
import { text } from './route/schemas.ts';
import { routes } from './route-table.ts';
import { FakeBackend } from './testing.ts';

/** Lists the places in a schema that have no limit. */
function findUnlimited(schema: JsonSchema, place: string): string[] {
  const { type, properties = {}, patternProperties, propertyNames = { type: 'string' }, items, anyOf = [], allOf = [] } = schema;
  const isText = type === 'string' && schema.enum === undefined && schema.const === undefined;
  return [
    ...(isText && schema['x-kind'] === undefined ? [`${place} has no kind`] : []),
    ...(type === 'array' && schema.maxItems === undefined ? [`${place} has no maxItems`] : []),
    ...(patternProperties !== undefined && schema.maxProperties === undefined ? [`${place} has no maxProperties`] : []),
    ...(patternProperties === undefined ? [] : findUnlimited(propertyNames, `the key of ${place}`)),
    ...Object.entries({ ...properties, ...patternProperties }).flatMap(([key, each]) => findUnlimited(each, `${place}.${key}`)),
    ...[...anyOf, ...allOf, ...(items === undefined ? [] : [items])].flatMap((each) => findUnlimited(each, place)),
  ];
}

/** JSON that would need too much memory after parsing. Objects reach the limit with fewer values than numbers. */
const tooManyValues = `{"value":[${'{"":0},'.repeat(80_000)}0]}`;

describe('the schemas of requests', () => {
  test('in the request schemas of all routes, every string has a kind, and every list and map has a maximum size', () => {
    const unlimited = routes.flatMap((route) => {
      const { id, params, query, headers, body } = route;
      const schemas = { params, query, headers, body, ...(route.kind === 'raw' && route.requests) };
      return Object.entries(schemas).flatMap(([name, schema = {}]) => findUnlimited(schema, `${id} ${name}`));
    });

    expect(unlimited).toEqual([]);
  });

  test('the check of request schemas finds strings, lists and maps that have no size limit', () => {
    const map = Type.Record(Type.String(), Type.Union([Type.Null(), Type.String()]));

    expect(findUnlimited(Type.Object({ list: Type.Array(text('groupId')), map }), 'body')).toEqual([
      'body.list has no maxItems',
      'body.map has no maxProperties',
      'the key of body.map has no kind',
      'body.map.^[\\s\\S]*$ has no kind',
    ]);
  });

  test('every parameter in a path has a schema', () => {
    for (const { path, params } of routes)
      expect(Object.keys(params.properties).sort(), path).toEqual([...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => name).sort());
  });
});

describe('limits of all routes', () => {
  let listener: HttpListener;
  afterEach(() => listener.close());

  /** Starts a server whose clients must pause for `throttleTimeMs`. Returns the bytes that its quotas count. */
  function start({ throttleTimeMs = 0, isActive = true, memory = new MemoryBudget(2 ** 29) } = {}) {
    const counted: unknown[] = [];
    const quotas = {
      isActive,
      throttleMs: () => throttleTimeMs,
      countBytes: (byteRate: string, bytes: number) => counted.push([byteRate, bytes]),
      countBusyTime: () => 0,
    };
    const backend = new FakeBackend();
    Object.assign(backend.broker!, { quotas });
    backend.addTopic('test', 1);
    listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, memory });
    return counted;
  }

  const served = routes.filter(({ feature }) => feature !== 'faults');
  const send = ({ method, path }: Pick<Route, 'method' | 'path'>, payload = '') =>
    listener.inject({
      method,
      url: path.replace('{topic}', 'test').replaceAll(/\{\w+\}/g, '0'),
      payload,
      headers: { 'content-type': 'application/json' },
    });
  const produce = (topic: string) => send({ method: 'POST', path: '/produce' }, JSON.stringify({ topic, partition: 0, message: 'é' }));

  test('a client above its quota gets status 429 with the time to wait, except on routes for monitoring', async () => {
    start({ throttleTimeMs: 1500 });
    const exempt: string[] = [];

    for (const route of served) {
      const { statusCode, headers } = await send(route);
      if (statusCode !== 429 || headers['retry-after'] !== '2') exempt.push(route.path);
    }

    expect(exempt).toEqual(['/healthz', '/readyz', '/readyz/caught-up', '/readyz/safe-to-stop', '/metrics']);
  });

  test.each([
    {
      isActive: true,
      expected: [
        ['produced', 45],
        ['fetched', 27],
      ],
    },
    { isActive: false, expected: [] },
  ])(
    'only bodies with records count towards the byte-rate quotas, and only if quotas are active (active: $isActive)',
    async ({ isActive, expected }) => {
      const counted = start({ isActive });

      await produce('test');
      for (const url of ['/consume?topic=test&partition=0&offset=0', '/metadata']) await listener.inject(url);

      expect(counted).toEqual(expected);
    },
  );

  test('every route with a body rejects JSON with too many values, and releases its memory', async () => {
    const memory = new MemoryBudget(2 ** 29);
    start({ memory });
    const body = tooManyValues;
    const withBody = served.filter((route) => route.body ?? (route.kind === 'raw' && route.requests));

    for (const route of withBody) expect((await send(route, body)).statusCode, route.id).toBe(413);

    expect(withBody.length).toBeGreaterThan(15);
    expect(memory.http.usedBytes).toBe(0);
  });

  test("a topic name that is too long gets the route's own error, which does not echo the name", async () => {
    start();
    const topic = 'x'.repeat(250);

    const responses = [
      await produce(topic),
      await listener.inject(`/consume?topic=${topic}&partition=0&offset=0`),
      await send({ method: 'POST', path: '/create-topic' }, JSON.stringify({ topic, partitions: 1 })),
      await listener.inject(`/v1/topics/${topic}`),
      await listener.inject(`/v1/topics/${'é'.repeat(125)}`),
    ];

    expect(responses.map((response) => `${response.statusCode} ${response.json().code}`)).toEqual([
      ...Array(2).fill('404 UNKNOWN_TOPIC_OR_PARTITION'),
      ...Array(3).fill('400 INVALID_TOPIC_EXCEPTION'),
    ]);
    expect(responses[0]!.json().error).toBe('"topic" is longer than 249 bytes.');
  });

  test.each([
    { what: 'an array with too many records', query: '', body: `[${Array(100_001).fill('{"value":0}')}]` },
    { what: 'a record with too many headers', query: '', body: `{"value":0,"headers":[${Array(10_001).fill('["",""]')}]}` },
    { what: 'a long key for many records', query: `?key=${'k'.repeat(10_000)}`, body: `[${Array(1_000).fill('{"value":0}')}]` },
  ])('writing $what fails with status 413', async ({ query, body }) => {
    start();

    expect((await send({ method: 'POST', path: `/v1/topics/test/records${query}` }, body)).statusCode).toBe(413);
  });

  test('a line of a stream of records with too many values fails with status 413', async () => {
    start();
    const [payload, headers] = [`${tooManyValues}\n`, { 'content-type': 'application/x-ndjson' }];

    const response = await listener.inject({ method: 'POST', url: '/v1/topics/test/records', payload, headers });

    expect([response.statusCode, response.json().detail]).toEqual([413, 'Line 1: The JSON has too many values.']);
  });
});
