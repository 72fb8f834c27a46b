import { expect, test } from 'vitest';
import type { TextRequest, TextResponse } from '#platform';
import { SimulatedWorld } from '#simulated';
import type { RemoteRegistryOptions } from './registry-connection.ts';
import { RemoteRegistry } from './remote-registry.ts';

const ok = (json: unknown): TextResponse => ({ status: 200, text: JSON.stringify(json) });
const failure = (code: number): TextResponse => ({
  status: Number(String(code).slice(0, 3)),
  text: JSON.stringify({ error_code: code, message: 'No.' }),
});
const networkError = (code: string) => new Error('no response', { cause: Object.assign(new Error(code), { code }) });
const version = (subject: string, number: number) => ({ subject, version: number, id: number, schema: '"string"' });

/** @param respond gets method and URL, and returns undefined for a route that the registry lacks */
function connect(
  respond: (line: string, url: URL) => TextResponse | Promise<TextResponse> | undefined,
  options: Partial<RemoteRegistryOptions> = {},
) {
  const lines: string[] = [];
  const requests: TextRequest[] = [];
  const transport = async (url: URL, request: TextRequest) => {
    lines.push(`${request.method} ${url.href.replace('http://', '')}`);
    requests.push(request);
    return respond(lines.at(-1)!, url) ?? failure(404);
  };
  return { registry: new RemoteRegistry({ url: 'http://a', transport, ...options }), lines, requests };
}

test('after an address has failed, requests go to the next one', async () => {
  const { registry, lines } = connect(
    (_, { host }) => (host === 'a' ? Promise.reject(networkError('ECONNRESET')) : host === 'b' ? failure(503) : ok(['s'])),
    { url: 'http://a, b,http://c/prefix/' },
  );

  expect([await registry.listSubjects(), await registry.listSubjects()]).toEqual([['s'], ['s']]);
  expect(lines).toEqual(['GET a/subjects', 'GET b/subjects', 'GET c/prefix/subjects', 'GET c/prefix/subjects']);
});

test.each([
  { code: 'ECONNREFUSED', attempts: 2 },
  { code: 'ECONNRESET', attempts: 1 },
])('after the error $code, a delete request is sent $attempts times in total', async ({ code, attempts }) => {
  const { registry, lines } = connect(() => Promise.reject(networkError(code)), { url: 'http://a,http://b' });

  await expect(registry.deleteVersion('s', 'latest')).rejects.toMatchObject({ errorCode: 50003 });
  expect(lines).toHaveLength(attempts);
});

test('credentials in an address override the default credentials, and appear in no message', async () => {
  const { registry, requests } = connect(() => failure(500), { url: 'http://bob:p%40ss@a,http://b', userInfo: 'alice:secret' });

  await expect(registry.listSubjects()).rejects.toThrow(
    'The schema registry http://a returned the status 500: No. The schema registry http://b returned the status 500: No.',
  );
  expect(requests.map(({ headers }) => atob(headers['authorization']!.slice(6)))).toEqual(['bob:p@ss', 'alice:secret']);
  expect(registry.url).toBe('http://a,http://b');
});

test.each([
  { response: failure(40403), errorCode: 40403, message: 'No.' },
  { response: failure(409), errorCode: 40901, message: 'No.' },
  { response: { status: 404, text: '<html>' }, errorCode: 40403, message: 'returned the status 404.' },
  { response: { status: 401, text: '' }, errorCode: 401, message: 'returned the status 401.' },
  { response: { status: 302, text: '', location: 'http://b/' }, errorCode: 50003, message: 'redirects to http://b/.' },
  { response: { status: 200, text: '<html>' }, errorCode: 50003, message: 'does not return JSON' },
  { response: ok({ schema: 'x', references: [{ name: 5 }] }), errorCode: 50003, message: 'lacks a string' },
])('the response $response.status $response.text becomes the error $errorCode', async ({ response, errorCode, message }) => {
  const { registry, requests } = connect(() => response);

  await expect(registry.getSchema(1)).rejects.toMatchObject({ errorCode, message: expect.stringContaining(message) });
  expect(requests).toMatchObject([{ redirect: 'manual' }]);
});

test('a subject name cannot redirect a request to another route', async () => {
  const { registry, lines } = connect(() => ok([1]));

  await registry.deleteSubject('../config?x');

  for (const subject of ['', '.', '..']) await expect(registry.deleteConfig(subject)).rejects.toMatchObject({ errorCode: 42208 });
  expect(lines).toEqual(['DELETE a/subjects/..%2Fconfig%3Fx']);
});

test('if a registry returns only the id of a new schema, the client asks it for the version', async () => {
  const responses: Record<string, TextResponse> = {
    'POST a/subjects/s/versions': ok({ id: 1 }),
    'GET a/subjects/s/versions/latest': ok(version('s', 2)),
    'POST a/subjects/s': ok({ ...version('s', 1), references: [], metadata: null, ts: 5 }),
  };
  const { registry, requests } = connect((line) => responses[line]);

  const registered = await registry.register('s', { schema: '"string"', schemaType: 'AVRO', references: [] });

  expect(registered).toEqual({ ...version('s', 1), schemaType: 'AVRO' });
  expect(requests[0]!.body).toBe('{"schema":"\\"string\\""}');
});

test.each([
  { kind: 'shortens pages', page: (offset: number) => [offset, offset + 70] },
  { kind: 'ignores the offset', page: () => [0, 300] },
])('all schemas are listed from a registry that $kind', async ({ page }) => {
  const all = Array.from({ length: 300 }, (_, index) => version('s', index + 1));
  const { registry } = connect((_, { searchParams }) => ok(all.slice(...page(Number(searchParams.get('offset'))))));

  expect(await registry.listSchemas()).toMatchObject(all);
});

test('the client falls back to other routes if an old registry lacks a route', async () => {
  const responses: Record<string, TextResponse> = {
    'GET a/subjects': ok(['s']),
    'GET a/subjects/s/versions': ok([1]),
    'GET a/subjects/s/versions/1': ok(version('s', 1)),
    'POST a/compatibility/subjects/s/versions/latest?verbose=true': ok({ is_compatible: false }),
    'GET a/config': ok({ compatibilityLevel: 'FULL' }),
  };
  const { registry } = connect((line) => responses[line]);

  expect(await registry.listVersionsOfSchema(1)).toEqual([{ subject: 's', version: 1 }]);
  expect(await registry.checkCompatibility('s', undefined, { schema: '"int"' })).toHaveLength(1);
  expect(await registry.getConfig('s', { defaultToGlobal: true })).toEqual({ compatibilityLevel: 'FULL' });
  expect([await registry.getMode(undefined), await registry.listContexts()]).toEqual(['READWRITE', ['.']]);
});

test('the client sends at most 8 requests to the registry at the same time', async () => {
  const { promise, resolve } = Promise.withResolvers<TextResponse>();
  const { registry, lines } = connect(() => promise);

  const schemas = Promise.all(Array.from({ length: 20 }, (_, id) => registry.getSchema(id)));
  expect(lines).toHaveLength(8);
  resolve(ok({ schema: 'x' }));

  expect(await schemas).toHaveLength(20);
});

test.each([
  { retryAfterMs: 3000, refusals: 1, sentAtMs: [0, 3000], result: ['s'] },
  { retryAfterMs: undefined, refusals: 2, sentAtMs: [0, 1000, 3000], result: ['s'] },
  { retryAfterMs: 2000, refusals: 9, sentAtMs: [0, 2000, 4000], result: 429 },
  { retryAfterMs: 3_600_000, refusals: 1, sentAtMs: [0], result: 429 },
])(
  'after status 429 with Retry-After $retryAfterMs ms, requests are sent at $sentAtMs',
  async ({ retryAfterMs, refusals, ...expected }) => {
    const world = new SimulatedWorld({ seed: 1 });
    const { clock } = world.node('client').platform;
    const [startedAt, sentAtMs] = [clock.monotonic(), [] as number[]];
    const limited = { ...failure(429), ...(retryAfterMs && { retryAfterMs }) };
    const { registry } = connect(
      () => (sentAtMs.push(Math.round((clock.monotonic() - startedAt) / 100) * 100) > refusals ? ok(['s']) : limited),
      { clock },
    );

    const result = await world.finish(registry.listSubjects().catch((error) => error.status));

    expect({ sentAtMs, result }).toEqual(expected);
  },
);
