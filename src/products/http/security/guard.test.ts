import { beforeEach, describe, expect, test } from 'vitest';
import { NodeClock, silentLogger } from '#platform';
import { recordingLogger } from '#transport/testing.ts';
import { routes as table } from '../route-table.ts';
import { createHttpListener, type HttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';
import type { HttpAccess } from './access.ts';

let backend: FakeBackend;
let listener: HttpListener;

function open(access?: HttpAccess): void {
  backend = new FakeBackend();
  backend.addTopic('test', 3);
  listener = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger, readyWaitMs: 10, ...(access && { access }) });
}

beforeEach(() => open());

const produceBody = '{"topic":"test","partition":1,"message":"Hello"}';
/** Content type of requests from `curl -d`. */
const formContentType = 'application/x-www-form-urlencoded';

function postProduce(headers: Record<string, string>) {
  return listener.inject({ method: 'POST', url: '/produce', payload: produceBody, headers: { host: 'localhost:8080', ...headers } });
}

function get(url: string, headers: Record<string, string>) {
  return listener.inject({ method: 'GET', url, headers: { host: 'localhost:8080', ...headers } });
}

describe('HTTP requests from clients that are not browsers', () => {
  test.each([formContentType, 'text/plain', 'application/json', 'application/octet-stream'])(
    'a client that is not a browser can send JSON with the content type %s',
    async (type) => {
      expect((await postProduce({ 'content-type': type })).body).toBe('{"offset":0}');
    },
  );

  test('a client that is not a browser can omit the Content-Type header', async () => {
    expect((await postProduce({})).body).toBe('{"offset":0}');
  });
});

describe('HTTP requests from cross-site web pages', () => {
  const chrome = { origin: 'https://evil.example', 'sec-fetch-site': 'cross-site', referer: 'https://evil.example/' };

  test.each([
    { what: 'a submitted form', headers: { 'content-type': formContentType, 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' } },
    { what: 'a text/plain form whose content is valid JSON', headers: { 'content-type': 'text/plain', 'sec-fetch-mode': 'navigate' } },
    { what: 'a fetch in no-cors mode', headers: { 'content-type': 'text/plain;charset=UTF-8', 'sec-fetch-mode': 'no-cors' } },
    { what: 'sendBeacon with a blob', headers: { 'content-type': 'application/json', 'sec-fetch-mode': 'no-cors' } },
  ])('a cross-site web page cannot produce a message with $what', async ({ headers }) => {
    const response = await postProduce({ ...chrome, ...(headers as Record<string, string>) });

    expect([response.statusCode, response.json().code]).toEqual([403, 'ORIGIN_NOT_ALLOWED']);
    expect(backend.sent).toEqual([]);
  });

  test('every route that makes changes rejects cross-site requests, even requests that need no CORS preflight', async () => {
    const routes = table
      .filter(({ method }) => method !== 'GET')
      .map(({ method, path }) => ({ method, url: path.replaceAll(/\{\w+\}/g, 'test') }));
    const requests = routes.flatMap((route) =>
      [
        { origin: 'https://evil.example', 'content-type': 'text/plain' },
        { origin: 'null', 'content-type': 'multipart/form-data; boundary=x' },
        { origin: 'http://localhost:3000' },
        { 'sec-fetch-site': 'same-site', 'sec-fetch-mode': 'no-cors', 'content-type': formContentType },
      ].map((headers) => ({ ...route, payload: produceBody, headers: { host: 'localhost:8080', ...headers } })),
    );

    const responses = await Promise.all(requests.map((request) => listener.inject(request)));

    expect(routes.length).toBeGreaterThanOrEqual(6);
    expect(new Set(responses.map(({ statusCode }) => statusCode))).toEqual(new Set([403]));
    expect(backend.sent).toEqual([]);
  });

  test('a web page with the origin null (a sandboxed frame or local file) cannot produce messages', async () => {
    expect((await postProduce({ origin: 'null', 'content-type': formContentType })).statusCode).toBe(403);
  });

  test('a cross-site produce request is rejected even if the browser sends only one of the headers Origin and Sec-Fetch-Site', async () => {
    const onlyOrigin = await postProduce({ origin: 'https://evil.example', 'content-type': formContentType });
    const onlyFetchSite = await postProduce({
      'sec-fetch-site': 'cross-site',
      'sec-fetch-mode': 'navigate',
      'content-type': formContentType,
    });

    expect([onlyOrigin.statusCode, onlyFetchSite.statusCode]).toEqual([403, 403]);
  });

  test('a cross-site web page cannot list topics, and its CORS preflight is rejected', async () => {
    const read = await get('/list-topics', { origin: 'https://evil.example', 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'cors' });
    const preflight = await listener.inject({
      method: 'OPTIONS',
      url: '/produce',
      headers: { host: 'localhost:8080', origin: 'https://evil.example', 'access-control-request-method': 'POST' },
    });

    expect([read.statusCode, preflight.statusCode]).toEqual([403, 403]);
    expect([read, preflight].map(({ headers }) => headers['access-control-allow-origin'])).toEqual([undefined, undefined]);
  });

  test('each refused origin is logged once, with the flag that would allow it', async () => {
    const { log, lines } = recordingLogger();
    listener = createHttpListener({ backend, clock: new NodeClock(), log });

    for (const origin of ['http://localhost:3000', 'http://localhost:3000', 'http://a;reboot']) await get('/v1/topics', { origin });

    expect(lines).toEqual([
      expect.stringContaining('--config http.allowed.origins=http://localhost:3000'),
      expect.stringContaining('--config http.allowed.origins=ORIGIN'),
    ]);
  });

  test('a web page from a disallowed origin can read only the status of HEAD /healthz, which shows that it is not allowed', async () => {
    const headers = { host: 'localhost:8080', origin: chrome.origin };

    const responses = await Promise.all([
      listener.inject({ method: 'HEAD', url: '/healthz', headers }),
      listener.inject({ method: 'GET', url: '/healthz', headers }),
      listener.inject({ method: 'HEAD', url: '/v1/topics', headers }),
    ]);

    expect(responses.map(({ statusCode }) => statusCode)).toEqual([403, 403, 403]);
    expect(responses.map((each) => each.headers['access-control-allow-origin'])).toEqual([chrome.origin, undefined, undefined]);
  });

  test('a probe works with any host name and with OPTIONS, but other routes and web pages do not', async () => {
    const host = 'pool.example.org';

    const responses = await Promise.all([
      get('/readyz', { host }),
      listener.inject({ method: 'OPTIONS', url: '/readyz', headers: { host } }),
      get('/readyz', { host, origin: `http://${host}` }),
      get('/v1/health', { host }),
    ]);

    expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 200, 403, 403]);
  });

  test.each(['cross-site', 'same-site'])('a web page cannot embed an API response as an image (Sec-Fetch-Site: %s)', async (site) => {
    expect((await get('/list-topics', { 'sec-fetch-site': site, 'sec-fetch-mode': 'no-cors', 'sec-fetch-dest': 'image' })).statusCode).toBe(
      403,
    );
  });

  test('a web page from another port of the same host cannot produce messages', async () => {
    expect((await postProduce({ origin: 'http://localhost:3000', 'content-type': 'application/json' })).statusCode).toBe(403);
  });

  test.each([
    { origin: 'http://localhost:8082', host: 'localhost:8080', status: 200, because: 'the console continues with another broker' },
    { origin: 'http://127.0.0.1:8082', host: '127.0.0.1:8080', status: 200, because: 'brokers on one machine share its names' },
    { origin: 'http://localhost:8083', host: 'localhost:8080', status: 403, because: 'no broker has this port' },
    { origin: 'http://evil.example:8082', host: 'localhost:8080', status: 403, because: 'no broker has this host' },
    { origin: 'null', host: 'localhost:8080', status: 403, because: 'the page may belong to anyone' },
  ])('a request of a page from $origin to $host returns $status: $because', async ({ origin, host, status }) => {
    const response = await get('/list-topics', { host, origin, 'sec-fetch-site': 'same-site' });

    expect(response.statusCode).toBe(status);
    expect(response.headers['access-control-allow-origin']).toBe(status === 200 ? origin : undefined);
  });

  test('a cross-site web page can contain a link to the HTTP API', async () => {
    expect((await get('/list-topics', { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' })).statusCode).toBe(200);
  });
});

describe('protection against DNS rebinding', () => {
  test.each([
    'evil.example',
    'evil.example:8080',
    'EVIL.example.',
    'localhost.evil.example',
    '127.0.0.1.evil.example',
    '2130706433.evil.example',
    'ai',
    'com.',
    'kafka-1:8080',
    'evil:8080:1',
    '[evil.example]',
  ])('all requests with the Host header %s are rejected', async (host) => {
    const read = await get('/list-topics', { host });
    const written = await postProduce({ host, origin: `http://${host}`, 'content-type': 'application/json' });

    expect([read, written].map(({ statusCode }) => statusCode)).toEqual([403, 403]);
    expect(read.json()).toMatchObject({ code: 'HOST_NOT_ALLOWED', error: expect.stringContaining('http.allowed.hosts=') });
    expect(backend.sent).toEqual([]);
  });

  test.each([
    'localhost',
    'localhost:8080',
    'LOCALHOST:1',
    'app.localhost:8080',
    '127.0.0.1:8080',
    '192.168.1.5',
    '[::1]:8080',
    '[fe80::1]',
    '[::ffff:192.168.1.5]:8080',
    'localhost.:8080',
    'host.docker.internal:8080',
    '',
  ])('requests with the Host header %s are allowed', async (host) => {
    expect((await get('/list-topics', { host })).statusCode).toBe(200);
  });

  test('host names that brokers of the cluster advertise are allowed in the Host header', async () => {
    backend.hosts[1] = 'Kafka-2.example.org';

    expect((await get('/list-topics', { host: 'kafka-2.example.org:8080' })).statusCode).toBe(200);
    expect((await get('/list-topics', { host: 'kafka-3.example.org:8080' })).statusCode).toBe(403);
  });

  test('the names of this machine are allowed in the Host header', async () => {
    open({ hosts: [], ownNames: ['Build-Server', 'kafka-2'], origins: [] });
    const statusOf = async (host: string) => (await get('/list-topics', { host })).statusCode;

    expect(await Promise.all(['build-server:8080', 'BUILD-SERVER.', 'kafka-2', 'build', 'kafka'].map(statusOf))).toEqual([
      200, 200, 200, 403, 403,
    ]);
  });

  test('a Host header with only the first label of an advertised host name is accepted, but other prefixes are rejected', async () => {
    backend.hosts[1] = 'kafka-0.kafka.dev.svc.cluster.local';
    const statusOf = async (host: string) => (await get('/list-topics', { host })).statusCode;

    expect(await Promise.all(['kafka-0:8080', 'kafka-0.kafka.dev', 'kafka', 'kafka-'].map(statusOf))).toEqual([200, 403, 403, 403]);
  });

  test('the error for an unknown host name contains the name and the setting that allows it', async () => {
    const { error } = (await get('/list-topics', { host: 'kafka:8080' })).json();
    const { error: withoutExample } = (await get('/list-topics', { host: '$(reboot)' })).json();

    expect(error).toContain('"kafka" is not a name of this machine or of a broker');
    expect(error).toContain('http.allowed.hosts=kafka.');
    expect(error).toContain('KAFKA_HTTP_ALLOWED_HOSTS=kafka.');
    expect(withoutExample).toContain('http.allowed.hosts=NAME.');
  });

  test.each([
    {
      hosts: ['kafka.example.org'],
      allowed: ['kafka.example.org', 'kafka.example.org:80'],
      rejected: ['a.kafka.example.org', 'example.org'],
    },
    { hosts: ['*.example.org'], allowed: ['a.example.org', 'a.b.example.org'], rejected: ['example.org', 'evilexample.org'] },
    { hosts: ['*'], allowed: ['whatever.example'], rejected: [] },
  ])('with http.allowed.hosts=$hosts, the allowed Host headers include $allowed', async ({ hosts, allowed, rejected }) => {
    open({ hosts, origins: [] });
    const statusOf = async (host: string) => (await get('/list-topics', { host })).statusCode;

    expect(await Promise.all(allowed.map(statusOf))).toEqual(allowed.map(() => 200));
    expect(await Promise.all(rejected.map(statusOf))).toEqual(rejected.map(() => 403));
  });
});

describe('HTTP requests from same-origin web pages', () => {
  const sameOrigin = { origin: 'http://localhost:8080', 'sec-fetch-site': 'same-origin' };

  test('a same-origin web page can list topics and produce messages', async () => {
    expect((await get('/list-topics', { 'sec-fetch-site': 'same-origin', 'sec-fetch-mode': 'cors' })).statusCode).toBe(200);
    expect((await postProduce({ ...sameOrigin, 'content-type': 'application/json' })).body).toBe('{"offset":0}');
    expect((await postProduce({ ...sameOrigin, 'content-type': 'application/problem+json; charset=utf-8' })).statusCode).toBe(200);
  });

  test('a same-origin web page can produce messages through a proxy that terminates TLS', async () => {
    expect((await postProduce({ ...sameOrigin, origin: 'https://localhost:8080', 'content-type': 'application/json' })).statusCode).toBe(
      200,
    );
  });

  test.each([undefined, formContentType, 'text/plain', 'application/jsonp'])(
    'a produce request of a same-origin web page with the content type %s is rejected',
    async (type) => {
      const response = await postProduce({ ...sameOrigin, ...(type !== undefined && { 'content-type': type }) });

      expect([response.statusCode, response.json().code]).toEqual([415, 'UNSUPPORTED_MEDIA_TYPE']);
      expect(backend.sent).toEqual([]);
    },
  );

  test('a user can open GET routes from the address bar of a browser', async () => {
    expect((await get('/list-topics', { 'sec-fetch-site': 'none', 'sec-fetch-mode': 'navigate' })).statusCode).toBe(200);
  });
});

describe('HTTP requests from web pages whose origin is in http.allowed.origins', () => {
  const app = { origin: 'https://app.example.org', 'sec-fetch-site': 'cross-site' };

  beforeEach(() => open({ hosts: [], origins: ['https://app.example.org'] }));

  test('a web page from an allowed origin passes the CORS preflight and can read responses', async () => {
    const preflight = await listener.inject({
      method: 'OPTIONS',
      url: '/produce',
      headers: {
        host: 'localhost:8080',
        ...app,
        'access-control-request-method': 'POST',
        'access-control-request-headers': 'content-type',
        'access-control-request-private-network': 'true',
      },
    });
    const response = await postProduce({ ...app, 'content-type': 'application/json' });

    expect(preflight.statusCode).toBe(204);
    expect(preflight.headers).toMatchObject({
      'access-control-allow-origin': 'https://app.example.org',
      'access-control-allow-methods': expect.stringContaining('POST'),
      'access-control-allow-headers': 'authorization, content-type',
      'access-control-allow-private-network': 'true',
    });
    expect([response.body, response.headers['access-control-allow-origin'], response.headers.vary]).toEqual([
      '{"offset":0}',
      app.origin,
      'Origin',
    ]);
  });

  test('a web page from an allowed origin can read error responses', async () => {
    const response = await get('/consume?topic=nope&partition=0&offset=0', app);

    expect([response.statusCode, response.headers['access-control-allow-origin']]).toEqual([404, app.origin]);
  });

  test('a web page from an allowed origin cannot produce messages with the content type text/plain', async () => {
    const response = await postProduce({ ...app, 'content-type': 'text/plain' });

    // Without this header, the browser would report a CORS error instead of the status.
    expect([response.statusCode, response.headers['access-control-allow-origin']]).toEqual([415, app.origin]);
  });

  test('a web page is rejected if its origin only starts with an allowed origin', async () => {
    expect((await postProduce({ origin: 'https://app.example.org.evil.example', 'content-type': 'application/json' })).statusCode).toBe(
      403,
    );
  });

  test('web pages from all origins can produce messages if http.allowed.origins is *', async () => {
    open({ hosts: [], origins: ['*'] });

    expect((await postProduce({ origin: 'null', 'content-type': 'application/json' })).headers['access-control-allow-origin']).toBe('null');
  });
});

describe('requests from web pages to /v1', () => {
  const post = (headers: Record<string, string>) =>
    listener.inject({ method: 'POST', url: '/v1/nothing', payload: 'a', headers: { host: 'localhost:8080', ...headers } });

  test.each([
    [404, 'application/json'],
    [404, 'application/octet-stream'],
    [404, 'image/png'],
    [415, 'Text/Plain; charset=utf-8'],
    [415, 'text/plain,application/json'],
    [415, formContentType],
    [415, 'multipart/form-data; boundary=x'],
    [415, ''],
  ])('status %i is returned if a web page posts to an unknown path in /v1 with the content type "%s"', async (status, type) => {
    const response = await post({ origin: 'http://localhost:8080', ...(type !== '' && { 'content-type': type }) });

    expect(response.statusCode).toBe(status);
  });

  test('a web page from an allowed origin may send any header to /v1, and read any header of the response', async () => {
    open({ hosts: [], origins: ['https://app.example.org'] });
    const headers = { host: 'localhost:8080', origin: 'https://app.example.org', 'access-control-request-method': 'POST' };
    const preflight = await listener.inject({ method: 'OPTIONS', url: '/v1/topics/orders/records', headers });

    expect([preflight.statusCode, preflight.headers['access-control-allow-headers']]).toEqual([204, '*, authorization']);
    expect((await listener.inject({ url: '/v1/brokers', headers })).headers['access-control-expose-headers']).toBe('*');
  });
});
