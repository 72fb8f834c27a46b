import { beforeEach, describe, expect, test } from 'vitest';
import { TickClock } from '#client/testing.ts';
import { silentLogger } from '#platform';
import { FakeBackend } from '../testing.ts';
import { createHttpListener, type HttpListener } from './listener.ts';

let backend: FakeBackend;
let listener: HttpListener;

beforeEach(() => {
  backend = new FakeBackend();
  backend.clock = new TickClock();
  listener = createHttpListener({
    backend,
    clock: backend.clock,
    log: silentLogger,
    readyWaitMs: 10,
    retryTimeouts: { leaderMs: 120, outcomeMs: 240 },
  });
});

async function post(url: string, payload: string | Buffer | object, headers: Record<string, string> = {}) {
  const body = typeof payload === 'object' && !Buffer.isBuffer(payload) ? JSON.stringify(payload) : payload;
  return listener.inject({ method: 'POST', url, payload: body, headers });
}

describe('the HTTP API', () => {
  test.each([1, 200_000])('a JSON response with a text of %i characters has the content type of JSON', async (length) => {
    const text = 'é'.repeat(length);
    const schema = { type: 'AVRO', text: '"string"' };
    const size = length === 1 ? Buffer.of(4) : Buffer.of(0x80, 0xea, 0x30); // The number of bytes as Avro's variable-length integer.
    const base64 = Buffer.concat([size, Buffer.from(text)]).toString('base64');

    const response = await post('/v1/topics/orders/decode', { schema, data: [{ base64 }] });

    expect(response.headers['content-type']).toBe('application/json; charset=utf-8');
    expect(response.json().results).toEqual([{ json: JSON.stringify(text) }]);
  });

  test('POST /produce and other routes return 503 with the reason if the cluster does not become ready in time', async () => {
    backend.ready = false;

    const responses = await Promise.all([
      post('/create-topic', { topic: 'test', partitions: 1 }),
      post('/produce', { topic: 'test', partition: 0, message: 'x' }),
      listener.inject('/consume?topic=test&partition=0&offset=0'),
      listener.inject('/list-topics'),
      listener.inject('/metadata'),
      listener.inject('/readyz'),
    ]);

    expect(responses.map(({ statusCode }) => statusCode)).toEqual([503, 503, 503, 503, 503, 503]);
    for (const response of responses) {
      expect(response.json().error).toContain('no controller');
      expect(response.headers['retry-after']).toBe('1');
    }
  });

  test.each(['/list-topics', '/metadata'])('while the scheduler is busy, GET %s builds only two responses at a time', async (path) => {
    const { scheduler } = Object.assign(backend.clock, { monotonic: () => 0 });
    await listener.inject(path);
    let [running, mostRunning] = [0, 0];
    backend.refresh = async () => {
      mostRunning = Math.max(mostRunning, ++running);
      await scheduler.map(Array.from({ length: 2_000 }), () => 0);
      running--;
    };

    const responses = await Promise.all(Array.from({ length: 6 }, () => listener.inject(path)));

    expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 200, 200, 200, 200, 200]);
    expect(mostRunning).toBe(2);
  });

  test('an unknown path returns 404 with a list of all paths', async () => {
    const response = await post('/internal-create-topic', {});

    expect(response.statusCode).toBe(404);
    expect(response.json().error).toContain('POST /create-topic');
    expect(response.json().error).toContain('The API is in /v1, and /docs describes all routes.');
  });

  test('GET / leads browsers to the console, and lists the entry points for programs', async () => {
    const page = await listener.inject({ url: '/', headers: { accept: 'text/html,application/xhtml+xml,*/*;q=0.8' } });
    const json = await listener.inject({ url: '/', headers: { accept: '*/*' } });

    expect([page.statusCode, page.headers.location]).toEqual([302, './console/']);
    expect([json.statusCode, json.json()]).toMatchObject([200, { api: '/v1', docs: '/docs' }]);
  });

  test.each([
    { method: 'GET', url: '/produce', allow: 'POST' },
    { method: 'DELETE', url: '/metadata', allow: 'GET, HEAD' },
    { method: 'POST', url: '/consume?topic=a', allow: 'GET, HEAD' },
  ] as const)('$method $url returns 405 with Allow: $allow', async ({ method, url, allow }) => {
    const response = await listener.inject({ method, url });

    expect([response.statusCode, response.headers['allow']]).toEqual([405, allow]);
  });

  test('a HEAD request to a GET route returns 200 without a body', async () => {
    const response = await listener.inject({ method: 'HEAD', url: '/list-topics' });

    expect([response.statusCode, response.body]).toEqual([200, '']);
  });

  test('invalid percent-encoding in the path returns 400', async () => {
    expect((await listener.inject('/list%ZZtopics')).statusCode).toBe(400);
  });

  test('GET /healthz returns 200 before the cluster is ready', async () => {
    backend.ready = false;

    expect((await listener.inject('/healthz')).statusCode).toBe(200);
  });

  test('GET /readyz returns 200 and reports no problems for a healthy cluster', async () => {
    expect((await listener.inject('/readyz')).body).toBe(
      '{"status":"ready","broker":1,"clusterId":"fake-cluster","trouble":null,"brokersOutOfService":[],' +
        '"votes":true,"partitionsNotInSync":0,"warnings":[],"health":"ok","problems":[]}',
    );
  });

  test('GET /readyz returns 200 even if other brokers have problems, and describes these problems', async () => {
    backend.problems = [
      { kind: 'offline-partitions', text: '1 partition has no leader (wide-0)' },
      { kind: 'group-behind', group: 'g', text: 'g is behind' },
    ];

    const response = await listener.inject('/readyz');

    expect([response.statusCode, response.json()]).toMatchObject([
      200,
      { trouble: '1 partition has no leader (wide-0)', health: 'fail', problems: [{ level: 'fail' }, { level: 'warn', group: 'g' }] },
    ]);
  });
});
