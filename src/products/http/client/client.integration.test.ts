import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { followRecords } from './follow-records.ts';
import { createClient, KafkaHttpError } from './index.ts';
import { type ClientOptions, Requests, type RouteCall } from './requests.ts';

interface Sent {
  readonly url: string;
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body: unknown;
}

/** Creates a fake `fetch` that returns these responses in turn. If the next one is an Error, the call fails, as after a lost connection. */
function fakeFetch(...responses: readonly (Response | Error)[]) {
  const sent: Sent[] = [];
  const rest = [...responses];
  const send = async (url: unknown, { method, headers, body }: RequestInit = {}) => {
    sent.push({ url: String(url), method: method!, headers: headers as Record<string, string>, body });
    const response = rest.shift();
    if (response instanceof Response) return response;
    throw response ?? new Error('fetch was called too often');
  };
  return { sent, fetch: send as typeof fetch };
}

const problem = (status: number, code: string, headers: Record<string, string> = {}) =>
  new Response(JSON.stringify({ status, code, detail: 'It failed.', hint: 'Try again.', retriable: status === 503 }), {
    status,
    headers: { 'content-type': 'application/problem+json', ...headers },
  });
const unavailable = () => problem(503, 'NOT_READY', { 'retry-after': '0' });

const createTopic: RouteCall = { method: 'POST', path: '/v1/topics/{topic}/copies', body: '*', query: ['dryRun'], result: 'json' };
const writeRecords: RouteCall = {
  method: 'POST',
  path: '/v1/records',
  body: 'records',
  query: [],
  headers: { idempotencyKey: 'idempotency-key' },
  result: 'json',
};

describe('requests of the HTTP client', () => {
  const send = (call: RouteCall, input: Record<string, unknown>, options: ClientOptions) =>
    new Requests('http://localhost:8080/kafka/', options).send(call, input);

  test('the HTTP client builds the path, query and body of a request from the keys of its input', async () => {
    const { sent, fetch } = fakeFetch(Response.json({}));
    await send(createTopic, { topic: 'a/b', dryRun: true, name: 'copy', size: 2n ** 60n }, { fetch });

    expect(sent).toEqual([
      {
        url: 'http://localhost:8080/kafka/v1/topics/a%2Fb/copies?dryRun=true',
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: '{"name":"copy","size":"1152921504606846976"}',
      },
    ]);
  });

  test.each(['.', '..', ''])('the HTTP client rejects the topic name "%s", because the URL would lead to another route', async (topic) => {
    await expect(send(createTopic, { topic }, fakeFetch())).rejects.toThrow('"topic" must be a name');
  });

  test('the HTTP client sends a password in UTF-8, or the access token that a function returns', async () => {
    const { sent, fetch } = fakeFetch(Response.json({}), Response.json({}));
    await createClient('http://a', { fetch, login: { username: 'alice', password: 'pässword' } }).listBrokers();
    await createClient('http://a', { fetch, login: { token: async () => 'abc' } }).listBrokers();

    const password = Buffer.from('alice:pässword').toString('base64');
    expect(sent.map(({ headers }) => headers['authorization'])).toEqual([`Basic ${password}`, 'Bearer abc']);
  });

  test('writeRecords() returns one result for a single record, and an array of results for an array of records', async () => {
    const { sent, fetch } = fakeFetch(Response.json({ partition: 0, offset: 7 }), Response.json([{ partition: 0, offset: 8 }]));
    const kafka = createClient('http://a', { fetch });
    const one = await kafka.writeRecords({ topic: 'orders', records: { value: 'paid' }, partition: 0 });
    const [first] = await kafka.writeRecords({ topic: 'orders', records: [{ value: 'paid' }], idempotencyKey: 'a' });

    expect([one.offset, first!.offset]).toEqual([7, 8]);
    expect(sent).toMatchObject([
      { url: 'http://a/v1/topics/orders/records?partition=0', body: '{"value":"paid"}' },
      { url: 'http://a/v1/topics/orders/records', body: '[{"value":"paid"}]', headers: { 'idempotency-key': 'a' } },
    ]);
  });

  test('bytes in records are sent as Base64', async () => {
    const { sent, fetch } = fakeFetch(Response.json([]));
    const bytes = new Uint8Array([1, 2, 255]);
    const records = [bytes, Buffer.from(bytes), bytes.buffer, { photo: bytes }].map((value) => ({ value }));
    await createClient('http://a', { fetch }).writeRecords({ topic: 'orders', records: [...records, { key: bytes, value: null }] });

    const base64 = { base64: 'AQL/' };
    expect(JSON.parse(sent[0]!.body as string)).toEqual([
      ...[base64, base64, base64, { photo: base64 }].map((value) => ({ value })),
      { key: base64, value: null },
    ]);
  });

  test.each([
    ['Map', new Map([['a', 1]])],
    ['Promise', Promise.resolve(1)],
    ['Float32Array', new Float32Array(2)],
    ['NaN', Number.NaN],
    ['function', () => 1],
  ])('a value of type %s is rejected, because JSON would lose it', async (type, value) => {
    const { sent, fetch } = fakeFetch();
    const written = createClient('http://a', { fetch }).writeRecords({ topic: 'orders', records: { value } });

    await expect(written).rejects.toThrow(`"value", which is of type ${type}`);
    expect(sent).toEqual([]);
  });

  test('an address needs no scheme', async () => {
    const { sent, fetch } = fakeFetch(Response.json({}));
    await createClient('localhost:8080', { fetch }).listBrokers();

    expect(sent[0]!.url).toBe('http://localhost:8080/v1/brokers');
    for (const address of ['kafka://localhost:8080', 'localhost:port', []]) expect(() => createClient(address)).toThrow(TypeError);
  });

  test('if a broker is down, the HTTP client sends the failed request and all later requests to the next broker', async () => {
    const refused = new TypeError('fetch failed', { cause: Object.assign(new Error(), { code: 'ECONNREFUSED' }) });
    const { sent, fetch } = fakeFetch(refused, unavailable(), ...Array.from({ length: 2 }, () => Response.json({})));
    const kafka = createClient(['http://a', 'http://b', 'http://c'], { fetch, retryTimeoutMs: 0 });
    await kafka.writeRecords({ topic: 'orders', records: { value: 1 } });
    await kafka.listBrokers();

    expect(sent.map(({ url }) => new URL(url).host)).toEqual(['a', 'b', 'c', 'c']);
  });

  test('an error response is thrown with its code and hint', async () => {
    const { fetch } = fakeFetch(problem(404, 'UNKNOWN_TOPIC_OR_PARTITION'));
    const error = await send(createTopic, { topic: 'a' }, { fetch }).catch((thrown: unknown) => thrown);

    expect(error).toBeInstanceOf(KafkaHttpError);
    expect(error).toMatchObject({ message: 'It failed. Try again.', status: 404, code: 'UNKNOWN_TOPIC_OR_PARTITION', retriable: false });
  });

  test('the HTTP client repeats a write after status 503 from a broker, because nothing was changed', async () => {
    const { sent, fetch } = fakeFetch(unavailable(), unavailable(), Response.json({}));
    await send(createTopic, { topic: 'a' }, { fetch });

    expect(sent).toHaveLength(3);
  });

  test.each([
    ['a lost connection', () => new TypeError('fetch failed')],
    ['status 503 of a proxy', () => new Response('<html>', { status: 503 })],
    ['status 504', () => problem(504, 'OUTCOME_UNKNOWN')],
  ])('the HTTP client does not repeat a write after %s, unless the write has an idempotency key', async (_, failure) => {
    const once = fakeFetch(failure(), Response.json({}));
    await expect(send(writeRecords, { records: [] }, once)).rejects.toThrow();
    const twice = fakeFetch(failure(), Response.json({}));
    await send(writeRecords, { records: [], idempotencyKey: 'a' }, twice);

    expect([once.sent.length, twice.sent.length]).toEqual([1, 2]);
  });

  test('the HTTP client throws the error immediately if Retry-After exceeds its retry timeout', async () => {
    const { sent, fetch } = fakeFetch(problem(503, 'NOT_READY', { 'retry-after': '60' }));
    await expect(send(createTopic, { topic: 'a' }, { fetch })).rejects.toMatchObject({ code: 'NOT_READY' });

    expect(sent).toHaveLength(1);
  });
});

describe('following records', () => {
  const call: RouteCall = { method: 'GET', path: '/v1/topics/{topic}/records', result: 'records' };
  const stream = (...texts: readonly string[]) => new Response(`retry: 1\n${texts.join('')}`);
  const record = (id: string, offset: number) => `id: ${id}\ndata: {"offset":${offset}}\n\n`;
  const follow = async (
    responses: readonly (Response | Error)[],
    input: Record<string, unknown> = {},
    count = Number.POSITIVE_INFINITY,
  ) => {
    const { sent, fetch } = fakeFetch(...responses);
    const offsets: number[] = [];
    const gaps: unknown[] = [];
    const options = { onGap: (gap: unknown) => gaps.push(gap) };
    for await (const { offset } of followRecords(
      new Requests('http://a', { fetch }),
      call,
      { topic: 't', ...input },
      options,
    ) as AsyncIterable<{
      offset: number;
    }>) {
      offsets.push(offset);
      if (offsets.length >= count) break;
    }
    return { offsets, gaps, queries: sent.map(({ url }) => new URL(url).search) };
  };

  test('when a response ends, followRecords() sends another request that continues at the last cursor', async () => {
    const responses = [stream('id: start\n\n'), stream(record('a', 0), record('b', 1), 'id: c\n\n'), stream(record('d', 5))];

    expect(await follow(responses, { offset: 0 }, 3)).toMatchObject({
      offsets: [0, 1, 5],
      queries: ['?offset=0', '?from=start', '?from=c'],
    });
  });

  test('followRecords() misses no record if the connection is lost in the middle of an event', async () => {
    const body = new ReadableStream({
      start(controller) {
        controller.enqueue(new TextEncoder().encode(`retry: 1\n${record('a', 0)}id: b\ndata: {"off`));
      },
      pull: (controller) => controller.error(new TypeError('terminated')),
    });
    const { offsets, queries } = await follow([new Response(body), stream(record('b', 1))], {}, 2);

    expect([offsets, queries]).toEqual([
      [0, 1],
      ['', '?from=a'],
    ]);
  });

  test('followRecords() applies the limit to the records of all responses together', async () => {
    const { offsets, queries } = await follow([stream(record('a', 0)), stream(record('b', 1))], { limit: 2 });

    expect([offsets, queries]).toEqual([
      [0, 1],
      ['?limit=2', '?limit=1&from=a'],
    ]);
  });

  test('followRecords() stops after the event "end", reports the event "gap", and throws an error for the event "error"', async () => {
    const end = 'id: end\nevent: end\ndata: {}\n\n';
    const gap = 'id: b\nevent: gap\ndata: {"from":0,"to":5}\n\n';
    const error = 'id: end\nevent: error\ndata: {"status":403,"code":"TOPIC_AUTHORIZATION_FAILED","detail":"No."}\n\n';

    expect(await follow([stream(gap, record('a', 5), end)])).toMatchObject({ offsets: [5], gaps: [{ from: 0, to: 5 }] });
    await expect(follow([stream(error)])).rejects.toMatchObject({ status: 403, message: 'No.' });
  });
});

test('the HTTP client imports no Node modules, because it also runs in browsers', () => {
  const files = readdirSync(import.meta.dirname).filter((name) => !name.endsWith('.test.ts'));
  const imports = files.flatMap((name) =>
    [...readFileSync(join(import.meta.dirname, name), 'utf8').matchAll(/from '([^']+)'/g)].map(([, specifier]) => specifier!),
  );

  expect(imports.filter((specifier) => !specifier.startsWith('./') && specifier !== 'eventsource-parser')).toEqual([]);
});

describe('large integers in the HTTP client', () => {
  const valueJson =
    '{"id":9007199254740993,"ids":[-18446744073709551617,9007199254740991,1e+300,0.12345678901234568],"text":"\\"9007199254740993"}';
  const value = {
    id: 9007199254740993n,
    ids: [-18446744073709551617n, 9007199254740991, 1e300, 0.12345678901234568],
    text: '"9007199254740993',
  };

  test('the HTTP client does not round large integers in the record values of pages and claims', async () => {
    const page = () => new Response(`{"records":[{"value":${valueJson}}]}`);
    const client = createClient('http://a', fakeFetch(page(), page()));

    expect((await client.readRecordsPage({ topic: 'orders' })).records).toEqual([{ value }]);
    expect((await client.claimRecords({ group: 'packers', topic: ['orders'] })).records).toEqual([{ value }]);
  });

  test('the HTTP client does not round large integers in the record values of a stream', async () => {
    const client = createClient('http://a', fakeFetch(new Response(`id: c\ndata: {"value":${valueJson}}\n\nevent: end\ndata: {}\n\n`)));

    const records = [];
    for await (const record of client.readRecords({ topic: 'orders' })) records.push(record);

    expect(records).toEqual([{ value, cursor: 'c' }]);
  });

  test('a bigint is sent as a JSON number inside a record value, and as a string in other fields', async () => {
    const { sent, fetch } = fakeFetch(Response.json([]));
    const records = [{ value }, { key: 'bigint1', value: 5n, timestamp: 2n ** 60n, headers: { value: 7n } }];

    await new Requests('http://a', { fetch }).send(writeRecords, { records });

    expect(sent[0]!.body).toBe(
      `[{"value":${valueJson}},{"key":"bigint1","value":5,"timestamp":"1152921504606846976","headers":{"value":"7"}}]`,
    );
  });
});

test('the error of the HTTP client names the argument that has the wrong type', async () => {
  expect(() => createClient(undefined as never)).toThrow('"addresses" must be a URL such as http://localhost:8080, not undefined');
  await expect(createClient('localhost:1').writeRecords('orders' as never)).rejects.toThrow('writeRecords(): "input" must be an object');
});
