import { runInNewContext } from 'node:vm';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createHttpListener, type HttpListener } from '#http';
import { NodeClock, silentLogger } from '#platform';
import { pageScript } from '../docs/pages.ts';
import { routes } from '../route-table.ts';
import { FakeBackend } from '../testing.ts';

describe('routes in /v1', () => {
  const backend = new FakeBackend();
  let listener: HttpListener;
  beforeAll(() => {
    listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger });
  });
  afterAll(() => listener.close());

  const request = async (method: 'GET' | 'POST', url: string) => {
    const response = await listener.inject({ method, url, headers: { host: 'localhost' } });
    return { status: response.statusCode, type: response.headers['content-type'], body: response.json() };
  };

  test('an unknown path returns 404 in the error format of RFC 9457', async () => {
    expect(await request('GET', '/v1/nothing')).toEqual({
      status: 404,
      type: 'application/problem+json; charset=utf-8',
      body: {
        type: '/docs/errors#NOT_FOUND',
        title: 'Not found',
        status: 404,
        detail: 'The path /v1/nothing does not exist.',
        code: 'NOT_FOUND',
        retriable: false,
        hint: 'Open /docs for a list of all paths.',
      },
    });
  });

  test.each(['/docs', '/docs/errors'])('%s is a page with one fixed script', async (url) => {
    const { headers, body } = await listener.inject({ url, headers: { host: 'localhost' } });

    expect(headers['content-type']).toBe('text/html; charset=utf-8');
    expect(headers['content-security-policy']).toMatch(
      /^default-src 'none'; script-src 'sha256-[^']+'; style-src 'self'; img-src 'self'; base-uri/,
    );
    expect(body.replace(`<script>${pageScript}</script>`, '')).not.toMatch(/<script| style=| on\w+=/);
  });

  test('/docs describes every route, and links each error to its description', async () => {
    const page = (await listener.inject({ url: '/docs', headers: { host: 'localhost' } })).body;
    const errors = (await listener.inject({ url: '/docs/errors', headers: { host: 'localhost' } })).body;

    expect(routes.filter(({ id, tag }) => tag !== undefined && !page.includes(`<article id="${id}">`))).toEqual([]);
    expect(errors).toContain('<tr id="UNKNOWN_TOPIC_OR_PARTITION">');
  });

  test('/docs also lists the routes outside /v1', async () => {
    const page = (await listener.inject({ url: '/docs', headers: { host: 'localhost' } })).body;

    for (const path of ['/create-topic', '/readyz', '/metrics']) expect(page).toContain(`<code>${path}</code></td>`);
  });

  test.each([
    ['127.0.0.1:9092', 'curl 127.0.0.1:9092/v1/topics'],
    ['[::1]:9092', 'curl [::1]:9092/v1/topics'],
    ['$(id).localhost', 'curl localhost:8080/v1/topics'],
    ['<b>.localhost', 'curl localhost:8080/v1/topics'],
  ])('at the address %s, the examples in /docs start with %s', (host, command) => {
    const pre = { textContent: 'curl localhost:8080/v1/topics' };

    runInNewContext(pageScript, {
      document: { querySelector: () => ({ href: `http://${host}/console/` }), querySelectorAll: () => [pre] },
    });

    expect(pre.textContent).toBe(command);
  });

  test('/openapi.json returns the OpenAPI document', async () => {
    expect((await request('GET', '/openapi.json')).body).toMatchObject({ openapi: '3.1.0', paths: { '/v1/brokers': {} } });
  });

  test('in tests, a response that does not match the schema of its route becomes an error', async () => {
    const broker = { brokerId: 1, host: 5 as unknown, port: 8080, rack: null, isFenced: false };
    backend.intercept = ({ api }) => (api === 'DescribeCluster' ? { errorCode: 'NONE', brokers: [broker], controllerId: 1 } : undefined);

    expect((await request('GET', '/v1/brokers')).status).toBe(500);

    broker.host = 'localhost';
    expect((await request('GET', '/v1/brokers')).status).toBe(200);
  });

  test('a method that the path does not support returns 405', async () => {
    const { status, body } = await request('POST', '/v1/brokers');

    expect([status, body.detail]).toEqual([405, '/v1/brokers supports GET, HEAD, but not POST.']);
  });

  test.each([
    ['a malformed URL', 400, '/v1/%zz'],
    ['an unknown query parameter', 400, '/v1/brokers?limit=5'],
  ])('%s returns status %i in the error format of RFC 9457', async (_, status, url) => {
    const response = await listener.inject({ url, headers: { host: 'localhost' } });

    expect([response.statusCode, response.headers['content-type']]).toEqual([status, expect.stringContaining('application/problem+json')]);
    expect(response.json()).toMatchObject({ status, detail: expect.any(String), hint: expect.any(String) });
  });
});
