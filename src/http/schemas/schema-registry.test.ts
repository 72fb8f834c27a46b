import type { ServerResponse } from 'node:http';
import { afterEach, expect, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { createHttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';
import { FakeSchemaRegistry } from './testing.ts';

interface SentResponse {
  readonly status: number;
  readonly headers?: Record<string, string>;
  readonly body: string;
}

let registry: FakeSchemaRegistry | undefined;
afterEach(() => registry?.[Symbol.asyncDispose]());

/** Starts a registry with these responses, and returns a function that sends requests to a server that uses it. */
async function serve(responses: FakeSchemaRegistry['responses'], settings: { userInfo?: string } = {}) {
  registry = await FakeSchemaRegistry.start(responses);
  const access = { hosts: [], origins: [], schemaRegistry: { url: registry.url, ...settings } };
  const listener = createHttpListener({ backend: new FakeBackend(), clock: new NodeClock(), log: silentLogger, access });
  return async (url: string) => {
    const response = await listener.inject({ url, headers: { host: 'localhost' } });
    return { status: response.statusCode, body: response.json() };
  };
}

test('GET /v1/schemas/{id} returns a schema with everything that it refers to', async () => {
  const get = await serve({
    '/schemas/ids/5': { schema: 'order', schemaType: 'PROTOBUF', references: [{ name: 'a.proto', subject: 'a/b', version: 2 }] },
    '/subjects/a%2Fb/versions/2': { schema: 'a', references: [{ name: 'c.proto', subject: 'c', version: 1 }] },
    '/subjects/c/versions/1': { schema: 'c' },
  });

  expect(await get('/v1/schemas/5')).toEqual({
    status: 200,
    body: {
      id: 5,
      type: 'PROTOBUF',
      schema: 'order',
      references: [
        { name: 'c.proto', schema: 'c' },
        { name: 'a.proto', schema: 'a' },
      ],
    },
  });
});

test('schemas that refer to each other are requested only once', async () => {
  const get = await serve({
    '/schemas/ids/5': { schema: 'order', references: [{ name: 'a', subject: 'a', version: 1 }] },
    '/subjects/a/versions/1': { schema: 'A', references: [{ name: 'b', subject: 'b', version: 1 }] },
    '/subjects/b/versions/1': { schema: 'B', references: [{ name: 'a', subject: 'a', version: 1 }] },
  });

  const { body } = await get('/v1/schemas/5');

  expect(body.references.map(({ name }: { name: string }) => name)).toEqual(['b', 'a']);
  expect(registry!.requests).toHaveLength(3);
});

test('a schema is requested from the registry only once, with the configured login', async () => {
  const get = await serve({ '/schemas/ids/1': { schema: '"string"' } }, { userInfo: 'alice:secret' });

  const responses = await Promise.all([get('/v1/schemas/1'), get('/v1/schemas/1')]);
  await get('/v1/schemas/1');

  expect(responses.map(({ body }) => body.type)).toEqual(['AVRO', 'AVRO']);
  expect(registry!.requests).toEqual(['/schemas/ids/1']);
  expect(registry!.authorization).toBe(`Basic ${btoa('alice:secret')}`);
});

test.each([
  ['without the schema', undefined, 404, 'SCHEMA_NOT_FOUND', 'The schema registry has no schema with the id 1.'],
  [
    'that redirects',
    { status: 302, headers: { location: 'http://169.254.169.254/' }, body: '' },
    502,
    'SCHEMA_REGISTRY_FAILED',
    'The schema registry redirects to http://169.254.169.254/. Set schema.registry.url to the final address.',
  ],
  ['that rejects the login', { status: 401, body: '' }, 502, 'SCHEMA_REGISTRY_FAILED', 'The schema registry returned the status 401.'],
  [
    'that returns something else',
    { status: 200, body: '<html>' },
    502,
    'SCHEMA_REGISTRY_FAILED',
    'The schema registry returned a response without a schema.',
  ],
  [
    'that returns too much',
    { status: 200, body: ' '.repeat(2 ** 21) },
    502,
    'SCHEMA_REGISTRY_FAILED',
    'The schema registry returned a schema of more than 1048576 bytes.',
  ],
] satisfies [string, SentResponse | undefined, number, string, string][])('a registry %s leads to an error that says so', async (_, sent:
  | SentResponse
  | undefined, status, code, detail) => {
  const respond = (response: ServerResponse) => response.writeHead(sent!.status, sent!.headers).end(sent!.body);
  const get = await serve(sent === undefined ? {} : { '/schemas/ids/1': respond });

  expect(await get('/v1/schemas/1')).toMatchObject({ status, body: { code, detail } });
  // The next request tries again.
  await get('/v1/schemas/1');
  expect(registry!.requests).toHaveLength(2);
});

test('when many schemas are needed, only a few are requested at the same time', async () => {
  const pending: ServerResponse[] = [];
  const paths = Array.from({ length: 20 }, (_, id) => `/schemas/ids/${id}`);
  const get = await serve(Object.fromEntries(paths.map((path) => [path, (response: ServerResponse) => void pending.push(response)])));

  const responses = Promise.all(paths.map((_, id) => get(`/v1/schemas/${id}`)));
  const counts: number[] = [];
  for (let answered = 0; answered < paths.length; ) {
    await expect.poll(() => pending.length).toBe(Math.min(8, paths.length - answered));
    counts.push(pending.length);
    answered += pending.length;
    for (const response of pending.splice(0)) response.writeHead(200).end('{"schema":"x"}');
  }

  expect(counts).toEqual([8, 8, 4]);
  expect((await responses).every(({ status }) => status === 200)).toBe(true);
});

test('a server without a registry says so', async () => {
  const listener = createHttpListener({ backend: new FakeBackend(), clock: new NodeClock(), log: silentLogger });

  const response = await listener.inject({ url: '/v1/schemas/1', headers: { host: 'localhost' } });

  expect(response.json()).toMatchObject({ status: 501, code: 'SCHEMA_REGISTRY_MISSING' });
});
