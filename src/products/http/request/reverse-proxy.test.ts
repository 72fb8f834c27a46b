import { beforeAll, describe, expect, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { createHttpListener, type HttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';
import { linkToRoot, pathPrefixOf } from './reverse-proxy.ts';

test.each([
  ['/kafka', '/kafka'],
  ['/tools/kafka/', '/tools/kafka'],
  ['/tools/, /kafka', '/tools/kafka'],
  ['/', ''],
  ['//evil.example', ''],
  ['/\\evil.example', ''],
  ['https://evil.example', ''],
  ['/a"><script>', ''],
  ['/$(reboot)', ''],
  [`/${'a'.repeat(500)}`, ''],
])('X-Forwarded-Prefix %j gives the path %j', (header, expected) => {
  expect(pathPrefixOf({ 'x-forwarded-prefix': header })).toBe(expected);
});

test.each(['/', '/console', '/console/', '/console/groups/a%2Fb/', '/docs/errors?a=/b'])(
  'links on the page %s work behind a proxy that does not report its path prefix',
  (url) => {
    expect(new URL(linkToRoot(url), `http://proxy/tools/kafka${url}`).pathname).toBe('/tools/kafka/');
  },
);

describe('behind a proxy that replaces the Host header', () => {
  let listener: HttpListener;
  beforeAll(() => {
    const backend = new FakeBackend();
    backend.addTopic('test', 1);
    const access = { hosts: ['example.org'], origins: [] };
    listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, access });
  });

  test.each([
    { status: 200, origin: 'https://example.org', site: 'same-origin', because: 'the browser confirms the origin' },
    { status: 200, origin: 'http://example.org:81', forwarded: 'example.org:81', because: 'the proxy confirms the origin' },
    { status: 403, origin: 'http://example.org:81', because: 'nobody confirms the origin' },
    { status: 403, origin: 'http://example.org:82', forwarded: 'example.org:81', because: 'another port is another origin' },
    { status: 403, origin: 'http://localhost:3000', site: 'same-site', forwarded: 'localhost:3000', because: 'the browser disagrees' },
    { status: 403, origin: 'https://evil.example', site: 'same-origin', because: 'this is DNS rebinding' },
    { status: 403, origin: 'http://evil.example', forwarded: 'evil.example', because: 'this is DNS rebinding' },
    { status: 403, origin: 'null', site: 'same-origin', because: 'the origin has no host' },
  ])('a page from $origin gets status $status: $because', async ({ status, origin, site, forwarded }) => {
    const headers = {
      host: '127.0.0.1:8080',
      origin,
      ...(site && { 'sec-fetch-site': site }),
      ...(forwarded && { 'x-forwarded-host': forwarded }),
    };

    expect((await listener.inject({ url: '/list-topics', headers })).statusCode).toBe(status);
  });

  test.each([
    ['example.org:81', 200],
    ['evil.example', 403],
    ['example.org, evil.example', 403],
  ])('a GET request without Origin that was sent to %s gets status %i', async (forwarded, status) => {
    const headers = { host: '127.0.0.1:8080', 'x-forwarded-host': forwarded };

    expect((await listener.inject({ url: '/list-topics', headers })).statusCode).toBe(status);
  });

  test('X-Forwarded-Host does not replace the check of the Host header', async () => {
    const response = await listener.inject({ url: '/list-topics', headers: { host: 'evil.example', 'x-forwarded-host': 'localhost' } });

    expect(response.json()).toMatchObject({ code: 'HOST_NOT_ALLOWED' });
  });
});
